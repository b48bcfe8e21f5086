# SPDX-License-Identifier: Apache-2.0
"""kcat as a consumer in a group: it gets every record once, and the next run goes on where the last one stopped,
also over kill -9 of the broker."""
import unittest

from tests.support.harness import Broker, run

RECORDS = 3_000


def produce(broker, first):
    lines = "".join(f"{n}\n" for n in range(first, first + RECORDS)).encode()
    run("kcat", "-P", "-b", broker.address, "-t", "shared", "-X", "acks=all", stdin=lines)


def consume(broker, count):
    """The next records of the group, and its offsets committed when kcat leaves."""
    done = run("kcat", "-b", broker.address, "-G", "readers", "-q", "-c", str(count), "-X", "auto.offset.reset=earliest",
               "-X", "session.timeout.ms=6000", "shared")
    return sorted(int(line) for line in done.stdout.split())


class Groups(unittest.TestCase):
    def test_a_group_goes_on_where_it_stopped(self):
        with Broker("num.partitions=3", "group.initial.rebalance.delay.ms=0") as broker:
            produce(broker, 0)
            self.assertEqual(consume(broker, RECORDS), list(range(RECORDS)))
            for how in ("kill", "stop"):
                broker.restart(how)
                produce(broker, RECORDS)
                self.assertEqual(consume(broker, RECORDS), list(range(RECORDS, 2 * RECORDS)), f"after {how}")


if __name__ == "__main__":
    unittest.main()
