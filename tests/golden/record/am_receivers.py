# SPDX-License-Identifier: Apache-2.0
"""What the integrations send, and what they make of the response."""
import base64
import email
import json
import re
import socketserver
import tempfile
import time
from urllib.parse import parse_qsl

from integrations import ATTACHMENT, EMAIL, FIELDS, FROM_FILE, OPTIONAL, REQUIRED, config_of, own
from mail_text import mail_text
from rig import Alertmanager, Mock, in_parallel, only, replaced, rfc3339, text, topic, wait_for, without, write_files

FIRING = [{"labels": {"alertname": "KilnHot", "instance": f"kiln-{i}", "severity": "critical"}, "startsAt": "${t0}",
           "annotations": {"summary": f'<{i}> & "1300 °C"'}, "generatorURL": f"http://rules.example/{i}"} for i in (1, 2)]
RESOLVED = [{**alert, "endsAt": "${t1}"} for alert in FIRING]
GOOD_BODY = {
    "jira": '{"issues":[]}', "rocketchat": '{"success":true}', "slack": "ok", "wechat": '{"access_token":"t","errcode":0}',
    "sns": "<PublishResponse><PublishResult><MessageId>m</MessageId></PublishResult></PublishResponse>",
    "telegram": '{"ok":true,"result":{"message_id":1,"chat":{"id":1}}}',
}


def play(config, files, mock, posts):
    """Posts each list of alerts, and yields what the mock got for it, with the placeholders of the texts."""
    with tempfile.TemporaryDirectory() as folder:
        places = {"${url}": mock.url, "${smtp}": mock.address, "${dir}": folder}
        write_files(folder, replaced(files, places))
        with Alertmanager(replaced(config, places)) as am:
            for i, alerts in enumerate(posts):
                places[f"${{t{i}}}"] = rfc3339(time.time() - 0.01)[:-2] + "1Z"  # Go drops trailing zeros
                mock.requests.clear()
                am.post("alerts", replaced(alerts, places))
                wait_for(lambda: am.metric("alertmanager_notification_requests_total") > i)
                assert not am.metric("alertmanager_notification_requests_failed_total"), am.log()
                yield alerts, list(mock.requests), {value: name for name, value in places.items()}


def described(request):
    result = only(vars(request), "method", "path", "query")
    result["headers"] = only(request.headers, "Content-Type", "Authorization", "X-Auth-Token", "X-User-Id", "X-Hall")
    if not request.headers["Host"].startswith("127."):
        result["host"] = request.headers["Host"]
    if request.body.startswith(b"{"):
        result["json"] = json.loads(request.body)
    elif request.body:
        form = dict(parse_qsl(request.body.decode(), True))
        result["headers"].pop("Authorization", None)  # a signature depends on the time and the port
        result["form"] = {key: value for key, value in form.items() if not key.startswith("MessageAttributes")}
        result["attributes"] = {form[key]: form[key[:-4] + "Value.StringValue"] for key in form if key.endswith(".Name")}
    return result


def requests_case(name, settings, posts=(FIRING[:1],), files=None, answers=(), top=None):
    answers = [{"status": 200, **answer} for answer in (*answers, {"body": GOOD_BODY.get(name, "{}")})]
    config, files = config_of(name, settings, **top or {}), files or {}
    with Mock(lambda r: next((200, a["body"]) for a in answers if r.path.endswith(a.get("path_suffix", "")))) as mock:
        steps = [{"alerts": alerts, "requests": replaced([described(r) for r in got], places)}
                 for alerts, got, places in play(config, files, mock, posts)]
    return {"config": text(config), "files": files, "answers": answers, "steps": steps}


def jira_answers(category):
    issue = {"key": "KILN-3", "fields": {"status": {"name": "Any", "statusCategory": {"key": category}}}}
    transitions = [{"id": "21", "name": "Reopen"}, {"id": "31", "name": "Close"}]
    return [{"path_suffix": "/search", "body": text({"total": 1, "issues": [issue]})},
            {"path_suffix": "/transitions", "body": text({"transitions": transitions})}]


