# SPDX-License-Identifier: Apache-2.0
"""A notifier with tenants that responds after a delay and notes which alerts have expired."""

import asyncio
import contextlib
import datetime
import json
import re
import threading
import time
from collections.abc import Iterator


class SlowNotifier:
    def __init__(self, delay: float):
        self.delay = delay
        self.address = ""
        self.ends: dict[tuple[bytes, str], float] = {}  # by tenant and labels
        self.late: set[tuple[bytes, str]] = set()

    def expired(self) -> int:
        """Alerts that were not resent before their endsAt, at any time."""
        now = time.time()
        return len(self.late | {key for key, end in list(self.ends.items()) if end < now})

    def accept(self, tenant: bytes, body: bytes) -> None:
        now = time.time()
        for alert in json.loads(body):
            key = tenant, json.dumps(alert["labels"], sort_keys=True)
            if self.ends.get(key, now) < now:
                self.late.add(key)
            self.ends[key] = datetime.datetime.fromisoformat(alert["endsAt"]).timestamp()

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError, asyncio.CancelledError):
            while True:
                headers = dict(re.findall(rb"\n(.*?): (.*?)\r", (await reader.readuntil(b"\r\n\r\n")).lower()))
                body = await reader.readexactly(int(headers[b"content-length"]))
                await asyncio.sleep(self.delay)
                self.accept(headers[b"x-scope-orgid"], body)
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")

    @contextlib.contextmanager
    def running(self) -> Iterator["SlowNotifier"]:
        with asyncio.Runner() as runner:
            server = runner.run(asyncio.start_server(self.serve, "127.0.0.1", 0, backlog=4096))
            self.address = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
            loop = runner.get_loop()
            thread = threading.Thread(target=loop.run_forever)
            thread.start()
            try:
                yield self
            finally:
                loop.call_soon_threadsafe(loop.stop)
                thread.join()
                server.close()
