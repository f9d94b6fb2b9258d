# SPDX-License-Identifier: Apache-2.0
"""vmalert as a client: requests to the datasource and to notifiers, and how it reads responses."""
import html
import json
import re
import shlex
from urllib.parse import parse_qsl

import yaml

from rig import Exited, in_parallel, lines, only, replaced, text, topic, wait_for
from vmalert import ALERT, NOTIFY, WRITE, evaluated, group, success, vector, vmalert

HEADERS = "Authorization", "Content-Type", "X-Hall", "X-Shift"
EXPRS = {"prometheus": 'heat{hall="a b"} > 1', "graphite": "kiln.*.heat", "vlogs": "crack | stats count() n"}
OAUTH2 = "oauth2.clientID=potter oauth2.tokenUrl=${url}/token"
DATASOURCE_FLAGS = [
    "queryStep=7s",
    "queryStep=0",
    "disableStepParam",
    "roundDigits=3",
    "url=${url}/select/7/",
    "url=${url}?nocache=1",
    "headers=X-Hall:north^^x-shift:day",
    "basicAuth.username=potter basicAuth.password=glaze",
    "bearerToken=slip",
    "basicAuth.usernameFile=${dir}/secret basicAuth.password=glaze",
    "basicAuth.username=potter basicAuth.passwordFile=${dir}/secret",
    "bearerTokenFile=${dir}/secret",
    OAUTH2 + " oauth2.clientSecretFile=${dir}/secret",
    OAUTH2 + """ oauth2.clientSecret=s oauth2.scopes=a;b 'oauth2.endpointParams={"hall":"north"}'""",
]


def first_query(flags, kind="prometheus", **keys):
    flags = [flag if flag[0] == "-" else f"-datasource.{flag}" for flag in shlex.split(flags)]
    groups, secret = [group({**ALERT, "expr": EXPRS[kind]}, type=kind, **keys)], "from-file\n"
    with vmalert(groups, [NOTIFY, *flags], files={"secret": secret}) as (_, mock):
        got = wait_for(lambda: mock.queries)[0]
    return {"flags": flags, "files": {"rules.yaml": text({"groups": groups}), "secret": secret}, "path": got.path,
            "query": [[k, None if k in ("time", "start", "end") else v] for k, v in parse_qsl(got.raw_query, True)],
            "headers": {name: got.headers.get(name, "") for name in HEADERS}, "body": got.body.decode()}


