# SPDX-License-Identifier: Apache-2.0
"""docs/guides/getting-started.md works as printed. Its ports are fixed, so it runs in a private network.

A block whose first line is "# NAME" is saved as that file. The `sh` blocks run in one shell, and a
`text` block is the output that the block before it must print.
"""

import contextlib
import os
import pathlib
import re
import signal
import subprocess
import unittest

import private_network
from harness import CRASH, VICTORIA_METRICS, World, wait_for

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/guides/getting-started.md"
BLOCK = re.compile(r"^```(\w+)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
TIME = re.compile(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d")
JOB_OUTPUT = re.compile(r" >(\S+) .*&$", re.MULTILINE)
DONE = "--- block done ---\n"


class Shell:
    """One bash, which exits at the first command that fails."""

    def __init__(self, directory: str):
        self.popen = subprocess.Popen(["bash", "-e"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, cwd=directory,
                                      env={**os.environ, "TMPDIR": directory, "TZ": "UTC"}, start_new_session=True)

    def run(self, commands: str) -> str:
        assert self.popen.stdin and self.popen.stdout
        self.popen.stdin.write(f"{commands}\necho {DONE}")
        self.popen.stdin.flush()
        output = ""
        while (line := self.popen.stdout.readline()) != DONE:
            if not line:
                raise AssertionError(f"this block failed:\n{commands}{output}")
            output += line
        return output

    def close(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.popen.pid, signal.SIGKILL)
        self.popen.communicate()


def words(output: str) -> list[str]:
    return TIME.sub("TIME", output).split()


@unittest.skipUnless(os.path.exists(VICTORIA_METRICS), "victoria-metrics is not installed")
class GettingStarted(unittest.TestCase):
    def setUp(self):
        world = self.enterContext(World())
        os.makedirs(f"{world.folder}/build/release")
        os.symlink(world.programs, f"{world.folder}/build/release/bin")
        self.shell = self.enterContext(contextlib.closing(Shell(world.folder)))

    def expect(self, commands: str, first_output: str, expected: str) -> None:
        """Repeats the commands until they print what the page shows, as a reader would."""
        if words(first_output) != words(expected):
            wait_for(f"{commands!r} to print {expected!r} instead of {first_output!r}",
                     lambda: words(self.shell.run(commands)) == words(expected), seconds=60, every=0.5)

    def test_the_commands_end_with_a_firing_and_a_resolved_notification(self):
        commands = output = running = ""
        for language, text in BLOCK.findall(PAGE.read_text(encoding="utf-8")):
            if language == "sh":
                running = self.shell.run("jobs -pr")
                commands, output = text, self.shell.run(text)
                for name in JOB_OUTPUT.findall(text):  # a background job creates its file only when it gets the CPU
                    wait_for(name, lambda name=name: self.shell.run(f"find . -name {name}"))
            elif language == "text":
                self.expect(commands, output, text)
            else:
                name = text.partition("\n")[0].removeprefix("# ")
                self.shell.run(f"cat >{name} <<'END'\n{text}END")
        notifications = self.shell.run("wait; cat notifications.txt").splitlines()
        self.assertEqual(len(running.split()), 4, "the processes that ran until the last block")
        self.assertNotRegex(self.shell.run("cat alertmanager.log vmalert.log"), CRASH)
        self.assertEqual([line.split()[0] for line in (notifications[0], notifications[-1])], ["firing", "resolved"])


if __name__ == "__main__":
    private_network.main()
