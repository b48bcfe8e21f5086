# SPDX-License-Identifier: Apache-2.0
"""An idempotent producer keeps writing to three nodes while each of them is killed and comes back."""

import random
import unittest

from tests.integration import load
from tests.suites.kernels.guest import LIMIT_SECONDS
from tests.suites.kernels.power_cuts import Records, kafka
from tests.support.harness import LocalCluster, wait_until

RECORDS_PER_STEP = 100


def is_in_sync(admin, topic):
    partitions = admin.list_topics(topic, timeout=LIMIT_SECONDS).topics[topic].partitions.values()
    return {len(partition.isrs) for partition in partitions} == {3}


class ThreeNodes(unittest.TestCase):
    def test_no_acknowledged_record_is_lost_or_repeated_through_kills(self):
        with LocalCluster() as cluster:
            records = Records(cluster.address, random.Random(load.SEED))
            admin, producer = kafka.admin.AdminClient(records.settings), records.producer()
            for node in cluster.nodes:
                records.write(producer, RECORDS_PER_STEP)
                node.kill()
                records.write(producer, RECORDS_PER_STEP)
                # Every partition has a leader again.
                self.assertEqual(producer.flush(LIMIT_SECONDS), 0)
                node.start()
                wait_until(lambda: is_in_sync(admin, "load"), LIMIT_SECONDS)
            self.assertEqual(len(records.acknowledged), len(records.sent), "a record was refused")
            records.check()
            for node in cluster.nodes:
                node.stop()


if __name__ == "__main__":
    print(f"OTTLA_SEED={load.SEED}", flush=True)
    unittest.main()
