// SPDX-License-Identifier: Apache-2.0
// What the person who is logged in may do. The server enforces the roles; the pages only leave out what it would reject.
import { h } from "./dom.js";
import { server } from "./live.js";
import { button } from "./pieces.js";

/** @import { Card } from "./api.js" */
/** @import { Matcher } from "./matchers.js" */
/** @import { Labels } from "./pieces.js" */

/** A server without roles sends none. `author` replaces any name that the person types. Each of the `teams` has the labels that
 * a silence must match exactly; a responder without that limit has a team without labels.
 * @typedef {{ roles: string[], author?: string, teams: Labels[] }} Access */

/** @param {string} role */
export const hasRole = (role) => server.failure !== "forbidden" && (server.access?.roles.includes(role) ?? true);
export const mayRespond = () => hasRole("responder");

const teams = () => (mayRespond() ? server.access?.teams ?? [{}] : []);

/** @param {Labels} team @returns {Matcher[]} */
const matchersOf = (team) => Object.entries(team).map(([name, value]) => ({ name, op: "=", value }));

/** @param {Labels} team @param {Matcher[]} matchers */
const missing = (team, matchers) => matchersOf(team).filter((needed) =>
    !matchers.some((m) => m.name === needed.name && m.op === "=" && m.value === needed.value));

/** @param {Labels} team @param {Labels} labels of one alert */
const owns = (team, labels) => Object.entries(team).every(([name, value]) => labels[name] === value);

/** The first of the person's teams that may have an alert on this card. Rows that are not loaded count as possible.
 * @param {Card} card */
export const teamOfCard = (card) => teams().find((team) => card.rows.some((row) => owns(team, { ...card.labels, ...row.labels }))) ??
    teams().find((team) => card.rows.length < card.count && owns(team, { ...team, ...card.labels }));

/** @param {Labels} labels of one alert */
export const teamOfAlert = (labels) => teams().find((team) => owns(team, labels));

/** Whether the person may save or expire a silence with these matchers. @param {Matcher[]} matchers */
export const mayChange = (matchers) => teams().some((team) => missing(team, matchers).length === 0);

/** The teams whose matchers can be added without contradicting one of these. @param {Matcher[]} matchers */
export const teamsFitting = (matchers) => teams().filter((team) =>
    !matchers.some((m) => m.op === "=" && Object.hasOwn(team, m.name) && team[m.name] !== m.value));

/** Adds the matchers of a team, unless the person may save the silence as it is, or it is about another team.
 * @param {Matcher[]} matchers @param {Labels} [team] */
export const withTeam = (matchers, team = teamsFitting(matchers).at(0)) =>
    (mayChange(matchers) || !team ? matchers : [...missing(team, matchers), ...matchers]);

/** @param {Labels} team */
const teamText = (team) => Object.entries(team).map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(" and ");

/** States the person's limit in a silence form. A member of several teams can switch between them.
 * @param {Matcher[]} matchers @param {(matchers: Matcher[]) => void} onChange */
export function viewLimit(matchers, onChange) {
    if (mayChange([])) {
        return null;
    }
    const all = [...new Map(teams().map((team) => [teamText(team), team])).values()];
    const others = matchers.filter((m) => !all.some((team) => Object.hasOwn(team, m.name) && m.op === "=" && team[m.name] === m.value));
    return [
        h("p.hint", { class: mayChange(matchers) ? "soft" : "error" }, all.length === 0 ? "Silencing needs the role responder."
            : `Your silences must have ${all.map(teamText).join(", or ")}.`),
        all.length > 1 && h("p.buttons", null, all.map((team) => button(teamText(team), () => onChange([...matchersOf(team), ...others]),
            { "aria-pressed": missing(team, matchers).length === 0 })))];
}

/** The header has room for it only on a wide screen, and the footer shows it otherwise. */
export function viewLogin() {
    const roles = server.access?.roles ?? [], name = server.user || "Not logged in";
    const shown = roles.includes("admin") ? ["admin"] : roles.length > 1 ? roles.filter((role) => role !== "viewer") : roles;
    return server.access && h("span.login.soft", null, h("b", { title: name }, name), " ", h("span", null, shown.join(", ")));
}
