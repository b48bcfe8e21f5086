# SPDX-License-Identifier: Apache-2.0
"""Follows "Move a store" of docs/REMOTE_STORES.md as a script does, without a pause."""

import pathlib
import shutil
import tempfile
import unittest

from tests.integration.tiered import consume, create, produce, three_nodes, wait_until_remote
from tests.support.harness import cli, is_ready, wait_until

LINES = [f"{number:01000}" for number in range(2500)]


class StoreMove(unittest.TestCase):
    def wait_for_health(self, cluster):
        for _ in range(2000):
            if cli(cluster, "cluster", "health", check=False).returncode == 0:
                return
        self.fail(cli(cluster, "cluster", "health", check=False).stdout)

    def test_health_is_good_only_when_every_broker_has_accepted_the_store(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        stores = [folder / f"store-{number}" for number in range(3)]
        stores[0].mkdir()
        cluster = self.enterContext(three_nodes(f"ottla.remote.storage={stores[0]}"))
        create(cluster, "events")
        self.wait_for_health(cluster)
        for old, new in zip(stores, stores[1:], strict=False):
            produce(cluster, "events", LINES)
            wait_until_remote(cluster, "events")
            for node in cluster.nodes:
                node.stop()
                node.overrides.append(f"ottla.remote.storage={new}")
            shutil.copytree(old, new)
            (new / "ottla-store").touch()
            cluster.__enter__()
            self.wait_for_health(cluster)
            (new / "ottla-store").unlink()
            accepted = [new.name in path.read_text() for path in (new / ".ottla").glob("location-*")]
            self.assertEqual(accepted, [True] * 3)
        self.assertTrue(consume(cluster, "events") == LINES * 2)

    def test_one_check_after_the_start_gets_the_verdict(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "old").mkdir()
        cluster = self.enterContext(three_nodes(f"ottla.remote.storage={folder / 'old'}"))

        def check_once(*command):
            wait_until(lambda: all(map(is_ready, cluster.nodes)))
            return cli(cluster, *command, check=False)

        self.assertNotRegex(check_once("cluster", "health").stdout.decode(), "accepted|(nodes|backup) +weak")
        for command in (("doctor",), ("cluster", "health")):
            cluster.nodes[1].restart("stop")
            done = check_once(*command)
            self.assertEqual(done.returncode, 0, done.stdout)

        for node in cluster.nodes:
            node.stop()
            node.overrides.append(f"ottla.remote.storage={folder / 'new'}")
        shutil.copytree(folder / "old", folder / "new")
        cluster.__enter__()
        refused = check_once("cluster", "health")
        self.assertEqual(refused.returncode, 1)
        self.assertIn(b"create a file named ottla-store", refused.stdout)


if __name__ == "__main__":
    unittest.main()
