# SPDX-License-Identifier: Apache-2.0
"""Rule files, flags, vmalert's API, and vmalert-tool."""
import contextlib
import json
import re
import socket
import ssl
from urllib.parse import quote, urlencode

import yaml

from rig import CASES, Exited, certificate, lines, only, replaced, run, text, topic, wait_for, write_files
from vmalert import ALERT, NOTIFY, WRITE, evaluated, group, vmalert

GROUPS = """
    {interval: 1d, eval_offset: 1h, limit: 3, concurrency: 2, labels: {a: b}, params: {a: [b]}, debug: true}
    {eval_delay: 0s, eval_alignment: false, headers: ['A: b'], notifier_headers: ['C: d'], interval: 90}
    name: ''
    interval: -1s
    interval: soon
    {interval: 1m, eval_offset: 2m}
    {interval: 1m, eval_offset: -10s}
    {interval: 1m, eval_offset: 10s, eval_delay: 5s}
    limit: -1
    concurrency: -1
    type: abacus
    headers: [no colon]
    kilns: 1
    rules: []
    rules: [{alert: A, expr: a}, {alert: A, expr: a, for: 1m}]
    rules: [{alert: A, expr: a}, {alert: A, expr: a, labels: {b: c}}]
    rules: [{record: r, expr: a, labels: {__name__: b}}]
    {type: graphite, rules: [{alert: A, expr: "sumSeries(kiln.{a,b}.*) | alias('x')"}]}
    {type: graphite, rules: [{alert: A, expr: 'sumSeries(kiln'}]}
    {type: vlogs, rules: [{alert: A, expr: 'crack | stats by (kiln) count() n'}]}
    {type: vlogs, rules: [{alert: A, expr: crack}]}"""
RULES = """
    {for: 1.5h, keep_firing_for: 1w, debug: true, update_entries_limit: 0, labels: {n: 1}}
    alert: ''
    record: both
    expr: ''
    expr: 'heat >'
    expr: 'melt(heat)'
    for: -1m
    keep_firing_for: -1m
    glaze: 1
    labels: {a: '{{ melt }}'}
    annotations: {a: '{{ $nobody }}'}
    annotations: {a: '{{ template "absent" }}'}
    annotations: {a: '{{ query "heat" | first | value }}'}"""


@topic("vm-rules", "vmalert")
def rule_files(_):
    inputs = [[{**group(), **yaml.safe_load(line)}] for line in lines(GROUPS)] + [[group(), group()]]
    inputs += [[group({**ALERT, **yaml.safe_load(line)})] for line in lines(RULES)]
    for source in [text({"groups": groups}) for groups in inputs] + ["groups: [{name: a}]\n---\ngroups: [{name: b}]", "kilns: 1"]:
        result = run("vmalert", "-dryRun", "-rule=rules.yaml", "-loggerFormat=json", files={"rules.yaml": source})
        message = json.loads(result.stderr.splitlines()[-1])["msg"] if result.returncode else ""
        yield {"file": "rules.yaml", "text": source, "validate_templates": True, "validate_expressions": True,
               "verdict": "bad" if message else "good", "error": message.partition('"rules.yaml": ')[2].strip()}


@topic("vm-rule-id", "vmalert")
def ids(_):
    rules = [
        {kind: "kiln", "expr": "heat", "labels": labels} for kind in ("alert", "record") for labels in ({}, {"z": "é", "a": ""})
    ]
    keys = [{"interval": "1m"}, {"interval": "90s", "type": "graphite"}, {"interval": "1h", "eval_offset": "5m"}]
    groups = [group(*rules, name=f"g{i}", **more) for i, more in enumerate(keys)]
    with vmalert(groups, [NOTIFY, *WRITE]) as (server, _):
        listed = server.get("/api/v1/rules")["data"]["groups"]
    yield from ({"rule": rule, "rule_id": got["id"]} for rule, got in zip(rules, listed[0]["rules"]))
    yield from ({"group": {**more, **only(got, "name", "file")}, "group_id": got["id"]} for more, got in zip(keys, listed))


@topic("vm-misc", "vmalert")
def group_changes(_):
    for change in {}, {"limit": 1}, {"headers": ["A: b"]}, {"params": {"a": ["b"]}}, {"rules": [{**ALERT, "for": "1m"}]}:
        with vmalert([group()], [NOTIFY, "-configCheckInterval=100ms"]) as (server, _):
            evaluated(server)
            write_files(server.folder, {"next": yaml.safe_dump({"groups": [{**group(), **change}]})})
            (server.folder / "next").replace(server.folder / "rules.yaml")
            try:
                is_equal = not wait_for(lambda: "re-started" in server.log(), 3)
            except TimeoutError:
                is_equal = True
        yield {"test": "GroupChecksum", "a": text(group()), "b": yaml.safe_dump({**group(), **change}), "equal": is_equal}
    given = group(params={"z": ["a b", "c&d"], "a": ["é"]})
    with vmalert([given]) as (server, _):
        yield {
            "test": "GroupParams",
            "group": text(given),
            "query": urlencode([tuple(p.split("=")) for p in evaluated(server)[0]["params"]]),
        }


