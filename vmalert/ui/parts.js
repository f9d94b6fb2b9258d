// SPDX-License-Identifier: Apache-2.0
// Pieces that several pages show.
import { h } from "./dom.js";
import { annotationLinks, annotationTexts, shape } from "./pieces.js";
import { age, figure } from "./words.js";

/** @import { Rule } from "./api.js" */
/** @import { Labels } from "./pieces.js" */

const NEVER = "0001"; // the year of Go's zero time
const LOADED_AT = Date.now(); // what is shown is of that moment, and so are its ages

/** The worst first. @type {{ [state: string]: { kind: string, name: string, meaning: string } }} */
export const STATES = {
    firing: { kind: "critical", name: "firing", meaning: "Alerts are being sent" },
    unhealthy: { kind: "warning", name: "unhealthy", meaning: "The last evaluation failed, or the next one is overdue" },
    pending: { kind: "info", name: "pending", meaning: "Waits until it has held for long enough" },
    nomatch: { kind: "other", name: "no match", meaning: "The expression matches no series: it may be misspelt" },
    findings: { kind: "warning", name: "with findings", meaning: "The rule may not work as intended" }, // beside a state
    inactive: { kind: "good", name: "inactive", meaning: "The expression gives nothing" },
    ok: { kind: "good", name: "ok", meaning: "Evaluated without an error" },
};

/** @param {string} state */
export const stateOf = (state) => STATES[state] ?? STATES.ok;

/** The worst state among some. @param {{ state: string, mark?: string }[]} things */
export function stateShape(things) {
    const worst = Object.keys(STATES).find((state) => things.some((thing) => thing.state === state || thing.mark === state));
    const { kind, name, meaning } = stateOf(worst ?? "");
    return shape(kind, `${name}: ${meaning}`);
}

/** @param {string} time @param {string} text */
const element = (time, text) => (!time || time.startsWith(NEVER) ? "never" : h("time", { datetime: time, title: time }, text));

/** @param {string} time */
export const since = (time, behind = "") => element(time, age(LOADED_AT - Date.parse(time)) + behind);
/** In the browser's zone; Sweden writes it as ISO 8601 does. @param {string} time */
export const timeOf = (time) => element(time, new Date(time).toLocaleString("sv"));

/** How long a query took. @param {number} seconds */
export const took = (seconds) =>
    (seconds >= 1 ? seconds.toFixed(1) + " s" : (seconds < 0.01 ? (seconds * 1000).toFixed(1) : figure(Math.round(seconds * 1000))) + " ms");

/** What the datasource has to say about a rule. @param {Rule} rule */
export const datasourceNotes = (rule) => [
    rule.partialSince && h("p.warning", null, "The datasource has given partial answers since ", timeOf(rule.partialSince),
        ": what they lack may still be there."),
    [...rule.warnings ?? [], ...rule.infos ?? []].map((text) => h("p.warning", null, "The datasource notes: ", text))];

/** @param {Labels | undefined} map */
export const annotations = (map) => map && Object.keys(map).length > 0 &&
    [annotationTexts(map), h("p.actions", null, annotationLinks(map))];
