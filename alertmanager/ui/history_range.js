// SPDX-License-Identifier: Apache-2.0
// The time range of the history: presets, exact times, and the histogram that zooms into it.
import { h } from "./dom.js";
import { button, error, shape } from "./pieces.js";
import * as time from "./time.js";
import { counted, DAY, figure, HOUR, MINUTE } from "./words.js";

/** @import { Range, Summary } from "./api.js" */

/** As in the URL: RFC 3339 or a duration before now; an empty `to` is now. @typedef {{ from: string, to: string }} RangeText */

const PRESETS = ["1h", "6h", "24h", "7d", "30d"];
const STEPS = [1000, 5000, 15000, ...[1, 2, 5, 10, 30].map((n) => n * MINUTE), ...[1, 3, 6, 12].map((n) => n * HOUR), DAY];
const BUCKETS_MAX = 48, BUCKET_MS_MIN = 1000;
const NOW_MARGIN_MS = 5000; // a range that ends now includes what happens while its request is under way
const BAR_PX = 72, BAR_PX_MIN = 3;
const NIGHT_BEGINS = -2 * HOUR, NIGHT_ENDS = 8 * HOUR; // from midnight

/** @param {RangeText} text @returns {Range & { buckets: number }} */
export function resolveRange(text) {
    const closedAt = time.readPast(text.to), start = time.readPast(text.from), to = closedAt || time.now();
    const from = start < to ? start : to - DAY, length = Math.max(Math.round((to - from) / 1000) * 1000, 1);
    const step = STEPS.find((ms) => ms * BUCKETS_MAX >= length) ?? Math.ceil(length / BUCKETS_MAX);
    return { from, to: closedAt || to + NOW_MARGIN_MS, buckets: Math.ceil(length / step) };
}

/** @param {number} from @param {number} to @returns {RangeText} */
const exact = (from, to) => ({ from: time.iso(from), to: time.iso(to) });

function lastNight() {
    const midnight = time.midnight(time.toWall(time.now()));
    return exact(time.fromWall(midnight + NIGHT_BEGINS), time.fromWall(midnight + NIGHT_ENDS));
}

function lastMonth() {
    const today = new Date(time.toWall(time.now()));
    const firstDay = (/** @type {number} */ ago) => time.fromWall(Date.UTC(today.getUTCFullYear(), today.getUTCMonth() - ago));
    return exact(firstDay(1), firstDay(0));
}

export class RangePicker {
    typed = { from: "", to: "" };
    problem = "";
    /** @type {RangeText} */ #range;

    /** @param {(range: RangeText) => unknown} onChange */
    constructor(onChange) {
        this.onChange = onChange;
    }

    /** @param {RangeText} range */
    set(range) {
        const written = (/** @type {string} */ text) =>
            (/^\d{4}-/.test(text) && time.readPast(text) ? time.written(time.readPast(text), true) : "");
        this.#range = range;
        this.typed = { from: written(range.from), to: written(range.to) || (range.to && range.to + " ago") };
        this.problem = "";
    }

    #submit() {
        const isOpen = /^(now)?$/i.test(this.typed.to.trim());
        const from = time.readPast(this.typed.from.trim() || this.#range.from);
        const to = isOpen ? time.now() : from && time.readPastEnd(this.typed.to, from);
        this.problem = Number.isNaN(from + to) ? "Try “02:00”, “yesterday 22:00”, “3h” or “2030-01-31 22:00”."
            : from >= to ? "The start must be before the end." : "";
        return this.problem || this.onChange({ from: time.iso(from), to: isOpen ? "" : time.iso(to) });
    }

