// SPDX-License-Identifier: Apache-2.0
// Events of the history as a list, newest first. Similar events that are close together are folded into a run.
import { alertName, author, values, without } from "./alert_words.js";
import { h } from "./dom.js";
import { alertLink, historyLink, silenceLink } from "./links.js";
import { NO_END } from "./overlay.js";
import { matchersOfLabels } from "./matchers.js";
import { joined, linked, shape } from "./pieces.js";
import * as time from "./time.js";
import { counted, figure, MINUTE, span } from "./words.js";

/** @import { HistoryEvent, HistoryStatus } from "./api.js" */
/** @import { Child } from "./dom.js" */

/** @typedef {{ mark: string, title: Child, details?: Child[], note?: Child }} Wording */

const RUN_MIN = 3;
const RUN_GAP_MS = MINUTE; // within it, other events do not end a run
const QUEUED_SHOWN_MIN = 100; // fewer are written within moments

/** @type {{ [cause: string]: string }} */
const CAUSES = { "repeat interval elapsed": "repeat", "notification log": "from a peer's notification log" };
/** @type {{ [cause: string]: string }} */
const MUTINGS = { "silence": "Silenced", "inhibition": "Inhibited", "time interval": "Muted" };

/** @param {string | undefined} text */
const moment = (text) => Date.parse(text ?? "");
/** @param {string | undefined} from @param {string | undefined} to */
const between = (from, to) => span(moment(to) - moment(from));
/** @param {HistoryEvent} e */
const until = (e) => e.endsAt && (moment(e.endsAt) === NO_END ? "no end" : ["until ", time.at(moment(e.endsAt))]);
/** @param {HistoryEvent} e */
const laterStart = (e) => e.startsAt && moment(e.startsAt) > moment(e.time) && ["from ", time.at(moment(e.startsAt))];
/** @param {HistoryEvent} e */
const by = (e) => author(e) && "by " + author(e);

/** @param {import("./pieces.js").Labels} labels */
const inhibitor = (labels) =>
    ["by ", h("a", { href: historyLink({ matchers: matchersOfLabels(labels), from: "30d" }) }, labels.alertname ?? values(labels))];
/** A notification is named by what its first alert shares with the others. @param {HistoryEvent} e */
const placeOf = (e) => e.place ?? e.alerts?.[0]?.place;

/** What has become of a `firing` event. @param {HistoryEvent} e */
export const episodeOutcome = (e) => (e.resolvedAt ? `${e.outcome} after ${between(e.time, e.resolvedAt)}`
    : e.outcome === "firing" ? "still firing" : "no end is recorded");

/** The server classifies the alert of a `firing` event. @param {HistoryEvent} e */
const severityOf = (e) => e.severity ?? "other";

/** An escalation or a fallback is the first notification only of its own receiver. @param {HistoryEvent} e */
function reason({ role = "direct", cause = "" }) {
    const words = CAUSES[cause] ?? cause;
    return role === "direct" ? words : cause === "first notification" ? role : `${role}, ${words}`;
}

/** @param {HistoryEvent} e */
const notificationDetails = (e) => [
    joined([e.firing ? `${figure(e.firing)} firing` : "", e.resolved ? `${figure(e.resolved)} resolved` : ""], ", "),
    e.unlisted ? `${figure(e.unlisted)} of them only counted` : "", reason(e), e.integration, e.peer && "sent by " + e.peer];

/** @param {HistoryEvent} e */
function failureTitle(e) {
    if (e.deliveredAt) {
        return "Delayed to ";
    }
    if (e.outcome === "no response") {
        return "No response from ";
    }
    return e.nextDeliveryAt ? "Failed attempt to notify " : "Not delivered to ";
}

/** @param {HistoryEvent} e */
function afterFailure(e) {
    if (e.deliveredAt) {
        return `delivered ${between(e.time, e.deliveredAt)} later`;
    }
    const next = e.nextDeliveryAt
        ? `the next delivery, ${between(e.time, e.nextDeliveryAt)} later, lacked the update about ${figure(e.omitted ?? 0)} of these alerts`
        : "no later delivery is recorded";
    return joined([e.outcome === "permanent" && "not retried before the next flush", e.outcome === "no response" && "it may have arrived",
        ["last attempt ", time.at(moment(e.lastAttemptAt ?? e.time))], next]);
}

