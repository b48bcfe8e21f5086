# SPDX-License-Identifier: Apache-2.0
"""Where groups resume after a switch to a mirror, and what a mirror shows of a source that it cannot read."""

import concurrent.futures
import contextlib
import itertools
import struct
import unittest

from tests.integration.fake_clock import FakeClock, remove_shared_memory
from tests.integration.messages import Connection
from tests.integration.mirror_switch_test import TwoSites, backfill, call, commit, committed, open_transaction, said
from tests.integration.mirror_test import trim
from tests.integration.mirrors import do, failure, findings, group_states, partition, records, rows, wait_for
from tests.support.harness import LocalCluster, wait_until

HOURLY = "--set sync.interval.ms=3600000"
UNCHECKED = "The groups here could not be checked against the source"


def join_static(node, group, topic):
    """The member does not read, and stays for five minutes."""
    subscription = struct.pack(f">hih{len(topic)}si", 0, 1, len(topic), topic.encode(), -1)
    member = {"group_id": group, "group_instance_id": "one"}
    timeouts = {"session_timeout_ms": 300_000, "rebalance_timeout_ms": 300_000}
    protocols = {"protocol_type": "consumer", "protocols": [{"name": "range", "metadata": subscription}]}
    with contextlib.closing(Connection(node.port)) as connection:
        joined = connection.succeed("JoinGroup", 5, member | timeouts | protocols)
        connection.succeed("SyncGroup", 3, member | {name: joined[name] for name in ("generation_id", "member_id")})


def leave_static(node, group):
    call(node, "LeaveGroup", 3, {"group_id": group, "members": [{"member_id": "", "group_instance_id": "one"}]})


def abort_transaction(node):
    call(node, "InitProducerId", 1, {"transactional_id": "open", "transaction_timeout_ms": 600_000})


def group_age(node):
    return rows(node, "mirror describe m --groups")[0]["age_seconds"]


