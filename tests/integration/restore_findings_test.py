# SPDX-License-Identifier: Apache-2.0
"""What a restore gives up is a finding, later records come back, and one topic returns to a running cluster."""

import contextlib
import pathlib
import re
import shutil
import tempfile
import time
import unittest

from tests.integration.continuous_backup_test import KEYED, SMALL, TOPICS, Transaction, call, lines
from tests.integration.fake_clock import with_clock
from tests.integration.messages import Connection, error_codes
from tests.integration.mirrors import Procedure, do
from tests.integration.restore_case import RestoreCase, numbers
from tests.integration.tiered import (
    LOCAL_START, LOG_END, LOG_START, TIERED, consume, create, doctor, lose_disks, offset, points, produce, report_of,
    restore, three_nodes, wait_for_backup, wait_until_remote,
)
from tests.support.harness import Broker, ask, cli, states, wait_until

MANUAL = pathlib.Path(__file__).resolve().parents[2] / "docs/RESTORE.md"
NO_UPLOADS = "remote.log.manager.copy.max.bytes.per.second=1"


def commit(target, group, topic, position, leader_epoch=-1):
    """As a consumer that assigns its partitions itself."""
    call(target, "FindCoordinator", 1, {"key": group, "key_type": 0})
    partition = {"partition_index": 0, "committed_offset": position, "committed_leader_epoch": leader_epoch}
    topics = [{"name": topic, "partitions": [partition]}]
    call(target, "OffsetCommit", 8, {"group_id": group, "generation_id_or_member_epoch": -1, "topics": topics})


def reset_as_java_admin(node, group, offsets):
    topics = [
        {"name": topic, "partitions": [{"partition_index": 0, "committed_offset": position}]}
        for topic, position in offsets.items()
    ]
    request = {"group_id": group, "generation_id_or_member_epoch": -1, "topics": topics}
    with contextlib.closing(Connection(node.port)) as connection:
        connection.client_id = "adminclient-1"
        assert error_codes(connection.call("OffsetCommit", 8, request)) == {0}


def positions(target, group):
    call(target, "FindCoordinator", 1, {"key": group, "key_type": 0})
    topics = call(target, "OffsetFetch", 7, {"group_id": group, "topics": None})["topics"]
    return {topic["name"]: topic["partitions"][0]["committed_offset"] for topic in topics}


def delete_records(target, topic, below):
    topics = [{"name": topic, "partitions": [{"partition_index": 0, "offset": below}]}]
    call(target, "DeleteRecords", 2, {"topics": topics, "timeout_ms": 30_000})


def stall(node, topic):
    """Under NO_UPLOADS, the backup gets only the first object of these records."""
    produce(node, topic, lines(0, 2000, 1000))


