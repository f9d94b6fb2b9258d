// SPDX-License-Identifier: Apache-2.0
// Cards with rows, of any number: totals by state, a search, sorting, opening and closing. The URL keeps
// the chosen state, the search and the order.
import { draw, h } from "./dom.js";
import { LongList, partOf } from "./long_list.js";
import { STATES, stateShape, statesOf } from "./parts.js";
import { action, card, empty, pager, total } from "./pieces.js";
import { counted, figure } from "./words.js";

/** @import { Child } from "./dom.js" */
/** @import { Labels } from "./pieces.js" */

/** `text` is what a search finds all of its rows by.
 * @template R
 * @typedef {{ id: string, title: string, text: string, details: Child, when: Child, actions: Child, about?: Child, rows: R[] }} Entry */

const FIRST_ROWS = 10, PAGE_ROWS = 50;
const TYPING_MS = 150;
// Alertmanager's search takes such matchers. Here they are text, so that they find the expressions that contain them.
const MATCHER = /!=|=~|!~/;

/** As a search finds them. @param {Labels | undefined} labels */
export const labelsText = (labels) => Object.entries(labels ?? {}).map((pair) => pair.join("=")).join("\n");

/** @param {Labels | undefined} annotations */
export const annotationsText = (annotations) => Object.values(annotations ?? {}).join("\n");

/** Case and quotes do not count. @param {string} text */
const plain = (text) => text.toLowerCase().replaceAll('"', "");

/** The heaviest cards first, and within each the heaviest rows.
 * @template R @param {Entry<R>[]} entries @param {(row: R) => number} weightOf */
const sortedBy = (entries, weightOf) => entries
    .map((entry) => ({ ...entry, rows: [...entry.rows].sort((a, b) => weightOf(b) - weightOf(a)),
        weight: entry.rows.reduce((sum, row) => sum + weightOf(row), 0) }))
    .sort((a, b) => b.weight - a.weight);

/** @template {{ state: string, marks?: string[] }} R */
export class Listing {
    /** @type {Entry<R>[]} */ entries = [];
    /** @type {Entry<R>[]} */ shown = [];
    /** @type {Map<string, number>} */ counts = new Map(); // of the rows that are found, by state
    /** @type {Set<string>} */ toggled = new Set(); // ids of those that are not as all
    /** @type {Map<string, number>} */ pages = new Map(); // by id: the first row of the page
    list = new LongList(() => this.move());
    place = this.list.place();
    /** @type {string[]} */ uncertain = []; // the states that more rows may have than are counted
    timer = 0;

    /** @param {URLSearchParams} params
     * @param {{ entry: string, row: string, states: string[], isOpen: boolean, searchHint: string, nothing: () => Child,
     *     textOf: (row: R) => string, viewRow: (row: R) => Child,
     *     order?: { name: string, weightOf: (row: R) => number } }} kind */
    constructor(params, kind) {
        this.kind = kind;
        this.state = params.get("state") ?? "";
        this.search = params.get("search") ?? "";
        this.sort = params.get("sort") ?? "";
        this.areOpen = kind.isOpen || Boolean(this.search || this.state);
    }

    /** @param {Entry<R>[]} entries */
    set(entries) {
        this.entries = entries;
        this.filter();
    }

    filter() {
        const words = plain(this.search).split(/\s+/).filter(Boolean), states = this.state.split(",");
        this.counts.clear();
        this.shown = this.entries.flatMap((entry) => {
            const lacking = words.filter((word) => !plain(entry.text).includes(word));
            const found = entry.rows.filter((row) => lacking.every((word) => plain(this.kind.textOf(row)).includes(word)));
            found.flatMap(statesOf).forEach((state) => this.counts.set(state, (this.counts.get(state) ?? 0) + 1));
            const rows = found.filter((row) => !this.state || statesOf(row).some((state) => states.includes(state)));
            return rows.length || (!lacking.length && !this.state) ? { ...entry, rows } : [];
        });
        if (this.kind.order?.name === this.sort) {
            this.shown = sortedBy(this.shown, this.kind.order.weightOf);
        }
        this.move();
    }

    move() {
        this.place = this.list.place();
        this.list.drawInPlace();
    }

    /** Opens that one and goes there. @param {string} id */
    reveal(id) {
        this.areOpen ? this.toggled.delete(id) : this.toggled.add(id);
        this.place = { ...this.place, around: id };
        draw();
        document.querySelector(`[data-id="${CSS.escape(id)}"]`)?.scrollIntoView();
    }

