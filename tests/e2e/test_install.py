# SPDX-License-Identifier: Apache-2.0
"""What `cmake --install` puts into a folder works there: units, command lines, completion, sockets."""

import glob
import os
import re
import shutil
import socket
import subprocess
import unittest

from harness import Process, World, free_port, need_program, request, wait_for

LIB = "lib/systemd/system/"
NOTICE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../NOTICE")
VERSION_H = os.path.join(os.path.dirname(NOTICE), "base/core/version.h")
PROGRAMS = ["alertmanager", "amtool", "vmalert", "vmalert-tool"]
TOOL_COMMANDS = ["unittest", "lint", "compare", "help"]


def complete(script, program, *words):
    """What bash proposes for the last word. `program` may be a path."""
    name = os.path.basename(program)
    line = f'source "{script}"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _{name}_complete "$1"; echo "${{COMPREPLY[*]}}"'
    return subprocess.run(["bash", "-c", line, "bash", program, *words], capture_output=True, text=True,
                          timeout=60, check=True).stdout.split()


def complete_in_zsh(script, program, *words):
    """What the script offers to zsh for the last word. zsh completes only at a terminal, so its builtins are replaced."""
    line = """compdef() {}; compset() {}; _files() {}
              compadd() { if [[ $1 == -a ]]; then print -l ${(P)2}; else print -l $@; fi }
              source $1; shift; words=("$@"); CURRENT=$#; PREFIX=$words[-1]; _$1"""
    return output("zsh", "-fc", line, "zsh", script, program, *words).split()


def complete_in_fish(script, *words):
    found = output("fish", "--no-config", "-c", "source $argv[1]; complete --do-complete $argv[2]", script, " ".join(words))
    return [line.split("\t")[0] for line in found.splitlines()]


def output(*argv):
    return subprocess.run(argv, capture_output=True, text=True, timeout=60, check=True).stdout


