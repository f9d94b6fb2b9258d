# SPDX-License-Identifier: Apache-2.0
"""Jobs of vmalert and vmalert-tool that end by themselves: a replay, and a unit test of rules."""

import calendar
import functools
import json
import random
import sys
import time
import urllib.parse

import harness
import mock_http
from measuring import Trial, load
from sites import pod_labels

REPLAY_SERIES = 1000
TEST_RULES, TEST_PODS, TEST_HOURS = 10, 5, 48

# A direct child would inherit the peak memory of this process, so a small one starts the job.
STARTER = """\
import os, sys
_, status, usage = os.wait4(os.posix_spawnp(sys.argv[1], sys.argv[1:], os.environ), 0)
print(f"\\n{usage.ru_utime + usage.ru_stime} {usage.ru_maxrss / 1024}")
sys.exit(status != 0)
"""


def run_job(t: Trial, *argv: str) -> tuple[float, float]:
    """Returns its CPU seconds and its peak memory in MB."""
    status, output = t.world.run("job", [sys.executable, "-S", "-c", STARTER, *argv], seconds=120)
    if status != 0:
        raise harness.Failure(output[-harness.LOG_TAIL_BYTES:])
    cpu, peak = map(float, output.split()[-2:])
    return cpu, peak


@functools.cache
def matrix(start: int, end: int) -> bytes:
    """Each value is the rate of a counter that has grown by up to 1,000 in five minutes."""
    draw = random.Random(start)
    rates = [str(i / 300) for i in range(1000)]
    result = [{"metric": pod_labels(i), "values": [[at, draw.choice(rates)] for at in range(start, end + 1, 60)]}
              for i in range(REPLAY_SERIES)]
    return json.dumps({"status": "success", "data": {"resultType": "matrix", "result": result}}, separators=(",", ":")).encode()


def replay(t: Trial, name: str, rule: dict) -> None:
    written = []

    class Storage(mock_http.Handler):
        def do_POST(self) -> None:
            body, url = self.read_body(), urllib.parse.urlsplit(self.path)
            if url.path.endswith("/write"):
                written.append(len(body))
                self.respond(204)
                return
            given = dict(urllib.parse.parse_qsl(url.query))
            self.respond(200, matrix(*(seconds_of(given[key]) for key in ("start", "end"))))

    rules = t.world.write("rules.yml", json.dumps({"groups": [{"name": "pods", "interval": "1m", "rules": [rule]}]}))
    with mock_http.Server(Storage) as storage:
        cpu, peak = run_job(t, t.peer or t.world.program("vmalert"), "-rule=" + rules, "-datasource.url=" + storage.url,
                            "-remoteWrite.url=" + storage.url, "-replay.disableProgressBar",
                            "-remoteWrite.maxQueueSize=3000000",  # Upstream fails for an alerting rule without it.
                            "-replay.timeFrom=2024-03-01T00:00:00Z", "-replay.timeTo=2024-03-03T00:00:00Z")
    t.add(f"CPU for {name}", "s", cpu, ratio_most=0.35)
    t.add(f"peak memory for {name}", "MB", peak, ratio_most=1)
    t.add(f"sent for {name}", "MB", sum(written) / 1e6, ratio_most=2)


def seconds_of(text: str) -> int:
    """Older versions of upstream send seconds instead of a date."""
    return int(text) if text.isdigit() else calendar.timegm(time.strptime(text, "%Y-%m-%dT%H:%M:%SZ"))


@load("vmalert/replay")
def replay_recording(t: Trial) -> None:
    """Two days of 1,000 series, with a sample each minute."""
    replay(t, "a recording rule", {"record": "pod:requests:rate5m", "expr": "rate(requests_total[5m])"})


@load("vmalert/replay-alerts", is_long=True, has_baseline=False)
def replay_alerting(t: Trial) -> None:
    replay(t, "an alerting rule", {"alert": "Busy", "expr": "rate(requests_total[5m]) >= 0", "for": "10m"})


def errors_rule(i: int) -> dict:
    def rate(code: str) -> str:
        return (f'sum by (namespace) (rate(requests_total{{namespace=~"team[0-9]+-(prod|stage)", code=~"{code}", '
                f'pod!~"canary{i}-.*-[a-f0-9]{{5}}"}}[5m]))')

    ratio = f'label_replace({rate("5..")} / {rate("[2-5]..")}, "team", "$1", "namespace", "(.+)-[a-z]+")'
    return {"alert": f"Errors{i}", "expr": ratio + " > 0.9", "for": "10m"}


@load("vmalert/unittest")
def unit_test(t: Trial) -> None:
    """Ten rules with regular expressions over 48 hours. The peer is promtool, since Debian has no vmalert-tool."""
    t.world.write("rules.yml", json.dumps({"groups": [{"name": "errors", "rules": list(map(errors_rule, range(TEST_RULES)))}]}))
    series = [{"series": "requests_total{%s}" % ",".join(f'{k}="{v}"' for k, v in (pod_labels(i) | {"code": code}).items()),
               "values": f"0+{step}x{TEST_HOURS * 60}"} for i in range(TEST_PODS) for code, step in (("200", 60), ("500", 6))]
    cases = [{"eval_time": f"{TEST_HOURS}h", "alertname": "Errors0", "exp_alerts": []}]
    count = {"expr": "count(rate(requests_total[5m]) > 0)", "eval_time": "1h",
             "exp_samples": [{"labels": "{}", "value": len(series)}]}
    test = t.world.write("test.yml", json.dumps({"rule_files": ["rules.yml"], "tests": [
        {"interval": "1m", "input_series": series, "alert_rule_test": cases, "promql_expr_test": [count]}]}))
    command = ["promtool", "test", "rules", test] if t.peer else [t.world.program("vmalert-tool"), "unittest", "--files=" + test]
    t.add("CPU for ten rules over 48 hours", "s", run_job(t, *command)[0], ratio_most=0.25)
