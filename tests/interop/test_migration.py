# SPDX-License-Identifier: Apache-2.0
"""Runs the commands of docs/guides/migration.md in their order, and judges by what the webhook gets.

The test sets the guide's times and addresses, and stands in for systemd. It stops each peer at the worst moment.
UPSTREAM_ALERTMANAGER and UPSTREAM_VMALERT name other versions than Debian's.
"""

import os
import re
import subprocess
import time
import unittest

from guide_text import examples, replaced
from harness import Process, World, alert, am_config, holds, need_program, request
from migrating_site import FOR, GROUP_INTERVAL, INTERVAL, PAGE_DELAY_MAX, SLOW, UPSTREAM, Site

PAGE = "migration.md"


class Migration(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.variables, self.commands = {}, 0

    def begin(self, *tocsins: str, peers: int = 2, delay: int = 2 * SLOW, tick: int = 1) -> None:
        need_program("jq")
        site = self.site = self.enterContext(Site(self.world, peers, {kind: kind in tocsins for kind in UPSTREAM}, tick))
        self.upstream = os.path.join(self.world.folder, "upstream")
        os.mkdir(self.upstream)
        for name, program in UPSTREAM.items():
            os.symlink(program, os.path.join(self.upstream, name))
        self.flags = {process: " ".join(process.argv[1:]) for process in site.peers + site.vmalerts}
        self.times = {"150s": f"{delay * site.tick}s", "sleep 450": f"sleep {delay * site.tick + site.flush_seconds}",
                      "sleep 1020": f"sleep {(FOR + 2 * SLOW) * site.tick}"}
        site.start()

    def bash(self, script: str) -> list[str]:
        variables = self.variables | {"PATH": f"{self.world.programs}:{os.environ['PATH']}", "no_proxy": "127.0.0.1"}
        return ["env", *(f"{name}={value}" for name, value in variables.items()), "bash", "-euc", script]

    def spawn(self, script: str) -> Process:
        self.commands += 1
        return Process(self.world, f"command-{self.commands}", self.bash(script), ours=True).start()

    def output(self, command: Process) -> str:
        self.assertEqual(command.wait_exit(600), 0, command.log())
        return command.log()

    def follow(self, steps: list[str], process: Process, addresses: dict[str, str]) -> str:
        """Replaces Tocsin by upstream, or the reverse. Returns what the last command has printed."""
        self.variables |= {"NEW": self.upstream if process.ours else self.world.programs, "FLAGS": self.flags[process]}
        printed, jobs = "", []
        for step in (replaced(step, addresses | self.times).strip() for step in steps):
            if step.startswith("systemctl stop "):
                process.stop()
            elif step.startswith("$NEW/"):
                process.argv, process.ours = self.bash("exec " + step), not process.ours
                process.start()
            elif step.endswith("&"):
                jobs.append(self.spawn(step.removesuffix("&")))
            else:
                printed = self.output(self.spawn(step))
        for job in jobs:
            self.output(job)
        return printed

    def replace_alertmanagers(self) -> None:
        site = self.site
        steps = examples(PAGE, "Alertmanagers back" if site.peers[0].ours else "From upstream", "sh")[:3]
        usage = subprocess.run([UPSTREAM["alertmanager"], "--help"], capture_output=True, text=True)
        if site.peers[0].ours and "--dispatch.start-delay" not in usage.stdout + usage.stderr:
            steps = [step.replace(" --dispatch.start-delay=150s", "") for step in steps]
            site.lacks_start_delay_since = time.time()
        for peer in site.peers:
            site.wait_worst_moment()
            printed = self.follow(steps, peer, {"127.0.0.1:9093": peer.address})
            for expected in "ready", *(other.gossip for other in site.peers):
                self.assertIn(expected, printed)

    def replace_vmalerts(self) -> None:
        site, steps = self.site, examples(PAGE, "vmalerts back", "sh")
        first, last = site.vmalerts
        if not first.ours:  # Tocsin needs only an evaluation interval.
            steps = [step.replace("sleep 1020", f"sleep {2 * SLOW * site.tick}") for step in steps]
        addresses = {"old.example.org:8880": last.address, "new.example.org:8880": first.address}
        missing = self.follow(steps, first, addresses).splitlines()
        # The two evaluate at different times, so the newest alerts may always be missing.
        self.assertEqual([line for line in missing if '"incident":"new-' not in line], [])
        self.follow(steps[:-1], last, addresses)
        holds("no resolution when the last old post expires", lambda: not site.sink.find("resolved", "Lasting"),
              (3 * INTERVAL + GROUP_INTERVAL) * site.tick,  # The verdict takes the rest of its lifetime.
              seen=lambda: site.describe("lasting"))

    def test_one_without_a_volume(self):
        self.begin(peers=1)
        site, (peer,) = self.site, self.site.peers
        self.flags[peer] = re.sub(r"--storage\.path=\S+", f"--storage.path={self.world.folder}/empty", self.flags[peer])
        self.follow(examples(PAGE, "One Alertmanager without a volume", "sh"), peer,
                    {"127.0.0.1:9093": peer.address, "silences.json": f"{self.world.folder}/silences.json"})
        site.wait("the firing alerts to be notified once more", lambda: len(site.messages("lasting")) == 2)
        self.assertEqual([fault for fault in site.verdict() if not fault.startswith(("repeated", "a page took"))], [])

    def test_alertmanagers_to_tocsin(self):
        self.begin()
        self.replace_alertmanagers()
        self.assertEqual(self.site.verdict(), [])

    def test_vmalerts_to_tocsin(self):
        self.begin("alertmanager")
        self.replace_vmalerts()
        self.assertEqual(self.site.verdict(), [])

    def test_alertmanagers_back(self):
        self.begin("alertmanager", "vmalert")
        self.replace_alertmanagers()
        self.assertEqual(self.site.verdict(), [])

    def test_vmalerts_back(self):
        self.begin("vmalert")
        self.replace_vmalerts()
        self.assertEqual(self.site.verdict(), [])

    def test_there_and_back(self):
        """With a start delay so long that a page is late if the delays of all peers overlap.

        It runs for minutes, in which a stall of three intervals lets alerts expire. Its ticks are therefore longer.
        """
        self.begin(peers=3, delay=PAGE_DELAY_MAX * 5 // 2, tick=2)
        for _ in "there", "back":
            self.replace_alertmanagers()
            self.replace_vmalerts()
        self.assertEqual(self.site.verdict(), [])

    def test_senders_to_api_v1_are_found(self):
        config = am_config(self.world.sink().url("team"))
        tocsin = self.world.alertmanager("tocsin", config, cluster=False).start()
        upstream = self.world.alertmanager("upstream", config, cluster=False, packaged=True).start()
        self.assertEqual(request("POST", tocsin.address, "/api/v1/alerts", [alert("Old")]).status, 410)
        if request("POST", upstream.address, "/api/v1/alerts", [alert("Old")]).status == 410:
            self.skipTest("this upstream has no API v1")
        command = examples(PAGE, "Before you start", "sh")[1].replace("127.0.0.1:9093", upstream.address)
        self.assertIn('{status="firing",version="v1"} 1', self.output(self.spawn(command)))


if __name__ == "__main__":
    unittest.main(verbosity=2)
