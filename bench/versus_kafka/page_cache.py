# SPDX-License-Identifier: Apache-2.0
"""Makes the page cache of a virtual machine behave like that of a server in service, for both brokers alike.

Some virtual machines drop idle pages although memory is free, and return freed pages to their host. A broker then reads
the disk for records that a server would have cached, and pays several times a server's price for each new page.
"""

import contextlib
import ctypes
import mmap
import os
import pathlib
import sys
import threading

from bench.versus_kafka import machine

PIECE = 2 * 2**20
LIBC = ctypes.CDLL(None, use_errno=True)
LIBC.mmap.restype = ctypes.c_void_p
LIBC.mmap.argtypes = [ctypes.c_void_p, ctypes.c_size_t, ctypes.c_int, ctypes.c_int, ctypes.c_int, ctypes.c_long]
LIBC.mincore.argtypes = [ctypes.c_void_p, ctypes.c_size_t, ctypes.c_char_p]
LIBC.mlock.argtypes = LIBC.munmap.argtypes = [ctypes.c_void_p, ctypes.c_size_t]


def meminfo(name: str) -> int:
    return int(machine.first_match(rf"^{name}:\s*(\d+)", "/proc/meminfo")) * 1024


def segments(*folders: str) -> list[pathlib.Path]:
    """The segment files of all topics below these folders, except the internal ones."""
    found = (path for folder in folders for path in pathlib.Path(folder).rglob("0*.log"))
    return sorted(path for path in found if not path.parent.name.startswith("__"))


class LockedSegments:
    """Keeps the cached pieces of segments in memory until `close`, up to half of the memory. It reads nothing, so a
    broker that bypasses the page cache gains nothing."""

    def __init__(self, *folders: str) -> None:
        self.folders = folders
        self.pieces: dict[tuple[pathlib.Path, int], int] = {}
        self.max_pieces = meminfo("MemTotal") // 2 // PIECE

    def update(self) -> None:
        """Locks what was cached since the last call."""
        for path in segments(*self.folders):
            with contextlib.suppress(FileNotFoundError), path.open("rb") as file:
                for start in range(0, os.fstat(file.fileno()).st_size - PIECE + 1, PIECE):
                    if (path, start) not in self.pieces and len(self.pieces) < self.max_pieces:
                        self.lock(path, file.fileno(), start)

    def lock(self, path: pathlib.Path, descriptor: int, start: int) -> None:
        address = LIBC.mmap(None, PIECE, mmap.PROT_READ, mmap.MAP_SHARED, descriptor, start)
        resident = ctypes.create_string_buffer(PIECE // mmap.PAGESIZE)
        if LIBC.mincore(address, PIECE, resident) == 0 and 0 not in resident.raw:
            if LIBC.mlock(address, PIECE) == 0:
                self.pieces[path, start] = address
                return
            why = os.strerror(ctypes.get_errno())
            print(f"cannot lock cached pages, so they may be dropped: {why}", file=sys.stderr)
            self.max_pieces = 0
        LIBC.munmap(address, PIECE)

    def close(self) -> None:
        while self.pieces:
            LIBC.munmap(self.pieces.popitem()[1], PIECE)


class RecycledPages:
    """Holds memory, frees it as fast as other uses of memory grow, and takes it back as soon as they shrink. The kernel
    hands out the pages that were freed last, so the page cache gets those, as it gets reclaimed pages on a server
    whose memory is full. They are never free for long enough to go back to the host."""

    LEAD_BYTES = 64 * 2**20
    INTERVAL_SECONDS = 0.02

    def __init__(self, gibibytes: float) -> None:
        self.size = int(min(gibibytes * 2**30, meminfo("MemAvailable") * 0.4)) // PIECE * PIECE
        self.memory = mmap.mmap(-1, self.size + PIECE, flags=mmap.MAP_PRIVATE)
        with contextlib.suppress(OSError):
            self.memory.madvise(mmap.MADV_HUGEPAGE)
        # It keeps the sum of all uses, with what it holds, at the target.
        self.held = self.target = 0
        self.lock, self.stopped = threading.Lock(), threading.Event()
        self.thread = threading.Thread(target=self.follow, daemon=True)
        if self.size > 0:
            self.thread.start()

    @staticmethod
    def used() -> int:
        return meminfo("Cached") + meminfo("AnonPages")

    def hold(self, size: int) -> None:
        if size < self.held:
            self.memory.madvise(mmap.MADV_DONTNEED, size, self.held - size)
        for start in range(self.held, size, PIECE):
            self.memory[start : start + PIECE : mmap.PAGESIZE] = b"x" * (PIECE // mmap.PAGESIZE)
        self.held = size

    def refill(self) -> None:
        """Holds all of its size again, after other uses have grown for good."""
        with self.lock:
            self.hold(self.size)
            self.target = self.used() - self.LEAD_BYTES

    def adjust(self) -> None:
        with self.lock:
            others = self.used() - self.held
            self.target = min(self.target, others + self.size)  # It cannot take back more than its size.
            wanted = max(0, self.target - others) // PIECE * PIECE
            if not self.held <= wanted <= self.held + self.LEAD_BYTES:
                self.hold(wanted)

    def follow(self) -> None:
        while not self.stopped.wait(self.INTERVAL_SECONDS):
            self.adjust()

    def close(self) -> None:
        self.stopped.set()
        if self.size > 0:
            self.thread.join()
        self.memory.close()
