# SPDX-License-Identifier: Apache-2.0
"""A node whose standard error is not read."""

import contextlib
import re
import signal
import subprocess
import threading
import unittest
import urllib.request

from tests.integration.messages import Connection
from tests.support.harness import Broker, free_port, wait_until


class UnreadLog(unittest.TestCase):
    def setUp(self):
        self.admin = f"127.0.0.1:{free_port()}"
        broker = Broker(f"admin.listener={self.admin}")
        self.addCleanup(broker.__exit__, None)
        self.node = self.enterContext(subprocess.Popen(broker.command(), stderr=subprocess.PIPE, text=True))
        self.addCleanup(self.node.kill)
        next(line for line in self.node.stderr if broker.READY.search(line))
        self.connection = self.enterContext(contextlib.closing(Connection(broker.port)))
        self.created = 0

    def log_lines(self, count):
        """Each new topic is a line of over 200 bytes. A pipe holds about 250 of them."""
        names = [f"{'t' * 230}-{self.created + number}" for number in range(count)]
        self.created += count
        topics = [{"name": name, "num_partitions": 1, "replication_factor": 1} for name in names]
        self.connection.succeed("CreateTopics", 4, {"topics": topics})
        return names

    def dropped_lines(self):
        with urllib.request.urlopen(f"http://{self.admin}/metrics?topics=false", timeout=30) as page:
            return int(re.search(r"(?m)^ottla_log_lines_dropped_total (\d+)", page.read().decode())[1])

    def test_it_goes_on_serving_and_reports_what_it_has_dropped(self):
        self.log_lines(3000)
        self.assertGreater(self.dropped_lines(), 0)
        lines = []
        reader = threading.Thread(target=lambda: [lines.append(line) for line in self.node.stderr])
        reader.start()
        wait_until(lambda: len(lines) > 1900)
        self.log_lines(1)
        report = f"dropped {self.dropped_lines()} log lines"
        wait_until(lambda: any(report in line for line in lines))
        self.node.kill()
        reader.join()

    def test_it_stops(self):
        self.log_lines(400)
        self.node.terminate()
        self.assertEqual(self.node.wait(60), 0)

    def test_an_abort_ends_it(self):
        self.log_lines(400)
        self.node.send_signal(signal.SIGABRT)
        self.assertEqual(self.node.wait(60), -signal.SIGABRT)

    def test_queued_lines_are_written_before_an_abort(self):
        last = self.log_lines(1000)[-1]
        self.connection.succeed("DeleteTopics", 5, {"topic_names": [last]})
        self.node.send_signal(signal.SIGABRT)
        self.assertIn("deleted topic", self.node.stderr.read())
        self.assertEqual(self.node.wait(60), -signal.SIGABRT)


if __name__ == "__main__":
    unittest.main()
