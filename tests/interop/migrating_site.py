# SPDX-License-Identifier: Apache-2.0
"""Alertmanagers and two vmalerts with outages under way, and a verdict on what their webhook gets.

| Alert | What it does | What it catches |
| New | One more fires every second | A time in which no peer notifies |
| Lasting | Fires throughout, with a `for` longer than its lifetime | vmalerts that all start `for` again |
| Ended, Sibling | One group. The resolution of Ended is resent more often than Sibling | A flush of half a group |
| Inhibited, Cause | Inhibited is resent more often than Cause | A flush before the inhibitor has arrived |
| Silenced | Fires throughout | A lost silence |
"""

import contextlib
import itertools
import json
import math
import os
import signal
import threading
import time

from harness import ALERTMANAGER_PACKAGED, VMALERT_PACKAGED, World, need_program, request, rfc3339, under_load, wait_for
from listed_series import ListedSeries

UPSTREAM = {"alertmanager": ALERTMANAGER_PACKAGED, "vmalert": os.environ.get("UPSTREAM_VMALERT") or VMALERT_PACKAGED}
STANDING = ("lasting", "shared", "cause")

# In ticks, which are seconds unless the machine is so overloaded that alerts might expire.
FAST, INTERVAL, SLOW = 1, 2, 3
FOR = 12
GROUP_INTERVAL, PEER_TIMEOUT = 2, 0.5
RESEND_WAIT = 2 * SLOW  # stands for the 30 s that a new peer waits for resends, since group_wait limits those
PAGE_DELAY_MAX = 10


