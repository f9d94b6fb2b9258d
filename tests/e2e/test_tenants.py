# SPDX-License-Identifier: Apache-2.0
"""-clusterMode, against a mock. VM_CLUSTER_BIN=<directory with vmselect, vminsert and vmstorage>: also against those."""

import datetime
import json
import os
import signal
import time
import unittest
import urllib.parse

import json_server
from harness import Process, World, free_port, request, rfc3339, wait_for
from protobuf import dig

CLUSTER_BIN = os.environ.get("VM_CLUSTER_BIN", "")
TENANT_LABELS = ("vm_account_id", "vm_project_id")
RULES = [{"record": "load:max", "expr": "max(load)"},
         {"alert": "High", "expr": "load > 0",
          "annotations": {"text": '{{ $labels.vm_account_id }} {{ query "load" | first | value }}'}},
         {"alert": "Slow", "expr": "load > 0", "for": "1h"}]
FLAGS = ["-clusterMode", "-rule.evalDelay=0s", "-remoteWrite.flushInterval=100ms", "-remoteWrite.retryMinInterval=50ms"]


def group(tenant=None, rules=RULES, **more):
    return {"name": "g", "interval": "1s", "rules": rules, **({"tenant": tenant} if tenant else {}), **more}


def tenant_of(labels):
    return ":".join(labels[name] for name in TENANT_LABELS)


def unsnappy(data):
    out, at = bytearray(), next(i for i, byte in enumerate(data) if byte < 128) + 1
    while at < len(data):
        kind, length = data[at] & 3, data[at] >> 2
        extra = max(length - 59, 0) if kind == 0 else (1, 2, 4)[kind - 1]
        number, at = int.from_bytes(data[at + 1:at + 1 + extra], "little"), at + 1 + extra
        if kind == 0:
            length = (number if extra else length) + 1
            out, at = out + data[at:at + length], at + length
            continue
        offset, length = (number | length >> 3 << 8, (length & 7) + 4) if kind == 1 else (number, length + 1)
        for _ in range(length):
            out.append(out[-offset])
    return bytes(out)


class Mock:
    """vmselect, vminsert, VictoriaLogs and a notifier. Every query has the tenant's account ID as its value."""

    def __init__(self, test):
        self.queries, self.series, self.alerts = [], [], []
        self.active_at = int(time.time()) - 600
        self.address = json_server.serve(test, self.respond)

    def respond(self, url, headers, body):
        if url.path == "/api/v2/alerts":
            self.alerts += json.loads(body)
            return 200, {}
        if url.path == "/insert/multitenant/prometheus/api/v1/write":
            if headers["Content-Encoding"] != "snappy":
                return 415, {}
            self.series += [{dig(label, 1)[0].decode(): dig(label, 2)[0].decode() for label in dig(series, 1)}
                            for series in dig(unsnappy(body), 1)]
            return 200, {}
        args = dict(urllib.parse.parse_qsl(url.query))
        self.queries.append((url.path, args.get("query"), headers["AccountID"], headers["ProjectID"]))
        return 200, self.result(url.path, args)

    def result(self, path, args):
        if path.endswith("/render"):
            return [{"target": "t", "tags": {}, "datapoints": [[1, time.time()]]}]
        labels, value = {"host": "a"}, path.split("/")[2].partition(":")[0].replace("logsql", "1")
        if "ALERTS_FOR_STATE" in args["query"]:
            labels, value = {**labels, "alertname": "Slow", "alertgroup": "g"}, str(self.active_at + int(value))
        if path.endswith("_range"):
            start = datetime.datetime.fromisoformat(args["start"]).timestamp()
            data = {"resultType": "matrix", "result": [{"metric": labels, "values": [[start, value]]}]}
        else:
            data = {"resultType": "vector", "result": [{"metric": labels, "value": [time.time(), value]}]}
        return {"status": "success", "data": data}

    def written(self, name):
        return {tenant_of(labels) for labels in self.series if labels["__name__"] == name}


