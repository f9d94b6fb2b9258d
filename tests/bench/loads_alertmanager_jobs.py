# SPDX-License-Identifier: Apache-2.0
"""Jobs that a large site runs now and then: checking and reloading a file, a very large group, expiring silences."""

import functools
import json
import os
import resource
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import harness
import sites
from harness import request, wait_for
from loads_alertmanager import alertmanager, expect, whole_cpu_of
from measuring import Trial, load, peak_mb

TEAMS = 10_000


def amtool_seconds(t: Trial, *arguments: str) -> float:
    """The CPU time of a command. Upstream's amtool lies beside its server."""
    program = os.path.join(os.path.dirname(t.peer), "amtool") if t.peer else t.world.program("amtool")
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    done = subprocess.run([program, *arguments], capture_output=True, text=True)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    if done.returncode != 0:
        raise harness.Failure(f"amtool failed: {done.stderr[-1000:]}")
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def three_integrations_config(teams: range) -> str:
    routes = "".join(f"    - receiver: team-{i}\n      matchers: ['team=\"{i}\"', 'severity=~\"critical|warning\"']\n"
                     for i in teams)
    receivers = "".join(f"""  - name: team-{i}
    slack_configs:
      - api_url: http://127.0.0.1:1/slack/{i}
        channel: '#team-{i}'
        send_resolved: true
    pagerduty_configs:
      - routing_key: key-of-team-{i}
    email_configs:
      - to: team-{i}@example.org
""" for i in teams)
    return f"""global:
  smtp_smarthost: 127.0.0.1:1
  smtp_from: alerts@example.org
  pagerduty_url: http://127.0.0.1:1/pagerduty
route:
  receiver: team-0
  group_by: [alertname]
  routes:
{routes}receivers:
{receivers}"""


@load("alertmanager/check-config")
def check_config(t: Trial) -> None:
    path = t.world.write("large.yml", three_integrations_config(range(TEAMS)))
    t.add("CPU for 10,000 receivers with three integrations each", "s", amtool_seconds(t, "check-config", path), ratio_most=0.4)


def longest_pause(am: harness.Alertmanager, work: functools.partial) -> float:
    """The longest time for which the server answers no request, during the work and just after it."""
    longest = 0.0
    with ThreadPoolExecutor(1) as pool:
        job, ended_at = pool.submit(work), None
        while ended_at is None or time.monotonic() < ended_at + 0.5:
            began = time.monotonic()
            am.get("/api/v2/alerts", timeout=60)
            longest = max(longest, time.monotonic() - began)
            ended_at = ended_at or (time.monotonic() if job.done() else None)
            time.sleep(0.005)
        expect("the status of the reload", job.result().status, 200)
    return longest


@load("alertmanager/reload")
def reload_config(t: Trial) -> None:
    am = alertmanager(t, three_integrations_config(range(TEAMS))).start()
    reload = functools.partial(request, "POST", am.address, "/-/reload", timeout=120)
    t.world.write("am.yml", three_integrations_config(range(TEAMS + 1)))
    t.add("CPU for 10,000 receivers with three integrations each", "s", whole_cpu_of([am], reload), ratio_most=0.3)
    t.world.write("am.yml", three_integrations_config(range(TEAMS + 2)))
    t.add("longest pause", "ms", longest_pause(am, reload) * 1e3, most=100)


@load("alertmanager/reload-certificates")
def reload_with_certificates(t: Trial) -> None:
    def receiver(name: str) -> dict[str, object]:
        files = {"cert_file": f"{t.world.folder}/{name}.crt", "key_file": f"{t.world.folder}/{name}.key"}
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
                        f"/CN={name}", "-out", files["cert_file"], "-keyout", files["key_file"]], check=True, capture_output=True)
        return {"name": name, "webhook_configs": [{"url": "https://127.0.0.1:1/", "http_config": {"tls_config": files}}]}

    receivers = [receiver(f"team-{i}") for i in range(300)]
    route = {"receiver": "team-0", "routes": [{"receiver": r["name"], "matchers": [f"team={r['name']}"]} for r in receivers]}
    am = alertmanager(t, json.dumps({"route": route, "receivers": receivers})).start()
    t.world.write("am.yml", json.dumps({"route": route | {"group_wait": "10s"}, "receivers": receivers}))
    cpu = whole_cpu_of([am], lambda: expect("the status of the reload", request("POST", am.address, "/-/reload").status, 200))
    t.add("CPU for a reload with 300 client certificates", "ms", cpu * 1e3, ratio_most=0.5)


@load("alertmanager/large-group")
def large_group(t: Trial) -> None:
    """The alerts are posted before the flush, so that only the message is measured."""
    sink = t.world.sink()
    sink.body = b'{"ok": true, "result": {"message_id": 1, "chat": {"id": 1}}}'
    telegram = {"api_url": sink.url("chat"), "bot_token": "1:a", "chat_id": 1}
    am = alertmanager(t, json.dumps({"route": {"receiver": "chat", "group_by": ["alertname"], "group_wait": "8s"},
                                     "receivers": [{"name": "chat", "telegram_configs": [telegram]}]})).start()
    for first in range(0, 5_000, 500):
        am.post_alerts([sites.pod_alert(number) for number in range(first, first + 500)])
    cpu = whole_cpu_of([am], lambda: wait_for("the message", lambda: sink.messages, alive=[am]))
    t.add("CPU for one Telegram message about 5,000 alerts", "s", cpu, ratio_most=0.15)
    t.add("peak memory", "MB", peak_mb(am), ratio_most=1)


@load("alertmanager/expire")
def expire_silences(t: Trial) -> None:
    am = alertmanager(t, sites.config()).start()
    sites.post_silences(am, 2_000)
    ids = [silence["id"] for silence in am.get("/api/v2/silences").json()]
    tool = []
    server = whole_cpu_of([am], lambda: tool.append(
        amtool_seconds(t, f"--alertmanager.url=http://{am.address}", "silence", "expire", *ids)))
    expect("active silences", am.metric("alertmanager_silences", state="active"), 0)
    t.add("CPU of amtool and the server for 2,000 silences", "s", tool[0] + server, ratio_most=0.5)