class LogStart(TwoSites):
    def overtake(self, copy):
        """The copy gets the deletion, but not the commit before it."""
        commit(self.east, "app", "t", 1)
        do(copy, f"mirror create m --source {self.east.address} {HOURLY}")
        wait_until(lambda: group_states(copy) == {"app": "mirrored"})
        commit(self.east, "app", "t", 2)
        trim(self.east, "t", 2)
        wait_until(lambda: records(copy, "t", "%v") == ["c"])
        self.east.kill()

    def test_a_group_resumes_at_the_log_start_also_after_a_restart(self):
        self.overtake(self.west)
        self.assertEqual(findings(self.west)["group_before_start"], ["app"])
        self.west.restart("kill")
        self.assertEqual(committed(self.west, "app"), {"t": 1})
        self.assertIn("resumes at that log start", said(self.west, "mirror failover m t"))
        self.assertEqual(committed(self.west, "app"), {"t": 1})
        self.assertIn("now resume at the log start there: app", said(self.west, "mirror failover m t --execute"))
        self.assertEqual(do(self.west, "consume t --group app --max-messages 1"), "c\n")

    def test_any_broker_raises_the_offsets(self):
        cluster = self.enterContext(LocalCluster())
        self.overtake(cluster)
        self.assertIn("resumes at that log start", said(cluster.nodes[2], "mirror failover m --all-topics --execute"))
        self.assertIn("c\n", do(cluster, "consume t --group app --max-messages 1"))

    def test_each_partition_resumes_at_its_own_log_start_or_offset(self):
        def commit_wide(*offsets):
            partitions = [{"partition_index": i, "committed_offset": one} for i, one in enumerate(offsets)]
            topics = [{"name": "wide", "partitions": partitions}]
            call(self.east, "OffsetCommit", 8, {"group_id": "app", "topics": topics})

        do(self.east, "topic create wide --partitions 3")
        for index in range(3):
            do(self.east, f"produce wide --partition {index}", "0\n1\n2\n3\n")
        call(self.east, "FindCoordinator", 3, {"key": "app"})
        commit_wide(0, 1, 2)
        do(self.west, f"mirror create m --source {self.east.address} {HOURLY}")
        wait_until(lambda: group_states(self.west) == {"app": "mirrored"})
        commit_wide(3, 2, 3)
        starts = [{"partition_index": i, "offset": one} for i, one in enumerate((3, 2, 1))]
        call(self.east, "DeleteRecords", 1, {"topics": [{"name": "wide", "partitions": starts}], "timeout_ms": 9000})
        wait_until(lambda: len(records(self.west, "wide")) == 6)
        do(self.west, "mirror failover m --all-topics --execute")
        read = do(self.west, "consume wide --group app --max-messages 5 --format '%p:%v\\n'")
        self.assertEqual(sorted(read.split()), ["0:3", "1:2", "1:3", "2:2", "2:3"])

    def test_a_share_group_resumes_at_the_log_start(self):
        do(self.east, "config alter group q --set share.auto.offset.reset=earliest")
        do(self.east, "consume t --group q --share --max-messages 1")
        do(self.west, f"mirror create m --source {self.east.address} {HOURLY}")
        wait_until(lambda: group_states(self.west) == {"q": "mirrored"})
        trim(self.east, "t", 2)
        wait_until(lambda: records(self.west, "t", "%v") == ["c"])
        do(self.west, "mirror failover m t --execute")
        self.assertEqual(do(self.west, "consume t --group q --share --max-messages 1"), "c\n")

    def test_a_member_keeps_no_deleted_offset_but_a_commit_of_a_client_stays(self):
        commit(self.east, "own", "t", 1)
        commit(self.east, "app", "t", 1)
        self.mirror()
        wait_until(lambda: group_states(self.west) == {"app": "mirrored", "own": "mirrored"})
        commit(self.west, "own", "t", 0)
        join_static(self.west, "app", "t")
        trim(self.east, "t", 2)
        wait_until(lambda: records(self.west, "t", "%v") == ["c"])
        do(self.west, "mirror failover m t --execute")
        self.assertEqual([committed(self.west, group) for group in ("app", "own")], [{"t": 2}, {"t": 0}])

    def test_a_group_whose_first_offsets_still_wait_starts_at_the_log_start(self):
        self.mirror()
        open_transaction(self.east, "t")
        commit(self.east, "new", "t", 2)
        wait_until(lambda: group_states(self.west) == {"new": "waiting"})
        self.assertIn("has no offset in t-0", said(self.west, "mirror failover m t --execute"))
        self.assertEqual(committed(self.west, "new"), {"t": 0})


class TwoMirrors(TwoSites):
    """The group reads t, which the mirror m copies, and writes to output, which n copies."""

    def setUp(self):
        super().setUp()
        do(self.east, "topic create output")
        commit(self.east, "app", "t", 1)
        do(self.west, f"mirror create n --source {self.east.address} --set topics.include=output {HOURLY}")
        self.mirror("--set topics.include=t")
        wait_until(lambda: group_states(self.west) == {"app": "mirrored"})

    def test_offsets_wait_for_the_output_also_when_that_is_failed_over_first(self):
        open_transaction(self.east, "output")
        commit(self.east, "app", "t", 3)
        wait_until(lambda: group_states(self.west) == {"app": "waiting"})
        wait_until(lambda: group_age(self.west) >= 5)
        self.east.kill()
        do(self.west, "mirror failover n --all-topics --execute")
        do(self.west, "mirror delete n")
        self.assertIn("at offset 3 of t-0 at the source, and at 1", said(self.west, "mirror failover m t --execute"))
        self.assertEqual(committed(self.west, "app"), {"t": 1})

    def test_both_mirrors_name_a_group_that_is_ahead_until_its_output_has_arrived(self):
        do(self.west, "mirror pause n output")
        do(self.east, "produce output", "x\n")
        commit(self.east, "app", "t", 3)
        wait_until(lambda: group_states(self.west) == {"app": "ahead"})
        self.assertRegex(said(self.west, "mirror promote m --all-topics --execute"), "app. is ahead")
        self.west.restart("kill")
        self.assertRegex(said(self.west, "mirror failover n output"), "app. is ahead .* in mirror m")
        do(self.west, "mirror resume n output")
        wait_until(lambda: "group_ahead" not in findings(self.west, "n"))

    def test_a_group_is_ahead_of_an_output_that_a_failover_has_cut_short(self):
        do(self.west, "mirror failover n --all-topics --execute")
        do(self.east, "produce output", "x\n")
        commit(self.east, "app", "t", 3)
        wait_until(lambda: group_states(self.west) == {"app": "ahead"})

    def test_a_promotion_of_the_output_brings_the_offsets_of_the_input_or_fails(self):
        do(self.west, f"mirror alter m {HOURLY}")
        do(self.west, "mirror pause m t")
        do(self.east, "produce t", "d\n")
        commit(self.east, "app", "t", 4)
        refusal = failure(self.west, "mirror promote n output --execute --timeout-ms 18000")
        self.assertRegex(refusal, "group .app. is at offset 4 of t-0")
        do(self.west, "mirror resume m t")
        do(self.west, "mirror promote n output --execute")
        self.assertEqual(committed(self.west, "app"), {"t": 4})


