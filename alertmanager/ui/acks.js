// SPDX-License-Identifier: Apache-2.0
// Acknowledgements: making them, showing them, undoing them. `then` is called when something has changed.
import { mayRespond } from "./access.js";
import { alertName, author, heartbeatWarning } from "./alert_words.js";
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
/** @import { Attributes, Child } from "./dom.js" */

/** The episodes that a person has seen, fixed when they were displayed.
 * `key` is the ID of their card or row. `replaced` are the acknowledgements that they have, and `undo` takes back what `save` has done.
 * It returns the notice.
 * @typedef {{
 *     key: string, count: number, name: string, replaced?: Ack[], hasHeartbeat?: boolean,
 *     save: (terms: AckTerms) => Promise<AckResult>, undo?: (made: AckResult) => Promise<string>,
 * }} Target */

export const DURATION = HOUR; // of one click
const DURATION_MAX = 30 * DAY;
const ENDS = ["1 h", "4 h", "12 h", "tomorrow 9:00"];

/** The form that the server has rejected last. Opening it again brings back what was typed.
 * @type {{ key: string, edits: { end?: string, comment?: string } } | undefined} */
let rejected;

/** @param {Card} card */
export const isAcknowledged = (card) => card.acknowledged > 0 && card.unhandled === 0;

/** "DiskFull · db-1" for one alert, and what they share for several.
 * @param {Card} card @param {Row[]} rows none if they are not all loaded */
function nameOf(card, rows) {
    const labels = { ...card.labels, ...rows.length === 1 && rows[0].labels, severity: "" };
    return alertName({ labels, place: (rows.at(0) ?? card.lead).place }) || "several kinds of alerts";
}

/** How many alerts have one of these acknowledgements. @param {Ack[]} acks */
const covered = (acks) => acks.reduce((sum, ack) => sum + ack.count, 0);

/** @param {AckResult} made */
const undoWhole = ({ id }) => api.undoAck(id, settings.creator()).then(() => "Acknowledgement undone");

/** Restores the former acknowledgement. Where its author has undone it meanwhile, the alerts are no longer acknowledged.
 * @param {Card} card @param {AckResult} made */
async function undoChange(card, made) {
    const [{ id, createdBy, comment, endsAt }] = card.acks;
    const restoring = [...card.scope, ["replace", true], ["id", made.id], ["restores", id]];
    const { acknowledged } = await api.acknowledgeIn(restoring, { createdBy, comment, endsAt });
    if (acknowledged === 0) {
        await undoWhole(made);
        return "Acknowledgement undone. The former acknowledgement was undone meanwhile, and does not return.";
    }
    if (acknowledged < made.acknowledged) {
        await undoWhole(made).catch(() => null); // the other alerts may have resolved
        return `The former comment and end apply again to ${counted(acknowledged, "alert")}`;
    }
    return "The former comment and end apply again";
}

/** The rows that are not acknowledged yet. @param {Card} card @param {Row[]} rows @returns {Target} */
export function rowsTarget(card, rows) {
    const open = rows.filter((row) => !row.ack);
    const alerts = open.map((row) => ({ labels: { ...card.labels, ...row.labels }, startsAt: time.iso(row.startsAt) }));
    return { key: rows.length === card.count ? card.id : rows[0].id, count: alerts.length, name: nameOf(card, open),
        hasHeartbeat: open.some((row) => row.isHeartbeat), save: (terms) => api.acknowledge(alerts, terms), undo: undoWhole };
}

/** The card's alerts that are not acknowledged yet. @param {Card} card @returns {Target} */
export const openTarget = (card) => ({ key: card.id, count: card.count - card.acknowledged, name: nameOf(card, []),
    hasHeartbeat: card.hasHeartbeat, save: (terms) => api.acknowledgeIn(card.scope, terms), undo: undoWhole });

/** @param {Card} card */
export const cardTarget = (card) => (card.rows.length === card.count ? rowsTarget(card, card.rows) : openTarget(card));

/** The card's alerts that are acknowledged. If they share one acknowledgement, undoing the change restores its terms.
 * @param {Card} card @returns {Target} */
export const changeTarget = (card) => ({
    key: card.id, count: card.acknowledged, name: nameOf(card, card.count === 1 ? [card.lead] : []), replaced: card.acks,
    hasHeartbeat: card.hasHeartbeat,
    save: (terms) => api.acknowledgeIn([...card.scope, ["replace", true], ["ackDigest", card.ackDigest]], terms),
    undo: card.acks.length > 1 ? undefined : (made) => undoChange(card, made),
});

