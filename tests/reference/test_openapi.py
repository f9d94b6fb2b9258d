# SPDX-License-Identifier: Apache-2.0
"""The OpenAPI files have exactly the servers' routes, and real responses have exactly the documented members."""
import json
import re
import subprocess
import unittest
import urllib.parse

import jsonschema
import yaml

import sources
from harness import World, alert, am_config, request, rfc3339, wait_for

API_PAGE = sources.read("docs/reference/api.md")
RULES = {"groups": [{"name": "g", "interval": "1s", "labels": {"team": "db"}, "params": {"nocache": ["1"]}, "rules": [
    {"alert": "A", "expr": "vector(2) > 1", "annotations": {"summary": "s"}}, {"record": "r", "expr": "vector(1)"},
    {"alert": "Linted", "expr": "sum(missing)", "annotations": {"summary": "{{ $labels.pod }}"}}]}]}


def closed(node):
    """The published schemas allow for later members. The copy that is tested allows none."""
    if not isinstance(node, dict):
        return node
    assert None not in node.values(), f"a comma has split a description: {node}"
    return ({"additionalProperties": False} if "properties" in node else {}) | {k: closed(v) for k, v in node.items()}


class Api:
    """A client that checks every exchange against the OpenAPI file."""

    def __init__(self, program: str, address: str = ""):
        self.spec = closed(yaml.safe_load(sources.read(f"docs/reference/openapi/{program}.yaml")))
        self.operations = {(method.upper(), path): operation
                           for path, methods in self.spec["paths"].items() for method, operation in methods.items()}
        self.address, self.called = address, set()

    def validate(self, schema: dict, value) -> None:
        jsonschema.Draft7Validator({"allOf": [schema], "components": self.spec["components"]}).validate(value)

    def parameters(self, operation: dict) -> dict:
        named = (self.spec["components"]["parameters"][p["$ref"].rpartition("/")[2]] for p in operation.get("parameters", []))
        return {parameter["name"]: parameter for parameter in named}

    def call(self, method: str, path: str, body=None, status: int = 200, **values):
        operation = self.operations[method, path]
        parameters = self.parameters(operation)
        query = urllib.parse.urlencode({name: value for name, value in values.items() if parameters[name]["in"] == "query"})
        if body is not None and status == 200:
            self.validate(operation["requestBody"]["content"]["application/json"]["schema"], body)
        reply = request(method, self.address, f"{path.format(**values)}?{query}", body)
        assert reply.status == status, f"{method} {path}: {reply.status} {reply.text}"
        self.called.add((method, path))
        content = operation["responses"][str(status)].get("content")
        if not content:
            assert status != 200 or not reply.body, f"{method} {path} has an undocumented body"
            return None
        media_type = reply.headers["Content-Type"].partition(";")[0]
        value = reply.json() if media_type == "application/json" else reply.text
        self.validate(content[media_type]["schema"], value)
        return value

    def call_the_rest(self) -> None:
        """Each stable operation that was not called yet must work without arguments."""
        for (method, path), operation in self.operations.items():
            if (method, path) not in self.called and not operation.get("x-unstable"):
                values = {name: "x" for name, p in self.parameters(operation).items() if p["in"] == "path"}
                self.call(method, path, status=int(next(iter(operation["responses"]))), **values)


def route_table(path: str) -> str:
    """A source file with its path macros expanded."""
    text = re.sub(r"\b(?:[A-Z_]+_PATH|SILENCE_HANDLER)\b", lambda match: sources.macro(match[0]), sources.read(path))
    return text.replace('" "', "")


def without_names(path: str) -> str:
    return re.sub(r"\{\w+\}|[:*]\w+", "{}", path)


