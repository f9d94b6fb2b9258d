// SPDX-License-Identifier: Apache-2.0
// One silence: to look at, and to write.
import * as api from "./api.js";
import { h } from "./dom.js";
import { matcherText } from "./filter_box.js";
import { alertsLink, ANY_STATE, filterOf, silenceLink } from "./links.js";
import { Remote } from "./live.js";
import { fromApi } from "./matchers.js";
import { effect, nextStep, SHAPES } from "./page_silences.js";
import { empty, facts, linked, panel, verdict } from "./pieces.js";
import { draftLike, silenceActions } from "./silence_actions.js";
import { affectedList, SilenceForm } from "./silence_form.js";
import * as time from "./time.js";
import { figure } from "./words.js";

/** @param {string} problem */
const unknown = (problem) => problem && empty("other", "This silence cannot be found",
    "Expired silences are deleted after the retention period.", `Server response: ${problem}`,
    h("a", { href: "#/silences" }, "All silences"));

export class SilencePage {
    title = "Silence";

    /** @param {string} id */
    constructor(id) {
        this.silence = new Remote(() => api.silence(id));
        this.affected = new Remote(async () => this.silence.value && api.affected(this.silence.value.matchers.map(fromApi)));
    }

    async load() {
        await this.silence.load();
        await this.affected.load();
    }

    view() {
        const s = this.silence.value, affected = this.affected.value, matchers = s?.matchers.map(fromApi) ?? [];
        return h("div.stack", null,
            h("div.title", null, h("h1", null, "Silence"), s && h("p.actions", null, silenceActions(s, () => this.load()))),
            !s ? unknown(this.silence.problem) : [
                verdict(SHAPES[s.status.state], nextStep(s), h("span.prose", null, linked(s.comment)),
                    affected && effect(s, affected.shown)),
                h("div.columns", null,
                    panel("Details", facts([
                        ["Matchers", h("span.chips", null, matchers.map((m) => h("span.chip", null, matcherText(m))))],
                        ["State", s.status.state],
                        ["Starts", time.at(Date.parse(s.startsAt))],
                        ["Ends", time.at(Date.parse(s.endsAt))],
                        ["Updated", time.at(Date.parse(s.updatedAt))],
                        ["Created by", s.createdBy],
                        ["Authenticated user", s.user],
                        ["Annotations", s.annotations &&
                            Object.entries(s.annotations).map((pair) => h("p", null, linked(pair.join(": "))))],
                        ["ID", h("code", null, s.id)]])),
                    affected && panel(`Affected alerts: ${figure(affected.shown)}`, affected.shown
                        ? [affectedList(affected),
                            h("p.actions", null, h("a", { href: alertsLink({ ...ANY_STATE, matchers }) }, "Show them"))]
                        : h("p.soft", null, "No alert matches now.")))]);
    }
}

export class SilenceFormPage {
    /** @param {string | null} id null for a new one, which begins with what the URL says
     * @param {Map<string, string>} params */
    constructor(id, params) {
        this.title = id ? "Edit silence" : "New silence";
        this.form = new Remote(async () => {
            await api.identify();
            const s = id && await api.silence(id);
            const draft = !s ? { matchers: filterOf(params).matchers, comment: params.get("comment") }
                : s.status.state === "expired" ? draftLike(s) : { ...s, matchers: s.matchers.map(fromApi) };
            return new SilenceForm(draft, (saved) => { window.location.hash = silenceLink(saved); });
        });
    }

    async load() {
        if (!this.form.value && !this.form.isLoading) { // an update must not undo what was typed
            await this.form.load();
        }
        await this.form.value?.load();
    }

    view() {
        const form = this.form.value;
        return h("div.stack.sheet", null, h("h1", null, this.title), form ? h("div.panel", null, form.view())
            : unknown(this.form.problem));
    }
}
