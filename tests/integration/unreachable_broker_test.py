# SPDX-License-Identifier: Apache-2.0
"""A broker that does not respond and leads nothing, such as a replaced pod, delays neither produce nor consume."""

import contextlib
import queue
import signal
import socket
import subprocess
import threading
import unittest

from tests.integration.messages import Connection
from tests.support.harness import OTTLA, LocalCluster, cli, wait_until

# Less than the 30 s after which a command gives up a request.
LIMIT_SECONDS = 20


def is_closed(peer):
    peer.setblocking(False)
    try:
        while peer.recv(4096):
            pass
    except BlockingIOError:
        return False
    return True


class UnreachableBroker(unittest.TestCase):
    def setUp(self):
        """Node 1 is the controller and the coordinator, and leads the topic t."""
        cluster = LocalCluster(1)
        settings = [
            "default.replication.factor=1",
            "min.insync.replicas=1",
            "offsets.topic.replication.factor=1",
            "offsets.topic.num.partitions=1",
        ]
        self.first = cluster.nodes[0]
        self.first.overrides += settings
        self.enterContext(cluster)
        cli(self.first, "topic", "create", "t", "--partitions", "1")
        cli(self.first, "group", "reset-offsets", "g", "--topic", "t", "--to-earliest", "--execute")
        self.second = cluster.join(*settings)

    def start(self, *words):
        command = [OTTLA, *words, "--bootstrap-server", self.first.address]
        process = self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0))
        self.addCleanup(process.kill)
        return process

    def start_consumer(self):
        self.lines = queue.Queue()
        output = self.start("consume", "t", "--group", "g").stdout
        threading.Thread(target=lambda: [self.lines.put(line) for line in output], daemon=True).start()
        self.pass_records(3)

    def pass_records(self, count):
        """The consumer looks up its coordinator for each commit, at one broker after the other."""
        for _ in range(count):
            cli(self.first, "produce", "t", stdin=b"x\n")
            self.assertEqual(self.lines.get(timeout=LIMIT_SECONDS), b"x\n")

    def silence_second(self):
        """Stops the broker, and leaves a socket at its address that never responds."""
        self.second.stop()
        silent = self.enterContext(socket.create_server(("127.0.0.1", self.second.port)))
        silent.settimeout(LIMIT_SECONDS)
        return silent

    def test_produce_does_not_wait_for_a_former_leader(self):
        connection = self.enterContext(contextlib.closing(Connection(self.first.port)))
        replicas = [{"partition_index": 0, "broker_ids": [1, 2]}, {"partition_index": 1, "broker_ids": [2, 1]}]
        topic = {"name": "p", "num_partitions": -1, "replication_factor": -1, "assignments": replicas}
        connection.succeed("CreateTopics", 5, {"topics": [topic], "timeout_ms": 30_000})

        def stored():
            return sorted(cli(self.first, "consume", "p", "--offset", "earliest", "--to-end").stdout.split())

        producer = self.start("produce", "p", "--input", "json")
        producer.stdin.write(b'{"partition": 0, "value": "a"}\n')
        wait_until(lambda: stored() == [b"a"])
        self.silence_second()
        producer.communicate(b'{"partition": 1, "value": "b"}\n', timeout=LIMIT_SECONDS)
        self.assertEqual((producer.returncode, stored()), (0, [b"a", b"b"]))

    def test_consume_reads_while_it_connects_to_another_broker(self):
        self.start_consumer()
        silent = self.silence_second()
        # A busy machine may need longer for a record than the consumer keeps trying to connect.
        for _ in range(3):
            with silent.accept()[0] as peer:
                self.pass_records(1)
                if not is_closed(peer):
                    return
        self.fail("the consumer printed a record only after it had given up connecting")

    def test_consume_does_not_wait_on_a_dead_connection(self):
        self.start_consumer()
        self.second.process.send_signal(signal.SIGSTOP)
        self.pass_records(4)


if __name__ == "__main__":
    unittest.main()
