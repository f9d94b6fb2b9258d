// SPDX-License-Identifier: Apache-2.0
// A shadow's report, which `amtool shadow` also prints.
import { hasRole } from "./access.js";
import * as api from "./api.js";
import { h } from "./dom.js";
import { Remote } from "./live.js";
import { error, panel, table, verdict } from "./pieces.js";
import * as time from "./time.js";
import { figure } from "./words.js";

/** @import { Difference, ShadowReport } from "./api.js" */

const SHAPES = { same: "good", different: "critical", incomplete: "warning" };

export const shadowNotice = () => h("div.shadow-notice", { key: "notice" }, verdict("warning", "This is a shadow: it notifies nobody",
    ["It mirrors another Alertmanager, and shows what it would have sent. ", h("a", { href: "#/shadow" }, "See the differences")]));

/** @param {string} title @param {Difference[]} all */
const viewDifferences = (title, all) => all.length > 0 && panel(title, h("div.differences", null,
    table(["Kind", "Example", "Source", "Shadow", "Count", "Last"], all.map((d) => [d.kind,
        h("div", null, d.subject, d.explanation && h("p.soft", null, d.explanation)), d.source, d.shadow, figure(d.count),
        time.at(Date.parse(d.lastAt))]))));

/** @param {ShadowReport} r */
const viewReport = (r) => [
    verdict(SHAPES[r.verdict], r.summary, [`Compared with ${r.sources.join(", ")} since `, time.at(Date.parse(r.since))]),
    viewDifferences("Unexplained differences", r.differences.filter((d) => !d.explanation)),
    viewDifferences("Known differences", r.differences.filter((d) => d.explanation)),
    r.integrations.length > 0 && panel("Notifications", table(["Integration", "Source", "Failed at source", "Shadow", "At shadow's start"],
        r.integrations.map((i) => [i.name, ...[i.source, i.sourceFailed, i.shadow, i.shadowAtStart].map(figure)]))),
    panel("Not seen", r.unseen.map((text) => h("p", null, text)))];

/** The notifications, and the first and last event, which show the period that the file covers. @param {File} file */
async function readEvents(file) {
    const lines = (await file.text()).split("\n").slice(0, -1);
    return lines.filter((line, i) => i === 0 || i === lines.length - 1 || line.includes('"notification"')).map((line) => JSON.parse(line));
}

export class ShadowPage {
    title = "Report";
    everyMs = 5000;
    /** @type {File[]} */ files = [];
    state = new Remote(async () => api.shadowReport(this.files.length ? (await Promise.all(this.files.map(readEvents))).flat() : undefined));

    /** Event files are sent only once. */
    load() {
        return this.files.length === 0 && this.state.load();
    }

    view() {
        const { value, problem } = this.state;
        return h("div.stack", null, h("h1", null, "Shadow report"), error(problem), value && !problem && viewReport(value),
            value && hasRole("admin") && h("label.field", { key: "files" }, h("span", null, "Event files of all peers, to compare each notification"),
                h("input", { type: "file", multiple: true, onchange: (event) => {
                    this.files = [...event.target.files ?? []];
                    return this.state.load();
                } })));
    }
}
