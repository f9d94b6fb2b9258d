// SPDX-License-Identifier: Apache-2.0
// The page: which one the server was asked for, and the navigation.
import * as api from "./api.js";
import { draw, h, mount } from "./dom.js";
import { frame } from "./frame.js";
import { AlertPage, AlertsPage } from "./page_alerts.js";
import { GroupsPage } from "./page_groups.js";
import { NotifiersPage } from "./page_notifiers.js";
import { RulePage } from "./page_rule.js";
import { WelcomePage } from "./page_welcome.js";
import { empty, linkOut, verdict } from "./pieces.js";

/** @import { Child } from "./dom.js" */
/** @typedef {{ title: string, load: () => Promise<void>, view: () => Child, onShown?: () => void }} Page */

/** @type {{ [name: string]: new (params: URLSearchParams) => Page }} */
const PAGES = { welcome: WelcomePage, groups: GroupsPage, alerts: AlertsPage, alert: AlertPage, rule: RulePage,
    notifiers: NotifiersPage };
const SECTIONS = [["groups", "Groups"], ["alerts", "Alerts"], ["notifiers", "Notifiers"]];

const page = new PAGES[api.page](new URLSearchParams(window.location.search));
/** @type {() => Child} */
let viewContent = () => h("p.soft", null, "Loading…");

document.title = page.title ? "vmalert - " + page.title : "vmalert";
mount(() => frame({
    brand: "vmalert", home: api.link("") || "./", keys: [],
    sections: SECTIONS.map(([path, title]) => ({ title, href: api.link(path), isCurrent: path === api.page })),
    footer: linkOut("https://docs.victoriametrics.com/victoriametrics/vmalert/", "Documentation"),
}, [api.reloadError && verdict("critical", "The configuration failed to reload", "The one before it stays in force.",
    h("code.prose", null, api.reloadError)),
    api.skippedFiles && verdict("critical", "Invalid rule files were skipped",
        "Their last loaded versions, if any, stay active. All other files are loaded.",
        ...api.skippedFiles.split("\n").map(line => h("code.prose", null, line))),
    api.warnings.length > 0 && verdict("warning", "This is not all", ...api.warnings),
    viewContent()]));
try {
    await page.load();
    viewContent = () => page.view();
} catch (problem) {
    viewContent = () => [h("h1.spoken", null, page.title), empty("warning", "This cannot be shown", problem.message)];
}
draw();
page.onShown?.();
window.addEventListener("hashchange", () => page.onShown?.());