def request_inputs():
    for name, required in REQUIRED.items():
        answers = jira_answers("new") if name == "jira" else []
        yield name, {**required, "send_resolved": True}, [FIRING, RESOLVED[:1]], {}, answers
        yield name, {**required, **OPTIONAL[name], "send_resolved": True}, [FIRING[:1], RESOLVED[:1]], {}, answers
        if files := only(required, *FROM_FILE.get(name, "").split()):
            settings = {**without(required, *files), **{f"{key}_file": "${dir}/" + key for key in files}}
            yield name, settings, [FIRING[:1]], {key: str(value) for key, value in files.items()}
    for name, settings in [
        ("jira", OPTIONAL["jira"]), ("jira", {"api_type": "cloud"}), ("pushover", {"monospace": True}),
        ("mattermost", {**own("text"), "attachments": [{**own(ATTACHMENT, "attached-"), "fields": FIELDS}]}),
        ("sns", {"topic_arn": "", "phone_number": "+15550100"}), ("sns", {"topic_arn": "", "target_arn": "arn:target"}),
        ("opsgenie", {"priority": "P9"}), ("slack", {"api_url": None, "app_url": "${url}/app", "app_token": "bot"}),
        ("victorops", {"message_type": "unheard of"}), ("webhook", {"url": "${url}/{{ .GroupLabels.alertname }}?a=b"}),
        ("webhook", {"payload": {**own("state"), "list": [1, own("inner")]}}),
        ("webhook", {"http_config": {"basic_auth": {"username": "potter", "password": "gl:aze"}}}),
        ("webhook", {"http_config": {"authorization": {"type": "Key", "credentials": "clay"}}}),
        ("webhook", {"http_config": {"bearer_token": "slip", "http_headers": {"X-Hall": {"values": ["north"]}}}}),
        ("pagerduty", {**OPTIONAL["pagerduty"], "routing_key": "", "service_key": "old-key",
                       **only(REQUIRED["pushover"], "http_config")}),
    ]:
        yield name, {**REQUIRED[name], **settings}
    frozen = {"template": "kept", "enable_update": False}
    for settings in {"summary": frozen}, {"description": frozen}:
        yield "jira", {**REQUIRED["jira"], **OPTIONAL["jira"], **settings}, [FIRING[:1]], {}, jira_answers("done")
    for name, key in [("opsgenie", "api_key"), ("victorops", "api_key"), ("wechat", "api_secret"), ("telegram", "bot_token"),
                      ("rocketchat", "token"), ("rocketchat", "token_id")]:
        yield name, without(REQUIRED[name], key), [FIRING[:1]], {}, [], {"global": {f"{name}_{key}": "from-global"}}


@topic("am-receiver-requests")
def requests(_):
    return in_parallel(lambda arguments: requests_case(*arguments), request_inputs())


def outcomes(name, responses):
    """Notifies one receiver for each response, and reads the outcomes from the metrics and the log."""
    def respond(request):
        return (200, GOOD_BODY[name]) if request.path.endswith("/gettoken") else responses[int(request.path.split("/")[1])]

    with Mock(respond) as mock:
        receivers = [{"name": f"r{i}", f"{name}_configs": [replaced(REQUIRED[name], {"${url}": f"{mock.url}/{i}"})]}
                     for i in range(len(responses))]
        route = {"receiver": "r0", "group_wait": "0s", "routes": [{"receiver": r["name"], "continue": True} for r in receivers]}
        with Alertmanager({"route": route, "receivers": receivers}, ["--log.level=debug"]) as am:
            am.fire([{"alertname": "KilnHot"}])
            for i in range(len(responses)):
                pattern = rf'.*"msg":"Notify (success|attempt failed|for alerts failed).*"r{i}["/].*'
                found = wait_for(lambda: re.search(pattern, am.log()))
                error = json.loads(found[0]).get("err", "").split(" attempts: ")[-1]
                yield {"delivered": found[1] == "success", "retry": found[1] == "attempt failed", "error": error}


@topic("am-receiver-retry")
def retries(_):
    def case(name):
        statuses = [200, 202, 400, 401, 404, 408, 500, 503]
        got = list(outcomes(name, [(status, GOOD_BODY.get(name, "") if status < 300 else "") for status in statuses]))
        return {"integration": name, "statuses": {status: outcome["retry"] for status, outcome in zip(statuses, got)}}
    return in_parallel(case, without(REQUIRED, "pushover", "sns", "telegram"))  # their status alone decides nothing


def outcome_case(name, status, body):
    headers = {"Content-Type": "application/json" if body.startswith("{") else "text/plain"}
    case = {"integration": name, "config": REQUIRED[name], "response": {"status": status, "body": body, "headers": headers}}
    with Mock(lambda r: (200, GOOD_BODY[name]) if r.path.endswith("/gettoken") else (status, body)) as mock:
        with Alertmanager(replaced(config_of(name, REQUIRED[name]), {"${url}": mock.url})) as am:
            am.fire([{"alertname": "KilnHot"}])
            error = json.loads(wait_for(lambda: re.search(".*Notify for alerts failed.*", am.log()))[0])["err"]
            reason = re.search(r'notifications_failed_total{.*reason="(\w+)"} [1-9]', am.get("/metrics"))[1]
    return {**case, "retry": "unrecoverable" not in error, "reason": reason,
            "error": error.split(" attempts: ")[-1].replace(mock.url, "${url}")}


@topic("am-receiver-outcome")
def failures(_):
    inputs = [(name, status, '{"message":"kiln shut","errors":["door"]}') for name in without(REQUIRED, "sns", "telegram")
              for status in (400, 502)]
    inputs += [("slack", 200, '{"ok":false,"error":"no_kiln"}'), ("slack", 200, "no_kiln"),
               ("rocketchat", 200, '{"success":false,"error":"no_kiln"}'), ("wechat", 200, '{"errcode":7,"errmsg":"no kiln"}')]
    return in_parallel(lambda arguments: outcome_case(*arguments), inputs, 12)


