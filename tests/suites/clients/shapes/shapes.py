# SPDX-License-Identifier: Apache-2.0
"""The histories that give a log its shape. To add one, write a function with @shape; it then runs in every place.

A `yield` begins a new leader epoch. All histories share those restarts.
"""

import dataclasses
from collections.abc import Callable, Iterator

from log import Log
from tests.support.harness import cli
from tests.support.kafka.suite import ApacheKafka

History = Callable[[Log], Iterator[None] | None]
COMPACTED = {"cleanup.policy": "compact,delete", "min.cleanable.dirty.ratio": "0"}
# Two such records do not fit one segment, or one fetch.
LARGE = 600_000


@dataclasses.dataclass
class Shape:
    name: str
    history: History
    settings: dict[str, str]

    @property
    def is_compacted(self) -> bool:
        return "cleanup.policy" in self.settings


SHAPES: list[Shape] = []


def shape(settings: dict[str, str] | None = None, suffix: str = "") -> Callable[[History], History]:
    def add(history: History) -> History:
        SHAPES.append(Shape(history.__name__.replace("_", "-") + suffix, history, settings or {}))
        return history

    return add


@shape()
def aborted(log: Log) -> Iterator[None]:
    first, second = log.begin("a b"), log.begin("c", LARGE)
    log.write("d", first, LARGE)
    log.write("e")
    yield
    log.end(second, "committed")
    log.write("f", first, LARGE)
    log.end(first, "aborted")
    log.end(log.begin(""), "aborted")
    log.write("g")
    log.end(log.begin("h"), "aborted")


@shape()
@shape({"compression.type": "gzip", "message.timestamp.type": "LogAppendTime"}, "-gzip")
def trimmed_in_batch(log: Log) -> Iterator[None]:
    log.write("a b c d")
    yield
    log.write("e f")
    log.trim(2)


@shape()
def trimmed_in_transaction(log: Log) -> None:
    producer = log.begin("a", LARGE)
    log.write("b c d", producer, LARGE // 3)
    log.write("e")
    log.end(producer, "aborted")
    log.trim(2)


@shape()
def undeleted(log: Log) -> None:
    log.write("a b")
    if not isinstance(log.broker, ApacheKafka):
        with log.connect() as connection:
            connection.delete_topic(log.topic)
        cli(log.broker, "topic", "undelete", log.topic)
    log.write("c")


@shape()
def trimmed_to_end(log: Log) -> None:
    log.write("a b")
    log.trim(2)


@shape(COMPACTED)
def compacted_epochs(log: Log, size: int = 10) -> Iterator[None]:
    for _ in range(4):
        log.write("a", size=size)
        yield
    log.write("a")
    log.compact()


@shape(COMPACTED)
def compacted_segments(log: Log) -> Iterator[None]:
    log.write("kept")
    yield from compacted_epochs(log, LARGE)


@shape(COMPACTED)
def compacted_producers(log: Log) -> None:
    """Each producer's last batch stays as a header."""
    for keys in ("a", "a b", "kept", "a", "b", "a b"):
        log.write(keys, log.producer())
    log.compact()


@shape(COMPACTED)
@shape(COMPACTED | {"compression.type": "gzip"}, "-gzip")
@shape(COMPACTED | {"compression.type": "snappy"}, "-snappy")
@shape(COMPACTED | {"compression.type": "lz4"}, "-lz4")
@shape(COMPACTED | {"compression.type": "zstd"}, "-zstd")
def compacted_in_batch(log: Log) -> None:
    log.write("a b c d e")
    log.write("a c")
    log.write("e", size=0)
    log.compact()


@shape(COMPACTED)
def compacted_and_trimmed(log: Log) -> Iterator[None]:
    """The log starts inside a batch, behind its last record."""
    log.write("a b c")
    yield
    log.write("b")
    log.write("b c")
    log.compact()
    log.trim(2)


@shape(COMPACTED)
@shape(COMPACTED | {"delete.retention.ms": "0"}, "-expired")
def compacted_transactions(log: Log) -> Iterator[None]:
    for keys, state in (("a", "committed"), ("a b", "aborted"), ("a c", "committed"), ("c", "aborted")):
        yield
        log.end(log.begin(keys), state)
    for _ in range(3):  # A marker goes in a later pass than its records.
        log.compact()


@shape(COMPACTED)
@shape(COMPACTED | {"delete.retention.ms": "0"}, "-expired")
def compacted_before_open(log: Log) -> Iterator[None]:
    """No record follows the emptied batches until a transaction commits."""
    log.write("a")
    for _ in range(2):
        yield
        log.end(log.begin("b"), "aborted")
    log.compact(ends_open=True)