    /** @param {"state" | "search" | "sort"} name @param {string} value */
    choose(name, value) {
        const url = new URL(window.location.href);
        value ? url.searchParams.set(name, value) : url.searchParams.delete(name);
        window.history.replaceState(null, "", url.pathname + url.search + url.hash);
        this[name] = value;
        this.pages.clear();
        value && !this.areOpen && this.openAll(true);
        this.filter();
    }

    /** @param {string} text */
    type(text) {
        this.search = text;
        window.clearTimeout(this.timer);
        this.timer = window.setTimeout(() => this.choose("search", text), TYPING_MS);
    }

    /** @param {boolean} areOpen */
    openAll(areOpen) {
        this.areOpen = areOpen;
        this.toggled.clear();
        this.list.drawInPlace();
    }

    /** @param {Entry<R>} entry */
    viewRows({ id, rows }) {
        const isPaged = this.pages.has(id), lastPage = Math.max(Math.ceil(rows.length / PAGE_ROWS) - 1, 0);
        const from = Math.min(this.pages.get(id) ?? 0, lastPage * PAGE_ROWS);
        return [(isPaged ? rows.slice(from, from + PAGE_ROWS) : rows.slice(0, FIRST_ROWS)).map(this.kind.viewRow),
            rows.length > FIRST_ROWS && h("div.row", null, h("p.actions", null,
                isPaged && pager(from, PAGE_ROWS, rows.length, (next) => this.pages.set(id, next)),
                action(isPaged ? "Show fewer" : `Show ${figure(rows.length - FIRST_ROWS)} more`, () => this.pages.delete(id) ||
                    this.pages.set(id, 0))))];
    }

    /** @param {Entry<R>} entry */
    viewEntry(entry) {
        const { id, rows } = entry;
        const notable = this.kind.states.map((state) =>
            ({ ...STATES[state], count: rows.filter((row) => statesOf(row).includes(state)).length }));
        return card({
            ...entry, mark: stateShape(rows), isOpen: this.areOpen !== this.toggled.has(id),
            count: [counted(rows.length, this.kind.row),
                notable.map(({ name, count }) => count > 0 && `, ${rows.length === 1 ? "" : count < rows.length ? figure(count) + " " : "all "}${name}`)],
            toggle: () => this.toggled.delete(id) || this.toggled.add(id),
            body: () => [entry.about, this.viewRows(entry)],
        });
    }

    /** @param {string} state */
    countOf(state) {
        const count = this.counts.get(state) ?? 0;
        return !this.uncertain.includes(state) ? count : count ? count + "+" : "?";
    }

    viewOrder() {
        const name = this.kind.order?.name, isSorted = name === this.sort;
        return name && action("Sort by " + (isSorted ? "name" : name), () => this.choose("sort", isSorted ? "" : name));
    }

    view() {
        const { kind, shown } = this, rowCount = shown.reduce((sum, entry) => sum + entry.rows.length, 0);
        return !this.entries.length ? kind.nothing() : [
            h("div.totals", null, kind.states.map((state) => total({
                ...STATES[state], count: this.countOf(state), isChosen: state === this.state,
                choose: () => this.choose("state", state === this.state ? "" : state),
            }))),
            h("div.bar", null,
                h("div.search", null, h("input", {
                    type: "search", value: this.search, placeholder: kind.searchHint, "aria-label": "Search",
                    "data-key": "/",
                    oninput: (event) => this.type(event.target.value), onkeydown: (event) => event.key === "Escape" &&
                        event.target.blur(),
                }), h("kbd", { "aria-hidden": true }, "/")),
                h("div.title", null,
                    h("p.soft", { role: "status" }, `${counted(rowCount, kind.row)} in ${counted(shown.length, kind.entry)}`),
                    h("p.actions", null, this.viewOrder(),
                        action(this.areOpen ? "Collapse all" : "Expand all", () => this.openAll(!this.areOpen), { "data-key": "e" })))),
            MATCHER.test(this.search) &&
                h("p.warning", null, "The search looks for the text that you typed. It does not evaluate the matchers !=, =~ and !~."),
            shown.length ? this.list.view(partOf(shown, this.place), (entry) => this.viewEntry(entry))
                : empty("other", "Nothing matches",
                    this.uncertain.includes(this.state) && `It is not known of every ${kind.row} whether it belongs here.`)];
    }
}
