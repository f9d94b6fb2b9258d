# SPDX-License-Identifier: Apache-2.0
"""An acknowledgement stops the repeats and escalations of the episodes that a person has seen, and nothing else."""

import base64
import http.client
import json
import ssl
import time
import unittest

import certificates
from event_story import FEATURE, read_events
from harness import STALL_SECONDS, Process, alert, holds, request, rfc3339, wait_for
from on_call import FLAGS, OnCall, hosts

USERS = "basic_auth_users: {me: '$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW'}\n"  # secret
LOGIN = {"Authorization": "Basic " + base64.b64encode(b"me:secret").decode()}
SILENCE = {"matchers": [{"name": "host", "value": "x", "isRegex": False}], "createdBy": "anybody", "comment": "c",
           "startsAt": rfc3339(), "endsAt": rfc3339(3600), "user": "forged"}


class Acknowledgements(OnCall):
    def expect_quiet(self, seconds):
        since = time.time()
        holds("no notification", lambda: all(m.at < since for m in self.sink.messages), seconds, seen=lambda: self.sink.messages)

    def test_it_outlives_its_peer_and_covers_only_what_was_seen(self):
        a, b, c = peers = self.cluster("abc", self.quiet_config())
        self.fire(a, "h1", "h2")
        self.assertEqual(self.acknowledge(a, "h1", "h2")["unsupportedPeers"], [])
        wait_for("all peers to have it", lambda: all(self.acknowledged(am) == ["h1", "h2"] for am in peers), alive=peers)
        self.assertEqual(hosts(self.sink.wait(1, peer="team")[0]), {"h1": "firing", "h2": "firing"})
        wait_for("all peers to know of the notification", lambda: all(am.knows_a_notification() for am in peers), alive=peers)
        self.reload(self.config(escalate_after="6s"), *peers)
        a.kill()
        self.expect_quiet(9)
        self.assertEqual(self.sink.find(peer="boss"), [])
        self.assertEqual(c.alerts()[0]["acknowledgement"]["comment"], "on it")

        self.fire(b, "h3")
        self.assertEqual(hosts(self.sink.wait(1, peer="boss")[0]), {"h3": "firing"})
        wait_for("the team to get h3", lambda: "h3" in hosts(self.sink.find(peer="team")[-1]))
        self.resolve(b, "h1", "h2", "h3")
        self.assertEqual(set(hosts(self.sink.wait(1, peer="team", status="resolved")[0])), {"h1", "h2", "h3"})
        self.assertEqual(self.acknowledged(c), [])

    def test_the_serving_peer_logs_counts_and_exports_it(self):
        config = self.config(event_recorder={"stdout_outputs": [{"name": "log"}]})
        a = self.world.alertmanager("a", config, flags=[*FLAGS, FEATURE]).start()
        b = self.world.alertmanager("b", config, [a], flags=[*FLAGS, FEATURE]).start()
        self.settle([a, b])
        self.fire(a, "h1", "h2")
        made = self.acknowledge(a, "h1", "h2")
        wait_for("the other peer to have it", lambda: len(self.acknowledged(b)) == 2)
        request("DELETE", b.address, f"/api/v2/acknowledgement/{made['id']}?createdBy=bob")
        wait_for("the undo", lambda: not self.acknowledged(a))
        for am, counts, line, kind, name in (
                (a, [2, 0], "Alerts acknowledged", "alertAcknowledged", "on-call"),
                (b, [0, 2], "Acknowledgement undone", "acknowledgementUndone", "bob")):
            self.assertEqual([am.metric(f"tocsin_acknowledgements{what}_total") for what in ("", "_undone")], counts)
            am.stop()
            self.assertRegex(am.log(), f'"{line}" id={made["id"]} alerts=2 alertname=Down created_by={name}')
            self.assertEqual(sorted((k, e["id"], e["createdBy"], e["labels"]["host"]) for event in read_events(am.log_path)
                                    for k, e in event["data"].items() if "cknowledge" in k),
                             [(kind, made["id"], name, host) for host in ("h1", "h2")])

    def test_a_new_episode_is_notified_even_with_the_old_start(self):
        am = self.single(self.config(escalate_after="1s"))
        self.fire(am, "h1")
        self.acknowledge(am, "h1")
        self.sink.wait(1, peer="team")
        self.resolve(am, "h1")
        self.sink.wait(1, peer="team", status="resolved")
        am.kill()
        am.start().post_alerts([self.firing["h1"]])
        self.sink.wait(1, peer="boss", status="firing")
        self.assertEqual(self.acknowledged(am), [])

    def test_it_survives_a_recovery_between_two_flushes_on_both_peers(self):
        peers = self.cluster("ab", self.config(repeat="2h", escalate_after="1h").replace('"1s"', '"1h"'))
        self.fire(peers[0], "h1")
        wait_for("both peers to know of the page", lambda: all(am.knows_a_notification() for am in peers), alive=peers)
        self.acknowledge(peers[0], "h1")
        wait_for("the other peer to have it", lambda: self.acknowledged(peers[1]))
        self.resolve(peers[0], "h1")
        wait_for("the other peer to have the resolution", lambda: not peers[1].alerts())
        self.fire(peers[1], "h1")
        wait_for("both peers to cover the return", lambda: all(self.acknowledged(am) for am in peers), alive=peers)

    def test_an_escalation_that_would_be_deduplicated_away_is_rejected(self):
        am = self.single()
        config = json.loads(self.config())
        config["route"]["routes"][1]["receiver"] = "team"
        with open(am.config_path, "w") as file:
            json.dump(config, file)
        reply = request("POST", am.address, "/-/reload")
        self.assertEqual(reply.status, 500)
        self.assertIn('routes with the matchers {}/{alertname="Down"} have the receiver "team"', reply.text)

    def test_a_resolution_ends_it_although_the_start_is_reused(self):
        am = self.single(self.config(escalate_after="1h"))
        self.fire(am, "h1")
        self.sink.wait(1, peer="team", status="firing")
        self.resolve(am, "h1")
        self.sink.wait(1, peer="team", status="resolved")
        self.expect_quiet(2)
        alert_again = {**self.firing["h1"], "endsAt": rfc3339(3600)}
        am.post_alerts([alert_again])
        wait_for("the second page", lambda: self.sink.messages[-1].status == "firing")
        self.acknowledge(am, "h1")
        self.resolve(am, "h1")
        self.sink.wait(2, peer="team", status="resolved")
        am.post_alerts([alert_again])
        self.assertEqual(self.acknowledged(am), [])

    def test_an_expiry_ends_it(self):
        am = self.single(self.config(escalate_after="1h"))
        self.firing["h1"] = alert("Down", 3600, host="h1")
        am.post_alerts([{**self.firing["h1"], "endsAt": rfc3339(3 + STALL_SECONDS)}])
        self.acknowledge(am, "h1")
        self.sink.wait(1, peer="team", status="resolved")
        am.post_alerts([self.firing["h1"]])
        self.assertEqual(self.acknowledged(am), [])

    def test_it_survives_a_kill_and_a_reload_until_it_is_undone(self):
        am = self.single(self.quiet_config())
        self.fire(am, "h1", "h2")
        made = self.acknowledge(am, "h1", "h2")
        wait_for("the notification to be logged", am.knows_a_notification, alive=[am])
        am.kill()
        self.world.write("a.yml", self.config(escalate_after="2s"))
        am.start().post_alerts(list(self.firing.values()))
        self.assertEqual(request("POST", am.address, "/-/reload").status, 200)
        self.expect_quiet(4)
        one = next(a["fingerprint"] for a in am.alerts() if a["labels"]["host"] == "h2")
        self.assertEqual(request("DELETE", am.address, f"/api/v2/acknowledgement/{made['id']}?fingerprint={one}").status, 200)
        self.assertEqual(hosts(self.sink.wait(1, peer="boss")[0]), {"h2": "firing"})
        self.assertEqual(self.acknowledged(am), ["h1"])
        for status in 200, 404:
            self.assertEqual(request("DELETE", am.address, f"/api/v2/acknowledgement/{made['id']}").status, status)

    def test_the_escalation_follows_when_the_time_is_up_not_at_its_next_interval(self):
        config = json.loads(self.config(escalate_after=f"{2 + STALL_SECONDS}s"))
        config["route"]["routes"][1]["group_interval"] = "1h"
        am = self.single(json.dumps(config))
        self.fire(am, "h1")
        began = time.time()
        self.acknowledge(am, "h1", duration=f"{4 + STALL_SECONDS}s")
        self.assertGreater(self.sink.wait(1, peer="boss")[0].at, began + 4 + STALL_SECONDS)

    def test_an_escalation_that_was_notified_gets_the_resolution(self):
        am = self.single(self.config(repeat="1h", escalate_after="0s"))
        self.fire(am, "h1")
        for receiver in "team", "boss":
            self.sink.wait(1, peer=receiver)
        self.acknowledge(am, "h1")
        self.reload(self.config(escalate_after="0s"), am)
        self.expect_quiet(4)
        self.resolve(am, "h1")
        self.sink.wait(1, peer="boss", status="resolved")

    def test_requests_are_checked(self):
        am = self.single()
        self.fire(am, "h1", "h2")
        earlier = {**self.firing["h1"], "startsAt": rfc3339(-60)}
        self.assertIn("none of these", self.acknowledge(am, status=409, alerts=[earlier]))
        made = self.acknowledge(am, alerts=[earlier, self.firing["h2"], self.firing["h2"]])
        self.assertEqual((made["acknowledged"], made["skipped"]), (1, 1))
        for fields, cause in [({"alerts": []}, "1 to 2000"), ({"alerts": [{"labels": {"a": "b"}}]}, "alerts[0]: startsAt"),
                              ({"createdBy": ""}, "createdBy is required"), ({"comment": "x" * 1025}, "longer than 1024"),
                              ({"duration": "soon"}, "invalid duration"), ({"duration": "31d"}, "30 days"),
                              ({"endsAt": rfc3339(-1)}, "30 days"), ({"duration": "1h", "endsAt": rfc3339(9)}, "either")]:
            self.assertIn(cause, self.acknowledge(am, "h1", status=400, **fields))
        self.assertEqual(self.acknowledged(am), ["h2"])

    def test_an_upstream_peer_is_named(self):
        config = {"route": {"receiver": "team"}, "receivers": [{"name": "team"}]}
        ours = self.world.alertmanager("a", json.dumps(config), flags=FLAGS).start()
        theirs = self.world.alertmanager("b", json.dumps(config), [ours], packaged=True, flags=FLAGS).start()
        self.settle([ours, theirs])
        self.fire(ours, "h1")
        self.assertEqual(self.acknowledge(ours, "h1")["unsupportedPeers"], [theirs.status()["cluster"]["name"]])


