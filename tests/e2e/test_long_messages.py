# SPDX-License-Identifier: Apache-2.0
"""A webhook's body about many alerts is made while it is sent, and arrives like any other."""

import unittest

import mock_http
from harness import World, alert, am_config, request, wait_for

COUNT = 700


class Detour(mock_http.Handler):
    """Reads the body and sends it elsewhere, so that it has to be made once more."""

    def do_POST(self):
        self.read_body(needs_length=True)
        self.respond(307, headers={"Location": self.server.location}, sends_length=False)


class LongMessages(unittest.TestCase):
    def test_nothing_is_lost_between_the_pieces(self):
        world = self.enterContext(World())
        sink = world.sink()
        detour = self.enterContext(mock_http.Server(Detour, is_serial=True))
        detour.location = sink.url("detour")
        more = (f"  - {{url: '{sink.url('{{ len .Alerts }}')}', max_alerts: 128}}\n"
                f"  - url: http://127.0.0.1:{detour.server_port}/\n")
        am = world.alertmanager("am", am_config(sink.url("all"), group_wait="1h", more=more), cluster=False).start()
        sent = [{**alert("Disk", instance=f"h{i:04}", zone="b" if i == 600 else "a"),
                 "annotations": {"runbook": "<a>\n", "text": "ä" * i}} for i in range(COUNT)]
        am.post_alerts(sent)
        world.write("am.yml", am_config(sink.url("all"), group_wait="0s", group_interval="1h", more=more))  # one flush has all
        self.assertEqual(request("POST", am.address, "/-/reload").status, 200)

        def whole(peer):
            return wait_for(f"all alerts at {peer}", lambda: [
                m.body for m in sink.find(peer=peer) if len(m.names) + m.body["truncatedAlerts"] == COUNT], alive=[am])[0]

        body, cut = whole("all"), whole("128")
        self.assertEqual([(a["labels"], a["annotations"]) for a in body["alerts"]],
                         [(a["labels"], a["annotations"]) for a in sent])
        self.assertEqual((body["status"], body["commonLabels"], body["commonAnnotations"]),
                         ("firing", {"alertname": "Disk"}, {"runbook": "<a>\n"}))
        self.assertEqual((cut["alerts"], cut["commonLabels"]), (body["alerts"][:128], {"alertname": "Disk"}))
        self.assertEqual(whole("detour")["alerts"], body["alerts"])
        world.stop_all()


if __name__ == "__main__":
    unittest.main(verbosity=2)