class Behind(RestoreCase):
    def test_the_topics_of_a_broker_without_the_store_are_named(self):
        cluster = self.enterContext(three_nodes(base=self.settings))
        first, _, last = cluster.nodes

        def create_on(broker, topic):
            wanted = {"name": topic, "num_partitions": -1, "replication_factor": -1}
            wanted["assignments"] = [{"partition_index": 0, "broker_ids": [broker]}]
            call(cluster, "CreateTopics", 7, {"topics": [wanted], "timeout_ms": 30_000})
            produce(cluster, topic, numbers(0, 100))

        create_on(2, "idle")
        create_on(3, "orders")
        create_on(2, "moved")
        wait_for_backup(cluster, "idle", "orders", "moved")
        last.overrides.append(f"ottla.remote.storage={self.enterContext(tempfile.TemporaryDirectory())}")
        last.restart("stop")
        produce(cluster, "orders", numbers(100, 200))
        create_on(3, "new")
        moves = [{"name": "moved", "partitions": [{"partition_index": 0, "replicas": [3]}]}]
        call(cluster, "AlterPartitionReassignments", 0, {"topics": moves, "timeout_ms": 30_000})
        wait_until(lambda: re.search("behind: [^;]*, since[^;]*, since", points(first)[-1]["findings"] or ""))
        done = restore(first, "--dry-run")
        self.assertRegex(
            done.stderr.decode(), r"warning: the backup of 2 topic\(s\) is behind.* orders \(\d\d s, since"
        )
        self.assertRegex(done.stderr.decode(), r"warning: .* come back empty: new \(\d+ s, since")
        report = report_of(done)
        self.assertGreater(report["idle", 0]["as_of"], report["orders", 0]["as_of"] + 10_000)
        # With this interval, an upload is overdue after 18 s, and a confirmation after 75 s at the earliest.
        errors = self.dry_run(first, "--override", "ottla.backup.interval.ms=12000")
        self.assertRegex(errors, r"ottla: 2 topic\(s\) have no recent report.* idle or cut off.* orders \(\d\d s, ")
        self.assertRegex(errors, r"idle or cut off.* moved \(\d\d s, ")

    def test_records_behind_an_open_transaction_are_named_in_an_idle_cluster(self):
        node = self.broker()
        transaction = Transaction(node, "slow")
        for topic, settings in TOPICS.items():
            create(node, topic, settings)
        create(node, "idle", TOPICS["compacted"])
        for topic in ("plain", "tiered", "idle"):
            produce(node, topic, ["key:first"], *KEYED)
        wait_for_backup(node, "idle", *TOPICS)
        for topic in TOPICS:
            transaction.write(topic, "undecided", b"key")
        produce(node, "plain", numbers(0, 100))
        # With this interval, no confirmation is due within two minutes.
        options = ("--override", "ottla.backup.interval.ms=30000")
        errors = self.wait_for_finding(node, "the backup of 3 topic(s) lacks records", *options)
        self.assertEqual(sorted(re.findall(r"(\w+) \(\d+ s, since", errors)), sorted(TOPICS))
        self.assertRegex(points(node, "--topic", "compacted", *options)[-1]["findings"], r"lagging: compacted \(\d+ s")
        transaction.end(False)
        wait_until(lambda: "lacks records" not in self.dry_run(node, *options))
        self.assertEqual(report_of(restore(node, "--dry-run"))["plain", 0]["end_offset"], 103)

    def test_the_end_of_one_transaction_does_not_hide_the_records_behind_another(self):
        node = Broker(*self.settings)
        clock = with_clock(self, node)
        self.enterContext(node)
        first, second = Transaction(node, "first"), Transaction(node, "second")
        for topic, settings in TOPICS.items():
            create(node, topic, settings)
        wait_for_backup(node, *TOPICS)

        def rows():
            report = report_of(restore(node, "--dry-run"))
            return [report[topic, 0] for topic in TOPICS]

        wait_until(lambda: all(row["as_of"] for row in rows()))
        for topic in TOPICS:
            first.write(topic, "restored", b"first")
            second.write(topic, "undecided", b"second")
            produce(node, topic, ["key:acknowledged"], *KEYED)
        acknowledged_at = time.time() * 1000
        clock.set(600)
        self.wait_for_finding(node, "the backup of 3 topic(s) is behind")
        first.end(True)
        wait_until(lambda: [row["end_offset"] for row in rows()] == [1, 1, 1])
        self.assertLess(max(row["as_of"] for row in rows()), acknowledged_at)
        named = [f"{topic} (10 min, since" for topic in TOPICS]
        wait_until(lambda: all(text in doctor(node) for text in named))
        # After the clock's step, the age of the newest point may be a second problem, with a remedy of its own.
        remedy = r"Look for an open transaction with `ottla txn list`.*\n *fix: the node checks again by itself"
        wait_until(lambda: re.search(remedy, doctor(node)))
        for shown in (self.dry_run(node), points(node)[-1]["findings"], self.come_back(node)):
            self.assertEqual([text for text in named if text not in shown], [], shown)
        self.assertEqual([consume(node, topic) for topic in TOPICS], [["restored"]] * 3)

    def test_health_points_to_the_command_that_names_more_than_ten_topics(self):
        node = Broker(*self.settings)
        clock = with_clock(self, node)
        self.enterContext(node)
        transaction = Transaction(node, "open")
        topics = [f"topic-{number:02}" for number in range(11)]
        for topic in topics:
            create(node, topic, [])
        wait_for_backup(node, *topics)
        for topic in topics:
            transaction.write(topic, "undecided")
        clock.set(600)
        wait_until(lambda: "and more (`ottla restore FILE --dry-run` names all). Look" in doctor(node))
        wait_until(lambda: len(set(re.findall(r"topic-\d\d", self.dry_run(node)))) == 11)

    def test_a_stuck_partition_is_named_and_holds_groups_back_only_up_to_the_bound(self):
        node = Broker(*self.settings, SMALL)
        clock = with_clock(self, node)
        self.enterContext(node)
        many = [f"busy-{number:03}-{'x' * 100}" for number in range(110)]
        for topic in ("input", "output"):
            create(node, topic, [])
        produce(node, "input", numbers(0, 100))
        for group in ("busy", "idle", "once", *many):
            commit(node, group, "input", 10)
        wait_for_backup(node, "input", "output", "__consumer_offsets")
        cli(node, "config", "alter", "brokers", "--set", NO_UPLOADS)
        stall(node, "output")
        for group in ("busy", *many):
            commit(node, group, "input", 50)
        Transaction(node, "once").write("output", "lost").commit_offset("once", "input", 50).end(True)
        self.assertNotIn("may skip", self.wait_for_finding(node, "111 group(s) are held back"))

        clock.set(3 * 3600)
        self.wait_for_finding(node, "output (3 h 0 min")
        commit(node, "busy", "input", 60)
        self.wait_for_finding(node, "1 group(s) are held back, and repeat")
        wait_until(lambda: "output (3 h 0 min" in doctor(node))
        self.assertEqual(states(node)["backup"], "weak")
        wait_until(lambda: "input" not in points(node)[-1]["findings"])
        errors = self.come_back(node)
        named = ", ".join(re.findall(r"warning: 111 group\(s\) may skip input.* bound .*: (.*)", errors))
        self.assertEqual(named.split(", "), ["busy", *many])
        self.assertRegex(errors, r"warning: 1 group\(s\) .* because they commit in transactions: once \(3 h 0 min")
        self.assertEqual([positions(node, group)["input"] for group in ("busy", "idle", "once")], [50, 10, 10])

    def test_records_that_are_known_to_be_missing_are_named_however_new_they_are(self):
        node = self.broker(SMALL)
        for topic in ("idle", "large", "waiting", "open"):
            create(node, topic, [])
            produce(node, topic, ["first"])
        commit(node, "reader", "open", 1)
        wait_for_backup(node, "idle", "large", "waiting", "open", "__consumer_offsets")
        # The backup ends before this transaction, and only the group shows that the log goes on.
        Transaction(node, "other").write("open", "undecided")
        produce(node, "open", ["second"])
        commit(node, "reader", "open", 3)
        cli(node, "config", "alter", "brokers", "--set", NO_UPLOADS)
        stall(node, "large")
        # With this interval, no backup counts as behind within five minutes.
        options = ("--override", "ottla.backup.interval.ms=20000")
        self.wait_for_finding(node, "large (", *options)
        produce(node, "waiting", ["second"])
        errors = self.wait_for_finding(node, "the backup of 3 topic(s) lacks records", *options)
        self.assertEqual(sorted(re.findall(r"(\w+) \(\d+ s, since", errors)), ["large", "open", "reader", "waiting"])
        self.assertIn("lagging: ", points(node, *options)[-1]["findings"])

    def test_every_group_waits_for_its_output_but_resets_and_deletions_stay(self):
        node = self.broker(SMALL)
        for topic in ("input", "trimmed", "output"):
            create(node, topic, [])
        for topic in ("input", "trimmed"):
            produce(node, topic, numbers(0, 100))
        for group in ("assigned", "back", "deleted", "skipped", "by-admin"):
            commit(node, group, "input", 20)
        commit(node, "epochs", "input", 20, leader_epoch=0)
        commit(node, "trimming", "trimmed", 20)
        for group in ("member", "forward"):
            consume(node, "input", "--group", group, "--max-messages", "20")
        do(node, "config alter group queue --set share.auto.offset.reset=earliest")
        share = "consume input --share --group queue --max-messages"
        do(node, f"{share} 100")
        produce(node, "input", numbers(100, 110))
        wait_for_backup(node, "input", "trimmed", "output", "__consumer_offsets", "__share_group_state")

        cli(node, "config", "alter", "brokers", "--set", NO_UPLOADS)
        stall(node, "output")
        for group in ("assigned", "back", "new"):
            commit(node, group, "input", 50)
        commit(node, "trimming", "trimmed", 50)
        delete_records(node, "trimmed", 50)
        consume(node, "input", "--group", "member")
        do(node, f"{share} 10")
        do(node, "group reset-offsets back --topic input --to-offset 5 --execute")
        for group in ("forward", "skipped"):
            do(node, f"group reset-offsets {group} --topic input --to-offset 70 --execute")
        for group in ("by-admin", "seeded"):
            reset_as_java_admin(node, group, {"input": 70, "trimmed": 80})
        commit(node, "epochs", "input", 70)
        do(node, "group delete deleted")
        wait_for_backup(node, "__consumer_offsets", "__share_group_state", may_hold_back=True)
        wait_until(lambda: report_of(restore(node, "--dry-run"))["trimmed", 0]["start_offset"] == 50)

        expected = {"assigned": 20, "member": 20, "new": 0, "back": 5, "deleted": None}
        reset = ["by-admin", "epochs", "forward", "seeded", "skipped"]
        expected |= dict.fromkeys(reset, 70)
        errors = self.come_back(node)
        advice = "(if a tool has just reset them, repeat that with `ottla group reset-offsets`)"
        self.assertIn(f"were reset just before the point: {', '.join(reset)}\n", errors)
        self.assertIn(f"have no earlier offset {advice}: new\n", errors)
        self.assertRegex(errors, rf"repeat their last input {re.escape(advice)}: .*assigned \(")
        self.assertRegex(errors, r"repeat their last input: .*member \(")
        self.assertEqual({group: positions(node, group).get("input") for group in expected}, expected)
        self.assertEqual([positions(node, group)["trimmed"] for group in ("trimming", "seeded")], [50, 80])
        self.assertEqual(do(node, f"{share} 10").split(), numbers(100, 110))


