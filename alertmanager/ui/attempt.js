// SPDX-License-Identifier: Apache-2.0
// A change that a person asks for: one at a time, and its failure is shown.
import { h } from "./dom.js";
import { showNotice } from "./frame.js";

/** Loads the page again. @typedef {() => unknown} Then */

let isBusy = false; // a double click does it once

/** @param {string} message */
const showFailure = (message) => showNotice(h("span.error", null, "Failed: " + message));

/** @param {() => Promise<unknown>} act @param {Then} then @param {(message: string) => void} [onFailure] */
export async function attempt(act, then, onFailure = showFailure) {
    if (isBusy) {
        return;
    }
    isBusy = true;
    try {
        await act();
    } catch (problem) {
        onFailure(problem.message);
    }
    isBusy = false;
    await then();
}
