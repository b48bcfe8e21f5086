# SPDX-License-Identifier: Apache-2.0
"""A rolling upgrade from 0.5.0 or later, and the way back, with a store, a mirror and the trash in use.

The default clients of upgrade_test.py work throughout, on a tiered topic. After each restart, the topics that were
deleted before it are undeleted, the mirror has the source's records and offsets, and a restore is rehearsed.
"""

import collections
import tempfile
import unittest

from backup_test import OLD, use
from features_test import Cluster
from tests.integration import load, mirrors
from tests.integration.tiered import (
    CONTINUOUS, TIERED, consume, create, lose_disks, report_of, restore, three_nodes, wait_until_remote,
)
from tests.suites.cluster import chaos
from tests.suites.upgrade import old_release
from tests.support.harness import OTTLA, Broker, ask, run, states, wait_until
from upgrade_test import RECORDS_PER_SECOND, note_transaction_errors, wait_for_progress

# The first pair is undeleted and deleted again at each step. The second stays in the trash until every node has
# changed its version.
BRIEFLY_DELETED = {"plain": [], "tiered": TIERED}
LONG_DELETED = {"long-plain": [], "long-tiered": TIERED}
PARTITIONS = 3


def kcat(target, *words, lines=()):
    done = run("kcat", "-q", "-b", target.address, *words, stdin="".join(f"{line}\n" for line in lines).encode())
    return done.stdout.decode().splitlines()


def read(target, topic):
    return sorted(kcat(target, "-C", "-e", "-t", topic))


def group_offsets(target):
    return {row["partition"]: row["offset"] for row in ask(target, "group", "describe", "reader")}


