# SPDX-License-Identifier: Apache-2.0
"""All rows in the order in which they run, and the sites: the brokers that stay up across rows, and so stay warm."""

import contextlib
import functools
from collections.abc import Callable, Iterator

from bench.versus_kafka import backlog_rows, brokers, fault_rows, java_rows, native_rows, standalone_rows, volume_rows
from bench.versus_kafka.load_generator import Figures
from bench.versus_kafka.schedule import Row, Site, warm_up
from bench.versus_kafka.stage import KAFKA, Stage, Step
from bench.volume.volume import GP3


def warm_up_node(stage: Stage, kafka_steps: int) -> None:
    warm_up(stage, lambda: native_rows.exercise(stage), kafka_steps if stage.system == KAFKA else 1)


@contextlib.contextmanager
def one_node(stage: Stage) -> Iterator[None]:
    with stage.running([stage.bench.folder], has_tls=True):
        warm_up_node(stage, 5)
        yield


@contextlib.contextmanager
def on_volume(stage: Stage) -> Iterator[None]:
    volume = volume_rows.volume_of(stage)
    volume.format("xfs")
    with stage.running([volume.path]):
        warm_up_node(stage, 3)
        volume.limit(GP3)
        yield


def three_nodes(stage: Stage) -> contextlib.AbstractContextManager[None]:
    return stage.running([stage.bench.folder] * len(brokers.NODES), has_tls=True)


def no_nodes(_stage: Stage) -> contextlib.AbstractContextManager[None]:
    return contextlib.nullcontext()


ONE_NODE, THREE_NODES, NO_NODES = Site(one_node), Site(three_nodes), Site(no_nodes)
ON_VOLUME, EMPTY_VOLUMES = Site(on_volume, has_volumes=True), Site(no_nodes, has_volumes=True)


def afresh(step: Callable[[Stage], Figures]) -> Callable[[Stage], contextlib.AbstractContextManager[Step]]:
    """For a row whose rounds share nothing."""
    @functools.wraps(step)
    def measure(stage: Stage) -> contextlib.AbstractContextManager[Step]:
        return contextlib.nullcontext(lambda: step(stage))

    return measure


def codec_row(codec: str) -> Row:
    step = functools.partial(java_rows.compressed, codec)
    step.__doc__ = f"Kafka's Java producer sends JSON records of about 300 bytes with {codec}, also over TLS"
    return Row(codec, ONE_NODE, afresh(step), warmup_steps=4 if codec == "lz4" else 2)


ROWS = [
    Row("disk", NO_NODES, afresh(standalone_rows.disk), has_kafka=False, has_other=False),
    Row("sandbox", NO_NODES, afresh(standalone_rows.sandbox_start), has_kafka=False, has_other=False),
    Row("backup", NO_NODES, afresh(standalone_rows.backup), has_kafka=False, has_other=False, max_rounds=1),
    Row("start", NO_NODES, afresh(fault_rows.start), warmup_steps=0, max_kafka_rounds=2),
    Row("small", ONE_NODE, native_rows.small, warmup_steps=5),
    Row("transactions", ONE_NODE, native_rows.transactions, warmup_steps=5),
    Row("perf-test", ONE_NODE, afresh(java_rows.perf_test), warmup_steps=3),
    *map(codec_row, java_rows.CODECS),
    Row("latency", ONE_NODE, native_rows.latency, warmup_steps=2),
    Row("readers", ONE_NODE, native_rows.readers, warmup_steps=3),
    Row("readers-bbr", ONE_NODE, native_rows.readers_bbr, needs_namespace=True),
    Row("backlog", ONE_NODE, backlog_rows.backlog, warmup_steps=3),
    Row("commands", ONE_NODE, afresh(backlog_rows.commands), has_kafka=False),
    Row("synced", ONE_NODE, afresh(native_rows.synced)),
    Row("large", ONE_NODE, afresh(native_rows.large)),
    Row("quiet", ONE_NODE, afresh(native_rows.quiet)),
    Row("many", ONE_NODE, afresh(native_rows.many)),
    Row("gp3-java", ON_VOLUME, afresh(volume_rows.gp3_java), warmup_steps=0),
    Row("gp3-steady", ON_VOLUME, afresh(volume_rows.gp3_steady), warmup_steps=2),
    Row("gp3-full", ON_VOLUME, afresh(volume_rows.gp3_full), has_kafka=False),
    Row("everything", THREE_NODES, java_rows.everything, warmup_steps=18),
    Row("replicated", THREE_NODES, afresh(native_rows.replicated), warmup_steps=18),
    Row("failover", THREE_NODES, fault_rows.failover, warmup_steps=0, max_kafka_rounds=2),
    Row("slow-disk", EMPTY_VOLUMES, afresh(fault_rows.slow_disk), has_kafka=False),
]
