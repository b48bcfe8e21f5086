# SPDX-License-Identifier: Apache-2.0
"""What 0.6.0 newly stores or sends, beside 0.5.0. Each test has a condition in the manual, or needs none.

The journal's new folder is in crashed_test.py, and the marks of idle brokers are in backup_test.py.
"""

import os
import pathlib
import tempfile
import unittest

from backup_test import OLD, use
from tests.integration import tiering_off_test
from tests.integration.coordinator_failure_test import write_malformed
from tests.integration.dead_letters import DeadLetters
from tests.integration.departure_test import LINES, fill as fill_on, said
from tests.integration.disk_procedures_test import second, take_out, with_two_disks
from tests.integration.mirror_switch_test import call, commit, committed
from tests.integration.mirror_test import trim
from tests.integration.mirrors import do, group_states, records
from tests.integration.missing_files_test import MISSING, RECORDS, fill, remove, replace_by_copy, segments
from tests.integration.slow_readers_test import mounted
from tests.integration.tiered import (
    CONTINUOUS, LOG_START, consume, create, lose_disks, offset, produce, three_nodes, wait_for_backup,
)
from tests.suites.upgrade import old_release
from tests.support.harness import OTTLA, Broker, LocalCluster, ask, cli, is_ready, run, wait_until

ONE_REPLICA = [
    "default.replication.factor=1",
    "min.insync.replicas=1",
    "offsets.topic.replication.factor=1",
    "share.coordinator.state.topic.replication.factor=1",
    "share.coordinator.state.topic.min.isr=1",
]
from_0_5_0 = unittest.skipUnless(old_release.RELEASE == "0.5.0", "it follows the steps for going back to 0.5.0")


def old_cli(target, line, check=True):
    return run(OLD, *line.split(), "--bootstrap-server", target.address, check=check)


def become(node, program):
    use(node, program).restart("stop")


def upgraded(test, node):
    """Only a cluster that the old version has created may go back."""
    test.enterContext(use(node, OLD))
    become(node, OTTLA)
    return node


def upgraded_cluster(test, cluster):
    for node in cluster.nodes:
        use(node, OLD)
    test.enterContext(cluster)
    for node in cluster.nodes:
        become(node, OTTLA)
    return cluster


def wait_for_isr(cluster, topic):
    wait_until(lambda: len(ask(cluster, "topic", "describe", topic)[0]["isr_ids"]) == len(cluster.nodes))


@from_0_5_0
class LogDirectories(unittest.TestCase):
    def test_the_stamp_and_the_catalogues_that_the_old_version_leaves_stale_mislead_nobody(self):
        for how, is_copied in (("stop", False), ("kill", False), ("stop", True)):
            with self.subTest(how, is_copied=is_copied):
                node = upgraded(self, Broker("log.retention.check.interval.ms=200", "log.initial.task.delay.ms=0"))
                fill(node, "t")
                become(node, OLD)
                self.assertLess({"ottla-stamp", "ottla-catalogues"}, set(os.listdir(node.data)))
                first = segments(node)[0]
                trim(node, "t", 1500)
                wait_until(lambda first=first: not first.exists())
                produce(node, "t", ["old"])
                getattr(node, how)()
                if is_copied:
                    replace_by_copy(node)
                use(node, OTTLA).start()
                self.assertEqual(consume(node, "t"), [*RECORDS[1500:], "old"])
                node.stop()
                self.assertNotRegex("".join(node.lines), f"{MISSING}|have been replaced|checksum mismatch")

    def test_the_old_version_starts_without_the_first_disk_and_has_the_trash_that_was_moved(self):
        node = upgraded(self, with_two_disks(Broker()))
        for topic in ("live", "orders"):
            fill_on(node, topic, "1")
        do(node, "topic delete orders")
        self.assertIn(".ottla-metadata-directory", os.listdir(second(node)))
        take_out(node, node, voter_count=1)
        become(node, OLD)
        wait_until(lambda: [row["complete"] for row in ask(node, "topic", "trash")] == [True])
        old_cli(node, "topic undelete orders")
        self.assertEqual([sorted(consume(node, topic)) for topic in ("live", "orders")], [LINES] * 2)

    def test_the_list_of_segments_of_an_earlier_deletion_does_not_count(self):
        node = upgraded(self, Broker())
        create(node, "t", ["segment.bytes=1048576"])
        produce(node, "t", ["first"])
        do(node, "topic delete t")
        wait_until(lambda: list(pathlib.Path(node.data).glob("t-0.*-delete/.ottla-catalogue-segments")))
        become(node, OLD)
        wait_until(lambda: old_cli(node, "topic undelete t", check=False).returncode == 0)
        produce(node, "t", RECORDS)
        old_cli(node, "topic delete t")
        become(node, OTTLA)
        wait_until(lambda: [row["complete"] for row in ask(node, "topic", "trash")] == [True])
        do(node, "topic undelete t")
        self.assertEqual(consume(node, "t"), ["first", *RECORDS])

    def test_the_old_version_serves_a_log_whose_missing_segments_were_given_up(self):
        cluster = upgraded_cluster(self, LocalCluster())
        fill(cluster, "t")
        wait_for_isr(cluster, "t")
        for node in cluster.nodes:
            node.stop()
        first, end = (int(file.stem) for file in segments(cluster.nodes[0])[2:4])
        for node in cluster.nodes:
            remove(segments(node)[2])
        cluster.__enter__()
        for node in cluster.nodes:
            node.wait_for_log(MISSING)
        wait_for_isr(cluster, "t")
        pathlib.Path(cluster.nodes[0].data, "t-0", "accept-loss").touch()
        cluster.nodes[0].restart("stop")
        search = ["grep", "-rqs", "--include=*.log", "The records of this segment are missing"]
        wait_until(lambda: run(*search, *(node.data for node in cluster.nodes), check=False).returncode == 1, 300)
        for node in cluster.nodes:
            wait_for_isr(cluster, "t")
            become(node, OLD)
        for node in cluster.nodes:
            wait_for_isr(cluster, "t")
            node.restart("stop")
            self.assertTrue(consume(cluster, "t") == RECORDS[:first] + RECORDS[end:])


