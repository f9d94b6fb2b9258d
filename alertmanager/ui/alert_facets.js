// SPDX-License-Identifier: Apache-2.0
// Beside the list of alerts: totals by receiver and by label, each a filter; and how the list is made.
import { h } from "./dom.js";
import { STATES } from "./links.js";
import { quoteRegex, sameMatcher } from "./matchers.js";
import { button } from "./pieces.js";
import { figure } from "./words.js";

/** @import { Facet, Survey } from "./api.js" */
/** @import { AlertsPage } from "./page_alerts.js" */

const LABELS_SHOWN = 4, VALUES_SHOWN = 5;
const FIRST = ["alertname", "cluster", "namespace"];
/** These say how a series was scraped. */
const LAST = ["alertgroup", "endpoint", "metrics_path", "prometheus", "uid"];
const rank = (/** @type {Facet} */ f) => Number(LAST.includes(f.name)) - Number(FIRST.includes(f.name));

/** Labels that divide many alerts into few kinds. By name, so that they keep their places.
 * @param {Survey} survey @param {string[]} chosen names */
function usefulLabels(survey, chosen) {
    const worth = (/** @type {Facet} */ f) => (chosen.includes(f.name) ? Infinity : f.kinds > 1
        ? (f.count - f.kinds) / Math.log2(f.kinds + 6) : 0);
    return survey.labels.filter((f) => f.name !== "severity" && (worth(f) > 0 || (rank(f) < 0 && f.kinds > 1)))
        .sort((a, b) => Number(chosen.includes(b.name)) - Number(chosen.includes(a.name)) || rank(a) - rank(b) || worth(b) - worth(a))
        .slice(0, LABELS_SHOWN).sort((a, b) => rank(a) - rank(b) || (a.name < b.name ? -1 : 1));
}

/** @param {string} title @param {Facet} facet @param {(value: string) => boolean} isChosen
 * @param {(value: string, event: MouseEvent) => unknown} choose */
function totals(title, facet, isChosen, choose) {
    const items = facet.values.map(({ value, count }) =>
        button([h("span", null, value), " ", h("span.soft", null, figure(count))], (event) => choose(value, event),
            { key: value, class: "facet", title: value, "aria-pressed": isChosen(value) }));
    const shown = items.length > VALUES_SHOWN + 1 ? VALUES_SHOWN : items.length;
    return h("section", { key: title }, h("h2", null, title), items.slice(0, shown),
        items.length > shown && h("details", null, h("summary", null, "More"), items.slice(shown),
            facet.kinds > items.length && h("p.soft", null, "Search for the others.")));
}

/** @param {AlertsPage} page @param {Survey} survey */
function grouping(page, survey) {
    const { group } = page.query;
    const names = [...new Set([...survey.labels.map((f) => f.name), ...group ?? []])].sort();
    /** @param {string} text @param {boolean} checked @param {string[] | null} then */
    const choice = (text, checked, then) =>
        h("label.check", { key: text }, h("input", { type: "checkbox", checked, onchange: () => page.change({ group: then }) }), text);
    return h("details", null, h("summary", null, group ? (group.length ? "Grouped by " + group.join(", ") : "Not grouped")
        : "Grouped as routed"),
        choice("as routed", !group, group ? null : []),
        names.map((name) => (group?.includes(name) ? choice(name, true, group.filter((other) => other !== name))
            : choice(name, false, [...group ?? [], name]))));
}

/** @param {AlertsPage} page @param {Survey} survey */
export function alertFacets(page, survey) {
    const q = page.query, isReceiver = (/** @type {string} */ name) => q.receiver === quoteRegex(name);
    return h("aside", { "aria-label": "Totals and filters", "data-open": page.showsFacets },
        survey.receivers.map((facet) =>
            totals("Receiver", facet, isReceiver, (name) => page.change({ receiver: isReceiver(name) ? "" : quoteRegex(name) }))),
        usefulLabels(survey, q.matchers.map((m) => m.name)).map((facet) => totals(facet.name, facet,
            (value) => q.matchers.some((m) => sameMatcher(m, { name: facet.name, op: "=", value })),
            (value, event) => page.choose(facet.name, value, event))),
        h("section", null, h("h2", null, "View"), grouping(page, survey),
            h("details", null, h("summary", null, "States"), STATES.map((state) => h("label.check", null,
                h("input", { type: "checkbox", checked: q[state], onchange: () => page.change({ [state]: !q[state] }) }), state)))));
}
