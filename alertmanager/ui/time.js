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
const MONTHS = "january february march april may june july august september october november december".split(" ");
const MORNING = 9 * HOUR; // of a coming day that is named without a time
const JUST_NOW_MS = 2000;
const LATEST = Date.UTC(2200, 0);
const OFFSETS_SPAN = 3660 * DAY; // the longest range for which changes of the clocks are sent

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

/** The zone within a range, as the history's summary takes it: "3600,7200@1774746000". @param {{ from: number, to: number }} range */
export function utcOffsets({ from, to }) {
    const { offset } = zone(), end = Math.min(to, now());
    let second = Math.floor(Math.max(from, end - OFFSETS_SPAN) / 1000), east = offset(second * 1000), text = String(east / 1000);
    while (second * 1000 < end) {
        let step = 2 ** 18; // three days; it is halved to find a change
        while (step > 1 && offset((second + step) * 1000) !== east) {
            step /= 2;
        }
        second += step;
        if (offset(second * 1000) !== east) {
            east = offset(second * 1000);
            text += `,${east / 1000}@${second}`;
        }
    }
    return text;
}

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
    element(moment, Math.abs(moment - now()) < JUST_NOW_MS ? "just now" : moment > now() ? "in " + age(moment - now())
        : age(now() - moment) + " ago");

/** For something that has not happened yet, and so must not be "just now". @param {number} moment */
export const coming = (moment) => (moment - now() < JUST_NOW_MS ? element(moment, "now") : relative(moment));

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

/** The days that "2027-01-04", "tomorrow", "monday", "mon 4 jan" or "" may mean, as wall times in ascending order.
 * @param {string} text @param {number} base the wall time around which to look */
function readDays(text, base) {
    if (/^\d{4}-/.test(text)) {
        return new Date(text).toJSON()?.startsWith(text) ? [Date.parse(text)] : [];
    }
    if (NEAR_DAYS.includes(text)) {
        return [midnight(toWall(now())) + (NEAR_DAYS.indexOf(text) - 1) * DAY];
    }
    const [, weekday = "", date, name, year] = /^([a-z]*),? ?(?:(\d+) ([a-z]+) ?(\d*))?$/.exec(text) ?? [];
    const month = MONTHS.findIndex((full) => full.startsWith(name)), baseYear = new Date(base).getUTCFullYear();
    const days = !date ? Array.from({ length: 15 }, (_, i) => midnight(base) + (i - 7) * DAY)
        : (year ? [Number(year)] : [baseYear - 1, baseYear, baseYear + 1]).map((y) => Date.UTC(y, month, Number(date)))
            .filter((wall) => new Date(wall).getUTCMonth() === month);
    return days.filter((wall) => WEEKDAYS[new Date(wall).getUTCDay()].toLowerCase().startsWith(weekday));
}

const DAY_AND_CLOCK = new RegExp("^(\\d{4}-\\d\\d-\\d\\d|(?:[a-z]{3,},? )?\\d\\d? (?:" + MONTHS.map((name) => name.slice(0, 3)).join("|") +
    ")[a-z]*(?: \\d{4})?|(?!noon|midnight|morning)[a-z]{3,})?t?,? ?(?:at )?(.*)$");

/** Returns the wall time at which the meant day begins. An end that lies before its start is a mistake, which the form must report.
 * So it is not moved to the next week or the next year.
 * @param {string} dayText @param {number} ms the time of day @param {{ base: number, isPast: boolean, isNext: boolean }} how */
function chooseDay(dayText, ms, { base, isPast, isNext }) {
    const wall = toWall(base), baseDay = midnight(wall), today = midnight(toWall(now()));
    const isDate = /\d/.test(dayText), earliest = Math.min(baseDay, today);
    const days = readDays(dayText, isDate && !isPast ? earliest : wall);
    // On a Tuesday, "next Tuesday 22:00" is not tonight.
    const isAhead = (/** @type {number} */ start) => (isNext ? start : start + ms) > wall;
    if (days.length === 1) {
        return days[0];
    }
    if (isPast) {
        return days.filter((start) => !isAhead(start)).at(-1);
    }
    if (isDate) {
        return days.find((start) => start >= earliest);
    }
    // A silence begins "next Tuesday 22:00". In its end, "Tuesday" and "next Tuesday" name the same day again.
    const namesBaseDay = dayText !== "" && days.includes(baseDay) && !(isNext && baseDay === today);
    return base > now() && namesBaseDay ? baseDay : days.find(isAhead);
}

/** Reads a day, a time of day or both, as the pages write them too; or "now", a duration, or RFC 3339 with a zone of its own.
 * @param {string} typed
 * @param {{ base: number, isPast: boolean, dayAlone?: number }} how Where the text fits several days, the first after `base` is taken, or
 *     with `isPast` the last before it. Durations count from `base` too. `dayAlone` is the time of a day that is named without one. */
function read(typed, { base, isPast, dayAlone }) {
    const whole = typed.trim().toLowerCase().replace(/\s+/g, " ").replace(`, ${zoneName().toLowerCase()}`, "").replace(/, after .*/, "");
    const text = whole.replace(/^((until|till|for|in|at|on|from|next) )+/, "");
    if (text === "now") {
        return now();
    }
    if (/^\d{4}-.*:\d\d(\.\d+)?(z|[+-]\d\d:?\d\d)$/.test(text)) {
        return Date.parse(text.toUpperCase());
    }
    const [, dayText = "", rest] = DAY_AND_CLOCK.exec(text) ?? [];
    const ms = rest ? readClock(rest) : dayAlone ?? (/^\d{4}-/.test(dayText) ? 0 : MORNING);
    if (!dayText && (Number.isNaN(ms) || /^\d*$/.test(rest))) { // "2" alone may be two hours or two o'clock
        return base + (isPast ? -1 : 1) * readDuration(text);
    }
    const found = chooseDay(dayText, ms, { base, isPast, isNext: dayText !== "" && /\bnext /.test(whole) });
    return Number.isNaN((found ?? NaN) + ms) ? NaN : fromWall(Number(found) + ms);
}

/** @param {number} moment */
const ifPlausible = (moment) => (moment > 0 && moment < LATEST ? moment : NaN);

/** A coming time. @param {string} typed @param {number} base from where durations and weekdays count */
export const readMoment = (typed, base) => ifPlausible(read(typed, { base, isPast: false }));

/** The start of a past range: a duration counts back from now, and a day begins at midnight. @param {string} typed */
export const readPast = (typed) => ifPlausible(read(typed.replace(/ ago\s*$/i, ""), { base: now(), isPast: true, dayAlone: 0 }));

/** The end of a past range: a time of day or a weekday is the first after `start`, and a day is included whole.
 * @param {string} typed @param {number} start */
export function readPastEnd(typed, start) {
    const isDuration = !Number.isNaN(readDuration(typed.trim().toLowerCase().replace(/ ago$/, "")));
    return isDuration ? readPast(typed) : ifPlausible(read(typed, { base: start, isPast: false, dayAlone: DAY }));
}
