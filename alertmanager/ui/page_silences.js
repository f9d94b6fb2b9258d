// SPDX-License-Identifier: Apache-2.0
// The silences in one state; those that end or begin next come first.
import { mayChange } from "./access.js";
import { author } from "./alert_words.js";
import * as api from "./api.js";
import { h } from "./dom.js";
import { FilterBox, matcherText } from "./filter_box.js";
import { filterOf, note, silenceLink, silencesLink } from "./links.js";
import { Remote } from "./live.js";
import { LongList } from "./long_list.js";
import { fromApi, withMatchers } from "./matchers.js";
import { NO_END, NO_START, PeerCheck } from "./overlay.js";
import { action, button, empty, error, shape, total } from "./pieces.js";
import { offerExpiry, silenceActions } from "./silence_actions.js";
import * as time from "./time.js";
import { counted } from "./words.js";

/** @import { Silence, SilenceState } from "./api.js" */
/** @import { Filter } from "./links.js" */

const STATES = /** @type {const} */ (["active", "pending", "expired"]);
export const SHAPES = { active: "held", pending: "info", expired: "other" };

/** @param {Silence} s */
export function nextStep({ status: { state }, startsAt, endsAt }) {
    if (Date.parse(endsAt) === (state === "active" ? NO_END : NO_START)) {
        return state === "active" ? "No end" : "No further occurrence";
    }
    return [{ active: "Expires ", pending: "Starts ", expired: "Expired " }[state],
        (state === "expired" ? time.relative : time.coming)(Date.parse(state === "pending" ? startsAt : endsAt)),
        state === "pending" && Date.parse(endsAt) !== NO_END && [", ends ", time.at(Date.parse(endsAt))]];
}

/** "Active for 3 d, hides 12 alerts" @param {Silence} s @param {number} [count] */
export const effect = (s, count = 0) => s.status.state === "active" &&
    h("span.soft", null,
        Date.parse(s.startsAt) === NO_START ? "Hides " : ["Active for ", time.since(Date.parse(s.startsAt)), ", hides "],
        count ? counted(count, "alert") : "no alert");

/** @param {Silence} s */
const canExpire = (s) => s.status.state !== "expired" && !s.overlay && mayChange(s.matchers.map(fromApi));

export class SilencesPage {
    title = "Silences";
    /** @type {Filter} */ filter;
    /** @type {SilenceState} */ state;
    /** @type {Map<string, Silence>} */ chosen = new Map(); // for expiring them together
    peers = new PeerCheck();
    list = new LongList(() => this.load());
    /** @type {Remote<Awaited<ReturnType<typeof api.silences>>>} */
    silences = new Remote(() => api.silences(this.filter, this.state, this.list.place()), () => this.list.drawInPlace());
    box = new FilterBox({
        id: "silences-filter", label: "Filter silences", placeholder: "Search for words, or label=value", hasWords: true,
        onChange: (filter, isStep) => this.change(filter, this.state, isStep),
    });

    /** @param {Map<string, string>} params */
    read(params) {
        this.state = STATES.find((state) => state === params.get("state")) ?? "active";
        this.chosen.clear();
        this.box.set(this.filter = filterOf(params));
    }

    async load() {
        await this.silences.load();
        if (this.silences.value?.items.some((s) => s.overlay)) {
            this.peers.refresh();
        }
    }

    /** @param {Filter} filter @param {SilenceState} state */
    change(filter, state, isStep = true) {
        this.state = state;
        this.chosen.clear();
        this.box.set(this.filter = filter);
        note(silencesLink(filter, state), isStep);
        return this.load();
    }

    /** @param {Silence} s */
    viewCard(s) {
        const { filter, state } = this;
        return h("article.card.silence", { key: s.id, "data-id": s.id }, h("div.head", null,
            !canExpire(s) ? shape(SHAPES[s.status.state], s.status.state) : h("input", {
                type: "checkbox", checked: this.chosen.has(s.id), "aria-label": "Select " + s.comment,
                onchange: () => this.chosen.delete(s.id) || this.chosen.set(s.id, s),
            }),
            h("h2", null, h("a.opener", { href: silenceLink(s.id) }, s.comment.trim() || "Without a comment", author(s) &&
                h("span.soft", null, " · " + author(s)))),
            h("p.figures", null, h("span.when", null, nextStep(s))),
            h("p.chips", null, s.matchers.map(fromApi).map((m) =>
                button(matcherText(m), () => this.change({ ...filter, matchers: withMatchers(filter.matchers, [m]) }, state),
                    { class: "chip" })),
            Object.entries(s.annotations ?? {}).map((pair) => h("span.soft", null, pair.join(": "))),
            effect(s, this.silences.value?.silenced[s.id])),
            h("p.actions", null, silenceActions(s, () => this.load()))));
    }

    view() {
        const { accepted: found, problem } = this.silences, { chosen } = this;
        const isFiltered = this.filter.matchers.length + this.filter.words.length > 0;
        const expirable = found?.items.filter(canExpire) ?? [];
        return [h("h1.spoken", null, "Silences"),
            found && h("div.totals", null, STATES.map((state) => total({
                kind: SHAPES[state], name: state, count: found[state], isChosen: state === this.state, choose: () =>
                    this.change(this.filter, state),
            }))),
            h("div.bar", null, this.box.view(), h("div.title", null,
                error(problem) || h("p.soft", { role: "status" }, found && counted(found.total, "silence")),
                h("p.actions", null,
                    chosen.size > 0 && action(`Expire ${chosen.size} selected`, () =>
                        offerExpiry([...chosen.values()], () => this.change(this.filter, this.state, false))),
                    expirable.length > 0 && action(chosen.size ? "Select none" : expirable.length === found?.total ? "Select all"
                        : `Select these ${expirable.length}`,
                        () => { this.chosen = new Map(chosen.size ? [] : expirable.map((s) => [s.id, s])); }))), this.peers.view()),
            found && (found.total ? this.list.view(found, (s) => this.viewCard(s))
                : empty(SHAPES[this.state], isFiltered ? `No ${this.state} silence matches` : `No ${this.state} silences`))];
    }
}