// ---- showing ------------------------------------------------------------------------------------

/** Which peers may notify in spite of an acknowledgement; empty if none. */
export function peerWarning() {
    const { unsupportedPeers = [], unreachablePeers = [] } = server.pulse ?? {};
    const unsupported = unsupportedPeers.filter((name) => !unreachablePeers.includes(name));
    const reasons = [
        unsupported.length > 0 && `${unsupported.join(", ")} (upstream, without acknowledgements)`,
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
        acknowledged > covered(acks) && " and possibly others",
        isOne && [`, ${timeLeft(acks[0])}`, acks[0].comment && h("span.closed", null, `: ${acks[0].comment}`)]));
}

/** @param {Ack} ack @param {string} what @param {Child} [control] */
const ackLine = (ack, what, control) => h("p.marked", { key: ack.id },
    shape("acknowledged"),
    h("span", null, joined([[`${what} by ${author(ack)} `, time.relative(Date.parse(ack.createdAt))], timeLeft(ack)], ", "),
        ack.comment && [": ", linked(ack.comment)], " ", mayRespond() && control));

/** @param {Row} row @param {Then} then */
export const rowAckLine = (row, then) => row.ack && ackLine(row.ack, "Acknowledged", undoRowButton("Undo", row, then));

/** @param {number} count of the alerts whose acknowledgements are not listed */
const unlisted = (count) => count > 0 && h("p.soft", null, `Not listed: the acknowledgements of ${counted(count, "more alert")}.`);

/** A line for each acknowledgement. Its Undo concerns only the alerts of the card.
 * @param {Card} card @param {Then} then @param {boolean} [showsCounts] */
export const cardAckLines = (card, then, showsCounts = true) => [
    card.acks.map((ack) => ackLine(ack, showsCounts ? `${counted(ack.count, "alert")} acknowledged` : "Acknowledged",
        undoButton("Undo", `${card.id} ${ack.id}`, () => api.unacknowledgeIn([...card.scope, ["id", ack.id]], settings.creator()), then))),
    unlisted(card.acknowledged - covered(card.acks))];

// ---- changing -----------------------------------------------------------------------------------

/** Ignores a click that was probably aimed at something else.
 * @param {string} done "acknowledged" @param {() => unknown} act @returns {(event: MouseEvent) => unknown} */
const aimed = (done, act) => (event) => {
    if (event.detail > 1) { // the first click has moved another button under the pointer
        return undefined;
    }
    return hitsMoved(event) ? showNotice(`The list had just moved, so nothing was ${done}.`) : act();
};

/** @param {string} text @param {string} key @param {() => Promise<unknown>} request @param {Then} then
 * @param {Attributes} [attributes] */
const undoButton = (text, key, request, then, attributes) => action(text, aimed("undone", () =>
    attempt({ key }, () => request().then(() => "Acknowledgement undone"), then)), attributes);

/** @param {string} text @param {Row} row @param {Then} then @param {Attributes} [attributes] */
export const undoRowButton = (text, row, then, attributes) =>
    undoButton(text, row.id, () => api.undoAck(row.ack?.id ?? "", settings.creator(), row.id), then, attributes);

/** @param {Card} card @param {Then} then */
export const unacknowledgeButton = (card, then) =>
    undoButton("Unacknowledge", card.id, () => api.unacknowledgeIn([...card.scope, ["ackDigest", card.ackDigest]], settings.creator()), then);

/** Returns the notice. @param {Target} target @param {AckTerms} terms @param {Then} then */
async function save(target, terms, then) {
    const made = await target.save(terms), { acknowledged, error } = made;
    const missed = target.count - acknowledged, { key, name, undo } = target;
    return [`${counted(acknowledged, "alert")} acknowledged until ${time.said(Date.parse(terms.endsAt))}:`, h("b", null, name),
        error ? h("span.error", null, "The others failed: " + error)
            : missed > 0 && h("span", null, `(${figure(missed)} had changed)`),
        undo && action("Undo", () => attempt({ key, name }, () => undo(made), then), { "data-key": "u" }),
        peerWarning() && h("span.warning", null, peerWarning())];
}

/** The form, for a comment and another duration. It begins with the comments and the earliest end of what it replaces.
 * @param {Target} target @param {Then} then */
