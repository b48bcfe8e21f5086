# SPDX-License-Identifier: Apache-2.0
"""`ottla group redrive` through failures, on three nodes. tests/suites/console has the console's redrive.

It covers client/redrive, client/redrive_lock and client/redrive_progress.
"""
import signal
import subprocess
import unittest

from tests.integration.dead_letters import DeadLetters
from tests.support.harness import OTTLA, LocalCluster, ask, cli, is_ready, wait_until


class Redrive(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster()
        for node in cls.cluster.nodes:
            node.overrides += ["offsets.topic.num.partitions=1", "share.coordinator.state.topic.num.partitions=1"]
        cls.node, _, cls.third = cls.enterClassContext(cls.cluster).nodes

    def redrive(self, group, *options):
        return cli(self.node, "group", "redrive", group, *options, check=False)

    def start_redrive(self, group):
        words = [OTTLA, "group", "redrive", group, "--execute", "--timeout-ms", "600000",
                 "--bootstrap-server", self.node.address]
        process = self.enterContext(subprocess.Popen(words, stdout=subprocess.DEVNULL))
        self.addCleanup(process.kill)
        return process

    def wait_for_isr(self, topic, size):
        wait_until(lambda: len(ask(self.node, "topic", "describe", topic)[0]["isr_ids"]) == size)

    def block(self, topic):
        cli(self.node, "config", "alter", "topic", topic, "--set", "min.insync.replicas=3")
        self.third.stop()
        self.wait_for_isr(topic, 2)

    def unblock(self, topic):
        self.third.start()
        wait_until(lambda: is_ready(self.third))
        self.wait_for_isr(topic, 3)

    def test_a_known_failure_repeats_nothing_also_across_causes(self):
        letters = DeadLetters(self.cluster, "known", {"known.c": 1, "known.b": 2, "known.a": 3})
        self.block("known.b")
        for cause in ([], ["--cause", "rejected"], []):
            failed = self.redrive("known", "--execute", "--timeout-ms", "9000", *cause)
            self.assertEqual(failed.returncode, 1)
            self.assertRegex(failed.stderr, b"known.b-0")
            self.assertNotIn(b"may", failed.stderr)
        self.unblock("known.b")
        done = self.redrive("known", "--execute")
        self.assertEqual((done.returncode, done.stderr), (0, b""))
        letters.assert_each_sent_once()

    def test_a_second_is_refused_until_the_first_has_died_and_then_names_what_may_repeat(self):
        letters = DeadLetters(self.cluster, "held", {"held.a": 3, "held.b": 2})
        self.block("held.b")
        first = self.start_redrive("held")
        wait_until(lambda: b"2 records at offsets 0 to 1 of held.b-0" in self.redrive("held").stderr)
        self.assertIn(b"a redrive of group held is running", self.redrive("held").stderr)
        for cause in ([], ["--cause", "rejected"]):
            second = self.redrive("held", "--execute", *cause)
            self.assertEqual((second.returncode, b"another redrive is running" in second.stderr), (1, True))
        first.kill()
        self.unblock("held.b")
        wait_until(lambda: b"is running" not in self.redrive("held").stderr)
        self.assertIn(b"may repeat: 2 records at offsets 0 to 1 of held.b-0", self.redrive("held", "--execute").stderr)
        letters.assert_each_sent_once()

    def test_one_that_was_paused_beyond_its_session_goes_on_and_records_what_it_has_sent(self):
        letters = DeadLetters(self.cluster, "paused", {"paused.a": 2})
        self.block("paused.a")
        first = self.start_redrive("paused")
        wait_until(lambda: b"may repeat" in self.redrive("paused").stderr)
        first.send_signal(signal.SIGSTOP)
        self.unblock("paused.a")
        wait_until(lambda: b"is running" not in self.redrive("paused").stderr)
        first.send_signal(signal.SIGCONT)
        self.assertEqual(first.wait(60), 0)
        self.assertIn(b"no new dead letters", self.redrive("paused").stderr)
        letters.assert_each_sent_once()


if __name__ == "__main__":
    unittest.main()
