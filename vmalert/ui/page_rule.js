// SPDX-License-Identifier: Apache-2.0
// One rule and its last evaluations.
import * as api from "./api.js";
import { h, redraw } from "./dom.js";
import { RuleFindings } from "./findings.js";
import { GraphPanel } from "./graph.js";
import { notifierProblems } from "./health.js";
import { Matches, NO_MATCH_CAUSES, viewMatchError } from "./matches.js";
import {
    annotations, causeOf, datasourceNotes, groupOf, marksOf, stateOf, statesOf, timeOf, took, viewError, viewMoved, writeFailureOf,
} from "./parts.js";
import { chips, empty, facts, panel, table, verdict } from "./pieces.js";
import { figure, span } from "./words.js";

/** @import { Match, Rule, Target } from "./api.js" */

const NS_PER_SECOND = 1e9;

/** @param {Rule} r */
function viewUpdates({ updates: given, max_updates_entries: max }) {
    const updates = given ?? [], hasFetched = updates.some((u) => typeof u.series_fetched === "number");
    return panel(`Last ${updates.length}/${max} updates`,
        updates.some((u) => u.series_fetched === 0 && u.samples === 0) && h("p.soft", null, "Some evaluations found no series at all."),
        table(["Updated at", "Series returned", ...(hasFetched ? ["Series fetched"] : []), "Duration", "Execution timestamp",
            "Request"], updates.map((u) => [
            timeOf(u.time), figure(u.samples), ...(hasFetched ? [String(u.series_fetched ?? "")] : []),
            took(u.duration / NS_PER_SECOND), timeOf(u.at),
            [h("input.request", { value: u.curl, readonly: true, "aria-label": "cURL", onfocus: (event) => event.target.select() }),
                u.error && viewError(typeof u.error === "string" ? u.error : JSON.stringify(u.error), u.error_cause)]])));
}

/** @param {Rule} r */
const viewChanges = ({ overlay }) => overlay && panel("Changed by the rule overlay",
    table(["Key", "In the rule file", "Now", "Line of the overlay"],
        overlay.map(({ key, before, after, line }) => [key, before || "none", after || "none", String(line)])));

/** The rules of the same name: those in the same group, or else all. @param {Rule} former */
async function successorsOf(former) {
    const all = (await api.rulesNamed(former.name)).filter((r) => r.id !== former.id);
    const near = all.filter((r) => r.group_name === former.group_name && r.file === former.file);
    return near.length > 0 ? near : all;
}

/** @param {Rule} r */
const viewSuccessor = (r) => [h("a", { href: api.ruleLink(r) }, `${r.name} in ${groupOf(r)}`), " now has ", h("code.prose", null, r.query)];

export class RulePage {
    title = "Rule";
    /** @type {Rule | null} */ rule = null;
    /** @type {Target[]} */ targets = [];
    /** @type {Match | undefined} */ match;
    /** @type {Match[]} */ others = [];
    /** @type {Rule | null} */ former = null; // the rule as this page has last shown it
    /** @type {Rule[]} */ successors = [];
    /** @type {GraphPanel | null} */ graph = null;
    findings = new RuleFindings();
    matches = new Matches();
    version = ""; // of the rule that the findings and the graph are about

    /** @param {URLSearchParams} params */
    constructor(params) {
        this.groupId = params.get("group_id") ?? "";
        this.id = params.get("rule_id") ?? "";
    }

    async load() {
        const [own, targets] = await Promise.all([api.rule(this.groupId, this.id), api.targets()]);
        const { match, others } = own ? api.foundAsLinked() : await api.lookUp(this.groupId, { rule_id: this.id });
        const r = match ? await api.rule(match.group_id, this.id) : own;
        const former = r ?? this.former, successors = !r && former ? await successorsOf(former) : [];
        Object.assign(this, { rule: r, match, others, targets, former, successors });
        if (!r) {
            return;
        }
        const version = JSON.stringify([r.group_id, r.duration, r.keep_firing_for, r.labels, r.annotations]);
        if (version !== this.version) {
            Object.assign(this, { version, findings: new RuleFindings(), graph: r.datasourceType !== "prometheus" ? null
                : new GraphPanel({ group_id: r.group_id, rule_id: r.id }, this.graph?.range ?? "1h") });
            this.findings.load(r);
        }
        this.graph?.refresh(r.state);
        this.matches.refresh([[r]], redraw);
    }

    view() {
        const r = this.rule;
        if (!r) {
            return [h("h1.spoken", null, "Rule"),
                empty("other", "This rule is not here", "It may have been changed or removed, or the link may be incomplete.",
                    ...this.successors.map(viewSuccessor),
                    ...this.others.map((m) => h("a", { href: api.ruleLink({ ...m, id: m.rule_id }) }, "The same rule in " + groupOf(m))),
                    h("span.buttons", null, h("a.button", { href: api.link("groups") }, "All rules")))];
        }
        const all = statesOf({ state: this.matches.stateOf(r), marks: marksOf(r) }), notable = all.filter((s) => stateOf(s).kind !== "good");
        const states = notable.length ? notable : this.findings.hasProblems ? ["findings"] : all;
        return h("div.stack", null, h("h1", null, r.name), viewMoved(this.match, this.groupId),
            states.map((state) => verdict(stateOf(state).kind, stateOf(state).meaning, state === "unhealthy" && causeOf(r),
                state === "nomatch" && NO_MATCH_CAUSES, state === "unstored" && writeFailureOf(r))),
            viewMatchError(this.matches.errorOf(r)), r.state === "firing" && notifierProblems(this.targets), this.graph?.view(),
            panel("Details", facts([
                ["Expression", h("pre", null, r.query)],
                ["Datasource", r.datasource],
                ["For", r.duration > 0 && span(r.duration * 1000)],
                ["Keep firing for", r.keep_firing_for > 0 && span(r.keep_firing_for * 1000)],
                ["Last query took", r.evaluationTime > 0 && took(r.evaluationTime)],
                ["Labels", chips(r.labels)],
                ["Annotations", annotations(r.annotations)],
                ["Debug", r.debug && "on"],
                ["Group", h("a", { href: api.groupLink(r.group_id) }, r.group_name || r.group_id)]]), datasourceNotes(r)),
            viewChanges(r), this.findings.view(r), viewUpdates(r));
    }
}
