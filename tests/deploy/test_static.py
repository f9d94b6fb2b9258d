# SPDX-License-Identifier: Apache-2.0
"""The tarballs of base/static/release.sh, on systems other than the one that built them.

TOCSIN_DIST names a directory with tarballs to test. Without it the test builds them, twice for amd64.
"""

import json
import os
import pathlib
import re
import resource
import shutil
import signal
import tempfile
import threading
import unittest

import mock_http
from deploying import PROGRAMS, ROOT, command_in, debian_tree, require, run, run_demo, wrap_programs
from harness import World, alert, am_config, exit_on_sigterm, wait_for

RULE = "groups: [{name: g, interval: 1s, rules: [{alert: A, expr: vector(1)}]}]"
CONNECTIONS = 1200  # select cannot wait for a descriptor from 1,024 on


class Static(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require("debootstrap", "qemu-aarch64", root=True)
        if "TOCSIN_DIST" not in os.environ:
            run("base/static/release.sh", "--no-sources")
        cls.dist = pathlib.Path(os.environ.get("TOCSIN_DIST", ROOT / "build/dist"))
        cls.unpacked = {}
        for arch in ("amd64", "arm64"):
            directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
            run("tar", "--extract", "--strip-components=1", "--file", *cls.dist.glob(f"*-{arch}.tar.gz"), cwd=directory)
            cls.unpacked[arch] = directory
        cls.native = cls.unpacked[run("dpkg", "--print-architecture").strip()]

    def directory(self):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def programs_in(self, root):
        """The programs see only `root` and their working directory."""
        for program in PROGRAMS:
            shutil.copy(self.native / program, root)
        return wrap_programs(self.directory(), command_in(root))

    def test_every_library_has_its_licence(self):
        run("sha256sum", "--check", "SHA256SUMS", cwd=self.dist)
        for directory in self.unpacked.values():
            libraries = [line.split()[0] for line in (directory / "LIBRARIES.txt").read_text().splitlines()]
            self.assertLessEqual({"glibc", "gnutls28", "openssl", "gcc"}, set(libraries))
            for library in libraries:
                text = (directory / "licenses" / library).read_text(errors="replace")
                for name in re.findall(r"/usr/share/(common-licenses/[\w.-]*\w)", text):
                    self.assertTrue((directory / "licenses" / name).exists(), (library, name))
            for program in PROGRAMS:
                self.assertNotRegex(run("readelf", "--program-headers", "--dynamic", directory / program), "INTERP|NEEDED")

    def test_every_tarball_has_both_notices(self):
        for directory in self.unpacked.values():
            for notice in ("NOTICE", "base/static/NOTICE"):
                self.assertIn((ROOT / notice).read_text(), (directory / "NOTICE").read_text())

    def test_the_programs_are_hardened(self):
        marks = {"amd64": ("x86_64", "endbr64", r"orq +\$0x0,\(%rsp\)"),
                 "arm64": ("aarch64", "paciasp", r"str\txzr, \[sp, #1024\]")}
        for arch, (cpu, control_flow, stack_probe) in marks.items():
            program = self.unpacked[arch] / "alertmanager"
            headers = run("readelf", "--wide", "--file-header", "--program-headers", program)
            self.assertRegex(headers, r"(?s)Type: +DYN.*GNU_STACK[ 0x]+RW .*GNU_RELRO")
            code = run(f"{cpu}-linux-gnu-objdump", "--disassemble", "--no-show-raw-insn", "--no-addresses", program)
            self.assertGreater(code.count(control_flow), 1000, arch)
            self.assertTrue(re.search(stack_probe, code), arch)

    def test_the_demo_runs_in_an_empty_root(self):
        run_demo(self.programs_in(self.directory()))

    def test_time_zones_are_built_in(self):
        world = self.enterContext(World(self.programs_in(self.directory())))
        world.write("rules.yml", RULE)
        for zone, offset in (("Asia/Kathmandu", r"\+0545"), ("Etc/GMT+3", "-0300"), ("Japan", r"\+0900")):
            code, log = world.run("vmalert", [world.program("vmalert"), "-dryRun", "-rule=rules.yml", f"-loggerTimezone={zone}"])
            self.assertEqual(code, 0, log)
            self.assertRegex(log.splitlines()[-1], r"^[\dT:.-]+" + offset)
        for zone, want in (("Europe/Berlin", 0), ("Europe/Nowhere", 1)):
            world.write("am.yml", json.dumps({"route": {"receiver": "a"}, "receivers": [{"name": "a"}], "time_intervals": [
                {"name": "night", "time_intervals": [{"location": zone}]}]}))
            self.assertEqual(world.run("amtool", [world.program("amtool"), "check-config", "am.yml"])[0], want)

    def test_debian_13_runs_them_without_its_own_modules(self):
        """A name service module or an OpenSSL provider of another glibc would crash the process."""
        root = debian_tree("trixie", "trixie", ["libnss-myhostname", "openssl"])
        (root / "etc/nsswitch.conf").write_text("passwd: myhostname files\nservices: myhostname\nhosts: files dns myhostname\n")
        (root / "etc/resolv.conf").write_text("nameserver 127.0.0.1\noptions timeout:1 attempts:1\n")
        provider = next(root.glob("usr/lib/*/ossl-modules/legacy.so")).relative_to(root)
        (root / "etc/ssl/openssl.cnf").write_text(
            f"openssl_conf = a\n[a]\nproviders = b\n[b]\nlegacy = c\n[c]\nmodule = /{provider}\nactivate = 1\n")
        programs = self.programs_in(root)
        run_demo(programs)
        world = self.enterContext(World(programs))
        am = world.alertmanager("am", am_config("https://nowhere.invalid/", group_wait="0s"), cluster=False).start()
        am.post_alerts([alert("A")])
        wait_for("a failed lookup", lambda: "lookup nowhere.invalid" in am.log(), alive=[am])
        run("env", "--unset=HOME", programs / "amtool", f"--alertmanager.url=http://{am.address}", "alert", cwd=world.folder)
        am.stop()

    def test_events_go_to_kafka(self):
        run("env", f"TOCSIN_BIN={self.native}", "python3", "-B", "tests/e2e/test_events.py", "-k", "every_output", "-k", "broker")

    def silent_server(self):
        """Returns the address of a server that never responds, and the list of its requests. Each keeps a connection open."""
        limits = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (limits[1], limits[1]))
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, limits)
        requests, ended = [], threading.Event()

        class Handler(mock_http.Handler):
            def do_POST(self):
                requests.append(self.path)
                ended.wait()

        server = mock_http.Server(Handler, backlog=CONNECTIONS, ignores_errors=True)
        self.addCleanup(server.close)
        self.addCleanup(ended.set)
        return server.address, requests

    def expect_connections(self, server, requests):
        wait_for("all requests", lambda: len(requests) >= CONNECTIONS or "connection refused" in server.log(), alive=[server])
        self.assertFalse("connection refused" in server.log(), server.log_tail())
        self.assertGreater(len(os.listdir(f"/proc/{server.pid}/fd")), CONNECTIONS)

    def test_alertmanager_opens_more_than_1024_connections(self):
        address, requests = self.silent_server()
        teams = [f"t{i}" for i in range(CONNECTIONS)]
        am = self.enterContext(World(self.native)).alertmanager("am", json.dumps({
            "route": {"receiver": teams[0], "group_wait": "0s",
                      "routes": [{"receiver": t, "matchers": [f"team={t}"]} for t in teams]},
            "receivers": [{"name": t, "webhook_configs": [{"url": f"http://{address}/{t}"}]} for t in teams]
        }), cluster=False).start()
        am.post_alerts([alert("A", team=t) for t in teams])
        self.expect_connections(am, requests)

    def test_vmalert_opens_more_than_1024_connections(self):
        address, requests = self.silent_server()
        groups = [{"name": f"g{i}", "interval": "1h", "rules": [{"alert": "A", "expr": f"up > {i}"}]}
                  for i in range(CONNECTIONS)]
        vmalert = self.enterContext(World(self.native)).vmalert(
            "vmalert", json.dumps({"groups": groups}), address, [],
            flags=["-notifier.blackhole", "-group.maxStartDelay=1s"]).start()
        self.expect_connections(vmalert, requests)

    def test_a_crash_report_has_offsets(self):
        world = self.enterContext(World(self.native))
        am = world.alertmanager("am", am_config("http://127.0.0.1:1/"), cluster=False).start()
        am.kill(signal.SIGSEGV)
        offsets = [int(offset, 16) for offset in re.findall(r"\(\+0x(\w+)\)", am.log())]
        self.assertGreater(len(offsets), 3, am.log())
        self.assertLess(max(offsets), (self.native / "alertmanager").stat().st_size)

    def test_arm64_delivers_an_alert(self):
        command = f'exec qemu-aarch64 "{self.unpacked["arm64"]}/${{0##*/}}" "$@"'
        world = self.enterContext(World(wrap_programs(self.directory(), command)))
        sink, datasource = world.sink(), world.victoria_metrics().start()
        am = world.alertmanager("am", am_config(sink.url("am"), group_wait="0s"), cluster=False).start()
        vmalert = world.vmalert("vmalert", RULE, datasource.address, [am.address]).start()
        wait_for("the notification", lambda: sink.find(name="A"), 120, alive=[am, vmalert])
        self.assertIn('tocsin_package_info{package="openssl",version="3.', am.get("/metrics").text)
        self.assertIn("A", run(world.program("amtool"), f"--alertmanager.url=http://{am.address}", "alert", "-o", "json"))
        world.stop_all()

    @unittest.skipIf("TOCSIN_DIST" in os.environ, "TOCSIN_DIST may be from another tree")
    def test_a_build_in_another_directory_has_the_same_bytes(self):
        copy = self.directory()
        run("git", "clone", "--no-checkout", ROOT, copy)
        run("tar", "--extract", "--file", self.copy_of_tree(), cwd=copy)
        run("env", f"TOCSIN_VERSIONS={self.unpacked['amd64']}/LIBRARIES.txt",
            "base/static/release.sh", "--no-sources", "amd64", cwd=copy)
        self.assertIn((copy / "build/dist/SHA256SUMS").read_text(), (self.dist / "SHA256SUMS").read_text())

    def copy_of_tree(self):
        archive = self.directory() / "tree.tar"
        run("tar", "--create", "--file", archive, "--exclude=./build", "--exclude=./.git", ".")
        return archive


if __name__ == "__main__":
    exit_on_sigterm()
    unittest.main()
