# SPDX-License-Identifier: Apache-2.0
"""Settings that were changed while Apache Kafka ran (kafka-configs --alter): the broker that takes the directory over
describes them as Kafka does, and obeys them."""
import re
import tempfile
import time

import classic
from tests.integration.wire import Wire, batch
from tests.support.harness import wait_until
from tests.support.kafka import suite
from tests.support.kafka.suite import equal

RECORDS = 5000
TEN_DAYS = 10 * 24 * 3_600_000
# Without the dynamic settings everything in `kept` would be too old.
STATIC = ("log.retention.hours=24", "log.retention.check.interval.ms=1000")
FOR_ALL = {"log.retention.ms": "-1", "message.max.bytes": "2000000", "log.cleaner.min.cleanable.ratio": "0.25"}
FOR_ONE = {"message.max.bytes": "3000000", "background.threads": "11"}
# Not log.retention.hours: beside a dynamic log.retention.ms Kafka shows its default as the file's value.
SHOWN = {*FOR_ALL, *FOR_ONE, "log.retention.minutes", "log.retention.check.interval.ms"}


def alter(broker, settings, *entity):
    suite.tool(classic.CONFIGS, "--bootstrap-server", broker.address, "--alter", "--entity-type", "brokers", *entity,
               "--add-config", ",".join(f"{name}={value}" for name, value in settings.items()))


def described(broker, *entity):
    """What kafka-configs prints of an entity: name -> value, source and synonyms."""
    lines = suite.tool(classic.CONFIGS, "--bootstrap-server", broker.address, "--describe", "--all", *entity)
    found = [re.fullmatch(r"\s*([\w.]+)=(.*)", line) for line in lines.splitlines()]
    return {match[1]: match[2] for match in found if match}


def everything_described(broker):
    of_broker = described(broker, "--entity-type", "brokers", "--entity-name", "1")
    of_all = described(broker, "--entity-type", "brokers", "--entity-default")
    return {"topic": described(broker, "--entity-type", "topics", "--entity-name", "kept"), "all brokers": of_all,
            "broker": {name: of_broker.get(name) for name in SHOWN}}


def write_old(wire, topic, count):
    stamp = int(time.time() * 1000) - TEN_DAYS
    for first in range(0, count, 100):
        values = [b"%d" % number for number in range(first, first + 100)]
        error = wire.produce(topic, batch(values, timestamp=stamp))[0]
        equal(0, error, f"answer to a write to {topic}")


def retention_has_looked(wire):
    """Old records of a topic that keeps its own only for a second are gone."""
    write_old(wire, "short", 100)
    end = wire.end_offset("short")
    wait_until(lambda: wire.list_offset("short", 0, -2)[1] == end, what="retention of another topic")


def offsets(wire):
    return [wire.list_offset("kept", 0, when)[1] for when in (-2, -1)]


def run(checks):
    with tempfile.TemporaryDirectory(prefix="ottla-settings-") as directory:
        told = {}
        with checks.check("Apache Kafka is told to keep records that its file calls too old"), \
                suite.ApacheKafka(*STATIC, directory=directory) as kafka:
            alter(kafka, FOR_ALL, "--entity-default")
            alter(kafka, FOR_ONE, "--entity-name", "1")
            wire = Wire(kafka.port)
            wire.create_topic("kept", 1)
            wire.create_topic("short", 1, {"retention.ms": "1000"})
            for topic in ("kept", "short"):
                suite.wait_for_leader(wire, topic, 0)
            write_old(wire, "kept", RECORDS)
            retention_has_looked(wire)
            equal([0, RECORDS], offsets(wire), "offsets under Apache Kafka")
            told = everything_described(kafka)
            wire.close()
            kafka.stop()
        with suite.target(*STATIC, directory=directory) as broker:
            wire = Wire(broker.port)
            suite.wait_for_leader(wire, "kept", 0)
            with checks.check("and the broker that takes over keeps them"):
                retention_has_looked(wire)
                equal([0, RECORDS], offsets(wire), "offsets")
            with checks.check("what it says about its settings is what Apache Kafka said"):
                ours = everything_described(broker)
                different = [f"{name} of the {entity}: {value} there, {ours[entity].get(name)} here"
                             for entity, settings in told.items() for name, value in settings.items()
                             if ours[entity].get(name) != value]
                assert not different, "\n".join(["answers differ:", *different])
            wire.close()