class OpenApi(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())

    def run_curl_examples(self, port: int, address: str) -> None:
        script, = (text for _, _, text in sources.code_blocks(API_PAGE, "sh") if f"localhost:{port}" in text)
        subprocess.run(["bash", "-e", "-o", "pipefail", "-c", script.replace(f"localhost:{port}", address)],
                       stdout=subprocess.DEVNULL, env={"PATH": "/usr/bin:/bin"}, check=True)

    def test_routes_of_alertmanager(self):
        routes = re.findall(r'\{"([A-Z]+)",\s+\w+,\s+"(/[^"]*)",\s+\w+,\s+(?:NULL|"([^"]*)")\}',
                            route_table("alertmanager/api/api.c"))
        routes = [(method, pattern or path) for method, path, pattern in routes]
        routes += re.findall(r'\{"([A-Z]+)",\s+\w+,\s+"(/[^"]*)"', route_table("alertmanager/api/web_routes.c"))
        self.assertEqual({(method, without_names(path)) for method, path in Api("alertmanager").operations},
                         {(method, without_names(path)) for method, path in routes})

    def test_routes_of_vmalert(self):
        tables = route_table("vmalert/web/web.c") + route_table("vmalert/web/web_pages.c")
        routes = {*re.findall(r'\{"\*?(/[^"]*)",', tables), "/vmalert/static/{path}", "/vmalert/manual/{path}"}
        self.assertEqual({path for _, path in Api("vmalert").operations}, routes)

    def test_decision_values(self):
        declared = re.findall(r'\[DECISION_\w+\] = "(.*)"', sources.read("notify/delivery/decisions.c"))
        schemas = Api("alertmanager").spec["components"]["schemas"]
        decision = schemas["Decision"]["properties"]["decision"]
        self.assertEqual(decision["enum"], declared)
        self.assertEqual([value for value in declared if f"- `{value}`: " not in decision["description"]], [])

    def test_responses_of_alertmanager(self):
        sink = self.world.sink()
        sink.answers["/hook/broken"] = 500
        config = {"route": {"receiver": "r", "group_by": ["alertname"], "group_wait": "0s", "group_interval": "1s"},
                  "receivers": [{"name": "r", "webhook_configs": [{"url": sink.url(name)} for name in ("good", "broken")]}],
                  "inhibit_rules": [{"source_matchers": ["alertname=A"], "target_matchers": ["alertname=Inhibited"]}]}
        server = self.world.alertmanager("am", json.dumps(config), flags=[
            "--web.enable-receiver-tests", "--cluster.settle-timeout=0s"]).start()
        api = Api("alertmanager", server.address)
        silence = api.call("POST", "/api/v2/silences", {
            "matchers": [{"name": "alertname", "value": "Silenced", "isRegex": False}], "annotations": {"ticket": "1"},
            "startsAt": rfc3339(), "endsAt": rfc3339(600), "createdBy": "a", "comment": "c"})
        firing = alert("A")
        api.call("POST", "/api/v2/alerts", [firing | {"annotations": {"summary": "s"}, "generatorURL": "http://a.example"},
                                            alert("Inhibited"), alert("Silenced"), alert("Resolves")])
        sink.wait(1, name="Resolves")
        api.call("POST", "/api/v2/alerts", [alert("Resolves", ends_in=-0.5)])
        acknowledgement = api.call("POST", "/api/v2/acknowledgements", {"alerts": [firing], "createdBy": "a"})
        kinds = {"firing", "resolved", "muted", "acknowledgement", "delivered", "failed", "silence"}
        wait_for("each kind of event", lambda: {e["kind"] for e in api.call("GET", "/api/v2/history")["events"]} >= kinds)
        for name in ("alerts", "alerts/groups", "silences", "acknowledgements", "decisions", "troubles", "receivers"):
            wait_for(f"an item in {name}", lambda name=name: api.call("GET", f"/api/v2/{name}"))
        self.assertTrue(api.call("GET", "/api/v2/why")["alerts"])
        self.assertIn("next", api.call("GET", "/api/v2/history", limit=1))
        self.assertEqual(len(api.call("GET", "/api/v2/history/alerts")["alerts"]), 4)
        self.assertEqual(len(api.call("POST", "/api/v2/receivers/test", [alert("T")], receiver="r")), 2)
        for method in ("GET", "DELETE"):
            api.call(method, "/api/v2/silence/{silenceID}", **silence)
        api.call("DELETE", "/api/v2/acknowledgement/{id}", id=acknowledgement["id"])
        shadow = self.world.alertmanager("shadow", am_config(sink.url("shadow")), flags=[
            f"--shadow.of=http://{api.address}", "--shadow.poll-interval=100ms"]).start()
        for method, body in ("GET", None), ("POST", []):
            api.call(method, "/api/v2/shadow", body, status=404)
            Api("alertmanager", shadow.address).call(method, "/api/v2/shadow", body)
        api.call_the_rest()

        api.call("GET", "/api/v2/alerts", status=400, filter="=~")
        api.call("POST", "/api/v2/silences", {}, status=422)
        api.call("POST", "/api/v2/acknowledgements", {"alerts": [alert("Unknown")], "createdBy": "a"}, status=409)
        (_, _, printed), = sources.code_blocks(API_PAGE, "json")
        for payload in (json.loads(printed), *(message.body for message in sink.find())):
            api.validate({"$ref": "#/components/schemas/WebhookPayload"}, payload)
        self.run_curl_examples(9093, server.address)

    def test_responses_of_vmalert(self):
        database = self.world.victoria_metrics().start()
        server = self.world.vmalert("vmalert", json.dumps(RULES), database.address, [self.world.sink().address], flags=[
            f"-remoteWrite.url=http://{database.address}"]).start()
        api = Api("vmalert", server.address)
        firing, = wait_for("an alert", lambda: api.call("GET", "/api/v1/alerts")["data"]["alerts"], alive=[server])
        group = {"group_id": firing["group_id"]}
        self.assertEqual(api.call("GET", "/api/v1/rules", group_limit=1, page_num=1)["total_rules"], 3)
        api.call("GET", "/api/v1/group", **group)
        api.call("GET", "/api/v1/alert", **group, alert_id=firing["id"])
        wait_for("an evaluation", lambda: api.call("GET", "/api/v1/rule", **group, rule_id=firing["rule_id"]).get("updates"))
        self.assertTrue(api.call("GET", "/api/v1/graph", **group, rule_id=firing["rule_id"])["values"]["series"])
        self.assertTrue(api.call("GET", "/api/v1/lookup", alert_id=firing["id"])["data"]["matches"])
        api.call("GET", "/api/v1/matches", **group)
        api.call("GET", "/api/v1/notifiers", check="true")
        finding, = api.call("GET", "/api/v1/lint")["data"]["findings"]
        self.assertTrue(api.call("POST", "/api/v1/lint/live", **group, rule_id=finding["rule_id"])["data"]["findings"])
        self.assertIn("vmalert", api.call("GET", "/api/v1/status/buildinfo")["data"]["version"])
        api.call("GET", "/ping", status=204)
        api.call_the_rest()

        api.call("GET", "/api/v1/group", status=404, group_id=1)
        self.run_curl_examples(8880, server.address)


if __name__ == "__main__":
    unittest.main()
