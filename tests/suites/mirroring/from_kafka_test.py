# SPDX-License-Identifier: Apache-2.0
"""Real clients leave Apache Kafka by the manual's procedure, through kills on both sides."""

import concurrent.futures
import contextlib
import faulthandler
import os
import pathlib
import subprocess
import sys
import threading
import unittest

from old_kafka import OldKafka, ZooKeeper
from tests.integration.messages import Connection
from tests.integration.mirrors import Procedure, create, do, group_states, records, wait_for
from tests.suites.cluster.librdkafka import kafka
from tests.support.harness import Broker, LocalCluster, cli, wait_until
from tests.support.kafka import suite

os.environ.setdefault("KAFKA_HEAP", "-Xmx512m -XX:TieredStopAtLevel=1")
SMALL = ["transaction.state.log.num.partitions=1", "log.cleaner.dedupe.buffer.size=4194304"]
SMALL += ["share.coordinator.state.topic.num.partitions=1", "group.share.min.heartbeat.interval.ms=500"]
SMALL += ["group.share.heartbeat.interval.ms=500", "auto.create.topics.enable=false"]


class Applications:
    """A producer of numbers, a transactional copy from `input` to `output`, and a group that reads the output."""

    def __init__(self):
        self.produced, self.read = 0, []
        self.stopping = threading.Event()

    @contextlib.contextmanager
    def running(self, cluster, produces=True):
        self.common = {"bootstrap.servers": cluster.address, "log_level": 0, "reconnect.backoff.max.ms": 500}
        self.stopping.clear()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            parts = [pool.submit(part) for part in [self.transform, self.consume] + [self.produce] * produces]
            try:
                yield
            finally:
                self.stopping.set()
                for part in parts:
                    part.result()

    def progress(self):
        goal = self.produced + 50
        wait_until(lambda: len(self.read) > goal, 180)

    def produce(self):
        producer = kafka.Producer(self.common | {"enable.idempotence": True, "compression.type": "lz4"})
        while not self.stopping.wait(0.02):
            producer.produce("input", str(self.produced), str(self.produced), headers={"from": "test"})
            self.produced += 1
        assert producer.flush(60) == 0

    def transform(self):
        words = [sys.executable, "-B", pathlib.Path(__file__).with_name("transformer.py")]
        words.append(self.common["bootstrap.servers"])
        environment = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
        with subprocess.Popen(words, stdin=subprocess.PIPE, env=environment) as process:
            try:
                self.stopping.wait()
                process.communicate(timeout=120)
            finally:
                process.kill()
        assert process.returncode == 0

    def consume(self):
        own = {"group.id": "readers", "auto.offset.reset": "earliest", "session.timeout.ms": 120_000}
        with contextlib.closing(kafka.Consumer(self.common | own)) as consumer:
            consumer.subscribe(["output"])
            while not self.stopping.is_set():
                self.read += [int(one.value()) for one in consumer.consume(500, 0.2) if not one.error()]


class FromKafka(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        suite.install()

    def setUp(self):
        faulthandler.dump_traceback_later(180)
        self.addCleanup(faulthandler.cancel_dump_traceback_later)

    def leave(self, old):
        with LocalCluster() as new:
            files = {"old.properties": os.devnull}
            steps = Procedure("Leave another Kafka", OLD=old.address, NEW=new.address, **files)
            for topic in ("input", "output"):
                do(old, f"topic create {topic} --partitions 3 --replication-factor 1")
            applications = Applications()
            with applications.running(old):
                applications.progress()
                steps.run(2)
                applications.progress()
                new.nodes[0].restart("kill")
                applications.progress()
                old.restart("kill")
                for node in new.nodes[1:]:
                    applications.progress()
                    node.restart("kill")
                applications.progress()
                steps.run(3)
            steps.run(4)
            for topic in ("input", "output"):
                self.assertEqual(records(new, topic), records(old, topic))
            with applications.running(new):
                applications.progress()
            with applications.running(new, produces=False):
                wait_until(lambda: len(applications.read) >= applications.produced)
            self.assertEqual(sorted(applications.read), list(range(applications.produced)))
            self.assertEqual(len(records(new, "output")), applications.produced)
            steps.run(6)

    def test_kafka_4(self):
        with suite.ApacheKafka(*SMALL) as old:
            self.leave(old)

    def test_a_share_group_continues_at_its_start_offset(self):
        take_one = "consume jobs --group workers --share --max-messages 1"
        with suite.ApacheKafka(*SMALL) as old, Broker(*SMALL) as new:
            do(old, "topic create jobs")
            do(old, "config alter group workers --set share.auto.offset.reset=earliest")
            for offset in range(3):
                do(old, "produce jobs", f"{offset}\n")
                do(old, take_one)
            do(old, "produce jobs", "3\n")
            create(new, old)
            do(new, "mirror promote m jobs --execute")
            self.assertEqual(group_states(new), {"workers": "mirrored"})
            # Kafka reports a start offset that can lie before its last acknowledgements.
            with contextlib.closing(Connection(old.port)) as connection:
                request = {"groups": [{"group_id": "workers", "topics": None}]}
                group = connection.succeed("DescribeShareGroupOffsets", 0, request)["groups"][0]
            start = group["topics"][0]["partitions"][0]["start_offset"]
            self.assertGreater(start, 0)
            self.assertEqual(do(new, take_one), f"{start}\n")

    def test_kafka_2_with_zookeeper(self):
        with ZooKeeper() as zookeeper, OldKafka(zookeeper, *SMALL) as old, Broker() as new:
            self.leave(old)
            # Without topic ids, only the comparison tells a new topic from the old one.
            creation = "topic create t --partitions 1 --replication-factor 1"
            do(old, creation)
            do(old, "produce t", "a\nb\n")
            create(new, old, "--set topics.include=t")
            wait_for(new, "t", log_end=2)
            new.stop()
            do(old, "topic delete t")
            wait_until(lambda: cli(old, *creation.split(), "--config=retention.ms=654321", check=False).returncode == 0)
            do(old, "produce t", "x\ny\nz\n")
            new.start()
            wait_for(new, "t", state="stopped", reason="differs", log_end=2)
            self.assertNotIn("654321", do(new, "config describe topic t"))
