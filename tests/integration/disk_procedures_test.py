# SPDX-License-Identifier: Apache-2.0
"""The procedures "Take a disk out of use" and "Replace a disk or a machine", for the first of two disks."""

import os
import pathlib
import re
import shutil
import unittest

from tests.integration.departure_test import LINES, fill, in_sync, said, set_aside
from tests.integration.dynamic_quorum_test import AUTO_JOIN, FoundedAlone, controller_address, voters
from tests.integration.restore_guards_test import refusal_of_start
from tests.integration.runbooks_test import is_healthy
from tests.integration.tiered import FAST, consume, create, produce, wait_until_remote
from tests.support.harness import OTTLA, Broker, LocalCluster, ask, cli, run, wait_until

DOCS = pathlib.Path(__file__).parents[2] / "docs"
MANUAL = (DOCS / "OPERATIONS.md").read_text() + (DOCS / "RECOVERY.md").read_text()


def typed(line, node, target):
    """Runs a line of the manual for this node."""
    assert line in MANUAL, line
    values = {"ID": getattr(node, "number", 1), "/disk1": node.data, "/disk2": second(node)}
    values["HOST:PORT"] = controller_address(node)
    program, *words = re.sub("|".join(values), lambda word: str(values[word[0]]), line).split()
    if program != "ottla":
        return run(program, *words)
    if "server.properties" in words:
        words.remove("server.properties")
        return run(OTTLA, *words, *node.command()[2:])
    return cli(target, *words)


def second(node):
    return os.path.join(node.directory, "second")


def with_two_disks(node):
    node.overrides.append(f"log.dirs={node.data},{second(node)}")
    return node


def take_out(node, target, voter_count=None, joins_by_itself=False):
    """`voter_count` is that of a dynamic quorum."""
    changes_voter = (voter_count or 0) > 1 and not joins_by_itself
    text = typed("ottla broker drain ID --log-dir /disk1 --execute", node, target).stderr.decode()
    assert "has the metadata log" in text, text
    assert ("remove-voter" in text) == ((voter_count or 0) > 1), text
    assert ("auto.join" in text) == ((voter_count or 0) > 2), text
    if changes_voter:
        typed("ottla quorum remove-voter ID --force", node, target)
    node.stop()
    node.overrides.append(f"log.dirs={second(node)}")
    assert "copy its __cluster_metadata-0" in refusal_of_start(node)
    typed("cp -a /disk1/__cluster_metadata-0 /disk2/", node, target)
    shutil.rmtree(node.data)
    if voter_count == 1:
        assert "quorum recover" in refusal_of_start(node), node.lines
        typed("ottla quorum recover server.properties --execute", node, target)
    node.start()
    typed("ottla broker uncordon ID", node, target)
    if changes_voter:
        typed("ottla quorum add-voter ID HOST:PORT", node, target)


def replace(node, target, is_dynamic_voter=False):
    node.kill()
    shutil.rmtree(node.data)
    if is_dynamic_voter:
        wait_until(lambda: cli(target, "quorum", "remove-voter", str(node.number), check=False).returncode == 0)
    node.overrides.append(re.search(r"ottla\.lost\.directories=[-\w]+", refusal_of_start(node))[0])
    assert os.listdir(node.data) == [], "a mount point stays empty"
    node.start()
    node.overrides.pop()
    if is_dynamic_voter:
        typed("ottla quorum add-voter ID HOST:PORT", node, target)


