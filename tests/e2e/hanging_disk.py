# SPDX-License-Identifier: Apache-2.0
"""Makes the disk of a program hang or fail; see hanging_disk.c."""

import contextlib
import os
import pathlib

TEMPORARY = "." + "[0-9a-f]" * 16  # the suffix of a file until it replaces another


class HangingDisk:
    """The data directory of one alertmanager, or its files whose names begin with `below`. `calls` may be "syncs"."""

    def __init__(self, world, am, below="", calls="all"):
        self.flag = os.path.join(world.folder, "disk-hangs")
        am.argv = ["env", f"LD_PRELOAD={world.program('hanging_disk.so')}", f"HANGING_FOLDER={am.data}{below and '/' + below}",
                   f"HANGING_WHILE={self.flag}", f"HANGING_CALLS={calls}", "ASAN_OPTIONS=verify_asan_link_order=0", *am.argv]

    def hang(self):
        with open(self.flag, "w", encoding="ascii"):
            pass

    def go_on(self):
        with contextlib.suppress(FileNotFoundError):
            os.remove(self.flag)


class FailingSyncs:
    """Inside `with`, the program cannot sync the files and directories whose names match the shell pattern."""

    def __init__(self, world, process, pattern):
        self.flag = pathlib.Path(world.folder, "syncs-fail")
        process.argv = ["env", f"LD_PRELOAD={world.program('hanging_disk.so')}", f"FAILING_SYNCS=*/{pattern}",
                        f"HANGING_WHILE={self.flag}", "ASAN_OPTIONS=verify_asan_link_order=0", *process.argv]

    def __enter__(self):
        self.flag.touch()

    def __exit__(self, *_):
        self.flag.unlink()
