// SPDX-License-Identifier: Apache-2.0
// The Alertmanagers that get alerts, by how they were found.
import * as api from "./api.js";
import { h } from "./dom.js";
import { chips, empty, panel, shape, table } from "./pieces.js";

/** @param {import("./api.js").Target} t */
function health(t) {
    if (t.lastError) {
        return shape("critical", "fails");
    }
    return t.lastRejection === undefined ? shape("good", "no error") : shape("warning", "rejects new alerts");
}

/** @param {import("./api.js").Target} t */
const problem = (t) => t.lastError || (t.lastRejection !== undefined && `Rejects new alerts: ${t.lastRejection}`);

/** @param {import("./api.js").Target} t */
const cells = (t) => [[health(t), t.address], chips(t.labels), problem(t) && h("span.error", null, problem(t))];

export class NotifiersPage {
    title = "Notifiers";
    /** @type {Awaited<ReturnType<typeof api.notifiers>>} */ kinds = [];

    async load() {
        this.kinds = (await api.notifiers()).filter((k) => k.targets.length).sort((a, b) => (a.kind < b.kind ? -1 : 1));
    }

    view() {
        return h("div.stack", null, h("h1", null, "Notifiers"), this.kinds.length
            ? this.kinds.map((k) => panel(`${k.kind} (${k.targets.length})`,
                table(["Address", "Labels", "Last error"], k.targets.map(cells))))
            : empty("other", "No Alertmanager is known", "Alerts are sent nowhere."));
    }
}
