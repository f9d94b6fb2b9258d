# SPDX-License-Identifier: Apache-2.0
"""The Debian packages under a booted systemd, with the units' sandbox in force."""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from deploying import ROOT, debian_tree, release_build, require, run
from harness import Failure, Process, World, exit_on_sigterm, wait_for

ROUTES = {"alertmanager": "9093/-/ready", "vmalert": "8880/-/ready"}
CONFIGURATIONS = {"alertmanager": "/etc/alertmanager/alertmanager.yml", "vmalert": "/etc/vmalert/first.yml"}
LISTEN_FLAGS = {"alertmanager": "--web.listen-address=10.0.0.2:9093", "vmalert": "-httpListenAddr=10.0.0.2:8880"}


def make_tree(packages):
    """This machine's Debian release with the packages' dependencies."""
    depends = {re.split(r"[ (]", one.strip())[0] for p in packages for one in run("dpkg-deb", "--field", p, "Depends").split(",")}
    release = re.findall(r"VERSION_CODENAME=(\w+)", pathlib.Path("/etc/os-release").read_text())[0]
    return debian_tree("systemd", release, list(depends | {"dbus", "curl", "iproute2"}))


def first_child(pid):
    return next(iter(pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()), None)


class Systemd(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require("debootstrap", "systemd-nspawn", root=True)
        cls.cgroups = subprocess.getoutput("findmnt --first-only --noheadings --types cgroup2 --output TARGET")
        if not cls.cgroups:
            raise unittest.SkipTest("needs the unified cgroup hierarchy")
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        run("cpack", "-B", folder, cwd=release_build())
        cls.packages = list(folder.glob("*.deb"))
        cls.tree = make_tree(cls.packages)

    def setUp(self):
        world = self.enterContext(World())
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
        self.sh("ip link add lan type veth peer name wan; ip link set wan up; ip link set lan up")
        self.sh("ip addr add 10.0.0.1/24 dev lan")
        self.files_before = self.files()
        for package in self.packages:
            shutil.copy(package, f"/proc/{self.systemd}/root/root")
        self.sh("dpkg --install /root/*.deb")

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

    def property(self, unit, name):
        return self.sh(f"systemctl show --value --property={name} {unit}")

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
        self.sh(f"sed -i 's/^ARGS=\"/&--web.systemd-socket /' /etc/default/alertmanager; {recipe}")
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
