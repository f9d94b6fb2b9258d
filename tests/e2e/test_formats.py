# SPDX-License-Identifier: Apache-2.0
"""Data folders of earlier releases open whole.

data/states-1 is from commit 6ea2156, with the flags and the configuration below. Of each pair of alerts, log entries
and silences one is in the snapshots, by a clean stop, and one in the journals, by a kill.

data/marks-1 is from commit cdec613, which kept delivery marks in its alert records; data/ledger-1 has a ledger of
format 1. Both were written by peer() below, stopped/ ending with SIGTERM (snapshots) and killed/ with SIGKILL
(journals). Firing alerts and silences last a century. Each alert is its own group:

    Notified  firing and notified
    Silenced  notified, then silenced
    Closed    notified as firing and as resolved
    Waiting   firing, still in the long group_wait of a route that only the writer had
    Refused   firing; the receiver responded 503
    Owed      notified, then resolved; the receiver responded 503
    InDoubt   (marks-1 only) resolved while its firing notification had no response
    Missed    (ledger-1 only) fired and resolved while the receiver responded 503

data/tokens-1 is from commit c927118, written by peer_with_tokens() in the same two ways. Its one alert, Notified, was
notified to the tokens a and b.

data/waits-1 is from commit 9431a57, written by peer_with_waits() in the same two ways. The pager has rejected its one alert,
Unanswered, whose escalation and fallback have waited for a few seconds.
"""

import json
import pathlib
import shutil
import unittest

from harness import World, alert, am_config, holds, request, wait_for

DATA = pathlib.Path(__file__).parent / "data"
CENTURY = "876000h"
NAMES = ["InJournal", "InSnapshot"]
FIRING = ["Notified", "Refused", "Silenced", "Waiting"]


def peer(world, sink):
    """An alertmanager whose destination is the same on every port and in every folder: a relative url_file."""
    world.write("url", sink.url("am"))
    config = am_config("url", group_wait="0s", group_interval="200ms", repeat_interval=CENTURY)
    am = world.alertmanager("am", config.replace("- url:", "- url_file:"), cluster=False,
                            flags=[f"--data.retention={CENTURY}", f"--dispatch.give-up-after={CENTURY}"])
    am.argv = [arg.replace(am.config_path, "am.yml") for arg in am.argv]
    return am


def peer_with_waits(world, sink):
    def receiver(name, **settings):
        world.write(name, sink.url(name))
        return {"name": name, "webhook_configs": [{"url_file": name}], **settings}

    sink.answers["/hook/pager"] = 503
    am = peer(world, sink)
    world.write("am.yml", json.dumps({
        "route": {"receiver": "pager", "group_by": ["alertname"], "group_wait": "0s", "group_interval": "1s",
                  "routes": [{"continue": True}, {"receiver": "lead", "escalation": True, "group_wait": "10m"}]},
        "receivers": [receiver("pager", fallback={"receiver": "sms", "after": "10m"}), receiver("lead"), receiver("sms")]}))
    return am


def config_with_tokens(sink, tokens):
    """The sink is the proxy, so that the URLs are the same on every port."""
    return json.dumps({
        "route": {"receiver": "team", "group_by": ["alertname"], "group_wait": "0s", "group_interval": "200ms",
                  "repeat_interval": CENTURY},
        "receivers": [{"name": "team", "webhook_configs": [
            {"url": f"http://127.0.0.1:1/hook?token={token}", "http_config": {"proxy_url": "http://" + sink.address}}
            for token in tokens]}]})


def peer_with_tokens(world, sink):
    return world.alertmanager("am", config_with_tokens(sink, "ab"), cluster=False, flags=[f"--data.retention={CENTURY}"])


