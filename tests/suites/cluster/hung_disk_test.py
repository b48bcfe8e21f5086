# SPDX-License-Identifier: Apache-2.0
"""The disk of one node stops answering (a frozen file system): a default producer and a default consumer go on with the
other nodes, and it rejoins when its disk is back."""
import contextlib
import pathlib
import unittest

from tests.suites.cluster import nodes
from tests.suites.cluster.failover import WRITTEN, PacedProducer
from tests.suites.cluster.librdkafka import kafka
from tests.suites.cluster.nodes import COUNT, Cluster
from tests.support.harness import START_LIMIT_SECONDS, is_ready, run, wait_until

TOPIC = "hung"
# ottla.disk.timeout.ms and a little; far less than request.timeout.ms and replica.lag.time.max.ms.
LIMIT_SECONDS = 12

needs_loop_devices = unittest.skipUnless(pathlib.Path("/dev/loop-control").exists(), "this machine has no loop devices")


class Node(nodes.Node):
    admin = 9644

    def __init__(self, number):
        super().__init__(number)
        self.disk, image = (str(pathlib.Path(self.directory, name)) for name in ("disk", "disk.img"))
        run("mkfs.ext4", "-q", image, "512M")
        run("mount", "--mkdir", "-o", "loop", image, self.disk)
        self.data = f"{self.disk}/data"

    def __exit__(self, *_):
        run("umount", "--lazy", self.disk)
        super().__exit__(None)

    def settings(self):
        return super().settings() | {"admin.listener": f"{self.host}:{self.admin}"}

    @contextlib.contextmanager
    def frozen(self):
        run("fsfreeze", "--freeze", self.disk)
        try:
            yield
        finally:
            run("fsfreeze", "--unfreeze", self.disk)


def reads_on(consumer, producer, limit=LIMIT_SECONDS):
    """Until it has seen, in every partition, what the producer has had acknowledged by now."""
    missing = dict(enumerate(producer.acknowledged))

    def has_all():
        for message in consumer.consume(1000, 0.1):
            if not message.error() and float(message.value()) >= missing.get(message.partition(), 0):
                missing.pop(message.partition(), None)
        return not missing
    wait_until(has_all, limit, what="the consumer follows")


def goes_on_without(test, choose, kinds=(Node,) * COUNT):
    with Cluster(kinds) as cluster:
        cluster.create_topic(TOPIC, WRITTEN)
        node = choose(cluster)
        consumer = kafka.Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": TOPIC, "log_level": 0,
                                   "auto.offset.reset": "earliest"})
        consumer.subscribe([TOPIC])
        with PacedProducer(cluster, TOPIC, 0.01) as producer, contextlib.closing(consumer):
            reads_on(consumer, producer, START_LIMIT_SECONDS)  # A new Kafka is slow to form its first group.
            with node.frozen():
                longest = max(producer.take_latencies())
                reads_on(consumer, producer)
                wait_until(lambda: not is_ready(node), LIMIT_SECONDS, what="it is not ready")
            cluster.wait_in_sync(TOPIC)
            wait_until(lambda: is_ready(node), what="it is ready again")
        print(f"         longest wait {longest * 1000:.0f} ms", flush=True)
        test.assertLess(longest, LIMIT_SECONDS)
        test.assertEqual(sum("has not completed for" in line for line in node.lines), 1)


@needs_loop_devices
class HungDisk(unittest.TestCase):
    def test_of_the_active_controller(self):
        goes_on_without(self, Cluster.active_controller)

    def test_of_another_node(self):
        goes_on_without(self, lambda cluster: cluster.others(cluster.active_controller())[0])
