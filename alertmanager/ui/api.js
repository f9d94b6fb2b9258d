// SPDX-License-Identifier: Apache-2.0
// What is asked of this server, and the types of its answers. Below pages/ (api/pages/pages.h) times
// and durations are milliseconds; elsewhere times are texts as of RFC 3339.
import { ANY_STATE, STATES } from "./links.js";
import { server } from "./live.js";
import { printMatcher } from "./matchers.js";
import { request } from "./request.js";
import { setServerTime } from "./time.js";

/** @import { AlertsQuery, Filter, GroupName } from "./links.js" */
/** @import { Part, Place } from "./long_list.js" */
/** @import { ApiMatcher, Matcher } from "./matchers.js" */
/** @import { Labels } from "./pieces.js" */

/** @typedef {"critical" | "warning" | "info" | "other"} Severity */

/** What keeps an alert from being told.
 * @typedef {{ kind: "silence", id: string, by: string, comment: string, until: number }
 *     | { kind: "inhibition", labels: Labels } | { kind: "during" | "outside", name: string }} Hold */

/** An alert, without the labels and annotations that its whole card shares.
 * @typedef {{
 *     id: string, severity: Severity, since: number, source: string, labels: Labels, annotations: Labels, holds: Hold[],
 * }} Row */

/** A group. `lead` is its worst alert; `rows` are some of them, from place `from` on. `digest` identifies the set of its alerts.
 * @typedef {{
 *     id: string, severity: Severity, since: number, count: number, held: number, digest: string,
 *     groupLabels: Labels, labels: Labels, annotations: Labels, lead: Row, from: number, rows: Row[],
 *     route?: { id: string, receiver: string, toldAt?: number, tellsNobody?: true, labels?: Labels },
 * }} Card */

/** @typedef {{ name: string, count: number, kinds: number, values: { value: string, count: number }[] }} Facet */

/** @typedef {Part<Card> & Record<Severity, number> & {
 *     firing: number, quietSince: number, shown: number, held: number, hidden: number, labels: Facet[], receivers: Facet[],
 * }} Survey */

/** @typedef {{
 *     id?: string, matchers: ApiMatcher[], startsAt: string, endsAt: string, createdBy: string, comment: string, annotations?: Labels,
 * }} SilenceFields */
/** @typedef {"active" | "pending" | "expired"} SilenceState */
/** @typedef {SilenceFields & { id: string, updatedAt: string, status: { state: SilenceState } }} Silence */

/** @typedef {{
 *     labels: Labels, groupWait: number, groupInterval: number, repeatInterval: number, holds: Hold[], integrations: string[],
 * }} Delivery */
/** @typedef {{
 *     id: string, receiver: string, verdict: "unreached" | "refuses" | "late" | "passes" | "takes", continues?: true,
 *     matchers: { text: string, fits?: true }[], delivery?: Delivery, routes: Route[], leftOut: number,
 * }} Route */

/** @template T @typedef {{ name: string, address?: string, isSelf?: true, isSuspect?: true, says?: T }} Member */

/** @typedef {{ peer: string, key: string, bytes: number, ageMs: number, isSendingState?: true }} Lag */
/** @typedef {{ count: number, digest: number }} Tally */
/** @typedef {{
 *     version: string, startedAt: number, loadedAt: number, configuration: string, troubles: string[],
 *     members: Tally, alerts: Tally, silences: Tally, names: { [alertname: string]: Tally }, lacksNames?: true,
 * }} Sight */

/** @typedef {{ at: string, since: string, times: number, decision: string, meaning: string, error?: string }} Decision */
/** @typedef {{
 *     id: string, receiver: string, repeatInterval: number, nextAt?: number, mayTest?: true,
 *     integrations: { name: string, toldAt?: number, firing?: number, resolved?: number }[],
 *     members: Member<{ integration: string, decisions: Decision[] }[]>[],
 * }} Why */