/** @type {{ [kind: string]: (e: HistoryEvent) => Wording }} */
const WORDINGS = {
    firing: (e) => ({ mark: severityOf(e), title: "Firing", details: [e.annotations?.summary, episodeOutcome(e)] }),
    resolved: (e) => ({ mark: "other", title: e.outcome === "expired" ? "Expired" : "Resolved",
        details: [e.firedAt && e.firedAt !== e.time && "after " + between(e.firedAt, e.time),
            e.annotations?.tocsin_recovery_value && "value at recovery " + e.annotations.tocsin_recovery_value,
            e.outcome === "expired" && "its sender stopped resending it"] }),
    muted: (e) => ({ mark: "held", title: MUTINGS[e.cause ?? ""] ?? "Muted", note: e.comment && linked(e.comment),
        details: [by(e), until(e), e.id && h("a", { href: silenceLink(e.id) }, "silence"), e.inhibitedBy && inhibitor(e.inhibitedBy),
            e.timeIntervals && `for ${e.receiver} because of the time interval ${e.timeIntervals}`] }),
    delivered: (e) => ({ mark: "good", title: (e.outcome === "not sent" ? "Would be sent to " : "Delivered to ") + e.receiver,
        details: [...notificationDetails(e), (e.attempts ?? 1) > 1 && `${e.attempts} attempts in its last flush`] }),
    failed: (e) => ({ mark: e.deliveredAt ? "warning" : "critical", title: failureTitle(e) + e.receiver,
        details: notificationDetails(e), note: [h("span.error", null, e.error), " · ", afterFailure(e)] }),
    acknowledgement: (e) => ({ mark: "acknowledged", title: [e.outcome === "undone" ? "Unacknowledged " : "Acknowledged ", by(e)],
        details: [until(e)], note: e.comment && linked(e.comment) }),
    silence: (e) => ({ mark: "held", note: e.comment && linked(e.comment),
        title: e.outcome === "expired" ? ["Silence expired", e.user && " by " + e.user] : ["Silence saved ", by(e)],
        details: e.outcome === "expired" ? [e.createdBy && "last saved by " + e.createdBy] : [laterStart(e), until(e)] }),
    gap: (e) => ({ mark: "warning", title: "Gap in the history", note: e.cause,
        details: [`${e.peer} ${e.lost ? "lost " + counted(e.lost, "event") : "may have lost events"}`,
            e.since && ["since ", time.at(moment(e.since))]] }),
};

/** A peer of a later version may record other kinds. @param {HistoryEvent} e @returns {Wording} */
const wordingOf = (e) => WORDINGS[e.kind]?.(e) ?? { mark: "other", title: e.kind };

/** @param {HistoryEvent} e */
const keyOf = (e) => [e.kind, e.time, e.fingerprint, e.id, e.receiver, e.integration, e.peer, JSON.stringify(e.groupLabels)].join();

/** What the event is about, as a link. @param {HistoryEvent} e */
function subject(e) {
    const total = (e.firing ?? 0) + (e.resolved ?? 0), only = total === 1 ? e.alerts?.[0] : undefined;
    const fingerprint = e.fingerprint ?? only?.fingerprint, labels = e.labels ?? {};
    if (e.kind === "silence") {
        return h("a", { href: silenceLink(e.id ?? "") }, e.matchers ?? "silence");
    }
    if (e.role === "test") { // no such alert has fired
        return [h("span.chip", null, "test"), " ", labels.alertname];
    }
    const href = fingerprint ? alertLink(fingerprint) : historyLink({ matchers: matchersOfLabels(labels), from: "30d" });
    return e.kind !== "gap" && h("a", { href }, alertName({ labels, place: placeOf(e) }) || counted(total || 1, "alert"));
}

/** The alerts of a notification, by the labels in which they differ. @param {HistoryEvent} e */
function members({ alerts = [], labels = {}, firing = 0, resolved = 0 }) {
    const differing = (/** @type {typeof alerts[0]} */ a) => alertName({ ...a, labels: without(a.labels ?? {}, labels) });
    return alerts.length > 1 && h("p.chips", null,
        alerts.map((a) => h("a.chip", { href: alertLink(a.fingerprint) }, differing(a) || a.labels?.alertname || a.fingerprint,
            a.status === "resolved" && firing > 0 && h("span.soft", null, " resolved"))),
        firing + resolved > alerts.length && h("span.soft", null, `and ${figure(firing + resolved - alerts.length)} more`));
}

