#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The CPU time of `amtool config diff` and of the server, for 100,000 distinct alerts and 3,000 routes that all change.

    TOCSIN_BIN=build/opt/bin tests/bench/config_diff.py
"""
import json
import os
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "e2e"))
from harness import World, alert, free_port, wait_for  # noqa: E402

ALERTS, ROUTES, BATCH = 100_000, 3000, 1000
MATCHERS = {"equality": 'team="t{}"', "regular expressions": 'team=~"t{}(-.*)?"'}


def config(matcher: str, url: str, shift: int = 0) -> str:
    routes = [{"matchers": [matcher.format(i)], "receiver": f"r{(i + shift) % ROUTES}"} for i in range(ROUTES)]
    return json.dumps({"route": {"receiver": "r0", "group_wait": "10h", "routes": routes},
                       "receivers": [{"name": f"r{i}", "webhook_configs": [{"url": url}]} for i in range(ROUTES)]})


def measure(world: World, matcher: str, ends_in: float) -> str:
    url = f"http://127.0.0.1:{free_port()}/"
    am = world.alertmanager("am", config(matcher, url), cluster=False).start()
    for first in range(0, ALERTS, BATCH):
        am.post_alerts([alert(f"Alert{i % 200}", ends_in=ends_in, team=f"t{i % ROUTES}", instance=f"host-{i}.example:9100",
                              job="node", severity="page", cluster="eu-1", namespace=f"ns{i % 97}", service=f"s{i % 11}")
                        for i in range(first, first + BATCH)])
    wait_for("the history", lambda: am.get("/api/v2/history?limit=1").json()["status"]["queued"] == 0, seconds=300)
    server_before = am.cpu_seconds()
    with subprocess.Popen([world.program("amtool"), "--alertmanager.url=http://" + am.address, "-o", "json", "config", "diff",
                           world.write("new.yml", config(matcher, url, shift=1))], stdout=subprocess.PIPE) as amtool:
        assert json.load(amtool.stdout)["changed"] == ALERTS
        usage = os.wait4(amtool.pid, 0)[2]
    return (f"amtool {usage.ru_utime + usage.ru_stime:.1f} s and {usage.ru_maxrss // 1024} MiB, "
            f"server {am.cpu_seconds() - server_before:.1f} s")


if __name__ == "__main__":
    for state, seconds in (("resolved", -0.5), ("firing", 3600)):
        for name, text in MATCHERS.items():
            with World() as temporary:
                print(f"{state} alerts, {name}: {measure(temporary, text, seconds)}", flush=True)
