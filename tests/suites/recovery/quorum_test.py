# SPDX-License-Identifier: Apache-2.0
"""The procedures for the metadata quorum. Each class follows the section of docs/RECOVERY.md that it names."""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess

import manual
from supervised import COMBINED, DEDICATED, ClusterCase, Node, voter_list
from tests.suites.upgrade import old_release
from tests.support.harness import OTTLA, free_port

LOST = "The quorum is lost"
METADATA = "__cluster_metadata-0"


def files_of(node: Node) -> dict[str, bytes]:
    return {str(path): path.read_bytes() for path in (node.data / METADATA).rglob("*") if path.is_file()}


class QuorumCase(ClusterCase):
    def prepare(self, source: Node | None = None, *, is_interrupted: bool = False) -> None:
        self.configure_voters()
        voters = ["--voters", voter_list(self.controllers)] if self.is_dynamic else []
        _, first, other, _ = manual.commands(LOST, COPY=source and source.data)
        for node in self.controllers:
            node.stop()
        for node in self.controllers:
            words = first if source and node is self.controllers[0] else other
            for ms in range(2, 60 if is_interrupted else 0, 3):
                with contextlib.suppress(subprocess.TimeoutExpired):
                    node.run(*words, *voters, timeout=ms / 1000)
            node.run(*words, *voters)

    def start_with_overrides(self, survivor: Node) -> None:
        for node in self.controllers:
            node.stop()
        for node in self.controllers:
            if node is not survivor:
                node.replace_disk()
                node.settings |= manual.overrides("Two of three nodes are lost")
            node.start()

    def expect_recovered(self) -> None:
        self.start_all()
        self.ottla(*manual.commands(LOST)[-1])
        self.expect_records()
        self.stop_all()
        self.start_all()
        self.expect_records()


class TheQuorumIsLost(QuorumCase):
    def lose_two_combined(self, *, is_dynamic: bool) -> None:
        self.found(COMBINED, is_dynamic=is_dynamic)
        self.fill("orders")
        self.stop_all()
        for node in self.nodes[:2]:
            node.replace_disk()
            node.port = free_port(following=1)
        self.prepare(is_interrupted=True)
        self.expect_recovered()

    def test_two_static_voters_are_replaced_at_other_addresses(self) -> None:
        self.lose_two_combined(is_dynamic=False)

    def test_two_dynamic_voters_are_replaced_at_other_addresses(self) -> None:
        self.lose_two_combined(is_dynamic=True)
        self.ottla("quorum", "remove-voter", "1", "--force")

    def test_a_dynamic_quorum_moves_as_a_whole(self) -> None:
        self.found(COMBINED, is_dynamic=True)
        self.fill("orders")
        self.stop_all(signal.SIGTERM)
        for node in self.nodes:
            node.port = free_port(following=1)
        self.prepare()
        self.expect_recovered()

    def test_all_controllers_are_lost_twice_while_the_brokers_run(self) -> None:
        self.found(DEDICATED, settings={"metadata.log.max.record.bytes.between.snapshots": 2000})
        for topic in ("orders", "payments"):
            self.fill(topic)
            for node in self.controllers:
                node.replace_disk()
            self.prepare(self.brokers[0], is_interrupted=True)
            self.expect_recovered()
        self.assertEqual([node.exits for node in self.nodes], [0] * 6)

    def test_a_repetition_on_one_voter_or_on_all_loses_nothing(self) -> None:
        self.found(COMBINED)
        self.fill("orders")
        self.prepare()
        self.start_all()
        self.fill("payments")
        self.nodes[0].stop()
        self.nodes[0].run(*manual.commands(LOST)[2])
        self.start_all()
        self.prepare()
        self.expect_recovered()

    def test_the_preview_and_refused_commands_change_nothing(self) -> None:
        self.found(DEDICATED)
        stale, broker = self.nodes[0], self.brokers[0]
        preview, execute, *_ = manual.commands(LOST, COPY=broker.data)
        self.assertIn("in use", stale.run(*execute, code=1).stderr)
        stale.stop()
        self.fill("orders")
        self.stop_all(signal.SIGTERM)
        before = files_of(stale), files_of(broker)
        rows = json.loads(stale.run(*preview, "--output", "json").stdout)
        self.assertEqual([(row["state"], row["topics"]) for row in rows], [("contained", 0), ("chosen", 1)])
        self.assertRegex(stale.run(*execute, "--use", str(stale.data), code=1).stderr, "lost: topic .orders")
        self.assertIn("no metadata log", stale.run(*execute, "--from", "absent", code=1).stderr)
        self.assertIn("is static", stale.run(*execute, "--voters", voter_list([stale]), code=1).stderr)
        stale.run(*execute, "--voters", "one", code=2)
        self.assertIn("has port", stale.run(*execute, "--voters", "1@127.0.0.1:1", code=2).stderr)
        meta = broker.data / "meta.properties"
        meta.write_text(meta.read_text().replace("cluster.id=4", "cluster.id=5"))
        self.assertIn("belongs to cluster", stale.run(*execute, code=1).stderr)
        self.assertEqual((files_of(stale), files_of(broker)), before)