class InputFirst(TwoSites):
    """The mirror m has only t, and has stored the offset of a group that writes to output."""

    def setUp(self):
        super().setUp()
        do(self.east, "topic create output")
        commit(self.east, "app", "t", 1)
        self.mirror("--set topics.include=t,new")
        wait_until(lambda: group_states(self.west) == {"app": "mirrored"})

    def add_output(self, name):
        """To m, or as another mirror."""
        if name == "m":
            do(self.west, "mirror alter m --set topics.include=t,output")
        else:
            do(self.west, f"mirror create {name} --source {self.east.address} --set topics.include=output")

    def check_ahead_until_copied(self, name):
        open_transaction(self.east, "output")
        self.add_output(name)
        wait_until(lambda: group_states(self.west) == {"app": "ahead"}, limit=20)
        for one in {"m", name}:
            wait_until(lambda one=one: "is ahead" in said(self.west, f"mirror failover {one} --all-topics"))
        abort_transaction(self.east)
        wait_until(lambda: group_states(self.west) == {"app": "mirrored"})

    def test_a_group_is_ahead_of_an_output_that_a_later_mirror_still_lacks(self):
        self.check_ahead_until_copied("n")

    def test_a_group_is_ahead_of_an_output_that_was_included_later(self):
        self.check_ahead_until_copied("m")

    def test_a_topic_that_is_new_at_the_source_puts_no_group_ahead(self):
        do(self.west, f"mirror alter m {HOURLY}")
        wait_until(lambda: group_age(self.west) >= 2)
        do(self.east, "topic create new")
        open_transaction(self.east, "new")
        do(self.west, "mirror alter m --set sync.interval.ms=200")
        wait_for(self.west, "new", reason="transaction is open")
        self.assertEqual(group_states(self.west), {"app": "mirrored"})

    def stand_still(self):
        """A preview of the output's promotion, which is more than 5 s old afterwards."""
        self.add_output("m")
        wait_for(self.west, "output", lag=0)
        do(self.west, f"mirror alter m {HOURLY}")
        do(self.west, "mirror promote m output")
        age = group_age(self.west)
        wait_until(lambda: group_age(self.west) > age + 6)

    def test_a_commit_after_the_preview_is_not_left_out_for_a_member_here(self):
        self.stand_still()
        join_static(self.west, "app", "t")
        commit(self.east, "app", "t", 3)
        refusal = failure(self.west, "mirror promote m output --execute --timeout-ms 6000")
        self.assertIn("at offset 3 of t-0 at the source, and at 1 here", refusal)
        leave_static(self.west, "app")
        do(self.west, "mirror promote m output --execute")
        self.assertEqual(committed(self.west, "app"), {"t": 3})

    def test_a_commit_after_the_preview_waits_for_its_records(self):
        self.stand_still()
        do(self.west, "mirror pause m t")
        do(self.east, "produce t", "d\n")
        commit(self.east, "app", "t", 4)
        self.assertIn("at offset 4 of t-0", failure(self.west, "mirror promote m output --execute --timeout-ms 4000"))
        do(self.west, "mirror resume m t")
        do(self.west, "mirror promote m output --execute")
        self.assertEqual(committed(self.west, "app"), {"t": 4})

    def test_a_commit_in_another_mirror_after_a_failed_promotion_is_not_left_out(self):
        self.add_output("n")
        do(self.west, f"mirror alter m {HOURLY}")
        join_static(self.west, "app", "t")
        for offset, timeout in ((2, 13000), (3, 6000)):
            commit(self.east, "app", "t", offset)
            refusal = failure(self.west, f"mirror promote n output --execute --timeout-ms {timeout}")
            self.assertRegex(refusal, f"offset {offset} of t-0 at the source, and at 1 here|mirror m .* has not stored")
        leave_static(self.west, "app")
        commit(self.east, "app", "t", 2)
        do(self.west, "mirror promote n output --execute")
        self.assertEqual(committed(self.west, "app"), {"t": 2})

    def test_a_group_that_keeps_committing_holds_up_no_promotion_of_other_topics(self):
        self.add_output("n")
        do(self.west, f"mirror alter m {HOURLY}")
        do(self.west, "mirror pause m t")
        do(self.east, "produce t", "x\n" * 5000)
        offsets = itertools.count(4)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            promotion = pool.submit(do, self.west, "mirror promote n output --execute")
            wait_until(lambda: commit(self.east, "app", "t", next(offsets)) or promotion.done())
            promotion.result()