class Site(contextlib.ExitStack):
    def __init__(self, world: World, peers: int, is_tocsin: dict[str, bool], tick: int = 1):
        """is_tocsin: whether "alertmanager" and "vmalert" begin as Tocsin's."""
        super().__init__()
        for program in UPSTREAM.values():
            need_program(program)
        self.world, self.sink, self.tick = world, world.sink(), max(tick, round(under_load(0.4)))
        self.source = self.enter_context(ListedSeries())
        self.began, self.ended = {}, {}  # times, by (alert name, incident)
        self.lacks_start_delay_since = math.inf  # An old upstream may then flush before Cause and Sibling are resent.
        self.is_over = threading.Event()
        self.callback(self.is_over.set)
        self.outages = threading.Thread(target=self.cause_outages, daemon=True)
        self.flush_seconds = math.ceil((GROUP_INTERVAL + peers * PEER_TIMEOUT) * self.tick)
        self.config = {
            "route": {"receiver": "team", "group_by": ["incident"], "group_wait": f"{500 * self.tick}ms",
                      "group_interval": f"{GROUP_INTERVAL * self.tick}s",
                      "routes": [{"matchers": ['incident=~"muted|shared"'], "group_wait": f"{RESEND_WAIT * self.tick}s"}]},
            "receivers": [{"name": "team", "webhook_configs": [{"url": self.sink.url("team")}]}],
            "inhibit_rules": [{"source_matchers": ["alertname=Cause"], "target_matchers": ["alertname=Inhibited"]}]}
        flags = [f"--cluster.peer-timeout={PEER_TIMEOUT * self.tick}s", f"--cluster.gossip-interval={min(60 * self.tick, 200)}ms"]
        self.peers = [world.alertmanager(f"am-{i}", json.dumps(self.config), packaged=True, flags=flags) for i in range(peers)]
        for peer in self.peers:
            peer.introduce(self.peers)
        self.vmalerts = [world.vmalert(f"vmalert-{i}", self.rules(0), self.source.address, [peer.address for peer in self.peers],
                                       flags=["-external.url=http://127.0.0.1"]) for i in range(2)]
        for vmalert in self.vmalerts:  # With one path, both evaluate a group at the same time.
            vmalert.argv[1] = f"-rule={self.vmalerts[0].rules_path}"
        for kind, processes in ("alertmanager", self.peers), ("vmalert", self.vmalerts):
            for process in processes:
                process.ours = is_tocsin[kind]
                process.argv[0] = world.program(kind) if process.ours else UPSTREAM[kind]

    def rules(self, for_ticks: int) -> str:
        groups = {FAST: ("Ended", "Inhibited"), INTERVAL: ("New", "Lasting", "Silenced"), SLOW: ("Sibling", "Cause")}
        return json.dumps({"groups": [
            {"name": f"every-{interval}", "interval": f"{interval * self.tick}s", "rules": [
                {"alert": name, "expr": name, "for": f"{for_ticks * self.tick if name == 'Lasting' else 0}s"} for name in names]}
            for interval, names in groups.items()]})

    def fire(self, name: str, incident: str) -> None:
        self.began[name, incident] = time.time()
        self.source.results[name].append({"incident": incident})

    def resolve(self, name: str, incident: str) -> None:
        self.ended[name, incident] = time.time()
        self.source.results[name].remove({"incident": incident})

    def cause_outages(self) -> None:
        while not self.is_over.wait(self.tick):
            self.fire("New", f"new-{len(self.began)}")

    def messages(self, incident: str) -> list:
        return [message for message in self.sink.find() if message.body["groupLabels"].get("incident") == incident]

    def describe(self, incident: str) -> str:
        """For a failure: the incident's messages, and whether the machine has stalled, in which case alerts expire."""
        ticks = [at for (name, _), at in list(self.began.items()) if name == "New"]
        gap, ended_at = max((later - earlier, later) for earlier, later in itertools.pairwise(ticks))
        messages = ", ".join(f"{message.status} at {message.at - self.steps_began:.0f} s" for message in self.messages(incident))
        return f"({messages}; the longest tick took {gap:.1f} s, and ended at {ended_at - self.steps_began:.0f} s)"

    def wait(self, what: str, condition) -> None:
        wait_for(what, condition, seconds=30 * self.tick, every=0.2, alive=self.peers + self.vmalerts)

    def start(self) -> None:
        for name, incident in ("Lasting", "lasting"), ("Ended", "shared"), ("Sibling", "shared"), ("Cause", "cause"):
            self.fire(name, incident)
        for process in self.peers + self.vmalerts:
            process.start()
        request("POST", self.peers[0].address, "/api/v2/silences", {
            "matchers": [{"name": "alertname", "value": "Silenced", "isRegex": False}],
            "startsAt": rfc3339(), "endsAt": rfc3339(86400), "createdBy": "ann", "comment": "maintenance"})
        self.wait("the first pages", lambda: all(self.sink.find(name=name) for name, _ in self.began))
        self.wait("every peer to have the alerts and the silence", lambda: all(
            peer.is_settled(len(self.peers)) and len(peer.alerts()) == len(self.began) and peer.get("/api/v2/silences").json()
            for peer in self.peers))
        self.world.write(self.vmalerts[0].rules_path, self.rules(FOR))  # Setting `for` only now saves waiting for it.
        for vmalert in self.vmalerts:
            vmalert.popen.send_signal(signal.SIGHUP)
        self.resolve("Ended", "shared")
        self.fire("Inhibited", "muted")
        self.fire("Silenced", "muted")
        self.steps_began = time.time()
        self.outages.start()

    def wait_worst_moment(self) -> None:
        """Returns just after a post of the slow group, so that a peer that starts now gets it last."""
        def posted() -> list[str]:
            return [alert["endsAt"] for alert in self.peers[0].alerts("?filter=alertname%3DSibling")]
        before = posted()
        self.wait("a resend", lambda: posted() != before)

    def verdict(self) -> list[str]:
        """Ends an outage that lasted through all steps, awaits the last pages, and returns what was wrong."""
        self.is_over.set()
        self.outages.join()
        new = {incident: at for (name, incident), at in self.began.items() if name == "New"}
        self.resolve("Sibling", "shared")
        self.wait("a page for every new alert", lambda: all(map(self.messages, new)))
        self.wait("the incident to close", lambda: self.messages("shared")[-1].status == "resolved")
        faults = []
        for message in self.sink.find():
            incident = message.body["groupLabels"].get("incident")
            firing = {key[0] for key in self.began if key[1] == incident and self.ended.get(key, math.inf) > message.at}
            resolved = {alert["labels"]["alertname"] for alert in message.body["alerts"] if alert["status"] == "resolved"}
            when = f"{message} at {message.at - self.steps_began:.0f} s"
            if message.at > self.lacks_start_delay_since and set(message.names) <= {"Inhibited", "Ended"}:
                print("as the guide warns:", when)
            elif incident not in (*STANDING, *new):
                faults.append(f"not muted: {when}")
            elif firing & resolved or (firing and message.status == "resolved"):
                faults.append(f"false resolution: {when}")
            elif incident != "shared" and message.at - self.messages(incident)[0].at > self.delay_max():
                faults.append(f"repeated: {when}")
        delay = max(self.messages(incident)[0].at - at for incident, at in new.items())
        duplicates = sum(len(self.messages(incident)) - 1 for incident in new)
        print(f"{len(new)} new alerts, {duplicates} duplicates, the slowest page after {delay:.1f} s")
        return faults + [f"a page took {delay:.0f} s"] * (delay > self.delay_max())

    def delay_max(self) -> float:
        return PAGE_DELAY_MAX * max(self.tick, under_load(0.4))
