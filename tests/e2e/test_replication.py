# SPDX-License-Identifier: Apache-2.0
"""Alerts are replicated between peers, so that posting to one of them is enough."""

import base64
import concurrent.futures
import http.client
import json
import os
import secrets
import shutil
import signal
import ssl
import subprocess
import unittest

import certificates
from harness import Process, Reply, World, alert, holds, rfc3339, under_load, wait_for

FLAGS = ["--cluster.peer-timeout=2s", "--cluster.settle-timeout=1s"]
USERS = "basic_auth_users: {me: '$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW'}\n"  # secret
TLS = "tls_server_config: {cert_file: web.crt, key_file: web.key}\n"
WARNING = r"(?i)level=warn.*--cluster\.replicate-alerts"


class Replication(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.sink = self.world.sink()
        self.trust = None  # an SSLContext while the peers serve HTTPS

    def config(self, group_wait="0s", site="", **route):
        return json.dumps({
            "route": {"receiver": "team", "group_by": ["alertname"], "group_wait": group_wait, "group_interval": "1s",
                      "routes": [{"matchers": ["team=storage"], "receiver": "team", **route}]},
            "receivers": [{"name": name, "webhook_configs": [{"url": self.sink.url(site + name)}]}
                          for name in ("team", "other")]})

    def call(self, am, path, body=None):
        """With the credentials of USERS, which a peer without users ignores."""
        headers = {"Content-Type": "application/json", "Authorization": "Basic " + base64.b64encode(b"me:secret").decode()}
        connection = (http.client.HTTPSConnection(am.address, timeout=under_load(20), context=self.trust) if self.trust
                      else http.client.HTTPConnection(am.address, timeout=under_load(20)))
        try:
            connection.request("GET" if body is None else "POST", path, body and json.dumps(body), headers)
            response = connection.getresponse()
            reply = Reply(response.status, response.read(), response.headers)
        finally:
            connection.close()
        self.assertEqual(reply.status, 200, reply.text)
        return reply.json() if reply.body else None

    def start(self, name, peers, config=None, flags=()):
        return Process.start(self.world.alertmanager(name, config or self.config(), peers, flags=[*FLAGS, *flags]))

    def settle(self, peers):
        def is_settled(am):
            cluster = self.call(am, "/api/v2/status")["cluster"]
            return cluster["status"] == "ready" and len(cluster["peers"]) == len(peers)
        wait_for("the cluster to settle", lambda: all(map(is_settled, peers)), alive=peers)
        return peers

    def cluster(self, names, config=None, flags=()):
        peers = []
        for name in names:
            peers.append(self.start(name, peers, config, flags))
        return self.settle(peers)

    def names(self, am):
        return sorted(a["labels"]["alertname"] for a in self.call(am, "/api/v2/alerts"))

    def post(self, am, name, ends_in=3600):
        self.call(am, "/api/v2/alerts", [alert(name, ends_in, starts_in=0 if ends_in > 0 else -60, team="storage")])

    def expect_listed(self, peers, names):
        wait_for(f"all peers to list {names}", lambda: all(self.names(am) == names for am in peers), alive=peers)

    def expect_notified(self, statuses, peers):
        """These notifications, and no more when the last peer's wait is over."""
        self.sink.wait(len(statuses), alive=peers)
        holds(f"the notifications are {statuses}", lambda: [m.status for m in self.sink.find()] == statuses,
              2 * len(peers) - 1, seen=self.sink.find)

    def expect_only_silences_shared(self, peers):
        """Each peer is posted an alert with its name, and then a silence, which shows that the others hear it."""
        for am in peers:
            self.post(am, am.name)
            self.call(am, "/api/v2/silences", {
                "matchers": [{"name": "peer", "value": am.name, "isRegex": False}], "startsAt": rfc3339(),
                "endsAt": rfc3339(3600), "createdBy": "test", "comment": "shared"})
        wait_for("the silences", lambda: all(len(self.call(am, "/api/v2/silences")) == len(peers) for am in peers),
                 alive=peers)
        holds("each peer lists only its own alert", lambda: all(self.names(am) == [am.name] for am in peers), 0.5)

    def test_any_peer_accepts_the_start_and_any_other_the_resolution(self):
        peers = self.cluster("abc")
        self.post(peers[2], "Down")
        self.expect_listed(peers, ["Down"])
        self.expect_notified(["firing"], peers)
        self.post(peers[1], "Down", ends_in=0)
        self.expect_listed(peers, [])
        self.expect_notified(["firing", "resolved"], peers)
        self.world.stop_all()

    def test_an_alert_is_notified_when_its_peer_is_killed_in_group_wait(self):
        first, *others = self.cluster("abc", self.config(group_wait=f"{round(under_load(3))}s"))
        self.post(first, "Down")
        self.expect_listed(others, ["Down"])
        first.kill()
        self.assertEqual(self.sink.find(), [])
        self.expect_notified(["firing"], others)

    def test_a_peer_with_an_empty_disk_gets_the_alerts(self):
        peers = self.cluster("ab")
        self.post(peers[1], "Down")
        self.sink.wait(1, alive=peers)
        peers[0].stop()
        shutil.rmtree(peers[0].data)
        peers[0].introduce(peers[1:])
        peers[0].start()
        self.expect_listed(peers, ["Down"])
        self.expect_notified(["firing"], self.settle(peers))

    def test_a_peer_that_never_had_an_alert_resolves_the_restored_copies(self):
        """The alert is silenced, since a restored alert is passed on if a notification is owed for it."""
        peers = self.cluster("a")
        self.call(peers[0], "/api/v2/silences", {
            "matchers": [{"name": "alertname", "value": "Down", "isRegex": False}], "createdBy": "ann",
            "comment": "planned", "startsAt": rfc3339(), "endsAt": rfc3339(3600)})
        self.post(peers[0], "Down")
        peers[0].stop()
        peers[0].start()
        peers.append(self.start("b", peers))
        self.settle(peers)
        self.assertEqual([self.names(am) for am in peers], [["Down"], []])
        self.post(peers[1], "Down", ends_in=0)
        self.expect_listed(peers, [])

    def test_an_alert_that_is_larger_than_a_query_outlives_its_first_ends_at(self):
        peers = self.cluster("ab")
        lifetime = under_load(8)
        for ends_in in lifetime, 1.9 * lifetime:  # the resend is too early and too short to be sent on
            self.call(peers[0], "/api/v2/alerts", [{**alert("Large", ends_in), "annotations": {"log": "x" * 300_000}}])
        wait_for("the later endsAt at both peers", lambda: len({
            tuple(a["endsAt"] for a in self.call(am, "/api/v2/alerts")) for am in peers}) == 1, alive=peers)
        self.assertEqual(len(self.call(peers[1], "/api/v2/alerts")[0]["annotations"]["log"]), 300_000)
        self.assertNotIn("resolved", [m.status for m in self.sink.find()])

    def test_posts_that_waited_for_a_paused_peer_keep_their_order(self):
        """A script names no startsAt. The paused peer lacks the last post of each alert."""
        paused, *others = peers = self.cluster("abc")

        def post(to, name, size=0, **times):
            body = [{"labels": {"alertname": name}, "annotations": {"text": "x" * size}, **times}]
            for am in to:
                if am is paused and is_paused:
                    waiting.append(pool.submit(self.call, am, "/api/v2/alerts", body))
                else:
                    self.call(am, "/api/v2/alerts", body)

        pool, waiting, is_paused = self.enterContext(concurrent.futures.ThreadPoolExecutor()), [], False
        post(peers, "Again")
        wait_for("all peers to know of the notification", lambda: all(am.knows_a_notification() for am in peers), alive=peers)
        os.kill(paused.pid, signal.SIGSTOP)
        is_paused = True
        try:
            post(peers, "Again", size=1 << 20, endsAt=rfc3339())  # more than a socket's buffer takes
            post(peers, "Over")
            self.sink.wait(3, alive=others)
            holds("a pause, since posts within 0.5 s have no order", lambda: len(self.sink.find()) == 3, 2)
            post(others, "Again")
            post(others, "Over", endsAt=rfc3339())
            self.sink.wait(5, alive=others)
        finally:
            os.kill(paused.pid, signal.SIGCONT)
        for response in waiting:
            response.result()
        self.expect_listed(peers, ["Again"])
        holds("nothing more is notified", lambda: len(self.sink.find()) == 5, 5, seen=self.sink.find)
        self.expect_listed(peers, ["Again"])

    def test_the_flag_turns_it_off(self):
        on = self.start("on", [])
        self.expect_only_silences_shared(self.settle([on, self.start("off", [on], flags=["--no-cluster.replicate-alerts"])]))

    def test_peers_share_alerts_only_while_their_routes_are_equal(self):
        peers = [self.start("base", [])]
        for name, value in {"group_by": ["team"], "matchers": ["team=network"], "receiver": "other",
                            "site": "b-"}.items():
            peers.append(self.start(name, peers, self.config(**{name: value})))
        self.expect_only_silences_shared(self.settle(peers))
        self.assertIn("other routes or destinations", peers[0].log())
        for am in peers[1:]:
            self.world.write(os.path.basename(am.config_path), self.config())
            self.call(am, "/-/reload", "")
        self.expect_listed(peers, [am.name for am in peers])

    def test_an_alert_is_shared_while_only_other_routes_differ(self):
        a = self.start("a", [])
        peers = self.settle([a, self.start("b", [a], self.config(receiver="other"))])
        self.post(a, "Edited")
        self.call(a, "/api/v2/alerts", [alert("Same", 3600)])
        self.expect_listed(peers[1:], ["Same"])

    def test_during_a_rollout_by_reloads_alerts_are_shared_unless_their_receiver_differs(self):
        def edit(am, url):
            config = json.loads(self.config(receiver="other"))
            config["receivers"][1]["webhook_configs"][0]["url"] = self.sink.url(url)
            self.world.write(os.path.basename(am.config_path), json.dumps(config))
            self.call(am, "/-/reload", "")

        def expect_shared(step, sender, alike):
            """The alert of the edited receiver is sent first, so it has arrived or been rejected before the other."""
            self.post(sender, f"Edited{step}")
            self.call(sender, "/api/v2/alerts", [alert(f"Same{step}", 3600)])
            wait_for("the shared alerts", lambda: all(f"Same{step}" in self.names(am) for am in peers)
                     and all(f"Edited{step}" in self.names(am) for am in alike), alive=peers)
            self.assertEqual([am.name for am in peers if f"Edited{step}" in self.names(am)], [am.name for am in alike])

        a, b, c = peers = self.cluster("abc", self.config(receiver="other"))
        edit(a, "first")
        expect_shared(1, a, [a])
        expect_shared(2, b, [b, c])
        edit(b, "second")  # a and b differ, and both have come from the configuration of c
        expect_shared(3, b, [b])
        edit(b, "third")  # b has now forgotten that configuration
        expect_shared(4, b, [b])
        expect_shared(5, c, [c])
        edit(c, "first")
        expect_shared(6, a, [a, c])

    def test_alerts_of_an_inhibition_are_shared_only_between_equal_routes(self):
        def config(**route):
            rule = {"source_matchers": ["alertname=Source"], "target_matchers": ["alertname=Target"]}
            return json.dumps({**json.loads(self.config(**route)), "inhibit_rules": [rule]})

        a = self.start("a", [], config())
        peers = self.settle([a, self.start("b", [a], config(receiver="other"))])
        self.call(a, "/api/v2/alerts", [alert(name, 3600) for name in ("Source", "Target", "Same")])
        self.expect_listed(peers[1:], ["Same"])

    def test_a_peer_that_lacks_a_firing_alert_leaves_the_incident_open(self):
        a, b = self.cluster("ab")
        first = alert("Down", 3600, host="x")
        b.post_alerts([first])
        self.sink.wait(1)
        config = json.loads(self.config())
        config["route"]["routes"].append({"matchers": ["host=y"], "receiver": "other"})
        self.world.write("a.yml", json.dumps(config))
        self.call(a, "/-/reload", "")
        b.post_alerts([alert("Down", 3600, host="y")])
        self.expect_notified(["firing"] * 2, [a, b])
        b.post_alerts([{**first, "endsAt": rfc3339()}])
        self.expect_notified(["firing"] * 3, [a, b])

    def site(self, name, peers, url):
        """A peer with a directory of its own, where the file `url` has that text; None: it is missing."""
        os.mkdir(os.path.join(self.world.folder, name))
        if url:
            self.world.write(name + "/url", url)
        config = json.loads(self.config())
        config["receivers"][0]["webhook_configs"] = [{"url_file": "url"}]
        am = self.world.alertmanager(name, json.dumps(config), peers, flags=FLAGS)
        shutil.copy(am.config_path, os.path.join(self.world.folder, name, "am.yml"))
        am.argv = ["env", "-C", name, *[arg.replace(am.config_path, "am.yml") for arg in am.argv]]
        return am.start()

    def test_peers_share_alerts_only_while_their_files_are_equal(self):
        peers = []
        for name, url in {"east": self.sink.url("east"), "token": self.sink.url("east?token=1"),
                          "unmounted-a": None, "unmounted-b": None}.items():
            peers.append(self.site(name, peers, url))
        self.expect_only_silences_shared(self.settle(peers))
        for am in peers[:2]:
            self.sink.wait(1, name=am.name, alive=peers)
        self.assertEqual(sorted((m.names, m.peer) for m in self.sink.find()),
                         [(["east"], "east"), (["token"], "east?token=1")])
        for am in peers:
            self.world.write(am.name + "/url", self.sink.url("east").replace("//", f"//user:{am.name}@") + "\n" * len(am.name))
        self.expect_listed(peers, [am.name for am in peers])

    def test_a_token_that_is_rotated_peer_by_peer_causes_no_duplicate(self):
        peers = self.cluster("ab", self.config(site="x?token=old-"))
        self.post(peers[0], "Down")
        self.expect_notified(["firing"], peers)
        self.world.write("b.yml", self.config(site="x?token=new-"))
        self.call(peers[1], "/-/reload", "")
        for am in peers:
            self.post(am, "Later")
        self.expect_notified(["firing", "firing"], peers)
        for am in peers:
            self.post(am, "Down", ends_in=0)
        self.expect_notified(["firing", "firing", "resolved"], peers)
        holds("b does not repeat the resolution", lambda: len(self.sink.find()) == 3, 4, seen=self.sink.find)
        self.world.write("a.yml", self.config(site="x?token=new-"))
        self.call(peers[0], "/-/reload", "")
        self.post(peers[1], "Later", ends_in=0)
        self.expect_notified(["firing", "firing", "resolved", "resolved"], peers)

    def problem_kinds(self, am):
        return [problem["kind"] for problem in self.call(am, "/api/v2/troubles")]

    def protected_flags(self, client_auth_type):
        return ["--web.config.file=" + self.world.write("web.yml", USERS),
                "--cluster.tls-config=" + self.world.write("tls.yml", json.dumps(certificates.gossip_config(client_auth_type)))]

    def test_gossip_over_tls_that_admits_strangers_does_not_bypass_basic_authentication(self):
        for kind in "NoClientCert", "RequestClientCert", "RequireAnyClientCert", "VerifyClientCertIfGiven":
            with self.subTest(kind):
                peers = self.cluster([kind + "-a", kind + "-b"], flags=self.protected_flags(kind))
                self.expect_only_silences_shared(peers)
                history = self.call(peers[1], "/api/v2/history")
                self.assertEqual(history["status"]["unsharedPeers"], [peers[0].name])
                self.assertNotIn(peers[0].name, [event["labels"].get("alertname") for event in history["events"]])
                self.assertRegex(peers[0].log(), WARNING)
                self.assertEqual(self.problem_kinds(peers[0]), ["sharing"])
                self.world.stop_all()

    def test_verified_client_certificates_or_a_key_let_protected_peers_share(self):
        key = "--cluster.encryption-key-file=" + self.world.write("key", base64.b64encode(secrets.token_bytes(32)).decode())
        for kind, more in ("RequireAndVerifyClientCert", []), ("NoClientCert", [key]):
            peers = self.cluster([kind + "-a", kind + "-b"], flags=self.protected_flags(kind) + more)
            self.post(peers[0], "Down")
            self.expect_listed(peers, ["Down"])
            self.assertEqual(self.problem_kinds(peers[0]), [])

    def test_unshared_alerts_are_no_problem_without_peers_or_on_request(self):
        flags = self.protected_flags("NoClientCert")
        alone = self.cluster(["alone"], flags=flags)
        for am in alone + self.cluster("ab", flags=[*flags, "--no-cluster.replicate-alerts"]):
            self.assertEqual(self.problem_kinds(am), [])

    def check_protected_api(self, web_config):
        web = "--web.config.file=" + self.world.write("web.yml", web_config)
        key = "--cluster.encryption-key-file=" + self.world.write("key", base64.b64encode(secrets.token_bytes(32)).decode())
        clear = self.cluster(["clear-a", "clear-b"], flags=[web])
        self.expect_only_silences_shared(clear)
        self.assertRegex(clear[0].log(), WARNING)
        self.assertEqual(self.problem_kinds(clear[0]), ["sharing"])
        for name, flag in ("asked", "--cluster.replicate-alerts"), ("encrypted", key):
            peers = self.cluster([name + "-a", name + "-b"], flags=[web, flag])
            self.post(peers[0], "Down")
            self.expect_listed(peers, ["Down"])
            self.assertNotRegex(peers[0].log(), WARNING)
            self.assertEqual(self.problem_kinds(peers[0]), [])

    def test_clear_gossip_does_not_bypass_basic_authentication(self):
        self.check_protected_api(USERS)

    @unittest.skipUnless(shutil.which("openssl"), "openssl is not installed")
    def test_clear_gossip_does_not_bypass_tls(self):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "web.key", "-out", "web.crt",
                        "-subj", "/CN=am", "-addext", "subjectAltName=IP:127.0.0.1", "-days", "2"],
                       cwd=self.world.folder, check=True, capture_output=True)
        self.trust = ssl.create_default_context(cafile=os.path.join(self.world.folder, "web.crt"))
        self.check_protected_api(TLS)


if __name__ == "__main__":
    unittest.main(verbosity=2)