class States(TwoSites):
    def setUp(self):
        super().setUp()
        commit(self.east, "app", "t", 1)
        self.mirror()
        wait_until(lambda: group_states(self.west) == {"app": "mirrored"})

    def test_a_group_that_moves_on_while_older_offsets_wait_is_not_mirrored(self):
        open_transaction(self.east, "t")
        wait_until(lambda: group_age(self.west) >= 2)
        commit(self.east, "app", "t", 3)
        wait_until(lambda: group_states(self.west) == {"app": "waiting"}, limit=30)
        self.assertEqual(findings(self.west)["group_behind"], ["app"])
        self.west.restart("kill")
        wait_until(lambda: "at the source, and that is not yet confirmed here" in said(self.west, "mirror describe m"))

    def test_a_promotion_waits_for_a_static_member_to_leave(self):
        join_static(self.west, "app", "t")
        commit(self.east, "app", "t", 3)
        refusal = failure(self.west, "mirror promote m t --execute --timeout-ms 9000")
        self.assertRegex(refusal, "(?s)at offset 3 of t-0 at the source, and at 1 here.*nothing was promoted")
        do(self.west, f"mirror alter m {HOURLY}")
        leave_static(self.west, "app")
        do(self.west, "mirror promote m t --execute")
        self.assertEqual(committed(self.west, "app"), {"t": 3})

    def test_the_last_line_names_a_static_member_and_not_an_idle_mirror(self):
        do(self.west, f"mirror create n --source {self.east.address} --set topics.include=other {HOURLY}")
        join_static(self.west, "app", "t")
        commit(self.east, "app", "t", 3)
        wait_until(lambda: group_states(self.west) == {"app": "moved"})
        failure(self.west, "mirror promote m t --execute --timeout-ms 6000")
        for _ in range(4):
            refusal = failure(self.west, "mirror promote m t --execute --timeout-ms 1000")
            self.assertRegex(refusal, "nothing was promoted: group .app. is at offset 3")

    def test_a_static_member_of_the_consumer_protocol_counts_while_it_is_away(self):
        member = {"group_id": "app", "member_id": "m", "instance_id": "one"}
        joining = {"rebalance_timeout_ms": 300_000, "subscribed_topic_names": ["t"], "topic_partitions": []}
        call(self.west, "ConsumerGroupHeartbeat", 1, member | joining)
        call(self.west, "ConsumerGroupHeartbeat", 1, member | {"member_epoch": -2})
        commit(self.east, "app", "t", 3)
        refusal = failure(self.west, "mirror promote m --all-topics --execute --timeout-ms 9000")
        self.assertIn("at offset 3 of t-0 at the source, and at 1 here", refusal)
        self.assertEqual(group_states(self.west), {"app": "moved"})

    def test_only_a_commit_here_that_is_behind_the_source_is_a_loss(self):
        for group, here in (("app", 3), ("tested", 0)):
            commit(self.west, group, "t", here)
            commit(self.east, group, "t", 2)
        refusal = failure(self.west, "mirror promote m t --execute --timeout-ms 9000")
        self.assertRegex(refusal, "tested. is at offset 2 .* repeats records")
        self.assertNotRegex(refusal, "app. is at offset")
        do(self.west, "mirror promote m t --execute --accept-loss")

    def test_a_dead_source_is_not_shown_as_mirroring_without_lag(self):
        def overview():
            return [(row["state"], row["lag"], row["reason"] != "") for row in rows(self.west, "mirror list")]

        wait_until(lambda: overview() == [("mirroring", 0, False)])
        self.east.kill()
        wait_until(lambda: overview() == [("stalled", None, True)], limit=20)
        self.assertIsNone(partition(self.west, "t")["lag"])
        wait_until(lambda: group_states(self.west) == {"app": "unknown"})
        self.west.restart("kill")
        wait_until(lambda: overview() == [("stalled", None, True)], limit=20)
        wait_until(lambda: UNCHECKED in said(self.west, "mirror describe m --groups"))
        self.assertIn(UNCHECKED, said(self.west, "mirror failover m t"))
        self.east.start()
        wait_for(self.west, "t", lag=0)
        wait_until(lambda: overview() == [("mirroring", 0, False)])