def reading(kind, body, status=200):
    """What a recording rule writes shows how the response was read."""
    with vmalert([group({"record": "r", "expr": EXPRS[kind]}, type=kind)], WRITE, lambda request: (status, body)) as (
        server,
        mock,
    ):
        rule = evaluated(server)[0]["rules"][0]
        if rule["lastError"]:
            return None
        wait_for(lambda: len(list(mock.samples())) == rule["lastSamples"])
    return [{"labels": {k: v for k, v in s["labels"].items() if k != "__name__"}, "value": str(s["value"]),
             "timestamp": s["timestamp"] // 1000} for s in mock.samples()]


@topic("vm-datasource-flags", "vmalert")
def requests(_):
    yield from in_parallel(first_query, DATASOURCE_FLAGS, 4)
    for kind in EXPRS:
        yield from (
            first_query(flags, kind) for flags in ("", "appendTypePrefix", "-remoteRead.disablePathAppend url=${url}/own")
        )
        yield first_query("roundDigits=3 headers=X-Hall:north", kind, headers=["X-Hall: south", "X-Shift: day"], interval="90s",
                          params={"round_digits": ["5"], "extra_label": ["a=b", "c=d"], "from": ["-9min"]})


@topic("vm-datasource", "vmalert")
def responses(_):
    one = vector([{"labels": {"kiln": "k"}}])[1]
    for kind, body, status in [
        ("prometheus", body, 200)
        for body in [
            one,
            success("scalar", [17.9, "2.5"]),
            success("matrix", []),
            success("string", [1, "a"]),
            "",
            "[]",
            {"status": "odd"},
            {"status": "error", "errorType": "bad", "error": "cracked"},
            {**one, "stats": {"seriesFetched": "3"}},
        ]
    ] + [
        ("prometheus", one, 500),
        ("vlogs", vector([{"labels": {"__name__": "n", "kiln": "k"}}])[1], 200),
        ("graphite", "{}", 200),
        ("graphite", [{"target": "t", "tags": {"name": "a.b"}, "datapoints": [[1, 10], [2.5, 20]]}, {"datapoints": []}], 200),
    ]:
        result = reading(kind, body, status)
        yield {"kind": "response", "api": kind, "status": status, "body": text(body),
               **({"error": True} if result is None else {"result": result})}


@topic("vm-instant-result", "vmalert")
def instant_results(_):
    values = [[17, "1e3"], [17.9, "-Inf"], [17, "NaN"], [17, "warm"], [17, 3], ["17", "3"], [17], [17, "1", "2"]]
    for data in [[{"metric": {"é": 'a"\n'}, "value": value}] for value in values] + [
            [], {}, [7], [{"value": [1, "1"]}], [{"metric": {}}], [{"metric": {"a": 1}, "value": [1, "1"]}]]:
        result = reading("prometheus", success("vector", data))
        yield {"data": text(data), **({"error": True} if result is None else {"metrics": result})}


@topic("vm-curl", "vmalert")
def curl_lines(_):
    for expr, headers in (
        ("heat", []),
        ("heat{a='b c'} > 1", [["x-hall", "north"], ["X-Api-Key", "k"], ["Authorization", "Key a"]]),
    ):
        with vmalert([group({**ALERT, "expr": expr}, headers=[": ".join(header) for header in headers])]) as (server, mock):
            rule = evaluated(server)[0]["rules"][0]
            page = html.unescape(server.get("/vmalert/rule", group_id=rule["group_id"], rule_id=rule["id"]))
            got = mock.queries[0]
            yield replaced({"method": got.method, "url": mock.url + got.path, "query": parse_qsl(got.raw_query),
                            "headers": headers + [["Content-Type", got.headers["Content-Type"]]],
                            "curl": re.search("curl -.*'", page)[0]}, {mock.address: "kiln.example"})


def notified(config, labels=None, **keys):
    """The first post with this -notifier.config, and the alert as the API shows it."""
    def on_query(request):
        return vector([{"labels": labels or {}}])

    files = {"n.yml": {"static_configs": [{"targets": ["${url}"]}], **config}, "secret": "secret-content"}
    rule = {**ALERT, "annotations": {"why": '<"hot">\n\\ é'}}
    with vmalert([group(rule, **keys)], ["-notifier.config=n.yml", "-external.url=http://rules.example"], on_query, files) as (
        server,
        mock,
    ):
        return wait_for(lambda: mock.posts)[0], evaluated(server)[0]["rules"][0]["alerts"][0]


@topic("vm-notifier-request", "vmalert")
def notifier_requests(_):
    for labels, relabel, headers in [
        ({"kiln": 'a"\\\né'}, [], {}),
        ({"a.b-c": "1", "9x": "2", "a:b": "3"}, [], {"X-Hall": "south", "X-Shift": "day"}),
        ({"kiln": "k"}, [{"source_labels": ["kiln"], "target_label": "aa"}, {"action": "labeldrop", "regex": "alertg.*"}], {}),
    ]:
        post, alert = notified(
            {
                "basic_auth": {"username": "potter", "password": "glaze"},
                "headers": ["X-Hall: north"],
                "alert_relabel_configs": relabel,
            },
            labels,
            notifier_headers=[f"{k}: {v}" for k, v in headers.items()],
        )
        sent = post.alerts[0]
        yield {
            "client": {"basic_auth": ["potter", "glaze"], "headers": ["X-Hall: north"], "relabel": text(relabel)},
            "headers": headers,
            "alerts": [
                {
                    **only(alert, "labels", "annotations"),
                    "start": sent["startsAt"],
                    "end": sent["endsAt"],
                    "generator_url": sent["generatorURL"],
                }
            ],
            "requests": [
                {"method": post.method, "path": post.path, "headers": only(post.headers, *HEADERS), "json": post.alerts}
            ],
        }


@topic("vm-promauth", "vmalert")
def authentication(_):
    for source in lines("""
            basic_auth: {username: potter}
            basic_auth: {username: potter, password_file: FILE}
            basic_auth: {username_file: FILE, password: 'a:é'}
            basic_auth: {username: potter, password: a, password_file: FILE}
            bearer_token: slip
            bearer_token_file: FILE
            {bearer_token: slip, bearer_token_file: FILE}
            {bearer_token: slip, basic_auth: {username: potter}}
            oauth2: {client_id: a, client_secret_file: FILE, token_url: 'URL'}
            oauth2: {client_secret: a, token_url: 'URL'}
            oauth2: {client_id: a, client_secret: b}"""):
        case = {"yamlConfig": replaced(source, {"FILE": "testdata/test_secretfile.txt", "URL": "replace-with-mock-url"})}
        try:
            post, _ = notified(yaml.safe_load(replaced(source, {"FILE": "secret", "URL": "${url}/token"})))
            yield {"kind": "header", **case, "ahExpected": post.headers.get("Authorization", "")}
        except Exited:
            yield {"kind": "config", **case, "error": True}


def notifiers(flags, files=None):
    """The addresses of the notifiers, or None if the start fails. There is no rule, so nothing is sent."""
    try:
        with vmalert([{"name": "idle"}], flags, files=files) as (server, _):
            return [t["address"] for n in server.get("/api/v1/notifiers")["data"]["notifiers"] for t in n["targets"]]
    except Exited:
        return None


@topic("vm-notifier-config", "vmalert")
def notifier_files(_):
    for target in "am.example:9093", "am.example", "https://am.example/own", "[::1]:9093":
        for keys in {}, {"scheme": "https", "path_prefix": "/sub"}, {"path_prefix": "sub/"}:
            address, = notifiers(["-notifier.config=n.yml"], {"n.yml": {"static_configs": [{"targets": [target]}], **keys}})
            yield {"target": target, **keys, "address": address}
    for source in ["timeout: 3s", "timeout: soon", "kilns: 1", "static_configs: 7", "relabel_configs: [{action: melt}]",
                   "static_configs: [{targets: [am.example], oauth2: {client_id: a, token_url: 'http://am.example'}}]",
                   "alert_relabel_configs: [{action: melt}]", "alert_relabel_configs: [{target_label: a, replacement: b}]"]:
        yield {"text": source, "verdict": "bad" if notifiers(["-notifier.config=n.yml"], {"n.yml": source}) is None else "good"}


@topic("vm-labels", "vmalert")
def meta_labels(_):
    """The labels of a notifier, after relabeling has added some."""
    def metric(labels):
        return "{%s}" % ",".join(f"{name}={json.dumps(value, ensure_ascii=False)}" for name, value in sorted(labels.items()))

    def shown(labels):
        rules = [{"target_label": name, "replacement": value} for name, value in labels.items()]
        files = {"n.yml": {"static_configs": [{"targets": ["am.example:9093"]}], "relabel_configs": rules}}
        with vmalert([{"name": "idle"}], ["-notifier.config=n.yml"], files=files) as (server, _):
            return server.get("/api/v1/notifiers")["data"]["notifiers"][0]["targets"][0]["labels"]

    own = shown({})
    for names in "__meta_kiln", "__meta_ __meta __metal", "__META_a _meta_a a__meta_", "A __meta_a __meta_b __tmp z":
        added = {name: f'é"{i}' for i, name in enumerate(names.split())}
        yield {"test": "LabelsRemoveMetaLabels", "metric": metric({**own, **added}), "resultExpected": metric(shown(added))}


@topic("vm-links", "vmalert")
def links(_):
    for urls, blackhole in (["http://a.example/", "http://u:p@b.example/sub"], False), ([], True), (["http://a.example"], True):
        got = notifiers([f"-notifier.blackhole={blackhole}", *(f"-notifier.url={url}" for url in urls)])
        yield {"kind": "notifier_flags", "urls": urls, "blackhole": blackhole, **({"addresses": got} if got else {"error": True})}
    for url, template in [
        ("http://rules.example/sub", "view?a={{ $labels.alertname | queryEscape }}&v={{ $value }}"),
        ("https://rules.example/", "plain"),
        ("http://rules.example", "{{ melt }}"),
        ("rules.example", "plain"),
    ]:
        case = {"kind": "alert_url", "external_url": url, "template": template}
        try:
            with vmalert([group()], [NOTIFY, f"-external.url={url}", f"-external.alert.source={template}"]) as (_, mock):
                sent = wait_for(lambda: mock.posts)[0].alerts[0]
            yield {**case, "alert": {"labels": sent["labels"], "value": 1}, "url": sent["generatorURL"]}
        except Exited:
            yield {**case, "error": True}
