# SPDX-License-Identifier: Apache-2.0
"""A bad night in a cluster of three, for the tests of the pages.

    TOCSIN_BIN=build/release/bin python3 tests/e2e/night.py FOLDER     # takes a picture of each view
"""

import itertools
import os
import sys
import time
import unittest

import browser
import history_journal
from harness import World, request, rfc3339, wait_for

CONFIG = """
route:
  receiver: ops
  group_by: [alertname, cluster]
  group_wait: 1s
  group_interval: 5m
  routes:
  - matchers: [team=db]
    receiver: db-chat
    routes:
    - {matchers: [severity=critical], receiver: db-pager, repeat_interval: 1h, labels: {prio: P1}}
  - {matchers: [team=web], receiver: web-chat}
  - {matchers: [team=storage], receiver: Storage (24x7)}
  - {matchers: ['team=~"batch|data"'], receiver: ops, mute_time_intervals: [change-freeze]}
  - {matchers: [severity=critical], receiver: ops}
receivers:
- {name: ops, webhook_configs: [{url: 'HOOKops'}]}
- {name: db-chat, webhook_configs: [{url: 'HOOKdb-chat'}]}
- name: db-pager
  discord_configs:
  - webhook_url: HOOKdb-pager
    title: '[{{ .Status | toUpper }}] {{ .CommonAnnotations.summary }}'
    message: "{{ range .Alerts }}{{ .Labels.instance }} in {{ .Labels.cluster }}\\n{{ end }}"
- {name: web-chat, webhook_configs: [{url: 'HOOKweb-chat'}]}
- {name: Storage (24x7), webhook_configs: [{url: 'HOOKstorage'}]}
inhibit_rules:
- {source_matchers: [alertname=PostgresDown], target_matchers: [alertname=ReplicationLag], equal: [cluster]}
time_intervals:
- {name: change-freeze, time_intervals: [{weekdays: ['sunday:saturday']}]}
"""


def firing(name, severity, team, cluster, minutes, instances, summary, **annotations):
    return [{"labels": {"alertname": name, "severity": severity, "team": team, "cluster": cluster, "instance": instance},
             "annotations": {"summary": summary.format(instance), **annotations}, "generatorURL": "http://metrics.example/graph",
             "startsAt": rfc3339(-60 * minutes * (1 - i / 16)), "endsAt": rfc3339(7200)} for i, instance in enumerate(instances)]


def hosts(prefix, count):
    return [f"{prefix}-{i}" for i in range(count)]


ALERTS = [
    *firing("CertificateExpiry", "info", "web", "eu-west-1", 7300, hosts("edge", 4), "Certificate ends in 20 days"),
    *firing("HighCPU", "warning", "web", "eu-west-1", 123, hosts("web", 11), "CPU above 90 % for 15 minutes"),
    *firing("ErrorBudgetBurn", "critical", "web", "eu-west-1", 6, ["checkout"], "Checkout fails for one request in eight"),
    *firing("PostgresDown", "critical", "db", "us-east-1", 74, hosts("pg", 3), "PostgreSQL does not answer",
            description="The exporter has not been able to connect for five minutes. Orders cannot be written.",
            runbook_url="http://wiki.example/postgres", dashboard="http://graphs.example/postgres"),
    *firing("DiskFilling", "warning", "storage", "us-east-1", 41, hosts("nas", 2), "Disk of {} is full in four hours"),
    *firing("ReplicationLag", "warning", "db", "us-east-1", 70, hosts("replica", 6), "Replica is ten minutes behind"),
    *firing("NodeRebooting", "warning", "platform", "ap-south-1", 18, hosts("node", 9), "Node is rebooting"),
    *firing("JobLate", "info", "batch", "eu-west-1", 200, hosts("export", 3), "Nightly export is late"),
]
LONELY = firing("BackupMissing", "warning", "db", "ap-south-1", 12, ["vault-0"], "No backup since yesterday")


def silence(am, comment, by="ann", starts_in=0, **labels):
    return request("POST", am.address, am.prefix + "/api/v2/silences", {
        "matchers": [{"name": name, "value": value, "isRegex": False} for name, value in labels.items()],
        "startsAt": rfc3339(starts_in), "endsAt": rfc3339(starts_in + 9000),
        "createdBy": by, "comment": comment}).json()["silenceID"]


