# SPDX-License-Identifier: Apache-2.0
"""Both servers confine themselves, and keep working. intruder.c tries to leave the sandbox from inside."""

import ctypes
import os
import pathlib
import re
import signal
import socket
import unittest

from harness import World, alert, am_config, exit_on_sigterm, request, wait_for

CALLS = {"exec", "fork", "ptrace", "writable-code", "new-code"}
WRITES = {"own-memory", "create-outside", "write-outside", "remove-outside"}
RULES = "groups: [{name: g, rules: [{alert: A, expr: up}]}]"
EVENTS = "--enable-feature=event-recorder"


def has_landlock():
    create_ruleset, ask_for_version = 444, 1
    return ctypes.CDLL(None).syscall(create_ruleset, None, 0, ask_for_version) > 0


@unittest.skipUnless(has_landlock(), "this kernel has no Landlock")
class Sandbox(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.sink = self.world.sink()
        self.root = pathlib.Path(self.world.folder)
        self.outside = self.root / "outside"
        self.outside.mkdir()

    def alertmanager(self, *flags, more=""):
        config = am_config(self.sink.url("am"), group_wait="0s") + more
        return self.world.alertmanager("am", config, cluster=False, flags=flags)

    def vmalert(self, *flags):
        data = str(self.root / "vmalert.data")
        server = self.world.vmalert("vmalert", RULES, self.sink.url("").split("/")[2], [],
                                    flags=[f"-storageDataPath={data}", "-notifier.blackhole", *flags])
        server.data = data
        return server

    def start(self, server, kernel=""):
        server.argv = ["env", f"LD_PRELOAD={self.world.program('intruder.so')}", f"INTRUDER_INSIDE={server.data}",
                       f"INTRUDER_OUTSIDE={self.outside}", f"INTRUDER_KERNEL={kernel}",
                       "ASAN_OPTIONS=verify_asan_link_order=0", *server.argv]
        return server.start()

    def check_denied(self, server, expected):
        (self.outside / "old").touch()
        os.kill(server.pid, signal.SIGUSR2)
        wait_for("the intruder's report", lambda: "intruder: remove-outside" in server.log(), alive=[server])
        if "libasan" in pathlib.Path(f"/proc/{server.pid}/maps").read_text():
            expected = expected - {"ptrace"}  # the leak check needs it
        self.assertEqual(set(re.findall(r"intruder: (\S+) denied", server.log())), expected)

    def check_status(self, server, *sentences):
        page = server.get("/api/v2/pages/sandbox" if server.name == "am" else "/").text
        for sentence in sentences:
            self.assertIn(sentence, page)
            self.assertIn(sentence, server.log())

    def notify(self, am):
        am.post_alerts([alert("Disk")])
        self.sink.wait(1, alive=[am], name="Disk")

    def test_both_are_confined_by_default(self):
        for server in self.alertmanager(), self.vmalert():
            self.start(server)
            self.check_denied(server, CALLS | WRITES)
            self.check_status(server, "denies exec, fork, ptrace and writable code", f"allows writes only to {server.data}")

    def test_every_thread_is_confined(self):
        am = self.alertmanager().start()
        self.notify(am)
        threads = [path.read_text() for path in pathlib.Path(f"/proc/{am.pid}/task").glob("*/status")]
        self.assertGreater(len(threads), 1)
        self.assertEqual(len({re.search(r"Seccomp_filters:.*", status)[0] for status in threads}), 1)
        for status in threads:
            self.assertRegex(status, r"NoNewPrivs:\s+1\nSeccomp:\s+2")

    def test_a_flag_turns_it_off(self):
        for server in self.alertmanager("--no-sandbox"), self.vmalert("-sandbox=false"):
            self.check_denied(self.start(server), set())
            self.check_status(server, "The sandbox is turned off")

    def test_both_start_on_a_kernel_without_either_part(self):
        am = self.alertmanager()
        for server in am, self.vmalert():
            self.check_denied(self.start(server, kernel="old"), set())
            self.check_status(server, "System calls are not restricted: seccomp is unavailable",
                              "Writes are not restricted: Landlock is unavailable")
        self.notify(am)

    def test_both_start_under_a_filter_that_kills_for_unknown_calls(self):
        for server in self.alertmanager(), self.vmalert():
            self.check_denied(self.start(server, kernel="strict"), CALLS)
            self.check_status(server, "an inherited system call filter forbids Landlock")

    def add_event_file(self, am, path):
        with open(am.config_path, "a", encoding="utf-8") as config:
            config.write(f"\nevent_recorder: {{file_outputs: [{{name: f, path: {path}}}]}}\n")
        reply = request("POST", am.address, "/-/reload")
        self.assertEqual(reply.status, 200, reply.text)
        self.notify(am)
        wait_for("an event", lambda: path.exists() and "Disk" in path.read_text(), alive=[am])

    def test_a_reload_may_add_an_event_file_anywhere(self):
        am = self.start(self.alertmanager(EVENTS))
        self.add_event_file(am, self.outside / "events")
        self.check_denied(am, CALLS)
        self.check_status(am, "unless --sandbox.writable-dir lists them")

    def test_a_flag_lists_the_directories_of_event_files(self):
        am = self.start(self.alertmanager(EVENTS, f"--sandbox.writable-dir={self.root}/logs"))
        self.add_event_file(am, self.root / "logs/events")
        self.check_denied(am, CALLS | WRITES)

    def test_an_event_file_may_be_standard_output(self):
        am = self.start(self.alertmanager(EVENTS, f"--sandbox.writable-dir={self.root}/logs",
                                          more="event_recorder: {file_outputs: [{name: f, path: /dev/stdout}]}"))
        wait_for("an event", lambda: "StartupEvent" in am.log(), alive=[am])

    def test_the_history_may_be_a_link_to_another_volume(self):
        am = self.alertmanager()
        link = pathlib.Path(am.data, "history.db")
        for directory in link.parent, self.root / "volume":
            directory.mkdir()
        link.symlink_to("../volume/history.db")
        link.with_name("another").symlink_to(self.outside)
        self.notify(self.start(am))
        wait_for("the history", lambda: "Disk" in am.get("/api/v2/history").text, alive=[am])
        self.assertEqual(am.get("/api/v2/troubles").json(), [])
        self.assertTrue((self.root / "volume/history.db").exists())
        self.check_status(am, f"only to {am.data}, {am.data}/../volume")
        self.check_denied(am, CALLS | WRITES)

    def test_a_unix_socket_replaces_a_stale_one_and_is_removed(self):
        path = self.root / "run/vmalert.sock"
        path.parent.mkdir()
        with socket.socket(socket.AF_UNIX) as stale:
            stale.bind(str(path))
        server = self.start(self.vmalert(f"-httpListenAddr=unix:{path}"))
        with socket.socket(socket.AF_UNIX) as client:
            client.connect(str(path))
        self.check_denied(server, CALLS | WRITES)
        server.stop()
        self.assertFalse(path.exists())

    def test_a_reload_reports_to_a_pipe_that_is_created_later(self):
        pipe = self.outside / "reload"
        am = self.alertmanager()
        am.argv = ["env", f"TOCSIN_RELOAD_PIPE={pipe}", *am.argv]
        am.start()
        os.mkfifo(pipe)
        with open(os.open(pipe, os.O_RDWR | os.O_NONBLOCK), "rb", buffering=0) as results:
            os.kill(am.pid, signal.SIGHUP)
            self.assertEqual(wait_for("the result", results.read, alive=[am]), b"reloaded\n")

    def test_a_directory_that_cannot_be_created_yet_leaves_writes_open(self):
        (self.root / "blocker").touch()
        server = self.start(self.vmalert(f"-sandbox.writableDir={self.root}/blocker/later"))
        self.check_denied(server, CALLS)
        self.check_status(server, f"Writes are not restricted: mkdir {self.root}/blocker: not a directory")


if __name__ == "__main__":
    exit_on_sigterm()
    unittest.main()
