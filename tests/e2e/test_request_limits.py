# SPDX-License-Identifier: Apache-2.0
"""A request that passes a limit of the HTTP server gets a response, from both servers and over TLS."""

import contextlib
import json
import socket
import ssl
import unittest

import raw_http
from harness import Process, World, am_config, free_port, under_load, wait_for

HEAD_BYTES_MAX, FIELD_BYTES, PARAMS_MAX = 120 << 10, 64, 4096


def head(target, *lines, method="GET"):
    return "\r\n".join([f"{method} {target} HTTP/1.1", "Host: localhost", *lines, "", ""]).encode()


class RequestLimits(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.port, self.tls = free_port(), None

    def status(self, data):
        """None if the connection is closed without a response."""
        plain = socket.create_connection(("127.0.0.1", self.port), timeout=under_load(20))
        with self.tls.wrap_socket(plain) if self.tls else plain as connection:
            with contextlib.suppress(OSError):  # The server may respond before it has read everything.
                connection.sendall(data)
            with contextlib.suppress(ConnectionError, ssl.SSLError):
                return int(connection.recv(4096)[9:12] or 0) or None
        return None

    def start(self, name, *flags):
        self.process = Process(self.world, name, [self.world.program(name), *flags], ours=True).start()
        wait_for("the server", lambda: self.status(head("/metrics")) == 200, alive=[self.process])

    def start_alertmanager(self, *flags):
        config = self.world.write("am.yml", am_config(f"http://127.0.0.1:{free_port()}/"))
        self.start("alertmanager", f"--config.file={config}", f"--storage.path={self.world.folder}/data",
                   f"--web.listen-address=127.0.0.1:{self.port}", "--cluster.listen-address=", *flags)

    def check_limits(self, path):
        after_cookies = [431, None] if self.tls else [431]  # See exchange_on_closed.
        for count, status in [(2000, 200), (PARAMS_MAX, 200), (PARAMS_MAX + 1, 400), (50000, 400)]:
            self.assertEqual(self.status(head(path + "?" + "&".join("a" * count))), status, count)
        room = HEAD_BYTES_MAX - len(head(path + "?")) - FIELD_BYTES
        self.assertEqual(self.status(head(path + "?" + "a" * room)), 200)
        self.assertEqual(self.status(head(path + "?" + "a" * (room + 1))), 431)
        # The connection's memory runs out at 128 KiB. Just below that, it has no room for a response.
        for size in [*range((128 << 10) - 600, (128 << 10) + 100, 24), 140 << 10]:
            self.assertIn(self.status(head(path + "?" + "a" * size)), [414, 431], size)
            self.assertEqual(self.status(head(path, "A: " + "a" * size)), 431, size)
            self.assertIn(self.status(head(path, "Cookie: a=" + "a" * (size // 2))), after_cookies, size)
        self.assertEqual(self.status(head(path, *["A: b"] * 1000)), 200)
        for count in [*range(1800, 2100, 7), 5000]:
            self.assertEqual(self.status(head(path, *["A: b"] * count)), 431, count)
            self.assertIn(self.status(head(path, "Cookie: " + "a=b; " * count)), after_cookies, count)

    def test_alertmanager(self):
        self.start_alertmanager()
        self.check_limits("/api/v2/alerts")
        self.assertEqual(self.status(head("/api/v2/alerts?" + "&".join(["filter=a!=b"] * 2000))), 400)
        # The redirect would repeat the query.
        self.assertEqual(self.status(head("/api//v2/alerts?" + "a" * 70000)), 431)
        self.process.stop()  # It would abort if a request had outlived its connection.

    def test_vmalert_with_tls(self):
        raw_http.self_signed(self.world.folder)
        self.tls = ssl.create_default_context()
        self.tls.check_hostname, self.tls.verify_mode = False, ssl.CERT_NONE
        rules = self.world.write("rules.yml", json.dumps({"groups": []}))
        self.start("vmalert", f"-rule={rules}", f"-datasource.url=http://127.0.0.1:{free_port()}", "-notifier.blackhole",
                   f"-httpListenAddr=127.0.0.1:{self.port}", "-tls", f"-tlsCertFile={self.world.folder}/cert.pem",
                   f"-tlsKeyFile={self.world.folder}/key.pem")
        self.check_limits("/api/v1/alerts")
        size = (16 << 20) + 1
        chunked = head("/api/v1/alerts", "Transfer-Encoding: chunked", method="POST") + b"%x\r\n" % size + bytes(size)
        self.assertEqual(self.status(chunked), 413)
        self.process.stop()


if __name__ == "__main__":
    unittest.main()