@topic("am-receiver-misc")
def helpers(_):
    for count, limit in (3, 0), (3, 2), (3, 3), (4, 1):
        alerts = [{"labels": {"alertname": "KilnHot", "n": str(i)}} for i in range(count)]
        body = requests_case("webhook", {**REQUIRED["webhook"], "max_alerts": limit}, [alerts])["steps"][0]["requests"][0]["json"]
        yield {"kind": "max_alerts", "count": count, "max_alerts": limit, "kept": len(body["alerts"]),
               "truncated": body["truncatedAlerts"]}
    responses = [(400, ""), (400, "plain"), (400, '{"message":"shut"}'), (400, '{"message":"shut","errors":["a","b"]}')]
    for name in "pagerduty", "incidentio", "opsgenie":
        for outcome, (status, body) in zip(outcomes(name, responses), responses):
            yield {"kind": "details", "integration": name, "status": status, "body": body,
                   "details": outcome["error"].partition("400: ")[2]}


def content(body: str) -> dict[str, str]:
    """Only the default mail is a whole document. Its markup is not recorded."""
    return {"text_and_links": mail_text(body)} if "<!DOCTYPE" in body else {"text": body}


class Smtp(socketserver.StreamRequestHandler):
    def exchange(self, reply):
        self.wfile.write(f"{reply}\r\n".encode())
        return self.rfile.readline().decode().rstrip()

    def challenge(self, prompt):
        return base64.b64decode(self.exchange("334 " + base64.b64encode(prompt).decode())).decode()

    def authenticate(self, mechanism, initial=""):
        if mechanism == "PLAIN":
            return {"initial": base64.b64decode(initial).decode().replace("\0", "|")}
        if mechanism == "LOGIN":
            return {"username": self.challenge(b"Username:"), "password": self.challenge(b"Password:")}
        return {"response": self.challenge(b"<123.456@mail.test>")}  # as fake_smtp.c

    def read_message(self):
        self.wfile.write(b"354 go on\r\n")
        message = email.message_from_bytes(b"".join(line.removeprefix(b".") for line in iter(self.rfile.readline, b".\r\n")))
        headers = replaced({**message, "Date": "${any}", "Message-Id": "${any}"}, {message.get_boundary(): "${boundary}"})
        parts = [{"headers": dict(part), **content(part.get_payload(decode=True).decode())} for part in message.get_payload()]
        return {"headers": headers, "parts": parts}

    def handle(self):
        mail, reply = {"commands": []}, "220 mock"
        self.server.requests.append(mail)
        while line := self.exchange(reply):
            verb, *arguments = line.split()
            greeting = "\r\n".join(f"250-{item}" for item in ["mock", *self.server.extensions]) + "\r\n250 HELP"
            reply = {"EHLO": greeting, "AUTH": "235 ok", "QUIT": "221 bye"}.get(verb, "250 ok")
            if verb == "AUTH":
                mail["auth"] = {"mechanism": arguments[0], **self.authenticate(*arguments)}
            else:
                mail["commands"].append(line)
            if verb == "DATA":
                mail.update(self.read_message())


@topic("am-email")
def mails(_):
    def case(settings, *extensions):
        config, files = config_of("email", {**EMAIL, **own("html"), **settings}), {"secret": "glaze"}
        with Mock(handler=Smtp) as mock:
            mock.extensions = extensions
            steps = [{"alerts": alerts, "mail": got[0]} for alerts, got, _ in play(config, files, mock, [FIRING])]
        return {"config": text(config), "files": files, "extensions": extensions, "password": "glaze", "steps": steps}

    user = {"auth_username": "potter"}
    return in_parallel(lambda arguments: case(*arguments), [
        [{"html": '{{ template "email.default.html" . }}'}], [{"html": "", "text": ".dot\n= é \n" + "long " * 30}, "8BITMIME"],
        [{**own("text"), "hello": "kiln.example", "headers": {**own("x-shift reply-to"), "subject": "très chaud"}}],
        [{"to": "A <a@example.com>, {{ .Status }}@example.com", "from": "Kiln <k@example.com>"}],
        [{"html": "<b>{{ (index .Alerts 0).Annotations.summary }}</b>"}],
        [{"threading": {"enabled": True, "thread_by_date": "none"}}],
        [{**user, "auth_password": "glaze", "auth_identity": "master"}, "AUTH PLAIN"],
        [{**user, "auth_password_file": "${dir}/secret"}, "AUTH LOGIN"], [{**user, "auth_secret": "glaze"}, "AUTH CRAM-MD5"],
        [{**user, "auth_secret_file": "${dir}/secret"}, "AUTH CRAM-MD5"]])
