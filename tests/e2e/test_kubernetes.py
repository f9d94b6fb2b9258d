# SPDX-License-Identifier: Apache-2.0
"""Alertmanagers found by label: by vmalert, by each other, and in the whole highly available set-up."""

import base64
import json
import os
import pathlib
import re
import ssl
import subprocess
import time
import unittest

from harness import PACKAGED, STALL_SECONDS, Process, World, am_config, exit_on_sigterm, free_port, holds, request, wait_for
from kubernetes_api import Api, notifiers, pod
from mail_server import make_certificate, openssl

OURS = {"usage": "dedicated"}
SELECTOR = "-notifier.selector=usage=dedicated"
ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
# The promise is a second, and simulations hold it to that. This is below all that polls or probes.
AT_ONCE = 4


class Kubernetes(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())

    def vmalert(self, *flags):
        """Without rules: it asks and tells nobody."""
        return self.world.vmalert("vmalert", "groups: []", f"127.0.0.1:{free_port()}", [], flags=flags)

    def wait_ports(self, vmalert, ports, **options):
        wanted = sorted(f"http://127.0.0.1:{p}/api/v2/alerts" for p in ports)
        wait_for(f"notifiers {ports}", lambda: [t["address"] for t in notifiers(vmalert)] == wanted, alive=[vmalert], **options)

    def test_kubectl_accepts_the_mock(self):
        api = Api(self.world)
        for name in "abcde":
            api.put("pods", pod(name, OURS if name != "c" else {}, {}))
        kubectl = Process(self.world, "kubectl", [
            "kubectl", "--kubeconfig=" + api.kubeconfig(), "--cache-dir=cache", "get", "pods", "-l", "usage=dedicated",
            "--watch", "-o", "name"], ours=False).start()
        wait_for("its watch", lambda: ("watch", "pods") in api.asked, alive=[kubectl])
        api.put("pods", pod("f", OURS, {}))
        wait_for("all pods", lambda: re.findall(r"pod/(\w)", kubectl.log()) == list("abdef"), alive=[kubectl])

    def test_a_selector_finds_ready_pods(self):
        api = Api(self.world)
        v = api.admit(self.vmalert(SELECTOR, "-notifier.selectorNamespace=default,monitoring")).start()
        sought = "pods with usage=dedicated in default,monitoring"
        wait_for("a warning", lambda: "discovery finds no " + sought in v.log(), alive=[v])
        self.assertIn(f'tocsin_discovery_targets{{sought="{sought}"}} 0', v.get("/metrics").text)
        api.put("pods", pod("named", OURS, {"mesh-tcp": 10, "web": 1}))
        api.put("pods", pod("unnamed", OURS, {"http": 2}, namespace="default"))
        api.put("pods", pod("unready", OURS, {"web": 3}, ready=False))
        api.put("pods", pod("elsewhere", OURS, {"web": 4}, namespace="other"))
        api.put("pods", pod("shared", {"usage": "shared"}, {"web": 5}))
        self.wait_ports(v, [1, 9093], seconds=AT_ONCE)
        self.assertEqual(v.metric("tocsin_discovery_targets"), 2)
        api.cuts = [1, 30, 200]
        api.put("pods", pod("unready", OURS, {"web": 3}))
        api.put("pods", pod("named", {}, {"web": 1}))
        self.wait_ports(v, [3, 9093])
        self.assertEqual(api.asked.count(("list", "pods")), 2)
        api.end_watches(compact=True)
        api.delete("pods", "default", "unnamed")
        self.wait_ports(v, [3])
        v.stop()

    def test_running_pods_stay_while_none_is_ready(self):
        api = Api(self.world)
        api.put("pods", pod("a", OURS, {"web": 1}))
        api.put("pods", pod("b", OURS, {"web": 2}, ready=False))
        pending = pod("c", OURS, {"web": 3}, ready=False)
        pending["status"]["phase"] = "Pending"
        api.put("pods", pending)
        v = api.admit(self.vmalert(SELECTOR)).start()
        self.wait_ports(v, [1])
        api.put("pods", pod("a", OURS, {"web": 1}, ready=False))
        self.wait_ports(v, [1, 2])
        api.put("pods", pod("b", OURS, {"web": 2}))
        self.wait_ports(v, [2])
        v.stop()

    def test_vmalert_is_ready_once_it_has_found_a_notifier(self):
        api = Api(self.world)
        api.forbidden.add(("list", "pods"))
        rules = "groups: [{name: g, rules: [{alert: A, expr: up}]}]"
        v = api.admit(self.world.vmalert("vmalert", rules, f"127.0.0.1:{free_port()}", [], flags=[SELECTOR])).start()
        wait_for("an error", lambda: "cannot list pods" in v.log(), alive=[v])
        self.assertEqual((v.get("/health").status, v.get("/-/ready").status), (200, 503))
        api.forbidden.clear()
        wait_for("a watch", lambda: ("watch", "pods") in api.asked, alive=[v])
        self.assertEqual(v.get("/-/ready").status, 503)
        api.put("pods", pod("a", OURS, {"web": 1}))
        self.wait_ports(v, [1])
        api.delete("pods", "monitoring", "a")
        self.wait_ports(v, [])
        self.assertEqual(v.get("/-/ready").status, 200)
        without_alerts = api.admit(self.world.vmalert("other", "groups: []", v.address, [], flags=[SELECTOR])).start()
        wait_for("readiness", lambda: without_alerts.get("/-/ready").status == 200, alive=[without_alerts])
        self.world.stop_all()

    def test_a_refusal_names_the_role_that_helps(self):
        api = Api(self.world)
        api.forbidden.add(("watch", "pods"))
        v = api.admit(self.vmalert(SELECTOR)).start()
        line = wait_for("an error", lambda: re.search(r"cannot watch pods in monitoring .* 403.*?(\{.*)\n", v.log()), alive=[v])
        self.assertEqual(json.loads(line[1]), {
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role",
            "metadata": {"name": "tocsin-pods", "namespace": "monitoring"},
            "rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["list", "watch"]}]})
        self.assertGreater(v.metric("tocsin_discovery_errors_total"), 0)
        api.forbidden.clear()
        api.put("pods", pod("a", OURS, {"web": 1}))
        self.wait_ports(v, [1])
        v.stop()

    def rotate_token(self, admit):
        api = Api(self.world, make_certificate(self.world, "api", "IP:127.0.0.1"))
        api.token = "first-token"
        self.world.write("token", "first-token\n")
        api.put("pods", pod("a", OURS, {"web": 1}))
        v = admit(api, self.vmalert(SELECTOR)).start()
        self.wait_ports(v, [1])
        api.token = "second-token"
        wait_for("a refusal", lambda: api.end_watches() or "status 401" in v.log(), alive=[v])
        api.put("pods", pod("b", OURS, {"web": 2}))
        self.wait_ports(v, [1])
        self.world.write("token", "second-token\n")
        self.wait_ports(v, [1, 2])
        self.assertNotIn("-token", v.log())
        v.stop()

    def test_the_token_of_a_kubeconfig_changes(self):
        self.rotate_token(lambda api, v: api.admit(v, cluster={"certificate-authority": "api-ca.crt"},
                                                   user={"tokenFile": "token"}))

    def test_the_token_of_a_pod_changes(self):
        private = ["unshare", "--mount", *(["--map-root-user"] if os.geteuid() else []), "sh", "-c"]
        mount = f'mount -t tmpfs none /var/run && mkdir -p {os.path.dirname(ACCOUNT)} && ln -s "$PWD" {ACCOUNT}'
        if subprocess.run([*private, mount], capture_output=True, check=False).returncode:
            self.skipTest("no mount namespaces here")

        def admit(api, v):
            self.world.write("namespace", "monitoring")
            os.symlink("api-ca.crt", self.world.folder + "/ca.crt")
            v.argv = [*private, mount + ' && exec "$@"', "sh", "env", "KUBECONFIG=", "KUBERNETES_SERVICE_HOST=127.0.0.1",
                      f"KUBERNETES_SERVICE_PORT={api.port}", *v.argv]
            return v
        self.rotate_token(admit)

    def test_certificates_written_into_a_kubeconfig(self):
        tls = make_certificate(self.world, "api", "DNS:api.test")
        openssl(self.world, "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "me.key", "-out", "me.crt",
                "-subj", "/CN=me")
        tls.verify_mode = ssl.CERT_REQUIRED
        tls.load_verify_locations(self.world.folder + "/me.crt")
        data = lambda name: base64.b64encode(pathlib.Path(self.world.folder, name).read_bytes()).decode()
        api = Api(self.world, tls)
        api.put("pods", pod("a", OURS, {"web": 1}))
        api.kubeconfig({"certificate-authority-data": data("api-ca.crt"), "tls-server-name": "api.test"},
                       {"client-certificate-data": data("me.crt"), "client-key-data": data("me.key")})
        v = self.vmalert("-notifier.config=" + self.world.write("notifiers.yml", """
kubernetes_sd_configs: [{role: pod, kubeconfig_file: kubeconfig}]
relabel_configs: [{action: keep, source_labels: [__meta_kubernetes_pod_container_port_name], regex: web}]""")).start()
        self.wait_ports(v, [1])
        v.stop()

    def test_wrong_flags(self):
        api = Api(self.world)
        am = lambda peer: self.world.alertmanager("am", am_config(api.url), flags=["--cluster.peer=" + peer])
        for process, text in ((self.vmalert(SELECTOR, "-notifier.url=" + api.url), "-notifier.selector cannot be combined"),
                              (self.vmalert("-notifier.selectorNamespace=a"), "needs -notifier.selector"),
                              (self.vmalert("-notifier.url=http://srv+/"), "to look for is empty"),
                              (am("k8s+"), "to look for is empty"), (am("k8s+a=b:70000"), "invalid port")):
            code, output = self.world.run(process.name, api.admit(process).argv)
            self.assertNotEqual(code, 0)
            self.assertIn(text, output)

    def member(self, api, sink, name, ready):
        am = self.world.alertmanager(name, am_config(sink.url(name)), flags=[
            "--cluster.peer=k8s+usage=dedicated", "--cluster.gossip-interval=50ms"])
        api.admit(am).start()
        api.put("pods", pod(name, OURS, {"web": am.address, "mesh-tcp": am.gossip}, ready=ready))
        return am

    def wait_cluster(self, ams, **options):
        wanted = sorted((am.name, am.gossip) for am in ams)
        wait_for(f"members {wanted}", lambda: all(am.members() == wanted for am in ams), alive=ams, **options)

    def test_members_that_know_only_a_selector(self):
        api, sink = Api(self.world), self.world.sink()
        ams = [self.member(api, sink, f"am-{i}", ready=False) for i in range(3)]
        self.wait_cluster(ams)
        ams[1].kill()
        ams[1] = self.member(api, sink, "am-1", ready=False)
        began = time.monotonic()
        self.wait_cluster(ams, seconds=AT_ONCE)
        print(f"replaced in {time.monotonic() - began:.2f} s")
        wait_for("no more tries", lambda: not any(am.metric("alertmanager_cluster_failed_peers") for am in ams), AT_ONCE)
        self.world.stop_all()

    def test_the_whole_set_up(self):
        """2 vmagent → VictoriaMetrics with dedup → 2 vmalert → 3 alertmanagers. The event: a process ends."""
        world = self.world
        api, sink = Api(world), world.sink()
        storage = world.victoria_metrics()
        storage.argv += ["-dedup.minScrapeInterval=1s", "-search.disableCache"]
        storage.start()
        watched = self.vmalert().start()
        api.put("pods", pod("watched", {}, {"metrics": watched.address}))
        scrape = world.write("scrape.yml", f"""
scrape_configs:
- job_name: pods
  scrape_interval: 1s
  kubernetes_sd_configs: [{{role: pod, api_server: '{api.url}'}}]
  relabel_configs: [{{action: keep, source_labels: [__meta_kubernetes_pod_container_port_name], regex: metrics}}]""")
        for i in range(2):
            Process(world, f"vmagent-{i}", [
                PACKAGED + "/vmagent", "-promscrape.config=" + scrape, f"-httpListenAddr=127.0.0.1:{free_port()}",
                f"-remoteWrite.url=http://{storage.address}/api/v1/write", f"-remoteWrite.tmpDataPath=queue-{i}"],
                ours=False).start()
        ams = [self.member(api, sink, f"am-{i}", ready=True) for i in range(3)]
        storage.wait_series("up == 1", 1)
        interval = 2 + STALL_SECONDS // 2
        rules = f"""
groups:
- name: pods
  interval: {interval}s
  rules:
  - {{record: pods:seen, expr: 'count(last_over_time(up[1m]))'}}
  - {{alert: Down, expr: 'max_over_time(up[{4 * interval}s]) == 0'}}"""
        flags = [SELECTOR, f"-rule.evalDelay={2 * interval}s", f"-remoteWrite.url=http://{storage.address}"]
        vmalerts = [api.admit(world.vmalert(f"vmalert-{i}", rules, storage.address, [], flags=flags)).start() for i in range(2)]
        wait_for("the cluster", lambda: all(am.is_settled(3) for am in ams), alive=ams)
        watched.stop()
        sink.wait(1, 60, status="firing")
        wait_for("both to tell all three", lambda: all(
            v.metric("vmalert_alerts_sent_total", addr=f"http://{am.address}/api/v2/alerts") for v in vmalerts for am in ams))
        watched.start()
        sink.wait(1, 60, status="resolved")
        holds("one message per event", lambda: len(sink.messages) == 2, 7, seen=lambda: sink.messages)

        exported = request("GET", storage.address, "/api/v1/export?match[]=pods:seen").text
        (series,) = map(json.loads, exported.splitlines())
        times = series["timestamps"]
        self.assertGreater(len(times), 4)
        self.assertEqual({b - a for a, b in zip(times, times[1:])}, {1000 * interval})
        self.assertTrue(all(v.metric("vmalert_remotewrite_sent_rows_total") for v in vmalerts))
        for process in vmalerts + ams:
            process.stop()


if __name__ == "__main__":
    exit_on_sigterm()
    unittest.main(verbosity=2)
