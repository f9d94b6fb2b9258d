// SPDX-License-Identifier: Apache-2.0
// What is around every page: the bar on top, one dialog, one notice, and the keys.
//
// A key presses the element that has it as `data-key`: that of the card with the focus, or else one
// outside of all cards. So there is nothing that keys can do and a pointer cannot.
import { all, h, redraw } from "./dom.js";
import { action, button } from "./pieces.js";
import { recall, remember } from "./storage.js";

/** @import { Child } from "./dom.js" */

const NOTICE_MS = 60000;
const COMMON_KEYS = [["/", "Search"], ["j k", "Next and previous in the list"], ["Enter", "Open or close"],
    ["e", "Expand or collapse all"]];

/** @typedef {{ title: string, view: () => Child, key: number }} Dialog */
/** @type {Dialog | null} */
let dialog = null;
let dialogCount = 0;
/** @type {Child} */
let notice = null;
let noticeTimer = 0;

/** @param {string} title @param {() => Child} view */
export function openDialog(title, view) {
    dialog = { title, view, key: ++dialogCount };
    redraw();
}

/** The browser reports a close a moment later, when the next dialog may already have been opened.
 * @param {Dialog} shown */
const viewDialog = (shown) => h("dialog", {
    key: "dialog " + shown.key, "aria-label": shown.title, made: (e) => e.showModal(),
    onclose: () => { dialog = dialog === shown ? null : dialog; },
}, h("div.title", null, h("h2", null, shown.title), button("×", closeDialog, { class: "close", "aria-label": "Close" })), shown.view());

export const closeDialog = () => document.querySelector("dialog")?.close();

/** Asks before something that cannot be taken back.
 * @param {string} title @param {Child} question @param {() => unknown} act */
export function confirm(title, question, act) {
    openDialog(title, () => [h("p", null, question), h("p.buttons", null,
        button("Confirm", () => { closeDialog(); return act(); }, { class: "primary", autofocus: true }),
        button("Cancel", closeDialog))]);
}

/** Says what was done, in a corner. Nothing: takes it away. @param {Child[]} content */
export function showNotice(...content) {
    notice = content.length > 0 && content;
    window.clearTimeout(noticeTimer);
    noticeTimer = notice ? window.setTimeout(showNotice, NOTICE_MS) : 0;
    redraw();
}

/** The clipboard's own interface is only there behind HTTPS. @param {string} text @param {string} what */
export function copy(text, what) {
    document.oncopy = (event) => {
        event.clipboardData?.setData("text/plain", text);
        event.preventDefault();
    };
    showNotice(document.execCommand("copy") ? what + " copied" : text);
    document.oncopy = null;
}

// ---- keys ---------------------------------------------------------------------------------------

/** @param {string[][]} keys */
const keyList = (keys) => [
    h("dl.keys", null, keys.map(([names, meaning]) =>
        [h("dt", null, names.split(" ").map((name) => h("kbd", null, name))), h("dd", null, meaning)])),
    h("label.check", null, h("input", { type: "checkbox", checked: recall("keys", true), onchange: (e) =>
        remember("keys", e.target.checked) }),
        "Enable single-key shortcuts")];

/** @param {Element | null} current @param {number} step */
function moveFocus(current, step) {
    const cards = all("main [data-id]");
    const next = current ? cards[cards.findIndex((c) => c === current) + step] : cards.find((c) => c.getBoundingClientRect().top > 0);
    if (next) {
        all(".opener", next)[0].focus({ preventScroll: true });
        next.firstElementChild?.scrollIntoView({ block: "nearest" });
    }
}

document.addEventListener("keydown", (event) => {
    const target = /** @type {HTMLElement} */ (event.target);
    const isTyping = target.matches("input:not([type=checkbox]), textarea, select");
    if (dialog || isTyping || event.ctrlKey || event.metaKey || event.altKey || !recall("keys", true)) {
        return;
    }
    const current = target.closest("[data-id]");
    const owner = all("[data-key]").find((e) => e.dataset.key === event.key && [current, null].includes(e.closest("[data-id]")));
    if (event.key === "j" || event.key === "k") {
        moveFocus(current, event.key === "j" ? 1 : -1);
    } else if (owner && !event.repeat) {
        event.preventDefault();
        owner.matches("input") ? owner.focus() : owner.click();
    }
});

// ---- the frame ----------------------------------------------------------------------------------

/** @param {{ brand: string, home: string, sections: { title: string, href: string, isCurrent: boolean }[],
 *     keys: string[][], beside?: Child, banner?: Child, footer: Child }} f @param {Child} content */
export function frame(f, content) {
    const keys = [...COMMON_KEYS, ...f.keys, [`1–${f.sections.length}`, f.sections.map((s) => s.title).join(", ")],
        ["Esc", "Leave a field or a dialog"], ["?", "This list"]];
    document.documentElement.dataset.theme = recall("theme", "auto");
    return [
        h("header", null,
            button("Skip to the content", () => all("main")[0].focus(), { class: "skip" }),
            h("a.brand", { href: f.home }, h("span.bell"), f.brand),
            h("nav", { "aria-label": "Pages" }, f.sections.map((s, i) =>
                h("a", { href: s.href, "aria-current": s.isCurrent ? "page" : null, "data-key": i + 1 }, s.title))),
            h("div.beside", null, f.beside)),
        h("main", { tabindex: -1 }, content),
        h("footer", null, action("Keys", () => openDialog("Keys", () => keyList(keys)), { "data-key": "?" }), f.footer),
        h("div.notices", { role: "status" }, f.banner && h("p.banner", null, f.banner),
            notice && h("p", null, notice, action("×", () => showNotice(), { "aria-label": "Dismiss" }))),
        dialog && viewDialog(dialog),
    ];
}