@from_0_5_0
class TieringOff(unittest.TestCase):
    def test_once_the_followers_have_copied_the_old_version_keeps_the_log_start(self):
        steps = tiering_off_test.TieringOff()
        store = self.enterContext(tempfile.TemporaryDirectory())
        settings = [f"ottla.remote.storage={store}", "follower.fetch.last.tiered.offset.enable=true"]
        cluster = steps.cluster = upgraded_cluster(self, three_nodes(*settings))
        steps.fill([1, 2, 3])
        cli(cluster, "topic", "alter", "t", *tiering_off_test.OFF)
        wait_until(lambda: all(steps.first_local(node) == 200 for node in cluster.nodes))
        for node in cluster.nodes:
            wait_for_isr(cluster, "t")
            become(node, OLD)
        self.assertEqual(offset(cluster, "t", LOG_START), 200)
        steps.expect_everywhere(200)


@from_0_5_0
class Groups(unittest.TestCase):
    def test_the_old_version_reads_a_marked_reset_as_a_commit(self):
        node = upgraded(self, Broker(*CONTINUOUS))
        create(node, "t", [])
        produce(node, "t", ["a", "b", "c"])
        consume(node, "t", "--group", "g")
        do(node, "group reset-offsets g --topic t --to-offset 1 --execute")
        become(node, OLD)
        self.assertEqual(consume(node, "t", "--group", "g"), ["b", "c"])

    def test_the_old_version_cannot_load_a_skipped_record_and_loses_nothing(self):
        node = upgraded(self, Broker("offsets.topic.num.partitions=1"))
        create(node, "t", [])
        commit(node, "g", "t", 1)
        entry = f"__consumer_offsets-0:{write_malformed(node, '__consumer_offsets')}"
        do(node, f"config alter brokers --set ottla.coordinator.skip.records={entry}")
        node.restart("stop")
        node.wait_for_log("it is skipped")
        become(node, OLD)
        self.assertEqual(old_cli(node, "group describe g --timeout-ms 3000", check=False).returncode, 1)
        become(node, OTTLA)
        self.assertEqual(committed(node, "g"), {"t": 1})

    def redrive_in_part(self):
        """It sends the records of topic a, and fails at topic b."""
        cluster = LocalCluster(1)
        cluster.nodes[0].overrides += [*CONTINUOUS, *ONE_REPLICA]
        (node,) = upgraded_cluster(self, cluster).nodes
        letters = DeadLetters(cluster, "g", {"a": 3, "b": 2})
        do(node, "config alter topic b --set max.message.bytes=1")
        said(node, "group redrive g --execute", code=1)
        do(node, "config alter topic b --unset max.message.bytes")
        self.assertEqual((letters.copies("a"), letters.copies("b")), ({1: 3}, {0: 2}))
        return node, letters

    def test_the_old_version_repeats_nothing_of_a_finished_redrive(self):
        node, letters = self.redrive_in_part()
        said(node, "group redrive g --execute")
        become(node, OLD)
        old_cli(node, "group redrive g --execute")
        letters.assert_each_sent_once()

    def test_the_old_version_repeats_an_unfinished_redrive_and_skips_nothing(self):
        node, letters = self.redrive_in_part()
        become(node, OLD)
        old_cli(node, "group redrive g --execute")
        become(node, OTTLA)
        said(node, "group redrive g --execute")
        self.assertEqual((letters.copies("a"), letters.copies("b")), ({2: 3}, {1: 2}))


