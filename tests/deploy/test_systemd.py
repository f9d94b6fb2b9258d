# SPDX-License-Identifier: Apache-2.0
"""The Debian packages and the tarball under a booted systemd, with the units' sandbox in force.

TOCSIN_DIST names a directory with the tarball to test. Without it the test builds the tarball.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import textwrap
import unittest

from deploying import LAST_RELEASE, PROGRAMS, ROOT, debian_tree, release_build, require, run
from harness import Failure, Process, World, exit_on_sigterm, holds, wait_for

ROUTES = {"alertmanager": "9093/-/ready", "vmalert": "8880/-/ready"}
CONFIGURATIONS = {"alertmanager": "/etc/alertmanager/alertmanager.yml", "vmalert": "/etc/vmalert/first.yml"}
LISTEN_FLAGS = {"alertmanager": "--web.listen-address=10.0.0.2:9093", "vmalert": "-httpListenAddr=10.0.0.2:8880"}
OPEN_PORTS = {"tcp 9093", "tcp 9094", "udp 9094", "tcp 8880"}
LAST_RELEASE_WITH_OPEN_PORTS = "b4a446b0"  # 0.5.0
GUIDE = (ROOT / "docs/guides/install.md").read_text()
VERSION = re.findall(r'TOCSIN_VERSION "(.*)"', (ROOT / "base/core/version.h").read_text())[0]
MAINTAINER = 'The "Example" Team <packages@debian.example.org>'

# The sample's Watchdog goes to nobody. The short group_interval would soon bring a needless second page.
CONFIG = """route:
  receiver: nobody
  routes: [{matchers: [alertname=DiskFull], receiver: pager, group_by: [instance], group_wait: 0s, group_interval: 1s}]
receivers: [{name: nobody}, {name: pager, webhook_configs: [{url: "http://127.0.0.1:8080/"}]}]
"""
RULES = "groups: [{name: disks, interval: 1s, rules: [{alert: DiskFull, expr: 'last_over_time(disk_free[1h]) < 10'}]}]"


def temporary_folder(test):
    return pathlib.Path(test.enterClassContext(tempfile.TemporaryDirectory()))


def make_packages(test, build, *options):
    """Runs cpack in the build folder. The packages last as long as the class `test`."""
    folder = temporary_folder(test)
    run("cpack", "-B", folder, *options, cwd=build)
    return sorted(folder.glob("*.deb"))


def make_tree(name, packages, *more):
    """This machine's Debian release with systemd, the tests' tools, and the packages' dependencies."""
    depends = {re.split(r"[ (]", one.strip())[0] for p in packages for one in run("dpkg-deb", "--field", p, "Depends").split(",")}
    release = re.findall(r"VERSION_CODENAME=(\w+)", pathlib.Path("/etc/os-release").read_text())[0]
    return debian_tree(name, release, list(depends | {"systemd", "dbus", "curl", "iproute2", *more}))


def first_child(pid):
    return next(iter(pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()), None)


