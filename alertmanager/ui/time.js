// SPDX-License-Identifier: Apache-2.0
// Times as the pages show and read them: by the server's clock, and all in the one chosen zone.
//
// A moment is in milliseconds since 1970. A *wall* time is what a clock in the zone shows then, counted
// as if that were UTC: there each day has 24 hours.
import { h } from "./dom.js";
import * as settings from "./settings.js";
import { age, DAY, HOUR, MINUTE } from "./words.js";

export const WEEKDAYS = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"];

const NEAR_DAYS = ["yesterday", "today", "tomorrow"];
const MORNING = 9 * HOUR; // of a day that is named without a time
const LATEST = Date.UTC(2200, 0);

/** @type {[RegExp, number][]} */
const UNITS = [[/^(y|years?)$/, 365 * DAY], [/^(w|weeks?)$/, 7 * DAY], [/^(d|days?)$/, DAY], [/^(h|hrs?|hours?)$/, HOUR],
    [/^(m|mins?|minutes?)$/, MINUTE], [/^(s|secs?|seconds?)$/, 1000]];

let serverAheadMs = 0;

export const now = () => Date.now() + serverAheadMs;

/** @param {number} moment */
export function setServerTime(moment) {
    serverAheadMs = moment - Date.now();
}

// ---- the zone -----------------------------------------------------------------------------------

/** @type {Map<string, { name: string, offset: (moment: number) => number }>} */
const zones = new Map();

/** @param {string} name one that this browser does not know is its own @returns {{ name: string, offset: (moment: number) => number }} */
function makeZone(name) {
    try {
        const format = new Intl.DateTimeFormat("en", { timeZone: name || undefined, timeZoneName: "longOffset" });
        const offset = (/** @type {number} */ moment) => {
            const [, sign, hours = 0, minutes = 0] = /GMT(.)(\d+):(\d+)/.exec(format.format(moment)) ?? [];
            return (sign === "+" ? 1 : -1) * (Number(hours) * HOUR + Number(minutes) * MINUTE);
        };
        return { name: format.resolvedOptions().timeZone, offset };
    } catch {
        return name ? makeZone("") : { name: "UTC", offset: () => 0 };
    }
}

function zone() {
    const name = settings.timeZone(), found = zones.get(name) ?? makeZone(name);
    zones.set(name, found);
    return found;
}

export const zoneName = () => zone().name;

/** @param {number} moment */
export const toWall = (moment) => moment + zone().offset(moment);

/** Of an hour that comes twice the first; one that is skipped counts as the next. @param {number} wall */
export function fromWall(wall) {
    const [early, late] = [wall - DAY, wall + DAY].map((near) => wall - zone().offset(near));
    return toWall(early) !== wall && toWall(late) === wall ? late : early;
}

/** @param {number} wall */
export const midnight = (wall) => Math.floor(wall / DAY) * DAY;

/** Down to a multiple of `step` on the zone's clock. @param {number} moment @param {number} step */
export const floor = (moment, step) => moment - toWall(moment) % step;

// ---- showing ------------------------------------------------------------------------------------

/** @param {number} moment */
export const iso = (moment) => new Date(moment).toISOString();

/** "2027-01-04 09:00", as fields have it; `isExact` adds seconds other than 0. @param {number} moment */
export const written = (moment, isExact = false) => iso(toWall(moment)).slice(0, isExact && moment % MINUTE ? 19 : 16).replace("T", " ");

/** "today", "Mon 4 Jan" @param {number} moment */
export function day(moment) {
    const wall = toWall(moment), days = (midnight(wall) - midnight(toWall(now()))) / DAY;
    const [weekday, date, month, year] = new Date(wall).toUTCString().split(/,? /);
    return NEAR_DAYS[days + 1] ?? `${weekday} ${Number(date)} ${month}${Math.abs(days) > 180 ? " " + year : ""}`;
}

/** @param {number} moment @param {boolean} withSeconds */
const clockText = (moment, withSeconds) => iso(toWall(moment)).slice(11, withSeconds ? 19 : 16);

/** "today 09:00", "Mon 4 Jan 09:00" @param {number} moment */
export const said = (moment, withSeconds = false) => `${day(moment)} ${clockText(moment, withSeconds)}`;

/** The exact time is worked out for whoever points at it. @param {number} moment @param {string} text */
const element = (moment, text) =>
    h("time", { datetime: iso(moment), onpointerenter: (e) => { e.target.title = `${said(moment, true)}, ${zoneName()}`; } }, text);