class Users(OnCall):
    def user_of_silence(self, am, headers):
        made = request("POST", am.address, "/api/v2/silences", SILENCE, headers).json()
        return am.get("/api/v2/silence/" + made["silenceID"], headers=headers).json().get("user")

    def test_a_header_counts_only_if_the_flag_names_it(self):
        header = {"X-Forwarded-User": "proxied"}
        self.assertIsNone(self.user_of_silence(self.single(), header))
        am = self.world.alertmanager("b", self.config(), cluster=False, flags=["--web.user-header=x-forwarded-user"]).start()
        self.assertEqual(self.user_of_silence(am, header), "proxied")
        self.fire(am, "h1")
        self.acknowledge(am, "h1", headers=header, createdBy="")
        made, = am.get("/api/v2/acknowledgements").json()
        self.assertEqual((made["createdBy"], made["user"]), ("proxied", "proxied"))

    def protected(self, web_config, name="a"):
        flag = "--web.config.file=" + self.world.write("web.yml", web_config)
        am = Process.start(self.world.alertmanager(name, self.config(), cluster=False, flags=[flag]))
        wait_for("the listener", lambda: "Listening on" in am.log(), alive=[am])
        return am

    def test_basic_authentication_guards_the_new_routes_and_names_the_user(self):
        am = self.protected(USERS)
        for method, path in [("GET", "acknowledgements"), ("POST", "acknowledgements"), ("DELETE", "acknowledgement/x"),
                             ("GET", "history"), ("GET", "history/summary")]:
            self.assertEqual(request(method, am.address, "/api/v2/" + path).status, 401)
        self.assertEqual(self.user_of_silence(am, LOGIN), "me")
        silence = am.get("/api/v2/silences", headers=LOGIN).json()[0]
        request("DELETE", am.address, "/api/v2/silence/" + silence["id"], headers=LOGIN)

        def events():
            return [(e["outcome"], e["createdBy"], e["user"]) for e in am.get("/api/v2/history", headers=LOGIN).json()["events"]]

        wait_for("both events", lambda: len(events()) >= 2, alive=[am])
        self.assertEqual(events(), [("expired", "anybody", "me"), ("saved", "anybody", "me")])

    def test_only_a_verified_certificate_names_the_user(self):
        server, client = certificates.leaf(), certificates.leaf(name="robot")
        context = certificates.context([client], ssl.PROTOCOL_TLS_CLIENT, check_hostname=False, verify_mode=ssl.CERT_NONE)
        for kind, user in ("RequireAndVerifyClientCert", "robot"), ("RequireAnyClientCert", None):
            am = self.protected(json.dumps({"tls_server_config": {
                "cert_file": certificates.pem_file(server), "key_file": certificates.key_file("leaf"),
                "client_auth_type": kind, "client_ca_file": certificates.pem_file(certificates.ROOT)}}), kind)
            connection = http.client.HTTPSConnection(am.address, context=context)
            connection.request("POST", "/api/v2/silences", json.dumps(SILENCE), {"Content-Type": "application/json"})
            connection.request("GET", "/api/v2/silence/" + json.load(connection.getresponse())["silenceID"])
            self.assertEqual(json.load(connection.getresponse()).get("user"), user)
            connection.close()
            am.stop()


if __name__ == "__main__":
    unittest.main()
