# SPDX-License-Identifier: Apache-2.0
"""Runs a command beside a FUSE volume that passes through to a folder, with one habit of a network file system.

    unshare --map-root-user --mount network_volume.py <habit> <folder> <mount point> <command…>

fresh-inodes: as on 9p without a cache, a directory that nobody has open gets a new inode at each lookup.
strict-locks: as on SMB, a range that is locked for reading cannot be locked for writing.

The messages are those of <linux/fuse.h>, version 7.28. Only the operations that the servers need are implemented.
"""

import contextlib
import ctypes
import errno
import fcntl
import itertools
import os
import signal
import stat
import struct
import sys

OPERATIONS = {1: "lookup", 3: "getattr", 4: "setattr", 9: "mkdir", 10: "unlink", 12: "rename", 14: "open", 15: "read",
              16: "write",
              17: "statfs", 18: "release", 20: "ignore", 25: "flush", 26: "init", 27: "opendir", 28: "readdir", 29: "releasedir",
              30: "ignore", 32: "lock", 33: "lock", 34: "ignore", 35: "create"}
WITHOUT_REPLY = {2, 36, 42}  # forget, interrupt, batch_forget
HEADER_BYTES = 40
POSIX_LOCKS, BIG_WRITES, DIRECT_IO, SETS_SIZE = 2, 32, 1, 8
PR_SET_PDEATHSIG = 1


def attributes(path):
    s = os.lstat(path)
    times = [int(s.st_atime), int(s.st_mtime), int(s.st_ctime), 0, 0, 0]
    return struct.pack("6Q10I", s.st_ino, s.st_size, s.st_blocks, *times, s.st_mode, s.st_nlink, 0, 0, 0, 4096, 0)


def opened(fd):
    return struct.pack("QII", fd, DIRECT_IO, 0)


class Volume:
    """Each operation takes the node's number and the request's body, and returns the reply's body or None."""

    def __init__(self, habit, folder):
        self.habit, self.paths, self.nodes, self.numbers = habit, {1: folder}, {}, itertools.count(2)
        self.open_directories, self.locks = [], {}

    def child(self, node, names, index=0):
        return os.path.join(self.paths[node], names.split(b"\0")[index].decode())

    def entry(self, path):
        is_idle_directory = stat.S_ISDIR(os.lstat(path).st_mode) and self.nodes.get(path) not in self.open_directories
        if path not in self.nodes or (self.habit == "fresh-inodes" and is_idle_directory):
            self.nodes[path] = next(self.numbers)
            self.paths[self.nodes[path]] = path
        return struct.pack("4Q2I", self.nodes[path], 0, 0, 0, 0, 0) + attributes(path)

    def init(self, node, body):
        flags = BIG_WRITES | (POSIX_LOCKS if self.habit == "strict-locks" else 0)
        return struct.pack("4I2H2I", 7, 28, 0, flags, 16, 12, 1 << 17, 1) + bytes(36)

    def ignore(self, node, body):
        pass

    def statfs(self, node, body):
        return struct.pack("5Q4I", *[1 << 22] * 5, 4096, 255, 4096, 0) + bytes(24)

    def lookup(self, node, body):
        return self.entry(self.child(node, body))

    def getattr(self, node, body):
        return bytes(16) + attributes(self.paths[node])

    def setattr(self, node, body):
        changed, _, _, size = struct.unpack_from("IIQQ", body)
        if changed & SETS_SIZE:
            os.truncate(self.paths[node], size)
        return self.getattr(node, body)

    def mkdir(self, node, body):
        os.mkdir(self.child(node, body[8:]))
        return self.lookup(node, body[8:])

    def unlink(self, node, body):
        os.unlink(self.child(node, body))
        self.nodes.pop(self.child(node, body), None)

    def rename(self, node, body):
        old, new = self.child(node, body[8:]), self.child(struct.unpack_from("Q", body)[0], body[8:], 1)
        os.rename(old, new)
        self.nodes[new] = self.nodes.pop(old)
        self.paths[self.nodes[new]] = new

    def create(self, node, body):
        fd = os.open(self.child(node, body[16:]), os.O_RDWR | os.O_CREAT)
        return self.lookup(node, body[16:]) + opened(fd)

    def open(self, node, body):
        return opened(os.open(self.paths[node], os.O_RDWR))

    def read(self, node, body):
        fd, offset, size = struct.unpack_from("QQI", body)
        return os.pread(fd, size, offset)

    def write(self, node, body):
        fd, offset = struct.unpack_from("QQ", body)
        return struct.pack("II", os.pwrite(fd, body[40:], offset), 0)

    def flush(self, node, body):
        self.locks.pop(node, None)

    def release(self, node, body):
        os.close(struct.unpack_from("Q", body)[0])

    def lock(self, node, body):
        first, last, kind = struct.unpack_from("QQI", body, 16)
        held = self.locks.get(node, [])
        untouched = [(begin, end) for begin, end in held if end < first or last < begin]
        if kind == fcntl.F_WRLCK and untouched != held:
            raise OSError(errno.EACCES, "locked")
        self.locks[node] = untouched if kind == fcntl.F_UNLCK else [*untouched, (first, last)]

    def opendir(self, node, body):
        self.open_directories.append(node)
        return bytes(16)

    def readdir(self, node, body):
        offset = struct.unpack_from("QQ", body)[1]
        names = list(enumerate(sorted(os.listdir(self.paths[node].encode())), 1))[offset:offset + 20]
        return b"".join(struct.pack("QQII", i, i, len(name), 0) + name + bytes(-len(name) % 8) for i, name in names)

    def releasedir(self, node, body):
        self.open_directories.remove(node)


def serve(device, volume):
    while True:
        request = os.read(device, 1 << 20)
        _, operation, unique, node = struct.unpack_from("IIQQ", request)
        if operation in WITHOUT_REPLY:
            continue
        code, reply = -errno.ENOSYS, b""
        try:
            if operation in OPERATIONS:
                code, reply = 0, getattr(volume, OPERATIONS[operation])(node, request[HEADER_BYTES:]) or b""
        except OSError as error:
            code = -error.errno
        with contextlib.suppress(FileNotFoundError):  # the caller has gone
            os.write(device, struct.pack("IiQ", 16 + len(reply), code, unique) + reply)


def main(habit, folder, mount_point, *command):
    libc, device = ctypes.CDLL(None), os.open("/dev/fuse", os.O_RDWR)
    if libc.mount(b"volume", mount_point.encode(), b"fuse", 0, b"fd=%d,rootmode=40000,user_id=0,group_id=0" % device) != 0:
        sys.exit("FUSE cannot be mounted")
    command_pid = os.getpid()
    if os.fork() != 0:
        os.execvp(command[0], command)
    libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
    if os.getppid() == command_pid:  # otherwise the command has already ended
        serve(device, Volume(habit, folder))


if __name__ == "__main__":
    main(*sys.argv[1:])
