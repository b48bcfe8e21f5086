# SPDX-License-Identifier: Apache-2.0
"""Runs readers over logs, and compares what they print with the model."""

import collections
import contextlib
import dataclasses
import subprocess
import threading
import time
from collections.abc import Iterable

from log import Log
from readers import READERS, Command

# With a fetch size of 100 bytes, every batch is the last of a response.
MODES = [("read_committed", 1 << 20), ("read_uncommitted", 1 << 20), ("read_committed", 100)]
STALL_SECONDS = 8
GROUP_RESOURCE = 32


@dataclasses.dataclass(frozen=True)
class Job:
    reader: str
    topic: str
    isolation: str
    fetch_bytes: int

    @property
    def group(self) -> str:
        return f"{self.reader}-{self.topic}-{self.isolation}-{self.fetch_bytes}"

    def __str__(self) -> str:
        return f"{self.topic},{self.isolation},{self.fetch_bytes},{self.group}"


def mistakes(read: list[str], expected: list[str]) -> set[str]:
    """Records are named by their keys, because a copy of a log may go on at another offset."""
    got, wanted = collections.Counter(read), collections.Counter(expected)
    found = {f"misses {line.split()[1]}" for line in wanted - got}
    found |= {f"{'repeats' if line in wanted else 'adds'} {line.split()[1]!r}" for line in got - wanted}
    return found or (set() if read == expected else {"wrong order"})


class Reading:
    def __init__(self, logs: list[Log], jobs: list[Job]) -> None:
        self.logs = {log.topic: log for log in logs}
        self.jobs = [job for job in jobs if job.topic in self.logs]
        self.lines: dict[str, list[str]] = {str(job): [] for job in self.jobs}
        # The last other lines of each reader.
        self.notes: dict[str, collections.deque[str]] = collections.defaultdict(lambda: collections.deque(maxlen=8))
        self.progress = 0.0

    def run(self, commands: dict[str, Command]) -> dict[Job, set[str]]:
        """Each reader goes to the end of each log, and must then get a new record too."""
        with contextlib.ExitStack() as processes:
            for name, command in commands.items():
                own = [job for job in self.jobs if job.reader == name]
                for jobs in [[job] for job in own] if READERS[name].is_single else filter(None, [own]):
                    self.start(processes, command, jobs)
            self.wait(set())
            late = {job for job in self.jobs if not self.is_at_end(job)}
            for log in self.logs.values():
                log.finish()
            self.wait({job for job in self.jobs if job not in late})
        return {
            job: mistakes(self.lines[str(job)], self.expected(job)) | ({"stalls"} if job in late else set())
            for job in self.jobs
        }

    def start(self, processes: contextlib.ExitStack, command: Command, jobs: list[Job]) -> None:
        log, reader = self.logs[jobs[0].topic], jobs[0].reader
        for job in jobs if READERS[reader].is_share else []:
            settings = {"share.auto.offset.reset": "earliest", "share.isolation.level": job.isolation}
            configs = [{"name": name, "value": value} for name, value in settings.items()]
            resource = {"resource_type": GROUP_RESOURCE, "resource_name": job.group, "configs": configs}
            log.call("IncrementalAlterConfigs", 1, {"resources": [resource]})
        words = [*command, log.broker.address, *map(str, jobs)]
        process = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, errors="replace")
        processes.enter_context(process)
        for stream in (process.stdout, process.stderr):
            collector = threading.Thread(target=self.collect, args=(reader, stream))
            collector.start()
            processes.callback(collector.join)
        processes.callback(process.kill)

    def collect(self, reader: str, stream: Iterable[str]) -> None:
        for line in stream:
            job, _, record = line.rstrip().partition(" ")
            record = record.replace(" -1", " 0")  # That is kcat's size of a tombstone.
            if job not in self.lines:
                self.notes[reader].append(line)
            elif self.lines[job].count(record) < 2:
                self.lines[job].append(record)
                self.progress = time.monotonic()

    def expected(self, job: Job) -> list[str]:
        return self.logs[job.topic].expected(job.isolation)

    def is_at_end(self, job: Job) -> bool:
        return all(line in self.lines[str(job)] for line in self.expected(job)[-1:])

    def wait(self, working: set[Job]) -> None:
        """On a busy machine, a reader takes long to start, and one that was working to connect again."""
        self.progress = time.monotonic()
        while not all(map(self.is_at_end, self.jobs)):
            is_starting = {job.reader for job in self.jobs} - {job.reader for job in self.jobs if self.lines[str(job)]}
            is_slow = is_starting or not all(map(self.is_at_end, working))
            if time.monotonic() - self.progress > STALL_SECONDS * (4 if is_slow else 1):
                return
            time.sleep(0.2)
