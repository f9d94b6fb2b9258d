# SPDX-License-Identifier: Apache-2.0
"""The recipes of docs/guides/scaling.md, from its text. Only addresses, paths and timers are replaced."""

import json
import os
import re
import shlex
import signal
import unittest

import yaml

from guide_text import examples, replaced
from harness import World, holds, request, under_load, wait_for
from listed_series import ListedSeries

PAGE = "scaling.md"
REGIONS, DIVIDING = "One cluster in each region", "Dividing alerts by a label"


class Clusters(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.sink = self.world.sink()
        self.addresses = {"https://hooks.example.org/": self.sink.url("")}
        self.clusters = {}
        self.flags = ["--cluster.gossip-interval=50ms", "--cluster.peer-timeout=2s"]
        self.rules = json.dumps({"groups": [{"name": "all", "interval": f"{max(2, under_load(1)):.0f}s", "rules": [
            {"alert": "Watchdog", "expr": "vector(1)"}, {"alert": "Down", "expr": "down"},
            {"alert": "DatacenterDown", "expr": "dark"}]}]})

    def datasource(self) -> ListedSeries:
        source = self.enterContext(ListedSeries())
        source.results["vector(1)"] = [{}]
        return source

    def cluster(self, name: str, text: str) -> list:
        config = yaml.safe_load(replaced(text, self.addresses | {": 1m": ": 1s"}))
        config["route"] |= {"group_wait": "0s", "group_interval": "1s"}
        self.clusters[name] = [self.world.alertmanager(f"am-{i}.{name}", json.dumps(config), flags=self.flags) for i in range(2)]
        for peer in self.clusters[name]:
            self.addresses |= {f"{peer.name}.example.org:9093": peer.address, f"{peer.name}.example.org:9094": peer.gossip}
        return self.clusters[name]

    def start_in_region(self, process, command: str, region: str) -> None:
        """Adds the command's flags, except for the paths, which the process has."""
        words = shlex.split(replaced(command, {"\\\n": "", "$REGION": region} | self.addresses))
        self.assertEqual(words[0], os.path.basename(process.argv[0]))
        process.argv += [word for word in words[1:] if not word.startswith(("--config.file=", "--storage.path=", "-rule="))]
        process.start()

    def shell(self, heading: str) -> None:
        script = replaced(examples(PAGE, heading, "sh")[0], self.addresses | {"amtool": self.world.program("amtool")})
        code, output = self.world.run("shell", ["bash", "-ec", script])
        self.assertEqual(code, 0, output)

    def wait_heartbeats(self, *names: str) -> None:
        counts = {name: len(self.sink.find(peer=f"heartbeat-{name}")) for name in names}
        for name, count in counts.items():
            self.sink.wait(count + 3, peer=f"heartbeat-{name}")

    def check_only_its_heartbeat_stops(self, dead: str, live: str) -> None:
        self.wait_heartbeats(dead, live)
        for peer in self.clusters[dead]:
            peer.kill()
        self.wait_heartbeats(live)
        before = self.sink.find(peer=f"heartbeat-{dead}")
        self.wait_heartbeats(live)
        self.assertEqual(self.sink.find(peer=f"heartbeat-{dead}"), before)

    def test_regions(self):
        alertmanager, vmalert = examples(PAGE, REGIONS, "sh")
        sources = {region: self.datasource() for region in ("eu", "us")}
        for region, source in sources.items():
            source.results["down"] = [{}]
            self.addresses[f"vm.{region}.example.org:8428"] = source.address
            for peer in self.cluster(region, examples(PAGE, REGIONS, "yaml")[0]):
                peer.introduce(self.clusters["eu"][:1] if region == "us" else [])  # a mistake that the label makes harmless
                self.start_in_region(peer, alertmanager, region)
            for i in range(2):
                self.start_in_region(self.world.vmalert(f"vmalert-{i}.{region}", self.rules, source.address, []), vmalert, region)
        pages = self.sink.wait(2, peer="team")
        self.assertCountEqual([page.body["commonLabels"]["region"] for page in pages], sources)
        self.assertNotEqual(pages[0].group_key, pages[1].group_key)
        for peers in self.clusters.values():
            self.assertCountEqual(peers[0].peer_names(), [peer.name for peer in peers])
        self.check_only_its_heartbeat_stops("eu", "us")
        sources["us"].results.update(down=[], dark=[{}])
        self.sink.wait(1, name="DatacenterDown")
        self.assertEqual(self.sink.wait(1, status="resolved")[0].body["groupLabels"], {"alertname": "Down", "region": "us"})

    def start_divided(self) -> list[dict]:
        """Starts both clusters, and returns the items of the notifier configuration."""
        notifiers, payments = examples(PAGE, DIVIDING, "yaml")
        main = re.sub(r".*# not in the main cluster\n", "", payments).replace("-payments", "-main")
        for name, config in ("payments", payments), ("main", main):
            for peer in self.cluster(name, config):
                peer.introduce(self.clusters[name])
                peer.argv.append(f"--cluster.label={name}")
                peer.start()
        self.source = self.datasource()
        self.vmalert = self.world.vmalert("vmalert", self.rules, self.source.address, [], ["-notifier.config=notifiers.yml"])
        return yaml.safe_load(replaced(notifiers, self.addresses))["static_configs"]

    def send_to(self, *items: dict) -> None:
        self.world.write("notifiers.yml", json.dumps({"static_configs": items}))
        if self.vmalert.popen:
            self.vmalert.popen.send_signal(signal.SIGHUP)
        else:
            self.vmalert.start()

    def paged(self, cluster: str) -> set[str]:
        return {alert["labels"]["case"] for page in self.sink.find(peer=f"team-{cluster}") for alert in page.body["alerts"]}

    def test_every_alert_is_paged_by_one_cluster(self):
        self.send_to(*self.start_divided())
        self.source.results["dark"] = [{"case": "inhibitor", "datacenter": "east"}]
        self.shell("What clusters do not share")
        for peer in self.clusters["main"] + self.clusters["payments"]:
            wait_for("the inhibitor and the silence", lambda: len(peer.alerts()) == 2 and peer.get("/api/v2/silences").json())
        others = ["shop", "Payments", "payments-eu", "prepayments"]
        self.source.results["down"] = [
            {"case": "no team"}, *({"case": team, "team": team} for team in ("payments", *others)),
            *({"case": "muted", "team": team, "severity": "page", "datacenter": datacenter}
              for team in ("payments", "shop") for datacenter in ("east", "west"))]
        expected = {"payments": {"payments"}, "main": {"inhibitor", "no team", *others}}
        wait_for("the pages", lambda: all(self.paged(name) >= cases for name, cases in expected.items()))
        self.check_only_its_heartbeat_stops("payments", "main")
        self.source.results["down"].append({"case": "later"})
        wait_for("a page beside the dead cluster", lambda: "later" in self.paged("main"))
        self.assertEqual({name: self.paged(name) - {"later"} for name in expected}, expected)

    def test_a_team_moves_without_a_resolution(self):
        self.flags.append("--data.retention=2s")  # the silence has to outlast it
        payments, main = self.start_divided()
        undivided = {"targets": main["targets"]}
        self.source.results["down"] = [{"team": "payments"}]
        self.send_to(undivided)
        self.sink.wait(1, peer="team-main")
        self.send_to(payments, undivided)
        self.sink.wait(1, peer="team-payments")
        self.shell("Moving a team to another cluster")
        self.send_to(payments, main)
        wait_for("the alert to expire", lambda: not any(peer.alerts("?filter=team%3Dpayments") for peer in self.clusters["main"]))
        self.wait_heartbeats("main")
        holds("no resolution during the silence", lambda: not self.sink.find("resolved"), 4)
        former = self.clusters["main"][0]
        silence, = former.get("/api/v2/silences").json()
        self.assertEqual(request("DELETE", former.address, f"/api/v2/silence/{silence['id']}").status, 200)
        holds("no resolution, also after the silence", lambda: not self.sink.find("resolved"), 4)


if __name__ == "__main__":
    unittest.main(verbosity=2)
