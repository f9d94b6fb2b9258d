// SPDX-License-Identifier: Apache-2.0
// A change that a person asks for. Several may be under way, and the notice shows the outcome of each.
import { h } from "./dom.js";
import { showNotice } from "./frame.js";

/** @import { Child } from "./dom.js" */

/** Loads the page again. @typedef {() => unknown} Then */

const PATIENCE_MS = 700;

/** @type {Set<unknown>} */
const running = new Set();
/** Of the changes that have overlapped, by key. @type {Map<unknown, Child>} */
const outcomes = new Map();

function show() {
    const lines = [running.size > 0 && h("span", null, "Waiting for the server…"), ...[...outcomes.values()].reverse()].filter(Boolean);
    showNotice(...lines.length > 1 ? [h("span.outcomes", null, lines.map((line) => h("span", null, line)))] : lines);
}

/** A request without a response may have been carried out. @param {Error & { kind?: string }} problem */
const failureText = ({ kind, message }) => (kind === "unreachable" ? `${message}. It is not known whether the change was made.` : message);

/** Runs `act`, which returns the content of the notice.
 * While a change runs, another with the same `key` does nothing, so a double click does it once. `name` says what has failed.
 * `reject` gets the failure instead of the notice, as long as `form` is on the screen.
 * @param {{ key: unknown, name?: string, form?: Element, reject?: (message: string) => void }} change
 * @param {() => Promise<Child | void>} act @param {Then} [then] */
export async function attempt({ key, name, form, reject }, act, then) {
    if (running.has(key)) {
        return;
    }
    if (running.size === 0) {
        outcomes.clear();
    }
    running.add(key);
    outcomes.delete(key);
    reject?.("");
    const timer = window.setTimeout(show, PATIENCE_MS);
    try {
        outcomes.set(key, /** @type {Child} */ (await act()));
    } catch (problem) {
        if (reject && form?.isConnected) {
            reject(failureText(problem));
        } else {
            outcomes.set(key, [name && h("b", null, name), h("span.error", null, "Failed: " + failureText(problem))]);
        }
    }
    window.clearTimeout(timer);
    running.delete(key);
    show();
    await then?.();
}
