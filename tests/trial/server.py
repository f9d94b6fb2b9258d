# SPDX-License-Identifier: Apache-2.0
"""The HTTP server of the datasource and the receivers.

It has one thread. With one for each of several hundred connections, requests would wait for seconds on a busy machine.
"""

import asyncio
import contextlib
import socket
import threading
from collections.abc import Callable
from http import HTTPStatus
from typing import NamedTuple

BACKLOG = 1024
HEALTH_PATH = "/-/healthy"


class Request(NamedTuple):
    path: str
    headers: dict[str, str]  # by their names in lower case
    body: bytes


class Response(NamedTuple):
    code: int
    headers: dict[str, str]
    body: str = ""
    delay: float = 0  # in seconds

    def encode(self) -> bytes:
        headers = "".join(f"{name}: {value}\r\n" for name, value in {**self.headers, "Content-Length": len(self.body)}.items())
        return f"HTTP/1.1 {self.code} {HTTPStatus(self.code).phrase}\r\n{headers}\r\n{self.body}".encode("ascii")


async def read_request(reader: asyncio.StreamReader) -> Request:
    first, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().strip().split("\r\n")
    headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines)}
    return Request(first.split()[1], headers, await reader.readexactly(int(headers.get("content-length", 0))))


class Server(contextlib.AbstractContextManager):
    def __init__(self, ip: str, respond: Callable[[Request], Response]):
        self.respond, self.closing = respond, threading.Event()
        listener = socket.create_server((ip, 0), backlog=BACKLOG)
        self.address = f"{ip}:{listener.getsockname()[1]}"
        self.thread = threading.Thread(target=asyncio.run, args=(self.listen(listener),), daemon=True)
        self.thread.start()

    def __exit__(self, *_: object) -> None:
        self.closing.set()
        self.thread.join()

    async def listen(self, listener: socket.socket) -> None:
        with contextlib.closing(await asyncio.start_server(self.serve, sock=listener, backlog=BACKLOG)):
            await asyncio.to_thread(self.closing.wait)

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """A client may be killed during a request."""
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError, asyncio.CancelledError):
            while True:
                request = await read_request(reader)
                response = Response(200, {}) if request.path == HEALTH_PATH else self.respond(request)
                if response.delay:
                    await asyncio.sleep(response.delay)
                writer.write(response.encode())
