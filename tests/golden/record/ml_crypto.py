# SPDX-License-Identifier: Apache-2.0
"""Encrypted gossip. Alertmanager never enables it, so the peer is Serf, which is built on the same library."""
import base64
import contextlib
import itertools
import re
import socket
import struct
import subprocess
import tempfile
import zlib
from pathlib import Path

import rig
from ml_gossip import ACK, CRC, PING, fields_of, layers, message
from rig import Exited, free_address, topic, wait_for

ENCRYPT = 10


@contextlib.contextmanager
def serf(keys):
    """Yields a UDP socket that is connected to the agent, and a function that reads its log."""
    with tempfile.TemporaryDirectory() as folder, socket.socket(type=socket.SOCK_DGRAM) as udp:
        rig.write_files(folder, {"keys": [base64.b64encode(key).decode() for key in keys], "log": ""})
        address, log = free_address(), Path(folder, "log")
        flags = ["agent", "-node=self", f"-bind={address}", f"-rpc-addr={free_address()}", "-keyring-file=keys"]
        with log.open("w") as out, subprocess.Popen([rig.programs / "serf", *flags], cwd=folder, stdout=out, stderr=out) as agent:
            try:
                wait_for(lambda: agent.poll() is not None or "EventMemberJoin" in log.read_text())
                if agent.poll() is not None:
                    raise Exited(log.read_text())
                udp.bind(("127.0.0.1", 0))
                udp.connect(("127.0.0.1", int(address.split(":")[1])))
                udp.settimeout(1)
                yield udp, log.read_text
            finally:
                agent.kill()


@topic("ml-crypto", "serf")
def crypto(rng):
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM  # no other topic needs this package

    def seal(key, version, plain, extra=b""):
        nonce = rng.randbytes(12)
        return bytes([version]) + nonce + AESGCM(key).encrypt(nonce, plain, extra)

    def from_serf(sealed, extra=b""):
        plain = AESGCM(keys[0]).decrypt(sealed[1:13], sealed[13:], extra)
        assert layers(plain)[-1][0] != ACK or fields_of(layers(plain)[-1])["SeqNo"] == 9
        yield {"op": "decrypt", "keys": [keys[0].hex()], "packet": sealed.hex(), "extra": extra.hex(), "plain": plain.hex()}
        yield {"op": "length", "version": sealed[0], "plain": len(plain), "encrypted": len(sealed)}

    def ping(size):
        """Serf acknowledges it only if it has decrypted exactly these bytes, since the checksum covers them all."""
        data = message(PING, SeqNo=9).ljust(size - 5, b"\0")
        return struct.pack(">BI", CRC, zlib.crc32(data)) + data

    def to_serf(packet, plain):
        case, logged = {"op": "decrypt", "keys": [key.hex() for key in keys], "packet": packet.hex()}, len(log())
        udp.send(packet)
        try:
            udp.recv(65536)
            return {**case, "plain": plain.hex()}
        except TimeoutError:  # the first letter's case depends on the library's version
            return {**case, "error": re.search("Decrypt packet failed: (.*) from=", log()[logged:])[1].lower()}

    for size in 15, 16, 17, 24, 32, 33:
        key = rng.randbytes(size)
        try:
            with serf([key]):
                yield {"op": "key", "key": key.hex()}
        except Exited as exited:
            yield {"op": "key", "key": key.hex(), "error": re.search("key size .*", exited.args[0])[0]}
    for sizes in [16], [24, 16], [32, 24, 16]:
        keys = [rng.randbytes(size) for size in sizes]
        with serf(keys) as (udp, log):
            udp.send(seal(keys[-1], 1, ping(32)))
            yield from from_serf(udp.recv(65536))
            with socket.create_connection(udp.getpeername(), 20) as stream:
                head = struct.pack(">BI", ENCRYPT, 29 + len(plain := message(PING, SeqNo=9)))
                stream.sendall(head + seal(keys[0], 1, plain, head))
                response = stream.makefile("rb").read()
            yield from from_serf(response[5:], response[:5])
            for key, size in itertools.product(keys, (32, 33, 47)):
                fill = 16 - size % 16
                yield to_serf(seal(key, 1, ping(size)), ping(size))
                yield to_serf(seal(key, 0, ping(size) + bytes([fill]) * fill), ping(size))
            if len(keys) == 2:
                good = seal(keys[0], 1, ping(32))
                for packet in [seal(rng.randbytes(16), 1, ping(32)), seal(keys[0], 1, ping(32), b"label"), good[:-1], good[:28],
                               good[:20] + bytes([good[20] ^ 1]) + good[21:], b"\2" + good[1:], b"\0" + good[1:44]]:
                    yield to_serf(packet, ping(32))
                yield {**to_serf(seal(keys[0], 0, ping(45) + b"\7\7\3"), ping(45)), "note": "padding of unequal bytes"}
