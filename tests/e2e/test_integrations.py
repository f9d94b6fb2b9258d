# SPDX-License-Identifier: Apache-2.0
"""Every integration that speaks HTTP and whose address can be chosen tells of one alert, through the
real HTTP client, to a server that answers as the service does; nothing secret gets into the log."""

import hashlib
import hmac
import json
import time
import unittest
import urllib.parse

import mock_http
from harness import World, alert, wait_for

CONFIG = """
global: {{wechat_api_url: '{url}/wechat/', opsgenie_api_url: '{url}/opsgenie', jira_api_url: '{url}/jira'}}
route: {{receiver: all, group_by: [alertname], group_wait: 100ms, group_interval: 30s, repeat_interval: 4h}}
receivers:
- name: all
  webhook_configs: [{{url: '{url}/webhook'}}]
  discord_configs: [{{webhook_url: '{url}/discord'}}]
  incidentio_configs: [{{url: '{url}/incidentio', alert_source_token: s3cret}}]
  pagerduty_configs: [{{url: '{url}/pagerduty', routing_key: s3cret}}]
  slack_configs: [{{api_url: '{url}/slack', channel: '#ops', send_resolved: true}}]
  opsgenie_configs: [{{api_key: s3cret}}]
  wechat_configs: [{{api_secret: s3cret, corp_id: corp}}]
  victorops_configs: [{{api_key: s3cret, api_url: '{url}/victorops', routing_key: team}}]
  sns_configs: [{{api_url: '{url}/sns', topic_arn: 'arn:aws:sns:eu-west-1:1:t', sigv4: {{region: eu-west-1, access_key: AKIA, secret_key: s3cret}}}}]
  telegram_configs: [{{api_url: '{url}/telegram', bot_token: s3cret, chat_id: -42}}]
  webex_configs: [{{api_url: '{url}/webex', room_id: room, http_config: {{authorization: {{credentials: s3cret}}}}}}]
  msteams_configs: [{{webhook_url: '{url}/msteams'}}]
  msteamsv2_configs: [{{webhook_url: '{url}/msteamsv2'}}]
  jira_configs: [{{project: OPS, issue_type: Bug, http_config: {{basic_auth: {{username: u, password: s3cret}}}}}}]
  rocketchat_configs: [{{api_url: '{url}/rocketchat', token: s3cret, token_id: id, channel: '#ops'}}]
  mattermost_configs: [{{webhook_url: '{url}/mattermost'}}]
"""

# First part of the path -> what the service answers.
ANSWERS = {
    "slack": "ok",
    "wechat": {"access_token": "t", "errcode": 0},
    "telegram": {"ok": True, "result": {"message_id": 1}},
    "jira": {"issues": [], "key": "OPS-1"},
    "rocketchat": {"success": True},
    "sns": "<PublishResponse><PublishResult><MessageId>1</MessageId></PublishResult></PublishResponse>",
}

# Path -> where the alert's name must stand in the request's JSON (names and places), or None.
WANTED = {
    "/webhook": ("alerts", 0, "labels", "alertname"),
    "/discord": ("embeds", 0, "title"),
    "/incidentio": ("alerts", 0, "labels", "alertname"),
    "/pagerduty": ("payload", "summary"),
    "/slack": ("attachments", 0, "title"),
    "/opsgenie/v2/alerts": ("message",),
    "/wechat/message/send": ("text", "content"),
    "/telegram/bots3cret/sendMessage": ("text",),
    "/webex": ("markdown",),
    "/msteams": ("title",),
    "/msteamsv2": ("attachments", 0, "content", "body", 0, "text"),
    "/jira/issue": ("fields", "summary"),
    "/rocketchat/api/v1/chat.postMessage": ("attachments", 0, "title"),
    "/mattermost": ("attachments", 0, "title"),
    "/victorops/s3cret/team": ("state_message",),
}


