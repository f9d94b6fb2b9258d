# SPDX-License-Identifier: Apache-2.0
"""Three peers under a real memory limit are offered far more alerts than fit."""

import contextlib
import http.client
import json
import time
from concurrent.futures import ThreadPoolExecutor

import cgroup
import harness
from harness import Alertmanager, wait_for
from loads_alertmanager import alertmanager, expect
from measuring import Stub, Trial, load, peak_mb

LIMIT_MIB = 128
ALERTS = 2_000_000
PER_REQUEST = 250
STORM_SECONDS = 60  # at least
CANARY_SECONDS = 10
GROUP_WAIT = 1
ALERT = ('{"labels":{"alertname":"Storm","path":"/orders/%d"},"annotations":{"description":"%d '
         + "is slow. " * 157 + '"}}')  # 1.5 KB


def config(storm_url: str, canary_url: str, group_by: str) -> str:
    return json.dumps({
        "route": {"receiver": "storm", "group_by": [group_by], "group_wait": "10s", "group_interval": "20s", "routes": [
            {"matchers": ["alertname=Canary"], "receiver": "canary", "group_by": ["..."],
             "group_wait": f"{GROUP_WAIT}s"}]},
        "receivers": [{"name": "storm", "webhook_configs": [{"url": storm_url}]},
                      {"name": "canary", "webhook_configs": [{"url": canary_url}]}]})


def offer_storm(am: Alertmanager) -> None:
    began = time.monotonic()
    with contextlib.closing(http.client.HTTPConnection(am.address, timeout=60)) as connection:
        for first in range(0, ALERTS, PER_REQUEST):
            time.sleep(max(0, began + STORM_SECONDS * first / ALERTS - time.monotonic()))
            body = "[" + ",".join(ALERT % (i, i) for i in range(first, first + PER_REQUEST)) + "]"
            connection.request("POST", "/api/v2/alerts", body.encode(), {"Content-Type": "application/json"})
            response = connection.getresponse()
            text = response.read()
            if response.status not in (200, 429):
                raise harness.Failure(f"{am.name} responded with {response.status}: {text!r}")


def canary_delay(peers: list[Alertmanager], sink: harness.Sink, number: int) -> float:
    """Seconds from the end of group_wait to the notification."""
    due = time.time() + GROUP_WAIT
    for am in peers:
        am.post_alerts([harness.alert("Canary", 3600, number=str(number))])
    return float(sink.wait(number + 1, seconds=60, alive=peers)[number].at - due)


def restart_seconds(peers: list[Alertmanager]) -> float:
    for am in peers:
        am.check_alive()
        am.kill()
    began = time.monotonic()
    for am in peers:
        harness.Process.start(am)
    wait_for("the start", lambda: all(am.get("/-/ready").status == 200 for am in peers), alive=peers)
    return time.monotonic() - began


def storm(t: Trial, group_by: str) -> None:
    sink = t.world.sink()
    text = config(f"http://{Stub(t.world).address}/", sink.url("canary"), group_by)
    peers = [alertmanager(t, text, name, cluster=True) for name in "abc"]
    with contextlib.ExitStack() as limits:
        for am in peers:
            am.introduce([other for other in peers if other is not am])
            limits.enter_context(cgroup.limited(am, LIMIT_MIB))
            am.start()
        wait_for("the cluster", lambda: all(am.is_settled(3) for am in peers), alive=peers)
        delays: list[float] = []
        with ThreadPoolExecutor(len(peers)) as pool:
            senders = [pool.submit(offer_storm, am) for am in peers]
            while not all(sender.done() for sender in senders):
                delays.append(canary_delay(peers, sink, len(delays)))
                time.sleep(max(0, CANARY_SECONDS - GROUP_WAIT - delays[-1]))
            for sender in senders:
                sender.result()
        t.add("alerts stored of 2,000,000 offered", "count", min(am.metric("tocsin_alerts_stored") for am in peers))
        t.add("peak memory", "MB", max(map(peak_mb, peers)), most=LIMIT_MIB)
        t.add("a canary's longest delay after group_wait", "s", max(delays), most=2)
        t.add("until all are ready after kill -9", "s", restart_seconds(peers), most=5)
        wait_for("the cluster", lambda: all(am.is_settled(3) for am in peers), seconds=90, alive=peers)
        delays.append(canary_delay(peers, sink, len(delays)))
        time.sleep(35)  # the last peer's turn for a duplicate, and for flushing the restored groups
        expect("notifications of canaries", len(sink.find()), len(delays))
        for am in peers:
            am.check_alive()


def storm_if_possible(t: Trial, group_by: str) -> None:
    try:
        storm(t, group_by)
    except cgroup.Unavailable as error:
        print(f"  skipped: no cgroup can be made: {error}")


@load("alertmanager/limit-one-group", has_peer=False, is_long=True)
def one_group(t: Trial) -> None:
    storm_if_possible(t, "alertname")


@load("alertmanager/limit-many-groups", has_peer=False, is_long=True)
def many_groups(t: Trial) -> None:
    storm_if_possible(t, "...")
