# SPDX-License-Identifier: Apache-2.0
"""The manual's planned procedures, typed as OPERATIONS.md, BALANCER.md, RECOVERY.md and REMOTE_STORES.md give them."""

import itertools
import re
import shutil

from limited_cluster import wait_for
from tests.support.harness import run

FIRST_NODES = 3


def plan(chance):
    """[(procedure, argument...)] in a random order. It removes every first node, and never leaves fewer than three."""
    removals = ["remove_node", "decommission_node", chance.choice(["remove_node", "decommission_node"])]
    steps = [(name,) for name in [*["add_node"] * FIRST_NODES, *removals, *["change_address"] * 2, "move_store"]]
    steps += [(name, index) for name in ("remove_disk", "replace_disk") for index in (0, 1)]
    while True:
        chance.shuffle(steps)
        if min(itertools.accumulate((name == "add_node") - (name in removals) for name, *_ in steps)) >= 0:
            return steps


class Procedures:
    def __init__(self, cluster, chance, say):
        self.cluster, self.chance, self.say = cluster, chance, say

    def pick(self, is_fit=lambda _: True):
        node = self.chance.choice([node for node in self.cluster.nodes if is_fit(node)])
        self.say(f"  on node {node.number}")
        return node

    def make_quorum_dynamic(self):
        if not self.cluster.is_dynamic:
            self.cluster.run("feature upgrade kraft.version=1")
            self.cluster.is_dynamic = True

    def add_voter(self, node):
        self.cluster.run(f"quorum add-voter {node.number} {node.controller}")

    def remove_stopped_voter(self, node):
        """The manual says to wait ten seconds."""

        def is_removed():
            done = self.cluster.run(f"quorum remove-voter {node.number}", check=False)
            assert done.returncode == 0 or b"stop it and wait" in done.stderr, done.stderr
            return done.returncode == 0

        wait_for(is_removed, f"voter {node.number} can be removed", 30)

    def empty(self, line):
        """If the last copy of a deleted topic would leave, the operator takes the topic along."""
        undeleted = []
        while (done := self.cluster.run(line, check=False)).returncode != 0:
            last = re.search(r"last cop\w+ of the deleted topics? ([\w-]+)", done.stderr.decode())
            assert last and last[1] not in undeleted, f"{line}: {done.stderr.decode()}"
            self.say(f"  undeleting {last[1]} for the move")
            self.cluster.run(f"topic undelete {last[1]}")
            undeleted.append(last[1])
        if undeleted:
            self.cluster.wait_until_healthy()
        for topic in undeleted:
            self.cluster.run(f"topic delete {topic}")

    def add_node(self):
        self.make_quorum_dynamic()
        node = self.cluster.new_node()
        node.start()
        self.add_voter(node)
        self.cluster.run("topic balance --execute")

    def remove_node(self):
        node = self.pick(lambda one: one.number <= FIRST_NODES)
        self.empty(f"broker drain {node.number} --execute")
        node.stop()
        self.cluster.retire(node)
        self.cluster.run(f"broker unregister {node.number}")
        self.remove_stopped_voter(node)

    def decommission_node(self):
        node = self.pick(lambda one: one.number <= FIRST_NODES)
        self.empty(f"broker decommission {node.number} --execute")
        node.stop()
        self.cluster.retire(node)
        wait_for(lambda: len(self.cluster.rows("broker list")) == len(self.cluster.nodes), "it is unregistered")
        wait_for(lambda: node.number not in self.cluster.voters(), "it is no voter")

    def remove_disk(self, index):
        node = self.pick(lambda one: len(one.log_dirs) == 2)
        disk, is_new_voter = node.log_dirs[index], index == 0 and self.cluster.is_dynamic
        self.empty(f"broker drain {node.number} --log-dir {disk} --execute")
        if is_new_voter:
            self.cluster.run(f"quorum remove-voter {node.number} --force")
        node.stop()
        node.log_dirs.remove(disk)
        if index == 0:
            run("cp", "-a", f"{disk}/__cluster_metadata-0", f"{node.log_dirs[0]}/")
        shutil.rmtree(disk)
        node.start()
        self.cluster.run(f"broker uncordon {node.number}")
        if is_new_voter:
            self.add_voter(node)

    def replace_disk(self, index):
        node = self.pick(lambda one: len(one.log_dirs) > index)
        disk, is_new_voter = node.log_dirs[index], index == 0 and self.cluster.is_dynamic
        self.spread_trash(node, disk)
        node.stop()
        shutil.rmtree(disk)
        disk.mkdir()
        if is_new_voter:
            self.remove_stopped_voter(node)
        refused = run(*node.command(), check=False)
        node.overrides = re.findall(r"ottla\.lost\.directories=[\w,-]+", refused.stderr.decode())[:1]
        assert refused.returncode != 0 and node.overrides, refused.stderr.decode()
        node.start()
        node.overrides = []
        if is_new_voter:
            self.add_voter(node)

    def spread_trash(self, node, disk):
        """A disk is replaced without a move, so deleted topics that are only there get their replicas back first."""
        place = f"{node.number} --log-dir {disk}" if len(node.log_dirs) > 1 else node.number
        for _ in range(len(self.cluster.rows("topic trash")) + 1):
            warnings = self.cluster.run(f"broker drain {place}", check=False).stderr.decode()
            last = re.search(r"last cop\w+ of the deleted topics? ([\w-]+)", warnings)
            if not last:
                return
            self.say(f"  undeleting {last[1]}, whose last copy is there")
            self.cluster.run(f"topic undelete {last[1]}")
            wait_until_replicated(self.cluster, [last[1]])
            self.cluster.run(f"topic delete {last[1]}")
        raise AssertionError(warnings)

    def change_address(self):
        node = self.pick()
        node.stop()
        node.take_new_address()
        node.start()
        for other in self.cluster.nodes:
            if not self.cluster.is_dynamic and other is not node:
                other.restart("stop")
                wait_until_replicated(self.cluster, [])

    def move_store(self):
        cluster, old = self.cluster, self.cluster.store
        cluster.stop_all()
        cluster.store = old.with_name(old.name + "-moved")
        run("cp", "-a", str(old), str(cluster.store))
        shutil.rmtree(old)
        (cluster.store / "ottla-store").touch()
        cluster.start_all()
        cluster.wait_until_healthy()
        (cluster.store / "ottla-store").unlink()


def wait_until_replicated(cluster, topics):
    """Three replicas of these topics, or of all, are in sync."""

    def is_replicated():
        return all(len(str(row["isr"]).split(",")) == 3 for row in cluster.partitions(topics).values())

    wait_for(is_replicated, f"{' '.join(topics) or 'every topic'} has three replicas in sync")