# What chats say when they are asked too often -> seconds that they wish.
TEAMS_REFUSAL = ("Webhook message delivery failed with error: Microsoft Teams endpoint returned HTTP error 429 "
                 "with ContextId tcid=0,server=x,cv=y..")
BUSY = {
    "/slack": ((429, {"Retry-After": "2"}, '{"ok":false,"error":"ratelimited"}'), 2),
    "/discord": ((429, {"Retry-After": "1"}, '{"message":"slowly","retry_after":1.5,"global":false}'), 1.5),
    "/telegram/bots3cret/sendMessage": ((429, {}, '{"ok":false,"error_code":429,"description":"Too Many Requests: '
                                                  'retry after 2","parameters":{"retry_after":2}}'), 2),
    "/msteams": ((200, {}, TEAMS_REFUSAL), 0),
    "/msteamsv2": ((429, {"Retry-After": "1"}, "slowly"), 1),
    "/webex": ((429, {"Retry-After": "1"}, "{}"), 1),
    "/mattermost": ((429, {}, "limit exceeded"), 0),
    "/rocketchat/api/v1/chat.postMessage": ((429, {}, '{"success":false,"errorType":"error-too-many-requests"}'), 0),
    "/webhook": ((429, {"Retry-After": "2"}, ""), 2),
}

CHATS = """
route: {{receiver: all, group_by: [alertname], group_wait: 100ms, group_interval: 60s, repeat_interval: 4h}}
receivers:
- name: all
  webhook_configs: [{{url: '{url}/webhook'}}]
  slack_configs: [{{api_url: '{url}/slack', channel: '#ops', title: '{title}', text: '{text}'}}]
  discord_configs: [{{webhook_url: '{url}/discord', title: '{title}', message: '{text}'}}]
  telegram_configs: [{{api_url: '{url}/telegram', bot_token: s3cret, chat_id: -42, message: '{text}'}}]
  msteams_configs: [{{webhook_url: '{url}/msteams', title: '{title}', text: '{text}'}}]
  msteamsv2_configs: [{{webhook_url: '{url}/msteamsv2', title: '{title}', text: '{text}'}}]
  webex_configs: [{{api_url: '{url}/webex', message: '{text}', room_id: r, http_config: {{authorization: {{credentials: s3cret}}}}}}]
  mattermost_configs: [{{webhook_url: '{url}/mattermost', title: '{title}', text: '{text}'}}]
  rocketchat_configs: [{{api_url: '{url}/rocketchat', token: s3cret, token_id: id, title: '{title}', text: '{text}'}}]
"""


def sns_authorization(path, headers, body):
    """The signature (AWS Signature Version 4) that a request must have, computed from what has arrived."""
    names = ["Content-Length", "Content-Type", "Host", "X-Amz-Date"]
    signed, date = ";".join(names).lower(), headers["X-Amz-Date"]
    scope = date[:8] + "/eu-west-1/sns/aws4_request"
    request = ["POST", path, "", *(f"{name.lower()}:{headers[name]}" for name in names), "", signed,
               hashlib.sha256(body).hexdigest()]
    text = ["AWS4-HMAC-SHA256", date, scope, hashlib.sha256("\n".join(request).encode()).hexdigest()]
    key = b"AWS4s3cret"
    for step in *scope.split("/"), "\n".join(text):
        key = hmac.digest(key, step.encode(), "sha256")
    return f"AWS4-HMAC-SHA256 Credential=AKIA/{scope}, SignedHeaders={signed}, Signature={key.hex()}"


