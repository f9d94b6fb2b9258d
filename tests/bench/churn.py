#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The memory of vmalert and three peers under a steady churn of short alerts, once a minute.

Five new alerts a second fire for 20 s, each in a group of its own. The retention is ten minutes.

    TOCSIN_BIN=build/opt/bin tests/bench/churn.py
"""
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "e2e"))
from datasource import Datasource, vector  # noqa: E402
from harness import World, am_config  # noqa: E402
from receiver import Receiver  # noqa: E402

PER_SECOND, FIRING_SECONDS, MINUTES = 5, 20, 70
RULES = "groups: [{name: g, interval: 5s, rules: [{alert: Down, expr: down, annotations: {summary: '{{ $labels.pod }}'}}]}]"


def firing(_: dict[str, str]) -> bytes:
    last = int(time.time() * PER_SECOND)
    return vector(f'{{"pod":"pod-{n}"}}' for n in range(last - PER_SECOND * FIRING_SECONDS, last))


def main() -> None:
    with World() as world, Datasource(firing).running() as source, Receiver().running() as receiver:
        peers: list = []
        for name in "abc":
            config = am_config(receiver.url, "pod", "5s", "30s", "5m")
            peers.append(world.alertmanager(name, config, peers, flags=["--data.retention=10m"]).start())
        vmalert = world.vmalert("v", RULES, source.address, [p.address for p in peers], ["-storageDataPath=state"]).start()
        print("minute, notifications, and resident MiB of vmalert and of each peer")
        for minute in range(1, MINUTES + 1):
            time.sleep(60)
            print(minute, receiver.count, *(f"{p.memory_kb() / 1024:.1f}" for p in (vmalert, *peers)), flush=True)


if __name__ == "__main__":
    main()
