// SPDX-License-Identifier: Apache-2.0
// The Alertmanagers that get alerts, by how they were found.
import * as api from "./api.js";
import { h } from "./dom.js";
import { problemOf } from "./health.js";
import { chips, empty, panel, shape, table } from "./pieces.js";

const HEALTHS = { ok: ["good", "Responds"], err: ["critical"], rejects: ["warning"],
    discards: ["other", "Discards all alerts"], unknown: ["other", "Not known yet"] };

/** @param {import("./api.js").Target} t */
const cells = (t) => [[shape(HEALTHS[t.health][0]), t.address], chips(t.labels),
    t.problem ? h("span.error", null, problemOf(t)) : HEALTHS[t.health][1]];

export class NotifiersPage {
    title = "Notifiers";
    /** @type {Awaited<ReturnType<typeof api.notifiers>>} */ kinds = [];

    async load() {
        this.kinds = (await api.notifiers()).filter((k) => k.targets.length).sort((a, b) => (a.kind < b.kind ? -1 : 1));
    }

    view() {
        return h("div.stack", null, h("h1", null, "Notifiers"), this.kinds.length
            ? this.kinds.map((k) => panel(`${k.kind} (${k.targets.length})`,
                table(["Address", "Labels", "State"], k.targets.map(cells))))
            : empty("other", "No Alertmanager is known", "Alerts are sent nowhere."));
    }
}
