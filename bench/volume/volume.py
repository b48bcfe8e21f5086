# SPDX-License-Identifier: Apache-2.0
"""Models of cloud volumes (device.cc) with a real file system on them. They need root, FUSE and loop devices.
The mounts are private to this process and its children."""

import contextlib
import ctypes
import fcntl
import mmap
import os
import pathlib
import struct
import subprocess
import tempfile
import time
from collections.abc import Iterator
from typing import NamedTuple

CLONE_NEWNS, MNT_DETACH = 0x20000, 2
LOOP_CONFIGURE, LOOP_CTL_ADD, LOOP_CTL_REMOVE = 0x4C0A, 0x4C80, 0x4C81
LO_FLAGS_AUTOCLEAR, LO_FLAGS_DIRECT_IO = 4, 16
QUEUE = {"write_cache": "write through", "scheduler": "none", "max_sectors_kb": "256", "read_ahead_kb": "128"}
MKFS = {"xfs": "mkfs.xfs -qfK", "ext4": "mkfs.ext4 -qF -E nodiscard,lazy_itable_init=1,lazy_journal_init=1"}
MOUNT_OPTIONS = {"xfs": "noatime", "ext4": "noatime,noinit_itable,no_prefetch_block_bitmaps"}


class Limits(NamedTuple):
    operations: float
    mebibytes: float
    write_ms: float = 1.0
    read_ms: float = 0.6

    def slowed(self, factor: float) -> "Limits":
        return Limits(self.operations / factor, self.mebibytes / factor, self.write_ms * factor, self.read_ms * factor)


GP3, FAST, UNLIMITED = Limits(3000, 125), Limits(16000, 1000), Limits(0, 1)


class Counts(NamedTuple):
    operations: float
    writes: float
    written: float
    read: float
    seconds: float

    def since(self, before: "Counts") -> "Counts":
        return Counts(*(now - then for now, then in zip(self, before, strict=True)))


def system_call(name: str, *arguments: int | bytes) -> None:
    if getattr(ctypes.CDLL(None, use_errno=True), name)(*arguments) != 0:
        raise OSError(ctypes.get_errno(), f"{name}: {os.strerror(ctypes.get_errno())}")


class Volume:
    def __init__(self, program: str, folder: pathlib.Path) -> None:
        self.fuse, panel = os.open("/dev/fuse", os.O_RDWR | os.O_NONBLOCK), os.memfd_create("panel")
        os.ftruncate(panel, mmap.PAGESIZE)
        self.panel = mmap.mmap(panel, mmap.PAGESIZE)
        self.server = subprocess.Popen([program, str(self.fuse), str(panel)], pass_fds=(self.fuse, panel),
                                       stdin=subprocess.PIPE, start_new_session=True)
        os.close(panel)
        self.number = 1000 + self.server.pid % 50000
        self.device, self.path = f"/dev/loop{self.number}", folder / str(self.number)

    @contextlib.contextmanager
    def attached(self) -> Iterator[None]:
        file = self.path.with_suffix(".blocks")
        self.path.mkdir()
        file.touch()
        options = f"fd={self.fuse},rootmode=100000,user_id=0,group_id=0,allow_other"
        system_call("mount", b"volume", bytes(file), b"fuse", 0, options.encode())
        os.close(self.fuse)
        assert self.server.stdin is not None
        self.server.stdin.close()
        blocks = os.open(file, os.O_RDWR | os.O_DIRECT)
        system_call("umount2", bytes(file), MNT_DETACH)
        with open("/dev/loop-control", "rb", buffering=0) as control:
            fcntl.ioctl(control, LOOP_CTL_ADD, self.number)
            loop = os.open(self.device, os.O_RDWR)
            flags = LO_FLAGS_AUTOCLEAR | LO_FLAGS_DIRECT_IO
            fcntl.ioctl(loop, LOOP_CONFIGURE, struct.pack("II52xI240x", blocks, 512, flags))
            os.close(blocks)
            try:
                for name, value in QUEUE.items():
                    pathlib.Path(f"/sys/block/loop{self.number}/queue/{name}").write_text(value)
                yield
            finally:
                self.unmount()
                os.close(loop)
                self.server.wait(60)
                fcntl.ioctl(control, LOOP_CTL_REMOVE, self.number)

    def limit(self, limits: Limits) -> None:
        self.panel[:32] = struct.pack("4d", limits.operations, limits.mebibytes * 2**20, limits.write_ms / 1e3,
                                      limits.read_ms / 1e3)

    def unmount(self) -> None:
        self.limit(UNLIMITED)
        subprocess.run(["umount", "--quiet", self.path], check=False)

    def mount(self, kind: str) -> None:
        subprocess.run(["mount", "-t", kind, "-o", MOUNT_OPTIONS[kind], self.device, self.path], check=True)

    def format(self, kind: str) -> None:
        """It has no limits afterwards."""
        self.unmount()
        struct.pack_into("d", self.panel, 32, 1)
        subprocess.run([*MKFS[kind].split(), self.device], check=True)
        self.mount(kind)

    def counts(self) -> Counts:
        return Counts._make((*struct.unpack_from("4d", self.panel, 40), time.monotonic()))


@contextlib.contextmanager
def volumes(program: str, count: int) -> Iterator[list[Volume]]:
    with tempfile.TemporaryDirectory(prefix="ottla-volume-") as folder, contextlib.ExitStack() as stack:
        # The servers stay outside the private mounts, so that they can serve the unmounting if this process dies.
        made = [Volume(program, pathlib.Path(folder)) for _ in range(count)]
        system_call("unshare", CLONE_NEWNS)
        subprocess.run(["mount", "--make-rprivate", "/"], check=True)
        for volume in made:
            stack.enter_context(volume.attached())
        yield made
