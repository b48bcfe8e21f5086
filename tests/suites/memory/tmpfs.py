# SPDX-License-Identifier: Apache-2.0
"""Files on a tmpfs count against the memory limit, so journals stay small there, and the broker survives."""

import contextlib
import pathlib
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import NamedTuple

from tests.integration.control_group import Group
from tests.integration.wire import Wire, batch
from tests.support.harness import Broker

MIB = 1024 * 1024
LIMIT = 512 * MIB
SHARDS = 8
PARTITIONS = 32
WRITERS = 4
# Retention keeps the segments small, while far more than the limit passes through the journals.
TOPIC = {"segment.bytes": str(MIB), "retention.bytes": "1"}
SETTINGS = [f"ottla.shards={SHARDS}", "log.retention.check.interval.ms=100"]


class Case(NamedTuple):
    directories: int
    tmpfs_bytes: int
    batch_bytes: int
    total_bytes: int
    max_journal_bytes: int


CASES = [
    Case(1, 4096 * MIB, 16_000, 1200 * MIB, 32 * MIB),
    Case(4, 4096 * MIB, 16_000, 600 * MIB, 32 * MIB),
    # Such a batch extends its file.
    Case(1, 4096 * MIB, 1_000_000, 1200 * MIB, 64 * MIB),
    Case(1, 64 * MIB, 16_000, 32 * MIB, 8 * MIB),
]


@contextlib.contextmanager
def mounted(size: int) -> Iterator[str]:
    with tempfile.TemporaryDirectory(prefix="ottla-tmpfs-") as folder:
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "ottla-test", folder], check=True)
        try:
            yield folder
        finally:
            subprocess.run(["umount", "-l", folder], check=True)


class LimitedBroker(Broker):
    def __init__(self, group: Group, folder: str, directories: int) -> None:
        super().__init__(*SETTINGS, directory=folder)
        self.group = group
        self.data = ",".join(f"{folder}/logs-{number}/" for number in range(directories))

    def command(self) -> list[str]:
        return list(self.group.inside(super().command()))


def write(port: int, first: int, case: Case, failures: list[str]) -> None:
    records = batch([b"x" * case.batch_bytes], int(time.time() * 1000))
    try:
        with contextlib.closing(Wire(port, 120)) as wire:
            for number in range(case.total_bytes // case.batch_bytes // WRITERS):
                error, _ = wire.produce("events", records, partition=(first + number * WRITERS) % PARTITIONS)
                assert error == 0, f"produce failed with error {error}"
    except (OSError, AssertionError) as problem:
        failures.append(f"writer {first}: {problem}")


def run_case(case: Case, group: Group, folder: str) -> list[str]:
    failures: list[str] = []
    with LimitedBroker(group, folder, case.directories) as broker:
        with contextlib.closing(Wire(broker.port)) as wire:
            wire.create_topic("events", PARTITIONS, TOPIC)
        began = time.monotonic()
        writers = [threading.Thread(target=write, args=(broker.port, n, case, failures)) for n in range(WRITERS)]
        for writer in writers:
            writer.start()
        for writer in writers:
            writer.join()
        # Journal files never shrink, so this is their peak.
        journals = sum(path.stat().st_size for path in pathlib.Path(folder).rglob("*journal-[0-9]*"))
        print(
            f"tmpfs of {case.tmpfs_bytes // MIB} MiB, {case.directories} directories, batches of {case.batch_bytes}: "
            f"{journals / MIB:.0f} MiB of journals, a peak of {group.peak() / MIB:.0f} MiB, "
            f"{time.monotonic() - began:.1f} s",
            flush=True,
        )
        if not 0 < journals <= case.max_journal_bytes:
            failures.append(f"the journals take {journals / MIB:.0f} MiB")
        if failures:
            return failures
        broker.restart("kill")
        with contextlib.closing(Wire(broker.port)) as wire:
            found = sum(wire.end_offset("events", partition) for partition in range(PARTITIONS))
        if found != case.total_bytes // case.batch_bytes // WRITERS * WRITERS:
            failures.append(f"the logs end at {found} records after a restart")
    return failures


def check_tmpfs() -> list[str]:
    failures = []
    for case in CASES:
        group = Group(LIMIT, "tmpfs")
        try:
            with mounted(case.tmpfs_bytes) as folder:
                failures += [f"{case}: {problem}" for problem in run_case(case, group, folder)]
        finally:
            group.remove()
    return failures
