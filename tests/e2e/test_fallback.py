# SPDX-License-Identifier: Apache-2.0
"""Waits before a fallback receiver or an escalation, in real clusters and across kills."""

import json
import re
import shutil
import subprocess
import time
import unittest

from harness import STALL_SECONDS, holds, request, rfc3339, wait_for
from on_call import OnCall, due_times, hosts


class Waits(OnCall):
    def with_fallback(self, after):
        """`team` has a pager that rejects everything, and a chat that works."""
        self.pager = self.world.sink()
        self.pager.answers["/hook/pager"] = 400
        hook = {name: {"url": self.sink.url(name)} for name in ("chat", "sms")}
        return json.dumps({
            "route": {"receiver": "team", "group_by": ["alertname"], "group_wait": "0s", "group_interval": "1s"},
            "receivers": [{"name": "team", "fallback": {"receiver": "sms", "after": after},
                           "webhook_configs": [{"url": self.pager.url("pager")}, hook["chat"]]},
                          {"name": "sms", "webhook_configs": [hook["sms"]]}]})

    def statuses(self, peer):
        return [m.body["status"] for m in self.sink.find(peer=peer)]

    def test_the_cluster_falls_back_once_although_a_peer_dies_during_the_wait(self):
        after = 5 + STALL_SECONDS
        a, b, c = self.cluster("abc", self.with_fallback(f"{after}s"))
        began = time.time()
        self.fire(b, "h1")
        self.sink.wait(1, peer="chat")
        a.kill()
        message = self.sink.wait(1, peer="sms", alive=[b, c])[0]
        self.assertGreaterEqual(message.at - began, after)
        self.assertRegex(message.body["fallbackReason"], rf"receiver team .* within {after}s; webhook\[0\]: .*400")
        self.assertNotIn("fallbackReason", self.sink.find(peer="chat")[0].body)
        self.assertEqual([group["receiver"]["name"] for group in b.get("/api/v2/alerts/groups").json()], ["team"])
        self.resolve(c, "h1")
        self.sink.wait(1, peer="sms", status="resolved", alive=[b, c])
        holds("one pair", lambda: self.statuses("sms") == ["firing", "resolved"], 5, seen=lambda: self.sink.messages)
        del self.pager.answers["/hook/pager"]
        wait_for("the pager's backlog", lambda: [m.body["status"] for m in self.pager.messages] == ["firing", "resolved"])
        self.assertEqual(self.statuses("sms"), ["firing", "resolved"])

    def test_both_waits_outlast_the_replacement_of_all_peers(self):
        config = json.loads(self.with_fallback("1h"))
        config["route"]["routes"] = [{"continue": True}, {"receiver": "boss", "escalation": True, "group_wait": "2h"}]
        config["receivers"].append({"name": "boss", "webhook_configs": [{"url": self.sink.url("boss")}]})
        a, b = self.cluster("ab", json.dumps(config))
        a.argv.append(f"--cluster.peer={b.gossip}")

        def ends(am):
            return dict(due_times(am))

        self.fire(a, "h1")
        wait_for("both waits", lambda: all(ends(am).keys() == {"sms", "boss"} for am in (a, b)))
        holds("only the chat", lambda: not self.statuses("sms") + self.statuses("boss"), 3)
        first = ends(a)
        for am in (a, b):
            am.stop()
            shutil.rmtree(am.data)
            am.start()
            self.settle([a, b])
            wait_for("the same ends", lambda: all(abs(ends(am).get(name, 0) - at) < 2 for name, at in first.items()))

    def test_an_owed_page_outlasts_a_rollout_of_other_routes_without_disks(self):
        self.roll_out_other_routes(resends=True)

    def test_it_also_does_if_the_resolution_is_posted_once(self):
        self.roll_out_other_routes(resends=False)

    def roll_out_other_routes(self, resends):
        config = json.loads(self.with_fallback("1h"))
        a, b = self.cluster("ab", json.dumps(config))
        a.argv.append(f"--cluster.peer={b.gossip}")
        self.fire(a, "h1")
        self.sink.wait(1, peer="chat")
        resolution = {**self.firing["h1"], "endsAt": rfc3339()}
        a.post_alerts([resolution])
        self.sink.wait(1, peer="chat", status="resolved")
        config["route"]["group_by"] = ["alertname", "host"]
        for am in (b, a):
            am.stop()
            shutil.rmtree(am.data)
            self.world.write(am.name + ".yml", json.dumps(config))
            am.start()
            self.settle([a, b])
            if resends:
                am.post_alerts([resolution])
        del self.pager.answers["/hook/pager"]
        wait_for("the pager's backlog", lambda: [m.body["status"] for m in self.pager.messages] == ["firing", "resolved"])
        self.assertEqual(self.statuses("chat"), ["firing", "resolved"])

    def test_an_alert_that_resolved_falls_back_after_a_kill(self):
        am = self.single(self.with_fallback(f"{4 + STALL_SECONDS}s"))
        self.fire(am, "h1")
        self.sink.wait(1, peer="chat")
        self.resolve(am, "h1")
        self.sink.wait(1, peer="chat", status="resolved")
        am.kill()
        am.start()
        self.sink.wait(2, peer="sms", alive=[am])
        self.assertEqual([hosts(m) for m in self.sink.find(peer="sms")], [{"h1": "firing"}, {"h1": "resolved"}])

    def test_an_escalation_does_not_count_a_silence_from_before_a_restart(self):
        am = self.single(self.config(repeat="1h", escalate_after="3s"))
        silence = self.silence(am, "h1")
        self.fire(am, "h1")
        holds("no notification", lambda: not self.sink.messages, 4, seen=lambda: self.sink.messages)
        am.stop()
        am.start().post_alerts([self.firing["h1"]])
        began = time.time()
        self.assertEqual(request("DELETE", am.address, f"/api/v2/silence/{silence}").status, 200)
        self.assertGreaterEqual(self.sink.wait(1, peer="boss", alive=[am])[0].at - began, 3)

    def test_why_names_a_wait_while_it_runs(self):
        am = self.single(self.config(repeat="1h", escalate_after="1h"))

        def why():
            url = f"--alertmanager.url=http://{am.address}"
            return subprocess.check_output([self.world.program("amtool"), url, "why", "Down"], text=True)

        self.fire(am, "h1", "h2")
        wait_for("the wait", lambda: re.search(r"boss .* Waiting to escalate: 2 unacknowledged, the first until \S+Z\.\n", why()))
        self.acknowledge(am, "h1", "h2")
        wait_for("no wait", lambda: "Waiting to escalate" not in why())

    def test_the_person_on_call_is_reminded_once_before_the_wait_begins_again(self):
        a, *_ = peers = self.cluster("abc", self.config(repeat="1h", escalate_after=f"{5 + STALL_SECONDS}s"))
        self.fire(a, "h1")
        self.sink.wait(1, peer="team")
        self.acknowledge(a, "h1", duration="2s")
        escalation = self.sink.wait(1, peer="boss", alive=peers)[0]
        first, reminder = self.sink.find(peer="team")
        self.assertGreaterEqual(reminder.at - first.at, 2)
        self.assertGreaterEqual(escalation.at - first.at, 2 + 5 + STALL_SECONDS)
        self.assertEqual(reminder.body["notification_reason"], "repeat interval elapsed")


if __name__ == "__main__":
    unittest.main()
