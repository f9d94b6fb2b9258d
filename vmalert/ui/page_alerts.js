// SPDX-License-Identifier: Apache-2.0
// All active alerts by rule, and a single one.
import * as api from "./api.js";
import { h } from "./dom.js";
import { labelsText, Listing } from "./listing.js";
import { annotations, since, stateOf, stateShape, timeOf } from "./parts.js";
import { chips, empty, facts, joined, linkOut, panel, verdict } from "./pieces.js";

/** @import { Alert, Group, Rule } from "./api.js" */
/** @import { Labels } from "./pieces.js" */

/** @typedef {Alert & { shared: Labels }} Row */

/** @param {Alert} a */
const marks = (a) => [a.restored && "restored", a.stabilizing && "stabilizing"];

/** @param {Labels | undefined} labels @param {(name: string, value: string) => boolean} isKept */
const some = (labels, isKept) => Object.fromEntries(Object.entries(labels ?? {}).filter((pair) => isKept(...pair)));

/** @param {Row} a */
const viewAlert = (a) => h("div.row", { key: a.id }, stateShape([a]),
    h("div.what", null, chips(some(a.labels, (name) => !Object.hasOwn(a.shared, name))),
        h("span.soft", null, joined(["value " + a.value, ...marks(a)]))),
    h("p.actions", null, h("a", { href: api.alertLink(a) }, "Details")),
    h("span.when.soft", null, since(a.activeAt)));

/** @param {Group} group @param {Rule} rule @param {Alert[]} alerts at least one */
function entryOf(group, rule, alerts) {
    const shared = some(alerts[0].labels, (name, value) => alerts.every((a) => a.labels?.[name] === value));
    const rows = alerts.map((a) => Object.assign(a, { shared })).sort((a, b) => Date.parse(a.activeAt) - Date.parse(b.activeAt));
    return {
        id: `${group.id}-${rule.id}`, title: rule.name, text: [rule.name, rule.query, group.name, group.file].join("\n"), rows,
        details: joined([group.name, group.file, rule.alertsOmitted ? `${rule.alertsOmitted} more are not listed for lack of memory` : ""]),
        when: since(rows[0].activeAt),
        actions: [h("a", { href: api.ruleLink(rule) }, "Rule"), linkOut(rows[0].source, "Source")],
        about: h("div", null, h("pre", null, rule.query), chips(shared)),
    };
}

export class AlertsPage {
    title = "Alerts";

    /** @param {URLSearchParams} params */
    constructor(params) {
        this.listing = new Listing(params, {
            entry: "rule", row: "alert", states: ["firing", "pending"], isOpen: true,
            nothing: empty("good", "Nothing is firing", "No rule has an active alert."),
            viewRow: viewAlert, textOf: (/** @type {Row} */ a) => labelsText(a.labels),
        });
    }

    async load() {
        const groups = await api.groups({ type: "alert" });
        this.listing.set(groups.flatMap((g) => g.rules.flatMap((r) => (r.alerts?.length ? entryOf(g, r, r.alerts) : []))));
    }

    view() {
        return [h("h1.spoken", null, "Alerts"), this.listing.view()];
    }
}

/** Notifications keep their links for longer than vmalert keeps an alert. @param {Group | null} group */
function viewEnded(group) {
    const ways = h("span.buttons", null, h("a.button.primary", { href: api.link("alerts") }, "Active alerts"),
        h("a.button", { href: group ? api.groupLink(group.id) : api.link("groups") }, group ? "Rules of " + group.name : "All rules"));
    return [h("h1.spoken", null, "Alert"), group
        ? empty("good", "This alert has ended", `It came from the group ${group.name}, and is not active here any more.`,
            "If it fires again with the same labels, this link will show it.", ways)
        : empty("other", "This alert's group is not here", "The alert may still be firing.",
            "The group was changed or removed since the link was made, or another vmalert evaluates it.", ways)];
}

export class AlertPage {
    title = "Alert";
    /** @type {Alert | null} */ alert = null;
    /** @type {Group | null} */ group = null; // of one that has ended

    /** @param {URLSearchParams} params */
    constructor(params) {
        this.groupId = params.get("group_id") ?? "";
        this.id = params.get("alert_id") ?? "";
    }

    async load() {
        this.alert = await api.alert(this.groupId, this.id);
        this.group = this.alert ? null : await api.group(this.groupId);
    }

    view() {
        const a = this.alert;
        return !a ? viewEnded(this.group) : h("div.stack", null,
            h("div.title", null, h("h1", null, a.name), h("p.actions", null,
                h("a", { href: api.ruleLink({ ...a, id: a.rule_id }) }, "Rule"), h("a", { href: api.groupLink(a.group_id) }, "Group"),
                linkOut(a.source, "Source"))),
            verdict(stateOf(a.state).kind, [a.state === "firing" ? "Firing" : "Pending", ", active for ", since(a.activeAt)],
                joined([["Since ", timeOf(a.activeAt)], ...marks(a)])),
            panel("Details", facts([["Annotations", annotations(a.annotations)], ["Value", a.value],
                ["Expression", h("pre", null, a.expression)], ["Labels", chips(a.labels)]])));
    }
}
