# SPDX-License-Identifier: Apache-2.0
"""Where the logs are when they are read. To add a place, such as a copy in another cluster, add a function to PLACES.

Each builds those of the shapes that it can hold, on Ottla or on Kafka.
"""

import contextlib
import itertools
import os
import tempfile
from collections.abc import Iterator

from log import Log
from shapes import Shape
from tests.integration import mirrors, tiered
from tests.suites.tiering import kafka_store
from tests.support.harness import Broker, wait_until
from tests.support.kafka.suite import ApacheKafka

SETTINGS = [
    *tiered.FAST,
    "log.cleaner.backoff.ms=100",
    "log.cleaner.dedupe.buffer.size=4194304",
    "group.share.min.heartbeat.interval.ms=1000",
    "group.share.heartbeat.interval.ms=1000",
]
# Kafka runs so briefly that optimizing it costs more than it saves.
os.environ.setdefault("KAFKA_HEAP", "-Xmx512m -XX:TieredStopAtLevel=1")
TIERED = dict(setting.split("=") for setting in tiered.TIERED)


@contextlib.contextmanager
def build(kind: type[Broker], shapes: list[Shape], is_tiered: bool) -> Iterator[list[Log]]:
    with tempfile.TemporaryDirectory() as store:
        own = [f"ottla.remote.storage={store}", "ottla.backup.interval.ms=3600000"]
        remote = [] if not is_tiered else kafka_store.settings(store) if kind is ApacheKafka else own
        with kind(*SETTINGS, *remote) as broker:
            moved = [shape.name for shape in shapes if is_tiered and not shape.is_compacted]
            logs = [Log(broker, one.name, one.settings | (TIERED if one.name in moved else {})) for one in shapes]
            for _ in itertools.zip_longest(*(one.history(log) or () for one, log in zip(shapes, logs, strict=True))):
                broker.restart("stop")
            for topic in moved:
                tiered.wait_until_remote(broker, topic)
            yield logs


def local(kind: type[Broker], shapes: list[Shape]) -> contextlib.AbstractContextManager[list[Log]]:
    return build(kind, shapes, is_tiered=False)


def remote(kind: type[Broker], shapes: list[Shape]) -> contextlib.AbstractContextManager[list[Log]]:
    return build(kind, [shape for shape in shapes if not shape.is_compacted], is_tiered=True)


@contextlib.contextmanager
def restored(kind: type[Broker], shapes: list[Shape]) -> Iterator[list[Log]]:
    """Kafka has no restore, so its logs stay as they are."""
    with build(kind, shapes, is_tiered=True) as logs:
        if kind is not ApacheKafka:
            broker = logs[0].broker
            broker.overrides.append("ottla.backup.interval.ms=1000")
            broker.restart("stop")
            wait_until(lambda: is_backed_up(broker, logs))
            tiered.lose_disks(broker)
            tiered.restore(broker)
            broker.start()
            for log in logs:
                log.forget_open()
                # The backup may have copied records before compaction removed them.
                if log.is_compacted and log.count_stored() != len(log.records):
                    log.compact()
        yield logs


def is_backed_up(broker: Broker, logs: list[Log]) -> bool:
    report = tiered.report_of(tiered.restore(broker, "--dry-run", check=False))
    rows = [report.get((log.topic, 0), {}) for log in logs]
    return [(row.get("start_offset"), row.get("end_offset")) for row in rows] == [log.stable_range() for log in logs]


@contextlib.contextmanager
def mirrored(kind: type[Broker], shapes: list[Shape]) -> Iterator[list[Log]]:
    """With Kafka, clients read the source itself."""
    with local(kind, shapes) as logs, Broker(*SETTINGS) as copy:
        if kind is not ApacheKafka:
            mirrors.create(copy, logs[0].broker)
            for log in logs:
                start, end = log.stable_range()
                is_open = end < log.end_offset()
                mirrors.wait_for(copy, log.topic, **({"reason": "transaction"} if is_open else {"log_end": end}))
                wait_until(lambda log=log, start=start: tiered.offset(copy, log.topic, tiered.LOG_START) == start)
            mirrors.do(copy, "mirror failover m --all-topics --execute")
            for log in logs:
                log.broker = copy
                log.forget_open()
                log.records = [record for record in log.records if record.producer.state == "committed"]
        yield logs


PLACES = {"local": local, "tiered": remote, "restored": restored, "mirrored": mirrored}
