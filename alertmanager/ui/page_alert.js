// SPDX-License-Identifier: Apache-2.0
// One alert, firing or resolved: its state from the alert store, and its episodes and events from the history.
// Either may be missing.
import { mayRespond, teamOfAlert } from "./access.js";
import { ackButton, changeTarget, offerAck, rowAckLine, rowsTarget, viewPeerWarning } from "./acks.js";
import { summaryOf, textsBesideSummary, values } from "./alert_words.js";
import { answerPanel, answerVerdict } from "./answers.js";
import * as api from "./api.js";
import { alertMatchers } from "./breakdown.js";
import { h } from "./dom.js";
import { holdBadge } from "./holds.js";
import { copy } from "./frame.js";
import { absolute, alertLink, ANY_STATE, historyLink } from "./links.js";
import { Remote } from "./live.js";
import { matchedRoutes } from "./page_routes.js";
import { action, annotationLinks, chips, empty, error, linkOut, panel, verdict } from "./pieces.js";
import { offerSilence } from "./silence_actions.js";
import * as time from "./time.js";
import { episodeOutcome, historyCaveats, timeline } from "./timeline.js";
import { span } from "./words.js";

/** @import { Card, HistoryEvent } from "./api.js" */
/** @import { Labels } from "./pieces.js" */

const PAGE_EVENTS = 100, EPISODES_SHOWN = 15;
const NOTABLE_DIFFERENCE_MS = 5000; // between an episode's length at its sender and at Alertmanager

/** Sentences about an ended episode for which the history has no attempt to notify, no suppression and no gap. Otherwise none.
 * @param {string} fingerprint @param {HistoryEvent | undefined} episode @returns {Promise<string[]>} */
async function explainUnnotified(fingerprint, episode) {
    if (!episode?.resolvedAt) {
        return [];
    }
    const from = Date.parse(episode.time), lasted = Date.parse(episode.resolvedAt) - from;
    const { events, status } = await api.history({ fingerprint, kind: "delivered,failed,muted,gap" }, { from }, 1);
    if (events.length > 0 || status.unsharedPeers.length > 0) {
        return [];
    }
    const routes = matchedRoutes((await api.routes(episode.labels ?? {})).root).filter((route) => !route.isEscalation);
    const wait = Math.min(...routes.map((route) => route.groupWait)), interval = Math.min(...routes.map((route) => route.groupInterval));
    const unnotified = "No notification of this episode is recorded.";
    if (routes.length === 0 || lasted >= Math.max(wait, interval)) {
        return [unnotified];
    }
    return [unnotified, lasted < wait ? `It ended within group_wait (${span(wait)}), for which a new group waits before it notifies.`
        : `It ended within group_interval (${span(interval)}), for which an alert may wait if its group already exists.`];
}

export class AlertPage {
    title = "Alert";

    /** @param {Map<string, string>} params @param {string} fingerprint */
    constructor(params, fingerprint) {
        this.fingerprint = fingerprint;
        this.cursor = params.get("cursor") ?? "";
        /** One if it fires, or else none. @type {Remote<Card[]>} */
        this.cards = new Remote(async () =>
            (await api.survey(ANY_STATE, { fingerprint })).items.filter((c) => c.lead.id === fingerprint));
        this.answers = new Remote(() => api.answers(ANY_STATE, { fingerprint }));
        this.history = new Remote(async () => {
            const { events: episodes } = await api.history({ fingerprint, kind: "firing" }, {}, EPISODES_SHOWN);
            return { episodes, unnotified: await explainUnnotified(fingerprint, episodes.at(0)),
                ...await api.history({ fingerprint, cursor: this.cursor }, {}, PAGE_EVENTS) };
        });
    }

    load() {
        if (!this.history.value) { // its queries read the whole index, so they do not follow every change
            this.poll();
        }
        this.answers.load(); // not awaited: a peer that does not respond takes seconds
        return this.cards.load();
    }

    poll() {
        this.answers.isLoading || this.answers.load();
        this.history.isLoading || this.history.load();
    }

    /** @param {Card} card */
    viewFiring(card) {
        const { severity, since, ack, hold } = card.lead, isSuppressed = card.suppressed > 0;
        return h("div.lines", null,
            verdict(isSuppressed ? "held" : ack ? "acknowledged" : severity,
                ["Firing for ", time.since(since), isSuppressed && ", suppressed"],
                ["Since ", time.at(since), "."]),
            hold && h("p", null, holdBadge(time.at(hold.since), hold.reason)),
            ack && [rowAckLine(card.lead, () => this.load()), viewPeerWarning()]);
    }