export function offerAck(target, then) {
    const { key, name, replaced = [] } = target, firstEnd = Math.min(...replaced.map((ack) => Date.parse(ack.endsAt)));
    const first = { end: replaced.length ? time.written(firstEnd) : span(DURATION),
        comment: [...new Set(replaced.map((ack) => ack.comment).filter(Boolean))].join("; ") };
    const typed = { creator: settings.creator(), ...first, ...rejected?.key === key && rejected.edits }, isNameKnown = typed.creator !== "";
    let rejection = "";
    rejected = undefined;
    function readEnd() {
        const end = replaced.length && typed.end === first.end ? firstEnd : time.readMoment(typed.end, time.now()), ms = end - time.now();
        return { end, problem: Number.isNaN(end) ? "Try “90m”, “2d 4h” or “Monday 9:00”."
            : (ms <= 0 || ms > DURATION_MAX) && `It must end within the next ${span(DURATION_MAX)}.` };
    }
    /** @param {Element} form */
    async function submit(form) {
        const { end, problem } = readEnd(), createdBy = typed.creator.trim();
        if (problem) {
            return;
        }
        settings.setCreator(createdBy);
        await attempt({ key: form, name, form, reject: (message) => { rejection = message; } }, async () => {
            const edits = { ...typed.end !== first.end && { end: typed.end },
                ...typed.comment !== first.comment && { comment: typed.comment } };
            rejected = { key, edits }; // unless it succeeds
            const notice = await save(target, { createdBy, comment: typed.comment.trim(), endsAt: time.iso(end) }, then);
            rejected = undefined;
            if (form.isConnected) { // otherwise another dialog may be open
                closeDialog();
            }
            return notice;
        }, then);
    }
    /** @param {keyof typeof typed} id @param {string} label @param {Attributes} attributes */
    const field = (id, label, attributes) => h("div.field", null, h("label", { for: id }, label), h("input", {
        id, value: typed[id], autocomplete: "off", oninput: (event) => { typed[id] = event.target.value; }, ...attributes,
    }));
    openDialog("Acknowledge " + counted(target.count, "alert"), () => {
        const { end, problem } = readEnd(), shortened = replaced.filter((ack) => Date.parse(ack.endsAt) > end);
        return h("form.stack.acknowledging", { onsubmit: (event) => { event.preventDefault(); return submit(event.target); } },
            h("p", null, h("b", null, target.name)),
            replaced.length > 0 && h("div.lines", null, h("p", null, "This replaces:"),
                replaced.map((ack) => ackLine(ack, `${counted(ack.count, "alert")} acknowledged`)),
                unlisted(target.count - covered(replaced))),
            h("p.soft", null, "Stops repeats and escalations. New alerts and resolutions are still notified."),
            target.hasHeartbeat && heartbeatWarning(),
            field("comment", "Comment", { autofocus: isNameKnown }),
            h("div.times", null,
                field("end", "Duration or end", { "aria-invalid": Boolean(problem), "aria-describedby": "end-note" }),
                field("creator", "Your name", { autocomplete: "name", autofocus: !isNameKnown, required: true, pattern: ".*\\S.*",
                    readonly: settings.isCreatorFixed() }),
                h("p.buttons", null, ENDS.map((text) =>
                    button(text, () => { typed.end = text; }, { "aria-pressed": typed.end === text })))),
            h("p.hint", { id: "end-note", class: problem ? "error" : "soft" }, problem || `Until ${time.said(end)}, ${time.zoneName()}`),
            shortened.length > 0 && h("p.warning", null, `This shortens the acknowledgement of ${counted(covered(shortened), "alert")}.`),
            viewPeerWarning(),
            h("p.buttons", null, h("button.primary", { type: "submit" }, "Acknowledge"), h("span.error", { role: "alert" }, rejection)),
            rejection && h("p.soft", null, "If you close this form and open it again, it keeps what you have typed."));
    });
}

/** The button that acknowledges at one click; the form opens only if the name is not known.
 * Do not offer it for a heartbeat, which needs the form's warning.
 * @param {() => Target} makeTarget @param {Then} then @param {Attributes} [attributes] */
export const ackButton = (makeTarget, then, attributes) => action(`Acknowledge ${span(DURATION)}`, aimed("acknowledged", () => {
    const target = makeTarget(), terms = { createdBy: settings.creator(), comment: "", endsAt: time.iso(time.now() + DURATION) };
    return terms.createdBy ? attempt(target, () => save(target, terms, then), then) : offerAck(target, then);
}), { title: "Stop repeats and escalations", ...attributes });
