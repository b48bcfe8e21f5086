# SPDX-License-Identifier: Apache-2.0
"""Throttled moves and their progress. It covers app/move_progress."""

import subprocess
import unittest

from harness import OTTLA, cli
from local_cluster import LocalCluster, ask, wait_until


def throttles(cluster, *resource):
    rows = ask(cluster, "config", "describe", *resource)
    return {row["setting"].partition(".")[0]: row["value"] for row in rows if "throttled" in row["setting"]}


class Moves(unittest.TestCase):
    def test_a_move_waits_for_its_throttle_shows_progress_and_restores_the_settings(self):
        with LocalCluster() as cluster:
            cli(cluster, "topic", "create", "t", "--replication-factor", "1")
            cli(cluster, "produce", "t", stdin=(b"x" * 1000 + b"\n") * 20_000)
            (source,) = ask(cluster, "topic", "describe", "t")[0]["replica_ids"]
            target = str(source % 3 + 1)
            cli(cluster, "config", "alter", "broker", target, "--set", "leader.replication.throttled.rate=777")
            wait_until(lambda: throttles(cluster, "broker", target) == {"leader": "777"})
            words = ["topic", "reassign", "t", "--brokers", target, "--execute", "--bootstrap-server", cluster.address]
            self.assertEqual(cli(cluster, *words, "--throttle", "fast", check=False).returncode, 2)
            streams = {"stdout": subprocess.DEVNULL, "stderr": subprocess.PIPE, "text": True}
            with subprocess.Popen([OTTLA, *words, "--throttle", "1K"], **streams) as move:
                try:
                    self.assertIn("1.0 KiB/s", move.stderr.readline())
                    self.assertRegex(
                        move.stderr.readline(), r"0 of 1 partitions are reassigned, .* of 19\.\d MiB copied"
                    )
                    wait_until(
                        lambda: throttles(cluster, "topic", "t") == {"leader": f"0:{source}", "follower": f"0:{target}"}
                    )
                    wait_until(lambda: throttles(cluster, "broker", target) == {"leader": "1024", "follower": "1024"})
                    (row,) = ask(cluster, "topic", "moves")
                    self.assertEqual((row["adding"], row["removing"]), ([int(target)], [source]))
                    self.assertLess(row["copied_bytes"], row["total_bytes"])
                    cli(cluster, "topic", "moves", "--throttle", "1G")
                    self.assertEqual(move.wait(120), 0)
                finally:
                    move.kill()
                self.assertIn("1 of 1 partitions are reassigned", move.stderr.read())
            wait_until(
                lambda: (
                    (throttles(cluster, "broker", target), throttles(cluster, "topic", "t")) == ({"leader": "777"}, {})
                )
            )
            cli(cluster, "topic", "moves", "--throttle", "off")
            wait_until(lambda: throttles(cluster, "broker", target) == {})


if __name__ == "__main__":
    unittest.main()
