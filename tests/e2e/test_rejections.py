# SPDX-License-Identifier: Apache-2.0
"""A notification that a service rejects is sent with fewer alerts, and then as fallback text."""

import http.server
import json
import re
import threading
import unittest

from harness import World, alert, wait_for
from mail_server import MailServer
from on_call import OnCall

TEXT = "{{ range .Alerts }}OWN {{ .Labels.instance }} {{ end }}"
TITLE = "OWN {{ .Status }}"
HOSTS = {f"host-{i:02}" for i in range(12)}
BLOCKS = {"api_url": "@", "blocks": [{"for_each_alert": [
    {"type": "section", "text": {"type": "mrkdwn", "text": "{{ .CommonLabels.instance }}"}}]}]}
# By integration: its settings, and the status and body of a rejection.
SERVICES = {
    "slack": ({"api_url": "@", "title": TITLE, "text": TEXT}, 200, "invalid_attachments"),
    "discord": ({"webhook_url": "@", "title": TITLE, "message": TEXT}, 500, "{}"),
    "mattermost": ({"webhook_url": "@", "title": TITLE, "text": TEXT}, 422, "{}"),
    "msteamsv2": ({"webhook_url": "@", "title": TITLE, "text": TEXT}, 413, ""),
    "telegram": ({"api_url": "@", "bot_token": "1:t", "chat_id": 5, "message": TEXT}, 400,
                 '{"ok":false,"error_code":400,"description":"Bad Request: ENTITIES_TOO_LONG"}'),
}


def hosts_in(*bodies):
    return set(re.findall(r"host-\d+", " ".join(bodies)))


class Service(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        kind, body = self.path.split("/")[1], self.rfile.read(int(self.headers["Content-Length"])).decode()
        status, text = self.server.judge(kind, body) or (200, '{"ok":true,"result":{}}' if kind == "telegram" else "ok")
        self.server.requests.append((kind, body, text == "ok" or "result" in text))
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


class Rejections(unittest.TestCase):
    def start(self, judge, settings):
        """`judge` returns the status and body with which a request is rejected, or None."""
        self.server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Service))
        self.server.judge, self.server.requests = judge, []
        threading.Thread(target=self.server.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(self.server.shutdown)
        receiver = {f"{kind}_configs": [{k: f"http://127.0.0.1:{self.server.server_port}/{kind}" if v == "@" else v
                                         for k, v in own.items()}] for kind, own in settings.items()}
        config = {"route": {"receiver": "r", "group_wait": "1s"}, "receivers": [{"name": "r", **receiver}]}
        self.am = self.enterContext(World()).alertmanager("am", json.dumps(config), cluster=False).start()
        self.am.post_alerts([alert("Disk", instance=host) for host in HOSTS])

    def accepted_by_each(self, is_rejected):
        self.start(lambda kind, body: SERVICES[kind][1:] if is_rejected(body) else None,
                   {kind: service[0] for kind, service in SERVICES.items()})

        def accepted(kind):
            return [body for to, body, is_accepted in self.server.requests if to == kind and is_accepted]

        for kind in SERVICES:
            wait_for(f"all alerts at {kind}", lambda: hosts_in(*accepted(kind)) == HOSTS, alive=[self.am])
        self.am.stop()
        return {kind: accepted(kind) for kind in SERVICES}

    def test_too_many_alerts_arrive_in_parts(self):
        for kind, bodies in self.accepted_by_each(lambda body: len(hosts_in(body)) > 7).items():
            self.assertEqual([body.count("OWN host") for body in bodies], [6, 6], kind)

    def test_a_rejected_template_arrives_as_one_fallback_text(self):
        for kind, bodies in self.accepted_by_each(lambda body: "OWN" in body).items():
            self.assertEqual(len(bodies), 1, kind)
            self.assertIn("[FIRING:12] Disk", bodies[0])

    def test_rejected_slack_blocks_arrive_as_fallback_text(self):
        self.start(lambda _, body: (400, "invalid_blocks") if "blocks" in body else None, {"slack": BLOCKS})
        wait_for("the fallback text", lambda: any(request[2] for request in self.server.requests), alive=[self.am])
        first, *_, last = (json.loads(body) for _, body, _ in self.server.requests)
        self.assertEqual({block["text"]["text"] for block in first["blocks"]}, HOSTS)
        self.assertEqual(hosts_in(last["text"]), HOSTS)
        self.am.stop()

    def test_a_rejected_mail_arrives_as_fallback_text(self):
        server = self.enterContext(MailServer())
        server.rejected_text = b"OWN"
        self.start(None, {"email": {"to": "a@example.com", "from": "b@example.com", "smarthost": server.address,
                                    "require_tls": False, "html": TEXT, "headers": {"Subject": TITLE}}})
        self.assertEqual(hosts_in(server.wait("[FIRING:12] Disk", alive=[self.am]).message.get_body().get_content()), HOSTS)
        self.am.stop()

    def test_a_rejected_alert_holds_back_no_other(self):
        bad = {"host-00", "host-07"}
        self.start(lambda _, body: (400, "no") if hosts_in(body) & bad else None, {"webhook": {"url": "@"}})
        wait_for("the flush to fail", lambda: self.am.metric("alertmanager_notifications_failed_total"), alive=[self.am])
        self.assertEqual(hosts_in(*(body for _, body, is_accepted in self.server.requests if is_accepted)), HOSTS - bad)
        self.am.stop()

    def test_a_receiver_that_rejects_everything_gets_few_requests(self):
        self.start(lambda kind, _: (401 if kind == "slack" else 400, "no"),
                   {"webhook": {"url": "@"}, "slack": SERVICES["slack"][0]})
        wait_for("the flush to fail", lambda: self.am.metric("alertmanager_notifications_failed_total") == 2, alive=[self.am])
        sizes = {kind: [len(hosts_in(body)) for to, body, _ in self.server.requests if to == kind]
                 for kind in ("webhook", "slack")}
        self.assertEqual(sizes, {"webhook": [12, 6, 3, 1, 1, 1], "slack": [12]})
        self.am.stop()


class Recovery(OnCall):
    def test_a_delivery_by_one_peer_ends_the_failure_on_all(self):
        peers = self.cluster("ab", self.config(repeat="4h", escalate_after="1h"))
        self.sink.answers["/hook/team"] = 503
        self.fire(peers[0], "h1")

        def failing():
            return [am.metric("tocsin_troubles", kind="receiver") for am in peers]

        wait_for("both peers to fail", lambda: all(failing()), seconds=60, alive=peers)
        self.sink.answers.clear()
        wait_for("both peers to recover", lambda: not any(failing()), seconds=60, alive=peers)

    def test_the_log_has_the_beginning_and_the_end(self):
        am = self.single(self.config(repeat="4h", escalate_after="1h"))
        self.sink.answers["/hook/team"] = 401
        for name in "One", "Two":
            self.fire(am, name, name=name)
        wait_for("several flushes", lambda: am.metric("alertmanager_notifications_failed_total") >= 5, alive=[am])
        self.sink.answers.clear()
        wait_for("the recovery", lambda: "receiver succeed again" in am.log(), alive=[am])
        lines = [line for line in am.log().splitlines() if "level=DEBUG" not in line]
        for text in "Notify attempt failed", "Notify for alerts failed", "receiver succeed again":
            self.assertEqual(sum(text in line for line in lines), 1, text)


if __name__ == "__main__":
    unittest.main(verbosity=2)
