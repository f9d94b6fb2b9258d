# SPDX-License-Identifier: Apache-2.0
"""Reads and writes history.db.journal, whose events a starting alertmanager merges into its history."""

import pathlib
import struct
import zlib
from typing import NamedTuple

FIRING, DELIVERED = 1, 5
HEADER = b"tocsin journal 1 history " + struct.pack("<Q", 1)
TIME_AT, OTHER_TIME_AT, OTHER_TIME_TAG = 12, 21, 0x21  # an event begins with its kind, subject, time and other time


class Event(NamedTuple):
    record: bytes

    @property
    def kind(self):
        return self.record[1]

    @property
    def time(self):
        return struct.unpack_from("<q", self.record, TIME_AT)[0]

    def moved(self, move):
        """A copy whose times are move(time)."""
        record = bytearray(self.record)
        for at in [TIME_AT] + [OTHER_TIME_AT] * (record[OTHER_TIME_AT - 1] == OTHER_TIME_TAG):
            struct.pack_into("<q", record, at, move(struct.unpack_from("<q", record, at)[0]))
        return Event(bytes(record))


def path_of(am):
    return pathlib.Path(am.data, "history.db.journal")


def read(am):
    data, records, events = path_of(am).read_bytes()[8 + len(HEADER):], b"", []
    while data:
        end = 8 + struct.unpack_from("<I", data)[0]
        records, data = records + data[8:end], data[end:]
    while records:  # their lengths are varints of one or two bytes
        at, length = (1, records[0]) if records[0] < 128 else (2, records[0] - 128 + (records[1] << 7))
        events.append(Event(records[at:at + length]))
        records = records[at + length:]
    return events


def frame(payload):
    length = struct.pack("<I", len(payload))
    return length + struct.pack("<I", zlib.crc32(length + payload)) + payload


def write(am, events):
    records = b"".join(bytes([len(e.record) & 127 | 128, len(e.record) >> 7]) + e.record for e in events)
    path_of(am).write_bytes(frame(HEADER) + frame(records))
