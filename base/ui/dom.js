// SPDX-License-Identifier: Apache-2.0
// The page is a function of its state: h("a.link", {href: "#", onclick: fn}, "text", child, …)
// describes an element, and draw() changes in the document only what differs from the last time. So
// focus, selections, typed text and open <details> outlast any news. Texts are never HTML.
//
// It is drawn again after each listener; what changes at other times calls redraw().

/** What may stand among an element's children. No numbers: `count && …` would show a 0.
 * @typedef {string | View | false | null | undefined | { length: number, [i: number]: Child }} Child */

/** Attributes and listeners. `key` is what an element is known by among siblings that change places;
 * `made` is called once it is in the document; `height` is in pixels.
 * @typedef {{ [K in keyof HTMLElementEventMap as `on${K}`]?: (event: HTMLElementEventMap[K] & { target: HTMLInputElement }) => unknown }
 *     & { key?: string, made?: (element: any) => unknown }
 *     & { [name: string]: string | number | boolean | null | undefined | ((event: never) => unknown) }} Attributes */

/** @typedef {{ selector: string, attributes: Attributes, children: Child[] }} View */

/** A node of the document, and what it was drawn from.
 * @typedef {{ node: any, attributes: { [name: string]: any }, children?: Map<string, Drawn> }} Drawn */

const SVG_TAGS = new Set(["svg", "path", "text"]);
const PROPERTIES = new Set(["value", "checked", "selected"]); // the reader changes these, too

/** @param {string} selector a tag and its classes: "p.note.wide"
 * @param {Attributes | null} [attributes] @param {Child[]} children @returns {View} */
export function h(selector, attributes, ...children) {
    return { selector, attributes: attributes ?? {}, children };
}

/** Without a key a child is known by where it stands in the source, which a gap before it leaves alone.
 * @param {Child} child @param {string} place @param {Map<string, string | View>} flat */
function flatten(child, place, flat) {
    if (Array.isArray(child)) {
        child.forEach((item, i) => flatten(item, `${place}.${i}`, flat));
    } else if (child && typeof child === "string") {
        flat.set(place, child);
    } else if (child) {
        const view = /** @type {View} */ (child);
        flat.set(`${view.selector} ${view.attributes.key ?? place}`, view);
    }
    return flat;
}

/** @param {Drawn} drawn @param {string} name @param {any} value */
function setAttribute(drawn, name, value) {
    const { node } = drawn;
    if (name.startsWith("on")) {
        node[name] ??= (/** @type {Event} */ event) => {
            redraw();
            const outcome = drawn.attributes[name]?.(event);
            if (outcome instanceof Promise) {
                outcome.finally(redraw);
            }
        };
    } else if (PROPERTIES.has(name)) {
        node[name] = value;
    } else if (name === "height") {
        node.style.height = value + "px";
    } else if (typeof value === "boolean" && !name.startsWith("aria-")) {
        node.toggleAttribute(name, value);
    } else if (value === null || value === undefined) {
        node.removeAttribute(name);
    } else if (name !== "key" && name !== "made") {
        node.setAttribute(name, value);
    }
}

/** @param {Drawn | undefined} old @param {string | View} view @returns {Drawn} */
function patch(old, view) {
    if (typeof view === "string") {
        if (old && old.node.data !== view) {
            old.node.data = view;
        }
        return old ?? { node: document.createTextNode(view), attributes: {} };
    }
    const [tag, ...classes] = view.selector.split(".");
    const drawn = old ?? {
        node: SVG_TAGS.has(tag) ? document.createElementNS("http://www.w3.org/2000/svg", tag) : document.createElement(tag), attributes: {},
    };
    const before = drawn.attributes;
    drawn.attributes = { ...view.attributes, class: [...classes, view.attributes.class || ""].join(" ").trim() || undefined };
    for (const name of Object.keys({ ...before, ...drawn.attributes })) {
        if (drawn.attributes[name] !== (PROPERTIES.has(name) ? drawn.node : before)[name]) {
            setAttribute(drawn, name, drawn.attributes[name]);
        }
    }
    patchChildren(drawn, view.children);
    if (!old && view.attributes.made) {
        queueMicrotask(() => drawn.attributes.made(drawn.node));
    }
    return drawn;
}

/** @param {Drawn} parent @param {Child} children */
function patchChildren(parent, children) {
    const wanted = flatten(children, "", new Map()), drawn = parent.children ??= new Map();
    for (const [key, child] of drawn) {
        if (!wanted.has(key)) {
            drawn.delete(key);
            child.node.remove();
        }
    }
    let next = parent.node.firstChild;
    for (const [key, view] of wanted) {
        const child = patch(drawn.get(key), view);
        drawn.set(key, child);
        if (child.node === next) {
            next = next.nextSibling;
        } else {
            parent.node.insertBefore(child.node, next);
        }
    }
}

/** @type {Drawn} */
const body = { node: document.body, attributes: {} };
/** @type {() => Child} */
let viewBody = () => null;
let isDue = false;

/** @param {() => Child} view of the whole body */
export function mount(view) {
    viewBody = view;
    document.body.replaceChildren();
    draw();
}

export function draw() {
    const focused = /** @type {HTMLElement | null} */ (document.activeElement);
    isDue = false;
    patchChildren(body, [viewBody()]);
    if (focused?.isConnected && document.activeElement === document.body) { // it was moved
        focused.focus({ preventScroll: true });
    }
}

/** Soon, and once for all who ask until then. */
export function redraw() {
    isDue = true;
    queueMicrotask(() => isDue && draw());
}

/** @param {string} selector @param {ParentNode} [within] @returns {HTMLElement[]} */
export const all = (selector, within = document) => Array.from(within.querySelectorAll(selector));
