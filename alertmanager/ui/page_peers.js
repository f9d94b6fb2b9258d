// SPDX-License-Identifier: Apache-2.0
// What each peer of the cluster sees, side by side, and where they differ.
import * as api from "./api.js";
import { h } from "./dom.js";
import { labelsLink } from "./links.js";
import { Remote } from "./live.js";
import { error, facts, panel, shape, verdict } from "./pieces.js";
import * as time from "./time.js";
import { counted, figure, span } from "./words.js";

/** @import { Cluster, Lag, Peer, Sight, Tally } from "./api.js" */
/** @import { Child } from "./dom.js" */

/** One thing that peers should agree on; undefined where one does not know.
 * @typedef {{ title: Child, of: (sight: Sight) => Tally | string | undefined }} Aspect */

const NAMES_SHOWN = 50;
const LAG_SHOWN_MS = 1000; // younger updates are simply on their way

/** What the channels replicate, by key. @type {Record<string, string>} */
const CHANNELS = { sil: "silences", nfl: "notification log", alr: "alerts", ack: "acknowledgements", his: "history",
    wts: "waits of escalations", dbt: "owed pages", rts: "route checksum" };

/** @type {Aspect & { title: string, advice: string }} */
const CONFIGURATION = { title: "Configuration", of: (s) => s.configuration.slice(-8),
    advice: "They have loaded different files, and may notify different people." };

/** @type {(typeof CONFIGURATION)[]} */
const ASPECTS = [
    { title: "Alerts", of: (s) => s.alerts,
        advice: "Peers replicate alerts only if they have the same routes and replication is on. Otherwise senders must post to each." },
    { title: "Silences", of: (s) => s.silences,
        advice: "Silences spread within seconds. If this lasts, gossip does not get through." },
    { title: "Overlay silences", of: (s) => s.overlaySilences ?? { count: 0, digest: 0 },
        advice: "Each peer obeys only its own overlay's silences, and upstream's peers obey none." },
    { title: "Acknowledgements", of: (s) => s.acknowledgements,
        advice: "A peer that lacks an acknowledgement still sends repeats and escalations." },
    { title: "Peers", of: (s) => s.members, advice: "Peers that do not see each other may send duplicate notifications." },
    CONFIGURATION,
    { title: "Version", of: (s) => s.version, advice: "That is usual during an upgrade." },
];

/** What most of them say, and who says something else. @param {Aspect} aspect @param {Peer<Sight>[]} peers */
function compare(aspect, peers) {
    const words = peers.map((m) => JSON.stringify(m.says && aspect.of(m.says)));
    const votes = words.map((word, i) => (word ? words.filter((other) => other === word).length + (peers[i].isSelf ? 0.5 : 0) : 0));
    const usual = votes.indexOf(Math.max(...votes));
    return { usual, odd: peers.filter((_, i) => words[i] && words[i] !== words[usual]) };
}

/** @param {Peer<Sight>[]} peers @returns {Aspect[]} */
function differingNames(peers) {
    const names = [...new Set(peers.flatMap((m) => Object.keys(m.says?.names ?? {})))].sort();
    return names.map((name) => ({
        title: h("a", { href: labelsLink({ alertname: name }) }, name || "Without a name"),
        of: (/** @type {Sight} */ s) => (Object.hasOwn(s.names, name) ? s.names[name] : s.lacksNames ? undefined
            : { count: 0, digest: 0 }),
    })).filter((aspect) => compare(aspect, peers).odd.length);
}

/** @param {Aspect} aspect @param {Peer<Sight>[]} peers */
function viewAspect(aspect, peers, isPart = false) {
    const { usual, odd } = compare(aspect, peers);
    const texts = peers.map((m) => m.says && aspect.of(m.says)).map((value) =>
        (typeof value === "object" ? figure(value.count) : value ?? "–"));
    return h("tr", { class: isPart && "part" }, h("th", { scope: "row" }, aspect.title),
        peers.map((m, i) => h("td", null, odd.includes(m)
        ? h("b.line.warning", null, texts[i], texts[i] === texts[usual] && ", but others", shape("warning", "differs")) : texts[i])));
}

/** "am-3 is missing" @param {string[]} names @param {string} ofOne @param {string} ofSeveral */
const claim = (names, ofOne, ofSeveral) =>
    names.length > 0 && `${new Intl.ListFormat("en").format(names)} ${names.length > 1 ? ofSeveral : ofOne}`;

/** Why the peers cannot be said to agree, the most important reason first. Each finding is a title and its explanations.
 * @param {Cluster} cluster @param {typeof ASPECTS} aspects to compare */
function findings({ members, absent }, aspects) {
    const differing = aspects.filter((aspect) => compare(aspect, members).odd.length);
    const odd = new Set(differing.flatMap((aspect) => compare(aspect, members).odd.map((m) => m.name)));
    const what = new Intl.ListFormat("en").format(differing.map((aspect) => aspect.title.toLowerCase()));
    return [
        ...absent.map(({ name, cause }) => [`${name} is missing`, cause]),
        [claim([...odd], "differs in " + what, "differ in " + what), ...differing.map((aspect) => aspect.advice)],
        [claim(members.filter((m) => !m.says).map((m) => m.name), "does not respond", "do not respond"),
            "Such a peer is unreachable, or runs upstream. Its state is not known."],
    ].filter(([title]) => title);
}

