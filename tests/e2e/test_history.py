# SPDX-License-Identifier: Apache-2.0
"""The history says what fired, what was muted, who was notified and who acted; and it harms nothing."""

import base64
import json
import os
import random
import shutil
import socket
import subprocess
import time
import unittest

from hanging_disk import HangingDisk
from harness import STALL_SECONDS, alert, am_config, request, rfc3339, under_load, wait_for
from on_call import FIRST_PEER_SENDS, FLAGS, OnCall, hosts

SQL = "x'); DROP TABLE events; -- <b>\"é"


def kinds(events):
    return [e["kind"] for e in events]


def incompressible(seed):
    return {"text": base64.b64encode(random.Random(seed).randbytes(900)).decode()}


def totals(rows):
    return [(row["name"], row["delivered"], row["failed"], row["pages"]) for row in rows]


class History(OnCall):
    def expect_kinds(self, peers, expected, **query):
        wait_for(f"the history to have {expected}",
                 lambda: all(kinds(self.events(am, **query)) == expected for am in peers), alive=peers)

    def test_every_peer_has_each_event_once_also_after_restarts_and_on_a_new_volume(self):
        peers = a, b, c = self.cluster("abc", self.quiet_config(), FIRST_PEER_SENDS)
        for am in peers:  # as vmalert does
            self.fire(am, "h1")
        self.expect_kinds(peers, ["firing", "delivered"])
        self.acknowledge(b, "h1", comment=SQL)
        for am in peers:
            self.resolve(am, "h1")
        story = ["firing", "delivered", "acknowledgement", "resolved", "delivered"]
        self.expect_kinds(peers, story)
        fired, first, acknowledged, resolved, _ = self.events(c, limit=2)
        self.assertEqual((fired["annotations"], fired["outcome"]), ({"summary": "h1 is down"}, "resolved"))
        self.assertEqual((fired["resolvedAt"], resolved["firedAt"]), (resolved["time"], fired["time"]))
        self.assertEqual((first["peer"], first["receiver"], first["integration"]), ("a", "team", "webhook[0]"))
        self.assertEqual(first["alerts"], [{"fingerprint": fired["fingerprint"], "status": "firing", "labels": fired["labels"]}])
        self.assertEqual(acknowledged["comment"], SQL)

        for am in peers:
            am.stop()
        shutil.rmtree(c.data)
        self.settle([b.start(), c.start()])
        self.expect_kinds([b, c], story)

    def test_a_cursor_continues_on_another_peer(self):
        peers = self.cluster("ab", self.quiet_config())
        names = [f"h{i}" for i in range(30)]
        self.fire(peers[0], *names)
        peers[1].post_alerts(list(self.firing.values()))

        def hosts_of_alternating_pages():
            found, page = [], {"next": ""}
            while "next" in page:
                page = self.history(peers[len(found) // 10 % 2], kind="firing", limit=10, cursor=page["next"])
                found += [e["labels"]["host"] for e in page["events"]]
            return sorted(found)
        wait_for("each event once", lambda: hosts_of_alternating_pages() == sorted(names), alive=peers)

    def test_failed_attempts_are_one_event_that_names_the_delivery(self):
        am = self.single(self.quiet_config())
        self.sink.answers["/hook/team"] = 503
        self.fire(am, "h1")
        wait_for("retries", lambda: len(self.sink.attempts) >= 3)
        failed, = self.events(am, kind="failed")
        self.assertIn("503", failed["error"])
        self.assertNotIn("deliveredAt", failed)
        self.sink.answers.clear()
        self.expect_kinds([am], ["failed", "delivered"], receiver="team")
        failed, delivered = self.events(am, kind="failed,delivered")
        self.assertEqual(failed["deliveredAt"], delivered["time"])
        summary = self.history(am, "/summary")
        self.assertEqual(totals(summary["receivers"]), [("team", 1, 1, 1)])
        self.assertEqual([(a["name"], a["episodes"]) for a in summary["alerts"]], [("Down", 1)])
        for query in {"receiver": "team"}, {"filter": "receiver=team"}:
            of_team, = self.history(am, "/summary", **query)["alerts"]
            self.assertEqual((of_team["pages"], of_team.get("episodes")), (1, None))

    def fail_once(self, am, change):
        self.sink.answers["/hook/team"] = 503
        change()
        wait_for("a failure", lambda: self.events(am, kind="failed"))

    def next_delivery(self, am):
        def found():
            failed = self.events(am, kind="failed")[0]
            return {key: failed[key] for key in ("deliveredAt", "nextDeliveryAt", "omitted") if key in failed}
        return wait_for("the next delivery", found)

    def test_page_for_another_alert_does_not_deliver_a_failed_one(self):
        am = self.single(self.quiet_config())
        self.fail_once(am, lambda: self.fire(am, "h1"))
        self.silence(am, "h1")
        self.sink.answers["/hook/team"] = lambda message: 503 if "h1" in hosts(message) else 200
        self.fire(am, "h2")
        self.assertEqual(self.next_delivery(am), {"nextDeliveryAt": self.events(am, kind="delivered")[0]["time"], "omitted": 1})

    def test_return_of_an_alert_does_not_deliver_its_failed_resolution(self):
        am = self.single(self.quiet_config())
        self.fire(am, "h1")
        self.expect_kinds([am], ["delivered"], receiver="team")
        self.fail_once(am, lambda: self.resolve(am, "h1"))
        self.sink.answers["/hook/team"] = lambda message: 200 if message.body["status"] == "firing" else 503
        self.fire(am, "h1")
        self.assertEqual(self.next_delivery(am)["omitted"], 1)

    def test_late_page_of_a_resolved_alert_delivers_the_failed_one(self):
        am = self.single(self.quiet_config())
        self.fail_once(am, lambda: self.fire(am, "h1"))
        self.resolve(am, "h1")
        self.sink.answers.clear()
        self.assertEqual(list(self.next_delivery(am)), ["deliveredAt"])

    def test_reduced_message_is_not_taken_for_the_whole(self):
        am = self.single(self.quiet_config())
        self.sink.answers["/hook/team"] = lambda message: 400 if "h2" in hosts(message) else 200
        self.fire(am, "h1", "h2")
        wait_for("a failure", lambda: self.events(am, kind="failed"))
        self.assertEqual(self.next_delivery(am)["omitted"], 1)
        self.assertIn("2 firing; the request listed only 1 of them", am.get("/api/v2/decisions").text)

    def test_two_routes_with_one_receiver_have_a_page_each(self):
        am = self.single(f"""
            route: {{receiver: team, group_wait: 1s, routes: [matchers: [host=h1], matchers: [host=h2]]}}
            receivers: [{{name: team, webhook_configs: [url: '{self.sink.url("first")}', url: '{self.sink.url("late")}']}}]""")
        self.sink.answers["/hook/late"] = 503
        self.fire(am, "h1", "h2")
        self.expect_kinds([am], ["delivered"] * 2, kind="delivered")
        self.sink.answers.clear()
        self.expect_kinds([am], ["delivered"] * 4, kind="delivered")
        self.assertEqual([row["pages"] for row in self.history(am, "/summary")["receivers"]], [2])

    def one_group(self, repeat):
        return self.single(f"""
            route: {{receiver: team, group_wait: 1s, group_interval: 1s, repeat_interval: {repeat}}}
            receivers: [{{name: team, webhook_configs: [{{url: '{self.sink.url("team")}'}}]}}]""")

    def noise(self, am, **query):
        return {a["name"]: (a["pages"], a["delivered"], a["failed"]) for a in self.history(am, "/summary", **query)["alerts"]}

    def test_a_notification_counts_for_the_names_that_caused_it(self):
        am = self.one_group("4h")
        self.fire(am, "h1", name="Steady")
        self.expect_kinds([am], ["delivered"], receiver="team")
        self.fire(am, "h2", "h3", name="Flapping")
        self.expect_kinds([am], ["delivered"] * 2, receiver="team")
        self.resolve(am, "h2")
        self.expect_kinds([am], ["delivered"] * 3, receiver="team")
        am.post_alerts([alert("Flapping", -0.001, host="h3"), alert("New", 3600)])
        self.expect_kinds([am], ["delivered"] * 4, receiver="team")
        self.sink.answers["/hook/team"] = 400
        self.fire(am, "h4", name="Lost")
        self.expect_kinds([am], ["failed"], kind="failed")
        expected = {"Steady": (1, 1, 0), "Flapping": (1, 3, 0), "New": (1, 1, 0), "Lost": (0, 0, 1)}
        self.assertEqual(self.noise(am), expected)
        self.assertEqual(self.noise(am, receiver="team"), expected)
        for name, counts in expected.items():
            self.assertEqual(self.noise(am, filter="alertname=" + name), {name: counts})

    def test_a_repeat_counts_for_every_name_of_a_large_group(self):
        am = self.one_group("1s")
        am.post_alerts([alert(name, 3600, host=f"{name}{i}") for name in "AB" for i in range(150)])
        self.sink.wait(3)
        noise = self.noise(am)
        self.assertGreaterEqual(noise["A"][0], 2)
        self.assertEqual(noise["A"], noise["B"])

    def test_an_episode_that_spans_the_range_has_fired_in_it(self):
        am = self.one_group("1s")
        self.fire(am, "h1")
        start = int(self.sink.wait(1)[0].at) + 1
        wait_for("the end of the range", lambda: time.time() > start + 1.1)
        self.resolve(am, "h1")
        self.expect_kinds([am], ["resolved"], kind="resolved")
        summary = self.history(am, "/summary", buckets=1, to=start + 1, **{"from": start})
        self.assertEqual([(a["episodes"], a["firingSeconds"]) for a in summary["alerts"]], [(0, 1)])
        self.assertEqual(summary["buckets"][0]["wereFiring"], 1)
        self.assertEqual(self.noise(am, to="1h"), {})

    def test_a_restart_does_not_move_an_episode_back_to_its_starts_at(self):
        am = self.single(self.quiet_config())
        old = {name: alert(name, 3600, starts_in=-600) for name in ("Resent", "Restored")}
        am.post_alerts(list(old.values()))
        self.expect_kinds([am], ["firing"] * 2, kind="firing")
        starts = [event["time"] for event in self.events(am, kind="firing")]
        am.stop()
        am.start()
        am.post_alerts([old["Resent"]])

        def longest(**query):
            return max((row["firingSeconds"] for row in self.history(am, "/summary", **query)["alerts"]), default=0)

        with self.subTest("while the alerts fire"):
            self.assertLess(longest(), 300)
        with self.subTest("in a range that ends before their arrival"):
            self.assertEqual(longest(to="5m"), 0)
        am.post_alerts([{**firing, "endsAt": rfc3339()} for firing in old.values()])
        self.expect_kinds([am], ["resolved"] * 2, kind="resolved")
        self.assertEqual([event["time"] for event in self.events(am, kind="firing")], starts)
        self.assertLess(longest(), 300)

    def test_a_peer_that_gets_no_posts_knows_the_time_of_firing_or_states_none(self):
        peers = a, b = self.cluster("ab", self.quiet_config(), FIRST_PEER_SENDS)

        def seconds_on(am, host):
            return [row.get("firingSeconds") for row in self.history(am, "/summary", filter="host=" + host)["alerts"]]

        self.fire(a, "shared")
        wait_for("the alert's time on the other peer", lambda: seconds_on(b, "shared") >= [1], alive=peers)

        # A peer with other recipients gets the history, but not the alert.
        self.reload(self.quiet_config().replace(self.sink.url("team"), self.sink.url("others")), b)
        self.fire(a, "own")
        self.expect_kinds(peers, ["firing"], kind="firing", filter="host=own")
        wait_for("the alert to fire for a while", lambda: seconds_on(a, "own") >= [2], alive=peers)
        self.assertEqual((b.alerts("?filter=host=own"), seconds_on(b, "own")), ([], [None]))
        self.resolve(a, "own")
        self.expect_kinds(peers, ["resolved"], kind="resolved")
        self.assertEqual(seconds_on(b, "own"), seconds_on(a, "own"))

    def test_a_request_that_a_shutdown_cuts_off_is_recorded(self):
        pager = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        pager.settimeout(under_load(20))
        am = self.single(am_config(f"http://127.0.0.1:{pager.getsockname()[1]}", group_wait="0s"))
        self.fire(am, "h1")
        connection = self.enterContext(pager.accept()[0])
        self.assertTrue(connection.recv(1))
        am.stop()
        failures = self.events(am.start(), kind="failed")
        self.assertEqual([e["outcome"] for e in failures], ["no response"])
        self.assertIn("cut off", failures[0]["error"])

    def test_a_failure_is_in_every_range_that_it_overlaps(self):
        am = self.single(self.quiet_config())
        self.sink.answers["/hook/team"] = 400
        self.fire(am, "h1")
        self.fire(am, "h2", name="Other")
        self.expect_kinds([am], ["failed"] * 2, kind="failed")
        later = {"from": time.time()}
        self.fire(am, "h3", name="Later")
        wait_for("attempts in the range", seconds=60, alive=[am],
                 condition=lambda: kinds(self.events(am, limit=1, **later)) == ["failed", "failed", "firing", "failed"])
        self.assertEqual(totals(self.history(am, "/summary", **later)["receivers"]), [("team", 0, 3, 0)])
        self.assertEqual(kinds(self.events(am, filter="host=h1", **later)), ["failed"])
        self.assertEqual(self.events(am, **{"from": time.time() + 60}), [])

    def test_each_muting_is_recorded_once_with_its_cause(self):
        am = self.single(self.quiet_config(
            routes=[{"matchers": ["alertname=Night"], "mute_time_intervals": ["always"]}],
            time_intervals=[{"name": "always", "time_intervals": [{"weekdays": ["sunday:saturday"]}]}],
            inhibit_rules=[{"source_matchers": ["alertname=Night"], "target_matchers": ["alertname=Target"]}]))
        request("POST", am.address, "/api/v2/silences", {
            "matchers": [{"name": "host", "value": "h3", "isRegex": False}], "startsAt": rfc3339(), "endsAt": rfc3339(3600),
            "createdBy": "on-call", "comment": "maintenance"})
        for host, name in ("h1", "Night"), ("h2", "Target"), ("h3", "Other"):
            self.fire(am, host, name=name)
        self.expect_kinds([am], ["muted"] * 3, kind="muted")
        request("POST", am.address, "/-/reload")
        self.fire(am, "h4", name="Marker")
        self.sink.wait(1, name="Marker")
        muted = {e["labels"]["host"]: e for e in self.events(am, kind="muted")}
        self.assertEqual(len(self.events(am, kind="muted")), 3)
        self.assertEqual(muted["h1"]["timeIntervals"], "always")
        self.assertEqual(muted["h2"]["inhibitedBy"], {"alertname": "Night", "host": "h1"})
        self.assertEqual((muted["h3"]["createdBy"], muted["h3"]["comment"]), ("on-call", "maintenance"))
        self.assertEqual(kinds(self.events(am, filter='host="h3"')), ["silence", "firing", "muted"])

    def test_filters_and_bad_parameters(self):
        am = self.single(self.quiet_config())
        self.fire(am, "h1", "h2", SQL)
        self.expect_kinds([am], ["firing"] * 3 + ["delivered"])
        between = time.time()
        am.post_alerts([alert("Short", ends_in=1.5 + STALL_SECONDS, host="h9")])
        self.expect_kinds([am], ["firing", "delivered", "resolved", "delivered"], **{"from": between})
        self.assertEqual(self.events(am, kind="resolved")[0]["outcome"], "expired")
        one = self.events(am, filter=["host=~h[1]", "alertname=Down"])
        self.assertEqual((kinds(one), one[0]["outcome"]), (["firing", "delivered"], "firing"))
        self.assertEqual(self.events(am, fingerprint=one[0]["fingerprint"]), one)
        self.assertEqual(kinds(self.events(am, filter="host=" + json.dumps(SQL, ensure_ascii=False))), ["firing", "delivered"])
        self.assertEqual(self.events(am, filter="host=nowhere"), [])
        self.assertEqual(kinds(self.events(am, filter="receiver=team")), ["delivered"] * 3)
        self.assertEqual(kinds(self.events(am, filter=["receiver=~te.*", "host=h1"])), ["delivered"])
        self.assertEqual(self.events(am, filter="receiver=boss"), [])
        self.assertEqual(self.events(am, to="1h"), [])
        am.post_alerts([alert("Labelled", receiver="boss")])
        self.expect_kinds([am], ["firing"], filter="receiver=boss")
        for query in "from=yesterday", "from=1h&to=2h", "kind=told", "limit=1001", "cursor=zz", "fingerprint=1", "filter=a%3D~(":
            self.assertEqual(am.get("/api/v2/history?" + query).status, 400, query)

    def test_notifications_of_an_upstream_peer_come_from_the_notification_log(self):
        config = json.dumps({"route": {"receiver": "team", "group_by": ["alertname"], "group_wait": "0s"},
                             "receivers": [{"name": "team", "webhook_configs": [{"url": self.sink.url("team")}]}]})
        flags = [*FLAGS[1:], "--cluster.peer-timeout=60s"]
        ours = self.world.alertmanager("z", config, flags=flags).start()
        theirs = self.world.alertmanager("b", config, [ours], packaged=True, flags=flags).start()
        for am in self.settle([ours, theirs]):
            self.fire(am, "h1")
        self.expect_kinds([ours], ["firing", "delivered"], filter="alertname=Down")
        self.assertEqual(len(self.history(ours)["status"]["unsharedPeers"]), 1)

    def test_a_damaged_file_and_a_kill_are_gaps(self):
        am = self.single(self.quiet_config())
        self.fire(am, "h1")
        self.expect_kinds([am], ["firing", "delivered"])
        am.kill()
        self.assertEqual([e["cause"] for e in self.events(am.start(), kind="gap")], ["unclean shutdown"])
        self.assertEqual(kinds(self.events(am)), ["firing", "delivered", "gap"])
        self.assertEqual(am.metric("tocsin_troubles"), 0)
        am.stop()
        path = os.path.join(am.data, "history.db")
        with open(path, "r+b") as file:
            file.seek(4096)
            file.write(b"\xff" * (os.path.getsize(path) - 4096))
        self.fire(am.start(), "h2")
        self.sink.wait(2, peer="team")
        wait_for("a new history", lambda: am.metric("tocsin_history_events_written_total") == 2)
        self.assertEqual(sorted(kinds(self.events(am))), ["delivered", "firing", "gap"])
        self.assertTrue(os.path.exists(path + ".corrupt"))
        self.assertTrue(am.metric("tocsin_trouble_since_timestamp_seconds", kind="loss"))
        self.assertEqual([e["cause"] for e in self.events(am, to="1h", limit=1)], ["damaged database"])
        self.assertEqual(self.history(am, "/summary", to="1h")["gaps"], 1)

    def test_a_restore_without_the_history_is_a_gap(self):
        am = self.single(self.quiet_config())
        self.fire(am, "h1")
        self.expect_kinds([am], ["firing", "delivered"])
        during = time.time()
        am.stop()
        for entry in os.scandir(am.data):
            if entry.name.startswith("history."):
                os.unlink(entry)
        self.assertEqual([e["cause"] for e in self.events(am.start(), to=during)], ["missing database"])
        am.stop()
        self.assertEqual(len(self.events(am.start(), kind="gap")), 1)

    def test_a_database_that_is_replaced_by_a_copy(self):
        am = self.single(self.quiet_config())
        self.fire(am, "h1")
        self.expect_kinds([am], ["firing", "delivered"])
        am.stop()
        self.history(am.start())
        for name in "history.db", "history.db-wal":
            path = os.path.join(am.data, name)
            os.replace(shutil.copy(path, self.world.folder), path)
        am.post_alerts([{**alert("Many", host=str(i)), "annotations": incompressible(i)} for i in range(500)])  # a commit
        wait_for("the writes", lambda: am.metric("tocsin_history_events_queued") == 0)
        am.stop()
        self.assertEqual(len(self.events(am.start(), kind="firing", limit=1000)), 501)

    def test_a_hanging_history_delays_neither_notifications_nor_the_shutdown(self):
        am = self.world.alertmanager("a", self.quiet_config(), cluster=False)
        disk = HangingDisk(self.world, am, below="history.db")
        self.addCleanup(disk.go_on)
        am.start()
        self.history(am)
        disk.hang()
        self.fire(am, "h1")
        self.sink.wait(1, status="firing")
        self.acknowledge(am, "h1")
        self.resolve(am, "h1")
        self.sink.wait(1, status="resolved")
        self.assertEqual(am.metric("tocsin_history_events_written_total"), 0)
        wait_for("the health problem", lambda: am.metric("tocsin_troubles", kind="state") == 1, alive=[am])
        am.stop()
        self.assertIn("The last history events are lost", am.log())

    def test_dropped_events_are_a_health_problem(self):
        am = self.world.alertmanager("a", "{route: {receiver: none}, receivers: [{name: none}]}", cluster=False)
        disk = HangingDisk(self.world, am, below="history.db")
        self.addCleanup(disk.go_on)
        am.argv = ["env", "GOMEMLIMIT=512MiB", *am.argv]
        self.history(am.start())
        disk.hang()

        def flap():
            am.post_alerts([alert("Flapping", ends_in=ends_in, starts_in=0) for ends_in in (600, 0)] * 5000)
            return am.metric("tocsin_history_events_dropped_total")
        wait_for("dropped events", flap, alive=[am])
        self.assertEqual(am.metric("tocsin_troubles", kind="loss"), 1)

    def test_a_backlog_is_recorded_whole(self):
        am = self.single("{route: {receiver: none}, receivers: [{name: none}]}")
        am.post_alerts([alert("Many", host=str(i)) for i in range(12000)])
        wait_for("the writes", lambda: am.metric("tocsin_history_events_queued") == 0)
        self.assertEqual([(a["name"], a["episodes"]) for a in self.history(am, "/summary")["alerts"]], [("Many", 12000)])

    def test_the_size_limit_drops_the_oldest(self):
        am = self.single("{route: {receiver: none}, receivers: [{name: none}]}", ["--history.max-size=2MiB"])
        for batch in range(8):
            am.post_alerts([{**alert("Many", host=f"{batch}-{i}"), "annotations": incompressible(f"{batch}-{i}")}
                            for i in range(500)])
            wait_for("the writes", lambda: am.metric("tocsin_history_events_queued") == 0)
            self.assertLessEqual(sum(os.path.getsize(e) for e in os.scandir(am.data) if "history" in e.name), 2 << 20)
        kept = [e["labels"]["host"] for e in self.events(am, limit=1000)]
        self.assertIn("7-499", kept)
        self.assertFalse(any(host.startswith("0-") for host in kept))
        self.assertGreater(am.metric("tocsin_history_pruned_until_timestamp_seconds"), time.time() - 600)

    def test_it_gives_space_back_when_the_volume_fills_up(self):
        if subprocess.run(["unshare", "-rm", "true"], check=False, capture_output=True).returncode:
            self.skipTest("no mount namespaces")
        am = self.world.alertmanager("a", self.quiet_config(), cluster=False)
        mount = 'mkdir -p "$0" && mount -t tmpfs -o size=128m tmpfs "$0" && exec "$@"'
        am.argv = ["unshare", "-rm", "sh", "-c", mount, am.data, *am.argv]
        am.start()
        volume = f"/proc/{am.pid}/root{am.data}"
        am.post_alerts([{**alert("Many", host=str(i)), "annotations": incompressible(i)} for i in range(8000)])
        self.sink.wait(1, name="Many")
        wait_for("the writes", lambda: am.metric("tocsin_history_events_queued") == 0)
        self.assertLessEqual(am.metric("tocsin_history_max_size_bytes"), 12.8 * 2**20)

        def free():
            return shutil.disk_usage(volume).free
        with open(volume + "/filler", "wb") as file:
            file.write(bytes(free() - (1 << 20)))
        wait_for("the history to shrink", lambda: free() > 3 << 20, seconds=40)
        self.fire(am, "h1")
        self.acknowledge(am, "h1")
        self.expect_kinds([am], ["acknowledgement"], kind="acknowledgement")

    def test_a_kill_on_a_full_volume_is_a_gap(self):
        if subprocess.run(["unshare", "-rm", "true"], check=False, capture_output=True).returncode:
            self.skipTest("no mount namespaces")
        am = self.world.alertmanager("a", self.quiet_config(), cluster=False)
        mount = 'mkdir -p "$0" && mount -t tmpfs -o size=32m tmpfs "$0" && echo && read _'
        holder = self.enterContext(subprocess.Popen(["unshare", "-rm", "sh", "-c", mount, am.data],
                                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        holder.stdout.readline()
        am.argv = ["nsenter", "-t", str(holder.pid), "-U", "-m", "--preserve-credentials", "--wd=" + self.world.folder, *am.argv]
        self.fire(am.start(), "h1")
        self.expect_kinds([am], ["firing", "delivered"])
        filler = f"/proc/{holder.pid}/root{am.data}/filler"
        with self.assertRaises(OSError), open(filler, "wb") as file:
            file.write(bytes(32 << 20))
        self.fire(am, "h2")
        wait_for("the failure", lambda: "History write failed" in am.log(), alive=[am])
        am.kill()
        self.expect_kinds([am.start()], ["gap"], kind="gap")
        os.unlink(filler)
        am.stop()
        self.assertIn("unclean shutdown", [e["cause"] for e in self.events(am.start(), kind="gap")])
        am.stop()

    def test_it_can_be_disabled(self):
        am = self.single(flags=["--history.retention=0"])
        self.fire(am, "h1")
        self.sink.wait(1)
        self.assertEqual(am.get("/api/v2/history").status, 404)
        self.assertFalse(os.path.exists(os.path.join(am.data, "history.db")))


if __name__ == "__main__":
    unittest.main()
