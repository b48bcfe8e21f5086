# SPDX-License-Identifier: Apache-2.0
"""The brokers under Kafka's Java clients, and the options that choose them. A system is "kafka", "ottla" or the path of
an Ottla program."""

import argparse
import contextlib
import dataclasses
import os
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping, Sequence

import brokers
import machine
import page_cache

WAIT_LIMIT_SECONDS = 180
# Both systems get these. A group starts at once, and a deleted topic is gone before the next timed step.
SETTINGS = ["group.initial.rebalance.delay.ms=0", "log.segment.delete.delay.ms=1000"]
# A JVM is warm when it spends less than this share of its CPU time on compiling.
WARM_SHARE = 0.05


class Failed(Exception):
    """The run has no valid result."""


FAILURES = (Failed, OSError, subprocess.SubprocessError)


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def setting(text: str) -> str:
    if text.find("=") < 1:
        raise ValueError(text)
    return text


def new_parser(name: str, description: str | None, rows: Mapping[str, object], rounds: int) -> argparse.ArgumentParser:
    epilog = "rows:\n" + "\n".join(f"  {row:12}{text}" for row, text in rows.items())
    parser = argparse.ArgumentParser(prog=f"./dev bench {name}", description=description, epilog=epilog,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rows", nargs="+", metavar="ROW", choices=list(rows), default=list(rows))
    parser.add_argument("--systems", nargs="+", default=["ottla", "kafka"], help="ottla, kafka or an Ottla program")
    parser.add_argument("--rounds", type=positive, default=rounds, help="default %(default)s")
    parser.add_argument("--override", type=setting, action="append", default=[], metavar="KEY=VALUE",
                        help="a setting for Ottla")
    parser.add_argument("--build", type=pathlib.Path, default=machine.ROOT / "build/bench",
                        help="the tree with the program of `ottla`, unless OTTLA names it")
    parser.add_argument("--output", choices=["table", "json"], default="table")
    return parser


def program_of(system: str, given: argparse.Namespace) -> str:
    return os.path.abspath(os.environ.get("OTTLA", str(given.build / "ottla")) if system == "ottla" else system)


def check_options(given: argparse.Namespace) -> None:
    if any(len(set(names)) < len(names) for names in (given.systems, given.rows)):
        raise Failed("a system or a row is given twice")
    for program in (program_of(system, given) for system in given.systems if system != "kafka"):
        if not os.path.isfile(program) or not os.access(program, os.X_OK):
            raise Failed(f"{program} is not a program")
    if machine.output_of("stat", "--file-system", "--format=%T", tempfile.gettempdir()) == "tmpfs":
        raise Failed(f"{tempfile.gettempdir()} is in memory: set TMPDIR to a directory on a disk")


def run_benchmark(benchmark: Callable[[argparse.Namespace], None], given: argparse.Namespace) -> None:
    """A signal unwinds the benchmark, so that it removes its brokers. Further signals cannot interrupt that."""
    signals = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)

    def interrupt(number: int, _frame: object) -> None:
        for one in signals:
            signal.signal(one, signal.SIG_IGN)
        sys.exit(128 + number)

    for one in signals:
        signal.signal(one, interrupt)
    try:
        check_options(given)
        benchmark(given)
    except FAILURES as problem:
        sys.exit(f"the benchmark failed: {problem}")


def in_order(systems: Sequence[str], round_number: int) -> Sequence[str]:
    return systems if round_number % 2 == 1 else systems[::-1]


def kafka_jars() -> str:
    return subprocess.check_output([brokers.KAFKA, "jars"], text=True).strip()


def sync() -> None:
    subprocess.run(["sync", "--file-system", tempfile.gettempdir()], check=True)


def is_listening(node: brokers.Broker) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", node.port)) == 0