class LaterRecords(RestoreCase):
    def write(self, node, topics, first, end, width=10):
        for topic in topics:
            produce(node, topic, (f"key:{line}" for line in lines(first, end, width)), *KEYED)
        wait_for_backup(node, *topics)

    def test_a_restore_stops_for_later_records_and_reattaches_them(self):
        node = self.broker(SMALL)
        for topic, settings in TOPICS.items():
            create(node, topic, settings)
        create(node, "trimmed", [])
        self.write(node, [*TOPICS, "trimmed"], 0, 100)
        commit(node, "g", "plain", 10)
        wait_for_backup(node, "__consumer_offsets")
        at = ("--at", self.newest_point(node))
        create(node, "later", ["retention.ms=3600000", "max.message.bytes=2000000"], 2)
        produce(node, "later", ["one"], "--partition", "1")
        self.write(node, TOPICS, 100, 200)
        commit(node, "g", "plain", 150)
        # No point has all of this topic, whose objects also fill a list.
        trimmed = lines(0, 100, 10) + lines(100, 6000, 1000) + lines(6000, 6100, 10)
        for first, end, width in ((100, 6000, 1000), (6000, 6100, 10)):
            delete_records(node, "trimmed", first)
            self.write(node, ["trimmed"], first, end, width)
        wait_for_backup(node, "later", "__consumer_offsets")
        do(node, "topic delete later")
        lose_disks(node)

        self.assertIn(
            "later records: trimmed (6000 offsets)",
            next(point["findings"] for point in points(node) if str(point["time"]) == at[1]),
        )
        for options in (("--dry-run",), ("--dry-run", "--rehearse")):
            errors = restore(node, *at, *options).stderr.decode()
            self.assertIn(
                "trimmed (6000 offsets), plain (100 offsets), tiered (100 offsets), later (1 offsets)", errors
            )
        self.assert_stops(node, "Add --reattach to keep those that fit, or --accept-loss", *at)
        self.assertEqual(report_of(restore(node, *at, "--dry-run", "--accept-loss"))["plain", 0]["end_offset"], 100)

        def assert_has_all():
            expected = {"plain": lines(0, 200, 10), "tiered": lines(0, 200, 10), "compacted": lines(0, 100, 10)}
            for topic, values in {**expected, "trimmed": trimmed, "later": ["one"]}.items():
                self.assertTrue(consume(node, topic) == values, topic)
            self.assertEqual(positions(node, "g"), {"plain": 10})

        self.assertIn("as they were at the point: compacted (100 offsets)", self.come_back(node, *at, "--reattach"))
        assert_has_all()
        settings = {row["setting"]: row["value"] for row in ask(node, "config", "describe", "topic", "later")}
        self.assertEqual((settings["retention.ms"], settings["max.message.bytes"]), ("-1", "2000000"))
        wait_until(lambda: points(node)[-1]["generation"] > points(node)[0]["generation"])
        first = next(point for point in points(node) if point["generation"] > points(node)[0]["generation"])
        self.come_back(node, "--at", str(first["time"]))
        assert_has_all()

    def test_a_topic_that_is_emptied_or_stays_empty_is_not_behind(self):
        node = Broker(*self.settings)
        clock = with_clock(self, node)
        self.enterContext(node)
        for topic in ("emptied", "empty"):
            create(node, topic, [])
        self.write(node, ["emptied"], 0, 10)
        wait_for_backup(node, "empty")
        at = ("--at", self.newest_point(node), "--reattach")
        self.write(node, ["emptied"], 10, 100)
        delete_records(node, "emptied", 100)
        clock.set(3600)
        later = int(at[1]) + 3_000_000
        wait_until(lambda: min(row["as_of"] for row in report_of(restore(node, "--dry-run")).values()) > later)
        done = restore(node, "--dry-run", *at)
        self.assertNotIn("warning", done.stderr.decode())
        report = report_of(done)
        self.assertEqual((report["emptied", 0]["start_offset"], report["emptied", 0]["end_offset"]), (0, 100))
        self.assertGreater(min(report[topic, 0]["as_of"] for topic in ("emptied", "empty")), later)

    def test_a_gap_in_the_later_records_is_named_and_not_counted(self):
        node = self.broker()
        create(node, "gap", [])
        self.write(node, ["gap"], 0, 50)
        at = ("--at", self.newest_point(node))
        node.overrides.append(f"ottla.remote.storage={self.enterContext(tempfile.TemporaryDirectory())}")
        node.restart("stop")
        produce(node, "gap", numbers(50, 80))
        delete_records(node, "gap", 80)
        node.overrides.pop()
        node.restart("stop")
        self.write(node, ["gap"], 80, 90)
        lose_disks(node)
        listed = {str(point["time"]): point["findings"] for point in points(node, "--topic", "gap")}
        self.assertEqual(listed[at[1]], "later records: gap (10 offsets)")
        warning = r"warning: .* have a gap, .*: gap \(30 offsets\)"
        self.assertRegex(self.dry_run(node, *at, "--reattach"), warning)
        self.assertRegex(self.come_back(node, *at, "--reattach"), warning)
        self.assertEqual(consume(node, "gap"), lines(0, 50, 10) + lines(80, 90, 10))

    def compact_by_mistake(self, node):
        """Returns the options for the point before it, which has 100 values of one key."""
        create(node, "orders", ["segment.ms=1", "min.cleanable.dirty.ratio=0"])
        self.write(node, ["orders"], 0, 100)
        at = ("--at", self.newest_point(node))
        do(node, "config alter topic orders --set cleanup.policy=compact")
        produce(node, "orders", [f"key:{line}" for line in lines(100, 101, 10)], *KEYED)
        wait_until(lambda: len(consume(node, "orders")) < 10)
        create(node, "marker", [])
        self.write(node, ["marker"], 0, 1)
        do(node, "config alter topic orders --set cleanup.policy=delete")

        def is_backed_up_as_plain_topic():
            point, end = self.newest_point(node), offset(node, "orders", LOG_END)
            self.write(node, ["orders"], end, end + 1)
            return "as they were at the point" not in self.dry_run(node, "--at", point, "--reattach")

        wait_until(is_backed_up_as_plain_topic)
        return (*at, "--reattach")

    def test_values_that_a_mistaken_compaction_removed_come_back_beside_the_later_records(self):
        for has_copies in ("true", "false"):
            with self.subTest(has_copies):
                self.setUp()
                node = self.broker("log.cleaner.backoff.ms=100", f"ottla.backup.compacted.enable={has_copies}")
                at = self.compact_by_mistake(node)
                expected = lines(0, offset(node, "orders", LOG_END), 10)
                self.come_back(node, *at)
                self.assertEqual(consume(node, "orders"), expected)

    def test_compacted_segments_do_not_replace_the_records_of_the_point(self):
        node = self.broker("log.cleaner.backoff.ms=100", "ottla.backup.compacted.enable=false")
        at = self.compact_by_mistake(node)
        do(node, "config alter topic orders --set remote.storage.enable=true --set local.retention.ms=1")
        wait_until_remote(node, "orders")
        lose_disks(node)
        self.assert_stops(node, "the topic was compacted since", *at)
        self.come_back(node, *at, "--accept-loss")
        self.assertEqual(consume(node, "orders")[:100], lines(0, 100, 10))

    def start_with_remote_records(self):
        node = self.broker()
        create(node, "t", TIERED)
        self.write(node, ["t"], 0, 40)
        self.upload(node)
        return node

    def upload(self, node, partitions=1):
        """Later records of the topic t are only in its tail."""
        do(node, "config alter topic t --set local.retention.ms=1")
        wait_until_remote(node, "t", partitions)
        do(node, "config alter topic t --set local.retention.ms=86400000")

    def test_segments_that_a_restore_gave_up_do_not_replace_the_records_written_since(self):
        node = self.start_with_remote_records()
        wait_until(lambda: report_of(restore(node, "--dry-run"))["t", 0]["source"] == "segments")
        at = ("--at", self.newest_point(node))
        self.write(node, ["t"], 40, 100)
        self.upload(node)
        self.come_back(node, *at, "--accept-loss")
        self.wait_for_point_of_new_generation(node)
        idle = ("--at", self.newest_point(node))
        self.write(node, ["t"], 1040, 1100)
        self.write(node, ["t"], 1100, 1200)
        for options in ((), idle):
            self.come_back(node, *options, "--reattach")
            self.assertEqual(consume(node, "t"), lines(0, 40, 10) + lines(1040, 1200, 10))

    def wait_for_point_of_new_generation(self, node, count=1):
        wait_until(lambda: points(node)[-1]["generation"] == points(node)[0]["generation"] + count)

    def test_a_partition_that_is_added_again_does_not_get_the_segments_of_its_predecessor(self):
        node = self.start_with_remote_records()
        at = ("--at", self.newest_point(node))
        do(node, "topic alter t --partitions 2")
        produce(node, "t", numbers(0, 100), "--partition", "1")
        self.upload(node, partitions=2)
        self.come_back(node, *at, "--accept-loss")
        do(node, "topic alter t --partitions 2")
        produce(node, "t", ["new"], "--partition", "1")
        wait_for_backup(node, "t")
        self.come_back(node)
        self.assertEqual(consume(node, "t", "--partition", "1"), ["new"])

    def test_a_second_restore_does_not_take_the_segments_of_the_first(self):
        node = self.start_with_remote_records()
        chosen = []
        for first, end in ((40, 50), (50, 100)):
            self.write(node, ["t"], first, end)
            chosen.append(self.newest_point(node))
        self.come_back(node, "--at", chosen[0], "--accept-loss")
        self.write(node, ["t"], 1050, 1200)
        self.upload(node)
        for point in reversed(chosen):
            self.come_back(node, "--at", point, "--reattach", "--accept-loss")
            self.assertEqual(consume(node, "t"), lines(0, 100, 10))
        self.wait_for_point_of_new_generation(node, 3)
        self.come_back(node, "--reattach")
        self.assertEqual(consume(node, "t"), lines(0, 100, 10))

    def test_later_partitions_come_back_after_a_restore_has_given_them_up(self):
        node = self.broker()
        create(node, "t", [])
        self.write(node, ["t"], 0, 10)
        at = ("--at", self.newest_point(node))
        do(node, "topic alter t --partitions 2")
        produce(node, "t", ["later"], "--partition", "1")
        wait_for_backup(node, "t")
        self.come_back(node, *at, "--accept-loss")
        self.wait_for_point_of_new_generation(node)
        self.come_back(node, *at, "--reattach")
        self.assertEqual(consume(node, "t", "--partition", "1"), ["later"])

    def test_later_records_before_the_first_remote_segment_are_not_given_up_silently(self):
        node = self.broker()
        create(node, "other", [])
        self.write(node, ["other"], 0, 1)
        at = ("--at", self.newest_point(node), "--reattach")
        create(node, "tiered", [*TOPICS["tiered"], "segment.bytes=1048576"])
        self.write(node, ["tiered"], 0, 100)
        do(node, "config alter topic tiered --set retention.ms=1 --set local.retention.ms=1")
        wait_until(lambda: offset(node, "tiered", LOG_START) == 100)
        do(node, "config alter topic tiered --set retention.ms=-1 --set local.retention.ms=86400000")
        self.write(node, ["tiered"], 100, 3000, 1000)
        wait_until(lambda: len(list(self.store.glob("tiered-*/0/*.rsm-manifest"))) >= 2)
        lose_disks(node)
        self.assert_stops(node, "offsets 0 to 99 lie before a gap", *at)
        self.come_back(node, *at, "--accept-loss")
        self.assertTrue(consume(node, "tiered") == lines(100, 3000, 1000))

    def test_a_held_point_gets_the_later_records_of_the_partitions_that_lost_nothing(self):
        node = self.broker()
        kept = {"plain": [], "tiered": [*TOPICS["tiered"], "segment.bytes=1048576"]}
        for topic, settings in {**kept, "lost": []}.items():
            create(node, topic, settings)
        self.write(node, [*kept, "lost"], 0, 100, 1000)
        self.copy_disk(node)
        self.write(node, ["lost"], 100, 200, 1000)
        advice = ("--at", self.start_from_old_disk(node), "--reattach")
        self.write(node, kept, 100, 3000, 1000)
        wait_until(lambda: len(list(self.store.glob("tiered-*/0/*.rsm-manifest"))) >= 2)
        self.assertNotIn("warning", self.dry_run(node, *advice))
        self.write(node, ["lost"], 5000, 5010)
        lose_disks(node)
        self.assert_stops(node, "do not fit this point: lost", *advice)
        self.come_back(node, *advice, "--accept-loss")
        for topic, end in {"plain": 3000, "tiered": 3000, "lost": 200}.items():
            self.assertTrue(consume(node, topic) == lines(0, end, 1000), topic)

    def test_a_damaged_point_costs_only_the_records_that_are_gone(self):
        node = self.broker()
        for topic, settings in {**TOPICS, "damaged": []}.items():
            create(node, topic, settings)
        self.write(node, [*TOPICS, "damaged"], 0, 100)
        produce(node, "damaged", ["<gone>"])
        wait_for_backup(node, "damaged")
        self.write(node, TOPICS, 100, 200)
        lose_disks(node)
        for pack in self.store.glob(".ottla/packs/*"):
            if b"<gone>" in pack.read_bytes():
                pack.unlink()
        self.assertIn("is not whole", self.come_back(node))
        for topic, end in {**dict.fromkeys(TOPICS, 200), "damaged": 100}.items():
            self.assertEqual(consume(node, topic), lines(0, end, 10), topic)


