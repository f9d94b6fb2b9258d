# SPDX-License-Identifier: Apache-2.0
"""A receiver as they are deployed: behind TLS, slow, or closing each connection. Its response suits Slack too."""

import asyncio
import contextlib
import re
import ssl
import threading
from collections.abc import Iterator
from dataclasses import dataclass


@dataclass
class Receiver:
    tls: ssl.SSLContext | None = None
    delay: float = 0
    closes: bool = False  # each connection, after one response
    url: str = ""
    count: int = 0  # of responses

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError, asyncio.CancelledError):
            while True:
                head = await reader.readuntil(b"\r\n\r\n")
                await reader.readexactly(int(re.findall(rb"(?i)\ncontent-length: (\d+)", head)[0]))
                await asyncio.sleep(self.delay)
                writer.write(b"HTTP/1.1 200 OK\r\n%bContent-Length: 2\r\n\r\nok" % (b"Connection: close\r\n" * self.closes))
                self.count += 1
                if self.closes:
                    return

    @contextlib.contextmanager
    def running(self) -> Iterator["Receiver"]:
        with asyncio.Runner() as runner:
            runner.get_loop().set_exception_handler(lambda *_: None)  # a killed client breaks off handshakes
            server = runner.run(asyncio.start_server(self.serve, "127.0.0.1", 0, backlog=16384, ssl=self.tls))
            self.url = f"{'https' if self.tls else 'http'}://127.0.0.1:{server.sockets[0].getsockname()[1]}/"
            loop = runner.get_loop()
            thread = threading.Thread(target=loop.run_forever)
            thread.start()
            try:
                yield self
            finally:
                loop.call_soon_threadsafe(loop.stop)
                thread.join()
                server.close()
