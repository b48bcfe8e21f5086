# SPDX-License-Identifier: Apache-2.0
"""A restore that is run by mistake, or with the wrong options, harms no cluster that lives."""

import contextlib
import pathlib
import shutil
import tempfile
import unittest

from tests.integration.messages import Connection
from tests.integration.restore_test import COMPACTED
from tests.integration.tiered import (
    CONTINUOUS, FAST, consume, create, doctor, lose_disks, points, produce, restore, three_nodes, wait_for_backup,
)
from tests.support.harness import Broker, LocalCluster, ask, cli, free_port, start_together, states, wait_until

LINES = [f"line-{number}" for number in range(10)]


class Dynamic(LocalCluster):
    def quorum_settings(self, _number, ports):
        return ["controller.quorum.bootstrap.servers=" + ",".join(f"127.0.0.1:{port + 1}" for port in ports)]


def refusal_of_start(node):
    node.lines.clear()
    _, ended = node.spawn()
    assert ended.wait(30), "it has started"
    node.kill()
    return "".join(node.lines)


class Case(unittest.TestCase):
    def setUp(self):
        self.store = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.setting = f"ottla.remote.storage={self.store}"

    def stopped(self, target):
        self.addCleanup(target.__exit__, None)
        return target

    def broker(self, *settings):
        return self.stopped(Broker(self.setting, *FAST, *settings))

    def fill(self, target):
        create(target, "events")
        create(target, "table", COMPACTED)
        self.write(target)
        return target

    def write(self, target):
        produce(target, "events", LINES)
        produce(target, "table", LINES, "--key", "k")
        wait_for_backup(target, "events", "table")

    def owners(self):
        return sorted(path.name for path in self.store.glob(".ottla/owner/*"))

    def assert_refused(self, node, text, *options):
        done = restore(node, *options, check=False)
        self.assertIn(text, done.stderr.decode())
        self.assertEqual(done.returncode, 1)


