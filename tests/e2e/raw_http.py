# SPDX-License-Identifier: Apache-2.0
"""HTTP servers and proxies on 127.0.0.1 that do not normalize what they read or write."""

import contextlib
import dataclasses
import socket
import ssl
import subprocess
import threading
from collections.abc import Callable
from typing import Self


@dataclasses.dataclass
class Request:
    method: str
    target: str  # its bytes as Latin-1
    headers: dict[str, str]  # by name in lower case
    connection: socket.socket
    body: bytes = b""

    def read_body(self) -> None:
        self.body = receive(self.connection, int(self.headers.get("content-length", 0)))


def receive(connection: socket.socket, count: int) -> bytes:
    data = bytearray()
    while len(data) < count:
        piece = connection.recv(count - len(data))
        if not piece:
            raise ConnectionError
        data += piece
    return bytes(data)


def read_head(connection: socket.socket) -> Request:
    head = b""
    while not head.endswith(b"\r\n\r\n"):
        head += receive(connection, 1)
    start, *lines = head.decode("latin-1").split("\r\n")[:-2]
    method, _, rest = start.partition(" ")
    headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines)}
    return Request(method, rest.rpartition(" ")[0], headers, connection)


def response(status: int, body: str = "", **headers: str) -> bytes:
    lines = "".join(f"{name.replace('_', '-')}: {value}\r\n" for name, value in headers.items())
    return f"HTTP/1.1 {status} Status\r\n{lines}Content-Length: {len(body.encode())}\r\n\r\n{body}".encode()


def self_signed(folder: str) -> ssl.SSLContext:
    """A server's context. Leaves cert.pem and key.pem in the folder."""
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=test", "-keyout", "key.pem", "-out", "cert.pem"],
                   cwd=folder, check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder + "/cert.pem", folder + "/key.pem")
    return context


class Listener:
    """Calls serve() on a thread for each connection. Use it with `with`."""

    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        self.tls = tls
        self.socket = socket.create_server(("127.0.0.1", 0))
        self.port: int = self.socket.getsockname()[1]
        self.address = f"127.0.0.1:{self.port}"
        threading.Thread(target=self._accept, daemon=True).start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.socket.shutdown(socket.SHUT_RDWR)
        self.socket.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._run, args=(self.socket.accept()[0],), daemon=True).start()

    def _run(self, accepted: socket.socket) -> None:
        with contextlib.suppress(OSError), accepted:
            with self.tls.wrap_socket(accepted, server_side=True) if self.tls else accepted as connection:
                self.serve(connection)

    def serve(self, connection: socket.socket) -> None:
        raise NotImplementedError


class Server(Listener):
    """`respond` returns the bytes to send, or None to close the connection.

    `before_body` runs between the headers and the body. `requests` has those that arrived whole.
    """

    def __init__(self, respond: Callable[[Request], bytes | None] = lambda _: response(200),
                 tls: ssl.SSLContext | None = None, before_body: Callable[[Request], object] = id) -> None:
        self.respond, self.before_body = respond, before_body
        self.requests: list[Request] = []
        super().__init__(tls)

    def serve(self, connection: socket.socket) -> None:
        while True:
            request = read_head(connection)
            self.before_body(request)
            request.read_body()
            self.requests.append(request)
            data = self.respond(request)
            if data is None:
                return
            connection.sendall(data)


def tunnel(client: socket.socket, port: int) -> None:
    """Whatever host the client named, the other end is 127.0.0.1."""
    def copy(source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)

    with socket.create_connection(("127.0.0.1", port)) as server:
        threading.Thread(target=copy, args=(server, client), daemon=True).start()
        copy(client, server)


class HttpProxy(Server):
    """Responds to plain requests itself, and to CONNECT with `established` and a tunnel.

    Like many firewalls, it rejects a request without a User-Agent.
    """

    def __init__(self, established: bytes = b"HTTP/1.1 200 Connection established\r\n\r\n",
                 tls: ssl.SSLContext | None = None) -> None:
        def respond(request: Request) -> bytes | None:
            if "user-agent" not in request.headers:
                return response(403)
            if request.method != "CONNECT":
                return response(200)
            request.connection.sendall(established)
            tunnel(request.connection, int(request.target.rpartition(":")[2]))
            return None

        super().__init__(respond, tls)


class SocksProxy(Listener):
    """SOCKS5 (RFC 1928, RFC 1929). `destinations` has "host" or "user:password@host" for each tunnel."""

    def __init__(self) -> None:
        self.destinations: list[str] = []
        super().__init__()

    def serve(self, connection: socket.socket) -> None:
        def counted() -> bytes:
            return receive(connection, receive(connection, 1)[0])

        receive(connection, 1)
        has_login = 2 in counted()
        connection.sendall(bytes([5, 2 if has_login else 0]))
        login = ""
        if has_login:
            receive(connection, 1)
            login = f"{counted().decode()}:{counted().decode()}@"
            connection.sendall(b"\1\0")
        kind = receive(connection, 4)[3]
        if kind == 3:
            host = counted().decode()
        else:
            family, size = (socket.AF_INET, 4) if kind == 1 else (socket.AF_INET6, 16)
            host = socket.inet_ntop(family, receive(connection, size))
        port = int.from_bytes(receive(connection, 2))
        self.destinations.append(login + host)
        connection.sendall(b"\5\0\0\1" + bytes(6))
        tunnel(connection, port)
