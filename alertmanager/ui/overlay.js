// SPDX-License-Identifier: Apache-2.0
// The silences of the overlay file: how an entry is written, and which peers do not obey them.
import * as api from "./api.js";
import { h } from "./dom.js";
import { Remote } from "./live.js";
import { printForServer } from "./matchers.js";
import { shape } from "./pieces.js";
import * as time from "./time.js";
import { MINUTE } from "./words.js";

/** @import { Matcher } from "./matchers.js" */

/** The API's times for an entry that has none. */
export const NO_START = Date.UTC(2000, 0), NO_END = Date.UTC(2200, 0);

const UNPRINTABLE = /[\p{Cc}\u2028\u2029\ufeff\ufffe\uffff]/gu;

/** @param {string} text */
const scalar = (text) => (text.search(UNPRINTABLE) < 0 ? `'${text.replaceAll("'", "''")}'`
    : JSON.stringify(text).replace(UNPRINTABLE, (c) => "\\u" + c.charCodeAt(0).toString(16).padStart(4, "0")));

/** @param {Matcher[]} matchers @param {string} comment @param {number} start @param {number} end */
export function entryYaml(matchers, comment, start, end) {
    const name = matchers.map((m) => m.value).join(" ").toLowerCase().match(/[\p{L}\p{N}]+/gu)?.slice(0, 6).join("-") ?? "silence";
    const date = (/** @type {number} */ moment) => scalar(time.iso(moment).slice(0, 19) + "Z");
    return ["silences:", `  - name: ${scalar(name)}`, "    matchers:",
        ...matchers.map((m) => `      - ${scalar(printForServer(m))}`), `    comment: ${scalar(comment || name)}`,
        ...start > time.now() ? [`    starts_at: ${date(start)}`] : [], ...end < NO_END ? [`    ends_at: ${date(end)}`] : [],
        ""].join("\n");
}

export class PeerCheck {
    cluster = new Remote(api.peers);
    loadedAt = 0;

    /** No page waits for this, since a peer may not respond. */
    refresh() {
        if (time.now() - this.loadedAt > MINUTE) {
            this.loadedAt = time.now();
            this.cluster.load();
        }
    }

    view() {
        const peers = this.cluster.value?.members ?? [], own = peers.find((m) => m.isSelf)?.says?.overlaySilences;
        const names = peers.filter((m) => m.says?.overlaySilences?.digest !== own?.digest).map((m) => m.name).join(", ");
        return names && h("p.marked.caveat", null, shape("warning"), h("span", null,
            `The overlay's silences may not apply on ${names} (upstream, unreachable, or with other entries).`));
    }
}
