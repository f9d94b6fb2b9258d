# SPDX-License-Identifier: Apache-2.0
"""-storageDataPath and -rule.skipInvalidFiles with real files, locks and exit codes.

data/vmalert-1 has a state file of format 1, written by stored() below with RULES, after the datasource had returned
host a for every rule and then nothing for Kept. Its rule file was named rules.yml.
"""

import itertools
import json
import os
import pathlib
import shutil
import time
import unittest

import json_server
from hanging_disk import TEMPORARY, FailingSyncs, HangingDisk
from harness import World, alert, free_port, wait_for
from state_files import OBEYING_PERMISSIONS, set_permissions

DATA = pathlib.Path(__file__).parent / "data"
RULES = """\
groups:
- name: g
  interval: 1s
  rules:
  - {alert: Firing, expr: up, annotations: {summary: '{{ $labels.host }} is down'}}
  - {alert: Pending, expr: up, for: 100y, labels: {severity: page}}
  - {alert: Kept, expr: gone, keep_firing_for: 100y}
- name: tenant
  interval: 1s
  labels: {site: east}
  notifier_headers: ['Authorization: Bearer hunter2']
  rules:
  - {alert: Firing, expr: up}
"""
STORED = [("g", "Firing", "firing"), ("g", "Kept", "firing"), ("g", "Pending", "pending"), ("tenant", "Firing", "firing")]


def stored(world, name, rule_file="rules.yml", datasource=None):
    """A vmalert whose rule file has the same name in every directory."""
    vmalert = world.vmalert(name, RULES, datasource or f"127.0.0.1:{free_port()}", [], flags=[
        "-notifier.blackhole", "-storageDataPath=" + os.path.join(world.folder, "data"), "-remoteRead.lookback=876000h"])
    world.write(rule_file, RULES)
    vmalert.argv = [arg.replace(vmalert.rules_path, rule_file) for arg in vmalert.argv]
    vmalert.data = os.path.join(world.folder, "data")
    return vmalert


def alerts(vmalert):
    found = vmalert.get("/api/v1/alerts").json()["data"]["alerts"]
    return {(a["labels"]["alertgroup"], a["name"], a["state"]): a for a in found}


