// SPDX-License-Identifier: Apache-2.0
// What is broken, how badly, since when, and who knows. All that is chosen here stands in the address.
import { alertCard } from "./alert_card.js";
import { alertFacets } from "./alert_facets.js";
import * as api from "./api.js";
import { h } from "./dom.js";
import { FilterBox, removable } from "./filter_box.js";
import { alertsLink, alertsQuery, note, routesLink } from "./links.js";
import { Remote } from "./live.js";
import { LongList } from "./long_list.js";
import { sameMatcher } from "./matchers.js";
import { action, button, empty, error, total } from "./pieces.js";
import * as settings from "./settings.js";
import { offerSilence } from "./silence_actions.js";
import * as time from "./time.js";
import { counted, figure } from "./words.js";

/** @import { Card, Survey } from "./api.js" */
/** @import { AlertsQuery } from "./links.js" */

const SEVERITIES = /** @type {const} */ (["critical", "warning", "info", "other"]);
const IDS_MAX = 100, PAGED_MAX = 32; // in the address; the earliest are forgotten

export class AlertsPage {
    /** @type {AlertsQuery} */ query;
    showsFacets = false; // on a narrow screen
    /** @type {Set<string>} */ wereAlone = new Set(); // such a card is open, and stays so when others come
    list = new LongList(() => this.load());
    /** @type {Remote<Survey>} */
    survey = new Remote(() => api.survey(this.query, this.list.place()), () => this.show());
    box = new FilterBox({
        id: "alerts-filter", label: "Filter alerts", placeholder: "Search for words, or label=value", hasWords: true,
        onChange: (filter, isStep) => this.change(filter, isStep),
    });

    get title() {
        const s = this.survey.value, worst = SEVERITIES.find((severity) => s?.[severity]);
        return s && worst ? `${figure(s[worst])} ${worst === "other" ? "firing" : worst}` : "Alerts";
    }

    get isFiltered() {
        const q = this.query;
        return Boolean(q.matchers.length || q.words.length || q.receiver || q.severity || !q.active);
    }

    get expandsAll() {
        return this.query.expand ? this.query.expand === "all" : settings.expandsAll();
    }

    /** @param {Map<string, string>} params */
    read(params) {
        this.query = alertsQuery(params);
        this.box.set(this.query);
    }

    load() {
        return this.survey.load();
    }

    show() {
        const ids = this.survey.value?.items.map((card) => card.id) ?? [];
        this.wereAlone = new Set(ids.filter((id) => ids.length === 1 || this.wereAlone.has(id)));
        this.list.drawInPlace();
    }

    /** For what needs no other data. @param {Partial<AlertsQuery>} changes */
    arrange(changes, isStep = false) {
        this.query = { ...this.query, ...changes };
        note(alertsLink(this.query), isStep);
    }

    /** @param {Partial<AlertsQuery>} changes */
    change(changes, isStep = true) {
        this.arrange(changes, isStep);
        this.box.set(this.query);
        return this.load();
    }

    /** Only those, with Alt or Shift all but those; once more takes it back.
     * @param {string} name @param {string} value @param {MouseEvent} event */
    choose(name, value, event) {
        const { matchers } = this.query, chosen = { name, op: event.altKey || event.shiftKey ? "!=" : "=", value };
        const others = matchers.filter((m) => !sameMatcher(m, chosen));
        return this.change({ matchers: others.length < matchers.length ? others : [...others, chosen] });
    }

    /** @param {boolean} yes */
    expandAll(yes) {
        settings.setExpandsAll(yes);
        this.wereAlone.clear();
        this.arrange({ expand: yes ? "all" : "none", open: [], closed: [] });
        this.list.drawInPlace();
    }

