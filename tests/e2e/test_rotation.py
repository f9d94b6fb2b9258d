# SPDX-License-Identifier: Apache-2.0
"""The rotation of docs/guides/on-call.md always pages exactly one receiver. Only addresses, dates and timers are replaced."""

import datetime
import json
import os
import subprocess
import unittest

import yaml

from guide_text import examples
from harness import World, alert, holds, request

PAGE = "on-call.md"
DUTY = ["ana"] * 7 + ["ben"] * 7 + ["cem"] * 7 + ["ana"] * 7  # from 1 March
SWAPPED = {10: "cem", 17: "ben"}


class Rotation(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.recipe, = examples(PAGE, "A weekly rotation", "yaml")
        self.world.write("alertmanager.yml", self.recipe)

    def shell(self, commands):
        environment = os.environ | {"PATH": f"{self.world.programs}:{os.environ['PATH']}"}
        done = subprocess.run(["bash", "-ec", commands], cwd=self.world.folder, env=environment, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_the_routing_tests_of_the_page_pass(self):
        self.world.write("rotation_test.yml", *examples(PAGE, "Check who is paged", "yaml"))
        self.assertIn("SUCCESS: 3 tests", self.shell(*examples(PAGE, "Check who is paged", "sh")))
        self.shell("amtool check-config --fail-on-warnings --disable=never-active alertmanager.yml")  # the dates will pass

    def test_each_day_has_one_receiver_from_midnight_to_midnight(self):
        summer_time = datetime.datetime(2027, 3, 28, 3)
        tests = []
        for day in range(1, 32):
            receiver = SWAPPED.get(day, DUTY[day - 1]) if day <= len(DUTY) else "whole-team"
            for moment in datetime.datetime(2027, 3, day), datetime.datetime(2027, 3, day, 23, 59, 59):
                time = moment.isoformat() + ("+02:00" if moment >= summer_time else "+01:00")
                tests.append({"name": time, "time": time, "labels": {"alertname": "Down"}, "notified": [receiver]})
        self.world.write("days.yml", json.dumps({"config_file": "alertmanager.yml", "tests": tests}))
        self.assertIn("SUCCESS: 62 tests", self.shell("amtool config test days.yml"))

    def test_a_server_hands_a_firing_alert_over_and_catches_a_forgotten_day(self):
        sink = self.world.sink()

        def with_on_call(person):
            """The person has every day, and the days of the others are over."""
            config = yaml.safe_load(self.recipe.replace("https://sms.example.org/", sink.url("")).replace("2027", "2021"))
            config["route"] |= {"group_wait": "0s", "group_interval": "1s"}
            for interval in config["time_intervals"]:
                if interval["name"] == person:
                    interval["time_intervals"] = [{"weekdays": ["sunday:saturday"]}]
            return json.dumps(config)

        def hand_over(person):
            self.world.write("am.yml", with_on_call(person))
            self.assertEqual(request("POST", am.address, "/-/reload").status, 200)

        am = self.world.alertmanager("am", with_on_call("ana"), cluster=False).start()
        am.post_alerts([alert("Down", 3600)])
        sink.wait(1, peer="ana")
        self.shell(f"amtool --alertmanager.url=http://{am.address} ack add Down --author=ana")
        hand_over("ben")
        sink.wait(1, peer="ben")
        hand_over(None)
        sink.wait(1, peer="whole-team")
        am.post_alerts([alert("Down", -0.1)])
        sink.wait(1, peer="whole-team", status="resolved")
        expected = [("ana", "firing"), ("ben", "firing"), ("whole-team", "firing"), ("whole-team", "resolved")]
        holds("no other notification", lambda: [(m.peer, m.status) for m in sink.messages] == expected, 2,
              seen=lambda: sink.messages)


if __name__ == "__main__":
    unittest.main()
