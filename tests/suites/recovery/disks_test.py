# SPDX-License-Identifier: Apache-2.0
"""The procedures for lost disks. Each test follows the section of docs/RECOVERY.md that it names."""

import re
import shutil
import signal

import manual
from supervised import COMBINED, ClusterCase, Node


class Disks(ClusterCase):
    def give_up_directory(self, node: Node) -> None:
        """With the id that the node's refused starts name."""
        exits = node.exits
        self.wait(lambda: node.exits >= exits + 2)
        node.stop()
        (setting,) = manual.overrides("Replace a disk or a machine")
        node.settings[setting] = re.findall(rf"{setting}=(\S{{22}})", node.log())[-1]
        node.start()

    def test_replace_a_disk_or_a_machine(self) -> None:
        self.found(COMBINED)
        self.fill("orders")
        for node in self.nodes:
            node.replace_disk()
            node.start()
            self.give_up_directory(node)
            self.start_all()
        self.expect_records()

    def test_two_clusters_share_an_id(self) -> None:
        self.found(COMBINED)
        self.fill("orders")
        self.stop_all()
        original, *newer = self.nodes
        for node in newer:
            node.replace_disk()
            node.start()
        self.wait(lambda: all(map(Node.is_ready, newer)))
        original.start()
        self.wait(lambda: "two clusters share" in original.log())
        for node in newer:
            node.replace_disk()
            node.settings |= manual.overrides("Two clusters share an id")
        for node in newer:
            node.start()
        for node in newer:
            self.give_up_directory(node)
        self.start_all()
        self.expect_records()

    def test_a_founder_whose_first_batch_was_not_committed_joins_the_original_cluster(self) -> None:
        self.found(COMBINED[:1])
        self.fill("orders")
        self.stop_all()
        self.nodes += [self.new_node(number, COMBINED[0]) for number in (2, 3)]
        self.configure_voters()
        original, founder, other = self.nodes
        founder.start()
        other.start()
        self.wait(founder.is_ready)
        self.stop_all()
        other.replace_disk()
        folder = founder.data / "__cluster_metadata-0"
        segment = (folder / f"{0:020}.log").read_bytes()
        shutil.rmtree(folder)
        folder.mkdir()
        (folder / f"{0:020}.log").write_bytes(segment[: 12 + int.from_bytes(segment[8:12])])
        for node in (original, founder):
            node.start()
            self.wait(node.is_ready)
        self.start_all()
        self.expect_records()

    def test_back_up_and_restore_the_disks(self) -> None:
        self.found(COMBINED)
        self.fill("orders")
        self.stop_all(signal.SIGTERM)
        copies = [node.copy_disk() for node in self.nodes]
        for _ in range(2):
            self.start_all()
            self.ottla("topic", "delete", "orders")
            for node, copy in zip(self.nodes, copies, strict=True):
                node.replace_disk(copy)
        self.start_all()
        self.expect_records()

    def test_back_up_and_restore_from_the_store(self) -> None:
        store = self.new_node(0, "broker").home
        self.found(COMBINED, settings={"ottla.remote.storage": f"file://{store}", "ottla.backup.interval.ms": 1000})
        self.create("orders", "--config", "remote.storage.enable=true", "--config", "segment.ms=1000")
        self.write("orders")
        (restore,) = manual.commands("Back up and restore")
        self.wait(lambda: list(store.rglob("*.log")))
        self.wait(lambda: re.search(r"orders +0 +segments +0 +50 ", self.nodes[0].run(*restore, "--dry-run").stdout))
        self.stop_all()
        for node in self.nodes:
            node.replace_disk()
            node.run(*restore)
        self.start_all()
        self.expect_records()
