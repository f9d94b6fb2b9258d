# SPDX-License-Identifier: Apache-2.0
"""Real memory limits for the programs under test: a child of the test's own cgroup for each."""

import contextlib
import os
import tempfile
from collections.abc import Iterator
from pathlib import Path

import harness

V1_ROOT = Path("/sys/fs/cgroup/memory")
V2_ROOT = Path("/sys/fs/cgroup")


class Unavailable(Exception):
    """This user may not make a cgroup with a memory limit here."""


def own_cgroup() -> Path:
    paths = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
    return V1_ROOT / paths["memory"].lstrip("/") if "memory" in paths else V2_ROOT / paths[""].lstrip("/")


@contextlib.contextmanager
def limited(process: harness.Process, mib: int) -> Iterator[None]:
    """Each start of the process inside the block is under the limit. The process is killed at its end."""
    try:
        group = Path(tempfile.mkdtemp(prefix="tocsin-", dir=own_cgroup()))
    except (OSError, KeyError) as error:
        raise Unavailable(error) from error
    try:
        limit = next((f for f in (group / "memory.max", group / "memory.limit_in_bytes") if f.exists()), None)
        if not limit:
            raise Unavailable("the memory controller is not delegated")
        limit.write_text(str(mib << 20))
        process.argv = ["sh", "-c", 'echo $$ > "$0" && exec "$@"', str(group / "cgroup.procs"), *process.argv]
        yield
    finally:
        if process.popen:
            process.kill()
        os.rmdir(group)
