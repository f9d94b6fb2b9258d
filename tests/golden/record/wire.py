# SPDX-License-Identifier: Apache-2.0
"""As much of protobuf, MessagePack, LZW and Snappy as it takes to talk to upstream."""
import io
import struct


def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def read_varint(stream):
    byte = stream.read(1)[0]
    return byte if byte < 128 else byte & 127 | read_varint(stream) << 7


def delimited(data):
    return varint(len(data)) + data


def records(data):
    stream = io.BytesIO(data)
    while stream.tell() < len(data):
        yield stream.read(read_varint(stream))


# A schema maps field numbers to (name, type). A type is int, str, bytes, a schema, or a list of one of them.
def encode(schema, message):
    out = b""
    for number, (name, kind) in schema.items():
        if name in message:
            kind, values = (kind[0], message[name]) if isinstance(kind, list) else (kind, [message[name]])
            for value in values:
                if kind is int:
                    out += varint(number << 3) + varint(int(value))
                else:
                    data = (
                        value.encode() if kind is str else bytes.fromhex(value["hex"]) if kind is bytes else encode(kind, value)
                    )
                    out += varint(number << 3 | 2) + delimited(data)
    return out


def decode(schema, data):
    stream, message = io.BytesIO(data), {}
    while stream.tell() < len(data):
        number, form = divmod(read_varint(stream), 8)
        name, kind = schema[number]
        value = read_varint(stream) if form == 0 else stream.read(8 if form == 1 else read_varint(stream))
        if kind == [int]:  # packed hashes, as strings since JSON readers round them
            packed, message[name] = io.BytesIO(value), []
            while packed.tell() < len(value):
                message[name].append(str(read_varint(packed)))
        elif isinstance(kind, list):
            message.setdefault(name, []).append(decode(kind[0], value))
        elif isinstance(kind, dict):
            message[name] = decode(kind, value)
        else:
            message[name] = value.decode() if kind is str else {"hex": value.hex()} if kind is bytes else value
    return message


def pack(value):
    if isinstance(value, dict):
        return bytes([0x80 | len(value)]) + b"".join(pack(k) + pack(v) for k, v in value.items())
    if isinstance(value, int):
        return bytes([0xc2 + value]) if isinstance(value, bool) else struct.pack(">BI", 0xce, value)
    data = value.encode() if isinstance(value, str) else value
    return struct.pack(">BH", 0xda, len(data)) + data


def unpack(stream):
    tag = stream.read(1)[0]
    if tag < 0x80:
        return tag
    if tag < 0x90:
        return {unpack(stream).decode(): unpack(stream) for _ in range(tag & 15)}
    if 0xa0 <= tag < 0xc0 or tag == 0xda:
        return stream.read(int.from_bytes(stream.read(2)) if tag == 0xda else tag & 31)
    if 0xcc <= tag <= 0xd3:
        return int.from_bytes(stream.read(1 << (tag & 3)))
    return {0xc0: None, 0xc2: False, 0xc3: True}[tag]


def unlzw(data):
    bits, out, code = int.from_bytes(data, "little"), b"", 256
    while code != 257:
        if code == 256:
            table, previous = [bytes([i]) for i in range(256)] + [b"", b""], b""
        else:
            entry = table[code] if code < len(table) else previous + previous[:1]
            table += [previous + entry[:1]] if previous else []
            out, previous = out + entry, entry
        bits, code = divmod(bits, 1 << min(len(table).bit_length(), 12))
    return out


def unsnappy(data):
    stream, out = io.BytesIO(data), bytearray()
    size = read_varint(stream)
    while len(out) < size:
        n, kind = divmod(stream.read(1)[0], 4)
        if kind == 0:
            out += stream.read(1 + (n if n < 60 else int.from_bytes(stream.read(n - 59), "little")))
            continue
        offset = int.from_bytes(stream.read(1 << (kind - 1)), "little")
        length, offset = (4 + (n & 7), n >> 3 << 8 | offset) if kind == 1 else (n + 1, offset)
        for _ in range(length):
            out.append(out[-offset])
    return bytes(out)