/** @typedef {{ alerts: number, texts: { field: string, template: string, text: string, error?: string }[] }} Preview */
/** @typedef {{ integration: string, delivered: boolean, milliseconds: number, error?: string }} Trial */

/** @typedef {{
 *     cluster: { name?: string, status: string, peers: { name: string, address: string }[] },
 *     config: { original: string }, uptime: string, versionInfo: { [name: string]: string },
 * }} Status */
/** @typedef {{ kind: string, name: string, since?: string, meaning: string, error?: string }} Trouble */

/** @typedef {(string | number | boolean)[][]} Params */

/** @param {string} method @param {string} path @param {Params} [params] @param {object} [body] */
async function ask(method, path, params, body) {
    try {
        const query = params ? "?" + new URLSearchParams(params.map((pair) => pair.map(String))) : "";
        const answer = await request(method, path + query, body);
        server.failure = undefined;
        server.loadedAt = Date.now();
        if (answer?.now) {
            setServerTime(answer.now);
        }
        return answer;
    } catch (problem) {
        server.failure = problem.kind === "refused" ? undefined : problem.kind;
        throw problem;
    }
}

/** @param {Filter} f */
const filterParams = (f) => [...f.matchers.map((m) => ["filter", printMatcher(m)]), ...f.words.map((word) => ["word", word])];
/** @param {Labels} labels */
const labelParams = (labels) => Object.entries(labels).flatMap(([name, value]) => [["name", name], ["value", value]]);
/** @param {GroupName} g */
const groupParams = (g) => [["route", g.route], ...labelParams(g.labels)];

/** @type {(q: AlertsQuery, more: Partial<Place> & { only?: string, value?: string }) => Promise<Survey>} */
export const survey = (q, more) => ask("GET", "pages/alerts", [
    ...filterParams(q), ...STATES.map((name) => [name, q[name]]), ["receiver", q.receiver], ["severity", q.severity],
    ...(q.group ? [["group", q.group.join(",")]] : []), ...q.rows.map((page) => ["rows", page]), ...Object.entries(more)]);

/** What a silence with these matchers touches, in any state, by name. @param {Matcher[]} matchers */
export const affected = (matchers) => survey({ ...ANY_STATE, matchers, group: ["alertname"] }, { limit: 6 });

/** @type {(f: Filter, state: SilenceState, place: Place) => Promise<Part<Silence> & Record<SilenceState, number>>} */
export const silences = (f, state, place) => ask("GET", "pages/silences",
    [...filterParams(f), ["state", state], ...Object.entries(place)]);
/** @type {(id: string) => Promise<Silence>} */
export const silence = (id) => ask("GET", "silence/" + encodeURIComponent(id));
/** @type {(body: SilenceFields) => Promise<string>} */
export const saveSilence = async (body) => (await ask("POST", "silences", undefined, body)).silenceID;
/** @type {(id: string) => Promise<null>} */
export const expireSilence = (id) => ask("DELETE", "silence/" + encodeURIComponent(id));

/** @type {(labels: Labels) => Promise<{ root: Route, mayTest?: true }>} */
export const routes = (labels) => ask("GET", "pages/routes", labelParams(labels));
/** @type {(g: GroupName) => Promise<Why>} */
export const why = (g) => ask("GET", "pages/why", groupParams(g));
/** @type {(g: GroupName, template: string) => Promise<Preview>} */
export const preview = (g, template) => ask("POST", "pages/preview", groupParams(g), { template });
/** @type {(receiver: string, alert: { labels: Labels, annotations?: Labels, endsAt?: string }) => Promise<Trial[]>} */
export const testReceiver = (receiver, alert) => ask("POST", "receivers/test", [["receiver", receiver]], [alert]);

/** @type {() => Promise<{ members: Member<Sight>[], absent: string[], lags: Lag[] }>} */
export const members = () => ask("GET", "pages/members");
/** @type {() => Promise<Status>} */
export const status = () => ask("GET", "status");
/** @type {() => Promise<Trouble[]>} */
export const troubles = () => ask("GET", "troubles");
