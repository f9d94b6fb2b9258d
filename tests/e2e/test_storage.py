# SPDX-License-Identifier: Apache-2.0
"""The data directory: one process at a time, files without permissions, and stored state that exceeds the memory budget."""

import glob
import json
import os
import signal
import unittest

from harness import Process, World, alert, am_config, request, rfc3339, wait_for
from on_call import OnCall
from state_files import OBEYING_PERMISSIONS, set_permissions

NO_ROOM = ["env", "GOMEMLIMIT=1MiB"]  # less than the process needs without any state


def silence(am, name):
    return request("POST", am.address, "/api/v2/silences", {
        "matchers": [{"name": "alertname", "value": name, "isRegex": False}],
        "startsAt": rfc3339(), "endsAt": rfc3339(3600), "createdBy": "test", "comment": name})


def silenced(am):
    return sorted(s["comment"] for s in am.get("/api/v2/silences").json())


def problems(am):
    return sorted((p["kind"], p["name"]) for p in am.get("/api/v2/troubles").json())


class Storage(unittest.TestCase):
    def start_waiting(self, world, name, first):
        am = world.alertmanager(name, am_config("http://127.0.0.1:1/"), cluster=False)
        am.argv = [f"--storage.path={first.data}" if a.startswith("--storage.path") else a for a in am.argv]
        Process.start(am)
        wait_for("the second process to wait", lambda: "Waiting for another process" in am.log(), alive=[am])
        return am

    def test_a_second_process_waits_for_the_directory(self):
        with World() as world:
            old = world.alertmanager("old", am_config("http://127.0.0.1:1/"), cluster=False).start()
            self.start_waiting(world, "stopped", old).stop()
            new = self.start_waiting(world, "new", old)
            new.popen.send_signal(signal.SIGHUP)
            self.assertEqual(silence(old, "Late").status, 200)
            old.stop()
            wait_for("the new process", lambda: new.get("/-/ready").status == 200, alive=[new])
            self.assertEqual(silenced(new), ["Late"])

    def test_state_without_room_is_set_aside_and_comes_back(self):
        with World() as world:
            sink = world.sink()
            config = am_config(sink.url("am"), group_wait="10ms", group_interval="100ms")
            am = world.alertmanager("am", config, cluster=False).start()
            argv = am.argv
            self.assertEqual(silence(am, "Planned").status, 200)
            am.post_alerts([alert("Firing", ends_in=600)])
            sink.wait(1, alive=[am])
            am.stop()

            am.argv = NO_ROOM + argv
            self.assertEqual(problems(am.start()), [("loss", name) for name in ("alerts", "ledger", "nflog", "silences")])
            am.stop()
            self.assertEqual(am.log().count("what is not loaded is set aside"), 4)
            code, said = world.run("fold", [*NO_ROOM, world.program("alertmanager"), "--storage.fold",
                                            f"--storage.path={am.data}"])
            self.assertEqual(code, 0, said)
            self.assertEqual(glob.glob(f"{am.data}/silences.set-aside*"), [])

            am.argv = argv
            am.start()
            self.assertEqual(silenced(am), ["Planned"])
            self.assertEqual(am.alerts(), [])
            self.assertEqual(am.metric("tocsin_state_copies_set_aside", state="alerts"), 1)
            am.post_alerts([alert("Firing", ends_in=600), alert("Other", ends_in=600)])
            sink.wait(1, alive=[am], name="Other")
            am.stop()
            self.assertEqual(len(sink.find(name="Firing")), 1)

    def test_a_stored_storm_leaves_room_for_owed_pages(self):
        with World() as world:
            sink = world.sink()
            paths = {f"/hook/{i}" for i in range(32)}
            sink.answers.update(dict.fromkeys(paths, 401))
            config = {"route": {"receiver": "team", "group_by": ["..."], "group_wait": "0s", "group_interval": "1h",
                                "routes": [{"matchers": ["alertname=Storm"], "group_wait": "1h"}]},
                      "receivers": [{"name": "team", "webhook_configs": [{"url": f"http://{sink.address}{p}"} for p in paths]}]}
            am = world.alertmanager("am", json.dumps(config), cluster=False)
            am.argv[:0] = ["env", f"ASAN_OPTIONS={os.environ.get('ASAN_OPTIONS', '')}:quarantine_size_mb=1"]
            idle_bytes = int(am.start().metric("tocsin_memory_used_bytes"))
            names = [f"Owed{i}" for i in range(50)]
            am.post_alerts([alert(name, ends_in=600) for name in names])
            wait_for("all first attempts", lambda: len(sink.attempts) >= len(names) * len(paths), alive=[am])
            am.post_alerts([alert(name, ends_in=-0.1) for name in names])
            am.post_alerts([alert("Storm", ends_in=600, number=str(i)) for i in range(600)])
            am.stop()

            sink.answers.clear()
            am.argv.insert(1, f"GOMEMLIMIT={idle_bytes + (48 << 20)}")
            self.assertEqual([name for kind, name in problems(am.start()) if kind == "loss"], ["alerts"])
            pages = sink.wait(len(names) * len(paths), alive=[am], status="firing")
            self.assertEqual({(m.path, *m.names) for m in pages}, {(path, name) for path in paths for name in names})
            am.stop()

    def test_an_alert_that_is_left_out_is_not_notified_as_resolved(self):
        with World() as world:
            sink = world.sink()
            config = am_config(sink.url("am"), group_wait="10ms", group_interval="100ms")
            am = world.alertmanager("am", config, cluster=False).start()
            am.post_alerts([alert("Firing", ends_in=600)])
            sink.wait(1, alive=[am])
            am.stop()
            os.remove(f"{am.data}/alerts.state")
            am.start()
            self.assertEqual(am.metric("tocsin_ledger_records"), 2)
            am.post_alerts([alert("Other", ends_in=600)])
            sink.wait(1, alive=[am], name="Other")
            am.stop()
            self.assertEqual(sink.find(status="resolved"), [])