class Services(mock_http.Server):
    """All of them at one address: keeps what it is asked. `first`: path -> (status, headers, body)
    that the first request gets."""

    def __init__(self, first=()):
        self.requests = []
        self.times = []
        first = dict(first)
        services = self

        class Handler(mock_http.Handler):
            protocol_version = "HTTP/1.1"

            def do_POST(self):
                body = self.read_body()
                path = urllib.parse.urlsplit(self.path).path
                services.requests.append((path, dict(self.headers), body))
                services.times.append((path, time.monotonic()))
                answer = ANSWERS.get(path.split("/")[1], {})
                text = answer if isinstance(answer, str) else json.dumps(answer)
                kind = "text/plain" if isinstance(answer, str) else "application/json"
                status, headers, text = first.pop(path, (200, {"Content-Type": kind}, text))
                self.respond(status, text, headers)

            do_GET = do_PUT = do_POST

        super().__init__(Handler)

    def pause(self, path):
        """Seconds between the first two requests."""
        times = [at for to, at in self.times if to == path]
        return times[1] - times[0] if len(times) > 1 else None

    def to(self, path):
        return [r for r in self.requests if r[0] == path]


def dig(value, places):
    for place in places:
        value = value[place]
    return value


class Integrations(unittest.TestCase):
    def test_each_tells(self):
        services = Services()
        self.addCleanup(services.close)
        world = self.enterContext(World())
        am = world.alertmanager("am", CONFIG.format(url=services.url), cluster=False).start()
        am.post_alerts([alert("DiskFull", team="ops")])
        kinds = [line.split("_configs")[0].strip() for line in CONFIG.split("\n") if "_configs" in line]
        self.assertEqual(len(kinds), 16)
        for kind in kinds:
            with self.subTest(kind):
                wait_for(f"{kind} to be delivered", alive=[am], condition=lambda: am.metric(
                    "alertmanager_notification_requests_total", integration=kind) >= 1)
        for path, places in WANTED.items():
            with self.subTest(path):
                wait_for("a request to " + path, lambda: services.to(path), alive=[am])
                (_, _, body), = services.to(path)
                self.assertIn("DiskFull", dig(json.loads(body), places))
        wait_for("a request to /sns/", lambda: services.to("/sns/"), alive=[am])
        (_, headers, body), = services.to("/sns/")
        self.assertIn("DiskFull", urllib.parse.parse_qs(body.decode())["Message"][0])
        self.assertEqual(headers["Authorization"], sns_authorization("/sns/", headers, body))
        self.assertEqual(am.metric("alertmanager_notifications_failed_total"), 0)
        am.stop()
        self.assertNotIn("s3cret", am.log())

    def start(self, services, config):
        self.addCleanup(services.close)
        world = self.enterContext(World())
        return world.alertmanager("am", config, cluster=False).start()

    def test_a_busy_chat_is_told_when_it_wishes(self):
        services = Services((path, answer) for path, (answer, _) in BUSY.items())
        am = self.start(services, CHATS.format(url=services.url, title="t", text="{{ .Status }}"))
        am.post_alerts([alert("DiskFull")])
        for path, (_, seconds) in BUSY.items():
            with self.subTest(path):
                wait_for("another request to " + path, lambda: services.pause(path) is not None, alive=[am])
                self.assertGreaterEqual(services.pause(path), seconds)
        wait_for("all answers", alive=[am], condition=lambda: am.metric(
            "alertmanager_notification_requests_total") == 2 * len(BUSY))
        self.assertEqual(am.metric("alertmanager_notifications_failed_total"), 0)
        am.stop()
        self.assertIn("msteamsv2_configs", am.log())

    def test_a_slip_in_a_template_costs_no_message(self):
        services = Services()
        slip = "{{ (index .Alerts 7).Labels.team }}"
        am = self.start(services, CHATS.format(url=services.url, title=slip, text=slip))
        am.post_alerts([alert("DiskFull")])
        for path in BUSY:
            with self.subTest(path):
                wait_for("a request to " + path, lambda: services.to(path), alive=[am])
                self.assertIn("DiskFull", services.to(path)[0][2].decode())
        wait_for("all answers", alive=[am], condition=lambda: am.metric(
            "alertmanager_notification_requests_total") == len(BUSY))
        self.assertEqual(am.metric("alertmanager_notifications_failed_total"), 0)
        self.assertEqual(am.metric("tocsin_notification_template_failures_total", field="title",
                                   integration="slack"), 1)
        am.stop()


if __name__ == "__main__":
    unittest.main()
