# SPDX-License-Identifier: Apache-2.0
"""The Helm chart: what is derived from it is current, its values have their effect, and bad ones are rejected."""

import base64
import json
import pathlib
import shutil
import tempfile
import unittest

import yaml

from deploying import ROOT, require, run
from harness import Failure

REQUIRED = ["alertmanager.configSecret=own", "vmalert.datasourceURL=http://source"]


def render(*settings, values=None):
    """The objects by (kind, name)."""
    text = run("helm", "template", "r", "docker/chart", "--values=-", *(f"--set={s}" for s in settings),
               text=json.dumps(values or {}))
    return {(d["kind"], d["metadata"]["name"]): d for d in yaml.safe_load_all(text) if d}


def pod(workload):
    return workload["spec"]["template"]["spec"]


def args(workload):
    return pod(workload)["containers"][0]["args"]


class Chart(unittest.TestCase):
    def setUp(self):
        require("helm")

    def test_derived_files_are_current(self):
        copy = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "docker", copy / "docker")
        (copy / "base").symlink_to(ROOT / "base")
        run(copy / "docker/render.sh")
        run("diff", "--recursive", "--unified", ROOT / "docker", copy / "docker")

    def test_files_stay_text(self):
        rules = "groups: [{name: g, rules: [{alert: A, expr: up, annotations: {a: '{{ $labels.job }}'}}]}]\n"
        config = {"route": {"receiver": "{{ r }}"}}
        objects = render(REQUIRED[1], values={"alertmanager": {"config": config, "files": {"a.tmpl": " {{ . }}\n\n"}},
                                              "vmalert": {"rules": {"a.yml": rules, "b.yaml": yaml.safe_load(rules)}}})
        secret = {name: base64.b64decode(text) for name, text in objects["Secret", "r-alertmanager"]["data"].items()}
        self.assertEqual((yaml.safe_load(secret["alertmanager.yml"]), secret["a.tmpl"]), (config, b" {{ . }}\n\n"))
        files = objects["ConfigMap", "r-vmalert"]["data"]
        self.assertEqual((files["a.yml"], yaml.safe_load(files["b.yaml"])), (rules, yaml.safe_load(rules)))
        self.assertEqual(files["tocsin.yml"], (ROOT / "docker/monitoring/alerts.yml").read_text())

    def test_every_mount_has_its_volume(self):
        for settings in ([], ["alertmanager.gossipKeySecret=k", "alertmanager.persistence.enabled=false",
                              "vmalert.persistence.enabled=true", "monitoring.alerts=false"]):
            workloads = [o for (kind, _), o in render(*REQUIRED, *settings).items() if kind in ("Deployment", "StatefulSet")]
            self.assertEqual(len(workloads), 2)
            for workload in workloads:
                claims = [claim["metadata"] for claim in workload["spec"].get("volumeClaimTemplates", [])]
                self.assertCountEqual([mount["name"] for mount in pod(workload)["containers"][0]["volumeMounts"]],
                                      [volume["name"] for volume in pod(workload)["volumes"] + claims])

    def test_only_label_discovery_gets_a_role(self):
        by_name = render(*REQUIRED, "discovery=names", "alertmanager.replicas=2")
        self.assertNotIn("Role", [kind for kind, _ in by_name])
        self.assertEqual([a for a in args(by_name["Deployment", "r-vmalert"]) if a.startswith("-notifier")],
                         [f"-notifier.url=http://r-alertmanager-{i}.r-alertmanager:9093" for i in range(2)])
        shards = render(*REQUIRED, "discovery=names", "vmalert.shardReplicationFactor=2", "vmalert.replicas=5")
        self.assertIn(("Role", "r-vmalert"), shards)
        self.assertIn("-cluster.membersCount=5", args(shards["StatefulSet", "r-vmalert"]))

    def test_operators_get_their_scrape_objects(self):
        for kind in ("PodMonitor", "VMPodScrape"):
            objects = render(*REQUIRED, f"monitoring.scrape={kind}")
            self.assertEqual(objects[kind, "r-vmalert"]["spec"]["selector"],
                             objects["Deployment", "r-vmalert"]["spec"]["selector"])

    def test_the_pod_spec_can_be_overridden(self):
        objects = render(*REQUIRED, "vmalert.podSpec.serviceAccountName=own", "vmalert.podSecurityContext.runAsUser=null")
        spec = pod(objects["Deployment", "r-vmalert"])
        self.assertEqual((spec["serviceAccountName"], spec["terminationGracePeriodSeconds"]), ("own", 60))
        self.assertEqual(objects["RoleBinding", "r-vmalert"]["subjects"][0]["name"], "own")
        self.assertNotIn("runAsUser", spec["securityContext"])

    def test_bad_values_are_named(self):
        for settings, named in ((REQUIRED[:1], "datasourceURL"), (REQUIRED[1:], "configSecret"),
                                (REQUIRED + ["alertmanager.config=x"], "either"),
                                (REQUIRED + ["vmalert.replica=3"], "replica"),
                                (REQUIRED + ["discovery=dns"], "discovery"),
                                (REQUIRED + ["discovery=null"], "discovery"),
                                (REQUIRED + ["namePrefix=1a"], "namePrefix"),
                                (REQUIRED + ["vmalert.shardReplicationFactor=3"], "exceeds"),
                                (REQUIRED + ["vmalert.rules.a=x"], "'a'|\"a\"")):
            with self.subTest(named), self.assertRaisesRegex(Failure, f"(?s)Error: .*({named})"):
                render(*settings)


if __name__ == "__main__":
    unittest.main()
