// SPDX-License-Identifier: Apache-2.0
// What is known about the delivery of a card's alerts to each integration. Successes come with the card, from the
// notification log. Failures are known only to the peer that made the attempt, so all peers are asked for them.
import * as api from "./api.js";
import { h } from "./dom.js";
import { Remote } from "./live.js";
import { joined, shape } from "./pieces.js";
import * as time from "./time.js";
import { figure } from "./words.js";

/** @import { Card, CardDelivery } from "./api.js" */

/** @typedef {{ since: number, error: string, peer: string }} Failure */
/** @typedef {CardDelivery & { state: keyof STATES, failure?: Failure }} Status */

/** The worst first. */
const STATES = { failing: "critical", pending: "other", withheld: "acknowledged", delivered: "good" };
const FRESH_MS = 2000;

let loadedAt = 0;
const failures = new Remote(async () => {
    const { members } = await api.failures();
    /** @type {Map<string, Failure & { at: number }>} */
    const found = new Map();
    /** @param {string} key @param {Failure & { at: number }} failure */
    const add = (key, failure) => {
        const known = found.get(key) ?? failure;
        found.set(key, { ...(known.at > failure.at ? known : failure), since: Math.min(known.since, failure.since) });
    };
    for (const { name, says } of members) {
        const peer = members.length > 1 ? name : "";
        says?.groups.forEach((g) => add(`${g.subject} ${g.integration}`, { ...g, peer }));
        if (says?.lacksGroups) {
            says.integrations.forEach((i) => add(`${i.integration} ${i.receiver}`, { ...i, at: Infinity, peer }));
        }
    }
    loadedAt = Date.now();
    return found;
});

/** Nobody waits for it: a peer that does not respond takes seconds. */
export function refreshFailures() {
    if (Math.abs(Date.now() - loadedAt) > FRESH_MS && !failures.isLoading) {
        failures.load();
    }
}

/** Empty if the card has no route, or nothing to notify. @param {Card} card @returns {Status[]} */
export function statusesOf({ route, suppressed, count }) {
    return !route || suppressed === count ? [] : route.deliveries.map((d) => {
        const failure = failures.value?.get(`${route.subject} ${d.integration}`) ??
            (d.pending ? failures.value?.get(`${d.integration} ${route.receiver}`) : undefined);
        if (failure && failure.at > d.notifiedAt && d.pending + d.notified > 0) {
            return { ...d, state: "failing", failure };
        }
        return { ...d, state: d.pending ? "pending" : d.withheld ? "withheld" : "delivered" };
    });
}

/** @param {Status} s */
function stateText(s) {
    const total = s.notified + s.pending + s.withheld;
    const part = (/** @type {number} */ n) => (n < total ? `${figure(n)} of ${figure(total)} ` : "");
    switch (s.state) {
    case "failing":
        return h("b.error", null, "failing since ", time.at(s.failure?.since ?? 0));
    case "pending":
        return h("b", null, part(s.pending) + "not notified yet");
    case "withheld":
        return part(s.withheld) + "withheld by an acknowledgement";
    default:
        return ["notified ", time.relative(s.notifiedAt)];
    }
}

/** For a card's head: the worst state, with its integrations unless that is all of them. @param {Card} card */
export function deliverySummary(card) {
    const all = statusesOf(card), state = Object.keys(STATES).find((name) => all.some((s) => s.state === name));
    const worst = all.filter((s) => s.state === state).sort((a, b) => a.notifiedAt - b.notifiedAt);
    return !state ? "which has no integrations"
        : [worst.length < all.length && worst.map((s) => s.integration).join(", ") + " ", stateText(worst[0])];
}

/** One line for each integration. @param {Status[]} statuses */
export const deliveryLines = (statuses) => statuses.map((s) => h("p.marked", { key: s.integration }, shape(STATES[s.state]),
    h("span", null, h("span.soft", null, s.integration + " "), joined([
        [stateText(s), s.failure && [s.failure.peer && ` on ${s.failure.peer}`, ": ", s.failure.error]],
        s.state !== "delivered" && s.notified > 0 && h("span.soft", null, "last delivered ", time.relative(s.notifiedAt))]))));