/** @param {HistoryEvent} e @param {boolean} isOfOneAlert */
function viewEvent(e, isOfOneAlert) {
    const { mark, title, details = [], note } = wordingOf(e);
    return h("li.event", { key: keyOf(e) }, time.clock(moment(e.time)), shape(mark), h("div", null,
        h("p", null, h("b", null, title), " ", !isOfOneAlert && subject(e)),
        h("p.soft", null, joined(details.filter((d) => !Array.isArray(d) || d.length))), note && h("p", null, note),
        !isOfOneAlert && members(e)));
}

/** @param {HistoryEvent[]} run @param {boolean} isOfOneAlert */
function viewRun(run, isOfOneAlert) {
    const [newest] = run, oldest = run[run.length - 1], { mark, title } = wordingOf(newest);
    if (run.length < RUN_MIN) {
        return viewEvent(newest, isOfOneAlert);
    }
    const shared = Object.entries(newest.labels ?? {}).filter(([name, value]) => run.every((e) => e.labels?.[name] === value));
    return h("li.event", { key: "run " + keyOf(oldest) }, time.clock(moment(newest.time)), shape(mark), h("details", null,
        h("summary", null, h("b", null, title), " ",
            !isOfOneAlert && alertName({ labels: Object.fromEntries(shared), place: placeOf(newest) }) + " ",
            h("span.chip", null, `${figure(run.length)} ×`),
            moment(newest.time) - moment(oldest.time) >= MINUTE && ` over ${between(oldest.time, newest.time)}`,
            newest.integration && h("span.soft", null, " · " + reason(newest))),
        h("ol", null, run.map((e) => viewEvent(e, isOfOneAlert)))));
}

/** Runs in the order of their newest events; the events of a short one stay in their own places.
 * @param {HistoryEvent[]} events @returns {HistoryEvent[][]} */
export function foldRuns(events) {
    /** @type {Map<string, HistoryEvent[]>} */
    const open = new Map();
    /** @type {HistoryEvent[][]} */
    const runs = [];
    events.forEach((e, i) => {
        const key = JSON.stringify([e.kind, e.kind === "firing" || e.outcome, e.cause, e.labels?.alertname, e.receiver, e.integration,
            e.role, severityOf(e), author(e), Boolean(e.deliveredAt), Boolean(e.nextDeliveryAt), e.kind === "gap" && i]);
        const run = open.get(key) ?? [], last = run.at(-1);
        runs[i] = last && (last === events[i - 1] || moment(last.time) - moment(e.time) <= RUN_GAP_MS) ? run : [];
        runs[i].push(e);
        open.set(key, runs[i]);
    });
    return events.flatMap((e, i) => (runs[i].length < RUN_MIN ? [[e]] : runs[i][0] === e ? [runs[i]] : []));
}

/** @param {HistoryEvent[]} events @param {{ isOfOneAlert?: boolean }} [how] isOfOneAlert: the page names the alert */
export function timeline(events, { isOfOneAlert = false } = {}) {
    /** @type {Map<string, HistoryEvent[]>} */
    const days = new Map();
    for (const e of events) {
        const day = time.day(moment(e.time));
        days.get(day)?.push(e) ?? days.set(day, [e]);
    }
    return [...days].map(([day, ofDay]) => h("div.day", { key: day }, h("h3.soft", null, day),
        h("ol", null, foldRuns(ofDay).map((run) => viewRun(run, isOfOneAlert)))));
}

/** Why events may be missing. @param {HistoryStatus} status @param {number} from of the range @param {number} [gaps] in the range */
export function historyCaveats({ prunedUntil, queued, dropped, writeError, unsharedPeers }, from, gaps = 0) {
    const texts = [
        writeError && `This peer cannot write its history: ${writeError}`,
        queued >= QUEUED_SHOWN_MIN && `${counted(queued, "event")} are waiting to be written.`,
        dropped > 0 && `This peer has dropped ${counted(dropped, "event")} since it started.`,
        gaps > 0 && `This range has ${counted(gaps, "gap")}, where a peer may have lost events.`,
        from < moment(prunedUntil) && `Events before ${time.said(moment(prunedUntil))} are not kept.`,
        unsharedPeers.length > 0 &&
            `No history is shared with ${unsharedPeers.join(", ")}: only successful notifications are known from there.`];
    return texts.map((text) => text && h("p.marked.caveat", null, shape("warning"), h("span", null, text)));
}