class Policy(unittest.TestCase):
    """What the packages contain. These tests install nothing."""

    @classmethod
    def setUpClass(cls):
        require("dpkg-shlibdeps", "file")
        cls.build = release_build()
        cls.packages = make_packages(cls, cls.build)

    def test_lintian_finds_no_error_and_no_warning(self):
        require("lintian")
        run("lintian", "--fail-on=error,warning", *self.packages)

    def test_a_named_maintainer_needs_no_override(self):
        require("lintian")
        packages = make_packages(type(self), self.build, "-D", f"CPACK_PACKAGE_CONTACT={MAINTAINER}")
        self.assertEqual([run("dpkg-deb", "--field", p, "Maintainer").strip() for p in packages], [MAINTAINER] * 2)
        self.assertEqual(run("lintian", "--show-overrides", *packages), "")

    def test_the_guide_s_command_finds_both_files(self):
        debian = pathlib.Path("/etc/debian_version").read_text().split(".")[0]
        if not debian.isdigit():
            self.skipTest("the guide names the files only for Debian's releases")
        pattern = re.findall(r"apt install \./(\S+)", GUIDE)[0].replace("deb12", f"deb{debian}")
        pattern = pattern.replace("amd64", run("dpkg", "--print-architecture").strip())
        self.assertEqual([package.match(pattern) for package in self.packages], [True, True], self.packages)

    def test_each_package_has_the_monitoring_files_where_the_guide_says(self):
        folders = dict(re.findall(r"(?m)^\| `(tocsin-\w+)` \| `(/usr/share/\S+)` \|", GUIDE))
        for package in self.packages:
            contents = run("dpkg-deb", "--contents", package)
            for name in "alerts.yml", "dashboard.json":
                self.assertIn(f" .{folders[package.name.split('_')[0]]}/{name}\n", contents)


class Booted(unittest.TestCase):
    """Each test gets a booted copy of `tree`, which a subclass sets. Nothing of Tocsin is installed there."""

    @classmethod
    def setUpClass(cls):
        require("debootstrap", "systemd-nspawn", root=True)
        cls.cgroups = subprocess.getoutput("findmnt --first-only --noheadings --types cgroup2 --output TARGET")
        if not cls.cgroups:
            raise unittest.SkipTest("needs the unified cgroup hierarchy")

    def setUp(self):
        self.world = world = self.enterContext(World())
        own = re.findall(r"^0::(.*)", pathlib.Path("/proc/self/cgroup").read_text(), re.MULTILINE)[0]
        cgroup = f"{self.cgroups}{own}/systemd-{os.getpid()}"
        boot = Process(world, "boot", [str(ROOT / "tests/deploy/boot.sh"), str(self.tree), cgroup], ours=False).start()
        self.addCleanup(wait_for, "the cgroup's removal", lambda: subprocess.run(
            ["find", cgroup, "-depth", "-type", "d", "-delete"], capture_output=True).returncode == 0)
        self.addCleanup(boot.kill)

        def find_systemd():
            nspawn = first_child(boot.pid)
            self.systemd = nspawn and first_child(nspawn)
            return self.systemd and self.succeeds("systemctl is-active multi-user.target")

        wait_for("the boot", find_systemd, 120, every=0.5, alive=[boot])
        self.sh("""ip netns add remote; ip link add lan type veth peer name wan netns remote
                   ip addr add 10.0.0.1/24 dev lan; ip link set lan up
                   ip -n remote addr add 10.0.0.9/24 dev wan; ip -n remote link set wan up; ip -n remote link set lo up""")

    def path(self, name):
        """The path under which the test reaches a file of the booted system."""
        return pathlib.Path(f"/proc/{self.systemd}/root{name}")

    def install(self, packages, options="--force-confold"):
        """dpkg gets no input, so it fails if it asks about a configuration file."""
        self.sh("rm -f /root/*.deb")
        for package in packages:
            shutil.copy(package, self.path("/root"))
        self.sh(f"dpkg {options} --install /root/*.deb </dev/null")

    def sh(self, script):
        enter = ["nsenter", "--all", "--target", self.systemd, "env", "-i", "PATH=/usr/sbin:/usr/bin"]
        return run(*enter, "sh", "-ec", script).strip()

    def succeeds(self, script):
        try:
            self.sh(script)
        except Failure:
            return False
        return True

    def files(self):
        return set(self.sh("find /etc /usr -xdev").split("\n"))

    def serves(self, unit, host="127.0.0.1"):
        return self.succeeds(f"systemctl is-active {unit}; curl --fail --silent --max-time 5 http://{host}:{ROUTES[unit]}")

    def open_ports(self):
        """The ports that listen outside loopback. Both servers must be running."""
        self.assertEqual([unit for unit in ROUTES if not self.serves(unit)], [])
        listeners = [line.split() for line in self.sh("ss -Hltun").splitlines()]
        ports = {f"{words[0]} {words[4].split(':')[-1]}" for words in listeners if not words[4].startswith(("127.", "[::1]"))}
        return ports - {"tcp 8080"}  # the test's webhook

    def post_from_another_machine(self, instance):
        alerts = json.dumps([{"labels": {"alertname": "DiskFull", "instance": instance}}])
        return self.succeeds(f"ip netns exec remote curl --fail --json '{alerts}' http://10.0.0.1:9093/api/v2/alerts")

    def property(self, unit, name):
        return self.sh(f"systemctl show --value --property={name} {unit}")

    def start_beside(self, name, *command):
        """Runs a program of this machine in the booted system's network."""
        require(command[0])
        return Process(self.world, name, ["nsenter", "--net", "--target", self.systemd, *command], ours=False).start()

    def set_up_paging(self):
        """Starts a datasource and a webhook, and gives the running servers a rule and a receiver."""
        self.datasource = self.start_beside("datasource", "victoria-metrics", "-httpListenAddr=127.0.0.1:8428")
        self.webhook = self.start_beside("webhook", "python3", "-B", str(ROOT / "docker/compose/webhook.py"))
        wait_for("the datasource and the webhook", lambda: self.succeeds(
            "curl --fail --silent http://127.0.0.1:8428/health; ss -Hltn | grep :8080"), alive=[self.datasource, self.webhook])
        self.path("/etc/alertmanager/alertmanager.yml").write_text(CONFIG)
        self.path("/etc/vmalert/disks.yml").write_text(RULES)
        self.sh("systemctl reload alertmanager vmalert")

    def fill_disk(self, instance):
        """The sample is two minutes old, since vmalert and the datasource both ignore the newest data."""
        self.sh(f"""echo 'disk_free{{instance="{instance}"}} 1' $(($(date +%s) - 120))000 |
                    curl --fail --silent --data-binary @- http://127.0.0.1:8428/api/v1/import/prometheus""")

    def pages(self):
        return re.findall(r"(FIRING|RESOLVED) .*instance=(\w+)", self.webhook.log())

    def expect_pages(self, *instances):
        """Since the start of the test, each of these instances has paged once, and nothing else has."""
        wait_for("the page", lambda: len(self.pages()) >= len(instances), 60, every=0.5, alive=[self.webhook])
        holds("one page each", lambda: self.pages() == [("FIRING", i) for i in instances], 10, seen=self.pages)
        self.assertEqual([self.property(unit, "NRestarts") for unit in ROUTES], ["0", "0"])

    def check_that_a_rule_pages_once(self):
        self.set_up_paging()
        self.fill_disk("db1")
        self.expect_pages("db1")
        self.assertEqual(self.open_ports(), set())
        self.assertFalse(self.post_from_another_machine("remote"))


