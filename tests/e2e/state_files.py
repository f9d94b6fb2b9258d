# SPDX-License-Identifier: Apache-2.0
"""Writes the files from which an alertmanager, ours or the packaged one, loads its states
(alertmanager/states/journal/journal.h)."""

import os
import time
import uuid

# In front of a command: also a process of root obeys the files' permissions.
OBEYING_PERMISSIONS = [] if os.geteuid() else [
    "setpriv", "--inh-caps=-all", "--bounding-set=-dac_override,-dac_read_search"]


def set_permissions(directory, mode, prefixes=("",)):
    """Of all files below the directory whose names start with one of the prefixes."""
    for parent, _, names in os.walk(directory):
        for name in names:
            if name.startswith(prefixes):
                os.chmod(os.path.join(parent, name), mode)


def varint(n):
    out = bytearray()
    while n > 0x7f:
        out.append(n & 0x7f | 0x80)
        n >>= 7
    out.append(n)
    return bytes(out)


def chunk(number, data):
    """A field with a length: bytes, text or a message."""
    data = data.encode() if isinstance(data, str) else data
    return bytes([number << 3 | 2]) + varint(len(data)) + data


def timestamp(number, seconds):
    return chunk(number, b"\x08" + varint(int(seconds)))


def log_entry(i, now, filling=""):
    """Entry i was written i/100 s ago; the filling goes into the group's labels."""
    receiver = chunk(1, "team") + chunk(2, "webhook")
    told = (chunk(1, '{}:{group="told-%d%s"}' % (i, filling)) + chunk(2, receiver) + timestamp(5, now - 60 - i / 100) +
            chunk(6, varint(0x6d0094b400000000 + i)))
    return chunk(1, told) + timestamp(2, now + 86400)


def silence(i, now):
    matcher = chunk(2, "instance") + chunk(3, "host-%d" % i)
    body = (chunk(1, str(uuid.UUID(int=i + (4 << 76) + (8 << 60)))) + chunk(2, matcher) + timestamp(3, now - 60) +
            timestamp(4, now + 86400) + timestamp(5, now - 60) + chunk(8, "ops") + chunk(9, "being replaced") +
            chunk(11, chunk(1, matcher)))
    return chunk(1, body) + timestamp(2, now + 5 * 86400)


def write_states(am, entries, silences, entry_filling=""):
    """The files that a program loads when it starts. Returns the bytes of both."""
    now = time.time()
    os.makedirs(am.data)
    written = 0
    for name, records in (("nflog", (log_entry(i, now, entry_filling) for i in range(entries))),
                          ("silences", (silence(i, now) for i in range(silences)))):
        with open(os.path.join(am.data, name), "wb") as f:
            for record in records:
                written += f.write(varint(len(record)) + record)
    return written
