# SPDX-License-Identifier: Apache-2.0
"""Two Kafka Connect workers run Debezium's PostgreSQL source, exactly once, and Kafka's file sink.

Each broker is killed in turn, and then a broker together with the worker of the source. The topic must have each
change once and in order. The sink promises at least once, so its file may repeat records. No task may fail.
"""

import collections
import json
import pathlib
import re
import tempfile
import unittest

from pipeline import (
    PARTITIONS, ROWS_PER_STEP, TIMEOUT_SECONDS, Writer, http, insert, killed, row, stored, wait_for_rows,
)
from servers import HERE, Postgres
from tests.suites.clients import toolchains
from tests.support.harness import Broker, LocalCluster, wait_until

TOPIC = "shop.public.orders"
SNAPSHOT_ROWS = 100
WORKER = """group.id=connect-main
config.storage.topic=connect-configs
offset.storage.topic=connect-offsets
status.storage.topic=connect-status
key.converter=org.apache.kafka.connect.json.JsonConverter
value.converter=org.apache.kafka.connect.json.JsonConverter
value.converter.schemas.enable=false
exactly.once.source.support=enabled
consumer.isolation.level=read_committed
plugin.discovery=service_load
offset.flush.interval.ms=1000
scheduled.rebalance.max.delay.ms=0
"""
SOURCE = {
    "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
    "plugin.name": "pgoutput",
    "database.hostname": "127.0.0.1",
    "database.user": "postgres",
    "database.dbname": "postgres",
    "topic.prefix": "shop",
    "exactly.once.support": "required",
    "tombstones.on.delete": "false",
    "poll.interval.ms": "20",  # A transaction is open most of the time.
    "topic.creation.default.replication.factor": "3",
    "topic.creation.default.partitions": str(PARTITIONS),
}
SINK = {
    "connector.class": "org.apache.kafka.connect.file.FileStreamSinkConnector",
    "topics": TOPIC,
    "tasks.max": "2",
    "value.converter": "org.apache.kafka.connect.storage.StringConverter",
    "consumer.override.allow.auto.create.topics": "false",
}


class Worker(Broker):
    READY = re.compile("Kafka Connect started")

    def __init__(self, java, cluster):
        super().__init__()
        self.java, self.cluster = java, cluster

    def command(self):
        config = pathlib.Path(self.directory, "worker.properties")
        config.write_text(f"{WORKER}bootstrap.servers={self.cluster.address}\nlisteners=http://{self.address}\n")
        return [*self.java, config]


def statements(number):
    where = f"where id = {number};"
    return f"{insert(number)} update orders set note = 'paid' {where} delete from orders {where}"


def expected_changes(number):
    """The operation, the row before it and the row after it."""
    new, paid = row(number), row(number) | {"note": "paid"}
    return [("r", None, new)] if number < SNAPSHOT_ROWS else [("c", None, new), ("u", new, paid), ("d", paid, None)]


def changes_by_row(values):
    changes = collections.defaultdict(list)
    for event in map(json.loads, values):
        changes[(event["after"] or event["before"])["id"]].append((event["op"], event["before"], event["after"]))
    return changes


class TwoWorkers(unittest.TestCase):
    def tasks(self, name):
        worker = next(worker for worker in self.workers if worker.process)
        connectors = http(worker, "GET /connectors?expand=status")
        tasks = connectors[name]["status"]["tasks"] if name in connectors else []
        for task in tasks:
            self.assertNotEqual(task["state"], "FAILED", task.get("trace"))
        return tasks

    def busy_workers(self):
        return {task["worker_id"] for task in self.tasks("source") + self.tasks("sink") if task["state"] == "RUNNING"}

    def sink_lines(self):
        return [line.decode() for line in self.file.read_bytes().split(b"\n")[:-1]]

    def arrived(self):
        self.busy_workers()  # Fails early if a task has failed.
        changes = changes_by_row(self.sink_lines())
        return [number for number in changes if expected_changes(number)[-1] in changes[number]]

    def kill_brokers_and_a_worker(self, cluster, writer):
        def make_progress():
            wait_for_rows(self.arrived, writer.end + ROWS_PER_STEP)
            running = {worker.address for worker in self.workers if worker.process}
            wait_until(lambda: self.busy_workers() == running, TIMEOUT_SECONDS)

        make_progress()
        for node in cluster.nodes:
            with killed(cluster, node):
                make_progress()
        [task] = self.tasks("source")
        [worker] = [worker for worker in self.workers if worker.address == task["worker_id"]]
        with killed(cluster, cluster.nodes[0]):
            worker.kill()
            make_progress()
        worker.start()
        make_progress()

    def test_each_change_is_stored_once_and_reaches_the_sink(self):
        java = toolchains.java(HERE / "connect", "org.apache.kafka.connect.cli.ConnectDistributed")
        self.file = pathlib.Path(self.enterContext(tempfile.NamedTemporaryFile()).name)
        with (
            LocalCluster() as cluster,
            Postgres() as database,
            Worker(java, cluster) as first,
            Worker(java, cluster) as second,
        ):
            self.workers = [first, second]
            database.execute("create table orders (id int primary key, note text)")
            database.execute("alter table orders replica identity full")
            database.execute("".join(map(insert, range(SNAPSHOT_ROWS))))
            http(first, "PUT /connectors/source/config", SOURCE | {"database.port": str(database.port)})
            wait_until(self.busy_workers, TIMEOUT_SECONDS)
            http(second, "PUT /connectors/sink/config", SINK | {"file": str(self.file)})
            wait_for_rows(self.arrived, SNAPSHOT_ROWS)
            with Writer(database, statements, SNAPSHOT_ROWS) as writer:
                self.kill_brokers_and_a_worker(cluster, writer)
            wait_for_rows(self.arrived, writer.end)

            values, lines = stored(cluster, TOPIC), self.sink_lines()
            changes = changes_by_row(values)
            self.assertEqual(set(changes), set(range(writer.end)))
            self.assertEqual([found for number, found in changes.items() if found != expected_changes(number)], [])
            # An event has the time at which it was captured, so an aborted one differs from its committed copy.
            self.assertEqual(set(lines), set(values))
            print(f"{len(values)} changes, {len(lines) - len(values)} repeated in the sink's file")
