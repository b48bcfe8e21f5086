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

import machine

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


def evict(*folders: str) -> None:
    for path in segments(*folders):
        with contextlib.suppress(FileNotFoundError), path.open("rb") as file:
            os.fdatasync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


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
    """Holds memory that is in use, and frees it as fast as the page cache grows. The kernel hands out the pages that
    were freed last, so the cache gets those, as it gets reclaimed pages on a server whose memory is full."""

    LEAD_BYTES = 64 * 2**20
    INTERVAL_SECONDS = 0.02

    def __init__(self, gibibytes: float) -> None:
        self.size = int(min(gibibytes * 2**30, meminfo("MemAvailable") / 3)) // PIECE * PIECE
        self.memory: mmap.mmap | None = None
        self.stopped = threading.Event()
        self.thread: threading.Thread | None = None

    def refill(self) -> None:
        """Call it before a timed step."""
        self.stop()
        if self.size == 0:
            return
        if self.memory is None:
            self.memory = mmap.mmap(-1, self.size, flags=mmap.MAP_PRIVATE)
            with contextlib.suppress(OSError):
                self.memory.madvise(mmap.MADV_HUGEPAGE)
        self.memory[:: mmap.PAGESIZE] = b"x" * (self.size // mmap.PAGESIZE)
        self.stopped.clear()
        self.thread = threading.Thread(target=self.release, args=(self.memory, meminfo("Cached")), daemon=True)
        self.thread.start()

    def release(self, memory: mmap.mmap, cached_before: int) -> None:
        freed = 0
        while freed < self.size and not self.stopped.wait(self.INTERVAL_SECONDS):
            due = min(meminfo("Cached") - cached_before + self.LEAD_BYTES, self.size) // PIECE * PIECE
            if due > freed:
                memory.madvise(mmap.MADV_DONTNEED, freed, due - freed)
                freed = due

    def stop(self) -> None:
        if self.thread is not None:
            self.stopped.set()
            self.thread.join()
            self.thread = None

    def close(self) -> None:
        self.stop()
        if self.memory is not None:
            self.memory.close()
            self.memory = None