def overrides(node, topic):
    settings = ask(node, "config", "describe", "topic", topic)
    return {row["setting"]: row["value"] for row in settings if row["set_by"] == "topic"}


def mirror_back(procedure, drill, topic="orders"):
    """Steps 3 and 4 of "Bring one topic back"."""
    inherited = set(re.findall(r"`([a-z]+(?:\.[a-z]+)+)`", procedure.steps[3])) - set(overrides(drill, topic))
    procedure.values["topic.properties.exclude=INHERITED"] = "topic.properties.exclude=" + ",".join(inherited)
    for step in (3, 4):
        procedure.run(step)


class OneTopic(RestoreCase):
    def test_only_the_named_topic_is_read(self):
        node = self.broker()
        for topic, values in (("small", ["<small>"]), ("large", ["<large>"] * 100)):
            create(node, topic, [])
            produce(node, topic, values)
            wait_for_backup(node, topic)
        node.kill()
        [pack] = [path for path in self.store.glob(".ottla/packs/*") if b"<large>" in path.read_bytes()]
        pack.write_bytes(pack.read_bytes().replace(b"<large>", b"<LARGE>"))

        def are_whole():
            return [points(node, *words.split())[-1]["whole"] for words in ("", "--verify", "--verify --topic small")]

        self.assertEqual(are_whole(), [True, False, True])
        pack.write_bytes(pack.read_bytes()[:100])
        self.assertEqual(are_whole(), [False, False, True])
        self.assertEqual(points(node, "--topic", "small")[-1]["offsets"], 1)
        drill = Broker(*self.settings)
        for options, code in (
            ("--topic small", 2),
            ("--verify", 2),
            ("--rehearse --topic x", 1),
            ("--list --topic x", 1),
        ):
            self.assertEqual(restore(drill, *options.split(), check=False).returncode, code, options)
        stored = {path: path.stat().st_mtime_ns for path in self.store.rglob("*")}
        self.assertNotIn(b"warning", restore(drill, "--rehearse", "--topic", "small").stderr)
        topics = [row["topic"] for row in ask(self.enterContext(drill), "topic", "list")]
        self.assertEqual((topics, consume(drill, "small")), (["__remote_log_metadata", "small"], ["<small>"]))
        produce(drill, "small", ["new"])
        drill.stop()
        self.assertEqual({path: path.stat().st_mtime_ns for path in self.store.rglob("*")}, stored)

    def test_the_manual_gives_a_topic_only_the_overrides_that_it_had(self):
        live = self.broker("message.max.bytes=8000000", "log.message.timestamp.type=LogAppendTime")
        do(live, "topic create orders --config retention.ms=86400000 --config segment.ms=3600000")
        produce(live, "orders", ["old"])
        wait_for_backup(live, "orders")
        drill = Broker(*self.settings, "cluster.id=drill")
        restore(drill, "--rehearse", "--topic", "orders")
        self.enterContext(drill)
        mirror_back(Procedure("Bring one topic back", MANUAL, LIVE=live.address, DRILL=drill.address, FACTOR=1), drill)
        self.assertEqual(overrides(live, "orders"), {"retention.ms": "86400000", "segment.ms": "3600000"})
        self.assertEqual(consume(live, "orders"), ["old"])

    def test_the_manual_keeps_records_that_are_past_their_retention(self):
        live = self.broker("log.retention.check.interval.ms=3600000", "log.initial.task.delay.ms=3600000")
        create(live, "orders", [])
        produce(live, "orders", numbers(0, 100))
        wait_for_backup(live, "orders")
        do(live, "config alter topic orders --set retention.ms=1")
        drill = Broker(*self.settings, "cluster.id=drill")
        create(live, "marker", [])
        wait_for_backup(live, "marker")
        restore(drill, "--rehearse", "--topic", "orders")
        self.enterContext(drill)
        procedure = Procedure("Bring one topic back", MANUAL, LIVE=live.address, DRILL=drill.address, FACTOR=1)
        do(drill, re.search(r"`ottla (config .*)`", procedure.steps[3])[1].replace("--bootstrap-server DRILL ", ""))
        mirror_back(procedure, drill)
        settings = {row["setting"]: row["value"] for row in ask(live, "config", "describe", "topic", "orders")}
        self.assertEqual((settings["retention.ms"], consume(live, "orders")), ("-1", numbers(0, 100)))

    def test_the_manual_keeps_the_offsets_of_tiered_compacted_and_transactional_topics(self):
        live = self.broker()
        kinds = {"tiered": TIERED, "compacted": TOPICS["compacted"], "transactional": []}
        for topic, settings in kinds.items():
            create(live, topic, settings)
        produce(live, "tiered", lines(0, 1500, 1000))
        produce(live, "compacted", (f"{line}:{line}" for line in lines(0, 100)), *KEYED)
        for value, committed in (("first", True), ("aborted", False), ("second", True)):
            Transaction(live, "app").write("transactional", value).end(committed)
        wait_until(lambda: offset(live, "tiered", LOCAL_START) > 0)
        for topic in kinds:
            commit(live, "billing", topic, 2)
        wait_for_backup(live, *kinds, "__consumer_offsets")
        expected = {topic: (offset(live, topic, LOG_END), consume(live, topic)) for topic in kinds}
        expected["transactional"] = (6, ["first", "second"])
        drill = Broker(*self.settings, "cluster.id=drill")
        restore(drill, "--rehearse", "--topic", ",".join(kinds), "--at", self.newest_point(live))
        self.enterContext(drill)
        for topic in kinds:
            values = {"LIVE": live.address, "DRILL": drill.address, "FACTOR": 1, "orders": topic}
            values["topics.include=orders"] = f"topics.include={topic}"
            procedure = Procedure("Bring one topic back", MANUAL, **values)
            mirror_back(procedure, drill, topic)
            self.assertTrue((offset(live, topic, LOG_END), consume(live, topic)) == expected[topic], topic)
        self.assertEqual(positions(live, "billing"), dict.fromkeys(kinds, 2))
        # Step 5.
        self.assertEqual(overrides(live, "tiered"), overrides(drill, "tiered") | {"local.retention.bytes": "-2"})
        do(live, "config alter topic tiered --unset local.retention.bytes")
        self.assertEqual([overrides(live, topic) for topic in kinds], [overrides(drill, topic) for topic in kinds])
        produce(live, "tiered", lines(1500, 3000, 1000))
        wait_until(lambda: offset(live, "tiered", LOCAL_START) > 1500)
        self.assertTrue(consume(live, "tiered") == lines(0, 3000, 1000))
        drill.kill()
        wait_for_backup(live, *kinds)

    def test_the_manual_brings_one_topic_back_into_a_running_cluster(self):
        live = self.enterContext(three_nodes(base=self.settings))
        do(live, "topic create orders --partitions 2 --replication-factor 2 --config retention.ms=86400000")
        create(live, "other", [])
        for topic in ("orders", "other"):
            produce(live, topic, numbers(0, 100), "--partition", "0")
            commit(live, "billing", topic, 60)
        delete_records(live, "orders", 10)
        commit(live, "billing", "orders", 61)
        wait_for_backup(live, "orders", "other", "__consumer_offsets")
        good = self.newest_point(live.nodes[0])
        delete_records(live, "orders", 100)
        produce(live, "orders", ["bad"], "--partition", "0")
        commit(live, "billing", "orders", 101)
        commit(live, "billing", "other", 90)

        drill = Broker(*self.settings, "node.id=1", "cluster.id=drill")
        self.addCleanup(shutil.rmtree, drill.directory, ignore_errors=True)
        file = pathlib.Path(drill.directory, "drill.properties")
        file.write_text("".join(f"{line}\n" for line in drill.command()[3::2]))
        values = {"drill.properties": file, "TIME": good, "LIVE": live.address, "DRILL": drill.address, "FACTOR": 2}
        procedure = Procedure("Bring one topic back", MANUAL, **values)
        self.assertIn("later records: orders", procedure.run(1)[0])
        procedure.run(2)
        self.enterContext(drill)
        mirror_back(procedure, drill)

        self.assertEqual((offset(live, "orders", LOG_START), consume(live, "orders")), (10, numbers(10, 100)))
        self.assertEqual(positions(live, "billing"), {"orders": 61, "other": 90})
        self.assertEqual([len(row["replicas"].split(",")) for row in ask(live, "topic", "describe", "orders")], [2, 2])
        drill.kill()
        produce(live, "orders", ["new"], "--partition", "0")
        wait_for_backup(live, "orders")
        wait_until(lambda: set(states(live).values()) == {"good"})


if __name__ == "__main__":
    unittest.main()
