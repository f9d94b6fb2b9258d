# SPDX-License-Identifier: Apache-2.0
"""The Helm chart in a real Kubernetes: an alert starts every 10 s while pods and the control plane are disturbed.

Each alert must be notified once as firing and once as resolved. It takes about 20 minutes for an address family.
The test process enters the cluster's network namespace for good, so each family needs a process of its own.
"""

import base64
import collections
import ctypes
import json
import os
import pathlib
import re
import socket
import time
import unittest
import urllib.parse

from deploying import BUILD, LAST_RELEASE, ROOT, build_images, release_build, require, run
from harness import VICTORIA_METRICS, Failure, Process, World, alert, exit_on_sigterm, holds, metrics, request, wait_for

CLONE_NEWNET = 0x40000000
SLOT_SECONDS, SLOTS_FIRING = 10, 12
OUTAGE_SECONDS = 120
PATIENCE = 300
MANUAL = (ROOT / "docs/guides/kubernetes.md").read_text()

# One series for each of the last slots of time.
SLOTS = 'count_values("slot", union(%s))' % ", ".join(
    f'label_set(floor(time() / {SLOT_SECONDS}) - {i}, "k", "{i}")' for i in range(SLOTS_FIRING))

IMAGES = {"alertmanager": {"alertmanager": "/bin/alertmanager", "amtool": "/bin/amtool"},
          "vmalert": {"vmalert": "/vmalert-prod"}}


def join(host, port):
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def values(sink_port):
    def receiver(name):
        return {"name": name, "webhook_configs": [{"url": f"http://node:{sink_port}/hook/{name}"}]}

    return {
        "namePrefix": "",
        "alertmanager": {
            "replicas": 2, "minReadySeconds": 15, "gossipKeySecret": "gossip", "resources": {"limits": {"memory": "128Mi"}},
            "config": {
                "route": {"receiver": "own", "group_by": ["alertname", "slot"], "group_wait": "2s", "group_interval": "10s",
                          "routes": [{"receiver": "slots", "matchers": ["alertname=Slot"]},
                                     {"receiver": "nobody", "matchers": ["alertname=Storm"]}]},
                "receivers": [receiver("own"), receiver("slots"), {"name": "nobody"}]}},
        "vmalert": {
            "datasourceURL": "http://node:8428", "minReadySeconds": 15, "extraArgs": ["-evaluationInterval=10s"],
            "rules": {"slots.yml": {"groups": [{"name": "slots", "rules": [{"alert": "Slot", "expr": SLOTS}]}]}}},
    }


