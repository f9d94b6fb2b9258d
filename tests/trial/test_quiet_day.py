# SPDX-License-Identifier: Apache-2.0
"""The judge of a quiet day names the intended differences in made-up recordings, and fails for systematic others."""

import math
import pickle
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Sequence
from pathlib import Path

import quiet_report
import scenes
from differences import Reason
from examples import A, B, message
from quiet_record import CHAINS, CONTROL, SIDES, TOCSIN, UPSTREAM, Chain, Day
from record import Listed, Span
from routes import Alert
from timers import PACES

MORE, FEWER, LATER, EARLIER = "more messages", "fewer messages", "later messages", "earlier messages"
EXTRA, MISSING = "changes that upstream does not notify", "changes that only upstream notifies"
UPSTREAMS = UPSTREAM, CONTROL


class Judgement(unittest.TestCase):
    def begin(self, kind: str, sender: str = "prometheus") -> None:
        self.kind, self.sender = kind, sender
        self.day = Day(1, PACES["production"], [scenes.Scene(kind, number) for number in range(scenes.SCENES_PER_KIND)])
        for chain in CHAINS:  # Each has sent something outside the scenes.
            self.day.notifications[chain].append(message(0, "chat", [A]))

    def fire(self, alert: Alert, start: float = 1, end: float = math.inf) -> None:
        for scene in self.day.scenes:
            scene.episodes.append(Span(alert._replace(service=scene.name), start, end))
            self.day.record.episodes.append(scene.episodes[-1])

    def send(self, sides: Sequence[str], at: float, firing: Sequence[Alert] = (), resolved: Sequence[Alert] = (),
             to: str = scenes.WITH_RESOLVED, part: slice = slice(None)) -> None:
        """Lists each alert's latest episode, in this part of the scenes."""
        for scene in self.day.scenes[part]:
            alerts = [[alert._replace(service=scene.name) for alert in each] for each in (firing, resolved)]
            for side in sides:
                self.day.notifications[Chain(self.sender, side)].append(message(at, to, *alerts, starts_at=at))

    def tally(self, side: str) -> quiet_report.Tally:
        return quiet_report.judge(self.day).tallies[Chain(self.sender, side), self.kind]

    def expect(self, *differences: str | Reason) -> None:
        found = {each.words for each in quiet_report.Judge(self.day).systematic(self.sender, self.kind)}
        self.assertEqual(found | self.tally(TOCSIN).reasons.keys(), set(differences))
        self.assertEqual(quiet_report.judge(self.day).kinds, {self.kind} if found else set())

    def page(self, kind: str, sender: str, tocsin_at: float | None, upstream_at: float | None) -> None:
        self.begin(kind, sender)
        self.fire(A)
        for sides, at in (([TOCSIN], tocsin_at), (UPSTREAMS, upstream_at)):
            if at:
                self.send(sides, at, [A])

    def test_the_time_of_a_first_page(self):
        for *page, differences in (
                ("single", "prometheus", 101, 100, []), ("single", "prometheus", 130, 100, [LATER]),
                ("single", "vmalert", 130, 100, [Reason.GATHERED]), ("single", "vmalert", 140, 100, [LATER]),
                ("single", "vmalert", None, 100, [FEWER, MISSING]), ("silenced-before-page", "vmalert", 80, 100, [EARLIER]),
                ("old-alert", "prometheus", 130, 100, [Reason.GATHERED]), ("old-alert", "vmalert", None, 100, [FEWER, MISSING]),
                ("gap-in-mute-interval", "vmalert", 100, None, [MORE, EXTRA]),
                ("short-active-interval", "vmalert", 60, 100, [Reason.ACTIVE_INTERVAL]),
                ("short-active-interval", "vmalert", 100, None, [Reason.ACTIVE_INTERVAL])):
            with self.subTest(page):
                self.page(*page)
                self.expect(*differences)

    def test_a_difference_must_be_frequent_and_beyond_chance(self):
        self.page("single", "prometheus", 100, 100)
        self.send([TOCSIN], 400, [A], part=slice(5))
        self.expect()
        self.send([TOCSIN], 400, [A], part=slice(5, 6))
        self.expect(MORE)
        self.send([CONTROL], 400, [A], part=slice(1))
        self.expect()

    def test_opposite_differences_cancel(self):
        self.page("single", "prometheus", 100, 100)
        self.send([TOCSIN], 400, [A], part=slice(8))
        self.send(UPSTREAMS, 400, [A], part=slice(8, 16))
        self.expect()

    def test_a_gathered_message_is_fuller_and_excuses_no_duplicate(self):
        self.page("staggered", "vmalert", None, 100)
        self.fire(B)
        self.send([TOCSIN], 130, [A, B])
        self.send(UPSTREAMS, 400, [A, B])
        self.expect(Reason.GATHERED)
        self.assertEqual([self.tally(side).counts["split"] for side in SIDES], [0, 16, 16])
        self.assertEqual(set(self.tally(TOCSIN).delays), {30})
        self.send([TOCSIN], 400, [A, B])
        self.expect(Reason.GATHERED, MORE)

    def test_a_critical_page_is_not_gathered(self):
        critical = A._replace(severity="critical")
        self.begin("single", "vmalert")
        self.fire(critical)
        self.send(UPSTREAMS, 100, [critical])
        self.send([TOCSIN], 130, [critical])
        self.expect(LATER)

    def test_only_a_critical_alert_gets_a_second_flush(self):
        for severity, difference in (("critical", Reason.NEWCOMER), ("warning", EARLIER)):
            with self.subTest(severity):
                newcomer = B._replace(severity=severity)
                self.page("staggered", "vmalert", 101, 100)
                self.fire(newcomer)
                self.send([TOCSIN], 130, [A, newcomer])
                self.send(UPSTREAMS, 400, [A, newcomer])
                self.expect(difference)

    def test_gathering_delays_only_the_first_message(self):
        self.begin("single", "vmalert")
        self.fire(A, end=50)
        self.send(SIDES, 100, [A])
        self.send(UPSTREAMS, 400, [], [A])
        self.send([TOCSIN], 430, [], [A])
        self.expect(LATER)

    def test_gathering_spares_an_inhibited_alert(self):
        self.page("warning-first", "vmalert", None, 100)
        self.send(UPSTREAMS, 700, [], [A])
        self.expect(Reason.GATHERED)
        self.assertEqual([self.tally(side).counts["inhibited"] for side in SIDES], [0, 16, 16])

    def test_a_second_outage_is_notified_only_if_a_flush_saw_the_first_resolved(self):
        self.begin("flapping")
        self.fire(A, end=350)
        self.fire(A, 450)
        self.send(SIDES, 100, [A], to=scenes.WITHOUT_RESOLVED)
        self.send([TOCSIN], 700, [A], to=scenes.WITHOUT_RESOLVED)
        self.expect(MORE, EXTRA)
        self.send(SIDES, 400, [], [A])
        self.expect(Reason.FIRES_AGAIN)

    def test_a_resolution_is_owed_only_after_its_page(self):
        self.page("flapping-beside-steady", "prometheus", 100, 100)
        self.fire(B, 200, 500)
        self.send(SIDES, 400, [A, B])
        self.send([TOCSIN], 700, [A], [B])
        self.expect(Reason.OWED_RESOLUTION)
        self.fire(B, 800, 900)
        self.send([TOCSIN], 1000, [A], [B])
        self.expect(Reason.OWED_RESOLUTION, MORE, EXTRA)

    def test_repeats_may_be_punctual_but_not_early_or_rare(self):
        for times, differences in (((1000, 1900), [Reason.PUNCTUAL_REPEAT]), ((700, 1600), [MORE]), ((), ["fewer repeats"])):
            with self.subTest(times):
                self.page("repeat", "prometheus", 100, 100)
                self.send(UPSTREAMS, 1300, [A])
                for at in times:
                    self.send([TOCSIN], at, [A])
                self.expect(*differences)

    def test_gathering_may_cost_one_repeat(self):
        self.page("repeat", "vmalert", 130, 100)
        self.send(UPSTREAMS, 1000, [A])
        self.send(UPSTREAMS, 1900, [A])
        self.expect(Reason.GATHERED, "fewer repeats")
        self.send([TOCSIN], 1300, [A])
        self.expect(Reason.GATHERED)

    def test_an_unmuted_alert_waits_five_minutes_at_most(self):
        for at, differences in ((800, [Reason.UNMUTED]), (400, [MORE, EXTRA]), (900, [MORE, EXTRA])):
            with self.subTest(at):
                self.page("long-group-interval", "prometheus", at, None)
                self.day.record.silences.append(Span("node=n0", 0, 500))
                self.expect(*differences)

    def test_a_silenced_resolution_waits_for_one_flush_at_most(self):
        for end, at, differences in ((400, 700, [Reason.POSTPONED_RESOLUTION]), (400, 1000, [LATER]), (510, 700, [LATER])):
            with self.subTest((end, at)):
                self.begin("resolves-silenced")
                self.fire(A, end=end)
                self.day.record.silences.append(Span("node=n0", 200, 500))
                self.send(SIDES, 100, [A])
                self.send(UPSTREAMS, 530, [], [A])
                self.send([TOCSIN], at, [], [A])
                self.expect(*differences)

    def test_an_old_upstream_is_compared_until_a_resolved_group_fires_again(self):
        self.begin("flapping")
        self.fire(A, end=300)
        self.fire(B, 410)
        self.send(SIDES, 100, [A])
        self.send(SIDES, 400, [], [A])
        self.day.posts[Chain(self.sender, TOCSIN)] = {
            Listed(episode.subject, status, episode.start): at for episode in self.day.record.episodes
            for status, at in (("firing", episode.start), ("resolved", episode.end))}
        self.send([TOCSIN], 440, [B])
        self.send(UPSTREAMS, 700, [B])
        self.expect(EARLIER)
        self.day.keeps_empty_groups = True
        self.expect()
        self.send([TOCSIN], 200, [A])
        self.expect(MORE)

    def test_a_stall_widens_the_tolerance_and_a_long_one_skips_all_but_crashes(self):
        self.page("single", "prometheus", 106, 100)
        self.expect(LATER)
        self.day.record.stalls.append(Span("the disk", 100, 105))
        self.expect()
        self.day.record.stalls.append(Span("the disk", 200, 300))
        self.assertIn("SKIPPED", quiet_report.judge(self.day).lines[1])
        self.day.record.failures.append((300, "am-0 crashed"))
        self.assertEqual(quiet_report.judge(self.day).kinds, {"process"})

    def test_many_short_stalls_skip_the_comparison_unless_they_coincide(self):
        self.page("single", "prometheus", 130, 100)
        self.day.record.stalls = [Span("am-0", 100, 102) for _ in range(100)]
        self.expect(LATER)
        self.day.record.stalls = [Span("am-0", at, at + 2) for at in range(0, 1000, 10)]
        self.assertIn("SKIPPED", quiet_report.judge(self.day).lines[1])

    def test_a_day_without_notifications_fails(self):
        self.assertEqual(quiet_report.judge(Day(1, PACES["short"], scenes.make_scenes(1))).kinds, {"process"})

    def test_a_kept_recording_is_judged_again(self):
        for sender, code, text in (("vmalert", 0, Reason.GATHERED.value), ("prometheus", 1, "later messages in 16 scenes")):
            self.page("single", sender, 130, 100)
            with self.subTest(sender), tempfile.TemporaryDirectory() as directory:
                Path(directory, "recording.pickle").write_bytes(pickle.dumps(self.day))
                run = subprocess.run([sys.executable, "-B", Path(__file__).with_name("run.py"), "--judge", directory],
                                     capture_output=True, text=True, check=False)
                self.assertEqual(run.returncode, code, run.stderr)
                self.assertIn(text, run.stdout)


class Scenes(unittest.TestCase):
    def test_the_seed_decides_them(self):
        self.assertEqual(repr(scenes.make_scenes(1)), repr(scenes.make_scenes(1)))
        self.assertNotEqual(repr(scenes.make_scenes(1)), repr(scenes.make_scenes(2)))

    def test_the_time_intervals_are_valid_around_midnight(self):
        for after, expected in ((86330, [("23:59", "24:00"), ("00:00", "23:59")]),
                                (86390, [("00:00", "00:01"), ("00:01", "24:00")])):
            times = [times for interval in scenes.time_intervals(after) for times in interval["time_intervals"][0]["times"]]
            self.assertEqual([tuple(each.values()) for each in times], expected)


if __name__ == "__main__":
    unittest.main()
