# SPDX-License-Identifier: Apache-2.0
"""vmalert's rows. Work is counted at the stub, which is datasource, notifier and remote storage."""

import contextlib
import os
import signal
import ssl
import statistics
import subprocess
import time

import cgroup
import harness
from datasource import Datasource, vector
from harness import wait_for
from loads_alertmanager import expect
from measuring import Stub, Trial, cpu_seconds, load, memory_mb, peak_mb
from slow_notifier import SlowNotifier

FEW_RULES, MANY_RULES, MANY_SERIES = 1_000, 10_000, 100_000
WINDOW_SECONDS = 3
TENANTS = 100
SCRAPES = 5
HTTPS_RULES = 300  # that upstream can keep up with
EXPLOSION_SERIES, EXPLOSION_LIMIT_MIB, EXPLOSION_SECONDS = 1_000_000, 128, 20

RULE = """\
  - alert: HighRate@N
    expr: rate(requests{rule="@N"}[5m]) > @THRESHOLD
    labels: {severity: page}
    annotations:
      summary: '{{ $labels.instance }} of {{ $labels.job }} has {{ $value | humanize }}'
      description: 'job {{ $labels.job }} on {{ $labels.instance }}'
"""


def rules(count: int, interval: str, per_group: int = 100, threshold: int = 10) -> str:
    """A file of alerting rules, each with an expression of its own and two templated annotations."""
    parts = ["groups:\n"]
    for n in range(count):
        if n % per_group == 0:
            parts.append(f"- name: group{n // per_group}\n  interval: {interval}\n  rules:\n")
        parts.append(RULE.replace("@N", str(n)).replace("@THRESHOLD", str(threshold)))
    return "".join(parts)


def vmalert(t: Trial, rule_file: str, stub: Stub, writes: bool = False) -> harness.Vmalert:
    flags = ["-loggerLevel=ERROR"]
    if writes:
        flags += [f"-remoteWrite.url=http://{stub.address}", "-remoteWrite.tmpDataPath=queues"]
    return t.world.vmalert("vmalert", rule_file, stub.address, [stub.address], flags=flags, program=t.peer)


def wait_queries(v: harness.Vmalert, stub: Stub | Datasource, total: int) -> None:
    wait_for("evaluations", lambda: stub.queries() >= total, seconds=120, every=0.01, alive=[v])


def evaluate(t: Trial, rule_count: int, series: int, interval: str) -> tuple[float, float]:
    """µs of CPU per evaluation, and MB, after a first round that makes the alerts; MB after a scrape."""
    stub = Stub(t.world, series)
    v = vmalert(t, rules(rule_count, interval), stub).start()
    wait_queries(v, stub, rule_count)
    queries, cpu = stub.queries(), cpu_seconds(v)
    time.sleep(WINDOW_SECONDS)
    cpu = (cpu_seconds(v) - cpu) / (stub.queries() - queries) * 1e6
    v.get("/metrics")
    figures = cpu, memory_mb(v)
    t.add_turns(v.address)
    v.kill()
    return figures


@load("vmalert/evaluation")
def evaluation(t: Trial) -> None:
    t.add("CPU per evaluation without series", "µs", evaluate(t, FEW_RULES, 0, "1s")[0], ratio_most=0.5)
    cpu, memory = evaluate(t, FEW_RULES, 10, "1s")
    t.add("CPU per evaluation with 10 series, sent", "µs", cpu, ratio_most=0.04)
    t.add("memory with these 10,000 alerts", "MB", memory)
    t.add_floor(f"http://{Stub(t.world, 10).address}/api/v1/query", 10 * FEW_RULES)


@load("vmalert/metrics")
def scrape(t: Trial) -> None:
    """The rules are evaluated so rarely that only the scrapes count. Upstream caches its response for a second."""
    v = vmalert(t, rules(FEW_RULES, "24h", per_group=10), Stub(t.world)).start()
    wait_for("the rules' metrics", lambda: b'"HighRate999"' in v.get("/metrics").body, alive=[v])
    costs = []
    for _ in range(SCRAPES):
        time.sleep(1.1)
        before = cpu_seconds(v)
        body = v.get("/metrics", headers={"Accept-Encoding": "gzip"}).body
        costs.append(cpu_seconds(v) - before)
    t.add("CPU for a scrape with gzip, 1,000 rules", "ms", statistics.median(costs) * 1e3, ratio_most=0.5)
    t.add("its size", "KB", len(body) / 1e3, ratio_most=1.2)


