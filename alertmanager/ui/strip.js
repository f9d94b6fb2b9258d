// SPDX-License-Identifier: Apache-2.0
// A card's last 24 hours: when alerts with its shared labels fired. Only strips in sight are loaded, few at a time.
import * as api from "./api.js";
import { all, h, redraw } from "./dom.js";
import { historyLink } from "./links.js";
import { server } from "./live.js";
import { matchersOfLabels, parseMatchers, printMatchers } from "./matchers.js";
import * as time from "./time.js";
import { counted, HOUR, MINUTE } from "./words.js";

/** @import { Card, Summary } from "./api.js" */

const HOURS = 24;
const REQUESTS_MAX = 2, CACHED_MAX = 500;
const FRESH_MS = 5 * MINUTE, BACKOFF_MS = MINUTE;
const SETTLE_MS = 250; // cards that only scroll past are not loaded

/** By filter, the oldest first. @type {Map<string, { loadedAt: number, summary?: Summary }>} */
const cache = new Map();
let requestCount = 0, timer = 0, failedAt = 0;

/** The last cell is the current hour. */
const firstHour = () => time.floor(time.now(), HOUR) - (HOURS - 1) * HOUR;

/** @param {string} filter */
async function load(filter) {
    const entry = { ...cache.get(filter), loadedAt: Date.now() }, from = firstHour();
    cache.delete(filter);
    cache.set(filter, entry);
    if (cache.size > CACHED_MAX) {
        cache.delete(cache.keys().next().value ?? "");
    }
    requestCount++;
    try {
        entry.summary = await api.summary({ matchers: parseMatchers(filter) }, { from, to: from + HOURS * HOUR }, HOURS, 1);
    } catch {
        failedAt = Date.now();
        entry.loadedAt -= FRESH_MS - BACKOFF_MS;
    }
    requestCount--;
    redraw();
    loadInSight();
}

const isBackingOff = () => Math.abs(Date.now() - failedAt) < BACKOFF_MS;

function loadInSight() {
    for (const element of document.hidden ? [] : all(".strip")) {
        const filter = element.dataset.filter ?? "", { top, bottom } = element.getBoundingClientRect();
        const isStale = Math.abs(Date.now() - (cache.get(filter)?.loadedAt ?? 0)) > FRESH_MS;
        if (isStale && bottom > 0 && top < window.innerHeight && requestCount < REQUESTS_MAX && !isBackingOff()) {
            load(filter);
        }
    }
}

function loadSoon() {
    timer ||= window.setTimeout(() => {
        timer = 0;
        loadInSight();
    }, SETTLE_MS);
}

window.addEventListener("scroll", loadSoon, { passive: true });

/** @param {Summary} summary @param {number} since when the card began to fire @param {number} start of the hour */
function cellState(summary, since, start) {
    const bucket = summary.buckets[Math.round((start - Date.parse(summary.from)) / HOUR)];
    if (start + HOUR > since || bucket?.episodes || bucket?.wereFiring) {
        return "firing";
    }
    return !bucket || start < Date.parse(summary.status.prunedUntil ?? "") ? "unknown" : "quiet";
}

/** @param {Card} card */
export function strip(card) {
    if (!server.pulse?.hasHistory) {
        return null;
    }
    const matchers = matchersOfLabels({ ...card.labels, ...card.absentLabels }), filter = printMatchers(matchers);
    const summary = cache.get(filter)?.summary, from = firstHour();
    const episodes = summary?.buckets.reduce((sum, bucket) => sum + bucket.episodes, 0) ?? 0;
    const title = !summary ? "History" + (isBackingOff() ? " (unavailable)" : "")
        : `Last 24 hours: ${counted(episodes, "episode")} began` + (summary.gaps ? "; the history has gaps" : "");
    loadSoon();
    return h("a.strip", { href: historyLink({ matchers }), title, "aria-label": title, class: card.severity, "data-filter": filter,
        "data-key": "t" },
        summary && Array.from({ length: HOURS }, (_, i) => h("i", { class: cellState(summary, card.since, from + i * HOUR) })));
}