class Night:
    """Storage's receiver fails, and one sender does not know of the last member, which gets no replicas."""

    def __init__(self, world, size):
        self.sink = world.sink()
        self.sink.answers["/hook/storage"] = 503
        self.members = []
        # On a slow machine, the failing pager would add a built-in alert to the cards after five minutes.
        flags = ["--web.enable-receiver-tests", "--no-built-in-alerts", "--cluster.settle-timeout=1s",
                 "--cluster.probe-interval=20s", "--cluster.probe-timeout=10s", "--no-cluster.replicate-alerts"]
        for i in range(size):
            self.members.append(world.alertmanager(f"am-{i + 1}", CONFIG.replace("HOOK", self.sink.url("")), peers=self.members,
                                                   cluster=size > 1, prefix="/am", flags=flags).start())
        self.am = self.members[0]
        self.url = f"http://{self.am.address}/am/"
        wait_for("the cluster", lambda: size == 1 or all(m.is_settled(size) for m in self.members))
        self.silence = silence(self.am, "Kernel upgrade, rack 12", cluster="ap-south-1", team="platform")
        wait_for("the silence to spread", lambda: all(m.get("/api/v2/silences").json() for m in self.members))
        for member in self.members:
            member.post_alerts(ALERTS + (LONELY if member.name != "am-3" else []))
        wait_for("messages", lambda: len(self.sink.messages) >= 5 and self.sink.tried("/hook/storage"))

    def tour(self, page):
        """Brings each view on the screen, and yields its name."""
        def go(address, text):
            page.go(self.url + address)
            page.wait_text(text)

        go("#/alerts", "failing since")
        page.wait("document.querySelector('.strip i')")
        page.click("Comment…", ".card", having="CPU above")
        page.fill("#creator", "web-on-call")
        page.fill("#comment", "Scaling out the web pool")
        yield "acknowledging"
        page.click("Acknowledge", "dialog")
        page.wait_text("Acknowledged by web-on-call")
        page.click("×", ".notices")
        page.click("PostgreSQL")
        yield "alerts"
        page.click("Silence", ".card")
        page.wait_text("3 alerts will be silenced", "dialog")
        yield "silencing"
        page.press("Escape")
        page.click("Why")
        page.wait_text("[FIRING]")
        yield "why"
        go("#/alerts?silenced=true&inhibited=true&muted=true&severity=warning", "Inhibited")
        page.click("Disk of")
        page.fill("#alerts-filter", "team=")
        page.wait_text("team=storage", ".offers")
        yield "suppressed"
        cpu = self.am.alerts("?filter=alertname%3DHighCPU")[0]
        for name, address, text in [
            ("history", "#/history", "Not delivered"), ("noisiest", "#/history?view=noisiest", "Noisiest receivers"),
            ("alert", "#/alerts/" + cpu["fingerprint"], "still firing"),
            ("acknowledged", "#/alerts?expand=all&filter={alertname=~\"HighCPU|DiskFilling\"}", "Undo"),
            ("routes", "#/routes?filter={team=db,severity=critical,alertname=Test}", "Routed to"),
            ("peers", "#/peers", "Version"),
            ("silences", "#/silences", "Kernel"), ("silence", "#/silences/" + self.silence, "Affected alerts"),
            ("status", "#/status", "Version Information"), ("settings", "#/settings", "Time zone"),
            ("nothing", "#/alerts?search=zebra", "No firing alert matches"), ("nowhere", "#/nowhere", "no such page"),
        ]:
            go(address, text)
            yield name
        request("DELETE", self.am.address, "/am/api/v2/acknowledgement/" + cpu["acknowledgement"]["id"])
        page.click("Keys", "footer")
        yield "keys"
        go("#/silences/new", "Matchers")
        page.click("Calendar")
        page.click("Create silence")
        yield "form"


@unittest.skipUnless(browser.is_installed(), "chromium is not installed")
class PageTest(unittest.TestCase):
    """A world, a browser, and for each test a page on which nothing may be thrown."""
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.world = World()
        cls.addClassCleanup(cls.world.close)
        cls.addClassCleanup(cls.world.stop_all)
        cls.browser = cls.enterClassContext(browser.Browser())

    def setUp(self):
        self.page = self.browser.open("about:blank")
        self.addCleanup(self.page.close)

    def tearDown(self):
        self.assertEqual(self.page.problems(), [])


def add_past(night):
    """Gives the history a past: incidents that have resolved are copied to earlier hours in the first peer's journal."""
    am, began = night.am, time.time_ns()
    incidents = [*firing("QueueBacklog", "critical", "web", "us-east-1", 1, hosts("worker", 2), "Order queue is backing up",
                         description="More than 10,000 orders are waiting.", runbook_url="http://wiki.example/queue"),
                 *firing("HighCPU", "warning", "web", "eu-west-1", 1, ["web-11"], "CPU above 90 % for 15 minutes")]
    am.post_alerts(incidents)
    night.sink.wait(1, name="QueueBacklog")
    time.sleep(1)  # the notification lies well within the episode
    am.post_alerts([{**a, "endsAt": rfc3339()} for a in incidents])
    am.get("/api/v2/history?limit=1")  # makes the history write its queue
    events = [e for e in history_journal.read(am)
              if e.time > began and e.kind in (history_journal.FIRING, history_journal.DELIVERED)]
    am.stop()
    history_journal.write(am, [e.moved(lambda at, by=int(hours * 3600e9): began - by + (at - began) * 200)
                               for hours in (2.2, 6.1, 6.5, 7.4, 8.3, 15.6, 21) for e in events])
    am.start()
    wait_for("the cluster", lambda: am.is_settled(len(night.members)))


def tour_of_the_past(night, page):
    page.go(night.url + "#/alerts?filter={alertname=QueueBacklog}")
    page.wait_text("Recently resolved")
    yield "old-link"
    page.click("QueueBacklog", ".recent")
    page.wait_text("Delivered to")
    yield "resolved"
    page.go(night.url + "#/history?from=12h&to=1h")
    page.wait_text("Delivered to")
    yield "past"


def take_pictures(folder):
    with World() as world, browser.Browser() as chromium:
        night = Night(world, 3)
        add_past(night)
        page = chromium.open(night.url)
        page.wait("document.querySelector('nav') && !localStorage.setItem('defaultCreator', 'web-on-call')")
        for name in itertools.chain(night.tour(page), tour_of_the_past(night, page)):
            for width, size in (("narrow", browser.NARROW), ("wide", browser.WIDE)):
                for colours in ("dark", "light"):
                    page.look(size, colours)
                    page.screenshot(os.path.join(folder, f"{name}-{width}-{colours}.png"))


if __name__ == "__main__":
    take_pictures(sys.argv[1])
