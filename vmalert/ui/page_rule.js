// SPDX-License-Identifier: Apache-2.0
// One rule and its last evaluations.
import * as api from "./api.js";
import { h } from "./dom.js";
import { RuleFindings } from "./findings.js";
import { GraphPanel } from "./graph.js";
import { notifierProblems } from "./health.js";
import { annotations, datasourceNotes, stateOf, stateOfRule, timeOf, took } from "./parts.js";
import { chips, empty, facts, panel, table, verdict } from "./pieces.js";
import { figure, span } from "./words.js";

/** @import { Rule, Target } from "./api.js" */

const NS_PER_SECOND = 1e9;

/** @param {Rule} r */
function viewUpdates({ updates: given, max_updates_entries: max }) {
    const updates = given ?? [], hasFetched = updates.some((u) => typeof u.series_fetched === "number");
    return panel(`Last ${updates.length}/${max} updates`,
        updates.some((u) => u.series_fetched === 0) && h("p.warning", null,
            "Some evaluations found no series at all: the expression may be misspelt, or the data may be missing."),
        table(["Updated at", "Series returned", ...(hasFetched ? ["Series fetched"] : []), "Duration", "Execution timestamp",
            "Request"], updates.map((u) => [
            timeOf(u.time), figure(u.samples), ...(hasFetched ? [String(u.series_fetched ?? "")] : []),
            took(u.duration / NS_PER_SECOND), timeOf(u.at),
            [h("input.request", { value: u.curl, readonly: true, "aria-label": "cURL", onfocus: (event) => event.target.select() }),
                u.error && h("p.error", null, typeof u.error === "string" ? u.error : JSON.stringify(u.error))]])));
}

export class RulePage {
    title = "Rule";
    /** @type {Rule | null} */ rule = null;
    /** @type {Target[]} */ targets = [];
    findings = new RuleFindings();

    /** @param {URLSearchParams} params */
    constructor(params) {
        this.groupId = params.get("group_id") ?? "";
        this.id = params.get("rule_id") ?? "";
        this.graph = new GraphPanel({ group_id: this.groupId, rule_id: this.id }, "1h");
    }

    async load() {
        const isFirst = !this.rule;
        [this.rule, this.targets] = await Promise.all([api.rule(this.groupId, this.id), api.targets()]);
        if (this.rule) {
            isFirst && this.findings.load(this.rule);
            this.rule.datasourceType === "prometheus" && this.graph.refresh();
        }
    }

    view() {
        const r = this.rule;
        if (!r) {
            return [h("h1.spoken", null, "Rule"),
                empty("other", "This rule is not here", "It was changed or removed since the link was made.",
                h("span.buttons", null, h("a.button", { href: api.link("groups") }, "All rules")))];
        }
        const state = stateOf(stateOfRule(r));
        const { kind, meaning } = state.kind === "good" && this.findings.hasProblems ? stateOf("findings") : state;
        return h("div.stack", null, h("h1", null, r.name), verdict(kind, meaning, r.lastError),
            r.state === "firing" && notifierProblems(this.targets), r.datasourceType === "prometheus" && this.graph.view(),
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
            this.findings.view(r), viewUpdates(r));
    }
}
