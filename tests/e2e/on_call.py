# SPDX-License-Identifier: Apache-2.0
"""What the tests of acknowledgements and of the history share."""

import json
import unittest
import urllib.parse
from datetime import datetime

from harness import STALL_SECONDS, World, alert, request, rfc3339, wait_for

FLAGS = ["--cluster.peer-timeout=1s", "--cluster.settle-timeout=1s"]
FIRST_PEER_SENDS = [f"--cluster.peer-timeout={1 + STALL_SECONDS}s", *FLAGS[1:]]


def hosts(message):
    return {a["labels"]["host"]: a["status"] for a in message.body["alerts"]}


def due_times(am):
    """Each escalation or fallback that is not due yet, as a pair of its receiver and the time."""
    return [(answer["receiver"], datetime.fromisoformat(answer["until"]).timestamp())
            for found in am.get("/api/v2/why").json()["alerts"] for answer in found["destinations"]
            if answer["state"] == "scheduled"]


class OnCall(unittest.TestCase):
    """The alert Down goes to `team` at once, and to the escalation `boss` later."""

    def setUp(self):
        self.world = self.enterContext(World())
        self.sink = self.world.sink()
        self.firing = {}

    def config(self, repeat="2s", escalate_after="4s", **more):
        return json.dumps({
            "route": {"receiver": "team", "group_by": ["alertname"], "group_wait": "0s", "group_interval": "1s",
                      "repeat_interval": repeat, "routes": [
                          {"matchers": ["alertname=Down"], "continue": True},
                          {"matchers": ["alertname=Down"], "receiver": "boss", "escalation": True,
                           "group_wait": escalate_after},
                          *more.pop("routes", [])]},
            "receivers": [{"name": name, "webhook_configs": [{"url": self.sink.url(name)}]} for name in ("team", "boss")],
            **more})

    def quiet_config(self, **more):
        """Nothing repeats or escalates. A test that must act before either starts with this, and then reloads."""
        return self.config(repeat="4h", escalate_after="1h", **more)

    def single(self, config=None, flags=()):
        return self.world.alertmanager("a", config or self.config(), cluster=False, flags=flags).start()

    def settle(self, peers):
        wait_for("the cluster to settle", lambda: all(am.is_settled(len(peers)) for am in peers), alive=peers)
        return peers

    def cluster(self, names, config=None, flags=FLAGS):
        peers = []
        for name in names:
            peers.append(self.world.alertmanager(name, config or self.config(), peers, flags=flags).start())
        return self.settle(peers)

    def reload(self, config, *peers):
        for am in peers:
            self.world.write(am.name + ".yml", config)
            self.assertEqual(request("POST", am.address, "/-/reload").status, 200)

    def fire(self, am, *names, name="Down"):
        for host in names:
            self.firing[host] = {**alert(name, 3600, starts_in=0, host=host), "annotations": {"summary": f"{host} is down"}}
        am.post_alerts([self.firing[host] for host in names])

    def resolve(self, am, *names):
        am.post_alerts([{**self.firing[host], "endsAt": rfc3339()} for host in names])

    def acknowledge(self, am, *names, status=200, headers=None, **fields):
        body = {"alerts": [self.firing[host] for host in names], "createdBy": "on-call", "comment": "on it", **fields}
        reply = request("POST", am.address, "/api/v2/acknowledgements", body, headers)
        self.assertEqual(reply.status, status, reply.text)
        return reply.json()

    def silence(self, am, host):
        body = {"matchers": [{"name": "host", "value": host, "isRegex": True}], "createdBy": "ann", "comment": "planned",
                "startsAt": rfc3339(), "endsAt": rfc3339(3600)}
        return request("POST", am.address, "/api/v2/silences", body).json()["silenceID"]

    def acknowledged(self, am):
        return sorted(a["labels"]["host"] for a in am.get("/api/v2/acknowledgements").json())

    def history(self, am, path="", **query):
        reply = am.get(f"/api/v2/history{path}?" + urllib.parse.urlencode(query, doseq=True))
        self.assertEqual(reply.status, 200, reply.text)
        return reply.json()

    def events(self, am, **query):
        """All pages, oldest first."""
        found, page = [], {"next": ""}
        while "next" in page:
            page = self.history(am, cursor=page["next"], **query)
            found += page["events"]
        return found[::-1]