@topic("vm-web", "vmalert")
def web(_):
    groups = [
        group({**ALERT, "labels": {"hall": "north"}, "annotations": {"why": "hot"}}, interval="1h", concurrency=2),
        group({"alert": "Wobble", "expr": "tilt", "for": "1h", "keep_firing_for": "5m"}, name="wheels", params={"a": ["b"]}),
    ]
    queries = """type=alert type=record type=odd rule_group[]=kilns rule_group[]=kiln file[]=rules.yaml file[]=other
        rule_name[]=Wobble
        rule_name[]=Wobble&rule_group[]=kilns exclude_alerts=true state=firing state=pending state=inactive state=firing,pending
        filter=pending state=odd search=WOB search=kilns search=nothing datasource_type=graphite datasource_type=prometheus
        datasource_type=odd group_limit=1 group_limit=1&page_num=2 group_limit=1&page_num=3 page_num=1 group_limit=0
        match[]={hall="north"} match[]={hall!~"n.*"} match[]={ match[]={a="b"}&match[]={hall=~".+"}""".split()
    brief = "status data groups rules alerts name page total_pages total_groups total_rules".split()
    full = (
        brief + "id group_id rule_id state value labels annotations expression query duration keep_firing_for type file".split()
    )
    full += "interval concurrency params datasourceType".split()
    with vmalert(groups) as (server, _):
        alert = evaluated(server)[0]["rules"][0]["alerts"][0]
        paths = [(f"{what}?{quote(query, '=&')}", brief) for what in ("rules", "alerts") for query in queries]
        paths += [(path, full) for path in ["rules", "alerts", "alert", "group?group_id=1", "rule?group_id={group_id}&rule_id=1",
                                            "group?group_id={group_id}", "rule?group_id={group_id}&rule_id={rule_id}",
                                            "alert?group_id={group_id}&alert_id={id}"]]
        cases = []
        for path, keys in paths:
            path = "/api/v1/" + path.format(**alert)
            status, got = server.ask("GET", path)
            subset = {"json_subset": pruned(got, keys)} if status == 200 else {}
            cases.append({"setup": [text({"groups": [g]}) for g in groups], "path": path, "status": status, **subset})
    return cases


def pruned(value, keys):
    if isinstance(value, dict):
        return {k: v if k in ("labels", "annotations") else pruned(v, keys) for k, v in only(value, *keys).items()}
    return [pruned(item, keys) for item in value] if isinstance(value, list) else value


@topic("vm-flags", "vmalert")
def flags(_):
    for test, flag, values in [
        (
            "ArrayString",
            "notifier.tlsServerName",
            ["a,b", "a,,", '"a,b",c', "'a,b'", "{a,b},[c,d],(e,f)", r'"a\"b"', '"open,b', " a"],
        ),
        ("ArrayBool", "notifier.tlsInsecureSkipVerify", ["true,0,T", "true,,true", "yes"]),
        ("ArrayDuration", "notifier.sendTimeout", ["90s,1.5h", "1d", "7"]),
        ("Bytes", "memory.allowedBytes", ["300MB", "0.5GiB", "70000kb", "90000KiB", "123456789", "1GB", "3XB", "MB"]),
    ]:
        for value in values:
            case = {"test": test, "value" if test == "Bytes" else "s": value}
            try:
                with vmalert([group()], [NOTIFY, f"-{flag}={value}"]) as (server, _):
                    printed = json.loads(re.search(f"-{flag}=(.*)", server.get("/flags"))[1])
                    yield {**case, "expectedResult": server.metric("vm_allowed_memory_bytes") if test == "Bytes" else printed}
            except Exited:
                yield {**case, "error": True}


