# SPDX-License-Identifier: Apache-2.0
"""What docker/ and the manual give the programs is what they take: arguments, configurations, rules, metrics."""
import glob
import json
import os
import re
import subprocess
import unittest

import yaml

from harness import Process, World, free_port, request, wait_for
from kubernetes_api import Api

DOCKER = os.path.join(os.path.dirname(__file__), "..", "..", "docker")


def documents(path):
    with open(os.path.join(DOCKER, path), encoding="utf-8") as f:
        return [d for d in yaml.safe_load_all(f) if d]


def containers():
    """(where it stands, image, arguments) of each container that runs one of our programs."""
    for name, service in documents("compose.yml")[0]["services"].items():
        yield name, service["image"], service["command"]
    for path in glob.glob(os.path.join(DOCKER, "kubernetes", "*.yaml")):
        for document in documents(path):
            pod = document.get("spec", {}).get("template", {}).get("spec", {})
            for container in pod.get("containers", []):
                env = {e["name"]: e.get("value", "127.0.0.1") for e in container["env"]}
                yield path, container["image"], [
                    re.sub(r"\$\((\w+)\)", lambda m, env=env: env[m[1]], a) for a in container["args"]]


class Deployment(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())

    def start_and_stop(self, program, arguments):
        """As it is, but for addresses and paths: those of the machine that the test runs on."""
        web = f"127.0.0.1:{free_port()}"
        flags = {"alertmanager": {
            "--web.listen-address": web,
            "--cluster.listen-address": f"[127.0.0.1]:{free_port()}",
            "--storage.path": os.path.join(self.world.folder, web),
            "--config.file": os.path.join(DOCKER, "compose", "alertmanager.yml"),
        }, "vmalert": {
            "-httpListenAddr": web,
            "-storageDataPath": os.path.join(self.world.folder, web),
            "-rule": os.path.join(DOCKER, "monitoring", "alerts.yml"),
        }}[program]
        given = []
        for argument in arguments:
            name, equals, value = argument.partition("=")
            if name == "--cluster.peer" and not value.startswith("k8s+"):
                value = f"127.0.0.1:{free_port()}"  # nobody is there, as at the first start
            if name not in flags:
                given.append(name + equals + re.sub(r"http://[^,]+", "http://127.0.0.1:1", value))
        argv = [self.world.program(program), *given, *(f"{k}={v}" for k, v in flags.items())]
        process = Api(self.world).admit(Process(self.world, web, argv, ours=True)).start()
        path = {"alertmanager": "/-/ready", "vmalert": "/health"}[program]
        wait_for(" ".join(arguments), lambda: request("GET", web, path).status == 200, alive=[process])
        process.stop()

    def test_arguments_are_accepted(self):
        seen = set()
        for where, image, arguments in containers():
            program = image.partition("tocsin/")[2].partition(":")[0]
            if program and (program, *arguments) not in seen:
                seen.add((program, *arguments))
                with self.subTest(where):
                    self.start_and_stop(program, arguments)
        self.assertEqual(len(seen), 4)

    def test_configurations_are_accepted(self):
        files = [os.path.join(DOCKER, f) for f in
                 ("alertmanager.yml", "compose/alertmanager.yml", "kubernetes/config/alertmanager.yml")]
        subprocess.run([self.world.program("amtool"), "check-config", *files], check=True, stdout=subprocess.DEVNULL)
        rules = [os.path.join(DOCKER, f) for f in ("compose/rules.yml", "kubernetes/config/rules.yml")]
        subprocess.run([self.world.program("vmalert"), "-dryRun", *(f"-rule={r}" for r in rules)], check=True,
                       stderr=subprocess.DEVNULL)

    def test_alerts_about_the_programs(self):
        subprocess.run([self.world.program("vmalert-tool"), "unittest",
                        "--files=" + os.path.join(DOCKER, "monitoring", "alerts_test.yml")],
                       check=True, stdout=subprocess.DEVNULL)

    def test_queries_of_the_dashboard(self):
        with open(os.path.join(DOCKER, "monitoring", "dashboard.json"), encoding="utf-8") as f:
            panels = json.load(f)["panels"]
        queries = [t["expr"] for p in panels for t in p.get("targets", [])]
        rules = self.world.write("queries.yml", yaml.safe_dump({"groups": [{"name": "dashboard", "rules": [
            {"record": f"query:{i}", "expr": q} for i, q in enumerate(queries)]}]}))
        subprocess.run([self.world.program("vmalert"), "-dryRun", "-rule=" + rules], check=True,
                       stderr=subprocess.DEVNULL)


if __name__ == "__main__":
    unittest.main()