class ThreeVoters(unittest.TestCase):
    def start(self, is_dynamic):
        cluster = FoundedAlone() if is_dynamic else LocalCluster()
        for node in cluster.nodes:
            with_two_disks(node)
        self.enterContext(cluster)
        if is_dynamic:
            for node in cluster.nodes[1:]:
                cli(cluster, "quorum", "add-voter", str(node.number), controller_address(node))
            addresses = ",".join(controller_address(node) for node in cluster.nodes)
            for node in cluster.nodes:
                node.overrides.append(f"controller.quorum.bootstrap.servers={addresses}")
        for topic in ("live", "orders"):
            fill(cluster, topic, "1,2,3")
        cli(cluster, "topic", "delete", "orders")
        return cluster

    def expect_whole(self, cluster, *deleted):
        """Also after the loss of a voter whose disks were left alone."""
        wait_until(lambda: is_healthy(cluster))
        self.assertEqual(voters(cluster), [1, 2, 3])
        for topic in deleted:
            cli(cluster, "topic", "undelete", topic)
        wait_until(lambda: in_sync(cluster, "orders") == [[1, 2, 3]] * 2)
        cluster.nodes[2].stop()
        cli(cluster, "topic", "create", "later", "--replication-factor", "2")
        for topic in ("live", *deleted):
            self.assertEqual(sorted(consume(cluster, topic)), LINES)

    def take_out_two(self, is_dynamic):
        cluster = self.start(is_dynamic)
        fill(cluster, "single", "1")
        cli(cluster, "topic", "delete", "single")
        for node in cluster.nodes[:2]:
            take_out(node, cluster, 3 if is_dynamic else None)
            wait_until(lambda: is_healthy(cluster))
        self.assertEqual([row["complete"] for row in ask(cluster, "topic", "trash")], [True, True])
        self.expect_whole(cluster, "orders", "single")

    def replace_two(self, is_dynamic):
        cluster = self.start(is_dynamic)
        for node in cluster.nodes[:2]:
            replace(node, cluster, is_dynamic)
            wait_until(lambda: is_healthy(cluster))
            node.restart("stop")
            wait_until(lambda: is_healthy(cluster))
        self.expect_whole(cluster, "orders")

    def test_the_first_disk_of_a_static_voter_is_taken_out_of_use(self):
        self.take_out_two(is_dynamic=False)

    def test_the_first_disk_of_a_dynamic_voter_is_taken_out_of_use(self):
        self.take_out_two(is_dynamic=True)

    def test_the_first_disk_of_a_static_voter_is_replaced(self):
        self.replace_two(is_dynamic=False)

    def test_the_first_disk_of_a_dynamic_voter_is_replaced(self):
        self.replace_two(is_dynamic=True)

    def test_voters_that_join_by_themselves_need_no_quorum_command(self):
        cluster = FoundedAlone(AUTO_JOIN)
        for node in cluster.nodes:
            with_two_disks(node)
        self.enterContext(cluster)
        wait_until(lambda: voters(cluster) == [1, 2, 3])
        addresses = ",".join(controller_address(node) for node in cluster.nodes)
        for node in cluster.nodes:
            node.overrides += [f"controller.quorum.bootstrap.servers={addresses}", AUTO_JOIN]
        for topic in ("live", "orders"):
            fill(cluster, topic, "1,2,3")
        cli(cluster, "topic", "delete", "orders")
        take_out(cluster.nodes[0], cluster, 3, joins_by_itself=True)
        wait_until(lambda: is_healthy(cluster) and voters(cluster) == [1, 2, 3])
        replace(cluster.nodes[1], cluster)
        wait_until(lambda: is_healthy(cluster) and voters(cluster) == [1, 2, 3])
        self.expect_whole(cluster, "orders")

    def test_a_broker_without_a_vote_replaces_its_first_disk_and_takes_it_out_of_use(self):
        cluster = self.enterContext(LocalCluster())
        node = with_two_disks(cluster.join())
        node.restart("stop")
        fill(cluster, "live", "1,2,4")
        replace(node, cluster)
        wait_until(lambda: is_healthy(cluster))
        take_out(node, cluster)
        wait_until(lambda: in_sync(cluster, "live") == [[1, 2, 4]] * 2)

    def test_two_voters_with_new_first_disks_create_no_second_cluster(self):
        cluster = self.start(is_dynamic=False)
        *replaced, intact = cluster.nodes
        for node in cluster.nodes:
            node.kill()
        for node in replaced:
            shutil.rmtree(node.data)
            node.overrides.append(re.search(r"ottla\.lost\.directories=[-\w]+", refusal_of_start(node))[0])
            node.overrides.append("ottla.votes.without.log=true")
            node.spawn()
        for node in replaced:
            node.wait_for_log("waiting for a controller that has the cluster's metadata")
        intact.start()
        self.assertEqual([row["topic"] for row in ask(intact, "topic", "list")], ["live"])


