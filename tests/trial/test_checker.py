# SPDX-License-Identifier: Apache-2.0
"""The checker reports each kind of finding in made-up records, and allows what docs/internals/delivery.md allows."""

import math
import pathlib
import re
import unittest

import plan
import routes
from checker import Checker
from record import Checkpoint, Listed, Notification, Record, Span, State
from routes import Alert
from timers import TIMERS

DISK = Alert("DiskFull", "web", "n0", "warning")
ERRORS = Alert("HighErrors", "web", "n0", "page")
NODE = Alert("NodeDown", "infra", "n0", "page")
TEAM = routes.RECEIVERS["team"]


class Findings(unittest.TestCase):
    def setUp(self):
        self.record = Record(configs=[Span(frozenset(), 0)])

    def fire(self, alert: Alert, start: float = 0, end: float = math.inf) -> None:
        """The episode begins, and all but its escalation is notified a second later."""
        self.record.episodes.append(Span(alert, start, end))
        for destination, _ in routes.targets(frozenset(), alert):
            if destination not in routes.ESCALATING:
                self.notify(start + 1, destination, alert)

    def notify(self, at: float, destination: str, alert: Alert, status: str = "firing", key: str = "") -> Notification:
        start = max((e.start for e in self.record.episodes if e.subject == alert and e.start <= at), default=at)
        group_by = dict(routes.targets(frozenset(), alert)).get(destination, ())
        self.record.notifications.append(Notification(
            at, "am-0", destination, f"group of {alert}", frozenset((name, getattr(alert, name)) for name in group_by),
            key or str(at), [Listed(alert, status, start)], status))
        return self.record.notifications[-1]

    def close(self, at: float, alert: Alert) -> None:
        for destination in ("chat", "ticket"):
            self.notify(at, destination, alert, "resolved")

    def checkpoint(self, at: float, escalated_before: float = 0) -> dict[Alert, State]:
        """The API shows the truth, unless the caller changes the result."""
        states = {e.subject: Checker(self.record).state(e.subject, at) for e in self.record.episodes if e.covers(at, at)}
        self.record.checkpoints.append(Checkpoint(at, escalated_before, {"am-0": states}))
        return states

    def expect(self, kind: str = "", *destinations: str) -> None:
        found = sorted((finding.kind, finding.destination) for finding in Checker(self.record).findings())
        self.assertEqual(found, [(kind, destination) for destination in sorted(destinations)])

    def test_a_correct_episode(self):
        self.fire(DISK, end=20)
        self.checkpoint(10)
        self.close(21, DISK)
        self.checkpoint(30)
        self.expect()

    def test_a_crash_counts_even_after_a_long_stall(self):
        self.record.episodes.append(Span(DISK, 0))
        self.checkpoint(100)
        self.record.stalls.append(Span("am-0", 0, 60))
        self.record.failures.append((100, "am-0 ended by itself"))
        self.expect("process", "")

    def test_a_lost_page_unless_inhibited(self):
        self.record.episodes.append(Span(DISK, 0))
        self.notify(1, "chat", DISK)
        self.checkpoint(10)
        self.expect("lost-page", "mail", "ticket")
        self.fire(NODE, 5)
        self.record.checkpoints.clear()
        self.checkpoint(10)
        self.expect()

    def test_a_lost_second_episode(self):
        self.fire(DISK, end=5)
        self.close(6, DISK)
        self.record.episodes.append(Span(DISK, 20))
        self.checkpoint(30)
        self.expect("lost-page", *TEAM)

    def test_a_lost_backlog(self):
        self.fire(DISK, end=5)
        self.close(6, DISK)
        next(n for n in self.record.notifications if n.destination == "mail").is_accepted = False
        self.checkpoint(10)
        self.expect("lost-page", "mail")

    def reject_a_page_after_its_mention(self) -> None:
        """One peer's flush saw the episode fire, and another's only its resolution (seed 1080861642)."""
        other = DISK._replace(node="n1")
        self.fire(other)
        self.record.episodes.append(Span(DISK, 3, 5))
        self.notify(6, "chat", other).alerts.append(Listed(DISK, "resolved", 3))
        self.checkpoint(7)
        self.notify(8, "chat", other).alerts.append(Listed(DISK, "firing", 3))
        self.record.notifications[-1].is_accepted = False

    def test_a_mention_does_not_settle_a_backlog(self):
        self.reject_a_page_after_its_mention()
        self.checkpoint(30)
        self.expect("lost-page", "chat")

    def test_the_retry_of_that_backlog_is_allowed_once_and_must_be_closed(self):
        self.reject_a_page_after_its_mention()
        self.notify(20, "chat", DISK._replace(node="n1")).alerts.append(Listed(DISK, "firing", 3))
        self.expect()
        self.checkpoint(25)
        self.expect("unclosed-incident", "chat")
        self.notify(22, "chat", DISK._replace(node="n1")).alerts.append(Listed(DISK, "resolved", 3))
        self.expect()
        self.notify(30, "chat", DISK._replace(node="n1")).alerts.append(Listed(DISK, "firing", 3))
        self.expect("false-state", "chat")

    def test_a_rejected_fallback_is_owed_until_the_first_receiver_accepts(self):
        self.fire(ERRORS, end=15)
        self.notify(9, routes.FALLBACK, ERRORS).is_accepted = False
        self.assertEqual(list(Checker(self.record).lost_backlog(20)), [])
        next(n for n in self.record.notifications if n.destination == "sms").is_accepted = False
        self.assertEqual({finding.destination for finding in Checker(self.record).lost_backlog(20)}, {"sms", routes.FALLBACK})

    def test_a_page_lost_in_a_new_group(self):
        self.fire(DISK)
        self.record.configs = [Span(frozenset(), 0, 5), Span(frozenset({"sub-route"}), 5)]
        self.checkpoint(10)
        self.expect("lost-page", *TEAM)

    def test_an_unclosed_incident_unless_muted(self):
        self.fire(DISK, end=5)
        self.checkpoint(10)
        self.expect("unclosed-incident", "chat", "ticket")
        self.record.silences.append(Span("node=n0", 4))
        self.expect("unclosed-incident", "ticket")

    def test_a_muted_resolution_waits_while_a_muted_alert_keeps_the_incident_open(self):
        other = DISK._replace(node="n1")
        self.record.episodes += [Span(DISK, 0, 5), Span(other, 0, 15)]
        self.notify(1, "ticket", DISK).alerts.append(Listed(other, "firing", 0))
        self.record.silences.append(Span("service=web", 4))
        self.checkpoint(10)
        self.expect()
        self.checkpoint(20)
        self.expect("unclosed-incident", "ticket", "ticket")

    def test_an_incident_closed_under_another_key(self):
        self.fire(DISK, end=5)
        self.notify(2, "chat", DISK).group_key = "former"
        self.close(6, DISK)
        self.checkpoint(10)
        self.expect("unclosed-incident", "chat")

    def test_an_episode_between_two_flushes_is_listed_once_in_an_open_incident(self):
        self.fire(DISK)
        brief = DISK._replace(node="n1")
        self.record.episodes.append(Span(brief, 4, 4.5))
        self.notify(5, "chat", DISK).alerts.append(Listed(brief, "resolved", 4))
        self.expect()
        self.notify(7, "chat", DISK).alerts.append(Listed(brief, "resolved", 4))
        self.expect("duplicate", "chat")

    def test_a_resolution_without_an_incident(self):
        self.record.episodes.append(Span(DISK, 4, 4.5))
        self.notify(5, "chat", DISK, "resolved")
        self.expect("duplicate", "chat")

    def test_a_false_resolution(self):
        self.fire(DISK)
        self.notify(5, "chat", DISK, "resolved")
        self.expect("false-state", "chat")

    def test_a_cut_excuses_no_false_resolution(self):
        self.fire(DISK)
        self.record.partitions.append(Span(("gossip-cut", "am-0"), 5, 220))
        self.notify(205, "chat", DISK, "resolved")
        self.expect("false-state", "chat")

    def test_a_page_may_not_wait_for_the_end_of_a_cut(self):
        self.record.episodes.append(Span(DISK, 10))
        self.notify(11, "chat", DISK)
        self.record.regions_due.append(220)
        self.notify(221, "mail", DISK)
        self.expect("lost-page", "mail", "ticket")

    def test_a_resolution_may_not_wait_for_the_end_of_a_cut(self):
        self.fire(DISK, end=10)
        self.record.partitions.append(Span(("gossip-cut", "am-0"), 5, 220.5))
        self.notify(11, "chat", DISK, "resolved")
        self.record.regions_due.append(220)
        self.notify(221, "ticket", DISK, "resolved")
        self.expect("unclosed-incident", "ticket")

    def test_only_a_page_of_the_other_region_stays_open_until_the_cut_ends(self):
        self.record.episodes.append(Span(ERRORS, 0, 10))
        self.record.partitions.append(Span(("gossip-cut", "am-0"), 5, 220.5))
        self.record.regions_due.append(220)
        escalation = self.notify(20, "lead-pager", ERRORS)
        escalation.peer = "am-1"
        self.expect("unclosed-incident", "lead-pager")
        escalation.peer = "am-0"
        self.expect()
        self.checkpoint(230)
        self.expect("unclosed-incident", "lead-pager")

    def test_firing_after_the_resolution_is_confirmed(self):
        self.fire(DISK, end=5)
        self.close(6, DISK)
        self.checkpoint(10)
        self.notify(20, "chat", DISK)
        self.expect("false-state", "chat")

    def test_senders_may_disagree_once(self):
        self.fire(DISK, end=5)
        self.notify(6, "chat", DISK, "resolved")
        self.notify(7, "chat", DISK)
        self.notify(8, "chat", DISK, "resolved")
        self.expect()
        self.notify(9, "chat", DISK)
        self.expect("false-state", "chat")

    def test_a_disagreement_without_send_resolved(self):
        self.fire(DISK, end=0.5)
        self.notify(7, "mail", DISK)
        self.expect()
        self.notify(9, "mail", DISK)
        self.expect("duplicate", "mail")

    def test_a_silenced_alert_is_notified(self):
        self.record.episodes.append(Span(DISK, 0))
        self.record.silences.append(Span("service=web", 0))
        self.checkpoint(10)
        self.notify(20, "chat", DISK)
        self.expect("false-state", "chat")

    def test_a_false_api_response(self):
        self.fire(DISK)
        self.checkpoint(10).clear()
        self.expect("false-state", "")

    def test_a_repeat_only_without_an_acknowledgement(self):
        self.fire(ERRORS)
        self.notify(20, "pager", ERRORS)
        self.expect()
        self.record.acknowledgements.append(Span(ERRORS, 2))
        self.checkpoint(10)
        self.expect("acknowledged-repeat", "pager")

    def test_an_acknowledged_escalation_unless_it_was_under_way(self):
        self.fire(ERRORS)
        self.record.acknowledgements.append(Span(ERRORS, 2))
        self.checkpoint(10, escalated_before=5)
        self.notify(20, "lead-sms", ERRORS)
        self.expect("acknowledged-escalation", "lead-sms")
        self.record.stalls.append(Span("am-0", 9, 19))
        self.expect()

    def test_a_missing_escalation_after_an_undo(self):
        self.fire(ERRORS)
        self.record.acknowledgements.append(Span(ERRORS, 2, 20))
        self.checkpoint(30, escalated_before=15)
        self.expect("missing-escalation", *routes.ESCALATING)

    def test_an_early_escalation_counts_no_silence_unless_a_peer_was_down(self):
        self.fire(ERRORS)
        self.record.silences.append(Span("node=n0", 2, 30))
        self.notify(35, "lead-sms", ERRORS)
        self.expect("early-escalation", "lead-sms")
        self.record.starts.append(31)
        self.expect()

    def test_an_early_escalation_unless_the_alert_flaps(self):
        self.fire(ERRORS, 40)
        self.notify(50, "lead-sms", ERRORS)
        self.expect("early-escalation", "lead-sms")
        self.record.episodes.insert(0, Span(ERRORS, 25, 35))
        self.expect()

    def test_a_fallback_is_due_only_for_what_the_pager_has_not_accepted(self):
        self.fire(ERRORS)
        fallback = self.notify(9, routes.FALLBACK, ERRORS)
        self.record.fallbacks_due.append(20)
        self.expect("needless-fallback", routes.FALLBACK)
        next(n for n in self.record.notifications if n.destination == "pager").is_accepted = False
        self.expect()
        self.record.notifications.remove(fallback)
        self.expect("missing-fallback", routes.FALLBACK)

    def test_an_early_repeat_is_a_duplicate(self):
        self.fire(ERRORS)
        self.notify(3, "pager", ERRORS)
        self.expect("duplicate", "pager")

    def test_a_duplicate_needs_a_kill_and_the_same_key(self):
        self.fire(DISK)
        duplicate = self.notify(10, "chat", DISK, key="1")
        self.expect("duplicate", "chat")
        self.record.interruptions.append(Span("am-0", 1.1, 5))
        self.expect()
        duplicate.idempotency_key = "another"
        self.expect("duplicate", "chat")

    def test_an_interrupted_request_has_another_key_for_other_alerts(self):
        other = DISK._replace(node="n1")
        self.record.episodes += [Span(DISK, 0), Span(other, 0, 2)]
        self.notify(1, "mail", DISK).alerts.append(Listed(other, "firing", 0))
        self.notify(10, "mail", DISK)
        self.expect("duplicate", "mail")
        self.record.interruptions.append(Span("am-0", 1.1, 5))
        self.expect()

    def test_an_interrupted_resolution_is_repeated_only_in_the_next_notification(self):
        other = DISK._replace(node="n1")
        self.record.episodes += [Span(DISK, 0), Span(other, 0, 4)]
        self.notify(1, "chat", DISK).alerts.append(Listed(other, "firing", 0))
        self.notify(5, "chat", DISK).alerts.append(Listed(other, "resolved", 0))
        self.record.interruptions.append(Span("am-0", 5.1, 6))
        self.notify(10, "chat", DISK)
        self.notify(18, "chat", DISK).alerts.append(Listed(other, "resolved", 0))
        self.expect("duplicate", "chat")

    def test_a_page_that_a_kill_may_have_cut_off_is_resolved_once(self):
        self.record.episodes.append(Span(DISK, 10, 20))
        self.record.silences.append(Span("node=n0", 19))
        self.notify(21, "ticket", DISK, "resolved")
        for unrelated in (Span("am-1", 15, 16), Span("am-0", 5, 16), Span("am-0", 20.5, 20.6)):
            self.record.interruptions.append(unrelated)
            self.expect("duplicate", "ticket")
        self.record.interruptions.append(Span("am-0", 17, 18))
        self.record.silences.append(Span("node=n0", 0))
        self.expect("duplicate", "ticket")
        self.record.silences[1].end = 16.8
        self.expect()
        self.notify(23, "ticket", DISK, "resolved")
        self.expect("duplicate", "ticket")

    def test_a_kill_alone_excuses_no_resolution_without_its_page(self):
        self.record.episodes.append(Span(DISK, 10, 20))
        self.record.interruptions.append(Span("am-0", 17, 18))
        self.notify(21, "ticket", DISK, "resolved")
        self.expect("duplicate", "ticket")

    def test_a_resolution_that_may_have_overtaken_a_paused_peers_request_is_repeated_once(self):
        self.fire(DISK, end=4)
        self.notify(6, "ticket", DISK, "resolved").peer = "am-1"
        self.notify(12, "ticket", DISK, "resolved")
        for unrelated in (Span("am-0", 5, 11), Span("am-0", 1.1, 2), Span("am-2", 1.1, 11)):
            self.record.interruptions = [unrelated]
            self.expect("duplicate", "ticket")
        self.record.interruptions = [Span("am-0", 1.1, 11)]
        self.expect()
        self.notify(14, "ticket", DISK, "resolved")
        self.expect("duplicate", "ticket")


