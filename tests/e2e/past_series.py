# SPDX-License-Identifier: Apache-2.0
"""A real Prometheus or VictoriaMetrics that has a past.

A series is its labels, the seconds ago of its first and its last sample, and its value by seconds ago.
It has a sample every 30 s.
"""

import json
import struct
import time

from harness import PACKAGED, Process, free_port, request, wait_for

PROMETHEUS = PACKAGED + "/prometheus"
NOW = int(time.time()) // 60 * 60
MINUTE, HOUR = 60, 3600
STALE = struct.unpack("<d", struct.pack("<Q", 0x7FF0000000000002))[0]  # the value that ends a series


def samples_of(first, last, value):
    return [((NOW - ago) * 1000, value(ago)) for ago in range(first, last - 1, -30)]


def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def field(number, data):
    return varint(number << 3 | 2) + varint(len(data)) + data


def write_request(series, samples=samples_of):
    """In snappy's format, as one literal."""
    plain = b"".join(field(1, b"".join(
        [field(1, field(1, name.encode()) + field(2, value.encode())) for name, value in sorted(labels.items())] +
        [field(2, b"\x09" + struct.pack("<d", value) + b"\x10" + varint(ms)) for ms, value in samples(*course)]))
        for labels, *course in series)
    return varint(len(plain)) + b"\xfc" + struct.pack("<I", len(plain) - 1) + plain


def write_now(server: Process, labels: dict[str, str], value: float) -> None:
    """Adds a sample of the present time to either server."""
    body = write_request([(labels,)], lambda: [(time.time_ns() // 10**6, value)])
    reply = request("POST", server.address, "/api/v1/write", body)
    assert reply.status == 204, reply.text
    request("GET", server.address, "/internal/force_flush")  # Prometheus neither has nor needs that


def prometheus_with(world, series):
    address = f"127.0.0.1:{free_port()}"
    server = Process(world, "prometheus", [
        PROMETHEUS, "--config.file=" + world.write("prometheus.yml", "{}"), "--storage.tsdb.path=tsdb",
        "--storage.tsdb.min-block-duration=2d", "--storage.tsdb.max-block-duration=2d",
        f"--web.listen-address={address}", "--web.enable-remote-write-receiver"], ours=False).start()
    server.address = address
    wait_for("Prometheus", lambda: request("GET", address, "/-/ready").status == 200, alive=[server])
    reply = request("POST", address, "/api/v1/write", write_request(series))
    assert reply.status == 204, reply.text
    return server


def victoria_metrics_with(world, series):
    server = world.victoria_metrics().start()
    lines = [json.dumps(dict(zip(("timestamps", "values"), zip(*samples_of(*course))), metric=labels))
             for labels, *course in series]
    reply = request("POST", server.address, "/api/v1/import", "\n".join(lines))
    assert reply.status == 204, reply.text
    request("GET", server.address, "/internal/force_flush")
    server.wait_series('last_over_time({__name__!=""}[1d]) keep_metric_names', len(series))
    return server
