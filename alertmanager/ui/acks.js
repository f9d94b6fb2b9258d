// SPDX-License-Identifier: Apache-2.0
// Acknowledgements: making them, showing them, undoing them. `then` is called when something has changed.
import { mayRespond } from "./access.js";
import { alertName, author } from "./alert_words.js";
import * as api from "./api.js";
import { attempt } from "./attempt.js";
import { h } from "./dom.js";
import { closeDialog, openDialog, showNotice } from "./frame.js";
import { server } from "./live.js";
import { hitsMoved } from "./long_list.js";
import { action, button, joined, linked, shape } from "./pieces.js";
import * as settings from "./settings.js";
import * as time from "./time.js";
import { age, counted, DAY, figure, HOUR, span } from "./words.js";

/** @import { Ack, AckResult, AckTerms, Card, Row } from "./api.js" */
/** @import { Then } from "./attempt.js" */

/** The episodes that a person has seen, fixed when they were displayed.
 * @typedef {{ count: number, name: string, save: (terms: AckTerms) => Promise<AckResult> }} Target */

export const DURATION = HOUR; // of one click
const DURATION_MAX = 30 * DAY;
const ENDS = ["1 h", "4 h", "12 h", "tomorrow 9:00"];

/** @param {Card} card */
export const isAcknowledged = (card) => card.acknowledged > 0 && card.unhandled === 0;

/** "DiskFull · db-1" for one alert, and what they share for several.
 * @param {Card} card @param {Row[]} rows none if they are not all loaded */
function nameOf(card, rows) {
    const labels = { ...card.labels, ...rows.length === 1 && rows[0].labels, severity: "" };
    return alertName({ labels, place: (rows.at(0) ?? card.lead).place }) || "several kinds of alerts";
}

/** Other people's acknowledgements are replaced only if there is nothing else to acknowledge.
 * @param {Card} card @param {Row[]} rows @returns {Target} */
export function rowsTarget(card, rows) {
    const open = rows.filter((row) => !row.ack), chosen = open.length ? open : rows;
    const alerts = chosen.map((row) => ({ labels: { ...card.labels, ...row.labels }, startsAt: time.iso(row.since) }));
    return { count: alerts.length, name: nameOf(card, chosen), save: (terms) => api.acknowledge(alerts, terms) };
}

/** @param {Card} card @param {api.Survey} survey that it came from @returns {Target} */
export function cardTarget(card, survey) {
    if (card.rows.length === card.count) {
        return rowsTarget(card, card.rows);
    }
    return { count: card.count - card.acknowledged || card.count, name: nameOf(card, []),
        save: (terms) => api.acknowledgeCard(survey, card, terms) };
}

// ---- showing ------------------------------------------------------------------------------------

/** Which peers may notify in spite of an acknowledgement; empty if none. */
export function peerWarning() {
    const { unsupportedPeers = [], unreachablePeers = [] } = server.pulse ?? {};
    const unsupported = unsupportedPeers.filter((name) => !unreachablePeers.includes(name));
    const reasons = [
        unsupported.length > 0 && `${unsupported.join(", ")} (upstream or an older version, without acknowledgements)`,
        unreachablePeers.length > 0 && `${unreachablePeers.join(", ")} (unreachable)`].filter(Boolean);
    return reasons.length ? `Repeats and escalations may still come from ${reasons.join(" and ")}.` : "";
}

export const viewPeerWarning = () => peerWarning() && h("p.marked.caveat", null, shape("warning"), h("span", null, peerWarning()));

/** @param {Ack} ack */
const timeLeft = (ack) => age(Math.max(Date.parse(ack.endsAt) - time.now(), 0)) + " left";

/** For a card's head. @param {Card} card */
export function ackSummary({ acks, acknowledged, count }) {
    const isOne = acks.length === 1;
    return acknowledged > 0 && h("span.marked", { class: acks[0]?.count === count && "closed" }, shape("acknowledged"), h("span", null,
        h("b", null, acknowledged === count ? "Acknowledged" : `${figure(acknowledged)} of ${figure(count)} acknowledged`),
        acks.length > 0 && ` by ${[...new Set(acks.map(author))].join(", ")}`,
        isOne && [`, ${timeLeft(acks[0])}`, acks[0].comment && h("span.closed", null, `: ${acks[0].comment}`)]));
}

/** @param {Ack} ack @param {Then} then @param {{ what?: string, fingerprint?: string }} [scope] fingerprint: undo for that alert only */
export const ackLine = (ack, then, { what = "Acknowledged", fingerprint } = {}) => h("p.marked", { key: ack.id },
    shape("acknowledged"),
    h("span", null, joined([[`${what} by ${author(ack)} `, time.relative(Date.parse(ack.createdAt))], timeLeft(ack)], ", "),
        ack.comment && [": ", linked(ack.comment)], " ", mayRespond() && action("Undo", () => undo([ack.id], then, fingerprint))));

