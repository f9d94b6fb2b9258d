// SPDX-License-Identifier: Apache-2.0
// Pieces that several pages show.
import { h } from "./dom.js";
import { live } from "./live.js";
import { annotationLinks, annotationTexts, shape } from "./pieces.js";
import { age, figure } from "./words.js";

/** @import { Match, Rule } from "./api.js" */
/** @import { Labels } from "./pieces.js" */

const NEVER = "0001"; // the year of Go's zero time

/** The worst first. @type {{ [state: string]: { kind: string, name: string, meaning: string } }} */
export const STATES = {
    firing: { kind: "critical", name: "firing", meaning: "Firing" },
    unhealthy: { kind: "warning", name: "unhealthy", meaning: "The last evaluation failed, or the next one is overdue" },
    unstored: { kind: "warning", name: "not stored", meaning: "Remote write is failing" },
    pending: { kind: "info", name: "pending", meaning: "Pending until the condition has held for long enough" },
    nomatch: { kind: "other", name: "no match", meaning: "A selector that the expression needs has matched no series at the last check" },
    incomplete: { kind: "warning", name: "with incomplete data", meaning: "The datasource may lack some of the data" },
    findings: { kind: "warning", name: "with findings", meaning: "The rule may not work as intended" },
    unknown: { kind: "other", name: "match unknown", meaning: "No result. It is not known whether the expression matches any series" },
    unevaluated: { kind: "other", name: "not evaluated", meaning: "Not evaluated yet" },
    inactive: { kind: "good", name: "inactive", meaning: "Inactive" },
    ok: { kind: "good", name: "ok", meaning: "Evaluated without an error" },
};

/** @param {string} state */
export const stateOf = (state) => STATES[state] ?? STATES.ok;

/** What else is true of a rule, whatever its alerts do. @param {Rule} r */
export const marksOf = (r) => [...(r.health === "ok" ? [] : ["unhealthy"]), ...(r.staleSince || r.partialSince ? ["incomplete"] : []),
    ...(r.remoteWrite ? ["unstored"] : [])];

/** @param {Rule} r */
export const writeFailureOf = ({ remoteWrite }) => remoteWrite && "The rule's new samples are not being stored" +
    (remoteWrite.failing < remoteWrite.targets ? ` by ${remoteWrite.failing} of ${remoteWrite.targets} remote write targets` : "") +
    ". vmalert retries them while its queue has room, and logs the cause.";

/** @param {{ state: string, marks?: string[] }} thing */
export const statesOf = ({ state, marks = [] }) => [...new Set([state, ...marks])];

/** The worst state among some. @param {{ state: string, marks?: string[] }[]} things */
export function stateShape(things) {
    const states = new Set(things.flatMap(statesOf)), worst = Object.keys(STATES).find((state) => states.has(state));
    return worst ? shape(STATES[worst].kind, STATES[worst].meaning) : shape("other", "No rules");
}

/** @param {string} time */
export const hasHappened = (time) => Boolean(time) && !time.startsWith(NEVER);

/** @param {string} time @param {string} text */
const element = (time, text) => (hasHappened(time) ? h("time", { datetime: time, title: time }, text) : "never");

/** @param {string} time */
export const since = (time, behind = "") => element(time, age((live.loadedAt || Date.now()) - Date.parse(time)) + behind);
/** In the browser's zone; Sweden writes it as ISO 8601 does. @param {string} time */
export const timeOf = (time) => element(time, new Date(time).toLocaleString("sv"));

/** How long a query took. @param {number} seconds */
export const took = (seconds) =>
    (seconds >= 1 ? seconds.toFixed(1) + " s" : (seconds < 0.01 ? (seconds * 1000).toFixed(1) : figure(Math.round(seconds * 1000))) + " ms");

/** @param {Rule} r */
export const causeOf = (r) => r.lastErrorCause ?? r.lastError;

/** The whole text has the request's URL before the cause, so it is folded. @param {string} text @param {string} [cause] */
export const viewError = (text, cause) => [h("p.error", null, cause ?? text),
    cause && h("details.whole", null, h("summary", null, "The whole error"), h("code.prose", null, text))];

/** What the datasource has to say about a rule. @param {Rule} rule */
export const datasourceNotes = (rule) => [
    rule.staleSince && h("p.warning", null, "The datasource's freshness check has failed since ", timeOf(rule.staleSince), "."),
    rule.partialSince && h("p.warning", null, "The datasource has returned partial responses since ", timeOf(rule.partialSince),
        ". Missing series may still exist."),
    [...rule.warnings ?? [], ...rule.infos ?? []].map((text) => h("p.warning", null, "The datasource notes: ", text))];

/** @param {Pick<Match, "group_name" | "file" | "tenant">} m */
export const groupOf = (m) => `${m.group_name} (${m.file}${m.tenant ? ", tenant " + m.tenant : ""})`;

/** @param {Match | undefined} match @param {string} groupId of the link */
export const viewMoved = (match, groupId) => match && match.group_id !== groupId &&
    h("p.soft", null, `The link names another group, or a former version of this one. This page is about the group ${groupOf(match)}.`);

/** @param {Labels | undefined} map */
export const annotations = (map) => map && Object.keys(map).length > 0 &&
    [annotationTexts(map), h("p.actions", null, annotationLinks(map))];
