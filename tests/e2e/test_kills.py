# SPDX-License-Identifier: Apache-2.0
"""kill -9 at random instants under load: nothing acknowledged is missing.

Alerts and silences are acknowledged by the answer to whoever sent them. A notification is when its
entry is in the log, which is read from the files after each kill: it must not be repeated, and one
that was delivered well before the kill, as time and other answers tell, must be there.

TOCSIN_KILLS is the number of kills; 500 in a nightly run.
"""

import collections
import glob
import http.client
import os
import random
import threading
import time
import unittest

from harness import World, alert, am_config, request, rfc3339, seed_of_the_run, wait_for

NIGHTLY = os.environ.get("TOCSIN_NIGHTLY") == "1"
KILLS = int(os.environ.get("TOCSIN_KILLS") or (500 if NIGHTLY else 20))
LIFE = 0.4  # seconds on average
FIRING, SILENCES = 40, 20  # kept at a time


class Sender:
    """Changes things one after another until the program dies. An answer makes a change certain; the
    last one, that has none, may have happened or not."""

    def __init__(self, dice, kept):
        self.am, self.dice, self.kept = None, dice, kept
        self.made, self.acknowledged, self.slowest = 0, 0, 0.0
        self.on, self.off = set(), set()  # for certain

    def life(self):
        while True:
            start = time.monotonic()
            try:
                self.change()
            except (OSError, http.client.HTTPException):
                return
            self.acknowledged += 1
            self.slowest = max(self.slowest, time.monotonic() - start)

    def change(self):
        if len(self.on) >= self.kept:
            name = self.dice.choice(sorted(self.on))
            self.on.discard(name)
            self.end(name)
            self.off.add(name)
        else:
            self.made += 1
            self.on.add(self.begin(self.made))

    def check(self, case, found):
        """What is there after the restart is what was acknowledged."""
        case.assertEqual(self.on - found, set(), "missing")
        case.assertEqual(self.off & found, set(), "ended, and there again")
        case.assertLessEqual(len(found - self.on), 1, "nobody made these")
        self.on = found


class Alerts(Sender):
    def begin(self, number):
        self.am.post_alerts([alert(f"K{number}", ends_in=3600)])
        return f"K{number}"

    def end(self, name):
        self.am.post_alerts([alert(name, ends_in=-0.01)])

    def found(self):
        return {a["labels"]["alertname"] for a in self.am.alerts()}


class Silences(Sender):
    def begin(self, number):
        reply = request("POST", self.am.address, "/api/v2/silences", {
            "matchers": [{"name": "number", "value": str(number), "isRegex": False}],
            "startsAt": rfc3339(), "endsAt": rfc3339(3600), "createdBy": "test", "comment": "test"})
        if reply.status != 200:
            raise AssertionError(reply.text)
        return reply.json()["silenceID"]

    def end(self, silence):
        reply = request("DELETE", self.am.address, f"/api/v2/silence/{silence}")
        if reply.status != 200:
            raise AssertionError(reply.text)

    def found(self):
        return {s["id"] for s in self.am.get("/api/v2/silences?expired=false").json()}


class Messages:
    """Which alerts the receiver has heard of, and how often it may."""

    def __init__(self, world, senders):
        self.sink = world.sink(on_message=self.arrived, on_answered=self.answered)
        self.senders = senders
        self.told = collections.Counter()  # that it fires, by name
        self.allowed = {}  # how often, at the end: what the log has is not told again
        self.delivered = {}  # in this life: name to progress()
        self.external_url = ""  # of this life; the sink may respond to a request only after its sender was killed

    def start(self, am, life):
        self.external_url = f"http://life-{life}.test"
        am.argv = [word for word in am.argv if "--web.external-url" not in word] + [f"--web.external-url={self.external_url}"]
        self.delivered.clear()
        am.start()

    def progress(self):
        """When, and how much the program had answered by then."""
        return time.monotonic(), sum(sender.acknowledged for sender in self.senders)

    def arrived(self, message):
        if message.status == "firing":
            self.told[message.names[0]] += 1

    def answered(self, message):
        if message.status == "firing" and message.body["externalURL"] == self.external_url:
            self.delivered[message.names[0]] = self.progress()

    def after_kill(self, case, folder):
        killed_at, answers = self.progress()
        enough = 0.2 + 5 * max(sender.slowest for sender in self.senders)
        log = b""
        for path in glob.glob(os.path.join(folder, "nflog*")):
            with open(path, "rb") as f:
                log += f.read()
        for name in self.told.keys() - self.allowed.keys():
            if b'{alertname="%s"}' % name.encode() in log:
                self.allowed[name] = self.told[name]
            elif name in self.delivered:
                at, answers_then = self.delivered[name]
                case.assertFalse(killed_at - at > enough and answers - answers_then > 50,
                                 f"{name} was told, and the log does not have it")

    def repeated(self):
        return {name: self.told[name] for name, allowed in self.allowed.items() if self.told[name] > allowed}


class Kills(unittest.TestCase):
    def test_nothing_acknowledged_is_missing(self):
        dice = random.Random(seed_of_the_run())
        start = time.monotonic()
        with World() as world:
            senders = [Alerts(random.Random(dice.random()), FIRING), Silences(random.Random(dice.random()), SILENCES)]
            messages = Messages(world, senders)
            am = world.alertmanager("am", am_config(messages.sink.url("am"), group_wait="0s", group_interval="1s", only_url=True),
                                    cluster=False)
            for sender in senders:
                sender.am = am
            for life in range(KILLS):
                messages.start(am, life)
                for sender in senders:
                    sender.check(self, sender.found())
                am.post_alerts([alert(name, ends_in=3600) for name in senders[0].on])  # senders repeat
                threads = [threading.Thread(target=sender.life) for sender in senders]
                for thread in threads:
                    thread.start()
                time.sleep(dice.uniform(0, 2 * LIFE))  # the instant
                am.kill()
                for thread in threads:
                    thread.join()
                messages.after_kill(self, am.data)
            am.start()
            for sender in senders:
                sender.check(self, sender.found())
            firing = senders[0].on
            am.post_alerts([alert(name, ends_in=3600) for name in firing])
            wait_for("every alert to be told", lambda: firing <= messages.told.keys(), alive=[am])
            self.assertEqual(messages.repeated(), {})
            for sender in senders:
                self.assertGreater(sender.acknowledged, KILLS)
            am.stop()
            print(f"{KILLS} kills in {time.monotonic() - start:.0f} s: {senders[0].acknowledged} changes of alerts "
                  f"and {senders[1].acknowledged} of silences acknowledged, {len(messages.told)} alerts told, "
                  f"{messages.told.total() - len(messages.told)} of them again")


if __name__ == "__main__":
    unittest.main(verbosity=2)
