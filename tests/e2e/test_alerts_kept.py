# SPDX-License-Identifier: Apache-2.0
"""Alerts outlive the process: neither a firing alert nor its end is lost, and nothing is told falsely."""

import os
import pathlib
import time
import unittest

from harness import ALERTMANAGER_PACKAGED, EXPIRY_SECONDS, STALL_SECONDS, World, alert, am_config, holds, wait_for
from on_call import OnCall, hosts

GROUP_INTERVAL = 1


def config_of(sink, group_wait="200ms"):
    return am_config(sink.url("am"), group_wait=group_wait, group_interval=f"{GROUP_INTERVAL}s")


def start(world, sink, **config):
    return world.alertmanager("am", config_of(sink, **config), cluster=False).start()


def statuses(sink):
    return [m.status for m in sink.find()]


def wait_logged(am):
    """A kill between the receiver's answer and this may have the message told again."""
    wait_for("the log's entry of team/webhook/1",
             lambda: any(b"webhook\x18\x01" in path.read_bytes() for path in pathlib.Path(am.data).glob("nflog*")), alive=[am])


class AlertsKept(unittest.TestCase):
    def end_is_told(self, end_process, down, life):
        """An alert is told, the process ends and comes back, its sender never does."""
        with World() as world:
            sink = world.sink()
            am = start(world, sink)
            am.post_alerts([alert("Ends", ends_in=life)])
            promised = time.monotonic() + life
            sink.wait(1, status="firing", alive=[am])
            wait_logged(am)
            end_process(am)
            time.sleep(down)  # the time that passes is what is tested
            am.start()
            sink.wait(1, EXPIRY_SECONDS, status="resolved", alive=[am])
            self.assertGreater(time.monotonic(), promised - 0.5)
            holds("one message of each kind", lambda: statuses(sink) == ["firing", "resolved"], GROUP_INTERVAL * 3)
            self.assertEqual(am.alerts(), [])
            am.kill()
            am.start()  # that the end was told is known, too
            holds("nothing more", lambda: statuses(sink) == ["firing", "resolved"], GROUP_INTERVAL * 3)
            am.stop()

    def test_killed_before_the_end_and_the_sender_is_gone(self):
        self.end_is_told(lambda am: am.kill(), down=0, life=5 + STALL_SECONDS)

    def test_killed_until_after_the_end_and_the_sender_is_gone(self):
        self.end_is_told(lambda am: am.kill(), down=4 + STALL_SECONDS, life=3 + STALL_SECONDS)

    def test_stopped_until_after_the_end_and_the_sender_is_gone(self):
        self.end_is_told(lambda am: am.stop(), down=4 + STALL_SECONDS, life=3 + STALL_SECONDS)

    def test_killed_before_the_first_message_and_the_sender_is_gone(self):
        with World() as world:
            sink = world.sink()
            am = start(world, sink, group_wait="1h")
            am.post_alerts([alert(f"Kept{i}", ends_in=3600) for i in range(20)])
            am.kill()
            world.write("am.yml", config_of(sink))
            am.start()
            self.assertEqual(len(am.alerts()), 20)
            sink.wait(20, status="firing", alive=[am])
            holds("one message per alert", lambda: len(sink.find()) == 20, GROUP_INTERVAL * 2)
            am.stop()

    def test_an_unconfirmed_alert_hides_no_new_outage(self):
        with World() as world:
            sink = world.sink()
            am = start(world, sink)
            am.post_alerts([alert("Down", ends_in=6 + STALL_SECONDS, host="a")])
            sink.wait(1, status="firing", alive=[am])
            wait_logged(am)
            am.kill()
            am.start()
            holds("no notification until endsAt has passed", lambda: len(sink.find()) == 1, 6 + STALL_SECONDS)
            for count, host in enumerate("ba", 2):
                am.post_alerts([alert("Down", ends_in=600, host=host)])
                sink.wait(count, status="firing", alive=[am])
            listed = [sorted(a["labels"]["host"] for a in m.body["alerts"]) for m in sink.find()]
            self.assertEqual(listed, [["a"], ["b"], ["a", "b"]])

    def sender_repeats(self, down):
        """A sender repeats what fires every second, and promises four seconds, or more under load."""
        with World() as world:
            sink = world.sink()
            am = start(world, sink)
            firing = lambda: alert("Lives", ends_in=4 + STALL_SECONDS)
            am.post_alerts([firing()])
            sink.wait(1, status="firing", alive=[am])
            wait_logged(am)
            for _ in range(3):
                am.kill()
                time.sleep(down)
                am.start()

                def repeat():
                    am.post_alerts([firing()])
                    return statuses(sink) == ["firing"]

                holds("one message, and no end", repeat, 6 + STALL_SECONDS, every=1, seen=lambda: statuses(sink))
            am.post_alerts([alert("Lives", ends_in=-0.1)])
            sink.wait(1, status="resolved", alive=[am])
            am.stop()

    def margin_test_killed_while_the_sender_repeats(self):
        self.sender_repeats(down=0)

    def margin_test_killed_for_longer_than_the_sender_promises(self):
        self.sender_repeats(down=6 + STALL_SECONDS)

    def test_killed_between_the_receivers_answer_and_the_log(self):
        """The outcome of the request is unknown, so "firing" is retried before "resolved"."""
        with World() as world:
            box = []
            sink = world.sink(on_message=lambda m: box.pop().popen.kill() if box else None)
            am = start(world, sink)
            box.append(am)
            am.post_alerts([alert("Doubt", ends_in=60)])
            am.wait_exit()
            am.start()
            am.post_alerts([alert("Doubt", ends_in=-0.1)])
            sink.wait(1, status="resolved", alive=[am])
            expected = ["firing", "firing", "resolved"]
            holds("one retry and one resolution", lambda: statuses(sink) == expected, GROUP_INTERVAL * 3)
            am.stop()

    def test_an_end_that_could_not_be_told(self):
        with World() as world:
            sink = world.sink()
            am = start(world, sink)
            am.post_alerts([alert("Ends", ends_in=60)])
            sink.wait(1, status="firing", alive=[am])
            sink.answers["/hook/am"] = 503
            am.post_alerts([alert("Ends", ends_in=-0.1)])
            wait_for("an attempt", lambda: len(sink.attempts) > 1, alive=[am])
            am.kill()
            sink.answers["/hook/am"] = 200
            world.write("am.yml", am_config(sink.url("am"), group_wait="200ms", group_interval="1s").replace(
                "resolve_timeout: 5m", "resolve_timeout: 6s"))
            am.start()
            sink.wait(1, status="resolved", alive=[am])
            am.stop()

    def test_a_damaged_file_never_stops_the_start(self):
        with World() as world:
            sink = world.sink()
            am = start(world, sink)
            am.post_alerts([alert(f"Kept{i}", ends_in=600) for i in range(10)])
            am.stop()
            path = os.path.join(am.data, "alerts.state")
            with open(path, "r+b") as f:
                f.seek(os.path.getsize(path) // 2)
                f.write(b"damage")
            am.start()
            self.assertGreaterEqual(len(am.alerts()), 8)
            self.assertIn("Damaged state files", am.log())
            am.kill()
            os.remove(path)
            os.mkdir(path)
            am.start()
            self.assertEqual(len(list(pathlib.Path(am.data).glob("alerts.state.unreadable.*"))), 1)
            am.post_alerts([alert("Later", ends_in=600)])
            am.stop()
            self.assertIn("Later", [a["labels"]["alertname"] for a in am.start().alerts()])

    @unittest.skipUnless(os.access(ALERTMANAGER_PACKAGED, os.X_OK), "prometheus-alertmanager is not installed")
    def test_the_packaged_one_takes_the_directory_over_and_gives_it_back(self):
        with World() as world:
            sink = world.sink()
            config = am_config(sink.url("am"), group_wait="200ms", group_interval="1s")
            am = start(world, sink)
            am.post_alerts([alert("Shared", ends_in=600)])
            sink.wait(1, alive=[am])
            am.stop()
            kept = sorted(name for name in os.listdir(am.data) if name.startswith("alerts."))
            bytes_kept = [os.path.getsize(os.path.join(am.data, name)) for name in kept]
            self.assertIn("alerts.state", kept)

            packaged = world.alertmanager("packaged", config, cluster=False, packaged=True)
            packaged.argv = [a.replace(packaged.data, am.data) for a in packaged.argv]
            packaged.start()
            packaged.post_alerts([alert("Shared", ends_in=600)])
            holds("nothing is told again", lambda: len(sink.find()) == 1, GROUP_INTERVAL * 3)
            packaged.stop()
            self.assertEqual([os.path.getsize(os.path.join(am.data, name)) for name in kept], bytes_kept)

            am.start()
            self.assertEqual([a["labels"]["alertname"] for a in am.alerts()], ["Shared"])
            am.post_alerts([alert("Shared", ends_in=-0.1)])
            sink.wait(1, status="resolved", alive=[am])
            holds("one message of each kind", lambda: statuses(sink) == ["firing", "resolved"], GROUP_INTERVAL * 2)
            am.stop()


class OldAlert(OnCall):
    def test_a_short_one_that_is_the_first_of_its_group_after_a_restart_is_notified(self):
        am = self.single(self.config("1h", "1h").replace('"1s"', '"1h"').replace('"0s"', '"2s"'))
        self.fire(am, "a")
        self.sink.wait(1)
        am.stop()
        am.start().post_alerts([alert("Down", 1 + STALL_SECONDS, starts_in=-30, host="b")])
        self.assertEqual(hosts(self.sink.wait(2)[1]), {"a": "firing", "b": "firing"})


if __name__ == "__main__":
    unittest.main(verbosity=2)
