# SPDX-License-Identifier: Apache-2.0
"""The parts of docs/internals/delivery.md that the simulation lacks: size limits, giving up, real files and secrets."""

import json
import pathlib
import unittest

from harness import World, alert, holds, request, rfc3339, wait_for


def config(*webhooks, **route):
    return json.dumps({"route": {"receiver": "team", "group_wait": "0s", "group_interval": "300ms", **route},
                       "receivers": [{"name": "team", "webhook_configs": webhooks}]})


class Delivery(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.sink = self.world.sink()
        self.url = self.sink.url("am")

    def start(self, *flags, **webhook):
        self.am = self.world.alertmanager("am", config({"url": self.url, **webhook}), cluster=False, flags=flags).start()

    def reload(self, *webhooks, **route):
        self.world.write("am.yml", config(*webhooks, **route))
        self.assertEqual(request("POST", self.am.address, "/-/reload").status, 200)

    def resolve_during_outage(self):
        self.sink.answers["/hook/am"] = 503
        self.am.post_alerts([alert("Short", starts_in=-60)])
        wait_for("two attempts", lambda: len(self.sink.attempts) >= 2, alive=[self.am])
        self.am.post_alerts([alert("Short", starts_in=-60, ends_in=-0.1)])

    def test_backlog_survives_kill(self):
        self.start()
        self.resolve_during_outage()
        self.am.kill()
        self.sink.answers.clear()
        self.am.start()
        self.sink.wait(1, status="resolved", alive=[self.am])
        self.assertEqual([m.status for m in self.sink.find()][-2:], ["firing", "resolved"])
        self.am.stop()

    def test_backlog_is_given_up(self):
        self.start("--dispatch.give-up-after=1s")
        self.resolve_during_outage()
        wait_for("the counter", lambda: self.am.metric("tocsin_notifications_given_up_total") == 1, alive=[self.am])
        self.am.stop()
        self.assertIn("Giving up on notifications", self.am.log())

    def test_max_alerts_keeps_news_and_status(self):
        self.start(max_alerts=1)
        for count, posted in enumerate([alert("A"), alert("B"), alert("A", ends_in=-0.1)], 1):
            self.am.post_alerts([posted])
            self.sink.wait(count, alive=[self.am])
        self.assertEqual([(m.names, m.status, m.body["truncatedAlerts"]) for m in self.sink.find()[:3]],
                         [(["A"], "firing", 0), (["B"], "firing", 1), (["A"], "firing", 1)])
        self.am.stop()

    def test_max_alerts_of_one_lists_no_resolution_after_a_firing_alert(self):
        self.start(max_alerts=1)
        for count, posted in enumerate([alert("A"), alert("B")], 1):
            self.am.post_alerts([posted])
            self.sink.wait(count, alive=[self.am])
        self.am.post_alerts([alert("B", ends_in=-0.1)])
        holds("no list without a firing alert", lambda: len(self.sink.find()) == 2, 2)
        self.am.post_alerts([alert("A", ends_in=-0.1)])
        self.assertEqual([m.names for m in self.sink.wait(2, status="resolved")], [["A"], ["B"]])
        self.am.stop()

    def test_413_halves_the_notification(self):
        self.start()
        self.sink.answers["/hook/am"] = 413
        self.am.post_alerts([alert(name) for name in "ABCD"])
        wait_for("three attempts", lambda: len(self.sink.attempts) >= 3, alive=[self.am])
        self.assertEqual([(len(m.names), m.body["truncatedAlerts"]) for m in self.sink.attempts[:3]], [(4, 0), (2, 2), (1, 3)])
        self.am.stop()

    def test_news_that_413_cuts_off_follows(self):
        self.start()
        self.sink.answers["/hook/am"] = lambda m: 413 if len(m.names) > 2 else 200
        self.am.post_alerts([alert(name) for name in "ABCDEFGH"])
        self.sink.wait(4, alive=[self.am])
        self.assertEqual(sorted(name for m in self.sink.messages for name in m.names), list("ABCDEFGH"))
        self.am.stop()

    def test_rejected_backlog_holds_back_no_other_alert(self):
        self.start()
        self.resolve_during_outage()
        for status in (400, 413, 500):
            self.sink.answers["/hook/am"] = lambda m, status=status: status if "Short" in m.names else 200
            self.am.post_alerts([alert(f"After{status}")])
            self.sink.wait(1, name=f"After{status}", alive=[self.am])
        self.sink.answers.clear()
        self.sink.wait(2, name="Short", alive=[self.am])
        self.am.stop()

    def test_corrected_url_gets_what_was_owed(self):
        self.start()
        self.resolve_during_outage()
        self.reload({"url": self.sink.url("corrected")})
        self.sink.wait(2, alive=[self.am])
        self.assertEqual([(m.peer, m.status) for m in self.sink.messages], [("corrected", "firing"), ("corrected", "resolved")])
        self.am.stop()

    def test_new_url_is_a_new_destination_and_new_password_is_not(self):
        self.start(url=self.url.replace("//", "//user:first@"))
        self.am.post_alerts([alert("A")])
        self.sink.wait(1, alive=[self.am])
        self.reload({"url": self.sink.url("marker")}, {"url": self.url.replace("//", "//user:marker@")})
        self.sink.wait(1, peer="marker", alive=[self.am])
        holds("each destination is notified once", lambda: len(self.sink.find()) == 2, 1)
        self.am.stop()
        for path in pathlib.Path(self.am.data).iterdir():
            self.assertNotIn(b"marker", path.read_bytes())

    def rooms(self, *tokens):
        return [{"url": f"{self.url}?token={token}"} for token in tokens]

    def expect_received(self, *expected):
        """Since the last call: pairs of token and status."""
        def received():
            return sorted((m.peer.partition("=")[2], m.status) for m in self.sink.find())
        self.sink.wait(len(expected), alive=[self.am])
        holds(f"only {expected} is notified", lambda: received() == sorted(expected), 1, seen=received)
        self.sink.messages.clear()

    def test_rotated_token_is_the_same_destination(self):
        self.start(**self.rooms("first")[0])
        self.am.post_alerts([alert("A", starts_in=-60)])
        self.expect_received(("first", "firing"))
        for token in "second", "first":
            self.reload(*self.rooms(token))
            self.expect_received()
        for token, end in ("third", self.am.stop), ("fourth", self.am.kill):
            end()
            self.world.write("am.yml", config(*self.rooms(token)))
            self.am.start()
            self.am.post_alerts([alert("A", starts_in=-60)])
            self.expect_received()
        self.am.post_alerts([alert("A", starts_in=-60, ends_in=-0.1)])
        self.expect_received(("fourth", "resolved"))
        self.am.stop()

    def test_rotated_token_closes_the_incident_of_an_edited_route(self):
        self.start(**self.rooms("first")[0])
        self.am.post_alerts([alert("A", starts_in=-60)])
        self.expect_received(("first", "firing"))
        self.reload(*self.rooms("second"), group_by=["alertname"])
        self.expect_received(("second", "firing"))
        self.am.post_alerts([alert("A", starts_in=-60, ends_in=-0.1)])
        closed = self.sink.wait(2, status="resolved", alive=[self.am])
        self.assertEqual({m.group_key for m in closed}, {"{}:{}", '{}:{alertname="A"}'})
        self.am.stop()

    def test_rotated_token_gets_what_was_owed(self):
        self.start(**self.rooms("expired")[0])
        self.sink.answers["/hook/am?token=expired"] = 503
        self.resolve_during_outage()
        self.reload(*self.rooms("valid"))
        self.expect_received(("valid", "firing"), ("valid", "resolved"))
        self.am.stop()

    def test_integrations_that_differ_only_in_the_token_are_all_notified(self):
        self.start(**self.rooms("a")[0])
        self.am.post_alerts([alert("A", starts_in=-60)])
        self.expect_received(("a", "firing"))
        for tokens, added in ("ba", "b"), ("bac", "c"), ("cba", ""), ("ba", ""), ("ad", "d"):
            self.reload(*self.rooms(*tokens))
            self.expect_received(*[(token, "firing") for token in added])
        self.am.post_alerts([alert("A", starts_in=-60, ends_in=-0.1)])
        self.expect_received(("a", "resolved"), ("d", "resolved"))
        self.am.stop()

    def collect_an_alert_of_two_senders(self):
        """Returns the second sender's resolution."""
        self.start("--alerts.gc-interval=50ms")
        copies = [alert("Over", starts_in=-60, ends_in=600), alert("Over", starts_in=-50, ends_in=600)]
        self.am.post_alerts(copies)
        self.sink.wait(1)
        resolutions = [{**copy, "endsAt": rfc3339(-1)} for copy in copies]
        self.am.post_alerts(resolutions)
        self.sink.wait(2)
        wait_for("the collection", lambda: self.am.metric("tocsin_alerts_stored") == 0)
        return resolutions[1]

    def test_a_second_senders_resend_after_garbage_collection_is_not_notified(self):
        resolution = self.collect_an_alert_of_two_senders()
        holds("nothing is notified until the ledger's next second", lambda: len(self.sink.messages) == 2, 1)
        self.am.post_alerts([alert("Next")])
        self.sink.wait(3)
        self.am.post_alerts([resolution])
        holds("the resend is not notified", lambda: len(self.sink.messages) == 3, 1.5, seen=self.sink.find)
        self.am.stop()

    def test_a_later_outage_of_which_only_the_resolution_arrives_is_notified(self):
        self.start()
        for count, posted in enumerate([alert("Lasting"), alert("Brief", starts_in=-60),
                                        alert("Brief", starts_in=-60, ends_in=-30)], 1):
            self.am.post_alerts([posted])
            self.sink.wait(count)
        holds("nothing is notified until the ledger's next second", lambda: len(self.sink.messages) == 3, 1)
        self.am.post_alerts([alert("Next")])
        self.sink.wait(4)
        self.am.post_alerts([alert("Brief", starts_in=-10, ends_in=-0.1)])
        listed = {a["labels"]["alertname"]: a["status"] for a in self.sink.wait(5)[4].body["alerts"]}
        self.assertEqual(listed, {"Brief": "resolved", "Lasting": "firing", "Next": "firing"})
        self.am.stop()

    def expect_next_outage_to_survive(self, resolution):
        self.am.post_alerts([alert("Over", starts_in=0, ends_in=600)])
        self.sink.wait(2, status="firing")
        self.am.post_alerts([resolution])
        self.assertEqual(len(self.am.alerts()), 1)
        holds("the last notification is firing", lambda: self.sink.find()[-1].status == "firing", 1.5, seen=self.sink.find)
        self.am.stop()

    def test_a_collected_resolution_does_not_end_the_next_outage(self):
        self.expect_next_outage_to_survive(self.collect_an_alert_of_two_senders())

    @unittest.expectedFailure  # A known defect of G4: tombstones are not stored.
    def test_a_collected_resolution_does_not_end_the_next_outage_after_a_restart(self):
        resolution = self.collect_an_alert_of_two_senders()
        self.am.stop()
        self.am.start()
        self.expect_next_outage_to_survive(resolution)

    def test_other_parameter_is_a_new_destination(self):
        self.start(url=self.url + "?channel=a&token=x")
        self.am.post_alerts([alert("A")])
        self.expect_received(("a&token=x", "firing"))
        self.reload({"url": self.url + "?channel=b&token=x"})
        self.expect_received(("b&token=x", "firing"))
        self.am.stop()


if __name__ == "__main__":
    unittest.main(verbosity=2)
