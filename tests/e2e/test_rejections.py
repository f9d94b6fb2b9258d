# SPDX-License-Identifier: Apache-2.0
"""A notification that a service rejects is followed by a shorter one, which is still true of its group."""

import json
import re
import unittest

import mock_http
from harness import World, alert, wait_for
from mail_server import MailServer
from on_call import OnCall

TEXT = "{{ range .Alerts }}OWN {{ .Labels.instance }} {{ end }}"
TITLE = "OWN {{ len .Alerts.Firing }} {{ .Status }}"
HOSTS = {f"host-{i:02}" for i in range(12)}
BLOCKS = {"api_url": "@", "blocks": [{"for_each_alert": [
    {"type": "section", "text": {"type": "mrkdwn", "text": "{{ .CommonLabels.instance }}"}}]}]}
MINIMAL = r"(?s)\[FIRING:12\] Disk.*host-00.*and 11 more alerts"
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


def limit_size(_, body):
    return (413, "") if len(hosts_in(body)) > 7 else None


class Service(mock_http.Handler):
    def do_POST(self):
        kind, body = self.path.split("/")[1], self.read_body(needs_length=True).decode()
        status, text = self.server.judge(kind, body) or (200, '{"ok":true,"result":{}}' if kind == "telegram" else "ok")
        self.server.requests.append((kind, body, text == "ok" or "result" in text))
        self.respond(status, text)


class Rejections(unittest.TestCase):
    def start(self, judge, settings, group_interval="5m"):
        """`judge` returns the status and body with which a request is rejected, or None."""
        self.server = self.enterContext(mock_http.Server(Service))
        self.server.judge, self.server.requests = judge, []
        receiver = {f"{kind}_configs": [{k: f"http://127.0.0.1:{self.server.server_port}/{kind}" if v == "@" else v
                                         for k, v in own.items()}] for kind, own in settings.items()}
        config = {"route": {"receiver": "r", "group_wait": "1s", "group_interval": group_interval},
                  "receivers": [{"name": "r", **receiver}]}
        self.am = self.enterContext(World()).alertmanager("am", json.dumps(config), cluster=False).start()
        self.am.post_alerts([alert("Disk", instance=host) for host in HOSTS])

    def accepted(self, kind):
        return [body for to, body, is_accepted in self.server.requests if to == kind and is_accepted]

    def only_message_of_each(self, judge, settings):
        """Returns what each integration accepts about the alerts, before the notification of a further one."""
        self.start(judge, settings, group_interval="2s")
        wait_for("a message at each", lambda: all(map(self.accepted, settings)), alive=[self.am])
        self.am.post_alerts([alert("Disk", instance="later")])
        wait_for("a second one", lambda: all(self.accepted(kind)[1:] for kind in settings), alive=[self.am])
        self.am.stop()
        for kind in settings:
            self.assertIn("later", self.accepted(kind)[1], kind)
        return {kind: self.accepted(kind)[0] for kind in settings}

    def test_people_get_one_shorter_message_that_counts_the_rest(self):
        settings = {kind: SERVICES[kind][0] for kind in ("slack", "discord", "mattermost", "msteamsv2")}
        settings["webhook"] = {"url": "@", "payload": {"topic": "on-call", "title": TITLE, "message": TEXT}}
        for kind, body in self.only_message_of_each(limit_size, settings).items():
            self.assertEqual((body.count("OWN host"), body.count("and 6 more alerts")), (6, 1), kind)
            self.assertIn('"OWN 12 firing"', body)

    def test_a_plain_webhook_gets_parts_with_the_common_labels_of_the_group(self):
        self.start(lambda _, body: (413, "") if len(hosts_in(body)) > 1 else None, {"webhook": {"url": "@"}})
        wait_for("all alerts", lambda: hosts_in(*self.accepted("webhook")) == HOSTS, alive=[self.am])
        self.assertEqual([(part["commonLabels"], part["truncatedAlerts"]) for part in map(json.loads, self.accepted("webhook"))],
                         [({"alertname": "Disk"}, 11)] * 12)
        self.am.stop()

    def test_a_rejected_template_arrives_as_one_fallback_text(self):
        for body in self.only_message_of_each(lambda kind, body: SERVICES[kind][1:] if "OWN" in body else None,
                                              {kind: service[0] for kind, service in SERVICES.items()}).values():
            self.assertRegex(body, MINIMAL)

    def test_rejected_slack_blocks_arrive_as_fallback_text(self):
        self.start(lambda _, body: (400, "invalid_blocks") if "blocks" in body else None, {"slack": BLOCKS})
        wait_for("the fallback text", lambda: any(request[2] for request in self.server.requests), alive=[self.am])
        first, *_, last = (json.loads(body) for _, body, _ in self.server.requests)
        self.assertEqual({block["text"]["text"] for block in first["blocks"]}, HOSTS)
        self.assertRegex(last["text"], MINIMAL)
        self.am.stop()

    def test_a_rejected_image_or_link_does_not_lose_the_notification(self):
        extras = {"channel": "#ops", "image_url": "BAD", "title_link": "/BAD", "fields": [{"title": "BAD", "value": "v"}]}
        settings = {kind: {**SERVICES[kind][0], **extras} for kind in ("slack", "mattermost")}
        for body in self.only_message_of_each(lambda _, body: (400, "no") if "BAD" in body else None, settings).values():
            self.assertRegex(body, MINIMAL)
            self.assertEqual(json.loads(body)["channel"], "#ops")

    def accepted_mail(self, rejected_text, rejection, subject):
        server = self.enterContext(MailServer())
        server.rejected_text, server.rejection = rejected_text, rejection
        self.start(None, {"email": {"to": "a@example.com", "from": "b@example.com", "smarthost": server.address,
                                    "require_tls": False, "html": TEXT, "headers": {"Subject": TITLE}}})
        mail = server.wait(subject, alive=[self.am])
        self.am.stop()
        return mail.message.get_body().get_content()

    def test_a_rejected_mail_arrives_as_fallback_text(self):
        self.assertRegex(self.accepted_mail(b"OWN", "554 not acceptable", "[FIRING:12] Disk"), MINIMAL)

    def test_a_mail_that_is_too_large_keeps_its_template(self):
        self.assertRegex(
            self.accepted_mail(b"host-11", "552 5.3.4 too large", "OWN 12 firing"), "(?s)OWN host-05.*and 6 more alerts")

    def test_a_rejected_alert_holds_back_no_other(self):
        bad = {"host-00", "host-07"}
        self.start(lambda _, body: (400, "no") if hosts_in(body) & bad else None, {"webhook": {"url": "@"}}, "100ms")
        wait_for("the others", lambda: hosts_in(*self.accepted("webhook")) == HOSTS - bad, alive=[self.am])
        self.am.stop()

    def test_a_receiver_that_rejects_everything_gets_few_requests(self):
        self.start(lambda kind, _: (401 if kind == "slack" else 400, "no"),
                   {"webhook": {"url": "@"}, "slack": SERVICES["slack"][0]})
        wait_for("the flush to fail", lambda: self.am.metric("alertmanager_notifications_failed_total") == 2, alive=[self.am])
        sizes = {kind: [len(hosts_in(body)) for to, body, _ in self.server.requests if to == kind]
                 for kind in ("webhook", "slack")}
        self.assertEqual(sizes, {"webhook": [12], "slack": [12]})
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