class State(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())

    def test_remote_read_finds_alerts_whose_labels_were_replaced(self):
        storage = self.world.victoria_metrics().start()
        cases = [{"alertgroup": "own"}, {"alertname": "Own"}, {"alertname": "{{ $labels.job }}"}, {"alertgroup": ""},
                 {"alertgroup": "own", "exported_alertgroup": "written"}, {"job": "own", "exported_job": "written"},
                 {"alertstate": "own"}, {}]
        rules = [{"alert": f"A{i}", "expr": 'label_set(vector(1), "job", "series")', "for": "1h", "labels": labels}
                 for i, labels in enumerate(cases)]
        groups = [{"name": "g", "interval": "1s", "rules": rules},
                  {"name": "h", "interval": "1s", "labels": {"alertgroup": "group"}, "rules": rules[-1:]}]
        external = ["-external.label=alertname=x", "-external.label=alertgroup=y"]
        for i, flags in enumerate(([], ["-disableAlertgroupLabel"], external)):
            vmalert = self.world.vmalert(f"v{i}", json.dumps({"groups": groups}), storage.address, [], flags=[
                "-notifier.blackhole", f"-remoteRead.url=http://{storage.address}", f"-external.label=run={i}", *flags])

            def active():
                return vmalert.get("/api/v1/alerts").json()["data"]["alerts"]

            vmalert.start()
            wait_for("the alerts", lambda: len(active()) == len(cases) + 1, alive=[vmalert])
            since = int(time.time()) - 7200
            storage.write(*("ALERTS_FOR_STATE{%s} %d %d" % (
                ",".join(f'{k}="{v}"' for k, v in a["labels"].items() if k != "__name__"), since, (time.time() - 90) * 1000)
                for a in active()))
            storage.wait_series(f'last_over_time(ALERTS_FOR_STATE{{run="{i}"}}[1h])', len(cases) + 1)
            vmalert.stop()
            vmalert.start()
            wait_for("the restored alerts", lambda: [a["state"] for a in active()] == ["firing"] * (len(cases) + 1),
                     alive=[vmalert])
            vmalert.stop()

    def test_format_1(self):
        for rule_file in ("rules.yml", "moved.yml"):
            vmalert = stored(self.world, rule_file, rule_file)
            shutil.copytree(DATA / "vmalert-1", vmalert.data, dirs_exist_ok=True)
            found = alerts(vmalert.start())
            self.assertEqual(sorted(found), STORED)
            self.assertEqual(found[STORED[0]]["annotations"], {"summary": "a is down"})
            self.assertEqual([a["name"] for a in found.values() if a["stabilizing"]], ["Kept"])
            self.assertTrue(all(a["restored"] and a["activeAt"].startswith("2026-12-2") for a in found.values()))
            vmalert.stop()
            self.assertNotIn("damaged", vmalert.log())
            self.assertNotIn(b"hunter2", pathlib.Path(vmalert.data, "vmalert.state").read_bytes())

    def test_a_file_that_is_damaged_or_unreadable_is_reported_and_replaced(self):
        whole = (DATA / "vmalert-1" / "vmalert.state").read_bytes()
        for content, mode, is_lost in ((whole, 0o444, False), (whole[:-1], 0o644, True), (whole, 0, True)):
            vmalert = stored(self.world, "vmalert")
            vmalert.argv = OBEYING_PERMISSIONS + vmalert.argv
            path = pathlib.Path(vmalert.data, "vmalert.state")
            path.parent.mkdir(exist_ok=True)
            path.write_bytes(content)
            set_permissions(vmalert.data, mode)
            self.assertEqual(vmalert.start().metric("tocsin_state_loss_timestamp_seconds") > 0, is_lost)
            vmalert.stop()
            self.assertNotIn("cannot write", vmalert.log())
        self.assertEqual(os.path.getsize(f"{path}.set-aside.unreadable"), len(whole))

    def test_without_a_directory_the_notifier_is_read_with_its_credentials(self):
        def notifier(_url, headers, _body):
            if headers["Authorization"] != "Bearer token":
                return 401, {}
            return 200, [alert("A", starts_in=-600, ends_in=3600, alertgroup="g")]

        result = {"status": "success", "data": {"resultType": "vector", "result": [{"metric": {}, "value": [1, "1"]}]}}
        vmalert = self.world.vmalert("vmalert", "groups: [{name: g, interval: 1s, rules: [{alert: A, expr: up, for: 1h}]}]",
                                     json_server.serve(self, lambda *_: (200, result)), [json_server.serve(self, notifier)],
                                     flags=["-notifier.bearerToken=token"]).start()
        wait_for("the restored alert", lambda: ("g", "A", "firing") in alerts(vmalert), alive=[vmalert])
        vmalert.stop()

    def test_a_directory_has_one_process(self):
        first = stored(self.world, "first").start()
        code, log = self.world.run("second", stored(self.world, "second").argv)
        self.assertEqual(code, 255)
        self.assertIn("is in use by another process", log)
        first.stop()

    def test_a_locked_directory_is_taken_over(self):
        first, second, third = (stored(self.world, name) for name in ("first", "second", "third"))
        shutil.copytree(DATA / "vmalert-1", first.data)
        for vmalert in (first, second, third):
            vmalert.argv.append("-storage.startIfLocked")
            self.assertEqual(vmalert.start().metric("tocsin_state_directory_locked"), vmalert is not first)
        self.assertEqual(alerts(second), {})
        third.stop()
        first.stop()
        wait_for("a write", lambda: second.metric("tocsin_state_writes_total"), alive=[second])
        self.assertEqual(sorted(alerts(second)), STORED)
        self.assertEqual(second.metric("tocsin_state_directory_locked"), 0)
        self.assertEqual(second.metric("tocsin_state_write_errors_total"), 0)
        self.assertEqual(self.world.run("fourth", stored(self.world, "fourth").argv)[0], 255)

    def test_an_unusable_directory_does_not_stop_the_start(self):
        self.world.write("data", "a file")
        vmalert = stored(self.world, "vmalert").start()
        wait_for("a failed write", lambda: vmalert.metric("tocsin_state_write_errors_total"), alive=[vmalert])
        vmalert.stop()

    def test_a_hanging_disk_does_not_prevent_the_exit(self):
        vmalert = stored(self.world, "vmalert")
        disk = HangingDisk(self.world, vmalert)
        vmalert.start()
        disk.hang()
        vmalert.terminate()
        self.assertEqual(vmalert.wait_exit(), 1)
        self.assertIn("the disk does not respond", vmalert.log())

    def test_a_snapshot_that_is_not_synced_replaces_nothing(self):
        vmalert = stored(self.world, "vmalert")
        shutil.copytree(DATA / "vmalert-1", vmalert.data)
        path = pathlib.Path(vmalert.data, "vmalert.state")
        before = path.read_bytes()
        with FailingSyncs(self.world, vmalert, path.name + TEMPORARY):
            vmalert.start()
            wait_for("a failed write", lambda: vmalert.metric("tocsin_state_write_errors_total"), alive=[vmalert])
            self.assertEqual(path.read_bytes(), before)
        vmalert.stop()
        self.assertNotEqual(path.read_bytes(), before)

    def test_changes_that_are_not_synced_are_a_failed_write(self):
        new_hosts = itertools.count(100)

        def datasource(*_):  # One alert changes, in a state that is too large to be written whole each time.
            result = [{"metric": {"host": f"{i:0500}"}, "value": [1, "1"]} for i in (*range(100), next(new_hosts))]
            return 200, {"status": "success", "data": {"resultType": "vector", "result": result}}

        vmalert = stored(self.world, "vmalert", datasource=json_server.serve(self, datasource))
        self.world.write("rules.yml", "groups: [{name: g, interval: 500ms, rules: [{alert: A, expr: up}]}]")
        path = pathlib.Path(vmalert.data, "vmalert.state.changes")
        with FailingSyncs(self.world, vmalert, path.name + TEMPORARY):
            vmalert.start()
            wait_for("a failed write", lambda: vmalert.metric("tocsin_state_write_errors_total"), alive=[vmalert])
            self.assertFalse(path.exists())
        vmalert.stop()
        self.assertIn("is written again", vmalert.log())

    def test_only_a_running_vmalert_with_the_flag_skips_files(self):
        argv = stored(self.world, "vmalert").argv + ["-rule=" + self.world.write("invalid.yml", "groups: [")]
        self.assertEqual(self.world.run("plain", argv)[0], 255)
        self.assertEqual(self.world.run("dry", argv + ["-rule.skipInvalidFiles", "-dryRun"])[0], 255)

    def test_an_unreachable_url_is_skipped_without_its_password(self):
        vmalert = stored(self.world, "vmalert")
        vmalert.argv += ["-rule.skipInvalidFiles", f"-rule=http://user:swordfish@127.0.0.1:{free_port()}/rules.yml"]
        vmalert.start()
        self.assertEqual(vmalert.metric("tocsin_rule_file_invalid"), 1)
        for text in (vmalert.get("/metrics").text, vmalert.get("/vmalert/groups").text, vmalert.log()):
            self.assertNotIn("swordfish", text)
        vmalert.stop()


if __name__ == "__main__":
    unittest.main(verbosity=2)
