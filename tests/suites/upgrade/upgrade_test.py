# SPDX-License-Identifier: Apache-2.0
"""Three nodes go from the previous release to this build and back, one at a time and with clean stops.

Java and librdkafka clients with default settings work throughout: idempotent producers, transactional producers and a
consumer group (tests/suites/cluster/chaos.py). No record may be lost, duplicated or reordered, and no client may see
an error.
"""

import contextlib
import os
import re
import unittest

from tests.integration import load
from tests.integration.wire import Wire
from tests.suites.cluster import chaos, nodes
from tests.suites.cluster.history import Anomaly
from tests.suites.upgrade import old_release
from tests.support.harness import OTTLA, run, wait_until

OLD = old_release.program()
RECORDS_PER_SECOND = 50
RECORDS_PER_STEP = 100
# The transactional producers recover from these, so the history has no trace of them.
TRANSACTION_ERROR = re.compile(r"(?m)^(?:(?:java|librdkafka)-transact \d+|\w+_transactions?|\S+TimeoutException:) .*")


class Node(nodes.Node):
    program = OLD

    def settings(self):
        return super().settings() | chaos.FEW_PARTITIONS

    def command(self):
        return [self.program if word == OTTLA else word for word in super().command()]


def wait_for_progress(one):
    """Until the group has read more records of every producer."""

    def counts():
        producers = [value.split(":")[0] for value in one.history.polled()]
        return {name: producers.count(name) for name in chaos.PRODUCERS}

    with one.lock:
        before = counts()
    one.expect(
        lambda: all(count >= before[name] + RECORDS_PER_STEP for name, count in counts().items()),
        "every producer's records reach the group",
    )


def note_transaction_errors(one):
    for log in ("java.log", "librdkafka.log"):
        errors = TRANSACTION_ERROR.findall((one.folder / log).read_text(errors="replace"))
        one.anomalies += [Anomaly("transaction error", error) for error in errors]


def restore_leaders(cluster):
    """A restarted node leads nothing. This makes it a leader and a coordinator, with the others as followers."""

    def are_preferred():
        with contextlib.suppress(AssertionError):
            cluster.ask(Wire.elect_preferred_leaders)
        partitions = cluster.ask(lambda wire: wire.partitions(chaos.TOPIC))
        return all(leader == replicas[0] for leader, replicas, _ in partitions.values())

    wait_until(are_preferred, what="the preferred replicas lead")


def roll(one, program, controller_first):
    cluster = one.cluster
    controller = cluster.active_controller()
    others = cluster.others(controller)
    for node in [controller, *others] if controller_first else [*others, controller]:
        one.note(f"FAULT node {node.number} becomes {program}")
        node.stop()
        node.program = program
        node.start()
        assert os.path.samefile(f"/proc/{node.process.pid}/exe", program)
        one.wait_in_sync()
        restore_leaders(cluster)
        wait_for_progress(one)
        # Metadata that a controller of either version writes is read by both.
        topic = f"step-{one.faults}"
        run(program, "topic", "create", topic, "--bootstrap-server", node.address)
        cluster.wait_in_sync(topic)
        one.faults += 1


class RollingUpgrade(unittest.TestCase):
    def there_and_back(self, controller_first):
        def story(one):
            wait_for_progress(one)
            for program in (OTTLA, OLD, OTTLA):
                roll(one, program, controller_first)
            note_transaction_errors(one)

        self.assertNotEqual(run(OLD, "version").stdout, run(OTTLA, "version").stdout)
        with nodes.Cluster((Node,) * nodes.COUNT) as cluster:
            self.assertEqual(chaos.under_workload(cluster, story, load.SEED, RECORDS_PER_SECOND, "default"), [])

    def test_with_the_active_controller_first(self):
        self.there_and_back(controller_first=True)

    def test_with_the_active_controller_last(self):
        self.there_and_back(controller_first=False)
