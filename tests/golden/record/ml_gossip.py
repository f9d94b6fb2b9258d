# SPDX-License-Identifier: Apache-2.0
"""The gossip protocol, seen by a peer. All members have the addresses of the recorder's own sockets."""
import io
import itertools
import re
import socket
import struct
import time
import zlib

from am_matchers import silence
from rig import Alertmanager, free_address, in_parallel, topic
from wire import pack, unlzw, unpack

PING, INDIRECT_PING, ACK, SUSPECT, ALIVE, DEAD, PUSHPULL, COMPOUND, USER, COMPRESS = range(10)
CRC = 12
NEWS = {"suspect": SUSPECT, "alive": ALIVE, "dead": DEAD}
STATES = ["alive", "suspect", "dead", "left"]
LOOPBACK, VSN = bytes([127, 0, 0, 1]), [1, 5, 2, 0, 0, 0]


def message(kind, **fields):
    return bytes([kind]) + pack(fields)


def fields_of(data):
    return unpack(io.BytesIO(data[1:]))


def children(data):
    if data[0] == COMPOUND:
        stream = io.BytesIO(data[2:])
        return [stream.read(n) for n in struct.unpack(f">{data[1]}H", stream.read(2 * data[1]))]
    return [unlzw(fields_of(data)["Buf"])] if data[0] == COMPRESS else [data[5:]] if data[0] == CRC else []


def layers(data):
    return [data] + [layer for child in children(data) for layer in layers(child)]


def state_of(data):
    """The header, the members and the user state of a push/pull."""
    stream = io.BytesIO(layers(data)[-1][1:])
    header = unpack(stream)
    return header, [unpack(stream) for _ in range(header["Nodes"])], stream.read()


def readable(fields):
    return {key: value.decode() if key in ("Node", "From", "Name", "SourceNode") else
            {"hex": value.hex()} if isinstance(value, bytes) else value for key, value in fields.items() if value is not None}


def decoded(data):
    inner = [decoded(child) for child in children(data)]
    if data[0] == PUSHPULL:
        header, members, _ = state_of(data)
        return {"type": PUSHPULL, "header": header, "states": list(map(readable, members))}
    if inner:
        return {"type": data[0], **({"parts": inner} if data[0] == COMPOUND else {"inner": inner[0]})}
    return {"type": data[0], "fields": {} if data[0] == USER else readable(fields_of(data))}


class Peer(Alertmanager):
    """An Alertmanager whose timers do not run, so it only responds."""

    def __init__(self, name="self", label="", **more):
        address = free_address()
        self.target, self.sockets = (
            ("127.0.0.1", int(address.split(":")[1])),
            [socket.socket(type=socket.SOCK_DGRAM) for _ in "ab"],
        )
        for udp in self.sockets:
            udp.bind(("127.0.0.1", 0))
            udp.settimeout(10)
        self.ports = {9094: self.target[1], 7001: self.sockets[0].getsockname()[1], 7002: self.sockets[1].getsockname()[1]}
        flags = [f"--cluster.{timer}-interval=1h" for timer in ("gossip", "probe", "pushpull", "reconnect")]
        super().__init__(flags=[*flags, f"--cluster.peer-name={name}", f"--cluster.label={label}", "--log.level=debug"],
                         cluster=address, **more)

    def send(self, data):
        self.sockets[0].sendto(data, self.target)
        time.sleep(0.15)  # upstream queues most messages for another thread

    def receive(self):
        return self.sockets[0].recv(65536)

    def drain(self):
        """Pings until no gossip comes with the ack, and returns the packets that had some."""
        def ping():
            self.sockets[0].sendto(message(PING, SeqNo=1), self.target)
            return self.receive()
        return list(itertools.takewhile(lambda packet: layers(packet)[-1][0] != ACK, iter(ping, None)))

    def stream(self, data):
        with socket.create_connection(self.target, 20) as connection:
            connection.sendall(data)
            return connection.makefile("rb").read()

    def exchange(self, members=(), state=b""):
        header = message(PUSHPULL, Nodes=len(members), UserStateLen=len(state), Join=False)
        return self.stream(header + b"".join(pack(self.to_wire(member)) for member in members) + state)

    def tell(self, kind, news):
        self.send(message(NEWS[kind], **self.to_wire(news)))

    def to_wire(self, news):
        convert = {"addr": socket.inet_aton, "port": self.ports.get, "vsn": bytes, "state": STATES.index, "incarnation": int}
        return {key.title(): convert.get(key, str)(value) for key, value in news.items()}

    def from_wire(self, fields):
        convert = {"Addr": socket.inet_ntoa, "Port": {real: port for port, real in self.ports.items()}.get, "Vsn": list,
                   "State": STATES.__getitem__, "Incarnation": int}
        return {key.lower(): convert.get(key, bytes.decode)(value) for key, value in fields.items() if value not in (None, b"")}

    def table(self):
        return {m.pop("name"): m for m in map(self.from_wire, state_of(self.exchange())[1])}


