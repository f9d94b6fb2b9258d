// SPDX-License-Identifier: Apache-2.0
// One field for words and matchers. Words count while they are typed; matchers become chips with Enter,
// and until then the field says what it makes of them. Names and values of firing alerts are offered.
import * as api from "./api.js";
import { h, redraw } from "./dom.js";
import { ANY_STATE } from "./links.js";
import { Remote } from "./live.js";
import { printMatcher, sameMatcher, withMatchers } from "./matchers.js";
import { button } from "./pieces.js";
import { printWords, understand } from "./understand.js";
import { figure } from "./words.js";

/** @import { Child } from "./dom.js" */
/** @import { Filter } from "./links.js" */
/** @import { Matcher } from "./matchers.js" */

/** A whole matcher, or a name to go on with. @typedef {{ matcher: Matcher, count: number, isName?: boolean }} Offer */

const OFFERS_MAX = 8, NAMES_MAX = 3;
const TYPING_MS = 150;

/** The labels of firing alerts, with the values that contain `value`. */
const askForLabels = async (value = "") => (await api.survey(ANY_STATE, { limit: 0, value })).labels;

/** @param {Matcher} m */
export const matcherText = (m) => [h("span.soft", null, m.name + m.op), m.value || '""'];

/** A chip that can be taken away. @param {Child} content @param {string} name @param {() => unknown} remove */
export const removable = (content, name, remove) =>
    h("span.chip.chosen", { key: name }, content, button("×", remove, { "aria-label": "Remove " + name }));