class Install(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.world = cls.enterClassContext(World())
        build = os.path.dirname(cls.world.programs)
        cls.prefix = os.path.join(cls.world.folder, "usr")
        cls.install(build)
        cls.build = build

    @classmethod
    def install(cls, build):
        subprocess.run(["cmake", "--install", build, "--prefix", cls.prefix], check=True, stdout=subprocess.DEVNULL)

    def path(self, name):
        return os.path.join(self.prefix, name)

    def read(self, name):
        with open(self.path(name), encoding="utf-8") as f:
            return f.read()

    def command_line(self, unit, args=None):
        """ExecStart of a unit, with ARGS from its environment file or with others."""
        text = self.read(LIB + unit)
        given = re.search(r'^ARGS="(.*)"$', self.read(re.search(r"EnvironmentFile=-(.*)", text).group(1)), re.M).group(1)
        line = re.search(r"ExecStart=(.*)", text).group(1)
        return line.replace("$ARGS", given if args is None else args).split()

    def run_process(self, name, argv, address, path):
        process = Process(self.world, name, argv, ours=True).start()
        wait_for(name, lambda: request("GET", address, path).status == 200, alive=[process])
        return process

    def test_both_packages_have_the_notice(self):
        for package in ("tocsin-alertmanager", "tocsin-vmalert"):
            self.assertEqual(self.read(f"share/doc/{package}/NOTICE"), self.read(NOTICE))

    def test_both_packages_have_the_monitoring_files(self):
        for name in ("alerts.yml", "dashboard.json"):
            self.assertEqual(self.read(f"share/tocsin-alertmanager/monitoring/{name}"),
                             self.read(f"share/tocsin/monitoring/{name}"))

    def test_a_forbidden_system_call_does_not_kill_a_server(self):
        """An older systemd, such as RHEL 8's, forbids calls that the static programs' C library tries."""
        for unit in ("alertmanager.service", "vmalert.service"):
            self.assertIn("\nSystemCallErrorNumber=ENOSYS\n", self.read(LIB + unit))

    def test_units_are_in_order(self):
        if not shutil.which("systemd-analyze"):
            self.skipTest("systemd-analyze is not there")
        units = [self.path(LIB + name) for name in os.listdir(self.path(LIB))]
        self.assertEqual(len(units), 3)
        run = subprocess.run(["systemd-analyze", "verify", "--man=no", *units], capture_output=True, text=True, timeout=60)
        self.assertEqual((run.returncode, [line for line in run.stderr.splitlines() if self.prefix in line]), (0, []))

    def test_alertmanager_starts_as_its_unit_says(self):
        address, data = f"127.0.0.1:{free_port()}", self.path("state")
        own = [f"--web.listen-address={address}", "--cluster.listen-address="]
        line = [a.replace("/var/lib/alertmanager", data) for a in self.command_line("alertmanager.service")]
        line.remove("--web.listen-address=127.0.0.1:9093")
        self.run_process("by-default", line + own, address, "/-/ready").stop()
        self.assertTrue(os.path.exists(data + "/nflog"))
        # Without any flag for them, files are found from the unit's folder.
        folder = re.search(r"WorkingDirectory=(.*)", self.read(LIB + "alertmanager.service")).group(1)
        os.symlink(data, folder + "/data")
        line = ["env", "-C", folder, *self.command_line("alertmanager.service", " ".join(own))]
        self.run_process("without-flags", line, address, "/-/ready").stop()

    def test_vmalert_starts_as_its_unit_says(self):
        address = f"127.0.0.1:{free_port()}"
        flags = [f"-httpListenAddr={address}", "-datasource.url=http://127.0.0.1:1", "-datasource.url=http://127.0.0.1:2",
                 "-notifier.url=http://127.0.0.1:1", "-group.maxStartDelay=1h"]
        data = self.path("vmalert-state")
        line = [a.replace("/var/lib/vmalert", data) for a in self.command_line("vmalert.service")
                if not a.startswith("-notifier.url")]
        self.assertIn("-rule.skipInvalidFiles", line)
        line.remove("-httpListenAddr=127.0.0.1:8880")
        flags += ["-remoteWrite.url=http://127.0.0.1:1", f"-remoteWrite.tmpDataPath={data}/"]
        vmalert = self.run_process("vmalert", line + flags, address, "/health")
        groups = request("GET", address, "/api/v1/rules").json()["data"]["groups"]
        self.assertEqual([g["name"] for g in groups], ["first"])
        vmalert.stop()
        self.assertTrue(os.path.exists(data + "/vmalert.state"))

    def test_a_changed_configuration_survives_an_installation(self):
        with open(self.path("etc/default/vmalert"), "a", encoding="utf-8") as f:
            f.write("# mine\n")
        self.install(self.build)
        self.assertIn("# mine\n", self.read("etc/default/vmalert"))

    def test_sockets_of_systemd_are_served(self):
        config = self.path("etc/alertmanager/alertmanager.yml")
        program = [self.path("bin/alertmanager"), f"--config.file={config}", "--web.systemd-socket",
                   f"--storage.path={self.path('activated')}", "--cluster.listen-address="]
        code, log = self.world.run("no-sockets", program)
        self.assertEqual((code, "no socket activation file descriptors found" in log), (1, True))
        with socket.create_server(("127.0.0.1", 0)) as one, socket.create_server(("127.0.0.1", 0)) as two:
            script = f'exec 3<&{one.fileno()} 4<&{two.fileno()}; LISTEN_PID=$$ LISTEN_FDS=2 exec "$@"'
            addresses = ["%s:%d" % s.getsockname() for s in (one, two)]
            process = Process(self.world, "activated", ["bash", "-c", script, "bash", *program], ours=True)
            process.start(pass_fds=(one.fileno(), two.fileno()))
            for address in addresses:
                wait_for("an answer", lambda a=address: request("GET", a, "/-/ready").status == 200, alive=[process])
            process.stop()

    def test_debian_s_name_has_debian_s_defaults(self):
        program = self.path("bin/prometheus-alertmanager")
        os.symlink("alertmanager", program)
        text = subprocess.run([program, "--web.ui-path=/usr/share", "--help"], capture_output=True, text=True,
                              timeout=60, check=True).stdout
        for default in ["usage: prometheus-alertmanager",
                        "/etc/prometheus/alertmanager.yml", "/var/lib/prometheus/alertmanager/"]:
            self.assertIn(default, text)

    def test_bash_completes_commands_and_values(self):
        script, amtool = self.path("share/bash-completion/completions/amtool"), self.path("bin/amtool")
        rows = [
            (["sil"], ["silence"]),
            (["silence", ""], ["add", "expire", "import", "query", "update"]),
            (["silence", "ex"], ["expire"]),
            (["-o", ""], ["simple", "extended", "json"]),
            (["--output", "=", "j"], ["json"]),
            (["--output", "="], ["simple", "extended", "json"]),
            (["--alertmanager.url", "=", "http", ":", "//localhost", ":", "9093", "config", "routes", "t"], ["test"]),
            (["silence", "add", "--com"], ["--comment"]),
        ]
        for words, want in rows:
            self.assertEqual(complete(script, amtool, *words), want, words)
        for name, word, want in [("alertmanager", "--log.f", ["--log.format"]), ("vmalert", "-rule.val", None),
                                 ("vmalert", "--dryR", ["--dryRun"])]:
            found = complete(self.path("share/bash-completion/completions/" + name), self.path("bin/" + name), word)
            self.assertEqual(found, want or ["-rule.validateExpressions", "-rule.validateTemplates"])

    def flags_of_the_tool(self):
        """The flags that each command's own help lists, without dashes."""
        helps = {command: output(self.path("bin/vmalert-tool"), command, "-help") for command in ("unittest", "lint", "compare")}
        return {command: re.findall(r"(?m)^ {2,3}--?([\w.]+)", text) for command, text in helps.items()}

    def test_bash_completes_the_tool_s_commands_and_their_flags(self):
        script = self.path("share/bash-completion/completions/vmalert-tool")
        rows = [
            ([""], TOOL_COMMANDS),
            (["l"], ["lint"]),
            (["help", "c"], ["compare"]),
            (["--"], ["--help", "--version"]),
            (["unittest", "--fil"], ["--files"]),
            (["lint", "--fil"], []),
            (["lint", "rules.yml", "-form"], ["-format"]),
            (["lint", ""], []),  # bash then proposes files
            (["nonsense", "-"], []),
            *(([command, "-"], ["-" + name for name in names]) for command, names in self.flags_of_the_tool().items()),
        ]
        for words, want in rows:
            self.assertCountEqual(complete(script, "vmalert-tool", *words), want, words)

    def test_zsh_completes_the_tool_s_commands_and_their_flags(self):
        need_program("zsh")
        script, = glob.glob(self.path("share/zsh/*/_vmalert-tool"))
        self.assertCountEqual(complete_in_zsh(script, "vmalert-tool", ""), TOOL_COMMANDS)
        for command, names in self.flags_of_the_tool().items():
            self.assertCountEqual(complete_in_zsh(script, "vmalert-tool", command, "-"), names, command)

    def test_fish_completes_the_tool_s_commands_and_their_flags(self):
        need_program("fish")
        script, tool = self.path("share/fish/vendor_completions.d/vmalert-tool.fish"), self.path("bin/vmalert-tool")
        self.assertCountEqual(complete_in_fish(script, tool, ""), TOOL_COMMANDS)
        for command, names in self.flags_of_the_tool().items():
            self.assertCountEqual(complete_in_fish(script, tool, command, "-"),
                                  [dashes + name for name in names for dashes in ("-", "--")], command)

    def test_manual_pages_are_sound(self):
        version = re.search(r'TOCSIN_VERSION "(.*)"', self.read(VERSION_H)).group(1)
        for name in PROGRAMS:
            page = self.read(f"share/man/man1/{name}.1")
            self.assertEqual(page.splitlines()[0], f'.TH {name} 1 "" "Tocsin {version}"')
            self.assertIn(f'\n.SH "NAME"\n{name} \\- ', page)
            self.assertEqual(re.findall(r'(?m)^\.SH "(.*)"', page)[-3:], ["FILES", "EXAMPLES", "SEE ALSO"])
            for other in set(PROGRAMS) - {name}:
                self.assertIn(f"{other}(1)", page)

    def test_the_examples_of_manual_pages_use_flags_that_exist(self):
        for name in PROGRAMS:
            options, examples = self.read(f"share/man/man1/{name}.1").replace("\\-", "-").split('.SH "EXAMPLES"')
            flags = re.findall(r" --?([\w.-]+)", examples)
            self.assertTrue(flags, name)
            for flag in flags:
                self.assertRegex(options, rf"(?m)^\\fB.*[-\]]{re.escape(flag)}[= \\]")


if __name__ == "__main__":
    unittest.main(verbosity=2)
