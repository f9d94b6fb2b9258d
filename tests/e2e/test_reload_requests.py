# SPDX-License-Identifier: Apache-2.0
"""What a reload does with a request that is under way."""

import json
import threading
import unittest

from harness import World, alert, holds, request, wait_for


class RequestUnderWay(unittest.TestCase):
    def config(self, **webhook):
        webhooks = [{"url": self.sink.url("chat")}, {"url": self.sink.url("pager"), **webhook}]
        return json.dumps({"route": {"receiver": "team", "group_wait": "0s"},
                           "receivers": [{"name": "team", "webhook_configs": webhooks}]})

    def setUp(self):
        """The first request to each of the two webhooks gets no response until `self.may_respond` is set."""
        self.world = self.enterContext(World())
        self.sink = self.world.sink()
        self.may_respond = threading.Event()
        self.addCleanup(self.may_respond.set)

        def hang(message):
            del self.sink.answers[message.path]
            self.may_respond.wait()
            return 200

        self.sink.answers.update({"/hook/chat": hang, "/hook/pager": hang})
        self.am = self.world.alertmanager("am", self.config(), cluster=False).start()
        self.am.post_alerts([alert("Down", 600)])
        wait_for("both requests", lambda: not self.sink.answers)

    def reload(self, **webhook):
        self.world.write("am.yml", self.config(**webhook))
        self.assertEqual(request("POST", self.am.address, "/-/reload").status, 200)

    def check_only_the_pager_is_retried(self):
        self.sink.wait(1, seconds=20)
        holds("one further request", lambda: len(self.sink.find()) == 1, 1)
        self.assertTrue(self.sink.find()[0].path.endswith("/hook/pager"))

    def test_another_proxy_cancels_it(self):
        self.reload(http_config={"proxy_url": self.sink.url("").removesuffix("/hook/")})
        self.check_only_the_pager_is_retried()

    def test_other_tls_settings_cancel_it(self):
        self.reload(http_config={"tls_config": {"server_name": "pager"}})
        self.check_only_the_pager_is_retried()

    def test_another_edit_awaits_it(self):
        self.reload(max_alerts=5, http_config={"authorization": {"credentials": "token"}})
        holds("no further request", lambda: not self.sink.find(), 1)
        self.may_respond.set()
        self.sink.wait(2)
        holds("no duplicate", lambda: len(self.sink.find()) == 2, 1)


if __name__ == "__main__":
    unittest.main()
