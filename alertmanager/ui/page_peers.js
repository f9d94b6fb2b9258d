// SPDX-License-Identifier: Apache-2.0
// What each member of the cluster sees, side by side, and where they differ.
import * as api from "./api.js";
import { h } from "./dom.js";
import { labelsLink } from "./links.js";
import { Remote } from "./live.js";
import { error, facts, panel, shape, verdict } from "./pieces.js";
import * as time from "./time.js";
import { counted, figure, span } from "./words.js";

/** @import { Lag, Member, Sight, Tally } from "./api.js" */
/** @import { Child } from "./dom.js" */

/** One thing that members should agree on; undefined where one does not know.
 * @typedef {{ title: Child, of: (sight: Sight) => Tally | string | undefined }} Aspect */

const NAMES_SHOWN = 50;
const LAG_SHOWN_MS = 1000; // younger updates are simply on their way

/** What the channels replicate, by key. @type {Record<string, string>} */
const CHANNELS = { sil: "silences", nfl: "notification log", alr: "alerts" };

/** @type {(Aspect & { title: string, advice: string })[]} */
const ASPECTS = [
    { title: "Alerts", of: (s) => s.alerts,
        advice: "Members replicate alerts only if they have the same routes and replication is on. Otherwise senders must post to each." },
    { title: "Silences", of: (s) => s.silences,
        advice: "Silences spread within seconds. If this lasts, gossip does not get through." },
    { title: "Members", of: (s) => s.members, advice: "Members that do not see each other may tell the same twice." },
    { title: "Configuration", of: (s) => s.configuration.slice(-8),
        advice: "They have loaded different files, and may tell different people." },
    { title: "Version", of: (s) => s.version, advice: "That is usual during an upgrade." },
];

/** What most of them say, and who says something else. @param {Aspect} aspect @param {Member<Sight>[]} members */
function compare(aspect, members) {
    const words = members.map((m) => JSON.stringify(m.says && aspect.of(m.says)));
    const votes = words.map((word, i) => (word ? words.filter((other) => other === word).length + (members[i].isSelf ? 0.5 : 0) : 0));
    const usual = votes.indexOf(Math.max(...votes));
    return { usual, odd: members.filter((_, i) => words[i] && words[i] !== words[usual]) };
}

/** @param {Member<Sight>[]} members @returns {Aspect[]} */
function differingNames(members) {
    const names = [...new Set(members.flatMap((m) => Object.keys(m.says?.names ?? {})))].sort();
    return names.map((name) => ({
        title: h("a", { href: labelsLink({ alertname: name }) }, name || "Without a name"),
        of: (/** @type {Sight} */ s) => (Object.hasOwn(s.names, name) ? s.names[name] : s.lacksNames ? undefined
            : { count: 0, digest: 0 }),
    })).filter((aspect) => compare(aspect, members).odd.length);
}

/** @param {Aspect} aspect @param {Member<Sight>[]} members */
function viewAspect(aspect, members, isPart = false) {
    const { usual, odd } = compare(aspect, members);
    const texts = members.map((m) => m.says && aspect.of(m.says)).map((value) =>
        (typeof value === "object" ? figure(value.count) : value ?? "–"));
    return h("tr", { class: isPart && "part" }, h("th", { scope: "row" }, aspect.title),
        members.map((m, i) => h("td", null, odd.includes(m)
        ? h("b.line.warning", null, texts[i], texts[i] === texts[usual] && ", but others", shape("warning", "differs")) : texts[i])));
}

