// SPDX-License-Identifier: Apache-2.0
// A group of alerts as a card: what its alerts share stands there once, each row has what differs.
import { headline, holdLine, holdsOf, holdText, values } from "./alert_words.js";
import { h } from "./dom.js";
import { copy } from "./frame.js";
import { labelsLink, whyLink } from "./links.js";
import { matchersOfLabels, withMatchers } from "./matchers.js";
import { action, annotationLinks, annotationTexts, card, chips, joined, linkOut, pager, shape } from "./pieces.js";
import { acknowledge, offerSilence } from "./silence_actions.js";
import * as time from "./time.js";
import { counted, figure } from "./words.js";

/** @import { Card, Row } from "./api.js" */
/** @import { Matcher } from "./matchers.js" */

/** What a card needs of its page.
 * @typedef {{
 *     isOpen: boolean, isPaged: boolean, matchers: Matcher[], toggle: () => unknown, showRows: (from: number | null) => unknown,
 *     choose: (name: string, value: string, event: MouseEvent) => unknown, reload: () => unknown,
 *     fetchFirstPage: () => Promise<Card | undefined>,
 * }} Setting */

const PAGE_ROWS = 50; // CARD_PAGE_ROWS of the server

/** @param {string} link */
const copyLink = (link) => copy(window.location.href.split("#")[0] + link, "Link");

/** @param {Card} c */
function whoKnows({ route, held, count, lead }) {
    if (held === count && lead.holds.length) {
        return [route && route.receiver + " · ", h("b", null, holdText(lead.holds[0]))];
    }
    return route && [route.receiver + ", ", route.toldAt ? ["told ", time.relative(route.toldAt)]
        : route.tellsNobody ? "which tells nobody" : h("b", null, "not told yet")];
}

/** @param {Card} c @param {Row} row @param {{ source: boolean, holds: boolean }} shared @param {Setting} page */
function alertRow(c, row, shared, page) {
    const labels = { ...c.labels, ...row.labels };
    const comment = headline({ ...c, lead: row }), { summary = "", ...others } = row.annotations;
    return h("div.row", { key: row.id },
        row.holds.length ? shape("held", "suppressed") : shape(row.severity, row.severity),
        h("div.what", null, chips(row.labels, page.choose), annotationTexts({ summary })),
        h("p.actions", null,
            action("Silence", () => offerSilence({ matchers: matchersOfLabels(labels), comment }, page.reload),
                { class: "action rare" }),
            action("Copy link", () => copyLink(labelsLink(labels)), { class: "action rare" }),
            annotationLinks(row.annotations), !shared.source && linkOut(row.source, "Source")),
        h("span.when.soft", null, time.since(row.since)),
        h("div.below", null, annotationTexts(others), !shared.holds && row.holds.map((hold) => h("p.soft", null, holdLine(hold)))));
}

/** @param {Card} c @param {Setting} page */
function body(c, page) {
    const holds = holdsOf(c);
    const shared = {
        source: c.rows.every((row) => row.source === c.lead.source),
        holds: c.held === c.count && c.rows.every((row) => row.holds.length === holds.length),
    };
    const links = [...annotationLinks(c.annotations), shared.source && linkOut(c.lead.source, "Source")].filter(Boolean);
    const hasRows = c.count > 1 || Object.keys({ ...c.lead.labels, ...c.lead.annotations }).length > 0;
    return [
        h("div", null,
            shared.holds && holds.map((hold) => h("p", null, holdLine(hold))),
            annotationTexts({ ...c.annotations, summary: "" }),
            h("div.title", null,
                h("div.line", null, chips(c.labels, page.choose), c.route?.labels &&
                    [h("span.soft", null, "Route"), chips(c.route.labels)]),
                links.length > 0 && h("p.actions", null, links))),
        hasRows && c.rows.map((row) => alertRow(c, row, shared, page)),
        (page.isPaged || c.count > c.rows.length) && h("div.row", null, h("p.actions", null,
            page.isPaged && pager(c.from, PAGE_ROWS, c.count, page.showRows),
            action(page.isPaged ? "Show fewer" : `Show ${figure(c.count - c.rows.length)} more`, () =>
                page.showRows(page.isPaged ? null : 0)))),
    ];
}

/** The labels of each alert that the card counted when it was displayed. @param {Card} c @param {Setting} page */
async function labelSets(c, page) {
    const whole = c.rows.length === c.count ? c : await page.fetchFirstPage();
    if (whole?.digest !== c.digest) {
        throw new Error("the group has changed. Check its alerts and acknowledge again.");
    }
    return whole.rows.map((row) => ({ ...whole.labels, ...row.labels }));
}

/** @param {Card} c @param {Setting} page */
export function alertCard(c, page) {
    const title = headline(c), isHeld = c.held === c.count;
    const speaksForAll = c.count === 1 || title === (c.annotations.summary?.trim() || c.labels.alertname);
    const name = c.labels.alertname === title ? "" : c.labels.alertname;
    // As narrow as the card: what its alerts share, and what the filter says about the rest.
    const draft = { matchers: withMatchers(matchersOfLabels(c.labels), page.matchers.filter((m) => !Object.hasOwn(c.labels, m.name))),
        comment: title };
    const onAcknowledge = () => (c.count <= PAGE_ROWS ? acknowledge(() => labelSets(c, page), title, page.reload)
        : offerSilence({ ...draft, end: "1 h" }, page.reload,
            `Acknowledge handles at most ${PAGE_ROWS} alerts. This silence also suppresses matching alerts that fire later.`));
    return card({
        id: c.id, isOpen: page.isOpen, toggle: page.toggle, isDim: isHeld,
        mark: isHeld ? shape("held", c.severity + ", suppressed") : shape(c.severity, c.severity),
        title: [title, !speaksForAll && h("span.soft", null, ` and ${figure(c.count - 1)} more`)],
        count: counted(c.count, "alert") + (c.held && !isHeld ? `, ${figure(c.held)} suppressed` : ""),
        when: time.since(c.since),
        details: joined([values({ ...c.groupLabels, alertname: name }), whoKnows(c)], c.route ? " → " : " · "),
        actions: [
            !isHeld && action("Acknowledge 1 h", onAcknowledge, { "data-key": "a", title: "Silence these alerts for an hour" }),
            action("Silence", () => offerSilence(draft, page.reload), { "data-key": "s" }),
            c.route && h("a", { href: whyLink({ route: c.route.id, labels: c.groupLabels }), "data-key": "w" }, "Why"),
            action("Copy link", () => copyLink(labelsLink(c.groupLabels, c.route?.receiver)), { "data-key": "c" })],
        body: () => body(c, page),
    });
}