class Formats(unittest.TestCase):
    def test_format_1(self):
        with World() as world:
            sink = world.sink()
            config = am_config(sink.url("am"), group_wait="0s", group_interval="200ms", repeat_interval=CENTURY, only_url=True)
            am = world.alertmanager("am", config, cluster=False, flags=[f"--data.retention={CENTURY}"])
            shutil.copytree(DATA / "states-1", am.data)
            am.start()
            self.assertNotIn("level=ERROR", am.log())
            self.assertEqual(sorted(a["labels"]["alertname"] for a in am.alerts()), NAMES)
            self.assertEqual(sorted(s["comment"] for s in am.get("/api/v2/silences").json()), NAMES)
            am.post_alerts([alert(name) for name in (*NAMES, "New")])
            sink.wait(1, name="New", alive=[am])
            holds("nobody is told again", lambda: len(sink.find()) == 1, 1)
            am.stop()

    # Only its mark says that InDoubt may have been notified: the notification log has no entry for it.
    def test_marks_stopped(self):
        self.check_delivery_continues("marks-1/stopped", InDoubt=["resolved"])

    def test_marks_killed(self):
        self.check_delivery_continues("marks-1/killed", InDoubt=["resolved"])

    # Only the ledger knows that Missed is owed: the notification log has no entry for it.
    def test_ledger_stopped(self):
        self.check_delivery_continues("ledger-1/stopped", Missed=["firing", "resolved"])

    def test_ledger_killed(self):
        self.check_delivery_continues("ledger-1/killed", Missed=["firing", "resolved"])

    def test_waits_that_ended_during_the_downtime_are_over(self):
        for folder in ("waits-1/stopped", "waits-1/killed"):
            with self.subTest(folder), World() as world:
                sink = world.sink()
                am = peer_with_waits(world, sink)
                shutil.copytree(DATA / folder, am.data)
                am.start()
                am.post_alerts(am.get("/api/v2/alerts").json())
                sink.wait(1, peer="lead", alive=[am])
                sink.wait(1, peer="sms", alive=[am])

    def test_tokens_stopped(self):
        self.check_tokens_continue("tokens-1/stopped")

    def test_tokens_killed(self):
        self.check_tokens_continue("tokens-1/killed")

    def check_tokens_continue(self, folder):
        with World() as world:
            sink = world.sink()
            am = peer_with_tokens(world, sink)
            shutil.copytree(DATA / folder, am.data)
            am.start()
            am.post_alerts([alert(name, ends_in=3600) for name in ("Notified", "New")])
            expected = {"New": ["firing"] * 2}
            self.check_received(am, sink, expected)

            world.write("am.yml", config_with_tokens(sink, "ac"))
            self.assertEqual(request("POST", am.address, "/-/reload").status, 200)
            self.check_received(am, sink, expected)

            am.post_alerts([alert("Notified", ends_in=-0.1)])
            self.check_received(am, sink, {**expected, "Notified": ["resolved"] * 2})
            self.assertEqual(sorted(m.peer for m in sink.find(status="resolved")), ["hook?token=a", "hook?token=c"])
            am.stop()

    def check_delivery_continues(self, folder, **also_owed):
        with World() as world:
            sink = world.sink()
            am = peer(world, sink)
            shutil.copytree(DATA / folder, am.data)
            am.start()
            self.assertEqual({a["labels"]["alertname"]: a["status"]["state"] for a in am.alerts()},
                             {**dict.fromkeys(FIRING, "active"), "Silenced": "suppressed"})
            [silence] = am.get("/api/v2/silences").json()

            # A resend ends the wait of restored alerts. The resolved ones are known from the disk alone.
            am.post_alerts([alert(name, ends_in=3600) for name in FIRING])
            expected = {"Waiting": ["firing"], "Refused": ["firing"], "Owed": ["resolved"], **also_owed}
            self.check_received(am, sink, expected)

            self.assertEqual(request("DELETE", am.address, "/api/v2/silence/" + silence["id"]).status, 200)
            self.check_received(am, sink, expected)

            am.post_alerts([alert(name, ends_in=-0.1) for name in FIRING])
            for name in FIRING:
                expected.setdefault(name, []).append("resolved")
            self.check_received(am, sink, expected)
            am.stop()
            self.assertNotIn("level=ERROR", am.log())

    def check_received(self, am, sink, expected):
        """The sink gets exactly these notifications: {alertname: statuses in order}."""
        def received():
            statuses = {}
            for message in sink.find():
                statuses.setdefault(message.names[0], []).append(message.status)
            return statuses

        count = sum(map(len, expected.values()))
        wait_for(f"the notifications {expected}", lambda: len(sink.find()) >= count, alive=[am])
        holds(f"only {expected} is notified", lambda: received() == expected, 0.6, seen=received)


if __name__ == "__main__":
    unittest.main(verbosity=2)