def member(**fields):
    return {"addr": "127.0.0.1", "port": 7001, "incarnation": 1, "vsn": VSN, **fields}


def accusation(node, accuser, incarnation=1):
    return {"node": node, "from": accuser, "incarnation": incarnation}


def members_case(story):
    steps, kinds = [], {number: kind for kind, number in NEWS.items()}
    with Peer() as peer:
        peer.drain()
        for kind, news in story:
            logged = len(peer.log())
            peer.exchange(news) if kind == "push" else peer.tell(kind, news)
            sent = sorted({layer for packet in peer.drain() for layer in layers(packet) if layer[0] in kinds})
            events = re.findall(r'Notify(Join|Leave|Update).*"node":"(\w+)"', peer.log()[logged:])
            steps.append({kind: news, "table": peer.table(), "events": [{event.lower(): node} for event, node in events],
                          "sent": [{"type": kinds[data[0]], **peer.from_wire(fields_of(data))} for data in sent],
                          "health": int(peer.metric("alertmanager_cluster_health_score"))})
    return {"need_vsn": True, "steps": steps}


@topic("ml-members")
def members(rng):
    def step(i):
        node, incarnation = rng.choice(["a", "a", "a", "self"]), rng.randint(1, 2 + i // 3)
        place = member(incarnation=incarnation, port=9094 if node == "self" else rng.choice([7001, 7001, 7002]),
                       meta=rng.choice(["", "", "m"]))
        return rng.choice([("alive", {"node": node, **place}), ("push", [{"name": node, "state": rng.choice(STATES), **place}]),
                           (rng.choice(["suspect", "dead"]), accusation(node, rng.choice("ab"), incarnation))])

    confirmations = [("push", [member(name=name, state="alive") for name in "abcd"])]
    confirmations += [("suspect", accusation("a", accuser)) for accuser in "bbccde"]
    return in_parallel(
        members_case, [confirmations] + [[("alive", member(node="a")), *map(step, range(9))] for _ in range(12)], 3
    )


@topic("ml-numbers")
def retransmissions(_):
    with Peer() as peer:
        for nodes in 2, 9, 10, 99, 100:
            peer.exchange([member(name=f"m{i}", state="alive") for i in range(1, nodes)])
            peer.drain()
            peer.tell("alive", member(node="m1", incarnation=nodes))
            yield {"kind": "retransmit_limit", "mult": 4, "nodes": nodes, "limit": len(peer.drain())}


def queue_case(story):
    """Queues alive messages, whose sizes differ by their metadata. Each ack takes as many as fit into its packet."""
    def take():
        peer.sockets[0].sendto(message(PING, SeqNo=1), peer.target)
        ack, *taken = (layer for layer in layers(peer.receive()) if layer[0] in (ACK, ALIVE))
        return {"get": {"overhead": 2, "limit": 1400 - 2 - len(ack)},
                "messages": [{"tag": fields_of(data)["Meta"].decode().rstrip("."), "bytes": len(data)} for data in taken]}

    names, steps = "abcdefgh", []
    with Peer() as peer:
        peer.exchange([member(name=name, state="alive", meta="." * 32) for name in names])
        frame = next(len(data) - 32 for packet in peer.drain() for data in layers(packet) if data[0] == ALIVE
                     and fields_of(data)["Node"] == b"a")
        for i, (name, size) in enumerate(story, 2):
            if name:
                peer.tell("alive", member(node=name, incarnation=i, meta=f"{name}{i}".ljust(size - frame, ".")))
            steps.append({"queue": {"tag": f"{name}{i}", "bytes": size}, "name": name} if name else take())
        while steps[-1].get("messages") != []:
            steps.append(take())
    return {"mult": 4, "nodes": len(names) + 1, "steps": steps}


@topic("ml-queue")
def queue(rng):
    def story(sizes):
        news = [(name, rng.choice(sizes)) for name in "abcdefgh" + "".join(rng.choices("abcdefgh", k=6))]
        return news[:7] + rng.sample(news[7:] + [("", 0)] * 7, 14)
    return in_parallel(queue_case, [story(sizes) for sizes in ([300], [460, 461, 462], [120, 340, 550], range(110, 560)) * 2], 3)


@topic("ml-address")
def versions(_):
    for layer, remote in [("protocol", v) for v in ([1, 5, 5], [2, 2, 2], [3, 5, 3], [1, 1, 1], [1, 6, 6])] + [
            ("delegate", v) for v in ([0, 1, 0], [0, 1, 1], [1, 1, 1])]:
        with Peer() as peer:
            own = peer.table()["self"]["vsn"]
            peer.exchange([member(name="a", state="alive", vsn=remote + own[3:] if layer == "protocol" else own[:3] + remote)])
            yield {"op": "versions", "for": layer, "local": [own[:3] if layer == "protocol" else own[3:]], "remote": [remote],
                   "ok": "a" in peer.table()}


def capture():
    """Packets and stream responses with every kind of message."""
    with Peer() as peer:
        streams = [peer.exchange(), peer.stream(message(PING, SeqNo=70000))]
        peer.tell(
            "alive", member(node="127.0.0.1", meta="m", incarnation=300)
        )  # acks have a CRC if the address is a member's name
        packets = peer.drain()[:1]
        peer.send(message(INDIRECT_PING, SeqNo=200, Target=LOOPBACK, Port=peer.ports[7001], Node="other", Nack=True))
        packets += [peer.receive(), peer.receive()]
        for kind in "suspect", "dead":
            peer.tell(kind, accusation("127.0.0.1", "an accuser whose name has over 31 bytes", 70000))
            packets += peer.drain()[:1]
        peer.post("silences", silence([{"name": "kiln", "op": "=", "value": "hot" * 40}]))
        return packets + peer.drain()[:1], streams + [peer.exchange()]


def tolerance():
    ping = message(PING, SeqNo=9, Node="am-test")
    odd = [ping, ping[:-1], ping + b"more", message(PING, SeqNo=9, Node="other"), message(PING, SeqNo=9, Extra={"a": 1}),
           message(PING, SeqNo="nine"), message(PING), b"\x63" + ping, b"\xf4\x01x" + ping, bytes([COMPOUND])]
    odd += [struct.pack(">BI", CRC, zlib.crc32(ping) ^ damage) + ping for damage in (0, 1)]
    odd += [struct.pack(">BBHH", COMPOUND, 2, first, 50) + ping for first in (len(ping), 60)]
    with Peer("am-test") as peer:
        peer.drain()
        peer.sockets[0].settimeout(0.5)
        for data in odd:
            peer.send(data)
            try:
                yield {"hex": data.hex(), "expect": f"ack {fields_of(layers(peer.receive())[-1])['SeqNo']}"}
            except TimeoutError:
                yield {"hex": data.hex(), "expect": "no answer"}


@topic("gossip-packets")
def packets(_):
    def case(data):
        return {"hex": data.hex(), "decoded": decoded(data), "has_signed_length": b"UserStateLen\xd1" in layers(data)[-1]}

    udp, tcp = (map(case, captured) for captured in capture())
    return {"captured_udp": udp, "captured_tcp": tcp, "decoder_tolerance": tolerance()}


@topic("ml-framing")
def framing(_):
    for data in dict.fromkeys(layer for packet in capture()[0] for layer in layers(packet)):
        parts = [child.hex() for child in children(data)]
        if data[0] == COMPOUND:
            yield {"op": "compound", "parts": parts, "packet": data.hex()}
        elif data[0] == CRC:
            yield {"op": "crc", "payload": parts[0], "packet": data.hex()}
        elif data[0] not in (USER, COMPRESS):
            yield {"op": "message", **decoded(data), "packet": data.hex()}


@topic("ml-compress")
def compression(rng):
    with Peer() as peer:
        for comment in "a" * 600, "".join(chr(rng.randrange(32, 127)) for _ in range(5000)):  # the second fills the code table
            peer.post("silences", silence([{"name": "a", "op": "=", "value": "b"}], comment=comment))
            code = fields_of(peer.exchange())["Buf"]
            yield {"op": "encode", "data": unlzw(code).hex(), "lzw_length": len(code), "lzw_crc32": zlib.crc32(code)}


@topic("ml-label")
def labels(_):
    for label in "k", "brennöfen", "k" * 255:
        with Peer(label=label) as peer:
            peer.send(bytes([244, len(label.encode())]) + label.encode() + message(PING, SeqNo=1))
            packet = peer.receive()
        rest = packet.partition(label.encode())[2].hex()
        yield {"op": "add", "label": label, "data": rest, "result": packet.hex()}
        yield {"op": "remove", "over": "packet", "label": label, "data": packet.hex(), "rest": rest}