def instances(count: int) -> bytes:
    return vector(f'{{"__name__":"requests","instance":"10.0.0.{i}:9100","job":"api"}}' for i in range(count))


def server_tls(world: harness.World) -> tuple[ssl.SSLContext, str]:
    """For a server on 127.0.0.1, and a file with the system's CAs and its certificate."""
    certificate, key = os.path.join(world.folder, "server.pem"), os.path.join(world.folder, "server.key")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=datasource", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key,
                    "-out", certificate], check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    with open(ssl.get_default_verify_paths().cafile, encoding="utf-8") as system, open(certificate, encoding="ascii") as own:
        return context, world.write("authorities.pem", system.read() + own.read())


@load("vmalert/https")
def evaluation_over_https(t: Trial) -> None:
    context, authorities = server_tls(t.world)
    body = instances(10)
    with Datasource(lambda _: body, context).running() as source:
        v = vmalert(t, rules(HTTPS_RULES, "1s"), Stub(t.world))
        v.argv += [f"-datasource.url=https://{source.address}", f"-datasource.tlsCAFile={authorities}"]
        wait_queries(v.start(), source, 2 * HTTPS_RULES)
        queries, cpu = source.queries(), cpu_seconds(v)
        time.sleep(10)
        cpu = (cpu_seconds(v) - cpu) / (source.queries() - queries)
        expect("failed evaluations", v.metric("vmalert_execution_errors_total"), 0)
        t.add("CPU per evaluation over HTTPS with gzip, 10 series, sent", "µs", cpu * 1e6, ratio_most=0.1)
        t.add_turns(v.address)
        v.kill()


def explode(t: Trial, title: str, flags: list[str], wide_rules: list[str]) -> None:
    """Each wide rule has 10 series, then a million, then 10 again, beside 100 rules in groups of their own."""
    few = instances(10)
    many = vector(f'{{"job":"api","namespace":"shop","pod":"api-{i % 20}","path":"/orders/{i}"}}'
                  for i in range(EXPLOSION_SERIES))
    bodies = {"wide": few}
    groups = "".join(f"- {{name: wide{i}, interval: 2s, rules: [{rule}]}}\n" for i, rule in enumerate(wide_rules))
    stub = Stub(t.world)
    with Datasource(lambda params: bodies.get(params["query"], few)).running() as source, contextlib.ExitStack() as stack:
        v = vmalert(t, rules(100, "1s", per_group=10) + groups, stub, writes=True)
        v.argv += [f"-datasource.url=http://{source.address}", "-storageDataPath=state", *flags]
        try:
            stack.enter_context(cgroup.limited(v, EXPLOSION_LIMIT_MIB))
        except cgroup.Unavailable as why:
            print(f"  no cgroup, so only the budget limits the process: {why}")
            v.argv = ["env", f"GOMEMLIMIT={EXPLOSION_LIMIT_MIB}MiB", *v.argv]
        v.start()
        wait_for("all alerts", lambda: v.metric("vmalert_alerts_firing", group="wide0") == 10, alive=[v])
        bodies["wide"] = many
        time.sleep(EXPLOSION_SECONDS)
        v.check_alive()
        expect("failing rules", len(failing_rules(v)), len(wide_rules))
        expect("alerts that the wide rule keeps", v.metric("vmalert_alerts_firing", group="wide0"), 10)
        bodies["wide"] = few
        wait_for("the wide rules to recover", lambda: not failing_rules(v), alive=[v])
        lost = sum(v.metric(name, group=f"group{i}") for i in range(10)
                   for name in ("vmalert_iteration_missed_total", "vmalert_alerting_rules_errors_total"))
        t.add(f"{title}: missed or failed evaluations of the other rules", "count", lost, most=0)
        t.add(f"{title}: peak memory", "MB", peak_mb(v), most=EXPLOSION_LIMIT_MIB)


def failing_rules(v: harness.Vmalert) -> list[str]:
    groups = v.get("/api/v1/rules?exclude_alerts=true").json()["data"]["groups"]
    return [rule["name"] for group in groups for rule in group["rules"] if rule["lastError"]]


