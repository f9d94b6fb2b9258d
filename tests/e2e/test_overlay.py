# SPDX-License-Identifier: Apache-2.0
"""--config.overlay-file in a real server and amtool, with a file that is replaced as a mounted Secret is."""

import json
import os
import tempfile
import unittest

from harness import holds, request, wait_for
from on_call import OnCall, hosts

PAGER = "shop/alerts/pager"


class Overlay(OnCall):
    def setUp(self):
        super().setUp()
        self.main = json.dumps({
            "route": {"receiver": "null", "group_by": ["host"], "group_wait": "0s", "group_interval": "1s",
                      "routes": [{"receiver": PAGER, "matchers": ["host=~.+"], "continue": True}]},
            "receivers": [{"name": "null"}, {"name": PAGER, "webhook_configs": [{"url": self.sink.url("pager")}]}]})
        self.overlay = {
            "receivers": [{"name": name, "webhook_configs": [{"url": self.sink.url(name)}]} for name in ("sms", "boss")],
            "fallbacks": [{"for_re": ".*", "receiver": "sms", "after": "1s"}],
            "escalations": [{"for": [PAGER], "matchers": ["alertname=Down"], "receiver": "boss", "after": "2s"}],
            "integrations": [{"for_re": "shop/.*", "add": {"webhook_configs": {"include_links": True}}}]}
        self.path = os.path.join(self.world.folder, "overlay.yml")
        os.symlink("..data/overlay.yml", self.path)
        self.flag = f"--config.overlay-file={self.path}"

    def mount(self, text=None):
        version = tempfile.mkdtemp(dir=self.world.folder)
        with open(os.path.join(version, "overlay.yml"), "w") as file:
            file.write(text or json.dumps(self.overlay))
        os.symlink(version, version + ".link")
        os.replace(version + ".link", os.path.join(self.world.folder, "..data"))

    def problems(self, am):
        return "".join(p["error"] for p in am.get("/api/v2/troubles").json() if p["kind"] == "configuration")

    def amtool(self, *args):
        return self.world.run("amtool-" + os.urandom(4).hex(), [self.world.program("amtool"), *args])

    def test_a_dead_pager_falls_back_although_the_file_came_late_and_broke(self):
        self.sink.answers["/hook/pager"] = 500
        am = self.single(self.main, [self.flag])
        self.assertIn("no such file", self.problems(am))
        self.mount()
        wait_for("the reload", lambda: not self.problems(am), alive=[am])
        self.overlay["receivers"][0]["webhook_configs"][0].update(
            url="https://127.0.0.1:1/", http_config={"tls_config": {"ca_file": "missing.pem"}})
        for text, error in ((None, "missing.pem"), ("[", "yaml: ")):
            self.mount(text)
            self.assertEqual(request("POST", am.address, "/-/reload").status, 200)
            self.assertIn(error, self.problems(am))
        self.fire(am, "h1")
        self.assertIn(PAGER, self.sink.wait(1, peer="sms", alive=[am])[0].body["fallbackReason"])

    def test_an_unanswered_page_escalates_and_the_flag_repeats_nothing(self):
        self.overlay["fallbacks"][0]["after"] = "1h"
        self.mount()
        am = self.single(self.main)
        self.fire(am, "answered")
        self.fire(am, "minor", name="Slow")
        self.sink.wait(2, peer="pager")
        self.acknowledge(am, "answered")
        am.stop()
        am.argv.append(self.flag)
        self.fire(am.start(), "unanswered")
        self.assertIn("ackURL", self.sink.wait(3, peer="pager")[2].body)
        self.assertEqual(hosts(self.sink.wait(1, peer="boss", alive=[am])[0]), {"unanswered": "firing"})
        am.stop()
        am.argv.remove(self.flag)
        am.start()
        holds("no repeat", lambda: len(self.sink.find(status="firing")) == 4, 2, seen=lambda: self.sink.messages)

    def test_amtool_sees_what_the_server_does(self):
        self.mount()
        am = self.single(self.main, [self.flag])
        self.assertNotIn("/hook/", am.status()["config"]["original"])
        for source in ([f"--alertmanager.url=http://{am.address}"], [f"--config.file={am.config_path}", self.flag]):
            code, output = self.amtool("config", "routes", "test", "--tree", *source, "alertname=Down", "host=h")
            self.assertEqual(code, 0, output)
            self.assertRegex(output, f"receiver: {PAGER}\n.*escalation: true  receiver: boss\n+{PAGER},boss\n")
        self.assertEqual(self.amtool("check-config", self.flag, am.config_path)[0], 0)
        self.overlay["fallbacks"][0]["after"] = "soon"
        self.mount()
        code, output = self.amtool("check-config", self.flag, am.config_path)
        self.assertEqual(code, 1)
        self.assertIn("fallbacks[0]", output)


if __name__ == "__main__":
    unittest.main()