/** @param {number} moment */
export const at = (moment) => element(moment, said(moment));
/** "09:00:05" @param {number} moment */
export const clock = (moment) => element(moment, clockText(moment, true));
/** "1 h 14 min" @param {number} moment */
export const since = (moment) => element(moment, age(now() - moment));
/** "12 min ago", "in 3 h" @param {number} moment */
export const relative = (moment) =>
    element(moment, Math.abs(moment - now()) < 2000 ? "just now" : moment > now() ? "in " + age(moment - now())
        : age(now() - moment) + " ago");

// ---- reading: each gives NaN for what it does not understand ------------------------------------

/** "1d 2h", "90 minutes", "an hour" @param {string} text */
function readDuration(text) {
    let ms = 0;
    const rest = text.replace(/^an? /, "1").replace(/(\d+(?:[.,]\d+)?) ?([a-z]+)(?: and)? ?/g, (_, number, unit) => {
        ms += Number(number.replace(",", ".")) * (UNITS.find(([names]) => names.test(unit))?.[1] ?? NaN);
        return "";
    });
    return text && !rest ? Math.round(ms) : NaN;
}

/** "9", "9:30", "5 pm", "noon": since midnight. @param {string} text */
function readClock(text) {
    const [, hours, minutes = 0, seconds = 0, half] =
        /^(\d\d?)(?::([0-5]\d)(?::([0-5]\d))?)? ?(am|pm)?$/.exec(text.replace("noon", "12").replace("midnight",
            "24").replace("morning", "9")) ?? [];
    const hour = half ? Number(hours) % 12 + (half === "pm" ? 12 : 0) : Number(hours);
    const ms = hour * HOUR + Number(minutes) * MINUTE + Number(seconds) * 1000;
    return ms <= DAY && !(half && Number(hours) > 12) ? ms : NaN;
}

/** "2027-01-04 9:00", "tomorrow", "monday 9:00", "17:30": the last two are the next such after `base`.
 * @param {string} text @param {number} base a wall time, like the result */
function readWall(text, base) {
    const [, date, name, rest] = /^(?:(\d{4}-\d\d-\d\d)t?|(?!noon|midnight|morning)([a-z]{3,}))?,? ?(?:at )?(.*)$/.exec(text) ?? [];
    const ms = rest ? readClock(rest) : date ? 0 : MORNING;
    if (date) {
        return new Date(date).toJSON()?.startsWith(date) ? Date.parse(date) + ms : NaN;
    }
    if (NEAR_DAYS.includes(name)) {
        return midnight(toWall(now())) + (NEAR_DAYS.indexOf(name) - 1) * DAY + ms;
    }
    if (!name && /^\d*$/.test(rest)) { // two hours, or two o'clock?
        return NaN;
    }
    const days = Array.from({ length: 8 }, (_, i) => midnight(base) + i * DAY);
    return (days.find((start) => start + ms > base &&
        WEEKDAYS[new Date(start).getUTCDay()].toLowerCase().startsWith(name ?? "")) ?? NaN) + ms;
}

/** Any of those, "now", or RFC 3339 with a zone of its own.
 * @param {string} typed @param {number} base from where durations and weekdays count */
export function readMoment(typed, base) {
    const text = typed.trim().toLowerCase().replace(/\s+/g, " ").replace(/^((until|till|for|in|at|on|from|next) )+/, "");
    const wall = readWall(text, toWall(base));
    const moment = text === "now" ? now()
        : /^\d{4}-.*:\d\d(\.\d+)?(z|[+-]\d\d:?\d\d)$/.test(text) ? Date.parse(text.toUpperCase())
            : Number.isNaN(wall) ? base + readDuration(text) : fromWall(wall);
    return moment < LATEST ? moment : NaN;
}

/** The same for the past: a duration counts back from now. A time of day or a weekday is the latest such, or the first after `after`.
 * @param {string} typed @param {number} [after] */
export function readPast(typed, after) {
    const text = typed.trim().toLowerCase().replace(/ ago$/, ""), ago = readDuration(text);
    const isWeekday = WEEKDAYS.some((name) => text.startsWith(name.slice(0, 3).toLowerCase()));
    const moment = Number.isNaN(ago) ? readMoment(text, after || now() - (isWeekday ? 7 * DAY : DAY)) : now() - ago;
    return moment > 0 ? moment : NaN;
}
