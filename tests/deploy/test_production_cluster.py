# SPDX-License-Identifier: Apache-2.0
"""docker/production/values.yaml in a real Kubernetes: what stops a rollout, and which shipped rules fire. About 15 minutes.

An alert starts every 10 s, and each must be paged. The shipped rules' `for` and ranges are a tenth of the real ones.
"""

import json
import re
import shutil
import time
import unittest

import yaml

from deploying import ROOT, release_build, run
from harness import Failure, exit_on_sigterm, request, wait_for
from test_statefulset import PATIENCE, SLOTS, Cluster, join

SHORTENED_SECONDS = {"m": 6, "h": 360, "d": 8640}


class Production(Cluster):
    def prepare_chart(self):
        self.chart = shutil.copytree(ROOT / "docker/chart", self.state / "chart")
        rules = self.chart / "files/alerts.yml"
        rules.write_text(re.sub(r"\b(\d+)([mhd])\b", lambda m: f"{int(m[1]) * SHORTENED_SECONDS[m[2]]}s", rules.read_text()))
        self.values = yaml.safe_load((ROOT / "docker/production/values.yaml").read_text())
        self.values.update(namePrefix="", image={"tag": "first"})
        self.config = self.values["alertmanager"]["config"]
        self.config["route"].update(group_by=["alertname", "slot"], group_wait="2s", group_interval="10s")
        vmalert = self.values["vmalert"]
        vmalert.update(datasourceURL="http://node:8428", extraArgs=["-evaluationInterval=10s"], minReadySeconds=15)
        vmalert["rules"]["slots.yml"] = {"groups": [{"name": "slots", "rules": [{"alert": "Slot", "expr": SLOTS}]}]}
        self.kubectl("create", "secret", "generic", "receivers", *(
            f"--from-literal={name}=http://node:{self.sink_port}/hook/{name}" for name in ("pager", "chat", "heartbeat")))

    def upgrade(self, *flags):
        run("helm", "upgrade", "--install", "tocsin", self.chart, "--values=-", *flags, text=json.dumps(self.values))

    def notified(self, receiver):
        return {name for message in self.sink.find(peer=receiver) for name in message.names}

    def wait_warning(self, name, **labels):
        wait_for(name, lambda: any(labels.items() <= a["labels"].items() for m in self.sink.find("firing", name, "chat")
                                   for a in m.body["alerts"]), PATIENCE, every=1)
        print(f"{time.strftime('%T')} {name} {labels}", flush=True)

    def healthy_rollout(self):
        self.values["image"]["tag"] = "second"
        self.upgrade()
        self.wait_settled(3)
        self.wait_slots(12)  # the longest `for`
        self.assertEqual(self.notified("chat"), set())

    def restart_vmalert(self):
        """Returns when the new process has been scraped."""
        def latest_start():
            query = "/api/v1/export?match[]=process_start_time_seconds{job=%22vmalert%22}"
            return max(value for line in request("GET", join(self.node, 8428), query).text.splitlines()
                       for value in json.loads(line)["values"] if value and value > 0)  # a stale marker is null or NaN

        before = latest_start()
        self.kubectl("exec", min(self.pod_names("vmalert")), "--", "sh", "-c", "(sleep 1; kill 1) >/dev/null 2>&1 &")
        wait_for("the restart", lambda: latest_start() > before, PATIENCE, every=2)

    def pending_pods_and_restarts(self):
        self.kubectl("cordon", "node")
        self.kubectl("delete", "pod", "alertmanager-1", "alertmanager-2")
        for _ in range(5):
            self.restart_vmalert()
        self.wait_warning("TocsinReplicasMissing", job="alertmanager")
        self.assertEqual([pod["status"]["phase"] for pod in self.pods("alertmanager")], ["Running", "Pending", "Pending"])
        self.kubectl("uncordon", "node")
        self.wait_warning("TocsinReplicaRestarting", job="vmalert")
        self.wait_settled(3)

    def wrong_ca_file(self):
        self.config["receivers"][0]["webhook_configs"][0]["http_config"] = {"tls_config": {"ca_file": "/etc/receivers/typo"}}
        before = self.addresses("alertmanager")
        with self.assertRaisesRegex(Failure, "(?s)typo.*strictFiles: false.*UPGRADE FAILED"):
            self.upgrade("--wait")
        self.assertEqual(self.addresses("alertmanager"), before)

    def wrong_ca_file_without_the_hook(self):
        self.upgrade("--no-hooks")
        wait_for("the first new pod to fail", lambda: any(status["restartCount"] for pod in self.pods("alertmanager")
                 for status in pod["status"].get("initContainerStatuses", [])), PATIENCE, every=2)
        self.kubectl("delete", "pod", "alertmanager-0")
        self.wait_warning("TocsinReplicaDown", instance=join(self.pods("alertmanager")[-1]["status"]["podIP"], 9093))
        self.kubectl("wait", "pod/alertmanager-0", "--for=condition=Ready", f"--timeout={PATIENCE}s")
        self.assertIn("the last valid one", self.kubectl("logs", "alertmanager-0", "--container=choose-config"))
        self.wait_slots(2)

    def test_production_values(self):
        self.require_cluster()
        build = release_build()
        self.start_cluster(is_ipv6=False)
        self.add_images({"first": build, "second": build})
        self.start_surroundings()
        self.prepare_chart()
        self.upgrade()
        self.wait_settled(3)
        wait_for("the first alerts", self.last_slot, PATIENCE, every=1)
        first = self.last_slot() + 1
        for step in (self.healthy_rollout, self.pending_pods_and_restarts, self.wrong_ca_file,
                     self.wrong_ca_file_without_the_hook):
            print(f"{time.strftime('%T')} from slot {self.last_slot()}: {step.__name__}", flush=True)
            with self.subTest(step.__name__):
                step()
        pages = [self.slots()[slot, "firing"] for slot in range(first, self.last_slot())]
        print(f"{len(pages)} alerts, {sum(pages)} pages, {pages.count(0)} lost; warnings: {self.notified('chat')}", flush=True)
        self.assertEqual((set(pages), self.notified("pager"), self.notified("heartbeat")), ({1}, {"Slot"}, {"Watchdog"}))


if __name__ == "__main__":
    exit_on_sigterm()
    unittest.main()
