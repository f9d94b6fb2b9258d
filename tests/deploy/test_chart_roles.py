# SPDX-License-Identifier: Apache-2.0
"""A running installation of the chart turns passwords, roles and open probes on, and loses no page."""

import json
import unittest

from deploying import release_build, run
from harness import Failure, exit_on_sigterm, request, wait_for
from roles import login, silence, web_config
from test_statefulset import PATIENCE, Cluster, values


def access(responder):
    return {"grants": [{"role": "sender", "logins": ["vmalert"]}, {"role": "responder", "logins": [responder]}]}


class ChartRoles(Cluster):
    def upgrade(self, given):
        run("helm", "upgrade", "--install", "tocsin", "docker/chart", "--values=-", "--set=image.tag=new", text=json.dumps(given))
        for workload in ("statefulset/alertmanager", "deployment/vmalert"):
            self.kubectl("rollout", "status", workload, f"--timeout={PATIENCE}s")

    def silencing(self, name):
        return [request("POST", address, "/api/v2/silences", silence(("a", "=", "b")), login(name)).status
                for address in self.addresses("alertmanager")]

    def test_roles_are_turned_on_and_edited(self):
        self.require_cluster()
        build = release_build()
        self.start_cluster(is_ipv6=False)
        self.add_images({"new": build})
        self.start_surroundings()
        given = values(self.sink_port)
        given["vmalert"]["extraArgs"] += ["-notifier.basicAuth.username=vmalert", "-notifier.basicAuth.password=secret"]
        self.upgrade(given)
        wait_for("the first alerts", self.last_slot, PATIENCE, every=1)
        first = self.last_slot() + 1

        given["alertmanager"] |= {"files": {"web.yml": web_config("vmalert", "ana", "bob")}, "access": access("ana"),
                                  "extraArgs": ["--web.config.file=/etc/alertmanager/web.yml"], "openProbes": True}
        self.upgrade(given)
        self.assertEqual((self.silencing("ana"), self.silencing("bob")), ([200, 200], [403, 403]))
        pods = {pod["metadata"]["uid"] for pod in self.pods("alertmanager")}

        given["alertmanager"]["access"] = access("typo")
        self.assertRaises(Failure, self.upgrade, given)
        given["alertmanager"]["access"] = access("bob")
        self.upgrade(given)
        wait_for("the edited roles", lambda: self.silencing("bob") == [200, 200], PATIENCE, every=2)
        self.assertEqual({pod["metadata"]["uid"] for pod in self.pods("alertmanager")}, pods)

        self.wait_slots(1)
        counts = self.slots()
        print(f"{self.last_slot() - first} alerts", flush=True)
        self.assertEqual({counts[slot, "firing"] for slot in range(first, self.last_slot())}, {1})


if __name__ == "__main__":
    exit_on_sigterm()
    unittest.main()
