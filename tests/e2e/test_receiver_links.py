# SPDX-License-Identifier: Apache-2.0
"""The link of a default message lists the alerts that its receiver was notified of."""

import json
import unittest

from harness import STALL_SECONDS, request, wait_for
from on_call import OnCall

ODD = "ops/sms (a+b) & 100% [é]#?"
AFTER = f"{1 + STALL_SECONDS}s"  # a receiver that works must respond within it


class ReceiverLinks(OnCall):
    def ladder(self, pager="pager", group_by="alertname"):
        def slack(name, path, **more):
            return {"name": name, "slack_configs": [{"api_url": self.sink.url(path), "send_resolved": True}], **more}
        self.sink.body = b"ok"
        return json.dumps({
            "route": {"receiver": pager, "group_by": [group_by], "group_wait": "0s", "group_interval": "1s", "routes": [
                {"continue": True}, {"receiver": "lead", "escalation": True, "group_wait": "2s"}]},
            "receivers": [slack(pager, pager, fallback={"receiver": "second", "after": AFTER}),
                          slack("second", "second", fallback={"receiver": ODD, "after": AFTER}), slack(ODD, "third"),
                          slack("lead", "lead", fallback={"receiver": "deputy", "after": AFTER}), slack("deputy", "deputy")]})

    def expect(self, am, path, hosts):
        message = wait_for(f"a message to {path}", lambda: self.sink.tried("/hook/" + path), alive=[am])[0]
        query = message.body["attachments"][0]["title_link"].partition("?")[2]

        def listed():
            cards = am.get("/api/v2/pages/alerts?" + query).json()["items"]
            return sorted((card["labels"] | row["labels"])["host"] for card in cards for row in card["rows"])
        wait_for(f"{query} to list {hosts}", lambda: listed() == hosts, alive=[am])

    def wait_delivered(self, am, receiver, host):
        wait_for("the delivery", lambda: self.events(am, kind="delivered", receiver=receiver, filter="host=" + host), alive=[am])

    def test_fallbacks_in_a_chain_and_of_an_escalation(self):
        self.sink.answers |= {"/hook/pager": 400, "/hook/second": 400, "/hook/lead": 400}
        am = self.single(self.ladder())
        self.fire(am, "h1", "h2")
        for path in "pager", "second", "third", "lead", "deputy":
            self.expect(am, path, ["h1", "h2"])
        self.assertEqual(am.get("/api/v2/alerts?receiver=deputy").json(), [])

        self.sink.answers["/hook/pager"] = 200
        self.wait_delivered(am, "pager", "h1")
        self.fire(am, "h3", name="Delivered")
        self.wait_delivered(am, "pager", "h3")
        self.expect(am, "third", ["h1", "h2"])
        count = len(self.events(am, kind="delivered", receiver=ODD))
        self.resolve(am, "h2")
        wait_for("the resolution", lambda: len(self.events(am, kind="delivered", receiver=ODD)) > count, alive=[am])
        self.expect(am, "third", ["h1"])

    def test_an_edit_has_moved_the_alert_to_another_receiver(self):
        am = self.single(self.ladder())
        self.fire(am, "h1")
        self.wait_delivered(am, "pager", "h1")
        self.world.write("a.yml", self.ladder("successor", "host"))
        self.assertEqual(request("POST", am.address, "/-/reload").status, 200)
        self.fire(am, "h2")
        self.expect(am, "successor", ["h1", "h2"])
        self.expect(am, "pager", ["h1"])


if __name__ == "__main__":
    unittest.main()
