# SPDX-License-Identifier: Apache-2.0
"""Alertmanager's page while things change: alerts come and go, the server leaves, a login ends, weeks pass."""

import contextlib
import http.client
import os
import unittest

import mock_http
from harness import alert, request, rfc3339, wait_for
from night import PageTest

CONFIG = "route: {receiver: team, group_by: [alertname], group_wait: 1h}\nreceivers: [{name: team}]"


class Gate(mock_http.Server):
    """A login in front of a server. It notes who waits for changes."""

    def __init__(self, behind):
        self.is_open, self.waiting = True, []
        gate = self

        class Handler(mock_http.Handler):
            def do_GET(self):
                if not gate.is_open:
                    self.respond(302, headers={"Location": "/login"}, sends_length=False)
                    return
                waiting = gate.waiting if "/changes" in self.path else []
                with contextlib.suppress(OSError, http.client.HTTPException):
                    waiting.append(self)
                    reply = request("GET", behind, self.path, timeout=60)
                    waiting.remove(self)
                    self.respond(reply.status, reply.body, {"Content-Type": reply.headers["Content-Type"]}, sends_length=False)

        super().__init__(Handler, backlog=64)
        self.url += "/"


class Live(PageTest):
    def setUp(self):
        super().setUp()
        self.am = self.world.alertmanager(self.id(), CONFIG, cluster=False, flags=["--web.get-concurrency=1"]).start()
        self.url = f"http://{self.am.address}/"

    def test_a_shadow_says_so_and_shows_its_report(self):
        self.am.post_alerts([alert("Down")])
        shadow = self.world.alertmanager("shadow", CONFIG.replace("team", "other"),
                                         flags=["--shadow.of=" + self.url, "--shadow.poll-interval=100ms"]).start()
        wait_for("a difference", lambda: shadow.get("/api/v2/shadow").json()["differences"])
        self.page.go(f"http://{shadow.address}/")
        self.page.click("See the differences")
        self.page.wait_text('{alertname="Down"}')
        self.page.wait_text("This is a shadow")

    def test_nothing_closes_and_nothing_jumps(self):
        page = self.page
        page.go(self.url)
        page.wait_text("Nothing is firing")
        page.wait_text("No firing alert for")
        self.page.check_barriers()
        self.am.post_alerts([alert(f"Old{i:03}", starts_in=i - 999, severity="warning") for i in range(200)])
        page.click("Old030")
        where = "((e) => [e.innerText, e.ariaExpanded, Math.round(e.getBoundingClientRect().top)])(document.activeElement)"
        before = page.evaluate(where)
        self.am.post_alerts([alert(f"New{i}", severity="critical") for i in range(300)])
        page.wait_text("500 alerts")
        self.assertEqual(page.evaluate(where), before)
        page.press("/", "o", "l", "d")
        page.wait_text("200 alerts")
        page.evaluate("document.querySelector('.opener[aria-expanded=true]').focus({preventScroll: true})")
        self.assertEqual(page.evaluate(where), before)

    def test_the_list_holds_still_under_the_pointer(self):
        page = self.page
        names = "[...document.querySelectorAll('.opener')].map((e) => e.innerText).join()"
        first = alert("First", 3600, -9, severity="warning")
        self.am.post_alerts([first, alert("Jam", 3600, severity="warning", host="printer"),
                             alert("Last", 3600, severity="info")])
        page.go(self.url + "#/alerts?expand=none")
        page.wait_text("3 alerts")
        page.evaluate("localStorage.defaultCreator = 'ann'")
        x, y = page.evaluate("""[document.querySelectorAll('[data-key=a]')[1].getBoundingClientRect()]
            .map((r) => [r.x + 9, r.y + 9])[0]""")

        def mouse(kind, **more):
            page.call("Input.dispatchMouseEvent", {"type": kind, "x": x, "y": y, "button": "left", "clickCount": 1, **more})

        def after(alerts, order):
            mouse("mouseMoved", button="none")
            self.am.post_alerts(alerts)
            page.wait(f"{names} === '{order}'")

        after([alert("Urgent", 3600, severity="critical")], "First,Jam,Urgent,Last")
        after([{**first, "endsAt": rfc3339()}], "Jam,Urgent,Last")
        mouse("mousePressed")
        mouse("mouseReleased")
        page.wait("/1 alert acknowledged until .*Jam · printer/s.test(document.querySelector('.notices').innerText)")
        page.wait_text("Acknowledged by ann")
        self.assertEqual(page.evaluate(names), "Jam,Urgent,Last")
        mouse("mouseMoved", button="none", y=1)
        page.wait(f"{names} === 'Urgent,Jam,Last'")

    def test_a_tap_on_a_card_that_has_just_arrived_is_ignored(self):
        page = self.page
        self.am.post_alerts([alert("Jam", 3600, severity="warning")])
        page.go(self.url)
        page.wait_text("Jam")
        page.evaluate("""localStorage.defaultCreator = 'ann';
            new MutationObserver((_, watch) => document.querySelector('.card').textContent.includes('Urgent') && (
                watch.disconnect(), document.querySelector('[data-key=a]').dispatchEvent(new MouseEvent('click', { detail: 1 })))
            ).observe(document.body, { subtree: true, childList: true })""")
        self.am.post_alerts([alert("Urgent", 3600, severity="critical")])
        page.wait_text("nothing was acknowledged", ".notices")
        self.assertEqual(self.am.get("/api/v2/acknowledgements").json(), [])

    def test_the_old_list_stays_while_the_server_is_down(self):
        page = self.page
        self.am.post_alerts([alert("Down")])
        page.call("Page.addScriptToEvaluateOnNewDocument", {"source": "delete window.SharedWorker"})  # as on some phones
        page.go(self.url)
        page.wait_text("Down")
        self.am.stop()
        page.wait("/is unreachable.\\s+What you see is .* old/.test(document.querySelector('.banner').innerText)")
        self.assertIn("alertname=Down", page.text())
        self.page.check_barriers()
        self.am.start().post_alerts([alert("Back")])
        page.wait_text("Back")
        page.wait("!document.querySelector('.banner')")
        self.assertIn("alertname=Down", page.text())

    def test_pages_share_one_request_and_notice_the_end_of_a_login(self):
        gate = self.enterContext(Gate(self.am.address))
        self.page.go(gate.url)
        self.page.wait_text("Nothing is firing")
        page = self.browser.open(gate.url + "#/alerts?search=down")
        self.addCleanup(page.close)
        page.wait_text("Nothing is firing")
        self.am.post_alerts([alert("Down")])
        page.wait_text("1 alert")
        self.assertEqual(wait_for("a request for changes", lambda: len(gate.waiting)), 1)
        self.assertEqual(self.am.get("/api/v2/alerts").status, 200)  # the only slot is free
        gate.is_open = False
        self.am.post_alerts([alert("Down", host="b")])
        page.wait_text("Your login has expired", ".banner")
        page.wait("window.back = document.querySelector('.banner button')")
        gate.is_open = True
        page.evaluate("back.click()")
        page.wait("!window.back && location.hash.includes('search=down')")
        page.wait_text("2 alerts")

    def test_memory_stays_while_all_cards_change(self):
        page = self.page
        self.am.post_alerts([alert(f"A{i}", ends_in=3600, half=str(i % 2)) for i in range(12)])
        page.go(self.url)
        page.wait_text("12 alerts")

        def after_changes(count):
            for _ in range(count // 10):
                page.evaluate("""(async () => { for (let i = 0; i < 10; i++) {
                    history.replaceState(null, "", `#/alerts?expand=all&filter={half=${i % 2}}`);
                    dispatchEvent(new Event("hashchange"));
                    do { await new Promise((go) => setTimeout(go, 2)); }
                    while (!document.querySelector(".body")?.textContent.includes(`half=${i % 2}`));
                } await new Promise((go) => requestAnimationFrame(() => requestAnimationFrame(go))); })()""")
            page.call("HeapProfiler.collectGarbage")
            return page.call("Memory.getDOMCounters")["nodes"], page.call("Runtime.getHeapUsage")["usedSize"]

        nodes, heap = after_changes(20)
        nodes_later, heap_later = after_changes(600 if os.environ.get("TOCSIN_NIGHTLY") == "1" else 60)
        print(f"nodes {nodes} → {nodes_later}, heap {heap >> 10} → {heap_later >> 10} KiB")
        self.assertLess(nodes_later, 2 * nodes)
        self.assertLess(heap_later, heap + (1 << 20))


if __name__ == "__main__":
    unittest.main()
