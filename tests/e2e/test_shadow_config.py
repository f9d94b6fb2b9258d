# SPDX-License-Identifier: Apache-2.0
"""The shadow finds each edit of its source's configuration, and none in an identical file."""

import os
import unittest

from harness import ALERTMANAGER_PACKAGED, World, alert, request, wait_for

CONFIG = """\
global: {slack_api_url: 'URL', smtp_smarthost: 'ADDRESS', smtp_from: am@example.org}
route:
  receiver: default
  group_by: [alertname]
  group_wait: 1h
  group_interval: 2h
  repeat_interval: 3h
  routes:
  - {matchers: [team=db], receiver: db, mute_time_intervals: [holiday]}
  - {matchers: ['team=~"web|shop"'], receiver: web}
time_intervals: [{name: holiday, time_intervals: [{months: [may], days_of_month: ['1'], location: Europe/Berlin}]}]
inhibit_rules: [{source_matchers: [alertname=Down], target_matchers: [alertname=Slow], equal: [team]}]
receivers:
- name: default
- name: db
  pagerduty_configs: [{routing_key: key, url: 'URL'}]
  slack_configs: [{channel: '#db', send_resolved: true}]
- name: web
  email_configs: [{to: web@example.org}]
  webhook_configs: [{url: 'URL'}]
"""

# The old text, the new one, and what the report says. The web team has had no alert.
EDITS = [
    ("team=db", "team=database", "database"),
    ("web|shop", "web", 'team=~"web"'),
    ("receiver: web}", "receiver: web, continue: true}", "continuing"),
    (", equal: [team]", "", "inhibits"),
    ("key, url", "key, severity: info, url", "severity"),
    ("alertname=Slow", "alertname=Sloow", "inhibit"),
    ("  pagerduty_configs:", "# pagerduty_configs:", "pagerduty"),
    ("  webhook_configs:", "# webhook_configs:", "webhook"),
    ("[may]", "[june]", "newly muted"),
    (", mute_time_intervals: [holiday]", "", "no longer muted"),
    ("[alertname]", "[alertname, team]", "group_by"),
    ("1h", "61m", "group_wait"),
    ("2h", "121m", "group_interval"),
    ("3h", "181m", "repeat_interval"),
    ("send_resolved: true", "send_resolved: false", "send_resolved"),
    ("#db", "#random", "channel"),
    ("web@example.org", "wbe@example.org", "email"),
]


class Edits(unittest.TestCase):
    def check(self, packaged):
        def report_of(text):
            world.write("shadow.yml", text)
            self.assertEqual(request("POST", shadow.address, "/-/reload").status, 200)
            return wait_for("the comparison", lambda: "next poll" not in (r := shadow.get("/api/v2/shadow")).text and r.json())

        world = self.enterContext(World())
        sink = world.sink()
        config = CONFIG.replace("URL", sink.url("source")).replace("ADDRESS", sink.address)
        source = world.alertmanager("source", config, packaged=packaged, cluster=False).start()
        source.post_alerts([alert(name, 3600, team="db") for name in ("Down", "Slow")])
        flags = [f"--shadow.of=http://{source.address}", "--shadow.poll-interval=100ms"]
        shadow = world.alertmanager("shadow", config, flags=flags).start()
        for old, new, expected in EDITS:
            with self.subTest(old):
                report = report_of(config.replace(old, new))
                self.assertEqual(report["verdict"], "different")
                self.assertIn(expected, str([d["shadow"] for d in report["differences"] if d["kind"] == "configuration"]))
        self.assertEqual(report_of(config.replace("key, url", "key, severity: error, url"))["differences"], [])
        report = report_of(config)
        self.assertEqual(report["differences"], [])
        self.assertRegex(str(report["unseen"]), "masks these settings.*routing_key")
        world.stop_all()

    def test_beside_tocsin(self):
        self.check(packaged=False)

    @unittest.skipUnless(os.path.exists(ALERTMANAGER_PACKAGED), "prometheus-alertmanager is not installed")
    def test_beside_upstream(self):
        self.check(packaged=True)


if __name__ == "__main__":
    unittest.main()
