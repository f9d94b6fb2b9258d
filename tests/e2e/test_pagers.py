# SPDX-License-Identifier: Apache-2.0
"""Pagers and trackers that refuse what their documentation says they refuse: they hear of an alert from its begin to its
end all the same."""

import json
import threading
import unittest
import urllib.parse

import mock_http
from harness import World, alert, wait_for

CONFIG = """
route: {{receiver: all, group_by: [alertname], group_wait: 100ms, group_interval: 1s, repeat_interval: 4h}}
receivers:
- name: all
  pagerduty_configs:
  - {{url: '{url}/pagerduty', routing_key: key, description: '{text}', source: '{text}', severity: '{text}',
      details: {{a: '{text}'}}}}
  opsgenie_configs:
  - {{api_url: '{url}/jsm/ops/integration/', api_key: key, message: '{text}', priority: '{text}', update_alerts: true}}
  victorops_configs: [{{api_url: '{url}/victorops', api_key: key, routing_key: team, state_message: '{text}'}}]
  wechat_configs: [{{api_url: '{url}/wechat', api_secret: s, corp_id: c, message: '{text}', send_resolved: true}}]
  jira_configs:
  - {{api_url: '{url}/jira/rest/api/3', api_type: cloud, project: OPS, issue_type: Bug, summary: '{text}', description: '{text}',
      priority: Page, resolve_transition: Done, labels: ['{text}', 'on call']}}
  sns_configs:
  - {{api_url: '{url}/sns', topic_arn: 'arn:aws:sns:eu-west-1:1:t.fifo', subject: '{text}', message: '{text}',
      attributes: {{team: '{text}'}}, sigv4: {{region: eu-west-1, access_key: AKIA, secret_key: s}}}}
"""
KINDS = ["pagerduty", "opsgenie", "victorops", "wechat", "jira", "sns"]
SLIP = "{{ (index .Alerts 70).Labels.team }}"


class Services(mock_http.Server):
    """Answers as the services do, and keeps what they took: [(service, what)]."""

    def __init__(self):
        self.taken, self.lock = [], threading.Lock()
        self.issue, self.token, self.seen = None, 1, set()
        services = self

        class Handler(mock_http.Handler):
            protocol_version = "HTTP/1.1"

            def do_POST(self):
                body = self.read_body().decode()
                url = urllib.parse.urlsplit(self.path)
                service, _, rest = url.path.strip("/").partition("/")
                with services.lock:
                    status, answer = getattr(services, service)(self.command, rest, url.query, body)
                self.respond(status, answer if isinstance(answer, str) else json.dumps(answer))

            do_GET = do_PUT = do_POST

        super().__init__(Handler)

    def took(self, service):
        with self.lock:
            return [what for by, what in self.taken if by == service]

    def pagerduty(self, _method, _path, _query, body):
        event = json.loads(body)
        payload = event["payload"]
        if not payload["summary"].strip() or not payload["source"].strip() or \
                payload["severity"] not in ("critical", "error", "warning", "info"):
            return 400, {"status": "invalid event", "message": "Event object is invalid", "errors": []}
        self.taken.append(("pagerduty", event["event_action"]))
        return 202, {"status": "success"}

    def jsm(self, method, path, query, body):
        alert, path = json.loads(body), path.removeprefix("ops/integration/v2/alerts")
        if method != "POST":
            return 405, {}
        if not path and (not alert["message"].strip() or alert.get("priority", "P3") not in ("P1", "P2", "P3", "P4", "P5")):
            return 422, {"message": "Request body is not processable. Please check the errors."}
        if path and (not path.endswith(("/close", "/notes")) or query != "identifierType=alias"):
            return 404, {}
        self.taken.append(("opsgenie", path.rpartition("/")[2] or "create"))
        return 202, {"result": "Request will be processed", "requestId": "x"}

    def victorops(self, _method, _path, _query, body):
        self.taken.append(("victorops", json.loads(body)["message_type"]))
        return 200, {"result": "success"}

    def wechat(self, _method, path, query, body):
        if path == "gettoken":
            return 200, {"errcode": 0, "access_token": f"t{self.token}"}
        if query != f"access_token=t{self.token}":
            return 200, {"errcode": 40014, "errmsg": "invalid access_token"}
        self.token += 1  # withdrawn as soon as it has been used
        self.taken.append(("wechat", json.loads(body)["text"]["content"]))
        return 200, {"errcode": 0}

    def jira(self, method, path, _query, body):
        """The search never sees the issue by itself."""
        path = path.removeprefix("rest/api/3/")
        data = json.loads(body) if body else {}
        if path == "search/jql":
            found = self.issue and data.get("reconcileIssues") == [10000]
            return 200, {"issues": [{"id": "10000", "key": "OPS-1", "fields": self.issue}] if found else []}
        if path == "issue" or method == "PUT":
            fields = data["fields"]
            if "priority" in fields:
                return 400, {"errorMessages": [], "errors": {"priority": "The priority selected is invalid."}}
            if not fields["summary"] or "\n" in fields["summary"] or fields["description"]["type"] != "doc" or \
                    any(" " in label for label in fields["labels"]):
                return 400, {"errors": {"summary": "You must specify a summary of the issue."}}
            self.issue = {"status": {"statusCategory": {"key": "new"}}}
        if path.endswith("/transitions") and method == "GET":
            return 200, {"transitions": [{"id": "31", "name": "Done"}]}
        self.taken.append(("jira", f"{method} {path}"))
        return (201, {"id": "10000", "key": "OPS-1"}) if path == "issue" else (204, "")

    def sns(self, _method, _path, _query, body):
        form = dict(urllib.parse.parse_qsl(body, keep_blank_values=True))
        if not form["Message"] or not 0 < len(form["Subject"]) < 100 or not form["Subject"].isprintable() or \
                form.get("MessageAttributes.entry.1.Value.StringValue") == "":
            return 400, "<ErrorResponse><Error><Code>InvalidParameter</Code><Message>no</Message></Error></ErrorResponse>"
        if form["MessageDeduplicationId"] not in self.seen:  # the others are accepted, and dropped
            self.taken.append(("sns", form["Message"]))
        self.seen.add(form["MessageDeduplicationId"])
        return 200, "<PublishResponse><PublishResult><MessageId>1</MessageId></PublishResult></PublishResponse>"