class OnlyNode(unittest.TestCase):
    def test_the_trash_set_aside_logs_and_the_metadata_leave_the_first_disk(self):
        node = with_two_disks(Broker(*FAST))
        node.overrides.append(f"ottla.remote.storage={node.directory}/store")
        os.mkdir(f"{node.directory}/store")
        self.enterContext(node)
        set_aside(node)
        for topic in ("live", "orders"):
            fill(node, topic, "1")
        tiered = [f"{number:02000}" for number in range(1500)]
        create(node, "tiered", partitions=2)
        produce(node, "tiered", (f"{number}:{line}" for number, line in enumerate(tiered)), "--key-separator", ":")
        wait_until_remote(node, "tiered", 2)
        for topic in ("orders", "tiered"):
            cli(node, "topic", "delete", topic)
        cli(node, "topic", "create", "never-written", "--partitions", "4")
        node.restart("stop")
        self.assertIn("not a log directory", said(node, "broker drain 1 --log-dir /nowhere --execute", code=1))
        self.assertIn("dry run", said(node, f"broker drain 1 --log-dir {node.data}/"))
        take_out(node, node, voter_count=1)
        self.assertIn("no other log directory", said(node, f"broker drain 1 --log-dir {second(node)}", code=1))
        for topic in ("orders", "tiered", "found"):
            cli(node, "topic", "undelete", topic)
        for topic in ("live", "orders", "found"):
            self.assertEqual(sorted(consume(node, topic)), LINES)
        self.assertEqual(sorted(consume(node, "tiered")), tiered)

    def retire_the_first_disk(self):
        """It is kept as it was, with a metadata log in which `orders` is deleted."""
        node = self.enterContext(with_two_disks(Broker()))
        fill(node, "orders", "1")
        cli(node, "topic", "delete", "orders")
        typed("ottla broker drain ID --log-dir /disk1 --execute", node, node)
        node.stop()
        node.overrides.append(f"log.dirs={second(node)}")
        return node

    def test_a_retired_disk_can_be_listed_again_but_not_first(self):
        node = self.retire_the_first_disk()
        typed("cp -a /disk1/__cluster_metadata-0 /disk2/", node, node)
        typed("ottla quorum recover server.properties --execute", node, node)
        node.start()
        typed("ottla broker uncordon ID", node, node)
        cli(node, "topic", "undelete", "orders")
        for stop in (node.kill, node.stop):
            stop()
            with_two_disks(node)
            self.assertRegex(refusal_of_start(node), f"in {node.data} is older .* list {second(node)} first")
            node.overrides.append(f"log.dirs={second(node)},{node.data}")
            node.start()
            self.assertEqual(sorted(consume(node, "orders")), LINES)

    def test_a_retired_disk_is_refused_beside_metadata_that_began_anew(self):
        node = self.retire_the_first_disk()
        typed("ottla quorum recover server.properties --accept-loss --execute", node, node)
        node.start()
        fill(node, "later", "1")
        node.stop()
        for paths in (f"{node.data},{second(node)}", f"{second(node)},{node.data}"):
            node.overrides.append(f"log.dirs={paths}")
            self.assertIn("unknown which is current", refusal_of_start(node))
        shutil.rmtree(f"{node.data}/__cluster_metadata-0")
        node.start()
        self.assertEqual(sorted(consume(node, "later")), LINES)

    def test_a_disk_with_only_trash_neither_leaves_nor_is_emptied_in_silence(self):
        node = self.enterContext(with_two_disks(Broker()))
        fill(node, "orders", "1")
        cli(node, "topic", "delete", "orders")
        wait_until(lambda: [row["complete"] for row in ask(node, "topic", "trash")] == [True])
        node.overrides.append(f"log.dirs={node.data}")
        node.restart("stop")
        node.wait_for_log("is no longer in log.dirs")
        self.assertRegex(said(node, "topic undelete orders", code=1), "removed from log.dirs.*unregistered")
        cli(node, "topic", "undelete", "orders", "--accept-loss")
        with_two_disks(node).restart("stop")
        node.wait_for_log("its topic was undeleted without this copy")

    def test_a_cordon_alone_moves_the_trash(self):
        node = self.enterContext(with_two_disks(Broker()))
        fill(node, "orders", "1")
        cli(node, "topic", "delete", "orders")
        self.assertIn("--log-dir", said(node, f"config alter broker 1 --set cordoned.log.dirs={second(node)}"))
        wait_until(lambda: not [name for name in os.listdir(second(node)) if name.startswith("orders")])
        node.kill()
        node.overrides.append(f"log.dirs={node.data}")
        node.start()
        cli(node, "topic", "undelete", "orders")
        self.assertEqual(sorted(consume(node, "orders")), LINES)

    def test_the_logs_on_the_second_disk_outlast_the_first(self):
        node = self.enterContext(with_two_disks(Broker()))
        cli(node, "config", "alter", "broker", "1", "--set", f"cordoned.log.dirs={node.data}")
        fill(node, "orders", "1")
        node.kill()
        shutil.rmtree(node.data)
        self.assertIn("Replace a disk or a machine", refusal_of_start(node))
        node.overrides.append(f"log.dirs={second(node)},{node.data}")
        typed("ottla quorum recover server.properties --accept-loss --execute", node, node)
        node.start()
        wait_until(lambda: [row["partitions"] for row in ask(node, "topic", "trash")] == [2])
        cli(node, "topic", "undelete", "orders")
        self.assertEqual(sorted(consume(node, "orders")), LINES)


if __name__ == "__main__":
    unittest.main()
