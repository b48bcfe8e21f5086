# SPDX-License-Identifier: Apache-2.0
"""With 1,000 partitions a default producer sees no error and no long stall when nodes are killed or restarted. These
are tests of time, for a machine that does nothing else; `run --kills 100` gives figures."""
import unittest

import failover

PARTITIONS = 1_000
LIMIT_SECONDS = 2


class Failover(unittest.TestCase):
    def test_a_node_dies(self):
        self.assertLess(max(failover.stalls("kill", 6, PARTITIONS)), LIMIT_SECONDS)

    def test_a_rolling_restart(self):
        self.assertLess(max(failover.stalls("stop", 3, PARTITIONS)), LIMIT_SECONDS)
