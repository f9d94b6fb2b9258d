// SPDX-License-Identifier: Apache-2.0
// Whether rules find the series that they need. The server is asked for one group at a time.
import * as api from "./api.js";
import { h } from "./dom.js";
import { hasHappened } from "./parts.js";
/** @import { Rule } from "./api.js" */

const EVERY_MS = 60000;
const PAUSE_PER_LOAD = 10; // so an open page keeps the datasource busy for a tenth of the time at most

export const NO_MATCH_CAUSES = "That is normal for a series that exists only at times, such as a count of errors. " +
    "Otherwise a name may be misspelt, or the data may be missing.";
export const NO_MATCH_LIMIT = "“No match” lists the rules that cannot have a result. It misses a misspelt name in a part that " +
    "a rule can do without, such as one side of “or”. To look for those, run the live checks on a rule's page.";

/** A filter that finds no logs is the normal state of a rule. @param {Rule} r */
const isInDoubt = (r) => r.health === "ok" && hasHappened(r.lastEvaluation) && ["inactive", "ok", "nomatch"].includes(r.state) &&
    r.lastSamples === 0 && r.datasourceType !== "vlogs";

/** The state of a rule that is in doubt, if it lacks no series. The API's "nomatch" is upstream's, and only says that no series was
 * fetched. That is also true of `absent(x) and on() hour() > 20` at noon. @param {Rule} r */
const restingState = (r) => (r.type === "recording" ? "ok" : "inactive");

/** @param {Rule} r */
const keyOf = (r) => `${r.group_id} ${r.id}`;

/** @param {string} error from errorOf() */
export const viewMatchError = (error) => error && h("p.warning", null, "It is not known whether this rule matches any series: " + error);

export class Matches {
    /** @type {Map<string, string>} */ states = new Map(); // from the responses
    /** @type {Map<string, string | undefined>} */ errors = new Map(); // why a state is unknown
    /** @type {Map<string, Rule>} */ asked = new Map(); // each rule as it was then
    isLoading = false;
    dueAt = 0;

    /** The API calls a rule inactive or ok before its first evaluation too. @param {Rule} r */
    stateOf(r) {
        if (isInDoubt(r)) {
            // If the datasource has counted series for the rule, only one of several selectors can lack them, which is rare.
            return this.states.get(keyOf(r)) ?? (r.lastSeriesFetched ? r.state : "unknown");
        }
        return hasHappened(r.lastEvaluation) || ["firing", "pending", "unhealthy"].includes(r.state) ? r.state : "unevaluated";
    }

    /** Why the state is unknown, or "". @param {Rule} r */
    errorOf(r) {
        return isInDoubt(r) ? this.errors.get(keyOf(r)) ?? "" : "";
    }

    /** Returns how long the datasource has worked. A request that has failed counts as none, so that one timeout does not
     * delay the next try by ten times its length. @param {Rule[]} rules of one group */
    async ask(rules) {
        const began = Date.now();
        let failure;
        rules.forEach((r) => this.asked.set(keyOf(r), r));
        const found = await api.matches(rules[0].group_id).catch((problem) => { failure = problem.message; });
        // A failure does not put in doubt what the datasource has reported with an evaluation.
        for (const r of rules.filter((rule) => found || !rule.lastSeriesFetched)) {
            const error = found ? found.errors[r.id] : failure;
            this.errors.set(keyOf(r), error);
            this.states.set(keyOf(r), !found || error ? "unknown" : found.unmatched.includes(r.id) ? "nomatch" : restingState(r));
        }
        return found ? Date.now() - began : 0;
    }

    /** Suppose that a rule matches nothing at 10:00:00, fires at 10:00:10 and resolves at 10:00:20. The "no match" of
     * 10:00:00 must not be shown again at 10:00:20. It is also outdated once the datasource counts a first series.
     * @param {Rule[]} rules */
    forgetDisproved(rules) {
        const hasFirstSeries = (/** @type {Rule} */ r) => r.lastSeriesFetched && this.asked.get(keyOf(r))?.lastSeriesFetched === 0;
        for (const key of rules.filter((r) => r.lastSamples > 0 || hasFirstSeries(r)).map(keyOf)) {
            if (this.states.get(key) === "nomatch") {
                this.states.delete(key);
                this.asked.delete(key);
            }
        }
    }

    /** Never fails. @param {Rule[][]} groups @param {() => unknown} onLoaded */
    async refresh(groups, onLoaded) {
        this.forgetDisproved(groups.flat());
        if (this.isLoading) {
            return;
        }
        const isDue = Date.now() >= this.dueAt;
        const wanted = groups.map((rules) => rules.filter((r) => isInDoubt(r) && r.datasourceType === "prometheus"))
            .filter((rules) => rules.some((r) => isDue || !this.asked.has(keyOf(r))));
        this.isLoading = true;
        let busyMs = 0;
        for (const rules of wanted) {
            busyMs += await this.ask(rules);
        }
        this.isLoading = false;
        if (isDue) {
            this.dueAt = Date.now() + Math.max(EVERY_MS, PAUSE_PER_LOAD * busyMs);
        }
        wanted.length > 0 && onLoaded();
    }
}
