# SPDX-License-Identifier: Apache-2.0
"""Network and mount namespaces for a test file, with name servers and an HTTP server on every address."""

import contextlib
import dataclasses
import ipaddress
import json
import os
import socket
import socketserver
import ssl
import struct
import subprocess
import sys
import threading
import unittest
from collections.abc import Callable, Sequence
from typing import Any

import mock_http
from harness import World

INSIDE = "TOCSIN_IN_NAMESPACE"


def ip(*args: str) -> None:
    subprocess.run(["ip", *args], check=True)


def main() -> None:
    """unittest.main() as root of new namespaces, or a visible skip where they cannot be made."""
    if INSIDE in os.environ:
        ip("link", "set", "lo", "up")
        unittest.main()
    runner = [sys.executable, "-B", os.path.join(os.path.dirname(__file__), "run_test.py")]
    if unittest.TestLoader.testMethodPrefix == "margin_test":
        runner.append("--margin")
    for namespaces in (["unshare", "--net", "--mount"], ["unshare", "--map-root-user", "--net", "--mount"]):
        with contextlib.suppress(FileNotFoundError):
            probe = subprocess.run([*namespaces, "ip", "link", "add", "hole", "type", "veth"],
                                   capture_output=True, check=False)
            if probe.returncode == 0:
                os.environ[INSIDE] = "1"
                os.execvp(namespaces[0], [*namespaces, *runner, *sys.argv])
    print("SKIPPED: needs iproute2, and root or user namespaces")
    sys.exit(77)


def with_files(world: World, resolv_conf: str = "nameserver 127.0.0.1\n", hosts: str = "",
               nsswitch_conf: str = "hosts: files dns\n") -> list[str]:
    """A command that runs the rest of its arguments with these files in /etc, and with Go's own resolver."""
    assert INSIDE in os.environ
    script = ""
    for name, text in (("resolv.conf", resolv_conf), ("hosts", hosts), ("nsswitch.conf", nsswitch_conf)):
        path = world.write(f"{len(os.listdir(world.folder))}-{name}", text)
        script += f"mount --bind {path} /etc/{name} && "
    return ["unshare", "--mount", "sh", "-c", script + 'GODEBUG=netdns=go exec "$@"', "sh"]


# ---- DNS ---------------------------------------------------------------------------------------

A, CNAME, AAAA, SRV = 1, 5, 28, 33
FORMERR, SERVFAIL, NXDOMAIN, NOTIMP, REFUSED = 1, 2, 3, 4, 5
AUTHORITATIVE, TRUNCATED, RECURSIVE = 0x400, 0x200, 0x80


def wire_name(name: str) -> bytes:
    return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".") if label) + b"\0"


@dataclasses.dataclass(frozen=True)
class Record:
    type: int
    data: bytes
    owner: str = ""  # empty: the question's name


def address(text: str, owner: str = "") -> Record:
    packed = ipaddress.ip_address(text).packed
    return Record(A if len(packed) == 4 else AAAA, packed, owner)


def alias(target: str, owner: str = "") -> Record:
    return Record(CNAME, wire_name(target), owner)


def service(target: str, port: int) -> Record:
    return Record(SRV, struct.pack(">HHH", 0, 0, port) + wire_name(target))


@dataclasses.dataclass(frozen=True)
class Question:
    name: str  # in lower case, without the final dot
    type: int
    server: str
    is_tcp: bool
    has_edns: bool


@dataclasses.dataclass(frozen=True)
class Response:
    records: Sequence[Record] = ()  # aliases and those of the question's type are sent
    code: int = 0
    flags: int = AUTHORITATIVE | RECURSIVE
    edit: Callable[[bytes], bytes] = bytes  # of the finished message


class NameServer:
    """Port 53 of the given addresses. `respond` returns None for no response. Every TTL is one second."""

    def __init__(self, respond: Callable[[Question], Response | None], addresses: Sequence[str] = ("127.0.0.1",)):
        self.respond = respond
        self.servers = [self.serve(at, is_tcp) for at in addresses for is_tcp in (False, True)]

    def serve(self, at: str, is_tcp: bool) -> socketserver.BaseServer:
        reply_to = self.reply_to

        class Datagrams(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                if reply := reply_to(self.request[0], at, is_tcp):
                    self.request[1].sendto(reply, self.client_address)

        class Stream(socketserver.StreamRequestHandler):
            def handle(self) -> None:
                while length := self.rfile.read(2):
                    if reply := reply_to(self.rfile.read(int.from_bytes(length)), at, is_tcp):
                        self.wfile.write(len(reply).to_bytes(2) + reply)

        base: Any = socketserver.ThreadingTCPServer if is_tcp else socketserver.UDPServer

        class Server(base):  # type: ignore[misc]
            address_family = socket.AF_INET6 if ":" in at else socket.AF_INET
            allow_reuse_address = daemon_threads = True
            block_on_close = False

        server = Server((at, 53), Stream if is_tcp else Datagrams)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        return server

    def reply_to(self, query: bytes, server: str, is_tcp: bool) -> bytes:
        labels, at = [], 12
        while query[at]:
            labels.append(query[at + 1:at + 1 + query[at]].decode().lower())
            at += query[at] + 1
        question = Question(".".join(labels), int.from_bytes(query[at + 1:at + 3]), server, is_tcp, query[11] > 0)
        response = self.respond(question)
        if response is None:
            return b""
        records = [(wire_name(r.owner) if r.owner else b"\xc0\x0c") + struct.pack(">HHIH", r.type, 1, 1, len(r.data))
                   + r.data for r in response.records if r.type in (question.type, CNAME)]
        header = struct.pack(">5H", 0x8100 | response.flags | response.code, 1, len(records), 0, 0)
        return response.edit(query[:2] + header + query[12:at + 5] + b"".join(records))

    def __enter__(self) -> "NameServer":
        return self

    def __exit__(self, *_: object) -> None:
        for server in self.servers:
            server.shutdown()
            server.server_close()


# ---- HTTP --------------------------------------------------------------------------------------

@dataclasses.dataclass(frozen=True)
class Request:
    node: str  # the address that it was sent to
    host: str
    path: str


class Nodes(mock_http.Server):
    """An HTTP server that responds as a datasource with one series, as a token endpoint and as any receiver."""

    BODY = json.dumps({"status": "success", "access_token": "token", "expires_in": 1, "data": {
        "resultType": "vector", "result": [{"metric": {"host": "a"}, "value": [1, "1"]}]}}).encode()

    def __init__(self, at: str = "::", port: int = 0, keeps_alive: bool = True, tls: ssl.SSLContext | None = None):
        self.requests: list[Request] = []
        requests, body = self.requests, self.BODY

        class Handler(mock_http.Handler):
            protocol_version = "HTTP/1.1" if keeps_alive else "HTTP/1.0"

            def do_POST(self) -> None:
                self.read_body()
                node = self.connection.getsockname()[0].removeprefix("::ffff:")
                requests.append(Request(node, self.headers["Host"], self.path.partition("?")[0]))
                self.respond(200, body, {"Content-Type": "application/json"})

        super().__init__(Handler, at, port, backlog=256, tls=tls, ignores_errors=True)
        self.port: int = self.server_port