    /** @param {HistoryEvent | undefined} episode the latest */
    viewResolved(episode) {
        if (!episode?.resolvedAt) {
            return verdict("other", "Not firing on this peer", "No resolution is recorded.");
        }
        const arrivedAt = Date.parse(episode.time), resolvedAt = Date.parse(episode.resolvedAt), hasExpired = episode.outcome === "expired";
        const began = Date.parse(episode.startsAt ?? episode.time), ended = Math.max(began, Date.parse(episode.endsAt ?? episode.resolvedAt));
        return verdict(hasExpired ? "other" : "good", [hasExpired ? "Expired " : "Resolved ", time.relative(resolvedAt)],
            ["It fired for ", span(ended - began), ", from ", time.at(began), " to ", time.at(ended), "."],
            Math.abs((ended - began) - (resolvedAt - arrivedAt)) >= NOTABLE_DIFFERENCE_MS &&
                `Those are its sender's times. It fired at Alertmanager for ${span(resolvedAt - arrivedAt)}, which is what the history counts.`,
            hasExpired && "Its sender stopped resending it, and did not report a resolution.",
            this.history.value?.unnotified.join(" "));
    }

    /** @param {HistoryEvent[]} episodes */
    viewEpisodes(episodes) {
        return episodes.length > 0 && panel(episodes.length < EPISODES_SHOWN ? "Episodes" : "Latest episodes",
            h("ol.lines", null, episodes.map((e) =>
                h("li.title", null, time.at(Date.parse(e.time)), h("span.soft", null, episodeOutcome(e))))));
    }

    viewEvents() {
        const { value, problem } = this.history, link = (/** @type {string} */ cursor) => alertLink(this.fingerprint, cursor);
        return h("section.panel.timeline", null, h("h2", null, "Timeline"),
            problem && h("p.soft", null, "The history cannot be read: " + problem),
            value && [historyCaveats(value.status, Infinity),
                value.events.length ? timeline(value.events, { isOfOneAlert: true }) : h("p.soft", null, "No events are recorded."),
                Boolean(value.next || this.cursor) && h("p.actions", null,
                    this.cursor && h("a", { href: link("") }, "Newest"), value.next && h("a", { href: link(value.next) }, "Older"))]);
    }

    /** @param {Labels} labels @param {string} title @param {Card | undefined} card */
    viewActions(labels, title, card) {
        const reload = () => this.load(), matchers = alertMatchers(labels);
        return h("p.actions", null,
            card && mayRespond() && [
                !card.lead.ack && !card.hasHeartbeat && ackButton(() => rowsTarget(card, [card.lead]), reload, { "data-key": "a" }),
                action(card.lead.ack ? "Change…" : "Comment…",
                    () => offerAck(card.lead.ack ? changeTarget(card) : rowsTarget(card, [card.lead]), reload), { "data-key": "A" })],
            teamOfAlert(labels) && action("Silence", () => offerSilence({ matchers, comment: title }, reload), { "data-key": "s" }),
            labels.alertname && h("a", { href: historyLink({ matchers: matchers.filter((m) => m.name === "alertname"), from: "7d" }) },
                "Similar alerts"),
            action("Copy link", () => copy(absolute(alertLink(this.fingerprint)), "Link"), { "data-key": "c" }));
    }

    view() {
        const cards = this.cards.value, card = cards?.[0], { episodes = [], events = [] } = this.history.value ?? {};
        const episode = episodes.at(0), answers = this.answers.value;
        const labels = card ? { ...card.labels, ...card.lead.labels }
            : (episode ?? events.find((e) => e.fingerprint))?.labels;
        if (!cards || !labels) {
            return [h("h1.spoken", null, "Alert"), error(this.cards.problem), cards && (this.history.value || this.history.problem) &&
                empty("other", "This alert is not firing", this.history.problem ? "The history cannot be read: " + this.history.problem
                    : "The history has no record of it.", h("a", { href: "#/alerts" }, "All alerts"))];
        }
        const annotations = card ? { ...card.annotations, ...card.lead.annotations } : episode?.annotations ?? {};
        const title = summaryOf(annotations) || labels.alertname || values(labels);
        const links = [...annotationLinks(annotations),
            linkOut(card?.lead.source ?? episode?.generatorURL ?? "", "Source")].filter(Boolean);
        const texts = textsBesideSummary(annotations);
        return h("div.stack", null,
            h("div.field", null, h("h1", null, title), h("div.title", null, chips(labels), this.viewActions(labels, title, card))),
            card ? this.viewFiring(card) : this.viewResolved(episode),
            card && answers && answerVerdict(answers),
            h("div.columns.alert", null,
                h("div.stack", null,
                    texts.length + links.length > 0 && panel("Annotations", texts, links.length > 0 && h("p.actions", null, links)),
                    error(this.answers.problem), answers && answerPanel(answers), this.viewEpisodes(episodes)),
                this.viewEvents()));
    }
}