class TwoOfThreeNodesAreLost(QuorumCase):
    def lose_a_topic(self, survivor: Node) -> None:
        self.create("orders", "--config", "retention.ms=100")
        survivor.stop()
        self.fill("payments")
        self.ottla("config", "alter", "topic", "orders", "--set", "retention.ms=-1")
        self.write("orders")
        self.start_with_overrides(survivor)
        self.wait(lambda: all("restarts to join" in node.log() for node in self.brokers))
        self.start_all()
        self.assertEqual([node.exits for node in self.brokers], [0] * 3)
        self.stop_all()
        self.start_all()
        self.wait(lambda: "set aside" in str(self.attempt("cluster", "health")))

    def test_the_survivor_was_a_stale_follower(self) -> None:
        self.found(DEDICATED)
        leader = self.leader()
        self.lose_a_topic(next(node for node in self.controllers if node is not leader))
        self.ottla("topic", "undelete", "payments")
        self.expect_recovered()

    def test_the_survivor_was_the_leader_and_a_second_recovery_takes_the_kept_copy(self) -> None:
        self.found(DEDICATED)
        self.lose_a_topic(self.leader())
        self.stop_all()
        kept = self.brokers[0].data / METADATA / ".ottla-replaced-0001"
        for node in self.controllers:
            node.run(*manual.commands("Controllers have started from old disks", COPY=kept)[0])
        self.expect_recovered()

    def lose_a_topic_beside(self, program: str) -> Node:
        """One broker runs `program`, and is returned. One recovery loses no metadata, and the next a topic."""
        self.found(DEDICATED)
        old, survivor = self.brokers[0], self.nodes[0]
        old.stop(signal.SIGTERM)
        old.program = program
        self.start_all()
        self.fill("orders")
        self.start_with_overrides(survivor)
        self.expect_recovered()
        survivor.stop()
        self.fill("payments")
        self.start_with_overrides(survivor)
        return old

    def test_a_broker_without_recovery_joins_only_if_it_loses_no_metadata(self) -> None:
        old = self.lose_a_topic_beside(old_release.program("0.3.0"))
        self.wait(lambda: any(f"refusing node {old.number}" in node.log() for node in self.controllers))
        old.stop(signal.SIGTERM)
        old.program = OTTLA
        self.start_all()
        self.ottla("topic", "undelete", "payments")
        self.expect_recovered()

    def test_a_broker_of_the_last_release_sets_the_lost_topic_aside(self) -> None:
        self.lose_a_topic_beside(old_release.program(list(old_release.COMMITS)[-1]))
        self.wait(lambda: all("restarts to join" in node.log() for node in self.brokers))
        self.start_all()
        self.ottla("topic", "undelete", "payments")
        self.expect_recovered()


