// SPDX-License-Identifier: Apache-2.0
// All active alerts by rule, and a single one.
import * as api from "./api.js";
import { h, redraw } from "./dom.js";
import { EPISODE, GraphPanel, rangeFor } from "./graph.js";
import { notifierProblems, ruleProblems } from "./health.js";
import { holdBadge } from "./holds.js";
import { annotationsText, labelsText, Listing } from "./listing.js";
import { Matches, NO_MATCH_CAUSES, viewMatchError } from "./matches.js";
import { annotations, groupOf, since, stateOf, stateShape, timeOf, viewMoved } from "./parts.js";
import { chips, empty, facts, joined, linkOut, panel, verdict } from "./pieces.js";
import { counted } from "./words.js";

/** @import { Child } from "./dom.js" */
/** @import { Alert, Episode, Group, Match, Rule, Target } from "./api.js" */
/** @import { Labels } from "./pieces.js" */

/** @typedef {Alert & { shared: Labels }} Row */

const NOTABLE_LAG_MS = 15000; // the default -rule.evalDelay is twice as long

/** @param {Alert} a */
const marks = (a) => [a.restored && "restored", a.stabilizing && "stabilizing"];

/** @param {Alert} a */
const viewHold = ({ heldSince, heldReason = "" }) => heldSince && h("p", null, holdBadge(timeOf(heldSince), heldReason));

/** @param {Labels | undefined} labels @param {(name: string, value: string) => boolean} isKept */
const some = (labels, isKept) => Object.fromEntries(Object.entries(labels ?? {}).filter((pair) => isKept(...pair)));

/** @param {Row} a */
const viewAlert = (a) => h("div.row", { key: a.id }, stateShape([a]),
    h("div.what", null, chips(some(a.labels, (name) => !Object.hasOwn(a.shared, name))),
        h("span.soft", null, joined([(a.stabilizing ? "earlier value " : "value ") + a.value, ...marks(a)])), viewHold(a)),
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
        actions: [h("a", { href: api.ruleLink(rule) }, "Rule"), rows.every((a) => a.source === rows[0].source) && linkOut(rows[0].source, "Source")],
        about: h("div", null, h("pre", null, rule.query), chips(shared)),
    };
}

export class AlertsPage {
    title = "Alerts";
    /** @type {Rule[]} */ rules = [];
    /** @type {Target[]} */ targets = [];

    /** @param {URLSearchParams} params */
    constructor(params) {
        this.listing = new Listing(params, {
            entry: "rule", row: "alert", states: ["firing", "pending"], isOpen: true, searchHint: "Search names, expressions, labels, summaries",
            nothing: () => (this.isComplete ? empty("good", "Nothing is firing", "No rule has an active alert.")
                : empty("other", "No alert is known to be active", this.rules.length === 0 && "No alerting rule is loaded.")),
            viewRow: viewAlert, textOf: (/** @type {Row} */ a) => labelsText(a.labels) + "\n" + annotationsText(a.annotations),
        });
    }

    async load() {
        const [groups, targets] = await Promise.all([api.groups({ type: "alert" }), api.targets()]);
        Object.assign(this, { rules: groups.flatMap((g) => g.rules), targets });
        this.listing.uncertain = this.rules.some((r) => r.alertsOmitted) ? ["firing", "pending"] : [];
        this.listing.set(groups.flatMap((g) => g.rules.flatMap((r) => (r.alerts?.length ? entryOf(g, r, r.alerts) : []))));
    }

    get isComplete() {
        const { warnings, skippedFiles, incompleteFiles } = api.server;
        return this.rules.length > 0 && ruleProblems(this.rules).length === 0 && warnings.length === 0 && !skippedFiles && !incompleteFiles;
    }

    view() {
        return [h("h1.spoken", null, "Alerts"), ruleProblems(this.rules), this.rules.length > 0 && notifierProblems(this.targets),
            this.listing.view()];
    }
}

/** Notifications keep their links for longer than vmalert keeps an alert. @param {Child[]} others */
const viewUnknown = (others) => [h("h1.spoken", null, "Alert"), empty("other", "This alert is not known here",
    "It may still be firing, if the link is incomplete, its rule has been changed, or another vmalert evaluates it. " +
    "It may also have resolved some time ago.", ...others,
    h("span.buttons", null, h("a.button.primary", { href: api.link("alerts") }, "Active alerts"),
        h("a.button", { href: api.link("groups") }, "All rules")))];

/** The title, the words before the time of the end, and what follows from it. @type {Record<Episode["end"], string[]>} */
const ENDS = {
    resolved: ["This alert has resolved", "resolved at", ""],
    edited: ["This alert ended when its rule was edited", "last seen at",
        "The edited rule does not return it, so the problem may go on. No resolution was sent: the alert expires at Alertmanager."],
    dropped: ["This alert is not active here", "last seen at", "This rule has not resolved it."],
};

/** An alert also resolves when its data stops. @param {GraphPanel["aftermath"] | undefined} aftermath */
const viewMissingData = (aftermath) => aftermath?.missing && verdict("warning", `Its ${aftermath.missing} has no value`,
    ["The datasource returns none for ", timeOf(new Date(aftermath.at * 1000).toISOString()),
        ". If its data has stopped, the problem may go on. VictoriaMetrics also returns no value for 0 divided by 0."]);

/** @param {Rule} rule @param {Alert | Episode} alert */
const viewEstimate = (rule, alert) => alert.restored && rule.duration > 0 &&
    "Its start may be an estimate. If only the time at which it fired is known after a restart, vmalert subtracts the rule's present “for”.";

