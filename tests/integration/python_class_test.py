# SPDX-License-Identifier: Apache-2.0
"""The class `ottla.Cluster`, from the source. The suite `packages/wheel` has the pytest plugin."""

import concurrent.futures
import contextlib
import io
import os
import pathlib
import runpy
import signal
import sys
import tempfile
import unittest
from unittest import mock

from tests.integration.testing_page import write_examples
from tests.support.harness import OTTLA, run

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "python"))
import ottla  # noqa: E402

os.environ["OTTLA_PROGRAM"] = OTTLA


def command(cluster, *words, **options):
    return run(OTTLA, *words, "--bootstrap-server", cluster.bootstrap_servers, **options).stdout.decode()


def state_of(node):
    """The letter that ps shows, or None."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return pathlib.Path(f"/proc/{node.pid}/stat").read_text().rpartition(") ")[2][0]


class Commands(unittest.TestCase):
    def test_the_manuals_example_works(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        write_examples(folder)
        self.assertTrue(runpy.run_path(f"{folder}/restart.py")["cluster"].closed)

    def test_each_method_has_its_effect_and_nothing_is_left(self):
        with ottla.Cluster(nodes=3, topics=["orders"]) as cluster:
            self.assertEqual(cluster.bootstrap_servers.split(","), [node.address for node in cluster.nodes])
            node = cluster.nodes[cluster.leader("orders", 0) - 1]
            cluster.kill(node.id)
            self.assertIsNone(state_of(node))
            self.assertNotEqual(cluster.leader("orders", 0), node.id)
            cluster.start(node.id)
            cluster.pause(node.id)
            self.assertEqual(state_of(node), "T")
            cluster.resume(node.id)
            self.assertIn(state_of(node), "RSD")
            cluster.stop(node.id)
            self.assertIn("shutdown complete", node.log.read_text())
        self.assertEqual([state_of(node) for node in cluster.nodes], [None] * 3)
        self.assertFalse(cluster.folder.exists())

    def test_options_apply_and_a_groups_lag_is_waited_for(self):
        with ottla.Cluster(topics={"orders": 2}, overrides={"delete.topic.enable": False}) as cluster:
            self.assertEqual(cluster.leader("orders", 1), 1)
            with self.assertRaisesRegex(AssertionError, "(?i)disabled"):
                command(cluster, "topic", "delete", "orders")
            command(cluster, "produce", "orders", stdin=b"a\n")
            command(cluster, "consume", "orders", "--group", "billing", "--from-beginning", "--max-messages", "1")
            cluster.wait_for_group("billing", no_lag=True)
            command(cluster, "produce", "orders", stdin=b"b\n")
            cluster.wait_for_group("billing", members=0)
            with self.assertRaisesRegex(ottla.ClusterError, "billing.* 200 ms"):
                cluster.wait_for_group("billing", no_lag=True, timeout_ms=200)


class Failures(unittest.TestCase):
    def test_a_failed_start_names_its_cause(self):
        with self.assertRaisesRegex(ottla.ClusterError, "no.such.setting"):
            ottla.Cluster(overrides={"no.such.setting": 1})
        for program, cause in (("/missing", "cannot run /missing"), ("", "runs only on Linux")):
            with mock.patch.dict(os.environ, OTTLA_PROGRAM=program), self.assertRaisesRegex(ottla.ClusterError, cause):
                ottla.Cluster()

    def test_a_failed_block_prints_the_log(self):
        with contextlib.redirect_stderr(io.StringIO()) as printed, self.assertRaisesRegex(ottla.ClusterError, "7"):
            with ottla.Cluster() as cluster:
                cluster.kill(7)
        self.assertIn("node 1 is ready", printed.getvalue())
        cluster.close()
        with self.assertRaisesRegex(ottla.ClusterError, "closed"):
            cluster.kill(1)

    def test_an_interrupted_call_does_not_shift_the_responses(self):
        self.addCleanup(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, signal.default_int_handler))
        with ottla.Cluster(topics="orders") as cluster:
            with self.assertRaises(KeyboardInterrupt):
                signal.setitimer(signal.ITIMER_REAL, 0.2)
                cluster.wait_for_group("nobody", timeout_ms=1000)
            self.assertEqual(cluster.leader("orders", 0), 1)

    def test_close_ends_the_wait_of_another_thread(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            with ottla.Cluster() as cluster:
                waiting = pool.submit(cluster.wait_for_group, "nobody", timeout_ms=600_000)
                self.assertRaises(TimeoutError, waiting.result, 0.2)
            self.assertRaises(ottla.ClusterError, waiting.result, 60)


if __name__ == "__main__":
    unittest.main()
