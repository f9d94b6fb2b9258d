// SPDX-License-Identifier: Apache-2.0
// The history's report: the noisiest alerts and receivers, with their pages and what became of them.
import * as api from "./api.js";
import { h } from "./dom.js";
import { historyLink } from "./links.js";
import { withMatchers } from "./matchers.js";
import { action, error, shape, table } from "./pieces.js";
import * as time from "./time.js";
import { counted, figure, span } from "./words.js";

/** @import { Noise, Summary } from "./api.js" */
/** @import { HistoryQuery } from "./links.js" */

export const NOISIEST_MAX = 20; // rows of a table; a summary with one more shows that there are others
const TITLES = ["Pages", "Repeats", "Night", "Acked", "Time to ack", "Escalations", "Delivered", "Failed"];

let downloadProblem = "";

/** @param {Noise} n */
const cells = (n) => [figure(n.pages), figure(n.repeats), figure(n.nightPages),
    n.acknowledgeable ? `${figure(n.acknowledged)}/${figure(n.acknowledgeable)}` : "–",
    n.medianAckSeconds === undefined ? "–" : span(n.medianAckSeconds * 1000),
    n.escalations === undefined ? "–" : figure(n.escalations),
    figure(n.delivered), h("span", { class: n.failed ? "error" : "soft" }, figure(n.failed))];

/** Saves all rows of a table. The server writes the CSV. @param {string} name @param {Summary} summary @param {HistoryQuery} query */
async function download(name, summary, query) {
    const range = { from: Date.parse(summary.from), to: Date.parse(summary.to) }, link = document.createElement("a");
    downloadProblem = "";
    try {
        const { csv = "" } = await api.summary(query, range, 1, 1, [["utcOffsets", time.utcOffsets(range)], ["csv", name]]);
        link.href = URL.createObjectURL(new Blob([csv], { type: "text/csv" }));
        link.download = `${name}-${time.written(range.from).slice(0, 10)}.csv`;
        link.click();
        URL.revokeObjectURL(link.href);
    } catch (problem) {
        downloadProblem = "The CSV cannot be loaded: " + problem.message;
    }
}

/** The reasons for which the report may be incomplete, apart from those of every view of the history. @param {Summary} summary */
function caveats({ from, oldestEventAt = "", status, truncated }) {
    const start = Date.parse(from), oldest = Date.parse(oldestEventAt), isPruned = start < Date.parse(status.prunedUntil ?? "");
    return [start < oldest && !isPruned && `The range may be incomplete: the oldest event is from ${time.said(oldest)}.`,
        truncated && "This range has too many names or pages to count exactly."]
        .map((text) => text && h("p.marked.caveat", null, shape("warning"), h("span", null, text)));
}

/** @param {Summary} summary @param {HistoryQuery} query */
export function noisiest(summary, query) {
    /** @param {string} name @param {Partial<HistoryQuery>} changes */
    const link = (name, changes) => h("a", { href: historyLink({ ...query, view: "", cursor: "", ...changes }) }, name);
    const alerts = summary.alerts.map((a) => [
        link(a.name, { matchers: withMatchers(query.matchers, [{ name: "alertname", op: "=", value: a.name }]) }),
        a.episodes === undefined ? "–" : figure(a.episodes),
        a.firingSeconds ? span(a.firingSeconds * 1000) : "–", ...cells(a)]);
    const receivers = summary.receivers.map((r) => [link(r.name, { receiver: r.name }), ...cells(r)]);
    /** @param {string} name @param {string[]} titles @param {Parameters<typeof table>[1]} rows */
    const ranking = (name, titles, rows) => h("section.panel", null,
        h("div.title", null, h("h2", null, "Noisiest " + name),
            rows.length > 0 && action("CSV", () => download(name, summary, query), { "aria-label": "CSV of all " + name })),
        rows.length ? table(titles, rows.slice(0, NOISIEST_MAX)) : h("p.soft", null, "None in this range."),
        rows.length > NOISIEST_MAX && h("p.soft", null, `These are the first ${NOISIEST_MAX}. The CSV has all ${name}.`));
    return h("div.stack.noisiest", null, caveats(summary), error(downloadProblem),
        ranking("alerts", ["Name", "Episodes", "Time firing", ...TITLES], alerts),
        ranking("receivers", ["Name", ...TITLES], receivers),
        h("p.soft.hint", null, "A page is a delivered notification of new alerts, or a repeat. It counts once for its receiver, ",
            `and once for each name that caused it. Night is from 22:00 to 08:00 in ${time.zoneName()}. Time to ack is the median.`,
            " Time firing counts from an alert's arrival at Alertmanager.",
            summary.heartbeats.map(({ name, repeats }) => ` Left out: ${counted(repeats, "repeat")} of ${name}.`)));
}
