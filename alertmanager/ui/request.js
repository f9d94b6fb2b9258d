// SPDX-License-Identifier: Apache-2.0
// One exchange with this server, from a page or from the worker that pages share.

const BASE = location.origin + new URL("../../api/v2/", import.meta.url).pathname;
const TIMEOUT_MS = 30000;

export class Failure extends Error {
    /** @param {"unreachable" | "login" | "forbidden" | "rejected"} kind @param {string} message for people
     * @param {any} [body] of the response */
    constructor(kind, message, body) {
        super(message);
        this.body = body;
        this.kind = kind;
    }
}

/** @param {string} text @returns {any} undefined: it is no JSON */
function parse(text) {
    try {
        return text ? JSON.parse(text) : null;
    } catch {
        return undefined;
    }
}

/** This server neither redirects nor responds with HTML: what does is a login proxy in front of it.
 * @param {string} method @param {string} path @param {object} [body] @returns {Promise<any>} */
export async function request(method, path, body) {
    const aborter = new AbortController(), timer = setTimeout(() => aborter.abort(), TIMEOUT_MS);
    let response, said;
    try {
        response = await fetch(BASE + path, {
            method, redirect: "manual", cache: "no-store", signal: aborter.signal,
            ...body && { headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) },
        });
        said = parse(await response.text());
    } catch {
        throw new Failure("unreachable", "The server is unreachable");
    } finally {
        clearTimeout(timer);
    }
    const { ok, status, statusText, type } = response;
    if (status === 403 && method === "GET" && typeof said === "string") { // this server names the missing role in a JSON string
        throw new Failure("forbidden", said);
    }
    if (type === "opaqueredirect" || status === 401 || (status === 403 && method === "GET") || (ok && said === undefined)) {
        throw new Failure("login", "Your login has expired");
    }
    if (!ok) {
        const reason = typeof said === "string" ? said : said?.error || said?.message;
        throw new Failure(status > 501 ? "unreachable" : "rejected", reason || `${status} ${statusText}`, said);
    }
    return said;
}