    view() {
        /** @param {string} text @param {RangeText} range */
        const preset = (text, range) => button(text, () => this.onChange(range),
            { "aria-pressed": range.from === this.#range.from && range.to === this.#range.to });
        /** @param {"from" | "to"} name @param {string} label @param {string} placeholder */
        const field = (name, label, placeholder) => h("label", null, h("span.soft", null, label), h("input", {
            id: "range-" + name, value: this.typed[name], placeholder, autocomplete: "off", "data-key": name === "from" ? "f" : null,
            "aria-invalid": Boolean(this.problem), onfocus: (event) => event.target.select(),
            oninput: (event) => { this.typed[name] = event.target.value; },
        }));
        return [h("div.title", null,
            h("p.pills", { role: "group", "aria-label": "Time range" },
                PRESETS.map((from) => preset(from.replace(/\d+/, "$& "), { from, to: "" })), preset("Last night", lastNight()),
                preset("Last month", lastMonth())),
            h("form.range", { onsubmit: (event) => { event.preventDefault(); return this.#submit(); } },
                field("from", "From", this.typed.from || `${this.#range.from} ago`), field("to", "to", "now"),
                h("button", { type: "submit" }, "Show"))),
        error(this.problem)];
    }
}

/** One control for all bars: a pointer or the arrow keys choose one, and a click or Enter zooms into it. */
export class Histogram {
    #chosen = -1;

    /** @param {(range: RangeText) => unknown} onChange */
    constructor(onChange) {
        this.onChange = onChange;
    }

    /** @param {Summary} summary */
    view({ buckets, from, to }) {
        const start = Date.parse(from), end = Date.parse(to), step = (end - start) / buckets.length;
        const at = (/** @type {number} */ i) => Math.round(start + i * step);
        const highest = Math.max(1, ...buckets.map((b) => Math.max(b.episodes, b.delivered + b.failed)));
        const bar = (/** @type {string} */ kind, /** @type {number} */ count) =>
            count > 0 && h("i", { class: kind, height: Math.max(BAR_PX_MIN, Math.round(count / highest * BAR_PX)) });
        const zoom = (/** @type {number} */ i) => buckets[i] && step > BUCKET_MS_MIN && this.onChange(exact(at(i), at(i + 1)));
        const chosen = buckets[this.#chosen], said = (/** @type {number} */ moment) => time.said(moment, step < MINUTE);
        const sum = (/** @type {"episodes" | "delivered" | "failed"} */ name) =>
            (chosen ? [chosen] : buckets).reduce((total, b) => total + b[name], 0);
        const texts = [`${counted(sum("episodes"), "episode")} began`, `${counted(sum("delivered"), "notification")} delivered`,
            `${figure(sum("failed"))} with failed attempts`];
        const period = chosen ? `${said(at(this.#chosen))} to ${said(at(this.#chosen + 1))}` : "";
        return h("section.panel.histogram", { "aria-label": "Totals" },
            h("div.title", null, h("p.legend", null,
                ["info", "good", "critical"].map((kind, i) => h("span.marked", null, shape(kind), texts[i]))),
                h("p.soft", null, period)),
            h("div.bars", {
                tabindex: 0, role: "slider", "aria-label": "Period; Enter zooms in", "aria-valuemin": 0,
                "aria-valuemax": buckets.length - 1,
                "aria-valuenow": chosen ? this.#chosen : 0, "aria-valuetext": [period, ...texts].filter(Boolean).join(", "),
                onkeydown: (event) => this.#onKey(event.key, buckets.length, zoom),
                onpointerleave: () => { this.#chosen = -1; }, onblur: () => { this.#chosen = -1; },
            }, buckets.map((b, i) => h("div", {
                class: i === this.#chosen && "pointed", onpointerenter: () => { this.#chosen = i; }, onclick: () => zoom(i),
            }, h("span", null, bar("info", b.episodes)), h("span", null, bar("critical", b.failed), bar("good", b.delivered))))),
            h("p.axis.soft", null, [0, Math.floor(buckets.length / 2), buckets.length].map((i) => h("span", null, said(at(i))))));
    }

    reset() {
        this.#chosen = -1;
    }

    /** @param {string} key @param {number} count @param {(i: number) => unknown} zoom */
    #onKey(key, count, zoom) {
        if (key === "ArrowLeft") {
            this.#chosen = (Math.max(this.#chosen, 0) + count - 1) % count;
        } else if (key === "ArrowRight") {
            this.#chosen = (this.#chosen + 1) % count;
        }
        return key === "Enter" && zoom(this.#chosen);
    }
}