class Plans(unittest.TestCase):
    def test_a_seed_fixes_the_plan(self):
        self.assertEqual(plan.make_plan(1), plan.make_plan(1))

    def test_the_fixed_seeds_have_every_sender_and_fault(self):
        seeds = re.findall(r"foreach\(seed (.*)\)", pathlib.Path(__file__).with_name("CMakeLists.txt").read_text())[0]
        plans = [plan.make_plan(int(seed)) for seed in seeds.split()]
        self.assertEqual({p.sender for p in plans}, set(plan.SENDERS))
        self.assertEqual({round_.fault for p in plans for round_ in p.rounds}, {*plan.FAULTS, "storm", "none"})
        self.assertEqual({round_.errors for p in plans for round_ in p.rounds}, set(plan.ERRORS) - {"429-for-long"})

    def test_each_alert_has_the_evaluator_and_peers_of_one_region(self):
        regional, hosts = plan.Plan("vmalert", False, [], remote_peer="am-1"), plan.PEERS + plan.EVALUATORS
        self.assertEqual({tuple(host for host in hosts if regional.share_region(host, alert)) for alert in plan.EVALUATED},
                         {("am-1", "sender-0"), ("am-0", "am-2", "sender-1")})

    def test_the_cut_between_regions_outlasts_the_expiry_and_an_ordinary_hold(self):
        for timers in TIMERS.values():
            first, *_, last = plan.make_regional_plan(1, timers).rounds[1].steps
            self.assertEqual((first.verb, last.verb), ("disconnect", "reconnect"))
            self.assertGreater((last.at - first.at) * timers.evaluation, 5 * timers.lifetime + timers.delivery)

    def test_network_faults_are_an_option(self):
        for is_asked in (False, True):
            faults = {round_.fault for seed in range(30) for round_ in plan.make_plan(seed, is_asked).rounds}
            self.assertEqual(faults & set(plan.NETWORK_FAULTS), set(plan.NETWORK_FAULTS) if is_asked else set())


if __name__ == "__main__":
    unittest.main()