// ---- changing -----------------------------------------------------------------------------------

/** @param {string[]} ids @param {Then} then @param {string} [fingerprint] */
export const undo = (ids, then, fingerprint) => attempt(async () => {
    for (const id of ids) {
        await api.undoAck(id, settings.creator(), fingerprint);
    }
    showNotice("Acknowledgement undone");
}, then);

/** @param {Target} target @param {AckTerms} terms @param {number} end @param {Then} then */
async function save(target, terms, end, then) {
    const { id, acknowledged, error } = await target.save(terms), missed = target.count - acknowledged;
    showNotice(`${counted(acknowledged, "alert")} acknowledged until ${time.said(end)}:`, h("b", null, target.name),
        error ? h("span.error", null, "The others failed: " + error)
            : missed > 0 && h("span", null, `(${figure(missed)} had changed)`),
        action("Undo", () => undo([id], then), { "data-key": "u" }),
        peerWarning() && h("span.warning", null, peerWarning()));
}

/** The form, for a comment and another duration. @param {Target} target @param {Then} then */
export function offerAck(target, then) {
    const typed = { creator: settings.creator(), end: span(DURATION), comment: "" }, isNameKnown = typed.creator !== "";
    let rejection = "";
    function readEnd() {
        const end = time.readMoment(typed.end, time.now()), ms = end - time.now();
        return { end, problem: Number.isNaN(end) ? "Try “90m”, “2d 4h” or “Monday 9:00”."
            : (ms <= 0 || ms > DURATION_MAX) && `It must end within the next ${span(DURATION_MAX)}.` };
    }
    async function submit() {
        const { end, problem } = readEnd(), createdBy = typed.creator.trim();
        if (problem) {
            return;
        }
        settings.setCreator(createdBy);
        await attempt(async () => {
            await save(target, { createdBy, comment: typed.comment.trim(), endsAt: time.iso(end) }, end, then);
            closeDialog();
        }, then, (message) => { rejection = message; });
    }
    /** @param {keyof typed} name @param {string} label @param {import("./dom.js").Attributes} attributes */
    const field = (name, label, attributes) => h("div.field", null, h("label", { for: name }, label), h("input", {
        id: name, value: typed[name], autocomplete: "off", oninput: (event) => { typed[name] = event.target.value; }, ...attributes,
    }));
    openDialog("Acknowledge " + counted(target.count, "alert"), () => {
        const { end, problem } = readEnd();
        return h("form.stack.acknowledging", { onsubmit: (event) => { event.preventDefault(); return submit(); } },
            h("p", null, h("b", null, target.name)),
            h("p.soft", null, "Stops repeats and escalations. New alerts and resolutions are still notified."),
            field("comment", "Comment", { autofocus: isNameKnown }),
            h("div.times", null,
                field("end", "Duration or end", { "aria-invalid": Boolean(problem), "aria-describedby": "end-note" }),
                field("creator", "Your name", { autocomplete: "name", autofocus: !isNameKnown, required: true, pattern: ".*\\S.*",
                    readonly: settings.isCreatorFixed() }),
                h("p.buttons", null, ENDS.map((text) =>
                    button(text, () => { typed.end = text; }, { "aria-pressed": typed.end === text })))),
            h("p.hint", { id: "end-note", class: problem ? "error" : "soft" }, problem || `Until ${time.said(end)}, ${time.zoneName()}`),
            viewPeerWarning(),
            h("p.buttons", null, h("button.primary", { type: "submit" }, "Acknowledge"), h("span.error", { role: "alert" }, rejection)));
    });
}

/** The button that acknowledges at one click; the form opens only if the name is not known.
 * @param {() => Target} target @param {Then} then @param {import("./dom.js").Attributes} [attributes] */
export const ackButton = (target, then, attributes) => action(`Acknowledge ${span(DURATION)}`, (event) => {
    const createdBy = settings.creator(), end = time.now() + DURATION;
    if (event.detail > 1) { // the first click has moved another card under the pointer
        return undefined;
    }
    if (hitsMoved(event)) {
        return showNotice("The list had just moved, so nothing was acknowledged.");
    }
    return createdBy ? attempt(() => save(target(), { createdBy, comment: "", endsAt: time.iso(end) }, end, then), then)
        : offerAck(target(), then);
}, { title: "Stop repeats and escalations", ...attributes });
