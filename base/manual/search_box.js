// SPDX-License-Identifier: Apache-2.0
// The manual's search box. It fetches the articles when it first gets the focus. A result links to
// its section and carries the query, so that the page can show the matching row of a long table.
import { excerpt, match, search, sectionsOf, termsOf } from "./search.js";

/** @import { Hit, Section } from "./search.js" */

const RESULTS_MAX = 30;
const PART_WEIGHTS = [1.5, 1]; // in the sidebar's order: guides, reference

/** @param {string} selector */
const one = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
const form = one("form"), results = one(".results"), status = one(".results p"), list = one(".results ol");
const input = /** @type {HTMLInputElement} */ (one("input"));

const root = new URL(".", import.meta.url);
root.username = root.password = ""; // fetch() rejects such a URL; the browser still sends the credentials

/** The part of each page that the sidebar lists, by path. @type {Map<string, { name: string, weight: number }>} */
const parts = new Map();
/** @type {Promise<Section[]> | undefined} */
let loading;

function readSidebar() {
    let name = "", index = -1;
    for (const element of document.querySelectorAll("nav h2, nav a")) {
        if (element instanceof HTMLAnchorElement) {
            parts.set(element.pathname.slice(root.pathname.length), { name, weight: PART_WEIGHTS[index] ?? 1 });
        } else {
            name = element.textContent ?? "";
            index++;
        }
    }
}

/** Returns the sections of the pages that the sidebar lists, in its order. */
async function load() {
    const response = await fetch(new URL("articles.html", root));
    const all = new DOMParser().parseFromString(await response.text(), "text/html").querySelectorAll("article[data-path]");
    if (all.length === 0) { // an error, or the login page of a proxy
        throw new Error(`the response has status ${response.status} and no pages`);
    }
    const articles = new Map([...all].map((article) => [article.getAttribute("data-path"), sectionsOf(article)]));
    return [...parts.keys()].flatMap((path) => articles.get(path) ?? []);
}

/** @param {string} tag @param {(Node | string)[]} children */
function make(tag, ...children) {
    const element = document.createElement(tag);
    element.append(...children);
    return element;
}

/** @param {Hit} hit */
function viewHit({ section, terms, block = section.blocks[0] }) {
    const { path, title, heading, anchor } = section;
    const link = make("a", make("small", parts.get(path)?.name ?? ""), make("b", heading === title ? title : `${title} › ${heading}`),
        make("span", ...(block ? excerpt(block, terms) : []).map((piece, i) => i % 2 ? make("mark", piece) : piece)));
    link.setAttribute("href", `${root.pathname}${path}?${new URLSearchParams({ q: terms.join(" ") })}#${anchor}`);
    return make("li", link);
}

/** @param {number} count */
function describe(count) {
    if (count > RESULTS_MAX) {
        return `The best ${RESULTS_MAX} of ${count} sections`;
    }
    return count === 0 ? "No section contains all of these words." : `${count} section${count === 1 ? "" : "s"}`;
}

async function update() {
    results.hidden = termsOf(input.value).length === 0;
    try {
        if (!loading) {
            status.textContent = "Loading…";
        }
        const sections = await (loading ??= load());
        const hits = search(sections, termsOf(input.value), (path) => parts.get(path)?.weight ?? 1);
        status.textContent = describe(hits.length);
        list.replaceChildren(...hits.slice(0, RESULTS_MAX).map(viewHit));
    } catch (error) {
        loading = undefined; // the next key retries
        status.textContent = "The search could not load the manual: " + error.message;
    }
}

/** @param {KeyboardEvent} event */
function onKeyInForm(event) {
    if (event.key === "ArrowDown" || event.key === "ArrowUp") {
        event.preventDefault();
        results.hidden = termsOf(input.value).length === 0;
        const stops = [input, ...list.querySelectorAll("a")];
        const at = stops.findIndex((stop) => stop === document.activeElement);
        stops[at + (event.key === "ArrowDown" ? 1 : -1)]?.focus();
    } else if (event.key === "Escape" && !results.hidden) {
        event.preventDefault(); // only a second Escape clears the box
        input.focus();
        results.hidden = true;
    }
}

/** Marks the text that a result has led to, and scrolls to it if it is far below the section's heading. */
function showMatch() {
    const terms = termsOf(new URLSearchParams(location.search).get("q") ?? "");
    const section = sectionsOf(one("article")).find(({ anchor }) => "#" + anchor === location.hash);
    const element = section && match(section, terms)?.block?.element;
    document.querySelector(".found")?.classList.remove("found");
    element?.classList.add("found");
    if (element && element.getBoundingClientRect().bottom > innerHeight) {
        element.scrollIntoView({ block: element.clientHeight > innerHeight / 2 ? "start" : "center" });
    }
}

readSidebar();
input.addEventListener("focus", update);
input.addEventListener("input", update);
form.addEventListener("keydown", onKeyInForm);
form.addEventListener("submit", async (event) => {
    event.preventDefault();
    await update();
    list.querySelector("a")?.click();
});
list.addEventListener("click", () => results.hidden = true);
for (const type of ["focusin", "pointerdown"]) {
    document.addEventListener(type, (event) => results.hidden ||= !event.composedPath().includes(form));
}
document.addEventListener("keydown", (event) => {
    if (event.key === "/" && event.target !== input && !event.ctrlKey && !event.metaKey) {
        event.preventDefault();
        input.focus();
        input.select();
    }
});
if (location.search) {
    addEventListener("load", showMatch);
    addEventListener("hashchange", showMatch);
}
