# SPDX-License-Identifier: Apache-2.0
"""Redrives on three nodes. browser_test.py runs these tests."""
import contextlib
import itertools
import re

from browser import setUpModule  # noqa: F401
from change_pages import NOTHING, PARTLY, UNKNOWN, Changes
from tests.integration.console_client import Console
from tests.integration.dead_letters import DeadLetters
from tests.integration.mirrors import SlowLink
from tests.support.harness import cli, wait_until


class Redrives(Changes):
    # The delay is longer than the page waits for a call. With this minimum, the lock of a dead redrive lasts 45 s.
    settings = ("group.initial.rebalance.delay.ms=20000", "group.min.session.timeout.ms=45000",
                "share.coordinator.state.topic.num.partitions=1")

    def test_a_failure_that_is_known_repeats_nothing(self):
        letters = DeadLetters(self.cluster, "known", {"known.a": 3, "known.b": 2})
        self.do("config", "alter", "topic", "known.b", "--set", "min.insync.replicas=3")
        self.open(self.node)
        self.preview(["groups", "known"], "Redrive", {}, "Send 5 records")
        self.take_down(self.cluster.nodes[2])
        wait_until(lambda: len(self.column("isr_ids", "topic", "describe", "known.b")[0]) == 2)
        self.press("Send 5 records")
        self.ends(PARTLY, "in-sync replicas", "Not done: the other 2 records.")
        self.preview(["groups", "known"], "Redrive", {})
        self.ends(NOTHING, "would be refused by known.b-0", "min.insync.replicas")
        self.cluster.nodes[2].start()
        wait_until(lambda: len(self.column("isr_ids", "topic", "describe", "known.b")[0]) == 3)
        self.preview(["groups", "known"], "Redrive", {})
        self.confirm("Send 2 records")
        letters.assert_each_sent_once()

    def test_the_preview_refuses_what_a_topic_would_and_names_what_may_repeat(self):
        letters = DeadLetters(self.cluster, "fit", {"fit.a": 30, "fit.b": 2})
        self.open(self.node)
        # One record of fit.a fits, but not all in one batch.
        self.do("config", "alter", "topic", "fit.a", "--set", "max.message.bytes=120")
        self.do("config", "alter", "topic", "fit.b", "--set", "max.message.bytes=65")
        self.preview(["groups", "fit"], "Redrive", {}, "Only 30 of 32 records can be sent now", "fit.b-0")
        self.press("Send 30 of 32 records")
        self.ends(PARTLY, "Done: 30 of 32 records.")
        self.preview(["groups", "fit"], "Redrive", {})
        self.ends(NOTHING, "would be refused by fit.b-0", "max.message.bytes")
        self.do("config", "alter", "topic", "fit.b", "--unset", "max.message.bytes",
                "--set", "confluent.value.schema.validation=true")
        self.preview(["groups", "fit"], "Redrive", {})
        self.ends(NOTHING, "would be refused by fit.b-0", "does not begin with a schema id")
        self.do("config", "alter", "topic", "fit.b", "--unset", "confluent.value.schema.validation")

        # This is the position of a redrive that has died while it sent the first record of fit.b.
        position = {"partitionIndex": 0, "committedOffset": 0, "committedMetadata": "redrive-1 32 0 1 0 fit.b"}
        commit = {"groupId": "fit.redrive", "topics": [{"name": "dlq.fit", "partitions": [position]}]}
        for node in (1, 2, 3):  # One is the coordinator.
            Console(self.node.admin).call("OffsetCommit", commit, node)
        self.preview(["groups", "fit"], "Redrive", {}, "may have sent the record at offset 0 of fit.b-0 already")
        self.confirm("Send 2 records")
        self.ends("Done", "may have repeated: the record at offset 0 of fit.b-0")
        letters.assert_each_sent_once()

    def test_the_dead_letters_of_more_partitions_than_a_window_has_are_each_sent_once(self):
        letters = DeadLetters(self.cluster, "wide", {"wide.a": 200}, partitions=40)
        self.open(self.node)
        self.preview(["groups", "wide"], "Redrive", {})
        # On a busy machine, the preview counts only a part.
        self.page.get_by_role("button", name=re.compile("^Send (at most )?200 records")).click()
        self.ends("Done", "Sent 200 records again")
        letters.assert_each_sent_once()

    def test_a_lost_response_repeats_nothing(self):
        letters = DeadLetters(self.cluster, "lost", {"lost.a": 3})
        self.open(self.node)
        for kind in ("fail", "lose"):
            self.preview(["groups", "lost"], "Redrive", {})
            self.fault("Redrive", kind)
            self.press("Send 3 records")
            self.ends(UNKNOWN, "names the records that may repeat")
        # If the call ran out of time before its end, it has kept the lock, and the second try sends the rest.
        wait_until(lambda: cli(self.node, "group", "redrive", "lost", "--execute", check=False).returncode == 0)
        # With nothing left to send, that succeeds without the lock, which the call may still hold.
        wait_until(lambda: b"is running" not in cli(self.node, "group", "redrive", "lost").stderr)
        self.preview(["groups", "lost"], "Redrive", {}, "There are no such dead letters")
        letters.assert_each_sent_once()

    def test_a_running_redrive_shows_its_progress_and_a_second_is_refused_until_the_first_has_died(self):
        letters = DeadLetters(self.cluster, "long", {"long.a": 3000, "long.b": 3000})
        page = self.open(self.node)
        self.preview(["groups", "long"], "Redrive", {})
        # The lock takes longer than a call works, so the first call sends only a part.
        calls = itertools.count()
        held = self.fault("Redrive", "hang", when=lambda _: next(calls) > 0)
        page.get_by_role("button", name=re.compile("^Send ")).click()
        held.wait()
        page.keyboard.press("Escape")
        self.see(re.compile(r"[1-9][\d,]* of (at most )?6,000 records"), within=".outcomes")
        self.page.get_by_role("button", name="Redrive", exact=True).click()
        self.fill({}, "Preview", "Another redrive of this group is running. If it has died, try again in 45 s.")
        second = cli(self.node, "group", "redrive", "long", "--execute", check=False)
        self.assertRegex(second.stderr, b"another redrive is running.* try again in 45 s")
        self.screenshots("redrive-refused")
        page.close()
        wait_until(lambda: b"is running" not in self.do("group", "redrive", "long").stderr, limit=120)
        self.do("group", "redrive", "long", "--execute")
        letters.assert_each_sent_once()


