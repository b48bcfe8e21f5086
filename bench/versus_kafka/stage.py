# SPDX-License-Identifier: Apache-2.0
"""What a row runs on: the things that a whole run shares, and the nodes of one system with their topics."""

import contextlib
import dataclasses
import itertools
import json
import pathlib
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence

from bench.versus_kafka import brokers, machine, page_cache, security
from bench.versus_kafka.load_generator import LIMIT_SECONDS, Failed, Figures, Generator, replicas_from
from bench.volume.volume import Volume

OTTLA, KAFKA = "ottla", "kafka"
DEFAULT_SECONDS = 2
WAIT_LIMIT_SECONDS = 120
# A group starts at once, and a deleted topic is gone before the next timed step.
SETTINGS = ["group.initial.rebalance.delay.ms=0", "log.segment.delete.delay.ms=100"]
KAFKA_SETTINGS = ["log.initial.task.delay.ms=100"]
# Ottla writes the last records of a partition from its journal to the segment after a second.
FLUSH_SECONDS = 1.5
TOPIC_NUMBERS = itertools.count()

Step = Callable[[], Figures]


@dataclasses.dataclass
class Bench:
    """`programs` has the path of each Ottla program by the name of its system. `seconds` is the length of a timed
    step, and `scale` multiplies the records of a step that is limited by their number. `rates` has the records a
    second that each load of the Java producer reached last."""

    programs: dict[str, str]
    build: pathlib.Path
    folder: pathlib.Path
    jars: str
    seconds: int
    scale: float
    overrides: list[str]
    generator: Generator
    pages: page_cache.RecycledPages
    volumes: list[Volume] = dataclasses.field(default_factory=list)
    rates: dict[str, float] = dataclasses.field(default_factory=dict)

    def records(self, by_default: int) -> int:
        return int(by_default * self.scale)


class Meter:
    """What some processes have spent since this object was made."""

    def __init__(self, pids: Sequence[int]) -> None:
        self.pids = pids
        self.before = self.totals()

    def totals(self) -> tuple[float, float]:
        return sum(map(machine.cpu_seconds, self.pids)), sum(map(machine.compiler_seconds, self.pids))

    def spent(self) -> tuple[float, float]:
        in_all, compiling = self.totals()
        return in_all - self.before[0], compiling - self.before[1]

    def cpu_seconds(self) -> float:
        """Without the JVM's compiler, whose work ends in a long run."""
        in_all, compiling = self.spent()
        return in_all - compiling

    def compiling_share(self) -> float:
        in_all, compiling = self.spent()
        return compiling / in_all if in_all > 0 else 0


