// SPDX-License-Identifier: Apache-2.0
// What can be done about silences without leaving the page. `then` is called when something has changed.
import * as api from "./api.js";
import { h } from "./dom.js";
import { closeDialog, confirm, copy, openDialog, tell } from "./frame.js";
import { silenceLink } from "./links.js";
import { exactMatchers, fromApi, toApi } from "./matchers.js";
import { action, button } from "./pieces.js";
import * as settings from "./settings.js";
import { SilenceForm } from "./silence_form.js";
import * as time from "./time.js";
import { counted, DAY, HOUR, MINUTE, span } from "./words.js";

/** @import { Silence } from "./api.js" */
/** @import { Matcher } from "./matchers.js" */
/** @import { Labels } from "./pieces.js" */
/** @import { Draft } from "./silence_form.js" */
/** @typedef {() => unknown} Then */

const EXTENSIONS = [HOUR, 4 * HOUR, DAY, 7 * DAY];

let isBusy = false; // a double click does it once

/** @param {() => Promise<unknown>} act @param {Then} then */
async function attempt(act, then) {
    if (isBusy) {
        return;
    }
    isBusy = true;
    try {
        await act();
    } catch (problem) {
        tell(h("span.error", null, "Not done: " + problem.message));
    }
    isBusy = false;
    await then();
}

/** @param {string[]} ids @param {Then} then */
const expireNow = (ids, then) => attempt(async () => {
    for (const id of ids) {
        await api.expireSilence(id);
    }
    tell(counted(ids.length, "silence") + " expired");
}, then);

/** @param {string[]} ids @param {Then} then */
const undoAction = (ids, then) => action("Undo", () => expireNow(ids, then), { "data-key": "u" });

/** @param {string[]} ids @param {number} end @param {Then} then */
function announce(ids, end, then) {
    const link = ids.length === 1 ? silenceLink(ids[0]) : "#/silences";
    tell(`Silenced until ${time.said(end)}`, h("a.action", { href: link }, "View"),
        action("Copy link", () => copy(window.location.href.split("#")[0] + link, "Link")), undoAction(ids, then));
}

/** @param {Draft} draft @param {Then} then @param {string} [warning] */
export function offerSilence(draft, then, warning) {
    const form = new SilenceForm(draft, (id, end) => {
        closeDialog();
        announce([id], end, then);
        then();
    });
    openDialog("New silence", () => [warning && h("p", null, warning), form.view()]);
    form.load();
}

/** @param {(name: string) => unknown} act */
function askCreator(act) {
    let name = "";
    const onsubmit = (/** @type {Event} */ event) => {
        event.preventDefault();
        settings.setCreator(name.trim());
        closeDialog();
        return act(name.trim());
    };
    openDialog("Acknowledge", () => h("form.stack", { onsubmit },
        h("div.field", null, h("label", { for: "creator" }, "Your name"), h("input", {
            id: "creator", value: name, autocomplete: "name", autofocus: true, required: true, pattern: ".*\\S.*",
            oninput: (event) => { name = event.target.value; },
        })),
        h("p.buttons", null, h("button.primary", { type: "submit" }, "Acknowledge 1 h"))));
}

/** Excludes the firing alerts that match and have additional labels. @param {Matcher[]} matchers */
async function excludeOtherLabels(matchers) {
    const others = (await api.affected(matchers)).labels.filter(({ name }) => !matchers.some((m) => m.name === name));
    return [...matchers, ...others.map(({ name }) => ({ name, op: "=", value: "" }))];
}

/** Silences exactly these alerts for an hour. @param {() => Promise<Labels[]>} labelSets @param {string} title @param {Then} then */
export function acknowledge(labelSets, title, then) {
    const save = (/** @type {string} */ createdBy) => attempt(async () => {
        const ids = [], now = time.now();
        try {
            for (const matchers of exactMatchers(await labelSets())) {
                ids.push(await api.saveSilence({
                    matchers: (await excludeOtherLabels(matchers)).map(toApi), comment: "Acknowledged: " + title,
                    createdBy, startsAt: time.iso(now), endsAt: time.iso(now + HOUR),
                }));
            }
            announce(ids, now + HOUR, then);
        } catch (problem) {
            if (!ids.length) {
                throw problem;
            }
            tell(h("span.error", null, "Only some alerts were acknowledged: " + problem.message), undoAction(ids, then));
        }
    }, then);
    return settings.creator() ? save(settings.creator()) : askCreator(save);
}

/** A new one like it, for as long. @param {Silence} s @returns {Draft} */
export function draftLike(s) {
    const lasted = Math.round((Date.parse(s.endsAt) - Date.parse(s.startsAt)) / MINUTE) * MINUTE;
    return { matchers: s.matchers.map(fromApi), comment: s.comment, annotations: s.annotations, end: lasted ? span(lasted)
        : undefined };
}

/** @param {string[]} ids @param {Then} then */
export const offerExpiry = (ids, then) => confirm(ids.length > 1 ? `Expire ${counted(ids.length, "silence")}` : "Expire silence",
    "The alerts concerned will be told again.", () => expireNow(ids, then));

/** @param {Silence} s @param {Then} then */
function offerExtension(s, then) {
    const end = Date.parse(s.endsAt);
    const extend = (/** @type {number} */ ms) => attempt(async () => {
        closeDialog();
        await api.saveSilence({ ...s, endsAt: time.iso(end + ms) });
        tell("Extended until " + time.said(end + ms));
    }, then);
    openDialog("Extend silence", () => [h("p", null, "It ends ", time.at(end), ". Add:"),
        h("p.buttons", null, EXTENSIONS.map((ms) => button(span(ms), () => extend(ms), { autofocus: true })))]);
}

/** @param {Silence} s @param {Then} then */
export const silenceActions = (s, then) => (s.status.state === "expired"
    ? action("Recreate", () => offerSilence(draftLike(s), then))
    : [action("Extend", () => offerExtension(s, then)), h("a", { href: silenceLink(s.id) + "/edit" }, "Edit"),
        action("Expire", () => offerExpiry([s.id], then), { "data-key": "x" })]);