class Quorum(Case):
    def drill_against(self, live):
        """Its file has the controller of the live cluster."""
        drill = self.stopped(three_nodes(self.setting)).nodes[1]
        drill.overrides += [
            "controller.quorum.voters=",
            f"controller.quorum.bootstrap.servers=127.0.0.1:{live.nodes[0].port + 1}",
        ]
        restore(drill, "--rehearse", "--brokers", "2")
        ready, _ = drill.spawn()
        wait_until(lambda: ready.is_set() or any("If none was restored with" in line for line in drill.lines))
        self.assertFalse(ready.is_set())
        self.assertEqual(len(ask(live, "broker", "list")), 1)

    def live_node(self):
        live = LocalCluster(1)
        live.nodes[0].overrides += [self.setting, *FAST, "default.replication.factor=1", "min.insync.replicas=1"]
        return self.fill(self.enterContext(live))

    def test_a_rehearsal_does_not_join_the_live_cluster(self):
        live = self.live_node()
        self.drill_against(live)
        drill = self.broker(f"advertised.listeners=PLAINTEXT://{live.address}")
        self.assert_refused(drill, "where a broker of the live cluster runs", "--rehearse")

    def test_nor_one_that_does_not_know_when_it_was_founded(self):
        live = self.live_node()
        node = live.nodes[0]
        node.overrides += ["metadata.log.max.record.bytes.between.snapshots=1"]
        node.restart("stop")
        folder = pathlib.Path(node.data, "__cluster_metadata-0")
        node.stop()
        # As in an old cluster of Kafka, only a snapshot has its first records.
        newest = max(folder.glob("*.checkpoint"))
        for path in folder.iterdir():
            if path != newest:
                path.unlink()
        (pathlib.Path(node.data) / ".kafka_cleanshutdown").unlink()
        node.start()
        self.assertNotIn("ottlaFoundedAt", (folder / "quorum-state").read_text())
        self.drill_against(live)

    def test_a_dynamic_quorum_gets_exactly_one_first_voter(self):
        old = self.broker()
        old.start()
        self.fill(old).kill()
        cluster = self.stopped(three_nodes(self.setting, kind=Dynamic))
        first, second, third = cluster.nodes
        options = ("--brokers", "1,2,3")
        self.assert_refused(second, "only to node 1", *options, "--standalone", "--rehearse", "--at", "now")
        self.assertIn(b"has no voter yet", restore(first, *options).stderr)
        restore(second, *options, "--standalone")
        self.assert_refused(third, "node 2 is already the first voter", *options, "--standalone", "--force")
        self.assertNotIn(b"has no voter yet", restore(third, *options).stderr)
        start_together(cluster.nodes)
        self.assertEqual(consume(cluster, "events"), LINES)

    def test_a_node_that_was_left_out_does_not_complete_the_quorum(self):
        cluster = self.fill(self.enterContext(three_nodes(self.setting)))
        forgotten, first, last = cluster.nodes
        lose_disks(*cluster.nodes)
        restore(first)
        is_ready, _ = first.spawn()
        forgotten.lines.clear()
        _, has_ended = forgotten.spawn()
        wait_until(lambda: has_ended.is_set() or any("and restore it too" in line for line in forgotten.lines))
        self.assertFalse(has_ended.is_set() or is_ready.is_set())
        # These two can elect a leader without the first, which must have committed nothing so far.
        lose_disks(forgotten)
        first.kill()
        for node in (forgotten, last):
            restore(node)
        start_together([forgotten, last])
        first.start()
        self.assertEqual(consume(cluster, "events"), LINES)

    def test_a_node_that_was_left_out_is_told_to_restore_and_its_loss_holds_a_point(self):
        cluster = self.enterContext(three_nodes(self.setting))
        *others, last = cluster.nodes
        topic = {"name": "single", "num_partitions": -1, "replication_factor": -1}
        topic["assignments"] = [{"partition_index": 0, "broker_ids": [3]}]
        topic["configs"] = [{"name": "cleanup.policy", "value": "compact"}]
        with contextlib.closing(Connection(last.port)) as connection:
            connection.succeed("CreateTopics", 7, {"topics": [topic], "timeout_ms": 30_000})
        produce(cluster, "single", LINES, "--key", "k")
        wait_for_backup(cluster, "single")
        lose_disks(*cluster.nodes)
        for node in others:
            restore(node)
        start_together(others)
        self.assertIn("run `ottla restore` on it", refusal_of_start(last))
        self.assertNotIn("ottla.lost.directories", "".join(last.lines))
        last.overrides.append("ottla.rebuild.lost.directories=true")
        self.assertIn("run `ottla restore` on it", refusal_of_start(last))
        cli(others[0], "broker", "unregister", "3", "--force")
        last.overrides.pop()
        directory = refusal_of_start(last).split("directory.id=")[1][:22]
        last.overrides.append(f"ottla.lost.directories={directory}")
        last.start()
        cli(cluster, "topic", "elect-leaders", "single", "--unclean", check=False)
        wait_until(lambda: any("single-0 no longer has" in (point["held"] or "") for point in points(last)))

    def test_an_unclean_election_that_undoes_another_one_holds_a_point_too(self):
        cluster = self.enterContext(three_nodes(self.setting, base=CONTINUOUS))
        first, second, last = cluster.nodes
        topic = {"name": "t", "num_partitions": -1, "replication_factor": -1}
        topic["assignments"] = [{"partition_index": 0, "broker_ids": [1, 2]}]
        topic["configs"] = [{"name": "min.insync.replicas", "value": "1"}]
        with contextlib.closing(Connection(last.port)) as connection:
            connection.succeed("CreateTopics", 7, {"topics": [topic], "timeout_ms": 30_000})

        def write(count):
            produce(cluster, "t", LINES * count)
            wait_for_backup(cluster, "t")

        write(1)
        second.stop()
        write(3)
        for holds, (leader, successor) in enumerate(((first, second), (second, first)), 1):
            leader.stop()
            successor.start()
            wait_until(lambda: cli(last, "topic", "elect-leaders", "t", "--unclean", check=False).returncode == 0)
            write(1)
            wait_until(lambda holds=holds: sum(bool(point["held"]) for point in points(last)) == holds)