class Pagers(unittest.TestCase):
    def live(self, text):
        """An alert fires, another one joins it, both end."""
        services = self.enterContext(Services())
        world = self.enterContext(World())
        am = world.alertmanager("am", CONFIG.format(url=services.url, text=text), cluster=False).start()
        first, second = alert("DiskFull", instance="a"), alert("DiskFull", instance="b")
        for step, alerts in enumerate([[first], [first, second], [dict(a, endsAt=a["startsAt"]) for a in (first, second)]]):
            am.post_alerts(alerts)
            for kind in KINDS:
                with self.subTest(kind, step=step):
                    wait_for(f"{kind} to hear of step {step}", alive=[am], condition=lambda: am.metric(
                        "alertmanager_notifications_total", integration=kind) == step + 1 and len(services.took(kind)) > step)
        wait_for("the issue to be closed", lambda: "POST issue/OPS-1/transitions" in services.took("jira"), alive=[am])
        self.assertEqual(services.took("pagerduty"), ["trigger", "trigger", "resolve"])
        self.assertEqual(services.took("opsgenie"), ["create", "notes", "create", "notes", "close"])
        self.assertEqual(services.took("victorops"), ["CRITICAL", "CRITICAL", "RECOVERY"])
        self.assertEqual(services.took("jira"), ["POST issue", "PUT issue/OPS-1", "PUT issue/OPS-1",
                                                 "POST issue/OPS-1/transitions"])
        self.assertEqual(len(services.took("sns")), 3)
        self.assertEqual(len(services.took("wechat")), 3)
        self.assertEqual(am.metric("alertmanager_notifications_failed_total"), 0)
        am.stop()
        return services

    def test_from_begin_to_end(self):
        self.live("{{ .Status }} {{ len .Alerts }}")

    def test_a_slip_in_a_template_costs_no_message(self):
        services = self.live(SLIP)
        for kind in ("sns", "wechat"):
            self.assertIn("alertname=DiskFull, instance=a", services.took(kind)[0])


if __name__ == "__main__":
    unittest.main(verbosity=2)