class Cluster(unittest.TestCase):
    # ---- the cluster ----

    def cluster(self, *words):
        run(ROOT / "tests/deploy/cluster.sh", self.state, *words)

    def kubectl(self, *words, text=None):
        return run("kubectl", *words, text=text)

    def require_cluster(self):
        require("etcd", "coredns", "kubeadm", "kubelet", "helm", "containerd", "runc", "iptables", "busybox", root=True)
        if not os.path.exists("/sys/fs/cgroup/memory"):
            self.skipTest("needs cgroup v1")

    def start_cluster(self, is_ipv6):
        self.world = self.enterContext(World())
        self.state = pathlib.Path(self.world.folder) / "cluster"
        os.environ.update(KUBECONFIG=f"{self.state}/admin.conf", KUBECACHEDIR=f"{self.state}/cache", HOME=self.world.folder,
                          CNI_PATH=f"{BUILD}/containerd/usr/lib/cni", NO_PROXY="*", no_proxy="*")
        self.addCleanup(self.cluster, "down")
        self.cluster("up", *["ipv6"] * is_ipv6)
        with open(f"/proc/{(self.state / 'pid').read_text().strip()}/ns/net", "rb") as namespace:
            self.assertEqual(ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET), 0)
        self.node = "fd00:244::1" if is_ipv6 else "10.244.0.1"

    def add_images(self, builds):
        for tag, build in builds.items():
            for name, paths in IMAGES.items():
                root = f"{self.world.folder}/{name}-{tag}"
                run("docker/layout.sh", root, *(f"{build}/bin/{program}={path}" for program, path in paths.items()))
                config = {"Entrypoint": [paths[name]], "User": "65534:65534"}
                self.cluster("image", f"localhost/tocsin/{name}:{tag}", root, json.dumps(config))

    def start_surroundings(self):
        """A receiver and a datasource that scrapes the pods, both under the name `node` in the cluster's DNS."""
        self.sink = self.world.sink(host=self.node)
        self.sink_port = self.sink.server.server_address[1]
        annotation = "__meta_kubernetes_pod_annotation_prometheus_io_"
        scrape = self.world.write("scrape.yml", json.dumps({"scrape_configs": [{
            "job_name": "pods", "scrape_interval": "5s",
            "kubernetes_sd_configs": [{"role": "pod", "kubeconfig_file": os.environ["KUBECONFIG"]}],
            "relabel_configs": [
                {"action": "keep_if_equal",
                 "source_labels": [annotation + "port", "__meta_kubernetes_pod_container_port_number"]},
                {"source_labels": ["__meta_kubernetes_pod_label_app"], "target_label": "job"}]}]}))
        Process(self.world, "datasource", [VICTORIA_METRICS, "-enableTCP6", f"-httpListenAddr={join(self.node, 8428)}",
                                           f"-promscrape.config={scrape}", "-promscrape.kubernetesSDCheckInterval=5s",
                                           "-loggerLevel=ERROR"], ours=False).start()
        self.kubectl("create", "secret", "generic", "gossip", "--from-literal=keys=" + base64.b64encode(os.urandom(32)).decode())
        self.kubectl("create", "--filename=-", text=self.service_of_the_node("node"))

    def service_of_the_node(self, name):
        return json.dumps({"kind": "List", "apiVersion": "v1", "items": [
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": {"clusterIP": "None"}},
            {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "endpoints": [{"addresses": [self.node]}],
             "addressType": "IPv6" if ":" in self.node else "IPv4", "ports": [{"port": 8428}],
             "metadata": {"name": name, "labels": {"kubernetes.io/service-name": name}}}]})

    def pods(self, app):
        return json.loads(self.kubectl("get", "pods", f"--selector=app={app}", "--output=json"))["items"]

    def pod_names(self, app):
        return {pod["metadata"]["name"] for pod in self.pods(app) if "deletionTimestamp" not in pod["metadata"]}

    def addresses(self, app):
        port = {"alertmanager": 9093, "vmalert": 8880}[app]
        return [join(pod["status"]["podIP"], port) for pod in self.pods(app) if "podIP" in pod["status"]]

    def helm(self, *settings):
        run("helm", "upgrade", "--install", "tocsin", "docker/chart", "--values=-", "--set=image.tag=new",
            *(f"--set={s}" for s in settings), text=json.dumps(values(self.sink_port)))

    def wait_settled(self, peers=2):
        for workload in ("statefulset/alertmanager", "deployment/vmalert"):
            self.kubectl("rollout", "status", workload, f"--timeout={PATIENCE}s")

        def is_one_cluster():
            statuses = [request("GET", address, "/api/v2/status").json() for address in self.addresses("alertmanager")]
            return [len(status["cluster"]["peers"]) for status in statuses] == [peers] * peers

        wait_for(f"a cluster of {peers}", is_one_cluster, PATIENCE, every=1)
        wait_for("two vmalerts", lambda: len(self.pods("vmalert")) == 2, PATIENCE, every=1)

    # ---- what was notified ----

    def slots(self):
        """How often each (slot, status) was notified."""
        return collections.Counter((int(m.body["groupLabels"]["slot"]), m.status) for m in self.sink.find(name="Slot"))

    def last_slot(self, status="firing"):
        return max((slot for slot, its_status in self.slots() if its_status == status), default=0)

    def wait_slots(self, count):
        wanted = self.last_slot() + count
        wait_for(f"{count} more alerts", lambda: self.last_slot() >= wanted, count * SLOT_SECONDS + 60, every=1)


