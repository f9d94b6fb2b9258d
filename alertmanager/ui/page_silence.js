// SPDX-License-Identifier: Apache-2.0
// One silence: to look at, and to write.
import * as api from "./api.js";
import { h } from "./dom.js";
import { matcherText } from "./filter_box.js";
import { alertsLink, ANY_STATE, filterOf, silenceLink } from "./links.js";
import { Remote } from "./live.js";
import { fromApi } from "./matchers.js";
import { NO_END, NO_START, PeerCheck } from "./overlay.js";
import { effect, nextStep, SHAPES } from "./page_silences.js";
import { empty, facts, linked, panel, verdict } from "./pieces.js";
import { announcement, draftLike, silenceActions } from "./silence_actions.js";
import { affectedList, draftOf, SilenceForm } from "./silence_form.js";
import * as time from "./time.js";
import { figure } from "./words.js";

/** @param {string} problem */
const unknown = (problem) => problem && empty("other", "This silence cannot be found",
    "Expired silences are deleted after the retention period.", `Server response: ${problem}`,
    h("a", { href: "#/silences" }, "All silences"));

/** @param {string} text */
const moment = (text) => (Date.parse(text) === NO_END ? "no end" : Date.parse(text) !== NO_START && time.at(Date.parse(text)));

export class SilencePage {
    title = "Silence";
    peers = new PeerCheck();

    /** @param {string} id */
    constructor(id) {
        this.silence = new Remote(() => api.silence(id));
        this.affected = new Remote(async () => this.silence.value && api.affected(this.silence.value.matchers.map(fromApi)));
    }

    async load() {
        await this.silence.load();
        if (this.silence.value?.overlay) {
            this.peers.refresh();
        }
        await this.affected.load();
    }

    view() {
        const s = this.silence.value, affected = this.affected.accepted, matchers = s?.matchers.map(fromApi) ?? [];
        const heading = s?.status.state === "active" ? "Affected alerts" : "Alerts that match now";
        return h("div.stack", null,
            h("div.title", null, h("h1", null, "Silence"), s && h("p.actions", null, silenceActions(s, () => this.load()))),
            !s ? unknown(this.silence.problem) : [
                verdict(SHAPES[s.status.state], nextStep(s), h("span.prose", null, linked(s.comment)),
                    affected && effect(s, affected.shown)),
                this.peers.view(),
                h("div.columns", null,
                    panel("Details", facts([
                        ["Matchers", h("span.chips", null, matchers.map((m) => h("span.chip", null, matcherText(m))))],
                        ["Name", s.overlay?.name],
                        ["Defined in", s.overlay && [h("code", null, s.overlay.file), h("p.soft", null, "Change or remove it there.")]],
                        ["State", s.status.state + (s.overlay?.recurs ? ", recurs" : "")],
                        ["Starts", moment(s.startsAt)],
                        ["Ends", moment(s.endsAt)],
                        ["Updated", !s.overlay && time.at(Date.parse(s.updatedAt))],
                        ["Saved by", !s.overlay && s.createdBy],
                        ["Authenticated user", s.user],
                        ["Annotations", s.annotations &&
                            Object.entries(s.annotations).map((pair) => h("p", null, linked(pair.join(": "))))],
                        ["ID", h("code", null, s.id)]])),
                    affected && panel(`${heading}: ${figure(affected.shown)}`, affected.shown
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
            if (s && s.overlay) {
                window.location.replace(silenceLink(s.id));
                return null;
            }
            const draft = !s ? { matchers: filterOf(params).matchers, comment: params.get("comment") }
                : s.status.state === "expired" ? await draftLike(s) : draftOf(s);
            return new SilenceForm(draft, (saved, isShown) =>
                (isShown ? window.location.assign(silenceLink(saved.id)) : announcement(saved)));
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
