// SPDX-License-Identifier: Apache-2.0
// The reader's choices. The first three names are those that browsers keep from upstream's pages.
import { server } from "./live.js";
import { recall, recallText, remember, rememberText } from "./storage.js";

export const FIRST_DAYS = ["Sunday", "Monday", "Saturday"];

export const firstDay = () => FIRST_DAYS.find((day) => day === recall("firstDayOfWeek", "")) ?? "Sunday";
/** @param {string} day */
export const setFirstDay = (day) => remember("firstDayOfWeek", day);

export const expandsAll = () => recall("groupExpandAll", false);
/** @param {boolean} yes */
export const setExpandsAll = (yes) => remember("groupExpandAll", yes);

// A name is kept for each authenticated user: a team may share one login, and several people one browser.
const creatorKey = () => (server.user ? "creator " + server.user : "defaultCreator");
export const creator = () => server.access?.author || recallText(creatorKey()) || server.user || "";
export const isCreatorFixed = () => Boolean(server.access?.author);
/** @param {string} name */
export const setCreator = (name) => rememberText(creatorKey(), name);

/** "Europe/Berlin"; empty: the browser's. */
export const timeZone = () => recall("timeZone", recall("localTime", true) ? "" : "UTC");
/** @param {string} name */
export const setTimeZone = (name) => remember("timeZone", name);

export const theme = () => recall("theme", "auto");
/** @param {string} name */
export const setTheme = (name) => remember("theme", name);