    /** @param {Card} card */
    viewCard(card) {
        const { id } = card, { open, closed, rows, matchers } = this.query;
        const isOpen = open.includes(id) || (!closed.includes(id) && (this.expandsAll || this.wereAlone.has(id)));
        /** @param {string[]} list @param {string | false} entry in place of this card's */
        const having = (list, entry, max = IDS_MAX) =>
            [...list.filter((other) => !other.startsWith(id)), ...(entry ? [entry] : [])].slice(-max);
        return alertCard(card, {
            isOpen, matchers, isPaged: rows.some((page) => page.startsWith(id)),
            toggle: () => this.arrange({ open: having(open, !isOpen && id), closed: having(closed, isOpen && id) }),
            showRows: (from) => this.change({ rows: having(rows, from !== null && `${id}:${from}`, PAGED_MAX) }, false),
            choose: (name, value, event) => this.choose(name, value, event),
            fetchFirstPage: async () => (await api.survey({ ...this.query, rows: [id + ":0"] }, { only: id, limit: 1 })).items[0],
            reload: () => this.load(),
        });
    }

    /** @param {Survey} s */
    viewSuppressed({ hidden, held }) {
        const shows = hidden > 0;
        return hidden + held > 0 && action(shows ? `${figure(hidden)} suppressed: show` : `${figure(held)} suppressed: hide`,
            () => this.change({ silenced: shows, inhibited: shows, muted: shows, active: true }), { "data-key": "h" });
    }

    /** @param {Survey} s */
    viewTotals(s) {
        const chosen = this.query.severity;
        return h("div.totals", null,
            SEVERITIES.filter((kind) => kind !== "other" || s.other || kind === chosen).map((kind) => total({
                kind, name: kind, count: s[kind], isChosen: kind === chosen, choose: () =>
                    this.change({ severity: kind === chosen ? "" : kind }),
            })),
            h("p.actions", null, this.viewSuppressed(s)));
    }

    /** @param {Survey | undefined} s */
    viewBar(s) {
        const { receiver, matchers } = this.query;
        return h("div.bar", null,
            this.box.view(receiver && removable(h("span", null, h("span.soft", null, "to "), receiver.replace(/\\(\W)/g, "$1")),
                "the receiver", () => { this.box.focus(); return this.change({ receiver: "" }); })),
            h("div.title", null,
                error(this.survey.problem) || h("p.soft", { role: "status" }, s &&
                    `${counted(s.shown, "alert")} in ${counted(s.total, "group")}`,
                    s && s.hidden > 0 && h("span.printed", null, `and ${figure(s.hidden)} suppressed`)),
                h("p.actions", null,
                    matchers.length > 0 && action("Silence these", () => offerSilence({ matchers }, () => this.load())),
                    action("Filters", () => { this.showsFacets = !this.showsFacets; },
                        { class: "action narrow", "aria-expanded": this.showsFacets }),
                    action(this.expandsAll ? "Collapse all" : "Expand all", () => this.expandAll(!this.expandsAll),
                        { "data-key": "e" }))));
    }

    /** @param {Survey} s */
    viewEmpty(s) {
        const { matchers } = this.query;
        if (s.firing === 0) {
            return empty("good", "Nothing is firing",
                ["Quiet for ", time.since(s.quietSince), ", since ", time.at(s.quietSince), "."]);
        }
        if (!this.isFiltered) {
            return empty("good", "Nothing needs anybody", "All that fires is silenced, inhibited or muted.");
        }
        return empty("other", s.hidden ? "All that matches is suppressed" : "Nothing matches", `${counted(s.firing, "alert")} in all.`,
            h("span.buttons", null, button("Clear the filter", () =>
                this.change({ matchers: [], words: [], receiver: "", severity: "", active: true })),
                matchers.length > 0 && h("a.button", { href: routesLink(matchers) }, "Who would be told?")));
    }

    view() {
        const s = this.survey.value, isTyping = document.activeElement?.id === this.box.options.id;
        const isQuiet = s?.firing === 0 && !this.isFiltered && !isTyping;
        return [h("h1.spoken", null, "Alerts"), isQuiet ? this.viewEmpty(s) : (s || this.survey.problem) && h("div.alerts", null,
            s && this.viewTotals(s), this.viewBar(s), s && alertFacets(this, s),
            s && (s.total ? this.list.view(s, (card) => this.viewCard(card)) : this.viewEmpty(s)))];
    }
}