@unittest.skipUnless(old_release.is_at_least("0.5.0"), "backup_test.py has the steps for 0.4.0")
class StoreMirrorAndTrash(unittest.TestCase):
    def setUp(self):
        self.store = f"ottla.remote.storage={self.enterContext(tempfile.TemporaryDirectory())}"
        self.source = self.enterContext(Broker(*CONTINUOUS))
        settings = self.store, "auto.create.topics.enable=false"
        self.cluster = three_nodes(*settings, kind=Cluster, base=CONTINUOUS)
        # The workload compares the replicas' files in the end.
        self.cluster.topic_settings = ["remote.storage.enable=true"]
        for node in self.cluster.nodes:
            use(node, OLD)
        self.enterContext(self.cluster)
        self.values = collections.defaultdict(list)
        self.rehearsed = set()

    def do(self, program, line):
        run(program, *line.split(), "--bootstrap-server", self.cluster.address)

    def write(self, target, topic):
        for partition in range(PARTITIONS):
            self.values[topic].append(f"{len(self.values[topic]):03}")
            kcat(target, "-P", "-t", topic, "-p", str(partition), lines=self.values[topic][-1:])

    def write_and_delete(self, program, topics):
        for topic, settings in topics.items():
            self.write(self.cluster, topic)
            if settings == TIERED:
                wait_until_remote(self.cluster, topic, PARTITIONS)
            self.do(program, f"topic delete {topic}")

    def undelete(self, program, topics):
        def are_complete():
            return {*topics} <= {row["topic"] for row in ask(self.cluster, "topic", "trash") if row["complete"]}

        wait_until(are_complete)
        for topic in topics:
            self.do(program, f"topic undelete {topic}")
            self.assertEqual(read(self.cluster, topic), self.values[topic])
            self.cluster.wait_in_sync(topic)

    def work_at_the_source(self):
        """The group stays one record behind in each partition."""
        consume(self.source, "mirrored", "--group", "reader")
        self.write(self.source, "mirrored")

    def assert_is_mirrored(self):
        records, offsets = mirrors.records(self.source, "mirrored"), group_offsets(self.source)
        wait_until(lambda: mirrors.records(self.cluster, "mirrored") == records)
        wait_until(lambda: mirrors.group_states(self.cluster) == {"reader": "mirrored"})
        wait_until(lambda: group_offsets(self.cluster) == offsets)

    def wait_for_backup(self, *topics):
        """Up to the present ends, beyond which the clients go on writing."""
        rows = ask(self.cluster, "topic", "describe", *topics)

        def has_all():
            report = report_of(restore(self.cluster.nodes[0], "--dry-run", "--rehearse", "--at", "now", check=False))
            ends = {key: row["end_offset"] for key, row in report.items()}
            return all(ends.get((row["topic"], row["partition"]), -1) >= row["log_end"] for row in rows)

        wait_until(has_all)

    def assert_is_restored(self, target, topics, polled):
        for topic in topics:
            self.assertEqual(read(target, topic), self.values[topic], topic)
        values = read(target, chaos.TOPIC)
        self.assertEqual(polled - set(values), set())
        self.assertEqual(len(values), len(set(values)))
        return values

    def rehearse(self, one, program, topics):
        with one.lock:
            polled = one.history.polled()
        self.wait_for_backup(chaos.TOPIC, *topics)
        drill = use(Broker(*CONTINUOUS, self.store), program)
        run(program, "restore", *drill.command()[2:], "--rehearse")
        with drill:
            values = self.assert_is_restored(drill, topics, polled)
        self.rehearsed.update(values)

    def roll(self, one, before, after):
        self.write_and_delete(before, LONG_DELETED)
        for node in self.cluster.nodes:
            self.write_and_delete(before, BRIEFLY_DELETED)
            one.note(f"FAULT node {node.number} becomes {after}")
            node.stop()
            self.work_at_the_source()
            use(node, after).start()
            wait_until(lambda: set(states(self.cluster).values()) == {"good"})
            self.cluster.restore_leaders()
            wait_for_progress(one)
            self.undelete(after, BRIEFLY_DELETED)
            self.work_at_the_source()
            self.assert_is_mirrored()
            self.rehearse(one, OTTLA, ["mirrored", *BRIEFLY_DELETED])
            one.faults += 1
        self.undelete(after, LONG_DELETED)
        for program in (OTTLA, OLD):
            self.rehearse(one, program, list(self.values))

    def story(self, one):
        for topic, settings in (BRIEFLY_DELETED | LONG_DELETED).items():
            create(self.cluster, topic, settings, PARTITIONS)
        create(self.source, "mirrored", [], PARTITIONS)
        self.write(self.source, "mirrored")
        self.work_at_the_source()
        self.do(OLD, f"mirror create m --source {self.source.address} --set sync.interval.ms=200")
        wait_until(lambda: mirrors.partition(self.cluster, "mirrored"))
        self.assert_is_mirrored()
        self.roll(one, OLD, OTTLA)
        self.roll(one, OTTLA, OLD)
        note_transaction_errors(one)

        self.do(OLD, "mirror promote m --all-topics --execute")
        unread = kcat(self.cluster, "-G", "reader", "-e", "mirrored")
        self.assertEqual(sorted(unread), self.values["mirrored"][-PARTITIONS:])
        self.write(self.cluster, "mirrored")
        self.history = one.history

    def test_there_and_back_and_then_all_disks_are_lost(self):
        self.assertEqual(chaos.under_workload(self.cluster, self.story, load.SEED, RECORDS_PER_SECOND, "default"), [])
        self.assertEqual(self.rehearsed - self.history.promised(), set())
        self.cluster.__enter__()
        wait_until(lambda: set(states(self.cluster).values()) == {"good"})
        self.wait_for_backup(chaos.TOPIC, *self.values)
        lose_disks(*self.cluster.nodes)
        # As the manual says: the new version restores, also for nodes that have gone back.
        for node in self.cluster.nodes:
            restore(node)
        self.cluster.__enter__()
        wait_until(lambda: set(states(self.cluster).values()) == {"good"})
        restored = self.assert_is_restored(self.cluster, self.values, self.history.promised())
        self.assertEqual(restored, sorted(self.history.promised()))