class NoTopics(TwoSites):
    def test_a_switch_does_not_claim_that_topics_are_writable(self):
        for verb in ("failover", "promote"):
            do(self.west, f"mirror create {verb} --source {self.east.address} --set topics.include=absent")
            line = f"mirror {verb} {verb} --all-topics"
            self.assertIn("has no topics, so --execute would make none writable", said(self.west, line))
            outcome = said(self.west, line + " --execute")
            self.assertIn("has no topics, so none was made writable", outcome)
            self.assertNotIn("are writable", outcome)


class DeletedGroups(TwoSites):
    def setUp(self):
        super().setUp()
        for topic in ("u", "unread"):
            do(self.east, f"topic create {topic}")
        do(self.east, "produce u", "a\nb\nc\n")
        groups = ("deleted", "again", "moved")
        for group, topic in itertools.product(groups, "tu"):
            commit(self.east, group, topic, 2)
        commit(self.east, "at_start", "u", 0)
        self.mirror()
        wait_until(lambda: group_states(self.west) == dict.fromkeys((*groups, "at_start"), "mirrored"))
        commit(self.west, "moved", "t", 3)
        do(self.east, "group delete deleted again moved at_start")
        commit(self.east, "again", "t", 1)
        wait_until(lambda: committed(self.west, "again") == {"t": 1, "u": 2})

    def test_they_stop_a_promotion_of_their_topics_also_after_a_restart(self):
        stale = dict.fromkeys(("deleted", "again", "at_start"), "stale")
        wait_until(lambda: group_states(self.west) == stale)
        self.west.restart("kill")
        wait_until(lambda: {**group_states(self.west), "at_start": "stale"} == stale)
        found = [row for row in rows(self.west, "mirror describe m --findings") if row["kind"] == "group_stale"]
        self.assertEqual([row["severity"] for row in found], ["loss", "loss"])
        self.assertIn("`ottla group delete again`", found[0]["cure"])
        do(self.west, "mirror promote m unread --execute")
        refusal = failure(self.west, "mirror promote m t u --execute --timeout-ms 2000")
        self.assertRegex(refusal, "(?s)again. is at offset 2 of u-0 here.*deleted. is at offset 2 of [tu]-0 here")
        self.assertNotRegex(refusal, '"moved"|at_start')
        self.assertEqual(committed(self.west, "deleted"), {"t": 2, "u": 2})
        do(self.west, "group delete deleted again")
        do(self.west, "mirror promote m t u --execute")
        offsets = [committed(self.west, group) for group in ("deleted", "again", "moved")]
        self.assertEqual(offsets, [{}, {"t": 1}, {"t": 3, "u": 2}])

    def test_a_failover_names_them_and_a_share_group(self):
        do(self.east, "config alter group q --set share.auto.offset.reset=earliest")
        do(self.east, "consume t --group q --share --max-messages 3")
        wait_until(lambda: group_states(self.west).get("q") == "mirrored" and "group_behind" not in findings(self.west))
        do(self.east, "group delete q")
        wait_until(lambda: findings(self.west).get("group_stale") == ["again", "deleted", "q"])
        self.west.restart("kill")
        wait_until(lambda: findings(self.west).get("group_stale") == ["again", "deleted", "q"])
        do(self.west, "group delete q")
        wait_until(lambda: "q" not in group_states(self.west))
        self.east.kill()
        self.assertRegex(said(self.west, "mirror failover m t u --execute"), "deleted. is at .* no longer has")


