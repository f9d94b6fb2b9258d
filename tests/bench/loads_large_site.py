# SPDX-License-Identifier: Apache-2.0
"""What a large site does every day, at the usual size and at ten times that."""

import base64
import functools
import json
import os
import pathlib
import time

import sites
from datasource import Datasource, vector
from harness import request, turn_quantile, turns, wait_for
from loads_alertmanager import alertmanager, cluster_of_three, whole_cpu_of
from measuring import Stub, Trial, cpu_seconds, load, peak_mb

ANNOTATIONS = {
    "summary": "The disk of {{ $labels.instance }} fills up",
    "runbook_url": "https://runbooks.example.org/node/disk-fills-up",
    "description": "The file system on {{ $labels.instance }} has little space left, and will be full within four hours."}


def teams_config(teams: range, address: str) -> str:
    return json.dumps({
        "route": {"receiver": "team-0", "group_wait": "1h",
                  "routes": [{"receiver": f"team-{i}", "match": {"team": i}} for i in teams]},
        "receivers": [{"name": f"team-{i}", "webhook_configs": [{"url": f"http://{address}/{i}"}]} for i in teams]})


def state_bytes_per_minute(t: Trial, alerts: int) -> int:
    """One alert in a hundred is pending, and each second one alert replaces another."""
    def respond(params: dict[str, str]) -> bytes:
        instances = {"many": range(100), "one": [0], "changing": [int(time.time())]}[params["query"]]
        return vector(f'{{"instance":"host-{i}","job":"node"}}' for i in instances)

    def written() -> int:
        return int(pathlib.Path(f"/proc/{v.pid}/io").read_text().split()[3])

    groups = [{"name": f"g{i}", "interval": "30s", "rules": [{"alert": "Firing", "expr": "many", "annotations": ANNOTATIONS},
                                                             {"alert": "Pending", "expr": "one", "for": "1h"}]}
              for i in range(alerts // 100)]
    groups.append({"name": "changing", "interval": "1s", "rules": [{"alert": "Changing", "expr": "changing"}]})
    with Datasource(respond).running() as source:
        flags = [f"-storageDataPath=state{alerts}", "-notifier.blackhole"]
        v = t.world.vmalert(f"v{alerts}", json.dumps({"groups": groups}), source.address, [], flags).start()
        wait_for("the state", lambda: v.metric("tocsin_state_alerts") > alerts * 1.01, seconds=90, every=1, alive=[v])
        before = written()
        time.sleep(120)
        total = written() - before
        v.kill()
    return total // 2


@load("vmalert/state", has_peer=False, is_long=True)
def state_file(t: Trial) -> None:
    for alerts in 5_000, 50_000:
        t.add(f"written in a minute with {alerts:,} alerts", "MB", state_bytes_per_minute(t, alerts) / 1e6, most=alerts / 1000)


def roll_out(t: Trial, peers: list, config: str) -> None:
    for am in peers:
        t.world.write(am.name + ".yml", config)
        whole_cpu_of(peers, functools.partial(request, "POST", am.address, "/-/reload"))


@load("alertmanager/edit", is_long=True, has_baseline=False)
def added_receiver(t: Trial) -> None:
    """Each receiver has an alert. The peers reload one after the other."""
    address = Stub(t.world).address
    for count, names in (1_000, "abc"), (10_000, "def"):
        peers = cluster_of_three(t, teams_config(range(count), address), names)
        for am in peers:
            am.post_alerts([{"labels": {"alertname": "Down", "team": str(i)}} for i in range(count)])
        for added, ordinal in (1, "first"), (2, "second"):
            cpu = whole_cpu_of(peers, functools.partial(roll_out, t, peers, teams_config(range(-added, count), address)))
            t.add(f"CPU of a peer for the {ordinal} receiver added to {count:,}", "s", cpu / len(peers))
        if not t.peer:
            t.add(f"longest event loop iteration with {count:,}", "ms",
                  max(turn_quantile(1, {}, turns(am.address)) for am in peers) * 1e3)
        for am in peers:
            am.kill()


@load("alertmanager/first-edit")
def first_added_receiver(t: Trial) -> None:
    """Each of 1,000 receivers has an alert, and a reload adds one receiver. Upstream has no gossip key in either row."""
    address = Stub(t.world).address
    key = t.world.write("gossip.keys", base64.b64encode(os.urandom(32)).decode())
    for title, names, flags in ("without", "abc", []), ("with", "def", [f"--cluster.encryption-key-file={key}"]):
        peers = cluster_of_three(t, teams_config(range(1_000), address), names, flags=[] if t.peer else flags)
        for am in peers:
            am.post_alerts([sites.pod_alert(i, team=str(i)) for i in range(1_000)])
        cpu = whole_cpu_of(peers, functools.partial(roll_out, t, peers, teams_config(range(-1, 1_000), address)))
        t.add(f"CPU of a peer for the first receiver added to 1,000, {title} a gossip key", "s", cpu / len(peers), ratio_most=0.5)
        for am in peers:
            am.kill()


@load("alertmanager/overlay", has_peer=False, is_long=True, has_baseline=False)
def large_overlay(t: Trial) -> None:
    """Each of 1,000 entries selects all receivers."""
    entries = [{"for_re": "team-.*", "add": {"webhook_configs": {"max_alerts": i + 1}}} for i in range(1000)]
    address, path = Stub(t.world).address, t.world.write("overlay.yml", json.dumps({"integrations": entries}))
    for count in 1_000, 10_000:
        am = alertmanager(t, teams_config(range(count), address), f"am{count}")
        am.argv.append(f"--config.overlay-file={path}")
        am.start()
        t.add(f"CPU of a start with {count:,} receivers", "s", cpu_seconds(am))
        t.add(f"peak memory with {count:,} receivers", "MB", peak_mb(am))
        am.kill()
