# SPDX-License-Identifier: Apache-2.0
"""The contestant `disk`: the synced writes that a load needs, without a broker, a client or a network.

A closed loop has a fixed number of bytes in flight. Here all of them are at the disk all the time, so a broker that
syncs before it acknowledges cannot be much faster.
"""

import concurrent.futures
import contextlib
import ctypes
import functools
import itertools
import mmap
import os
import tempfile
import threading
import time
from collections.abc import Callable

KIB, MIB = 2**10, 2**20
HUGE_PAGE_BYTES = 2 * MIB
RESERVED_BYTES = 16 * MIB
JOURNAL_BYTES = 32 * MIB

Pattern = Callable[[str, int, int, float, float], float]


class DirectFile:
    """A new file that is written with direct I/O, into space that is reserved ahead."""

    def __init__(self, folder: str, name: str, data: memoryview, syncs: bool) -> None:
        flags = os.O_CREAT | os.O_WRONLY | os.O_DIRECT | (os.O_DSYNC if syncs else 0)
        self.descriptor = os.open(os.path.join(folder, name), flags, 0o600)
        self.data, self.position, self.reserved_end = data, 0, 0

    def append(self, size: int) -> int:
        if self.position + size > self.reserved_end:
            os.posix_fallocate(self.descriptor, self.reserved_end, RESERVED_BYTES)
            self.reserved_end += RESERVED_BYTES
        written = os.pwrite(self.descriptor, self.data[:size], self.position)
        self.position += written
        return written


def random_block() -> memoryview:
    """On a huge page if there is one, like a busy journal's memory: a write is then one piece for the disk."""
    mapped = mmap.mmap(-1, 2 * HUGE_PAGE_BYTES, flags=mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS)
    with contextlib.suppress(OSError):
        mapped.madvise(mmap.MADV_HUGEPAGE)
    start = -ctypes.addressof(ctypes.c_char.from_buffer(mapped)) % HUGE_PAGE_BYTES
    block = memoryview(mapped)[start : start + MIB]
    block[:] = os.urandom(MIB)
    return block


def rate_of(steps: list[Callable[[], int]], seconds: float) -> float:
    """Repeats each step in a thread of its own; the bytes that they return, per second."""
    began = time.monotonic()

    def repeat(step: Callable[[], int]) -> int:
        total = 0
        while time.monotonic() < began + seconds:
            total += step()
        return total

    with concurrent.futures.ThreadPoolExecutor(len(steps)) as pool:
        return sum(pool.map(repeat, steps)) / (time.monotonic() - began)


def written_once(parent: str, logs: int, in_flight: int, warmup: float, seconds: float) -> float:
    """Bytes per second if each log's share of the bytes in flight is one synced write to its own file."""
    size, data = -(-in_flight // logs // (4 * KIB)) * 4 * KIB, random_block()
    with tempfile.TemporaryDirectory(dir=parent) as folder:
        files = [DirectFile(folder, f"log-{i}", data, syncs=True) for i in range(logs)]
        steps: list[Callable[[], int]] = [functools.partial(file.append, size) for file in files]
        try:
            rate_of(steps, warmup)
            return rate_of(steps, seconds)
        finally:
            for file in files:
                os.close(file.descriptor)


def through_journal(parent: str, logs: int, in_flight: int, warmup: float, seconds: float) -> float:
    """Bytes per second if all bytes in flight are one synced write to a reused journal, while another thread writes as
    many to the logs' files, 1 MiB at a time and without syncs."""
    data, due, capacity = random_block(), threading.Semaphore(0), threading.Semaphore(JOURNAL_BYTES // MIB)
    with tempfile.TemporaryDirectory(dir=parent) as folder:
        journal = DirectFile(folder, "journal", data, syncs=True)
        files = [DirectFile(folder, f"log-{i}", data, syncs=False) for i in range(logs)]
        in_rotation = itertools.cycle(files)

        def commit() -> int:
            if not capacity.acquire(timeout=0.01):
                return 0
            journal.position %= JOURNAL_BYTES
            written = sum(journal.append(in_flight) for _ in range(MIB // in_flight))
            due.release()
            return written

        def flush() -> int:
            if due.acquire(timeout=0.01):
                next(in_rotation).append(MIB)
                capacity.release()
            return 0

        try:
            rate_of([commit, flush], warmup)
            return rate_of([commit, flush], seconds)
        finally:
            for file in (journal, *files):
                os.close(file.descriptor)