class Stage:
    """The nodes of one system: KAFKA, or a key of `bench.programs`."""

    def __init__(self, bench: Bench, system: str) -> None:
        self.bench, self.system = bench, system
        self.nodes: list[brokers.Broker] = []
        self.topics: set[str] = set()
        self.addresses: list[security.Addresses] = []

    @property
    def servers(self) -> str:
        return ",".join(node.address for node in self.nodes)

    @contextlib.contextmanager
    def prepared(self, parents: Sequence[pathlib.Path], has_tls: bool = False) -> Iterator[None]:
        """Makes a node in each of one or three folders, without starting it."""
        kind = KAFKA if self.system == KAFKA else OTTLA
        programs = {"jars": self.bench.jars, "ottla": self.bench.programs.get(self.system)}
        self.nodes = brokers.nodes_of(kind, parents, programs)
        self.addresses = [security.Addresses.of(node) for node in self.nodes]
        self.topics = {f"ready{index}" for index in range(len(parents))}
        try:
            for node, addresses in zip(self.nodes, self.addresses, strict=True):
                own = [f"admin.listener={addresses.admin}", *self.bench.overrides]
                secure = security.broker_settings(addresses, self.bench.folder) if has_tls else []
                node.overrides += [*SETTINGS, *secure, *(KAFKA_SETTINGS if kind == KAFKA else own)]
                node.prepare()
            yield
        finally:
            self.bench.generator.kill_all()
            while self.nodes:
                self.nodes.pop().remove()

    @contextlib.contextmanager
    def running(self, parents: Sequence[pathlib.Path], has_tls: bool = False) -> Iterator[None]:
        with self.prepared(parents, has_tls):
            for node in self.nodes:
                node.start()
            self.bench.generator.await_ready(self.nodes)
            yield

    def last_words(self) -> str:
        """The end of the log of each node that has exited."""
        logs = [pathlib.Path(node.directory, "broker.log").read_text(errors="replace")
                for node in self.nodes if node.process is None or node.process.poll() is not None]
        return "".join(f"\na node has exited, and its log ends with:\n{log[-2000:]}" for log in logs)

    def meter(self) -> Meter:
        return Meter([node.pid for node in self.nodes])

    def load(self, words: str) -> Figures:
        return self.bench.generator.run(self.nodes[0], words)

    def timed(self, words: str, warmup: int = 1, steps: int = 1) -> Figures:
        """The figures of a load that lasts so many steps, with the nodes' CPU time as "cpu_s"."""
        generator, seconds = self.bench.generator, steps * self.bench.seconds
        load = generator.start(self.nodes[0], f"{words} --warmup {warmup} --seconds {seconds} --announce")
        generator.await_warmup(load)
        meter = self.meter()
        return generator.finish(load) | {"cpu_s": meter.cpu_seconds()}

    def command(self, *words: str, stdin: str = "") -> str:
        """Ottla's commands also serve to administer Kafka."""
        done = subprocess.run([self.bench.programs[OTTLA], *words, "--bootstrap-server", self.servers], input=stdin,
                              capture_output=True, text=True, timeout=LIMIT_SECONDS, check=False)
        if done.returncode != 0:
            raise Failed(f"ottla {' '.join(words)} failed: {done.stderr.strip()}")
        return done.stdout

    def sync(self) -> None:
        subprocess.run(["sync", "--file-system", self.nodes[0].directory], check=True)

    def flush(self) -> None:
        """Waits until the disk has had all writes for the records so far."""
        time.sleep(0 if self.system == KAFKA else FLUSH_SECONDS)
        self.sync()

    def settle(self) -> None:
        """Call it before a timed step that writes much."""
        self.sync()
        self.bench.pages.adjust()

    def wait_until(self, what: str, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + WAIT_LIMIT_SECONDS
        while not condition():
            if self.last_words() or time.monotonic() > deadline:
                raise Failed(f"gave up waiting until {what}")
            time.sleep(0.1)

    def is_in_sync(self, topic: str) -> bool:
        try:
            partitions = json.loads(self.command("topic", "describe", topic, "--output", "json"))
        except Failed:  # A broker that has just started does not know the topic yet.
            return False
        return all(len(one["isr_ids"]) == len(one["replica_ids"]) for one in partitions)

    def has_deleted_files(self) -> bool:
        try:
            segments = page_cache.segments(*(node.directory for node in self.nodes))
        except FileNotFoundError:
            return True
        return any(path.parent.name.rpartition("-")[0] not in self.topics for path in segments)

    @contextlib.contextmanager
    def topic(self, partitions: int, *configs: str, leader: int | None = 0) -> Iterator[str]:
        """A new topic with a replica on each node. `leader` is the index of the node that leads all of it, and each
        partition then has one record. None spreads the leaders. Afterwards the topic's files are gone."""
        name = f"bench{next(TOPIC_NUMBERS)}"
        options = f"{name} --partitions {partitions} " + " ".join(f"--config {config}" for config in configs)
        if leader is None:
            self.command("topic", "create", *options.split(), "--replication-factor", str(len(self.nodes)))
            self.wait_until(f"{name} is in sync", lambda: self.is_in_sync(name))
        else:
            self.bench.generator.run(self.nodes[leader], f"topic {options} {replicas_from(leader, len(self.nodes))}")
        self.topics.add(name)
        try:
            yield name
        finally:
            self.bench.generator.kill_all()
            if not self.last_words():
                self.command("topic", "delete", name)
                self.topics.remove(name)
                self.wait_until(f"the files of {name} are deleted", lambda: not self.has_deleted_files())

    @contextlib.contextmanager
    def cached(self) -> Iterator[None]:
        """Keeps what is in the page cache now from being dropped."""
        with contextlib.closing(page_cache.LockedSegments(*(node.directory for node in self.nodes))) as locked:
            locked.update()
            yield
