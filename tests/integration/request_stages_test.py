# SPDX-License-Identifier: Apache-2.0
"""The time of a request is counted in the stage that held it up.

It covers server/request_stages.
"""
import contextlib
import os
import re
import signal
import time
import unittest
import urllib.request

from tests.integration.messages import Connection
from tests.integration.metrics_test import Observed, records
from tests.support.harness import LocalCluster, wait_until

DELAY = 0.4


def scrape(node):
    with urllib.request.urlopen(f"http://127.0.0.1:{node.admin}/metrics", timeout=60) as page:
        return page.read().decode()


def times(node, request, what="sum"):
    """By stage, with the whole time as `total`."""
    found = re.findall(rf'(?m)^ottla_\w+_{what}{{request="{request}"(?:,stage="(\w+)")?}} (.*)', scrape(node))
    return {stage or "total": float(value) for stage, value in found}


class RequestStages(unittest.TestCase):
    def test_a_follower_that_stands_still_is_replication_time(self):
        with LocalCluster(1) as cluster, contextlib.closing(Connection(cluster.nodes[0].port)) as client:
            leader, follower = cluster.nodes[0], cluster.join()
            client.succeed("CreateTopics", 7, {"topics": [{
                "name": "t", "num_partitions": -1, "replication_factor": -1,
                "assignments": [{"partition_index": 0, "broker_ids": [1, 2]}]}]})
            wait_until(lambda: client.produce("t", records(b"x"))[0] == 0)
            before = times(leader, "Produce")
            follower.process.send_signal(signal.SIGSTOP)
            try:
                # Its other threads run on until one of them has taken the signal.
                os.waitpid(follower.process.pid, os.WUNTRACED)
                client.send_produce("t", records(b"x"))
                with contextlib.closing(Connection(leader.port)) as other:
                    wait_until(lambda: 'ottla_topic_log_end_offset{topic="t"} 2' in scrape(leader))
                    # This one is durable no earlier than the first.
                    self.assertEqual(other.produce("t", records(b"y"), acks=1)[0], 0)
                time.sleep(DELAY)
            finally:
                follower.process.send_signal(signal.SIGCONT)
            self.assertEqual(client.receive_produce()[0], 0)
            spent = {stage: value - before[stage] for stage, value in times(leader, "Produce").items()}
            self.assertGreaterEqual(spent["replication"], DELAY)
            self.assertGreater(spent["disk"], 0)
            self.assertGreaterEqual(spent["total"], spent["replication"])
            self.assertEqual(set(times(leader, "FetchFollower")),
                             {"queue", "disk", "records", "response_queue", "sending", "total"})

    def test_each_request_is_counted_once_and_a_poll_waits_for_records(self):
        with Observed() as broker, broker.connect() as client:
            client.create_topic("t", 1)
            for _ in range(5):
                client.send_produce("t", records(b"x"))
            for _ in range(5):
                client.receive()
            for _ in range(3):
                self.assertEqual(client.fetch("t", 0, 5, wait=200)[0], 0)
            shared = ["queue", "disk", "response_queue", "sending", "total"]
            wait_until(lambda: times(broker, "FetchConsumer", "count") == dict.fromkeys([*shared, "records"], 3))
            self.assertEqual(times(broker, "Produce", "count"), dict.fromkeys([*shared, "replication"], 5))
            self.assertGreaterEqual(times(broker, "FetchConsumer")["records"], 0.59)

    def test_a_client_that_does_not_read_is_sending_time(self):
        with Observed() as broker, broker.connect() as client:
            client.create_topic("t", 1)
            large = records(bytes(900_000))
            for _ in range(20):
                self.assertEqual(client.produce("t", large)[0], 0)
            wanted = [{"topic": "t", "partitions": [{"partition": 0, "partition_max_bytes": 1 << 30}]}]
            client.request("Fetch", 12, {"max_bytes": 1 << 30, "topics": wanted})
            wait_until(lambda: "response_queue" in times(broker, "FetchConsumer"))
            time.sleep(DELAY)
            client.receive()
            wait_until(lambda: "sending" in times(broker, "FetchConsumer"))
            self.assertGreaterEqual(times(broker, "FetchConsumer")["sending"], DELAY)


if __name__ == "__main__":
    unittest.main()