export class FilterBox {
    text = "";
    /** @type {Matcher[]} */ matchers = [];
    #isOffering = false;
    #chosen = -1;
    #timer = 0;
    /** @type {Set<string>} */ #names = new Set();
    #facets = new Remote(async () => {
        await this.#learnNames();
        return askForLabels(this.#understood().last.word);
    });

    /** @param {{ id: string, label: string, placeholder: string, hasWords?: boolean, isLiteral?: boolean, hasFocus?: boolean,
     *     onChange: (filter: Filter, isStep: boolean) => unknown }} options without words, one is an alert's name */
    constructor(options) {
        this.options = options;
    }

    /** @param {Filter} filter */
    set({ matchers, words }) {
        this.matchers = matchers;
        if (printWords(words) !== printWords(this.#understood().words)) {
            this.text = printWords(words);
        }
    }

    async #learnNames() {
        this.#names = this.#names.size ? this.#names : new Set((await askForLabels()).map((facet) => facet.name));
    }

    #understood() {
        const { hasWords, isLiteral } = this.options;
        const found = understand(this.text, { isLiteral, names: hasWords ? this.#names : undefined });
        const named = found.words.map((value) => ({ name: "alertname", op: "=", value }));
        return hasWords ? found : { ...found, words: [], matchers: [...named, ...found.matchers] };
    }

    /** With those that are typed and no chips yet. */
    get allMatchers() {
        return withMatchers(this.matchers, this.#understood().matchers);
    }

    focus() {
        document.getElementById(this.options.id)?.focus();
    }

    /** @param {boolean} isStep */
    #report(isStep) {
        window.clearTimeout(this.#timer);
        this.options.onChange({ matchers: this.matchers, words: this.#understood().words }, isStep);
    }

    commit() {
        this.matchers = this.allMatchers;
        this.text = printWords(this.#understood().words);
        this.#isOffering = false;
        this.#report(true);
    }

    /** Whether "env: prod" is a matcher depends on the labels' names, which may have to be fetched first. @param {() => void} then */
    #whenUnderstood(then) {
        const needsNames = this.options.hasWords && !this.#names.size && this.text.includes(":");
        return needsNames ? this.#learnNames().then(then, then) : then();
    }

    /** @param {string} text */
    #type(text) {
        this.text = text;
        this.#chosen = -1;
        this.#isOffering = text !== "";
        window.clearTimeout(this.#timer);
        this.#timer = window.setTimeout(() => this.#whenUnderstood(() => {
            if (document.getElementById(this.options.id)) { // or the page was left
                this.#report(false);
                this.#facets.load();
            }
        }), TYPING_MS);
    }

    /** @param {Matcher} m @param {boolean} isEdited it goes back into the field */
    #remove(m, isEdited) {
        this.matchers = this.matchers.filter((other) => other !== m);
        this.text = isEdited ? `${this.text} ${printMatcher(m)}`.trimStart() : this.text;
        this.focus();
        this.#report(true);
    }

    /** @returns {Offer[]} */
    #offers() {
        const { word, matcher } = this.#understood().last;
        const has = (/** @type {string} */ text) => text.toLowerCase().includes(word.toLowerCase());
        const op = matcher?.op.startsWith("!") ? "!=" : "=";
        const names = [...this.#names].filter((name) => !matcher && has(name)).slice(0, word ? NAMES_MAX : OFFERS_MAX);
        const values = (this.#facets.value ?? []).filter(({ name }) => !matcher || name === matcher.name)
            .flatMap(({ name, values: all }) => all.map(({ value, count }) => ({ matcher: { name, op, value }, count })))
            .filter((offer) => has(offer.matcher.value) && !this.matchers.some((m) => sameMatcher(m, offer.matcher)));
        return [...names.map((name) => ({ matcher: { name, op, value: "" }, count: 0, isName: true })),
            ...values.sort((a, b) => (word ? a.matcher.value.length - b.matcher.value.length : 0) || b.count - a.count)].slice(0, OFFERS_MAX);
    }

    /** @param {Offer} offer */
    #take({ matcher, isName }) {
        const text = this.text.slice(0, this.#understood().last.at) + printMatcher(matcher);
        this.#type(isName ? text.slice(0, -'""'.length) : text);
        if (!isName) {
            this.commit();
        }
    }

    /** @param {KeyboardEvent & { target: HTMLElement }} event @param {Offer[]} offers */
    #onKey(event, offers) {
        const { key } = event, offer = offers[this.#chosen];
        if (event.isComposing) {
            return;
        } else if (key === "ArrowDown" && !this.#isOffering) {
            this.#isOffering = true;
            this.#facets.load();
        } else if ((key === "ArrowDown" || key === "ArrowUp") && offers.length) {
            this.#chosen = (key === "ArrowDown" ? this.#chosen + 1 : Math.max(this.#chosen, 0) + offers.length - 1) % offers.length;
        } else if (key === "Enter" || (key === "Tab" && offer)) {
            offer ? this.#take(offer) : this.#whenUnderstood(() => { this.commit(); redraw(); });
        } else if (key === "Backspace" && !this.text && this.matchers.length) {
            this.#remove(this.matchers[this.matchers.length - 1], true);
        } else if (key === "Escape") {
            this.#isOffering ? this.#isOffering = false : event.target.blur();
        } else {
            return;
        }
        event.preventDefault();
    }

    /** @param {Child} [more] chips of what was chosen elsewhere */
    view(more) {
        const { id, label, placeholder, hasWords, hasFocus } = this.options;
        const offers = this.#isOffering ? this.#offers() : [];
        const typed = this.#isOffering ? this.#understood().matchers : [];
        return h("div.search", null, more,
            this.matchers.map((m) => removable(button(matcherText(m), () => this.#remove(m, true), { title: "Edit" }),
                printMatcher(m), () => this.#remove(m, false))),
            h("input", {
                id, placeholder: this.matchers.length ? "Add…" : placeholder, value: this.text, "aria-label": label, "data-key": "/",
                autocomplete: "off", autocapitalize: "off", spellcheck: "false",
                role: "combobox", "aria-autocomplete": "list", "aria-expanded": offers.length > 0, "aria-controls": id + "-offers",
                "aria-activedescendant": offers[this.#chosen] ? `${id}-${this.#chosen}` : null,
                made: (input) => hasFocus && !this.matchers.length && input.focus(),
                oninput: (event) => this.#type(event.target.value),
                onkeydown: (event) => this.#onKey(event, offers),
                onblur: () => { this.#isOffering = false; },
            }),
            hasWords && h("kbd", { "aria-hidden": true }, "/"),
            h("div.offers", { hidden: !offers.length && !typed.length, onmousedown: (event) => event.preventDefault() },
                h("p", { role: "status" }, typed.length > 0 &&
                    [h("kbd", null, "Enter"), " adds ", h("code", null, typed.map(printMatcher).join(", "))]),
                h("ul", { id: id + "-offers", role: "listbox", "aria-label": "Names and values", hidden: !offers.length },
                    offers.map((offer, i) =>
                    h("li", { id: `${id}-${i}`, role: "option", "aria-selected": i === this.#chosen, onclick: () =>
                        this.#take(offer) },
                        h("span", null, offer.isName ? offer.matcher.name + "=" : matcherText(offer.matcher)),
                        h("span.soft", null, offer.isName ? "label" : figure(offer.count)))))));
    }
}