class Tarball(Booted):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        arch = run("dpkg", "--print-architecture").strip()
        if "TOCSIN_DIST" not in os.environ:
            run("base/static/release.sh", "--no-sources", "--resume", arch)
        cls.tarball, = pathlib.Path(os.environ.get("TOCSIN_DIST", ROOT / "build/dist")).glob(f"*-linux-{arch}.tar.gz")
        cls.tree = make_tree("systemd-bare", [])

    def setUp(self):
        super().setUp()
        shutil.copy(self.tarball, self.path("/root"))
        self.sh("cd /root; tar -xzf tocsin-*.tar.gz")
        self.folder = "/root/" + self.tarball.name.removesuffix(".tar.gz")
        self.readme = self.path(f"{self.folder}/README").read_text()

    def install_as_the_readme_says(self):
        commands = textwrap.dedent("".join(re.findall(r"(?m)^    \S.*\n", self.readme))).replace("sudo ", "")
        self.sh(f"cd {self.folder}\n{commands}")

    def test_the_readme_explains_every_file(self):
        self.assertNotIn("@", self.readme)
        self.assertCountEqual(["README", *re.findall(r"(?m)^  (\w[\w.-]*)/?  ", self.readme)], os.listdir(self.path(self.folder)))

    def test_a_rule_pages_once(self):
        self.install_as_the_readme_says()
        self.check_that_a_rule_pages_once()

    def test_a_rule_pages_once_without_the_calls_that_rhel_8_does_not_know(self):
        """systemd 239 lacks these calls in @system-service, so its filter treats them as forbidden."""
        for unit in ROUTES:
            self.sh(f"""mkdir /etc/systemd/system/{unit}.service.d; cd /etc/systemd/system/{unit}.service.d
                        printf '[Service]\\nSystemCallFilter=~rseq clone3 faccessat2\\n' >old.conf
                        echo 'SystemCallFilter=~landlock_create_ruleset landlock_add_rule landlock_restrict_self' >>old.conf""")
        self.install_as_the_readme_says()
        self.check_that_a_rule_pages_once()