@topic("vm-net", "vmalert")
def tls_flags(_):
    def handshake(flag, value):
        """The oldest of TLS 1.2 and 1.3 that the server accepts, with the id of the suite. None if it does not start."""
        try:
            with vmalert([group()], [NOTIFY, "-tls", "-tlsCertFile=pem", "-tlsKeyFile=pem", f"-{flag}={value}"], files=files) as (
                server,
                _,
            ):
                for version, name in (ssl.TLSVersion.TLSv1_2, "tls.VersionTLS12"), (ssl.TLSVersion.TLSv1_3, "tls.VersionTLS13"):
                    context = ssl.create_default_context(cadata=files["pem"])
                    context.maximum_version = version
                    with contextlib.suppress(ssl.SSLError), socket.create_connection(server.address.split(":")) as plain:
                        with context.wrap_socket(plain, server_hostname="mock") as tls:
                            return name, [c["id"] & 0xffff for c in context.get_ciphers() if c["name"] == tls.cipher()[0]]
        except Exited:
            return None

    files = {"pem": certificate()}
    for version in "TLS12", "tls13", "TLS14", "SSL3", "1.2":
        got = handshake("tlsMinVersion", version)
        yield {"test": "ParseTLSVersionSuccess", "s": version, **({"want": got[0]} if got else {"error": True})}
    for suite in "tls_ecdhe_ecdsa_with_aes_256_gcm_sha384", "0xcca9", "49195", "TLS_KILN", "TLS_RSA_WITH_RC4_128_SHA", "0x0005":
        got = handshake("tlsCipherSuites", suite)
        yield {
            "test": "CipherSuitesFromNamesSucces",
            "cipherSuites": [suite],
            **({"expectedSuites": got[1]} if got else {"error": True}),
        }


TESTED = {"groups": [group({"record": "kiln:heat", "expr": "heat * 2"}, name="sums"),
                     group({**ALERT, "expr": "kiln:heat > 5", "for": "2m", "annotations": {"at": "{{ $value }}"}})]}
TEST = {
    "rule_files": ["rules.yaml"],
    "evaluation_interval": "1m",
    "group_eval_order": ["sums", "kilns"],
    "tests": [
        {
            "interval": "1m",
            "input_series": [{"series": 'heat{kiln="k"}', "values": "1+1x6 stale"}],
            "metricsql_expr_test": [
                {"expr": "kiln:heat", "eval_time": "3m", "exp_samples": [{"labels": 'kiln:heat{kiln="k"}', "value": 8}]}
            ],
            "alert_rule_test": [
                {"eval_time": at, "groupname": "kilns", "alertname": "KilnHot", "exp_alerts": alerts}
                for at, alerts in [
                    ("180s", []),
                    ("4m", [{"exp_labels": {"kiln": "k"}, "exp_annotations": {"at": "10"}}]),
                    ("8m", []),
                ]
            ],
        }
    ],
}


@topic("vm-unittest", "vmalert-tool")
def unit_tests(_):
    (CASES / "vm-unittest").mkdir(exist_ok=True)
    for name, change, labels in [
        ("as-written", {}, []),
        ("as-written", {}, ["hall=north"]),
        ("value", {": 8": ": 9"}, []),
        ("annotation", {'"10"': '"12"'}, []),
        ("label", {'"kiln": "k"': '"kiln": "x"'}, []),
        ("unexpected", {"180s": "300s"}, []),
        ("between", {'"4m"': '"4m30s"'}, []),
        ("order", {'"sums", "kilns"': '"kilns", "sums"'}, []),
        ("no-group", {'"groupname": "kilns", ': ""}, []),
    ]:
        files = {"rules.yaml": text(TESTED) + "\n", f"{name}.yaml": text(replaced(TEST, change)) + "\n"}
        write_files(CASES / "vm-unittest", files)
        result = run(
            "vmalert-tool", "unittest", f"--files={name}.yaml", *(f"--external.label={label}" for label in labels), files=files
        )
        yield {"dir": "vm-unittest", "files": [f"{name}.yaml"], "external_labels": labels, "pass": result.returncode == 0}


@topic("vm-input-series", "vmalert-tool")
def input_series(_):
    """A test that expects nothing at each minute fails, and prints the value that is there."""
    for values in "3 _ -2.5", "7x2", "2+3x3", "9-4x2 _x2 1", "-3-0.5x2", "1e2 4", "warm", "2+x3", "2x":
        checks = [{"expr": "last_over_time(heat[30s])", "eval_time": f"{i}m"} for i in range(8)]
        test = {"interval": "1m", "input_series": [{"series": "heat", "values": values}], "metricsql_expr_test": checks}
        result = run("vmalert-tool", "unittest", "--files=t", files={"rules.yaml": TESTED, "t": {**TEST, "tests": [test]}})
        got = {int(at): float(value) for at, value in re.findall(r"time: (\d+).*\n.*\n\s*got: .* ([-+.E\d]+)", result.stdout)}
        out = [{"value": got[i]} if i in got else {"omitted": True} for i in range(max(got, default=-1) + 1)]
        yield {"kind": "values", "in": values, **({"out": out} if out else {"error": True})}