/** @param {Member<Sight>[]} members @param {string[]} absent */
function viewVerdict(members, absent) {
    const differing = ASPECTS.filter((aspect) => compare(aspect, members).odd.length);
    const mute = members.filter((m) => !m.says).map((m) => m.name), list = new Intl.ListFormat("en");
    const lines = [
        mute.length > 0 && `No word from ${list.format(mute)}: upstream's members and earlier versions do not answer such questions.`,
        absent.length > 0 && `Nobody answers at ${list.format(absent)}.`];
    if (differing.length) {
        const odd = new Set(differing.flatMap((aspect) => compare(aspect, members).odd.map((m) => m.name)));
        const what = list.format(differing.map((aspect) => aspect.title.toLowerCase()));
        return verdict("warning", `${list.format(odd)} ${odd.size > 1 ? "differ" : "differs"} in ${what}`,
            ...differing.map((aspect) => aspect.advice), ...lines);
    }
    if (lines.some(Boolean)) {
        return verdict("warning", `${members.length - mute.length} of ${counted(members.length + absent.length, "member")} answered`,
            ...lines);
    }
    return members.length > 1 ? verdict("good", `All ${members.length} members agree`,
        "They have the same alerts, silences and configuration.")
        : verdict("other", "This Alertmanager is alone", "While it is down, nobody is told.");
}

/** @param {Member<Sight>[]} members */
function viewTable(members) {
    const names = differingNames(members), [alerts, ...others] = ASPECTS;
    /** @param {string} title @param {(sight: Sight) => Child} cell */
    const plain = (title, cell) => h("tr", null, h("th", { scope: "row" }, title),
        members.map((m) => h("td", null, m.says ? cell(m.says) : "–")));
    return h("section.panel.members", { tabindex: 0, "aria-label": "What each member sees" }, h("table", null,
        h("thead", null, h("tr", null, h("td"), members.map((m) => h("th", { scope: "col" },
            h("b", null, m.name), m.isSelf && h("span.soft", null, " this one"), m.isSuspect && h("span.warning", null, " suspect"),
            h("p", null, m.address))))),
        h("tbody", null, viewAspect(alerts, members),
            names.slice(0, NAMES_SHOWN).map((aspect) => viewAspect(aspect, members, true)),
            names.length > NAMES_SHOWN && plain(`and ${counted(names.length - NAMES_SHOWN, "other name")}`, () => ""),
            others.map((aspect) => viewAspect(aspect, members)),
            plain("Configured", (s) => time.relative(s.loadedAt)),
            plain("Started", (s) => time.relative(s.startedAt)))));
}

/** @param {Lag[]} lags of one peer */
function viewLags(lags) {
    const name = (/** @type {Lag} */ lag) => CHANNELS[lag.key] ?? lag.key;
    const late = lags.filter((lag) => lag.ageMs >= LAG_SHOWN_MS), copying = lags.filter((lag) => lag.isSendingState);
    const current = lags.filter((lag) => !late.includes(lag) && !copying.includes(lag));
    return [
        late.map((lag) => h("p.warning", null,
            `${span(lag.ageMs)} behind on ${name(lag)}: ${figure(Math.ceil(lag.bytes / 1000))} kB not acknowledged`)),
        copying.map((lag) => h("p", null, `Receiving a full copy of ${name(lag)}`)),
        current.length > 0 && h("p", null, `Up to date: ${current.map(name).join(", ")}`)];
}

/** @param {Lag[]} lags */
function viewReplication(lags) {
    const peers = [...new Set(lags.map((lag) => lag.peer))];
    return peers.length > 0 && panel("Replication from this peer",
        facts(peers.map((peer) => [peer, viewLags(lags.filter((lag) => lag.peer === peer))])));
}

/** @param {Member<Sight>[]} members */
function viewTroubles(members) {
    const troubled = members.filter((m) => m.says?.troubles.length);
    return troubled.length > 0 && panel("Troubles",
        facts(troubled.map((m) => [m.name, m.says?.troubles.map((text) => h("p", null, text))])));
}

export class MembersPage {
    title = "Members";
    everyMs = 5000;
    cluster = new Remote(api.members);

    load() {
        return this.cluster.load();
    }

    view() {
        const { value, problem } = this.cluster;
        return h("div.stack", null, h("h1", null, "Members"), error(problem),
            value ? [viewVerdict(value.members, value.absent), viewTable(value.members), viewReplication(value.lags),
                viewTroubles(value.members)]
                : h("p.soft", null, "Asking the members…"));
    }
}