class Upgrade(Booted):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.old_packages = make_packages(cls, release_build(LAST_RELEASE))
        cls.packages = make_packages(cls, release_build())
        cls.tree = make_tree("systemd", cls.old_packages + cls.packages)

    def silences(self):
        return [(s["id"], s["matchers"], s["endsAt"], s["status"]) for s in json.loads(self.sh("amtool silence query -o json"))]

    def test_a_running_installation_keeps_its_silence_and_pages_no_second_time(self):
        self.install(self.old_packages)
        self.set_up_paging()
        self.sh("amtool silence add --author=test --comment=kept --duration=2h instance=silenced")
        self.fill_disk("silenced")
        self.fill_disk("before")
        self.expect_pages("before")
        silences, pids = self.silences(), {self.property(unit, "MainPID") for unit in ROUTES}
        self.assertEqual(len(silences), 1)

        self.install(self.packages)
        for unit in ROUTES:
            self.assertTrue(self.serves(unit))
            pid = self.property(unit, "MainPID")
            self.assertNotIn(pid, pids)
            self.assertEqual(self.sh(f"readlink /proc/{pid}/exe"), f"/usr/bin/{unit}")  # A replaced file ends in "(deleted)".
        for program in PROGRAMS:
            self.assertIn(VERSION, self.sh(f"{program} --version"))
        self.assertEqual(self.silences(), silences)
        self.fill_disk("after")
        self.expect_pages("before", "after")
        self.assertIn("DiskFull", self.sh("amtool alert query --silenced instance=silenced"))


class UpgradeWithOpenPorts(Booted):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.old_packages = make_packages(cls, release_build(LAST_RELEASE_WITH_OPEN_PORTS))
        cls.packages = make_packages(cls, release_build())
        cls.tree = make_tree("systemd", cls.old_packages + cls.packages)

    def test_unedited_flags_keep_their_ports(self):
        self.install(self.old_packages)
        self.set_up_paging()
        for before in "true", "true", "dpkg --remove tocsin-alertmanager tocsin-vmalert":
            self.sh(before)
            self.install(self.packages)
            self.assertEqual(self.open_ports(), OPEN_PORTS)
        self.assertTrue(self.post_from_another_machine("remote"))
        self.expect_pages("remote")
        self.sh("dpkg --purge tocsin-alertmanager tocsin-vmalert")
        self.install(self.packages)
        self.assertEqual(self.open_ports(), set())

    def test_edited_and_deleted_flags_stay_as_they_are(self):
        self.install(self.old_packages)
        edited = self.sh("rm /etc/default/alertmanager; echo '# mine' >>/etc/default/vmalert; cat /etc/default/vmalert")
        self.install(self.packages, options="")
        self.assertEqual(self.sh("test ! -e /etc/default/alertmanager; cat /etc/default/vmalert"), edited)
        self.assertEqual(self.open_ports(), OPEN_PORTS)