class StatefulSet(Cluster):
    # ---- disturbances ----

    def upgrade(self):
        self.helm()
        self.wait_settled()

    def health_checks(self):
        for target, url in (("alertmanager-0", "localhost:9093/-/healthy"), ("deployment/vmalert", "localhost:8880/health")):
            self.kubectl("exec", target, "--", "wget", "--no-verbose", "--tries=1", "--spider", f"http://{url}")
            self.kubectl("exec", target, "--", "/bin/sh", "-c", f"wget -qO- http://{url} || exit 1")

    def rollouts(self):
        self.kubectl("rollout", "restart", "statefulset/alertmanager", "deployment/vmalert")
        self.wait_settled()

    def scaling(self):
        for replicas in (5, 2):
            self.helm(f"alertmanager.replicas={replicas}")
            self.wait_settled(replicas)
            self.wait_slots(3)

    def all_pods_deleted(self):
        self.kubectl("delete", "pods", "--all")
        self.wait_settled()

    def outage(self, component):
        self.cluster("stop", component, "KILL")
        self.wait_slots(OUTAGE_SECONDS // SLOT_SECONDS + 1)
        self.cluster("start", component)
        self.wait_slots(6)
        self.wait_settled()

    def api_server_down(self):
        self.outage("apiserver")

    def dns_down(self):
        self.outage("dns")

    def role_binding_removed(self):
        """A rollout must stop at the first new pod, which cannot find the Alertmanagers."""
        working = self.pod_names("vmalert")
        self.kubectl("delete", "rolebinding", "vmalert")
        self.kubectl("rollout", "restart", "deployment/vmalert")
        holds("the working pods stay", lambda: working <= self.pod_names("vmalert"), 60, every=2)
        self.upgrade()

    def storm(self):
        statuses = collections.Counter()
        addresses = self.addresses("alertmanager")
        for batch in range(1000):
            alerts = [{**alert("Storm", ends_in=60, i=f"{batch}-{i}"), "annotations": {"text": os.urandom(500).hex()}}
                      for i in range(500)]
            statuses.update(request("POST", address, "/api/v2/alerts", alerts).status for address in addresses)
            if statuses[429] >= 100:
                break
        self.assertGreaterEqual(statuses[429], 100, statuses)

    # ---- afterwards ----

    def own_alerts(self):
        listed = (request("GET", address, "/api/v1/alerts").json()["data"]["alerts"] for address in self.addresses("vmalert"))
        return sorted({a["name"] for alerts in listed for a in alerts if a["name"] != "Slot"})

    def troubles(self):
        """The alerts about these wait for minutes."""
        return [series for address in self.addresses("alertmanager") for series in metrics(address)
                if series.startswith("tocsin_trouble_since")]

    def check_afterwards(self, first):
        last = self.last_slot()
        wait_for("the last resolution", lambda: self.last_slot("resolved") > last, PATIENCE, every=1)
        counts = self.slots()
        wrong = {(slot, status): counts[slot, status] for slot in range(first, last + 1) for status in ("firing", "resolved")
                 if counts[slot, status] != 1}
        print(f"{last + 1 - first} alerts, notified otherwise than once: {wrong}", flush=True)
        try:
            wait_for("none of our own alerts", lambda: not self.own_alerts() and not self.troubles(), 2 * PATIENCE, every=5)
        finally:
            print(f"own alerts, pending or firing: {self.own_alerts()}; troubles: {self.troubles()}", flush=True)
        self.assertEqual(wrong, {})
        scraped = request("GET", join(self.node, 8428), "/api/v1/query?" + urllib.parse.urlencode({"query": "sum(up)"}))
        self.assertEqual(scraped.json()["data"]["result"][0]["value"][1], "4")
        for pod in self.pods("alertmanager") + self.pods("vmalert"):
            self.assertEqual(pod["status"]["containerStatuses"][0]["restartCount"], 0, pod["metadata"]["name"])

    def disturb(self, is_ipv6):
        self.require_cluster()
        builds = {LAST_RELEASE: release_build(LAST_RELEASE), "new": release_build()}
        self.start_cluster(is_ipv6)
        self.add_images(builds)
        self.start_surroundings()
        self.helm(f"image.tag={LAST_RELEASE}")
        self.wait_settled()
        wait_for("the first alerts", self.last_slot, PATIENCE, every=1)
        self.wait_slots(2)
        first = self.last_slot()
        for disturbance in (self.upgrade, self.health_checks, self.rollouts, self.scaling, self.all_pods_deleted,
                            self.api_server_down, self.dns_down, self.role_binding_removed, self.storm):
            print(f"{time.strftime('%T')} from slot {self.last_slot()}: {disturbance.__name__}", flush=True)
            disturbance()
            self.wait_slots(1)
        self.check_afterwards(first)

    # ---- the commands of docs/guides/kubernetes.md ----

    def helm_as_in_the_manual(self, given):
        command = re.findall(r"^helm upgrade .*", MANUAL, re.MULTILINE)[0]
        run(*command.replace("my-values.yaml", self.world.write("my-values.yaml", json.dumps(given))).split())

    def objects(self):
        listed = json.loads(self.kubectl("get", "secret/alertmanager", "configmap/vmalert", "statefulset/alertmanager",
                                         "deployment/vmalert", "--output=json"))["items"]
        pods = self.pod_names("alertmanager") | self.pod_names("vmalert")
        return [(item.get("data"), item.get("spec")) for item in listed], pods

    def wrong_upgrades(self, good):
        before = self.objects()
        for right, wrong, message in (('"receiver": "slots"', '"receiver": "slost"', "undefined receiver"),
                                      ("count_values(", "count_values((", "slots.yml"),
                                      ("-evaluationInterval=", "-evaluationIntervall=", "evaluationIntervall")):
            with self.assertRaisesRegex(Failure, f"(?s){message}.*UPGRADE FAILED"):
                self.helm_as_in_the_manual(json.loads(json.dumps(good).replace(right, wrong)))
            self.assertEqual(self.objects(), before)
        with self.assertRaisesRegex(Failure, "evaluationIntervall|slots.yml"):  # the previous revision is a wrong one
            run("helm", "rollback", "tocsin", "--namespace=monitoring")
        run("helm", "rollback", "tocsin", "1", "--namespace=monitoring")
        self.assertEqual(self.objects(), before)

    def add_rules_of_two_teams(self, good):
        a, b = (json.dumps({"groups": [{"name": team, "rules": [{"record": team, "expr": "vector(1)"}]}]}) for team in "ab")
        self.kubectl("create", "configmap", "a", f"--from-literal=alerts.yml={a}")
        good["extraManifests"] = [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "b"}, "data": {"alerts.yml": b}}]
        good["vmalert"]["ruleConfigMaps"] = ["a", "b"]
        with self.assertRaisesRegex(Failure, "/rule-files/b/alerts.yml"):
            self.helm_as_in_the_manual(json.loads(json.dumps(good).replace("vector(1)", "vector(")))
        self.helm_as_in_the_manual(good)
        self.wait_settled()
        for address in self.addresses("vmalert"):
            groups = request("GET", address, "/api/v1/rules").json()["data"]["groups"]
            self.assertLessEqual({"a", "b", "slots"}, {group["name"] for group in groups})

    def test_manual(self):
        self.require_cluster()
        registry = re.findall(r"^docker/build.sh --push (\S+)", MANUAL, re.MULTILINE)[0]
        build_images(registry)
        self.start_cluster(is_ipv6=False)
        version = re.findall(r"appVersion: (\S+)", (ROOT / "docker/chart/Chart.yaml").read_text())[0]
        for program in IMAGES:  # instead of a push, since the cluster reaches no registry
            image, archive = f"{registry}/{program}:{version}", f"{self.world.folder}/{program}.tar"
            run("buildah", "push", image, f"docker-archive:{archive}:{image}")
            self.cluster("import", archive)
        self.kubectl("create", "namespace", "monitoring")
        self.kubectl("label", "namespace", "monitoring", "pod-security.kubernetes.io/enforce=restricted")
        self.kubectl("config", "set-context", "--current", "--namespace=monitoring")
        self.start_surroundings()
        good = {**values(self.sink_port), "image": {"registry": registry}}
        self.helm_as_in_the_manual(good)
        self.wait_settled()
        wait_for("the first alerts", self.last_slot, PATIENCE, every=1)
        self.wait_slots(2)
        first = self.last_slot()
        self.wrong_upgrades(good)
        self.all_pods_deleted()
        self.add_rules_of_two_teams(good)
        self.wait_slots(1)
        self.check_afterwards(first)

    # ---- helm template | kubectl apply ----

    def apply_rendered(self, given):
        text = run("helm", "template", "tocsin", "docker/chart", "--namespace=monitoring", "--values=-", text=json.dumps(given))
        self.kubectl("apply", "--filename=-", text=text)

    def apply_if_checked(self, given):
        script = re.findall(r"(?ms)^helm template .*?(?=^```)", MANUAL)[0].replace("5m", "40s")
        script = script.replace("my-values.yaml", self.world.write("my-values.yaml", json.dumps(given)))
        run("bash", "-ec", script.replace("all.yaml", f"{self.world.folder}/all.yaml"))

    def wrong_config_and_deleted_pod(self, wrong):
        self.apply_rendered(wrong)
        wait_for("the first new pod to fail", lambda: any(status["restartCount"] for pod in self.pods("alertmanager")
                 for status in pod["status"].get("initContainerStatuses", [])), PATIENCE, every=2)
        self.kubectl("delete", "pod", "alertmanager-0")
        self.wait_slots(2)
        self.assertIn("the last valid one", self.kubectl("logs", "alertmanager-0", "--container=choose-config"))

    def changed_config_secret(self, good):
        def write_secret(text):
            self.kubectl("apply", "--filename=-", text=json.dumps({
                "apiVersion": "v1", "kind": "Secret", "metadata": {"name": "own"}, "stringData": {"alertmanager.yml": text}}))

        config = json.dumps(good["alertmanager"].pop("config"))
        good["alertmanager"]["configSecret"] = "own"
        write_secret(config)
        self.apply_rendered(good)
        self.wait_settled()
        addresses = self.addresses("alertmanager")
        write_secret(config.replace("nobody", "renamed"))
        wait_for("the reloads", lambda: all("renamed" in request("GET", a, "/api/v2/receivers").text for a in addresses),
                 PATIENCE, every=2)

    def test_gitops(self):
        self.require_cluster()
        build = release_build()
        self.start_cluster(is_ipv6=False)
        self.add_images({"first": build, "second": build})
        self.kubectl("create", "namespace", "monitoring")
        self.kubectl("label", "namespace", "monitoring", "pod-security.kubernetes.io/enforce=restricted")
        self.kubectl("config", "set-context", "--current", "--namespace=monitoring")
        self.start_surroundings()
        good = {**values(self.sink_port), "image": {"tag": "first"}}
        good["alertmanager"].update(extraVolumes=[{"name": "nested", "secret": {"secretName": "gossip"}}],
                                    extraVolumeMounts=[{"name": "nested", "mountPath": "/etc/alertmanager/nested"}])
        good["extraManifests"] = [{"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
                                   "metadata": {"name": "x"}}]
        self.kubectl("config", "set-context", "--current", "--namespace=default")
        self.apply_rendered(good)
        self.kubectl("config", "set-context", "--current", "--namespace=monitoring")
        self.wait_settled()
        wait_for("the first alerts", self.last_slot, PATIENCE, every=1)
        wrong = json.loads(json.dumps(good).replace('"receiver": "slots"', '"receiver": "slost"'))
        before = self.objects()
        with self.assertRaisesRegex(Failure, "timed out.*alertmanager-check"):
            self.apply_if_checked(wrong)
        self.assertEqual(self.objects(), before)
        self.wrong_config_and_deleted_pod(wrong)
        good["image"]["tag"] = "second"
        self.apply_if_checked(good)
        self.wait_settled()
        self.changed_config_secret(good)

    def test_ipv4(self):
        self.disturb(is_ipv6=False)

    @unittest.skipUnless(socket.has_ipv6 and os.path.exists("/proc/net/if_inet6"), "needs IPv6")
    def test_ipv6(self):
        self.disturb(is_ipv6=True)


if __name__ == "__main__":
    exit_on_sigterm()
    unittest.main()