@load("vmalert/explosion", has_peer=False, is_long=True)
def explosion(t: Trial) -> None:
    alerting = "{alert: Wide, expr: wide, annotations: {summary: '{{ $labels.path }}'}}"
    recording = "{record: wide:sum, expr: wide}"
    explode(t, "a rule with 1,000,000 series under 128 MiB", [], [alerting])
    explode(t, "the same with -rule.resultsLimit=1000", ["-rule.resultsLimit=1000"], [alerting])
    explode(t, "four such rules, two of them recording", [], [alerting, recording] * 2)


@load("vmalert/rules")
def many_rules(t: Trial) -> None:
    t.add("memory with 10,000 templated rules", "MB", evaluate(t, MANY_RULES, 0, "2s")[1], most=40)


@load("vmalert/growth", has_peer=False)
def growth(t: Trial) -> None:
    few, _ = evaluate(t, FEW_RULES, 1, "1s")
    many, memory = evaluate(t, MANY_RULES, 1, "3s")
    t.add("CPU per evaluation, 10,000 rules against 1,000", "×", many / few, most=1.5)
    t.add("memory with 10,000 templated rules that all fire", "MB", memory)


def evaluate_large(t: Trial, writes: bool) -> tuple[float, float]:
    """µs of CPU per series after the evaluation that makes the alerts, and the most MB ever."""
    rounds = 1 if t.peer else 3
    stub = Stub(t.world, MANY_SERIES)
    v = vmalert(t, rules(1, "2s"), stub, writes).start()
    wait_queries(v, stub, 2)
    cpu = cpu_seconds(v)
    wait_queries(v, stub, 2 + rounds)
    figures = (cpu_seconds(v) - cpu) / (rounds * MANY_SERIES) * 1e6, peak_mb(v)
    if v.metric("vmalert_remotewrite_dropped_rows_total") > 0:
        raise harness.Failure("samples were dropped")
    t.add_turns(v.address)
    return figures


@load("vmalert/large")
def large(t: Trial) -> None:
    cpu, peak = evaluate_large(t, writes=False)
    t.add("one rule with 100,000 series, sent: CPU per series", "µs", cpu, most=3)
    t.add("peak memory", "MB", peak, most=150)


@load("vmalert/written", has_peer=False)
def large_and_written(t: Trial) -> None:
    cpu, peak = evaluate_large(t, writes=True)
    t.add("the same, with a remote write queue on disk: CPU per series", "µs", cpu)
    t.add("peak memory", "MB", peak)


@load("vmalert/groups", has_peer=False)
def many_groups(t: Trial) -> None:
    """A group for each rule: a round, a reload that changes them all, and another round."""
    stub = Stub(t.world, 1)
    v = vmalert(t, rules(MANY_RULES, "6s", per_group=1), stub, writes=True).start()
    wait_queries(v, stub, MANY_RULES)
    t.world.write(os.path.basename(v.rules_path), rules(MANY_RULES, "6s", per_group=1, threshold=20))
    v.popen.send_signal(signal.SIGHUP)
    wait_queries(v, stub, stub.queries() + MANY_RULES)
    v.get("/metrics")
    t.add_turns(v.address)


@load("vmalert/tenants", has_peer=False, is_long=True)
def many_tenants(t: Trial) -> None:
    """Six rounds: an alert that is not resent expires after four."""
    groups = "".join(f"- name: group{n}\n  interval: 10s\n  notifier_headers: ['X-Scope-OrgID: t{n % TENANTS}']\n"
                     f"  rules:\n{RULE.replace('@N', str(n)).replace('@THRESHOLD', '10')}" for n in range(MANY_RULES))
    stub = Stub(t.world, 1)
    with SlowNotifier(0.05).running() as notifier:
        v = t.world.vmalert("vmalert", "groups:\n" + groups, stub.address, [notifier.address],
                            flags=["-loggerLevel=ERROR"]).start()
        wait_queries(v, stub, 6 * MANY_RULES)
        t.add("alerts of 10,000 groups with 100 tenant headers that expire or never arrive", "count",
              notifier.expired() + MANY_RULES - len(notifier.ends), most=0)
        t.add_turns(v.address)
        v.kill()


@load("vmalert/idle")
def idle(t: Trial) -> None:
    t.add_idle(vmalert(t, rules(1, "1h"), Stub(t.world)))
