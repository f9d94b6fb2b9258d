// SPDX-License-Identifier: Apache-2.0
// Groups and their rules.
import * as api from "./api.js";
import { draw, h } from "./dom.js";
import { findingLine } from "./findings.js";
import { notifierProblems, ruleProblems } from "./health.js";
import { annotationsText, labelsText, Listing } from "./listing.js";
import { Matches, NO_MATCH_LIMIT, viewMatchError } from "./matches.js";
import { datasourceNotes, hasHappened, marksOf, since, stateShape, took, viewError, writeFailureOf } from "./parts.js";
import { chips, empty, joined } from "./pieces.js";
import { counted, figure, span } from "./words.js";

/** @import { Finding, Group, Rule, Target } from "./api.js" */
/** @typedef {Rule & { findings: Finding[], marks: string[], matchError: string }} Row */

const FINDINGS_EVERY_MS = 30000;

/** @param {Row} r */
const viewRule = (r) => h("div.row.rule", { key: r.id }, stateShape([r]),
    h("div.what", null, h("a", { href: api.ruleLink(r) }, h("b", null, r.name)),
        h("span.soft", null, joined([r.type === "alerting" ? "alert" : "record", r.duration > 0 && "for " + span(r.duration * 1000),
            r.keep_firing_for > 0 && "keeps firing for " + span(r.keep_firing_for * 1000)])),
        chips(r.labels)),
    h("span.soft", null, joined([r.health === "ok" && hasHappened(r.lastEvaluation) && figure(r.lastSamples) + " series",
        r.evaluationTime > 0 && took(r.evaluationTime)])),
    h("span.when.soft", null, since(r.lastEvaluation, " ago")),
    h("div.below", null, h("pre", null, r.query), r.lastError && viewError(r.lastError, r.lastErrorCause), datasourceNotes(r),
        r.remoteWrite && h("p.warning", null, "Remote write is failing. ", writeFailureOf(r)), viewMatchError(r.matchError), r.findings.map(findingLine)));

/** @param {Group} g */
function durationOf(g) {
    const sum = g.rules.reduce((seconds, r) => seconds + r.evaluationTime, 0);
    return sum > 0 && "queries took " + took(sum);
}

/** @param {Rule} r @param {Matches} matches @param {Finding[]} [findings] @returns {Row} */
const rowOf = (r, matches, findings = []) => ({ ...r, state: matches.stateOf(r), matchError: matches.errorOf(r), findings,
    marks: [...marksOf(r), ...(findings.length ? ["findings"] : [])] });

/** @param {Group} g */
const sourceOf = (g) => [g.datasource && "datasource " + g.datasource, g.tenant && "tenant " + g.tenant].filter(Boolean);

/** @param {Group} g */
const disabledOf = ({ disabledRules }) => disabledRules &&
    "disabled by the rule overlay: " + disabledRules.map(({ name, line }) => `${name} (line ${line})`).join(", ");

/** @param {Group} g @param {Matches} matches @param {Map<string, Finding[]>} findings by the IDs of group and rule */
const entryOf = (g, matches, findings) => ({
    id: g.id, title: g.name, text: [g.name, g.file, ...sourceOf(g)].join("\n"),
    rows: g.rules.map((r) => rowOf(r, matches, findings.get(`${g.id} ${r.id}`))),
    when: "every " + (g.interval < 1 ? g.interval + " s" : span(g.interval * 1000)),
    details: joined([g.file, g.type !== "prometheus" && g.type, ...sourceOf(g), durationOf(g), disabledOf(g),
        g.params && "params: " + g.params.join(", "),
        g.headers && "headers: " + g.headers.map((text) => text.split(":")[0]).join(", ")]),
    actions: h("a", { href: "#group-" + g.id }, "Link"),
});

export class GroupsPage {
    title = "Groups";
    /** @type {Group[]} */ groups = [];
    /** @type {Map<string, Finding[]>} */ findings = new Map();
    /** @type {Target[]} */ targets = [];
    matches = new Matches();
    hasAllFindings = false;
    findingsDueAt = 0;
    findingsNote = ""; // why they are not all there

    /** @param {URLSearchParams} params */
    constructor(params) {
        this.listing = new Listing(params, {
            entry: "group", row: "rule", states: ["firing", "unhealthy", "pending", "nomatch", "findings"], isOpen: false,
            searchHint: "Search names, expressions, labels, summaries, errors",
            nothing: () => (api.server.warnings.length ? empty("other", "No rule is known") : empty("other", "There are no rules", "No group is loaded.")),
            viewRow: viewRule,
            textOf: (/** @type {Row} */ r) => [(r.type === "alerting" ? "alertname=" : "") + r.name, r.query, labelsText(r.labels),
                annotationsText(r.annotations), r.lastError, r.lastErrorCause, r.matchError, ...r.findings.map((f) => f.check)].join("\n"),
            order: { name: "duration", weightOf: (/** @type {Row} */ r) => r.evaluationTime },
        });
    }

    async load() {
        const findings = Date.now() >= this.findingsDueAt && this.loadFindings();
        [this.groups, this.targets] = await Promise.all([api.groups({ exclude_alerts: "true" }), api.targets()]);
        this.matches.refresh(this.groups.map((g) => g.rules), () => this.redraw());
        // The first request after a reload runs the checks. Only a list that is filtered by them waits for that.
        if (this.listing.state.includes("findings")) {
            await findings;
        }
        this.list();
    }

    async loadFindings() {
        this.findingsDueAt = Date.now() + FINDINGS_EVERY_MS;
        try {
            const { findings, omitted } = await api.findings();
            this.findings = new Map();
            for (const f of findings) {
                const key = `${f.group_id} ${f.rule_id}`;
                this.findings.set(key, [...this.findings.get(key) ?? [], f]);
            }
            this.findingsNote = omitted ? `${counted(omitted, "more finding")} can be listed only by vmalert-tool lint.` : "";
        } catch (problem) {
            this.findingsNote = "The findings could not be loaded: " + problem.message;
        }
        this.hasAllFindings = !this.findingsNote;
        this.redraw();
    }

    redraw() {
        this.groups.length && this.list();
        draw();
    }

    list() {
        const entries = this.groups.map((g) => entryOf(g, this.matches, this.findings));
        const states = new Set(entries.flatMap(({ rows }) => rows.map((r) => r.state)));
        const areAllEvaluated = this.groups.every((g) => g.rules.every((r) => r.health !== "ok" || hasHappened(r.lastEvaluation)));
        this.listing.uncertain = [...(areAllEvaluated ? [] : ["unhealthy"]), ...(areAllEvaluated && !states.has("unknown") ? [] : ["nomatch"]),
            ...(this.hasAllFindings ? [] : ["findings"])];
        this.listing.set(entries);
    }

    onShown() {
        const [, id] = window.location.hash.split("#group-");
        id && this.listing.reveal(id);
    }

    view() {
        const rules = this.groups.flatMap((g) => g.rules);
        return [h("h1.spoken", null, "Groups"), ruleProblems(rules, "rule"), rules.some((r) => r.type === "alerting") && notifierProblems(this.targets),
            this.findingsNote && h("p.warning.note", null, this.findingsNote),
            this.listing.state.includes("nomatch") && h("p.soft.note", null, NO_MATCH_LIMIT), this.listing.view()];
    }
}