class ControllersHaveStartedFromOldDisks(QuorumCase):
    def restore_old_disks(self, roles: list[str]) -> None:
        self.found(roles)
        self.fill("orders")
        self.stop_all()
        copies = [node.copy_disk() for node in self.controllers]
        self.start_all()
        self.fill("payments")
        self.stop_all(signal.SIGTERM)
        for node, copy in zip(self.controllers, copies, strict=True):
            node.replace_disk(copy)
        for node in self.nodes:
            node.start()
        refusal = re.compile("will not follow it|belongs to another cluster")
        self.wait(lambda: all(node.exits >= 3 or refusal.search(node.log()) for node in self.brokers))
        self.stop_all()
        for node in self.controllers:
            node.run(*manual.commands("Controllers have started from old disks", COPY=self.brokers[0].data)[0])
        self.expect_recovered()

    def test_three_controllers(self) -> None:
        self.restore_old_disks(DEDICATED)

    def test_two_combined_nodes_that_have_served_clients_get_empty_disks(self) -> None:
        self.found(COMBINED)
        self.fill("orders")
        self.stop_all()
        *restored, intact = self.nodes
        copies = [node.copy_disk() for node in restored]
        self.start_all()
        self.write("orders")
        self.stop_all()
        for node, copy in zip(restored, copies, strict=True):
            node.replace_disk(copy)
            node.start()
        self.wait(lambda: all(map(Node.is_ready, restored)))
        self.ottla("produce", "orders", stdin="given up\n")
        self.stop_all(signal.SIGTERM)
        (words,) = manual.commands("Controllers have started from old disks", COPY=intact.data)
        for node in restored:
            self.assertIn("move its log directories away", node.run(*words, code=1).stderr)
            node.replace_disk()
        for node in self.nodes:
            node.run(*words)
        self.expect_recovered()

    def test_a_sole_controller(self) -> None:
        self.restore_old_disks(["controller", "broker"])


class AnOldControllerReturns(QuorumCase):
    def test_the_old_quorum_is_refused_also_after_restarts(self) -> None:
        self.found(DEDICATED)
        self.fill("orders")
        self.stop_all()
        old, broker = self.controllers, self.brokers[0]
        self.nodes = [self.new_node(7, "controller"), *self.brokers]
        self.prepare(broker)
        self.start_all()
        self.fill("payments")
        broker.stop(signal.SIGTERM)
        broker.settings["controller.quorum.voters"] = voter_list(old)
        for node in [*old, broker]:
            node.start()
        self.wait(lambda: any("a recovery has replaced" in node.log() for node in old))
        self.assertFalse(broker.is_ready())
        broker.stop()
        self.configure_voters()
        self.expect_recovered()

    def test_a_voter_with_lost_metadata_joins_only_on_command(self) -> None:
        self.found(DEDICATED)
        survivor, returning = self.nodes[:2]
        self.fill("orders")
        survivor.stop()
        self.create("lost")
        returning.stop(signal.SIGTERM)
        disk = returning.copy_disk()
        self.start_with_overrides(survivor)
        self.start_all()
        returning.replace_disk(disk)
        returning.start()
        self.wait(lambda: returning.exits >= 2 and "a voter of the old quorum" in returning.log())
        returning.stop()
        returning.run(*manual.commands("An old controller returns")[0])
        self.expect_recovered()


class OneNodesMetadataIsLost(QuorumCase):
    def test_wiped_and_corrupt(self) -> None:
        self.found([*COMBINED, "broker"])
        self.fill("orders")
        for node in self.nodes[2:]:
            node.stop(signal.SIGTERM)
        shutil.rmtree(self.nodes[3].data / METADATA)
        os.truncate(self.nodes[2].data / METADATA / f"{0:020}.log", 700)
        for node in self.nodes[2:]:
            node.run("start", "server.properties", code=2 if node.roles == "broker" else 1)
            node.run(*manual.commands("One node's metadata is lost")[0])
        self.expect_recovered()
        self.assertFalse(any("a new history" in node.log() for node in self.nodes))
