// SPDX-License-Identifier: Apache-2.0
// The process, its cluster and its configuration; and the reader's settings.
import * as api from "./api.js";
import { h } from "./dom.js";
import { Remote, server } from "./live.js";
import { viewOtherPeers } from "./page_peers.js";
import { error, facts, panel, verdict } from "./pieces.js";
import * as settings from "./settings.js";
import * as time from "./time.js";
import { counted } from "./words.js";

/** @import { Peer, Sight, Status, Trouble } from "./api.js" */

/** By kind: the title of one health problem, and the summary of all.
 * @type {{ [kind: string]: { title: (name: string) => string, summary: (count: number) => string } }} */
const PROBLEMS = {
    receiver: { title: (name) => `Notifications to ${name} are failing`, summary: (n) => counted(n, "integration") + " failing" },
    state: { title: (name) => `Cannot write ${name} to disk`, summary: () => "Disk writes failing" },
    loss: { title: (name) => `Stored data was lost: ${name}`, summary: () => "Stored data lost" },
    peer: { title: (name) => `Peer ${name} is unreachable`, summary: (n) => counted(n, "peer") + " unreachable" },
    configuration: { title: (name) => `Cannot apply ${name}`, summary: () => "Configuration not applied" },
    file: { title: (name) => `Cannot use ${name}`, summary: (n) => counted(n, "file") + " unusable" },
    memory: { title: (name) => `Too many alerts named ${name}`, summary: () => "Rejecting alerts" },
    internal: { title: (name) => `Internal error at ${name}`, summary: (n) => counted(n, "internal error") },
    sender: { title: () => "Alerts arrive expired", summary: () => "Wrong clock" },
    web_config: { title: (name) => `Mistake in ${name}`, summary: () => "Mistake in the web configuration" },
    sharing: { title: () => "Alerts are not shared with peers", summary: () => "Alerts not shared" },
    access: { title: (name) => `Problem with the roles: ${name}`, summary: () => "Problem with the roles" },
    safe_mode: { title: () => "This peer runs in safe mode", summary: () => "Safe mode" },
};

/** "1 integration failing"; empty if this peer has no health problem. */
export function problemSummary() {
    const kinds = Object.entries(server.pulse?.problems ?? {}), total = kinds.reduce((sum, [, count]) => sum + count, 0);
    return kinds.length === 1 ? PROBLEMS[kinds[0][0]].summary(total) : total ? counted(total, "health problem") : "";
}

/** @param {Trouble} t */
const viewProblem = (t) => verdict(t.untried ? "warning" : "critical",
    t.untried ? `${t.name} has not been tried since it failed` : PROBLEMS[t.kind].title(t.name), t.meaning,
    h("span.soft", null, t.since && ["Since ", time.at(Date.parse(t.since)), ". "], t.error));

/** A peer has the same name here as on the other pages. Its name in the cluster follows if that differs.
 * @param {{ name: string, address: string }} peer @param {Peer<Sight>[]} members */
function viewPeer({ name, address }, members) {
    const known = members.find((m) => m.clusterName === name);
    return h("p", null, known?.name ?? name, " ", h("span.soft", null, known?.name.includes(address) ? "" : address, " ", known && name));
}

/** @param {Status} s @param {string} sandbox @param {Peer<Sight>[]} members */
const viewStatus = ({ cluster, config, uptime, versionInfo }, sandbox, members) => h("div.columns.status", null,
    h("div.stack", null,
        panel("Process", facts([
            ["Started", [time.at(Date.parse(uptime)), ", ", time.relative(Date.parse(uptime))]],
            ["Sandbox", sandbox],
            ["Name", cluster.name],
            ["Cluster", cluster.status],
            ["Peers", cluster.peers.length > 0 && cluster.peers.map((peer) => viewPeer(peer, members))]])),
        panel("Version Information", facts([
            ["Tocsin", server.pulse?.version],
            ["Revision", versionInfo.revision],
            ["Compatible with", "Alertmanager " + versionInfo.version]]))),
    panel("Configuration", h("pre", null, config.original)));

export class StatusPage {
    title = "Status";
    state = new Remote(async () => ({ status: await api.status(), troubles: await api.troubles(), sandbox: await api.sandbox() }));
    peers = new Remote(api.peers); // The page does not wait for this, because a peer may be slow to respond.

    load() {
        void this.peers.load();
        return this.state.load();
    }

    /** The server does not announce what changes on another peer. */
    poll() {
        this.peers.isLoading || this.peers.load();
    }

    view() {
        const { value, problem } = this.state;
        return h("div.stack", null, h("h1", null, "Status"), error(problem), value && [
            value.troubles.length ? value.troubles.map(viewProblem) : verdict("good", "This peer reports no health problems"),
            this.peers.value && viewOtherPeers(this.peers.value, value.troubles.map((t) => t.meaning)),
            viewStatus(value.status, value.sandbox, this.peers.value?.members ?? [])]);
    }
}

/** @param {string} label @param {string[][]} options values, each with its text where that is another
 * @param {string} chosen @param {(value: string) => void} choose */
const choice = (label, options, chosen, choose) => h("label.field", null, h("span", null, label),
    h("select", { onchange: (event) => choose(event.target.value) },
        options.map(([value, text]) => h("option", { value, label: text ?? value, selected: value === chosen }))));

export class SettingsPage {
    title = "Settings";
    /** @type {string | undefined} */ name; // as typed: an empty one must not turn into the user's
    zones = [["", "As the browser"], ...[...new Set(["UTC", ...Intl.supportedValuesOf("timeZone")])].map((name) => [name])];

    load() {}

    view() {
        return h("div.stack.sheet.settings", null,
            h("div", null, h("h1", null, "Settings"), h("p.soft", null, "They are kept in this browser.")),
            h("div.panel", null,
                h("label.field", null, h("span", null, "Your name, for silences and acknowledgements"),
                    h("input", { value: this.name ?? settings.creator(), autocomplete: "name", oninput: (event) =>
                        settings.setCreator(this.name = event.target.value) })),
                choice("Time zone", this.zones, settings.timeZone(), settings.setTimeZone),
                choice("First day of the week", settings.FIRST_DAYS.map((day) => [day]), settings.firstDay(), settings.setFirstDay),
                choice("Colours", [["auto", "As the system"], ["light", "Light"], ["dark", "Dark"]], settings.theme(),
                    settings.setTheme)));
    }
}
