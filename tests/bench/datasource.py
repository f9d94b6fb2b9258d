# SPDX-License-Identifier: Apache-2.0
"""A datasource whose responses a function makes, over HTTP or HTTPS, compressed as real ones are."""

import asyncio
import contextlib
import gzip
import ssl
import threading
import urllib.parse
from collections.abc import Callable, Iterable, Iterator

Respond = Callable[[dict[str, str]], bytes]  # from the query's parameters to the compressed body
FRESHNESS_QUERY = "max(count_over_time(up[2m]))"  # Tocsin's vmalert asks this by default.


def vector(label_sets: Iterable[str]) -> bytes:
    """A compressed response with one series for each JSON object."""
    series = ",".join(f'{{"metric":{labels},"value":[1700000000,"1234567"]}}' for labels in label_sets)
    return gzip.compress(f'{{"status":"success","data":{{"resultType":"vector","result":[{series}]}}}}'.encode(), 1)


class Datasource:
    def __init__(self, respond: Respond, tls: ssl.SSLContext | None = None):
        self.respond, self.tls = respond, tls
        self.address = ""
        self.query_count = 0

    def queries(self) -> int:
        return self.query_count

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError, asyncio.CancelledError):
            while True:
                target = (await reader.readuntil(b"\r\n\r\n")).split(b" ", 2)[1].decode()
                params = dict(urllib.parse.parse_qsl(target.partition("?")[2]))
                is_rule = params.get("query") != FRESHNESS_QUERY
                body = self.respond(params) if is_rule else vector(["{}"])
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Encoding: gzip\r\n"
                             b"Content-Length: %d\r\n\r\n%b" % (len(body), body))
                self.query_count += is_rule

    @contextlib.contextmanager
    def running(self) -> Iterator["Datasource"]:
        with asyncio.Runner() as runner:
            server = runner.run(asyncio.start_server(self.serve, "127.0.0.1", 0, backlog=4096, ssl=self.tls))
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