class LongRedrives(Changes):
    """The links between the nodes are so slow that neither a preview nor one call gets through 12 partitions."""

    settings = ("group.min.session.timeout.ms=45000", "share.coordinator.state.topic.num.partitions=1")

    @classmethod
    def new_cluster(cls):
        cluster = super().new_cluster()
        cls.links = [cls.stack.enter_context(contextlib.closing(SlowLink(node.port))) for node in cluster.nodes]
        for node, link in zip(cluster.nodes, cls.links, strict=True):
            node.overrides.append(f"advertised.listeners=PLAINTEXT://{link.address}")
        return cluster

    @contextlib.contextmanager
    def slow_links(self):
        for link in self.links:
            link.delay = 0.1
        try:
            yield
        finally:
            for link in self.links:
                link.delay = 0

    def preview_a_part(self, group, records):
        with self.slow_links():
            self.preview(["groups", group], "Redrive", {}, f"Send at most {records} records",
                         "were not checked. They may belong to other topics")
        counted = re.search(rf"has counted (\d+) of at most {records} records", self.page.inner_text("dialog"))
        self.assertLess(int(counted[1]), records)

    def send_until_the_second_call(self, records, kind):
        calls = itertools.count()
        fault = self.fault("Redrive", kind, when=lambda _: next(calls) > 0)
        with self.slow_links():
            self.press(f"Send at most {records} records")
            fault.wait()
        return fault

    def test_one_redrive_sends_all_that_existed_at_an_incomplete_preview_and_a_second_is_refused(self):
        letters = DeadLetters(self.cluster, "all", {"all.a": 300, "all.b": 300}, partitions=12, queue_partitions=12)
        page = self.open(self.node)
        self.preview_a_part("all", 600)
        self.screenshots("redrive-at-most")
        self.do("produce", "all.b", "--key-separator", ":", stdin=b"".join(b"%d:late%d\n" % (n, n) for n in range(24)))
        self.do("consume", "all.b", "--share", "--group", "all", "--reject", "--max-messages", "24")
        wait_until(lambda: letters.written() == 624)

        held = self.send_until_the_second_call(600, "hang")
        page.keyboard.press("Escape")
        self.see(re.compile(r"Sent [1-9]\d* of at most 600 records"), within=".outcomes")
        self.press("Redrive")
        self.fill({}, "Preview", "Another redrive of this group is running")
        held.end()
        self.ends("Done", "Sent 600 records again. Dead letters that arrived after the preview stay")
        self.assertEqual([letters.copies("all.a"), letters.copies("all.b")], [{1: 300}, {1: 300, 0: 24}])

        # The bound leaves out what is redriven.
        self.preview_a_part("all", 24)
        self.confirm("Send at most 24 records")
        self.assertEqual([letters.copies("all.a"), letters.copies("all.b")], [{1: 300}, {1: 324}])

    def test_a_failure_after_an_incomplete_preview_says_what_was_sent_and_bounds_the_rest(self):
        self.open(self.node)
        for kind, outcome, label in (("refuse", PARTLY, "Not done"), ("fail", UNKNOWN, "Not confirmed")):
            letters = DeadLetters(self.cluster, kind, {f"{kind}.a": 120}, partitions=12, queue_partitions=12)
            self.preview_a_part(kind, 120)
            self.fault("Redrive", "refuse")
            self.press("Send at most 120 records")
            self.ends(NOTHING, "Too many console calls")
            self.send_until_the_second_call(120, kind)
            sent = letters.copies(f"{kind}.a")[1]
            self.ends(outcome, f"Done: {sent} of at most 120 records.",
                      f"{label}: the other records (at most {120 - sent}).")
