# SPDX-License-Identifier: Apache-2.0
"""Finds out what a TLS server offers, from its responses to ClientHello messages.

The messages are encoded here, since OpenSSL lacks many suites and refuses to offer others.
"""

import dataclasses
import os
import socket
from collections.abc import Callable, Sequence

from harness import under_load

TLS10, TLS11, TLS12, TLS13 = 0x301, 0x302, 0x303, 0x304
VERSIONS = (TLS13, TLS12, TLS11, TLS10, 0x300)

# The ranges in which IANA has assigned numbers, without the signalling suite 0x00ff.
SUITES = (*range(0xff), *range(0x1301, 0x1308), *range(0xc001, 0xc108), *range(0xcca8, 0xccaf))
GROUPS = (*range(1, 42), *range(256, 261))
SIGNATURES = (*(digest << 8 | key for digest in range(1, 7) for key in (1, 2, 3)), *range(0x804, 0x80c))
P256, P384, P521, X25519 = 23, 24, 25, 29

HANDSHAKE = 22
SERVER_HELLO, KEY_EXCHANGE, CERTIFICATE_REQUEST, HELLO_DONE = 2, 12, 13, 14
SUPPORTED_GROUPS, POINT_FORMATS, SIGNATURE_ALGORITHMS, SUPPORTED_VERSIONS, KEY_SHARE = 10, 11, 13, 43, 51


def numbers(*values: int) -> bytes:
    return b"".join(n.to_bytes(2, "big") for n in values)


def vector(length_bytes: int, body: bytes) -> bytes:
    return len(body).to_bytes(length_bytes, "big") + body


class Reader:
    def __init__(self, data: bytes):
        self.data = data

    def take(self, count: int) -> bytes:
        taken, self.data = self.data[:count], self.data[count:]
        return taken

    def number(self, count: int = 2) -> int:
        return int.from_bytes(self.take(count), "big")

    def vector(self, length_bytes: int) -> "Reader":
        return Reader(self.take(self.number(length_bytes)))


@dataclasses.dataclass
class Choice:
    """What the server has chosen. TLS 1.3 encrypts the signatures."""

    version: int = 0
    suite: int = 0
    random: bytes = b""
    group: int = 0
    client_signatures: tuple = ()  # those that a client certificate may sign with

    def read(self, kind: int, body: Reader) -> None:
        if kind == SERVER_HELLO:
            self.version, self.random = body.number(), body.take(32)
            body.vector(1)  # the session
            self.suite = body.number()
            body.take(1)  # the compression
            extensions = body.vector(2)
            while extensions.data:
                name, value = extensions.number(), extensions.vector(2).number()
                self.version = value if name == SUPPORTED_VERSIONS else self.version
                self.group = value if name == KEY_SHARE else self.group
        elif kind == KEY_EXCHANGE and body.number(1) == 3:  # a named curve
            self.group = body.number()
        elif kind == CERTIFICATE_REQUEST and self.version == TLS12:
            _, listed = body.vector(1), body.vector(2)
            self.client_signatures = tuple(listed.number() for _ in listed.data[::2])


def client_hello(version: int, suites: Sequence[int], groups: Sequence[int], signatures: Sequence[int]) -> bytes:
    """An empty list leaves its extension out."""
    extensions = {POINT_FORMATS: vector(1, b"\0")}
    if groups:
        extensions[SUPPORTED_GROUPS] = vector(2, numbers(*groups))
    if signatures:
        extensions[SIGNATURE_ALGORITHMS] = vector(2, numbers(*signatures))
    if version == TLS13:  # the server names any group but X25519 in a HelloRetryRequest
        extensions[SUPPORTED_VERSIONS] = vector(1, numbers(TLS13))
        extensions[KEY_SHARE] = vector(2, numbers(X25519) + vector(2, os.urandom(32)) if X25519 in groups else b"")
    body = (numbers(min(version, TLS12)) + os.urandom(32) + vector(1, b"") + vector(2, numbers(*suites)) + vector(1, b"\0") +
            vector(2, b"".join(numbers(name) + vector(2, value) for name, value in extensions.items())))
    return bytes([HANDSHAKE]) + numbers(min(version, TLS10)) + vector(2, b"\1" + vector(3, body))


@dataclasses.dataclass
class Offer:
    address: str

    def hello(self, version: int, suites: Sequence[int] = SUITES, groups: Sequence[int] = GROUPS,
              signatures: Sequence[int] = SIGNATURES) -> Choice | None:
        """Returns None if the server refuses, or chooses another version."""
        choice, messages = Choice(), Reader(b"")
        with socket.create_connection(self.address.split(":"), under_load(20)) as connection, connection.makefile("rb") as file:
            connection.sendall(client_hello(version, suites, groups, signatures))
            while (header := file.read(5))[:1] == bytes([HANDSHAKE]):
                messages.data += file.read(int.from_bytes(header[3:], "big"))
                while len(messages.data) >= 4 + int.from_bytes(messages.data[1:4], "big"):
                    kind = messages.number(1)
                    choice.read(kind, messages.vector(3))
                    if kind == HELLO_DONE or choice.version == TLS13:
                        return choice if choice.version == version else None
        return None

    def versions(self) -> list[int]:
        return [version for version in VERSIONS if self.hello(version)]

    def suites(self, version: int) -> list[int]:
        """In the order of the server's choice, for a client that prefers low numbers."""
        return choices(SUITES, lambda left: (choice := self.hello(version, suites=left)) and choice.suite)

    def groups(self, version: int) -> list[int]:
        """In the order of the server's choice. In TLS 1.2, an ECDSA certificate's curve must be among the client's."""
        return choices(GROUPS, lambda left: (choice := self.hello(version, groups=left)) and choice.group)

    def signatures(self, version: int) -> list[int]:
        return [signature for signature in SIGNATURES if self.hello(version, signatures=[signature])]


def choices(candidates: Sequence[int], choose: Callable[[list[int]], int | None]) -> list[int]:
    """Offers the candidates again and again, each time without those that the server has chosen."""
    chosen: list[int] = []
    while (one := choose([c for c in candidates if c not in chosen])) and one not in chosen:
        chosen.append(one)
    return chosen