class Case(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.mock = Mock(self)
        self.world = self.enterContext(World())
        self.addCleanup(self.world.stop_all)
        self.select = self.insert = self.mock.address

    def write_groups(self, *groups):
        """Each in a file of its own, so that they can have one name."""
        for i, one in enumerate(groups):
            self.world.write(f"tenant-{i}.yml", json.dumps({"groups": [one] if one else []}))

    def vmalert(self, *flags, name="vmalert"):
        return self.world.vmalert(name, "groups: []", self.select, [self.mock.address],
                                  ["-rule=tenant-*.yml", f"-remoteWrite.url=http://{self.insert}", *FLAGS, *flags])

    def replay(self, *flags):
        code, log = self.world.run("replay", self.vmalert(
            f"-replay.timeFrom={rfc3339(-600)}", f"-replay.timeTo={rfc3339(-300)}", "-replay.rulesDelay=0", *flags).argv)
        self.assertEqual(code, 0, log)

    def active_since(self, v, name="Slow", query=""):
        return {tenant_of(a["labels"]): datetime.datetime.fromisoformat(a["activeAt"]).timestamp()
                for a in v.get("/api/v1/alerts" + query).json()["data"]["alerts"] if a["name"] == name}

    def notified(self):
        return {tenant_of(a["labels"]): a["annotations"]["text"] for a in self.mock.alerts if a["labels"]["alertname"] == "High"}


class WithMock(Case):
    def test_equal_rules_of_tenants_stay_apart(self):
        self.write_groups(group(1), group("02:3"), group())
        v = self.vmalert("-defaultTenant.prometheus=4:0", f"-remoteRead.url=http://{self.select}",
                         "-datasource.appendTypePrefix").start()
        restored = {tenant: self.mock.active_at + int(tenant[0]) for tenant in ("1:0", "2:3", "4:0")}
        wait_for("the restored alerts", lambda: self.active_since(v) == restored)
        wait_for("the notifications", lambda: self.notified() == {"1:0": "1 1", "2:3": "2 2", "4:0": "4 4"})
        for name in ("load:max", "ALERTS", "ALERTS_FOR_STATE"):
            wait_for(name, lambda: self.mock.written(name) == set(restored))
        self.assertEqual({path for path, *_ in self.mock.queries},
                         {f"/select/{tenant}/prometheus/api/v1/query" for tenant in ("1", "2:3", "4")})
        self.assertEqual([query for _, query, *_ in self.mock.queries if "vm_" in query], [])
        self.assertEqual({name for labels in self.mock.series for name in labels},
                         {"__name__", "alertname", "alertgroup", "alertstate", "host", *TENANT_LABELS})
        groups = v.get("/api/v1/rules").json()["data"]["groups"]
        self.assertEqual([g["tenant"] for g in groups], ["1", "2:3", "4"])
        rule = v.get(f"/api/v1/rule?group_id={groups[1]['id']}&rule_id={groups[1]['rules'][0]['id']}").json()
        self.assertIn("/select/2:3/prometheus/api/v1/query?", rule["updates"][0]["curl"])

    def test_graphite_and_logs(self):
        logs = [{"record": "lines", "expr": "* | stats count() n"}]
        self.write_groups(group(None, [{"record": "points", "expr": "a.b"}], type="graphite"), group("5:6", logs, type="vlogs"),
                          group("7", logs, type="vlogs", headers=["AccountID: 70"]))
        self.vmalert("-defaultTenant.graphite=8").start()
        wait_for("the results", lambda: (self.mock.written("points"), self.mock.written("lines")) == ({"8:0"}, {"5:6", "7:0"}))
        self.assertEqual({(path, account, project) for path, _, account, project in self.mock.queries},
                         {("/select/8/graphite/render", None, None), ("/select/logsql/stats_query", "5", "6"),
                          ("/select/logsql/stats_query", "70", None)})

    def test_alerts_stay_with_their_tenant_across_restarts_and_reloads(self):
        self.write_groups(group("1"), None)
        v = self.vmalert("-storageDataPath=state").start()
        first = wait_for("an alert", lambda: self.active_since(v, "High"))["1:0"]
        v.stop()
        self.write_groups(group("2"), group("1"))  # the other tenant takes its file
        wait_for("a later second", lambda: time.time() > first + 2)
        v.start()
        both = wait_for("both alerts", lambda: (since := self.active_since(v, "High")).keys() == {"1:0", "2:0"} and since)
        self.assertEqual(both["1:0"], first)
        self.assertGreater(both["2:0"], first)
        self.write_groups(group("1"), group("2"))
        os.kill(v.pid, signal.SIGHUP)
        wait_for("the reload", lambda: "Rules reloaded successfully" in v.log())
        self.assertEqual(self.active_since(v, "High"), both)

    def test_shards_evaluate_every_tenant_once(self):
        tenants = [str(n) for n in range(1, 9)]
        self.write_groups(*map(group, tenants))
        members = [self.vmalert("-cluster.membersCount=2", f"-cluster.memberNum={n}", name=f"member-{n}") for n in range(2)]
        for member in members:
            member.argv += [f"-cluster.peer={other.address}" for other in members]
            member.start()

        def shares():
            return [[g["tenant"] for g in member.get("/api/v1/rules").json()["data"]["groups"]] for member in members]
        wait_for("each group at one member", lambda: all(now := shares()) and sorted(sum(now, [])) == tenants)
        wait_for("all alerts", lambda: len(self.active_since(members[0], query="?cluster=1")) == len(tenants))

    def test_replay(self):
        self.write_groups(group("1"), group("2:3", [{"record": "load:max", "expr": "* | stats count() n"}], type="vlogs"))
        self.replay()
        self.assertEqual(self.mock.written("load:max"), {"1:0", "2:3"})
        self.assertEqual({(path, account) for path, _, account, _ in self.mock.queries},
                         {("/select/1/prometheus/api/v1/query_range", None), ("/select/logsql/stats_query_range", "2")})

    def test_what_is_rejected(self):
        for one, flags, text in [
                (group("1"), ["-clusterMode=false"], 'tenant "1" needs -clusterMode'),
                (group(), [], "set `tenant` in the group, or -defaultTenant.prometheus"),
                (group("1:2:3"), [], 'invalid tenant "1:2:3"'),
                (group("1", [{**RULES[0], "labels": {"vm_account_id": "2"}}]), [], 'label vm_account_id is "2"'),
                (group("1"), ["-defaultTenant.graphite=x"], '-defaultTenant.graphite: invalid tenant "x"'),
                (group("1"), ["-remoteRead.disablePathAppend"], "cannot be used with -clusterMode"),
                (group("1"), [f"-remoteRead.url=http://{self.select}/select/0/prometheus"], "must end before /select/0"),
                (group("1"), [f"-remoteWrite.url=http://{self.insert}/insert/0/prometheus"], "must end before /insert/0")]:
            with self.subTest(text):
                self.write_groups(one)
                code, log = self.world.run(f"rejected-{free_port()}", self.vmalert(*flags).argv)
                self.assertNotEqual(code, 0)
                self.assertIn(text, log)

    def test_the_tool_accepts_any_tenant(self):
        self.write_groups(group("team-a", RULES[:1]))
        self.world.write("test.yml", "rule_files: [tenant-0.yml]\ntests: [{input_series: [{series: load, values: 1 1}]}]")
        for args in (["lint", "tenant-0.yml"], ["unittest", "--files=test.yml"]):
            code, log = self.world.run(args[0], [self.world.program("vmalert-tool"), *args])
            self.assertEqual(code, 0, log)


@unittest.skipUnless(CLUSTER_BIN, "VM_CLUSTER_BIN does not name the programs of a VictoriaMetrics cluster")
class WithCluster(Case):
    VALUES = {"1:0": 10, "2:3": 20}

    def setUp(self):
        super().setUp()
        self.storage, self.select, self.insert, for_insert, for_select = (f"127.0.0.1:{free_port()}" for _ in range(5))
        self.start("vmstorage", self.storage, f"-vminsertAddr={for_insert}", f"-vmselectAddr={for_select}")
        self.vminsert = self.start("vminsert", self.insert, f"-storageNode={for_insert}")
        self.start("vmselect", self.select, f"-storageNode={for_select}", "-search.latencyOffset=0s", "-search.disableCache")
        now = int(time.time())
        for tenant, value in self.VALUES.items():
            lines = "".join(f'load{{host="a"}} {value} {t * 1000}\n' for t in range(now - 900, now + 300, 10))
            wait_for("the import", lambda: request(
                "POST", self.insert, f"/insert/{tenant}/prometheus/api/v1/import/prometheus", lines).status == 204)
        wait_for("the samples", lambda: self.stored("load").keys() == self.VALUES.keys())
        self.write_groups(*map(group, self.VALUES))

    def start(self, name, address, *flags):
        process = Process(self.world, name, [os.path.join(CLUSTER_BIN, name), f"-httpListenAddr={address}", *flags],
                          ours=False).start()
        wait_for(name, lambda: request("GET", address, "/health").status == 200, alive=[process])
        return process

    def stored(self, selector):
        """{tenant: the values of its series}"""
        request("GET", self.storage, "/internal/force_flush")
        path = "/select/multitenant/prometheus/api/v1/export?" + urllib.parse.urlencode({"match[]": selector})
        found = {}
        for tenant in ("0:0", *self.VALUES):
            for series in map(json.loads, request("GET", self.select, path.replace("multitenant", tenant)).text.splitlines()):
                self.assertFalse(set(TENANT_LABELS) & set(series["metric"]))
                found.setdefault(tenant, set()).update(series["values"])
        return found

    def has_recorded(self):
        return self.stored("load:max") == {tenant: {value} for tenant, value in self.VALUES.items()}

    def test_queries_writes_and_restore(self):
        v = self.vmalert(f"-remoteRead.url=http://{self.select}").start()
        wait_for("the notifications", lambda: self.notified() == {"1:0": "1 10", "2:3": "2 20"})
        wait_for("the recorded series", self.has_recorded)
        wait_for("the alerts' states", lambda: len(self.stored('ALERTS_FOR_STATE{alertname="Slow"}')) == 2)
        before = {tenant: int(since) for tenant, since in self.active_since(v).items()}
        v.stop()
        wait_for("a later second", lambda: time.time() > max(before.values()) + 3)
        v.start()
        wait_for("the restored alerts", lambda: self.active_since(v) == before)

    def test_the_disk_queue_keeps_tenants(self):
        self.vminsert.stop()
        v = self.vmalert("-remoteWrite.tmpDataPath=queue").start()
        wait_for("evaluations", lambda: len(self.notified()) == 2)
        v.stop()
        self.vminsert.start()
        self.write_groups(None, None)
        v.start()
        wait_for("the queued series", self.has_recorded)

    def test_replay(self):
        self.replay()
        wait_for("the replayed series", self.has_recorded)

    def test_graphite(self):
        self.write_groups(*(group(tenant, [{"record": "load:max", "expr": "load"}], type="graphite") for tenant in self.VALUES))
        self.vmalert().start()
        wait_for("the recorded series", self.has_recorded)

    def test_lint_looks_at_the_tenant(self):
        rules = [{"record": "r", "expr": "load"}, {"record": "s", "expr": 'load{hots="a"}'}]
        self.write_groups(group("2:3", rules), group("9", rules[:1]))
        _, output = self.world.run("lint", [self.world.program("vmalert-tool"), "lint", "-format=json", "-clusterMode",
                                            f"-datasource.url=http://{self.select}", "tenant-*.yml"])
        self.assertEqual([(f["file"], f["message"]) for f in json.loads(output)["findings"]],
                         [("tenant-0.yml", 'no series of load had the label "hots" in the last week'),
                          ("tenant-1.yml", 'metric "load" had no series in the last week')])


if __name__ == "__main__":
    unittest.main()