@from_0_5_0
class Settings(unittest.TestCase):
    def test_a_word_in_upper_case_is_stored_as_the_old_version_spells_it(self):
        node = upgraded(self, Broker())
        do(node, "config alter brokers --set ottla.balancer.mode=FULL")
        become(node, OLD)
        self.assertRegex(old_cli(node, "config describe brokers").stdout, rb"ottla.balancer.mode +full")

    def test_in_the_file_the_old_version_ignores_new_settings_but_refuses_such_a_word(self):
        new = ["ottla.environment.enable=false", "ottla.address.change.delay.ms=0", "ottla.coordinator.skip.records="]
        node = upgraded(self, Broker(*new))
        become(node, OLD)
        node.stop()
        node.overrides.append("ottla.balancer.mode=FULL")
        refused = run(*node.command(), check=False, timeout=30)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn(b"ottla.balancer.mode", refused.stdout + refused.stderr)


@from_0_5_0
class RestorePoints(unittest.TestCase):
    def test_the_old_version_restores_points_that_have_encrypted_changes_of_users(self):
        store = self.enterContext(tempfile.TemporaryDirectory())
        node = upgraded(self, Broker(*CONTINUOUS, f"ottla.remote.storage={store}", "ottla.backup.key=key"))
        create(node, "table", ["cleanup.policy=compact"])
        for user in ("alice", "bob"):
            do(node, f"user set {user}", "secret\n")
            produce(node, "table", [user], "--key", user)
            wait_for_backup(node, "table")
        lose_disks(node)
        run(OLD, "restore", *node.command()[2:], "--list")
        run(OLD, "restore", *node.command()[2:])
        use(node, OLD).start()
        self.assertEqual(consume(node, "table"), ["alice", "bob"])
        self.assertEqual({row["user"] for row in ask(node, "user", "list")}, {"alice", "bob"})


@from_0_5_0
class MixedCluster(unittest.TestCase):
    def setUp(self):
        self.cluster = LocalCluster(1)
        self.old = use(self.cluster.nodes[0], OLD)
        self.old.overrides += [*CONTINUOUS, *ONE_REPLICA]
        self.enterContext(self.cluster)

    def test_a_broker_with_a_new_address_becomes_ready_under_an_old_controller(self):
        new = self.cluster.join("ottla.address.change.delay.ms=2000")
        new.overrides += [f"advertised.listeners=PLAINTEXT://moving:{new.port}"]
        # The suite has its own network and its own mounts.
        hosts, known = pathlib.Path(new.directory, "hosts"), pathlib.Path("/etc/hosts").read_text()
        hosts.write_text(known)
        run("mount", "--bind", str(hosts), "/etc/hosts")
        self.addCleanup(run, "umount", "/etc/hosts")
        for host in ("10.72.0.1", "10.72.0.2"):
            run("ip", "address", "replace", f"{host}/32", "dev", "lo")
            hosts.write_text(f"{known}\n{host} moving\n")
            new.overrides += [f"listeners=PLAINTEXT://{host}:{new.port}"]
            new.restart("stop")
            wait_until(lambda: is_ready(new))
        new.wait_for_log("has a new IP address")
        become(new, OLD)
        wait_until(lambda: is_ready(new))

    def test_an_old_controller_accepts_names_that_differ_only_in_case_and_the_broker_keeps_the_first(self):
        disk = self.enterContext(mounted(2 << 30, ["mkfs.exfat"], ["mount.exfat-fuse"]))
        new = self.cluster.join(f"log.dirs={disk}/data", "ottla.shards=2")
        self.addCleanup(new.kill)
        placed = {"num_partitions": -1, "replication_factor": -1}
        placed["assignments"] = [{"partition_index": 0, "broker_ids": [new.number]}]
        call(new, "CreateTopics", 7, {"topics": [placed | {"name": "orders"}], "timeout_ms": 30_000})
        produce(new, "orders", ["first"])
        call(new, "CreateTopics", 7, {"topics": [placed | {"name": "Orders"}], "timeout_ms": 30_000})
        new.wait_for_log("Orders-0 is offline on this broker")
        self.assertEqual(consume(new, "orders"), ["first"])

    def test_a_failover_names_the_groups_whose_old_coordinator_cannot_raise_their_offsets(self):
        source = self.enterContext(Broker(*CONTINUOUS))
        create(source, "t", [])
        produce(source, "t", ["a", "b", "c"])
        commit(source, "app", "t", 1)
        committed(self.old, "app")  # The old node is still alone, so it becomes the coordinator.
        new = self.cluster.join(*CONTINUOUS, *ONE_REPLICA)
        do(new, f"mirror create m --source {source.address} --set sync.interval.ms=3600000")
        wait_until(lambda: group_states(new) == {"app": "mirrored"})
        do(new, "topic reassign t --brokers 2 --execute")
        trim(source, "t", 2)
        wait_until(lambda: records(new, "t", "%v") == ["c"])
        source.kill()
        self.assertRegex(said(new, "mirror failover m t --execute"), "run an older release.*app")
        self.assertEqual(committed(self.old, "app"), {"t": 1})
