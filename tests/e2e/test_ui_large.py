# SPDX-License-Identifier: Apache-2.0
"""The pages with 20,000 alerts (or UI_ALERTS), vmalert's with 10,000: time to the first view and to expand all, and memory.

The limits are twice what is promised. Times are the best of up to five visits, and count only what the
page and the server computed, if that is less than what passed. Other tests slow the CPUs, so the times
are only limited in ./check --nightly, which runs this test alone.
"""

import json
import math
import os
import time
import unittest

import browser
import mock_http
from harness import World, alert, wait_for

ALERTS = int(os.environ.get("UI_ALERTS", 20000))
SECONDS_MAX = 2 if os.environ.get("TOCSIN_NIGHTLY") == "1" else math.inf
MIB_MAX, VISITS_MAX = 200, 5
CONFIG = "route: {receiver: team, group_by: [alertname], group_wait: 1h}\nreceivers: [{name: team}]"
DRAWN = "new Promise((go) => requestAnimationFrame(() => setTimeout(go)))"
IN_SIGHT = """[...document.querySelectorAll('.card')]
    .filter((c) => c.getBoundingClientRect().bottom > 0 && c.getBoundingClientRect().top < innerHeight)"""


class Datasource(mock_http.Handler):
    def do_POST(self):
        self.read_body()
        series = [{"metric": {"instance": f"host-{i}", "job": "node", "rack": f"r{i % 9}"}, "value": [time.time(), "1"]}
                  for i in range(100)]
        self.respond(200, json.dumps({"status": "success", "data": {"resultType": "vector", "result": series}}),
                     sends_length=False)


@unittest.skipUnless(browser.is_installed(), "chromium is not installed")
class Large(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.browser = self.enterContext(browser.Browser())

    def timed(self, server, page, act, done):
        def clocks():
            processes = self.browser.call("SystemInfo.getProcessInfo")["processInfo"]
            return time.monotonic(), {"server": server.cpu_seconds(),
                                      **{p["id"]: p["cpuTime"] for p in processes if p["type"] == "renderer"}}
        began, used = clocks()
        act()
        page.wait(done)
        page.evaluate(DRAWN)
        ended, used_now = clocks()
        computed = sum(seconds - used.get(who, 0) for who, seconds in used_now.items())
        print(f"  {ended - began:.2f} s passed, {computed:.2f} s computed")
        return min(ended - began, computed)

    def visit(self, server, path):
        page = self.browser.open("about:blank")
        first = self.timed(server, page, lambda: page.go(f"http://{server.address}{path}"), "document.querySelector('.card')")
        if "Collapse all" in page.text(".bar"):
            page.click("Collapse all")
        return page, first, self.timed(server, page, lambda: page.click("Expand all"), "document.querySelector('.body')")

    def measure(self, server, path, says, last, seconds_max=SECONDS_MAX):
        page, first, expand = self.visit(server, path)
        for _ in range(VISITS_MAX - 1):
            if max(first, expand) >= seconds_max:
                page.close()
                page, *again = self.visit(server, path)
                first, expand = min(first, again[0]), min(expand, again[1])
        page.wait_text(says, ".bar")
        mib = self.browser.page_memory_mib()
        print(f"{says}: first view {first:.2f} s, expand all {expand:.2f} s, {mib:.0f} MiB")
        self.assertLess(max(first, expand), seconds_max)
        self.assertLess(mib, MIB_MAX)
        page.evaluate("scrollTo(0, document.body.scrollHeight / 2)")
        page.wait(IN_SIGHT + ".length > 1")
        page.evaluate("scrollTo(0, document.body.scrollHeight)")
        page.wait(f"{IN_SIGHT}.some((c) => c.innerText.includes('{last}'))")
        self.assertEqual(page.problems(), [])
        page.close()

    def test_alertmanager(self):
        am = self.world.alertmanager("am", CONFIG, cluster=False).start()
        alerts = [{**alert(f"Rule{i // 10}", 3600, (i - ALERTS) / 10 - 100, severity="warning", instance=f"host-{i}", job="node",
                           cluster=f"c{i // 1000}"),
                   "annotations": {"summary": f"host-{i} is slow", "runbook": "http://wiki.example/slow"}} for i in range(ALERTS)]
        last = f"Rule{ALERTS // 10 - 1}"
        for at in range(0, len(alerts), 2000):
            am.post_alerts(alerts[at:at + 2000])
        self.measure(am, "/#/alerts?expand=none", f"{ALERTS:,} alerts in {ALERTS // 10:,} groups", last)
        self.measure(am, "/#/alerts?expand=none&group=cluster&customGrouping", f"{ALERTS:,} alerts in {ALERTS // 1000} groups",
                     f"c{ALERTS // 1000 - 1}")
        self.measure(am, "/#/alerts?expand=none&group=instance&customGrouping", f"{ALERTS:,} alerts in {ALERTS:,} groups", last)

        page = self.browser.open(f"http://{am.address}/#/alerts?group=&customGrouping")
        page.wait_text(f"{ALERTS:,} alerts in 1 group")
        page.evaluate("localStorage.defaultCreator = 'web-on-call'")
        print("acknowledging all, then the history:")
        self.timed(am, page, lambda: page.click("Acknowledge"),
                   "document.querySelector('.card').innerText.includes('Acknowledged by')")
        page.wait_text(f"{ALERTS:,} acknowledged", ".bar")
        self.timed(am, page, lambda: page.click("History", "nav"),
                   "document.querySelector('.event') && document.querySelector('.bars')")
        self.assertEqual(page.problems(), [])

    def test_vmalert(self):
        source = self.enterContext(mock_http.Server(Datasource))
        rules = [{"alert": f"Rule{i}", "expr": f"load > {i}", "annotations": {"summary": "{{ $labels.instance }} is slow"}}
                 for i in range(100)]
        vmalert = self.world.vmalert("vmalert", json.dumps({"groups": [{"name": "all", "interval": "1h", "rules": rules}]}),
                                     "127.0.0.1:%d" % source.server_address[1], [], flags=["-notifier.blackhole",
                                                                                           "-group.maxStartDelay=1ms"]).start()
        wait_for("all alerts", lambda: vmalert.metric("vmalert_alerts_firing") == 10000, seconds=120, every=0.5)
        self.measure(vmalert, "/vmalert/alerts", "10,000 alerts in 100 rules", "Rule99", math.inf)  # no time is promised


if __name__ == "__main__":
    unittest.main()
