// SPDX-License-Identifier: Apache-2.0
// The texts of filters: {name="value", other=~"a|b"}. Reads the whole grammar of the API (quoted
// names, unquoted values, braces or none, a comma at the end); writes the form that links carry.

/** @typedef {{ name: string, op: string, value: string }} Matcher op: = != =~ !~ */

/** As the silence API has it.
 * @typedef {{ name: string, value: string, isRegex: boolean, isEqual?: boolean }} ApiMatcher */

/** @import { Labels } from "./pieces.js" */

const BARE = /^[^\s{}!=~,\\"'`]+/;
const OPERATOR = /^(=~|!~|!=|=)/;
const STRING = /^"(?:[^"\\\n]|\\.)*"/;

/** Go's escapes are JSON's, and a few more.
 * @param {string} text @returns {string} */
export function unquote(text) {
    const json = text.replace(/\\(x[0-9a-fA-F]{2}|[0-7]{3}|[av'\\])/g, (whole, escape) => {
        /** @type {{ [escape: string]: number }} */
        const codes = { a: 7, v: 11, "'": 39, "\\": 92 };
        const code = escape in codes ? codes[escape]
            : escape[0] === "x" ? parseInt(escape.slice(1), 16) : parseInt(escape, 8);
        return "\\u" + code.toString(16).padStart(4, "0");
    });
    // A matcher may have a plain tab between its quotes, and JSON may not.
    return JSON.parse([...json].map((c) => (c < " " ? JSON.stringify(c).slice(1, -1) : c)).join(""));
}

class Reader {
    /** @param {string} text */
    constructor(text) {
        this.rest = text.trim();
    }

    /** @param {RegExp} pattern what follows it is kept for the next one */
    take(pattern) {
        const found = pattern.exec(this.rest);
        if (!found) {
            return null;
        }
        this.rest = this.rest.slice(found[0].length).trimStart();
        return found[0];
    }

    /** @param {string} what it should be */
    word(what) {
        const text = this.take(STRING);
        if (text !== null) {
            return unquote(text);
        }
        const bare = this.take(BARE);
        if (bare === null) {
            throw new Error(`expected ${what} at "${this.rest}"`);
        }
        return bare;
    }
}

/** Throws an Error that says what was expected where.
 * @param {string} text */
export function parseMatchers(text) {
    const reader = new Reader(text);
    /** @type {Matcher[]} */
    const matchers = [];
    const isBraced = reader.take(/^\{/) !== null;
    while (reader.rest && !reader.rest.startsWith("}")) {
        const name = reader.word("a label name");
        const op = reader.take(OPERATOR);
        if (op === null) {
            throw new Error(`expected one of = != =~ !~ after "${name}"`);
        }
        const value = /^(,|}|$)/.test(reader.rest) ? "" : reader.word("a value");
        matchers.push({ name, op, value });
        if (reader.take(/^,/) === null) {
            break;
        }
    }
    if (isBraced && reader.take(/^}/) === null) {
        throw new Error("expected } at the end");
    }
    if (reader.rest) {
        throw new Error(`cannot read "${reader.rest}"`);
    }
    return matchers;
}

/** @param {Matcher} m @param {(text: string) => string} quote */
function printQuoted(m, quote) {
    const isBare = BARE.exec(m.name)?.[0] === m.name;
    return (isBare ? m.name : quote(m.name)) + m.op + quote(m.value);
}

/** @param {Matcher} m */
export const printMatcher = (m) => printQuoted(m, JSON.stringify);

/** It uses only the escapes that both of the server's matcher parsers know. @param {string} text */
const quoteValue = (text) => `"${text.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n")}"`;

/** @param {Matcher} m */
export const printForServer = (m) => printQuoted(m, quoteValue);

/** @param {Matcher[]} matchers */
export function printMatchers(matchers) {
    return "{" + matchers.map(printMatcher).join(", ") + "}";
}

/** @param {Labels} labels */
export function matchersOfLabels(labels) {
    return Object.entries(labels).map(([name, value]) => ({ name, op: "=", value }));
}

/** @param {Matcher[]} matchers @returns {Labels} */
export function labelsOfMatchers(matchers) {
    return Object.fromEntries(matchers.filter((m) => m.op === "=").map((m) => [m.name, m.value]));
}

/** @param {Matcher} a @param {Matcher} b */
export function sameMatcher(a, b) {
    return a.name === b.name && a.op === b.op && a.value === b.value;
}

/** @param {Matcher[]} matchers @param {Matcher[]} more those that are not there yet are added */
export function withMatchers(matchers, more) {
    return [...matchers, ...more].filter((m, i, both) => both.findIndex((other) => sameMatcher(m, other)) === i);
}

/** @param {string} text */
export function quoteRegex(text) {
    return text.replace(/[\\.+*?()|[\]{}^$]/g, "\\$&");
}

/** @param {Matcher} m @returns {ApiMatcher} */
export function toApi(m) {
    return {
        name: m.name,
        value: m.value,
        isRegex: m.op.endsWith("~"),
        isEqual: m.op.startsWith("="),
    };
}

/** @param {ApiMatcher} m @returns {Matcher} */
export function fromApi(m) {
    const isEqual = m.isEqual !== false;
    return { name: m.name, op: (isEqual ? "=" : "!") + (m.isRegex ? "~" : isEqual ? "" : "="), value: m.value };
}