/** @param {Peer<Sight>[]} peers */
const troubleClaim = (peers) => claim(peers.map((m) => m.name), "reports a health problem", "report health problems");

/** @param {Child[][]} found @param {Child[]} more */
const viewFindings = ([first, ...others], ...more) => first && verdict("warning", first[0], ...first.slice(1),
    ...others.map(([title, ...lines]) => [h("b", null, title, ". "), lines.join(" ")]), ...more);

/** For the Status page: what only the other peers can tell. @param {Cluster} cluster @param {string[]} shown health problems */
export function viewOtherPeers(cluster, shown) {
    const absent = cluster.absent.filter(({ name }) => !shown.some((text) => text.includes(name)));
    const unshown = (/** @type {Peer<Sight>} */ m) => m.says?.troubles.filter((text) => !shown.includes(text)) ?? [];
    const troubled = cluster.members.filter((m) => !m.isSelf && unshown(m).length);
    return viewFindings([...findings({ ...cluster, absent }, [CONFIGURATION]),
        ...troubled.map((m) => [troubleClaim([m]), ...unshown(m)])], h("a", { href: "#/peers" }, "See Peers"));
}

/** @param {Cluster} cluster */
function viewVerdict(cluster) {
    const { members, absent } = cluster, troubles = troubleClaim(members.filter((m) => m.says?.troubles.length));
    if (members.length + absent.length === 1) {
        return verdict("other", "This Alertmanager has no peers", "While it is down, it sends no notifications.");
    }
    return viewFindings(findings(cluster, ASPECTS)) || verdict(troubles ? "warning" : "good", `All ${members.length} peers agree`,
        "They have the same alerts, silences, acknowledgements and configuration.", troubles && h("b", null, troubles, "."));
}

/** @param {Peer<Sight>[]} peers */
function viewTable(peers) {
    const names = differingNames(peers), [alerts, ...others] = ASPECTS;
    /** @param {string} title @param {(sight: Sight) => Child} cell */
    const plain = (title, cell) => h("tr", null, h("th", { scope: "row" }, title),
        peers.map((m) => h("td", null, m.says ? cell(m.says) : "–")));
    return h("section.panel.members", { tabindex: 0, "aria-label": "What each peer sees" }, h("table", null,
        h("thead", null, h("tr", null, h("td"), peers.map((m) => h("th", { scope: "col" },
            h("b", null, m.name), m.isSelf && h("span.soft", null, " this one"), m.isSuspect && h("span.warning", null, " suspect"),
            h("p", null, m.address), m.clusterName && h("p", null, m.clusterName))))),
        h("tbody", null, viewAspect(alerts, peers),
            names.slice(0, NAMES_SHOWN).map((aspect) => viewAspect(aspect, peers, true)),
            names.length > NAMES_SHOWN && plain(`and ${counted(names.length - NAMES_SHOWN, "other name")}`, () => ""),
            others.map((aspect) => viewAspect(aspect, peers)),
            plain("Configured", (s) => time.relative(s.loadedAt)),
            plain("Started", (s) => time.relative(s.startedAt)))));
}

/** @param {Lag[]} lags of one peer */
function viewLags(lags) {
    const name = (/** @type {Lag} */ lag) => CHANNELS[lag.key] ?? "other data";
    const late = lags.filter((lag) => lag.ageMs >= LAG_SHOWN_MS), copying = lags.filter((lag) => lag.isSendingState);
    const current = lags.filter((lag) => !late.includes(lag) && !copying.includes(lag));
    return [
        late.map((lag) => h("p.warning", null,
            `${span(lag.ageMs)} behind on ${name(lag)}: ${figure(Math.ceil(lag.bytes / 1000))} kB not confirmed`)),
        copying.map((lag) => h("p", null, `Receiving a full copy of ${name(lag)}`)),
        current.length > 0 && h("p", null, `Up to date: ${[...new Set(current.map(name))].join(", ")}`)];
}

/** @param {Lag[]} lags @param {Peer<Sight>[]} members */
function viewReplication(lags, members) {
    const nameOf = (/** @type {string} */ peer) => members.find((m) => m.clusterName === peer)?.name ?? peer;
    const peers = [...new Set(lags.map((lag) => lag.peer))];
    return peers.length > 0 && panel("Replication from this peer",
        facts(peers.map((peer) => [nameOf(peer), viewLags(lags.filter((lag) => lag.peer === peer))])));
}

/** @param {Peer<Sight>[]} peers */
function viewProblems(peers) {
    const troubled = peers.filter((m) => m.says?.troubles.length);
    return troubled.length > 0 && panel("Health problems that each peer reports",
        facts(troubled.map((m) => [m.name, m.says?.troubles.map((text) => h("p", null, text))])));
}

export class PeersPage {
    title = "Peers";
    everyMs = 5000;
    cluster = new Remote(api.peers);

    load() {
        return this.cluster.load();
    }

    view() {
        const { value, problem } = this.cluster;
        return h("div.stack", null, h("h1", null, "Peers"), error(problem),
            value ? [viewVerdict(value), viewTable(value.members), viewReplication(value.lags, value.members),
                viewProblems(value.members)]
                : !problem && h("p.soft", null, "Querying the peers…"));
    }
}
