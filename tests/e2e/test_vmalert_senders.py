# SPDX-License-Identifier: Apache-2.0
"""Connections that vmalert kept open fall silent, as those to an address that has moved do."""

import itertools
import threading
import unittest

import mock_http
from harness import STALL_SECONDS, World, wait_for
from test_vmalert_input import Datasource

CONNECTIONS = 4
TIMEOUT = f"{1 + STALL_SECONDS}s"
RULES = "groups:\n- name: g\n  interval: 1s\n  concurrency: 4\n  rules:\n" + "".join(
    f"  - {{record: r{i}, expr: fine}}\n" for i in range(CONNECTIONS))


class Storage(mock_http.Server):
    """Takes what is written, but for what comes over a connection of `silent`."""

    def __init__(self):
        self.known, self.silent, self.closing = set(), set(), threading.Event()
        together = threading.Barrier(CONNECTIONS)
        requests = itertools.count()
        storage = self

        class Handler(mock_http.Handler):
            protocol_version = "HTTP/1.1"

            def do_POST(self):
                self.read_body(needs_length=True)
                if self.client_address in storage.silent:
                    storage.closing.wait()
                    self.close_connection = True
                    return
                # Requests overtake each other only after the first have shown the target's protocol.
                if next(requests) >= CONNECTIONS and len(storage.known) < CONNECTIONS:
                    storage.known.add(self.client_address)
                    together.wait(30)  # so that each has a connection of its own
                self.respond(204, sends_length=False)

        super().__init__(Handler)

    def close(self):
        self.closing.set()
        super().close()


class RemoteWrite(unittest.TestCase):
    def test_silent_connections_cost_no_sample(self):
        world = self.enterContext(World())
        datasource, storage = Datasource(), Storage()
        self.addCleanup(datasource.close)
        self.addCleanup(storage.close)
        datasource.answers["fine"] = [{"host": "a"}]
        v = world.vmalert("v", RULES, datasource.address, ["127.0.0.1:1"], flags=[
            f"-remoteWrite.url={storage.url}", f"-remoteWrite.concurrency={CONNECTIONS}",
            "-remoteWrite.maxBatchSize=1", "-remoteWrite.flushInterval=100ms", f"-remoteWrite.sendTimeout={TIMEOUT}",
            f"-remoteWrite.retryMaxTime={TIMEOUT}", "-remoteWrite.retryMinInterval=100ms"]).start()

        def sent():
            return v.metric("vmalert_remotewrite_sent_rows_sum")

        wait_for("samples over all connections", lambda: sent() >= 2 * CONNECTIONS, alive=[v])
        storage.silent = set(storage.known)
        before = sent()
        wait_for("the samples after that", lambda: sent() >= before + 4 * CONNECTIONS, alive=[v])
        self.assertEqual(v.metric("vmalert_remotewrite_dropped_rows_total"), 0)
        v.stop()


if __name__ == "__main__":
    unittest.main(verbosity=2)