@dataclasses.dataclass
class Cluster:
    """The running nodes of one system."""

    system: str
    nodes: list[brokers.Broker]

    @property
    def servers(self) -> str:
        return ",".join(node.address for node in self.nodes)

    @property
    def pids(self) -> list[int]:
        return [node.pid for node in self.nodes]

    def check_alive(self) -> None:
        for node in self.nodes:
            if node.process is None or node.process.poll() is not None:
                log = pathlib.Path(node.directory, "broker.log").read_text(errors="replace").splitlines()
                raise Failed("\n".join([f"a broker of {self.system} has exited. Its log ends with:", *log[-15:]]))

    def wait_until(self, what: str, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + WAIT_LIMIT_SECONDS
        while not condition():
            self.check_alive()
            if time.monotonic() > deadline:
                raise Failed(f"{self.system} did not {what} within {WAIT_LIMIT_SECONDS} s")
            time.sleep(0.2)

    def topic_command(self, *words: str) -> None:
        command = [brokers.KAFKA, "run", "org.apache.kafka.tools.TopicCommand", "--bootstrap-server", self.servers]
        done = subprocess.run([*command, *words], check=False, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=WAIT_LIMIT_SECONDS)
        if done.returncode != 0:
            self.check_alive()
            raise Failed(f"kafka-topics {' '.join(words)} failed on {self.system}: {done.stdout}{done.stderr}")

    def has_no_segments(self) -> bool:
        try:
            return not page_cache.segments(*(node.directory for node in self.nodes))
        except FileNotFoundError:
            return False

    def delete(self, topic: str) -> None:
        """Deletes the only topic, and waits until its files are gone."""
        self.topic_command("--delete", "--topic", topic)
        self.wait_until(f"delete the files of {topic}", self.has_no_segments)


def new_node(system: str, given: argparse.Namespace, parent: str, is_alone: bool) -> brokers.Broker:
    if system == "kafka":
        return (brokers.Kafka if is_alone else brokers.KafkaMember)(parent, {"jars": kafka_jars()})
    overrides = ["admin.listener=", *SETTINGS, *given.override]
    return (brokers.Ottla if is_alone else brokers.OttlaMember)(parent, {"ottla": program_of(system, given)}, overrides)


@contextlib.contextmanager
def running(system: str, given: argparse.Namespace, node_count: int) -> Iterator[Cluster]:
    with tempfile.TemporaryDirectory(prefix="ottla-bench-") as parent, contextlib.ExitStack() as stack:
        nodes = [new_node(system, given, parent, node_count == 1) for _ in range(node_count)]
        voters = ",".join(f"{number}@127.0.0.1:{node.port + 1}" for number, node in enumerate(nodes, 1))
        for number, node in enumerate(nodes, 1):
            assert isinstance(node, brokers.Kafka | brokers.Ottla)
            if isinstance(node, brokers.Member):
                node.join(number, voters)
            node.prepare()
            if system == "kafka":
                with open(f"{node.directory}/kafka.properties", "a", encoding="utf-8") as properties:
                    properties.writelines(f"{line}\n" for line in SETTINGS)
        for node in nodes:
            stack.callback(node.kill)
            node.start()
        cluster = Cluster(system, nodes)
        cluster.wait_until("start", lambda: all(map(is_listening, nodes)))
        yield cluster


class CpuMeter:
    """The CPU time of some processes since this object was made."""

    def __init__(self, pids: Sequence[int]) -> None:
        self.pids = pids
        self.before = self.totals()

    def totals(self) -> tuple[float, float]:
        return sum(map(machine.cpu_seconds, self.pids)), sum(map(machine.compiler_seconds, self.pids))

    def seconds(self) -> float:
        return self.totals()[0] - self.before[0]

    def compiling_share(self) -> float:
        in_all, compiling = (now - then for now, then in zip(self.totals(), self.before, strict=True))
        return compiling / in_all if in_all else 0


def warm_up(system: str, groups: Sequence[Sequence[int]], step: Callable[[], object], max_seconds: int) -> None:
    """Repeats `step` until each group of processes is warm. For native programs, that is after the first step."""
    began = time.monotonic()
    while True:
        meters = [CpuMeter(pids) for pids in groups]
        step()
        share, seconds = max(meter.compiling_share() for meter in meters), time.monotonic() - began
        if share < WARM_SHARE:
            say(f"{system}: warm after {seconds:.0f} s")
            return
        if seconds >= max_seconds:
            say(f"{system}: NOT WARM after {seconds:.0f} s; compiling still takes {share:.0%} of a JVM's CPU time")
            return