class ExpiredGroups(TwoSites):
    def test_offsets_in_old_records_count_as_expired_unless_a_commit_was_seen(self):
        do(self.east, "topic create old --config retention.ms=-1")
        backfill(self.east, "old")
        do(self.east, "produce old", "new\n")
        offsets = {"expired": 5, "busy": 5, "read_new": 6, "committing": 1}
        for group, offset in offsets.items():
            commit(self.east, group, "old", offset)
        self.mirror()
        wait_until(lambda: group_states(self.west) == dict.fromkeys(offsets, "mirrored"))
        commit(self.east, "committing", "old", 2)
        commit(self.east, "busy", "t", 1)
        wait_until(lambda: committed(self.west, "busy") == {"old": 5, "t": 1})
        do(self.east, "group delete expired read_new committing")
        topics = [{"name": "old", "partitions": [{"partition_index": 0}]}]
        call(self.east, "OffsetDelete", 0, {"group_id": "busy", "topics": topics})
        wait_until(lambda: group_states(self.west) == dict.fromkeys(offsets, "stale"))
        commit(self.east, "busy", "t", 2)
        wait_until(lambda: committed(self.west, "busy") == {"old": 5, "t": 2})
        self.assertEqual(findings(self.west)["group_stale"], ["committing", "read_new"])
        do(self.west, "group delete committing read_new")
        self.assertEqual(said(self.west, "mirror promote m old --execute").count("probably expired"), 2)

    def test_offsets_that_go_after_an_idle_day_stop_no_promotion(self):
        clock, plain = FakeClock(self.west.directory, monotonic=True), self.west.command
        self.west.command = lambda: clock.wrap(plain())
        self.west.restart("kill")
        self.addCleanup(remove_shared_memory, self.west.process.pid)
        commit(self.east, "app", "t", 1)
        self.mirror()
        wait_until(lambda: group_states(self.west) == {"app": "mirrored"})
        clock.set(25 * 3600)
        do(self.east, "group delete app")
        wait_until(lambda: group_states(self.west) == {"app": "stale"})
        self.assertNotIn("group_stale", findings(self.west))
        self.assertIn("probably expired", said(self.west, "mirror promote m t --execute"))
        self.assertEqual(committed(self.west, "app"), {"t": 1})


if __name__ == "__main__":
    unittest.main()
