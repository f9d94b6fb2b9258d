# SPDX-License-Identifier: Apache-2.0
"""Makes the disk of a program hang; see hanging_disk.c."""

import contextlib
import os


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
