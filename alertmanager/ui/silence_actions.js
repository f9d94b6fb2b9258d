// SPDX-License-Identifier: Apache-2.0
// What can be done about silences without leaving the page. `then` is called when something has changed.
import { mayChange } from "./access.js";
import * as api from "./api.js";
import { attempt } from "./attempt.js";
import { h } from "./dom.js";
import { closeDialog, confirm, copy, openDialog, showNotice } from "./frame.js";
import { absolute, silenceLink } from "./links.js";
import { fromApi } from "./matchers.js";
import { action, button } from "./pieces.js";
import { SilenceForm } from "./silence_form.js";
import * as time from "./time.js";
import { counted, DAY, HOUR, MINUTE, span } from "./words.js";

/** @import { Silence } from "./api.js" */
/** @import { Then } from "./attempt.js" */
/** @import { Draft } from "./silence_form.js" */

const EXTENSIONS = [HOUR, 4 * HOUR, DAY, 7 * DAY];

/** @param {string[]} ids @param {Then} then */
const expireNow = (ids, then) => attempt(async () => {
    for (const id of ids) {
        await api.expireSilence(id);
    }
    showNotice(counted(ids.length, "silence") + " expired");
}, then);

/** @param {string} id @param {number} end @param {Then} then */
function announce(id, end, then) {
    showNotice(`Silenced until ${time.said(end)}`, h("a.action", { href: silenceLink(id) }, "View"),
        action("Copy link", () => copy(absolute(silenceLink(id)), "Link")),
        action("Undo", () => expireNow([id], then), { "data-key": "u" }));
}

/** @param {Draft} draft @param {Then} then */
export function offerSilence(draft, then) {
    const form = new SilenceForm(draft, (id, end) => {
        closeDialog();
        announce(id, end, then);
        then();
    });
    openDialog("New silence", () => form.view());
    form.load();
}

/** A new one like it, for as long. @param {Silence} s @returns {Draft} */
export function draftLike(s) {
    const lasted = Math.round((Date.parse(s.endsAt) - Date.parse(s.startsAt)) / MINUTE) * MINUTE;
    return { matchers: s.matchers.map(fromApi), comment: s.comment, annotations: s.annotations, end: lasted ? span(lasted)
        : undefined };
}

/** @param {string[]} ids @param {Then} then */
export const offerExpiry = (ids, then) => confirm(ids.length > 1 ? `Expire ${counted(ids.length, "silence")}` : "Expire silence",
    "Matching alerts will be notified unless something else suppresses them.", () => expireNow(ids, then));

/** @param {Silence} s @param {Then} then */
function offerExtension(s, then) {
    const end = Date.parse(s.endsAt);
    const extend = (/** @type {number} */ ms) => attempt(async () => {
        closeDialog();
        await api.saveSilence({ ...s, endsAt: time.iso(end + ms) });
        showNotice("Extended until " + time.said(end + ms));
    }, then);
    openDialog("Extend silence", () => [h("p", null, "It expires ", time.at(end), ". Add:"),
        h("p.buttons", null, EXTENSIONS.map((ms) => button(span(ms), () => extend(ms), { autofocus: true })))]);
}

/** @param {Silence} s @param {Then} then */
export const silenceActions = (s, then) => !s.overlay && mayChange(s.matchers.map(fromApi)) && (s.status.state === "expired"
    ? action("Recreate", () => offerSilence(draftLike(s), then))
    : [action("Extend", () => offerExtension(s, then)), h("a", { href: silenceLink(s.id) + "/edit" }, "Edit"),
        action("Expire", () => offerExpiry([s.id], then), { "data-key": "x" })]);