/** Explains why an alert can be older than the vmalert that has it. @param {Rule} rule */
function viewLag(rule) {
    const last = rule.updates?.[0], lagMs = last ? Date.parse(last.time) - Date.parse(last.at) : 0;
    return last && lagMs >= NOTABLE_LAG_MS && h("p.soft", null, "The rule queries the past: its evaluation at ", timeOf(last.time),
        " asked for the data of ", timeOf(last.at), ". This alert's times and value refer to the queried times.");
}

/** @param {Rule} rule @param {Episode} episode @param {Matches} matches @param {GraphPanel | null} graph */
function viewEnded(rule, episode, matches, graph) {
    const [title, ending, consequence] = ENDS[episode.end], state = matches.stateOf(rule);
    const problems = ruleProblems([rule]), count = rule.alerts?.length ?? 0;
    const hasData = !graph || graph.aftermath?.missing === "";
    const isWell = episode.end === "resolved" && hasData && problems.length === 0 && !["nomatch", "unknown"].includes(state);
    const beginning = episode.restored ? ["Active since ", timeOf(episode.activeAt)] : ["Fired at ", timeOf(episode.firedAt)];
    return [h("div.title", null, h("h1", null, rule.name), h("p.actions", null, h("a", { href: api.ruleLink(rule) }, "Rule"),
        h("a", { href: api.groupLink(rule.group_id) }, "Rules of " + rule.group_name), h("a", { href: api.link("alerts") }, "Active alerts"))),
    verdict(isWell ? "good" : "other", title, [beginning, `, ${ending} `, timeOf(episode.endedAt), "."], consequence,
        viewEstimate(rule, episode),
        "If it fires again with the same labels, this link will show it.",
        count > 0 && `Its rule has ${counted(count, "other active alert")}.`),
    episode.end === "resolved" && state !== "nomatch" && viewMissingData(graph?.aftermath),
    state === "nomatch" && verdict("warning", "Its rule now matches no series",
        NO_MATCH_CAUSES, "Until that changes, the rule cannot fire."),
    viewMatchError(matches.errorOf(rule)), problems];
}

export class AlertPage {
    title = "Alert";
    /** @type {Alert | null} */ alert = null;
    /** @type {Rule | null} */ rule = null;
    /** @type {Match | undefined} */ match;
    /** @type {Match[]} */ others = [];
    /** @type {Target[]} */ targets = [];
    /** @type {GraphPanel | null} */ graph = null;
    matches = new Matches();

    /** @param {URLSearchParams} params */
    constructor(params) {
        this.groupId = params.get("group_id") ?? "";
        this.id = params.get("alert_id") ?? "";
    }

    async load() {
        const [own, targets] = await Promise.all([api.alert(this.groupId, this.id), api.targets()]);
        const { match, others } = own ? api.foundAsLinked() : await api.lookUp(this.groupId, { alert_id: this.id });
        const alert = match && match.state !== "inactive" ? await api.alert(match.group_id, this.id) : own, owner = alert ?? match;
        const rule = owner ? await api.rule(owner.group_id, owner.rule_id) : null;
        Object.assign(this, { alert, rule, match, others, targets });
        if (rule?.datasourceType !== "prometheus") {
            this.graph = null;
        } else if (this.graph?.subject.group_id !== rule.group_id) {
            this.graph = new GraphPanel({ group_id: rule.group_id, alert_id: this.id },
                this.graph?.range ?? (alert ? rangeFor(Date.now() - Date.parse(alert.activeAt)) : EPISODE));
        }
        this.graph?.setEpisode(match?.episode);
        this.graph?.refresh(`${alert?.state} ${rule?.id}`);
        rule && (alert ? this.matches.forgetDisproved([rule]) : this.matches.refresh([[rule]], redraw));
    }

    view() {
        const { alert: a, rule } = this, others = this.others.map((m) => h("a", { href: api.alertLink({ ...m, id: this.id }) },
            `An alert with the same labels ${m.episode?.end === "resolved" ? "has resolved" : "is " + m.state} in ${groupOf(m)}`));
        const episode = this.match?.episode;
        if (!rule) {
            return viewUnknown(others);
        }
        return h("div.stack", null, !a ? episode && viewEnded(rule, episode, this.matches, this.graph) : [
            h("div.title", null, h("h1", null, a.name), h("p.actions", null,
                h("a", { href: api.ruleLink({ ...a, id: a.rule_id }) }, "Rule"), h("a", { href: api.groupLink(a.group_id) }, "Group"),
                linkOut(a.source, "Source"))),
            verdict(stateOf(a.state).kind, [a.state === "firing" ? "Firing" : "Pending", ", active for ", since(a.activeAt)],
                joined([["Since ", timeOf(a.activeAt)], ...marks(a)]), a.state === "firing" && viewEstimate(rule, a)),
            viewHold(a), ruleProblems([rule]), a.state === "firing" && notifierProblems(this.targets)],
        viewLag(rule), viewMoved(this.match, this.groupId), !a && others.map((link) => h("p", null, link)), this.graph?.view(),
        a && panel("Details", facts([["Annotations", annotations(a.annotations)],
            ["Value", [a.value, h("span.soft", null, // the API has a float32, as upstream's does
                " (the last value that an evaluation has returned for this alert, rounded to about 7 digits)")]],
            ["Expression", h("pre", null, a.expression)], ["Labels", chips(a.labels)]])),
        episode && panel("Details", facts([["Present expression", h("pre", null, rule.query)], ["Labels", chips(episode.labels)]])));
    }
}