class Permissions(OnCall):
    """As after a run as root, or a restore from a backup."""

    def use(self, am, host):
        """Writes to every state and to the history."""
        self.fire(am, host)
        wait_for("the notification", lambda: any(host in str(m.body) for m in self.sink.find()), alive=[am])
        self.acknowledge(am, host)
        self.assertEqual(silence(am, host).status, 200)
        wait_for("the history", lambda: am.metric("tocsin_history_events_queued") == 0, alive=[am])

    def used(self):
        am = self.world.alertmanager("a", self.config(repeat="4h", escalate_after="1h"), cluster=False)
        am.argv = OBEYING_PERMISSIONS + am.argv
        self.use(am.start(), "h1")
        am.stop()
        self.use(am.start(), "h2")
        am.kill()
        return am

    def test_files_that_cannot_be_written_are_replaced(self):
        am = self.used()
        set_permissions(am.data, 0o444)
        self.use(am.start(), "h3")
        self.assertEqual(problems(am), [])
        am.kill()
        hosts = ["h1", "h2", "h3"]
        self.assertEqual(silenced(am.start()), hosts)
        self.assertEqual(self.acknowledged(am), hosts)
        self.assertEqual([e["labels"]["host"] for e in self.events(am, kind="firing")], hosts)
        am.stop()

    def test_files_that_cannot_be_read_are_kept_and_replaced(self):
        am = self.used()
        set_permissions(am.data, 0, ("alerts", "ledger", "acks", "history"))
        self.use(am.start(), "h3")
        self.assertEqual(problems(am), [("loss", name) for name in ("acks", "alerts", "history", "ledger")])
        for name in ("alerts.state", "ledger.state", "acks.state.journal.1", "history.db"):
            self.assertTrue(glob.glob(f"{am.data}/{name}.unreadable*"), name)
        am.kill()
        self.assertEqual(self.acknowledged(am.start()), ["h3"])
        self.assertEqual(problems(am), [])
        am.stop()

    def test_silences_that_cannot_be_read_stop_the_start(self):
        am = self.used()
        set_permissions(am.data, 0, ("silences",))
        self.assertEqual(self.world.run("refused", am.argv)[0], 1)

    def test_a_directory_that_cannot_be_written_is_a_problem_of_every_store(self):
        am = self.used()
        set_permissions(am.data, 0o444)
        os.chmod(am.data, 0o555)
        self.addCleanup(os.chmod, am.data, 0o755)
        self.fire(am.start(), "h3")
        stores = "acks", "alerts", "history", "ledger", "nflog", "silences", "waits"
        wait_for("the problems", lambda: problems(am) == [("state", name) for name in stores], alive=[am])
        self.assertTrue(am.metric("tocsin_trouble_since_timestamp_seconds", kind="state"))
        os.chmod(am.data, 0o755)
        wait_for("their end", lambda: problems(am) == [], alive=[am])
        am.stop()


if __name__ == "__main__":
    unittest.main(verbosity=2)