class BesideDebiansPackage(Booted):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.packages = make_packages(cls, release_build())
        cls.tree = make_tree("systemd-beside", cls.packages, "prometheus-alertmanager")

    def test_senders_get_through_after_each_of_the_guide_s_steps(self):
        self.sh("systemctl restart prometheus-alertmanager")  # It has failed at boot, when the machine had no address.
        self.install(self.packages)
        move, = re.findall(r"(?ms)^```\n(sudo sed .*?)^```", GUIDE)
        for step in "true", "alertmanager-takeover", move.replace("sudo ", ""):
            self.sh(step)
            wait_for(f"an accepted alert after {step}", lambda: self.post_from_another_machine("remote"), every=0.5)
        self.assertEqual(self.open_ports(), OPEN_PORTS - {"tcp 8880"})


class Systemd(Booted):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.packages = make_packages(cls, release_build())
        cls.tree = make_tree("systemd", cls.packages)

    def setUp(self):
        super().setUp()
        self.files_before = self.files()
        self.install(self.packages)

    def test_a_rule_pages_once(self):
        self.check_that_a_rule_pages_once()

    def test_no_later_installation_opens_a_port(self):
        for before in "true", "dpkg --remove tocsin-alertmanager tocsin-vmalert":
            self.sh(before)
            self.install(self.packages)
            self.assertEqual(self.open_ports(), set())

    def test_the_comments_lead_to_a_cluster_of_two_machines(self):
        def follow_comments(unit, peer):
            """Returns the changed file."""
            comments, line = self.path(f"/usr/share/tocsin-{unit}/default/{unit}").read_text().split("ARGS=")
            line = re.sub(r"-[\w.-]+=127\.0\.0\.1:\d+", re.findall(r"address below to (\S+)\.", comments)[0], line)
            flags = "".join(f"{flag} " for flag in re.findall(r"--cluster\.peer=\S+", comments))
            return "ARGS=" + line.replace('"', '"' + flags.replace("other.example.org", peer), 1)

        self.set_up_paging()
        for unit in ROUTES:
            self.path(f"/etc/default/{unit}").write_text(follow_comments(unit, "10.0.0.9"))
        self.sh("systemctl restart alertmanager vmalert")
        self.assertEqual(self.open_ports(), OPEN_PORTS)
        self.path("/root/flags").write_text(follow_comments("alertmanager", "10.0.0.1").replace("/var/lib/", "/root/"))
        self.sh("systemd-run -p NetworkNamespacePath=/run/netns/remote -p EnvironmentFile=/root/flags alertmanager '$ARGS'")
        wait_for("two peers", lambda: self.succeeds("amtool cluster show -o extended | grep 10.0.0.9:9094"), every=0.5)
        self.assertTrue(self.post_from_another_machine("remote"))
        self.expect_pages("remote")
        self.install(self.packages)
        self.assertEqual(self.open_ports(), OPEN_PORTS)

    def test_the_sample_s_watchdog_is_not_resent_while_the_datasource_is_down(self):
        self.sh("sed -i 's/interval: 1m/interval: 1s/' /etc/vmalert/first.yml")
        self.set_up_paging()
        wait_for("the Watchdog", lambda: "Watchdog" in self.sh("amtool alert"), every=0.5)
        self.datasource.kill()
        wait_for("the Watchdog's end", lambda: "Watchdog" not in self.sh("amtool alert"), 120, every=0.5)

    def test_restart_and_reload(self):
        for unit in ROUTES:
            for _ in range(50):
                self.sh(f"systemctl restart {unit} && systemctl reload {unit}")
                self.assertTrue(self.serves(unit))

    def test_both_are_confined_also_as_root(self):
        for user in "", "User=root":
            for unit in ROUTES:
                self.sh(f"""mkdir -p /etc/systemd/system/{unit}.service.d
                            printf '[Service]\\n{user}\\n' >/etc/systemd/system/{unit}.service.d/user.conf
                            systemctl daemon-reload; systemctl restart {unit}; systemctl reload {unit}""")
                page = "9093/api/v2/pages/sandbox" if unit == "alertmanager" else "8880/"
                self.assertRegex(self.sh(f"curl --silent http://127.0.0.1:{page}"), "seccomp filter denies.*Landlock allows")
            self.sh("curl --fail --silent --json '[{\"labels\": {\"alertname\": \"Disk\"}}]' http://127.0.0.1:9093/api/v2/alerts")
            wait_for("the history", lambda: "Disk" in self.sh("curl --silent http://127.0.0.1:9093/api/v2/history"))
            self.assertEqual([self.property(unit, "NRestarts") for unit in ROUTES], ["0", "0"])

    def test_a_reload_fails_on_a_broken_file(self):
        for unit, path in CONFIGURATIONS.items():
            pid = self.property(unit, "MainPID")
            self.sh(f"cp {path} /root/good; echo 'nonsense: 1' >>{path}")
            self.assertFalse(self.succeeds(f"systemctl reload {unit}"))
            wait_for("the error in the journal", lambda u=unit: "nonsense" in self.sh(f"journalctl -u {u} -t sh"))
            self.sh(f"cp /root/good {path}; systemctl reload {unit}")
            self.assertEqual((self.serves(unit), self.property(unit, "MainPID")), (True, pid))

    def test_a_late_address(self):
        for unit, flag in LISTEN_FLAGS.items():
            self.sh(f"sed -i 's/^ARGS=\"/&{flag} /' /etc/default/{unit}")
            self.assertFalse(self.succeeds(f"systemctl restart {unit}"))
        wait_for("ten failed starts", lambda: all(int(self.property(u, "NRestarts")) >= 10 for u in ROUTES), 60, every=1)
        self.sh("ip addr add 10.0.0.2/24 dev lan")
        wait_for("both services", lambda: all(self.serves(unit, "10.0.0.2") for unit in ROUTES), every=0.5)

    def test_only_a_frozen_process_is_restarted(self):
        for frozen, healthy in (ROUTES, reversed(ROUTES)):
            pids = {unit: self.property(unit, "MainPID") for unit in ROUTES}
            self.sh(f"kill -STOP {pids[frozen]}")
            wait_for("the watchdog", lambda u=frozen, p=pids: self.property(u, "MainPID") not in (p[u], "0"), 120, every=1)
            wait_for("the new process", lambda u=frozen: self.serves(u), every=0.5)
            self.assertEqual(self.property(healthy, "MainPID"), pids[healthy])

    def test_the_socket_recipe_and_a_purge(self):
        recipe = re.findall(r"`(systemctl .*)`", self.sh("cat /lib/systemd/system/alertmanager.socket"))[0]
        self.sh(f"sed -i '/^ARGS/s/--web.listen-address=[^ ]*/--web.systemd-socket/' /etc/default/alertmanager; {recipe}")
        self.assertEqual(self.sh("""(for i in 1 2 3; do systemctl restart alertmanager; done; touch /root/done) &
                                    until [ -e /root/done ]; do curl --silent http://127.0.0.1:9093/-/ready >/dev/null ||
                                        [ $? != 7 ] || echo refused; done"""), "")
        self.assertTrue(self.serves("alertmanager"))
        self.sh("dpkg --purge tocsin-alertmanager tocsin-vmalert")
        self.assertEqual(self.sh("systemctl list-units --all --no-legend 'alertmanager*' 'vmalert*'; ss -Hltun"), "")
        self.assertEqual({path for path in self.files() ^ self.files_before if re.search("alert|amtool|tocsin", path)}, set())


if __name__ == "__main__":
    exit_on_sigterm()
    unittest.main()