class Store(Case):
    def test_a_cluster_that_cannot_be_reached_responds_through_the_store(self):
        # Nothing listens at the address that it advertises.
        live = self.broker(f"advertised.listeners=PLAINTEXT://127.0.0.1:{free_port()}")
        live.start()
        wait_until(lambda: list(self.store.glob(".ottla/points/*.point")))
        owners = self.owners()
        self.assert_refused(self.broker(), "has responded through the store")
        self.assertEqual(self.owners(), owners)

    def test_a_cluster_gets_its_store_back(self):
        live, drill = self.broker(), self.broker()
        live.start()
        self.fill(live)
        self.assertIn(b"already", restore(live, "--reclaim").stderr)
        self.assert_refused(drill, "has no metadata", "--reclaim")
        restore(drill, "--force")
        restore(live, "--reclaim")
        self.assertEqual(len(self.owners()), 1)

        shutil.rmtree(drill.data)
        restore(drill, "--force")
        drill.start()
        produce(drill, "events", ["drill"] * 15)
        wait_for_backup(drill, "events")
        wait_until(lambda: "ottla restore --reclaim" in doctor(live))
        self.assert_refused(live, "Stop it, or add --force", "--reclaim")
        drill.kill()
        restore(live, "--reclaim")
        self.write(live)
        wait_until(lambda: set(states(live).values()) == {"good"})
        lose_disks(live)
        restore(live)
        live.start()
        self.assertEqual((consume(live, "events"), consume(live, "table")), (LINES * 2, LINES * 2))

    def test_the_backup_continues_although_the_other_cluster_has_deleted_segments(self):
        live, drill = self.broker(), self.broker()
        live.start()
        self.fill(live)
        live.stop()
        restore(drill, "--force")
        drill.start()
        cli(drill, "topic", "delete", "events")
        cli(drill, "topic", "purge", "events")
        drill.kill()
        live.start()
        restore(live, "--reclaim")
        produce(live, "table", ["after"], "--key", "k")
        wait_until(lambda: max(point["generation"] for point in points(live)) == 2)

    def test_one_restored_node_of_three_does_not_cost_the_others_their_store(self):
        cluster = self.fill(self.enterContext(three_nodes(self.setting)))
        *intact, empty = cluster.nodes
        owners = self.owners()
        for node in intact:
            node.kill()
        lose_disks(empty)
        for node in cluster.nodes:
            restore(node, "--ignore-formatted")
        empty.spawn()
        start_together(intact)
        wait_until(lambda: self.owners() == owners)
        empty.wait_for_log("empty this node's log directories")
        self.assertFalse([line for node in intact for line in node.lines if "restore the nodes" in line])
        lose_disks(empty)
        self.assert_refused(empty, "seems to be running", "--ignore-formatted")
        empty.overrides.append("ottla.rebuild.lost.directories=true")
        empty.start()
        self.write(cluster)

    def test_a_rehearsal_keeps_what_it_lists_and_a_restore_warns_of_its_retention(self):
        live, drill = self.broker("ottla.remote.retention.paused=true"), self.broker()
        live.start()
        create(live, "events", ["remote.storage.enable=true", "local.retention.ms=1", "retention.ms=1"])
        produce(live, "events", LINES)
        wait_for_backup(live, "events")
        self.assertIn(b"events-0, have records that are past", restore(drill, "--dry-run").stderr)
        restore(drill, "--rehearse")
        drill.start()
        create(drill, "canary", ["retention.ms=1"])
        produce(drill, "canary", LINES)
        wait_until(lambda: not consume(drill, "canary"))
        self.assertEqual(consume(drill, "events"), LINES)

    def test_health_names_a_leader_without_the_store(self):
        cluster = self.enterContext(three_nodes(self.setting))
        create(cluster, "table", COMPACTED, 3)
        wait_until(lambda: states(cluster)["backup"] == "good")
        cluster.nodes[2].overrides.remove(self.setting)
        cluster.nodes[2].restart("stop")
        wait_until(lambda: cli(cluster, "topic", "elect-leaders", "table", check=False).returncode == 0)
        wait_until(lambda: states(cluster)["backup"] == "weak")
        health = cli(cluster, "cluster", "health", check=False).stdout.decode()
        self.assertIn("node 3: it has no remote store", health)
        self.assertNotIn("lacks 0 s", health)


if __name__ == "__main__":
    unittest.main()
