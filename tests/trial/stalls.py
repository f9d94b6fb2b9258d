# SPDX-License-Identifier: Apache-2.0
"""Notices when a process, the disk or the whole machine is slow."""

import contextlib
import functools
import http.client
import os
import threading
import time
from collections.abc import Callable

from harness import request
from record import Record, Span
from server import HEALTH_PATH

STALL_SECONDS, PROBE_SECONDS = 1.25, 0.5


def watch(record: Record, addresses: dict[str, str], directory: str, closing: threading.Event) -> None:
    """Probes each named server and the directory's disk in the background, until `closing` is set."""
    probes = {name: functools.partial(request, "GET", address, HEALTH_PATH) for name, address in addresses.items()}
    for subject, probe in {**probes, "the disk": functools.partial(sync_disk, directory)}.items():
        threading.Thread(target=keep_probing, args=(record, subject, probe, closing), daemon=True).start()


def keep_probing(record: Record, subject: str, probe: Callable[[], object], closing: threading.Event) -> None:
    """Records a stall whenever the probe, or this process, is slow although the plan has not frozen the subject."""
    while not closing.is_set():
        began = time.time()
        time.sleep(PROBE_SECONDS)
        with contextlib.suppress(OSError, http.client.HTTPException):
            probe()
        if not any(span.subject == subject and span.overlaps(began, time.time()) for span in record.interruptions):
            note(record, subject, began)


def note(record: Record, subject: str, began: float) -> None:
    if time.time() - began > STALL_SECONDS:
        record.stalls.append(Span(subject, began, time.time()))


def sync_disk(directory: str) -> None:
    with open(os.path.join(directory, "probe"), "ab", buffering=0) as file:
        file.write(b".")
        os.fsync(file.fileno())
