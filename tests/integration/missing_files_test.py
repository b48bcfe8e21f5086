# SPDX-License-Identifier: Apache-2.0
"""An operator removes or cuts the files of stopped nodes."""

import itertools
import os
import shutil
import socket
import tempfile
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any

from tests.integration.segments import batches
from tests.integration.tiered import (
    FAST, LAST_UPLOADED, LOCAL_START, LOG_END, LOG_START, consume, create, offset, produce, three_nodes,
)
from tests.support.harness import OTTLA, Broker, LocalCluster, ask, cli, run, wait_until

RECORDS = [f"{number:05d} {'x' * 2000}" for number in range(2200)]
PLAIN = ["segment.bytes=1048576", "retention.ms=-1"]
MISSING = "segment files are missing"


def segments(node: Broker, topic: str = "t") -> list[Path]:
    return sorted(Path(node.data, f"{topic}-0").glob("*.log"))


def remove(segment: Path) -> None:
    for file in segment.parent.glob(f"{segment.stem}.*"):
        file.unlink()


def remove_oldest(files: list[Path]) -> None:
    remove(files[0])
    remove(files[1])


def empty_folder(files: list[Path]) -> None:
    for file in files[0].parent.iterdir():
        file.unlink()


HABITS: dict[str, Callable[[list[Path]], None]] = {
    "oldest": remove_oldest,
    "middle": lambda files: files[2].unlink(),
    "newest": lambda files: remove(files[-1]),
    "cut": lambda files: os.truncate(files[1], 300_000),
    "emptied": empty_folder,
    "folder": lambda files: shutil.rmtree(files[0].parent),
}


def replace_by_copy(node: Broker, pattern: str = "*") -> None:
    run("bash", "-c", f"mv {node.data} {node.data}.old; mkdir {node.data}; cp -r {node.data}.old/{pattern} {node.data}")


def fill(target: Broker | LocalCluster, topic: str, settings: list[str] = PLAIN) -> None:
    create(target, topic, settings)
    for first in range(0, len(RECORDS), 100):
        produce(target, topic, RECORDS[first : first + 100])


def stored_records(node: Broker, topic: str) -> int:
    return sum(count for *_, count in batches(str(Path(node.data, f"{topic}-0"))))


class OneNode(unittest.TestCase):
    def test_it_warns_and_serves_what_is_left(self) -> None:
        with Broker() as node:
            for topic in HABITS:
                fill(node, topic)
            node.stop()
            bases = {topic: [int(file.stem) for file in segments(node, topic)] for topic in HABITS}
            for topic, habit in HABITS.items():
                habit(segments(node, topic))
            node.start()
            left = {topic: consume(node, topic) for topic in HABITS}
            for topic in HABITS:
                node.wait_for_log(f"{topic}-0: {MISSING}")
                self.assertEqual(offset(node, topic, LOG_END), len(RECORDS))
            self.assertEqual(offset(node, "oldest", LOG_START), bases["oldest"][2])
            self.assertEqual(left["oldest"], RECORDS[bases["oldest"][2] :])
            self.assertEqual(left["middle"], RECORDS[: bases["middle"][2]] + RECORDS[bases["middle"][3] :])
            self.assertEqual(left["newest"], RECORDS[: bases["newest"][-1]])
            kept = len(left["cut"]) - (len(RECORDS) - bases["cut"][2])
            self.assertEqual(left["cut"], RECORDS[:kept] + RECORDS[bases["cut"][2] :])
            self.assertGreaterEqual(kept, bases["cut"][1])
            self.assertEqual(left["emptied"] + left["folder"], [])
            for topic in HABITS:
                produce(node, topic, ["more"])
            node.restart("kill")
            for topic in HABITS:
                self.assertEqual(consume(node, topic), [*left[topic], "more"])

    def test_a_removed_folder_is_remembered_until_a_start_has_recreated_it(self) -> None:
        def fail_to_listen(node: Broker) -> None:
            with socket.create_server(("127.0.0.1", node.port)):
                self.assertIn(b"Address already in use", run(*node.command(), check=False).stderr)

        def close_offline(node: Broker) -> None:
            run(OTTLA, "storage", "close", node.data)

        for stop, interrupt in itertools.product((Broker.stop, Broker.kill), (fail_to_listen, close_offline)):
            with self.subTest(f"{stop.__name__}, {interrupt.__name__}"), Broker() as node:
                produce(node, "t", ["one", "two"])
                node.restart("stop")
                stop(node)
                shutil.rmtree(Path(node.data, "t-0"))
                interrupt(node)
                interrupt(node)
                node.start()
                self.assertEqual(offset(node, "t", LOG_END), 2)

    def test_a_copy_is_compared_too(self) -> None:
        for pattern in ("*", "."):
            with self.subTest(pattern), Broker() as node:
                fill(node, "t")
                node.stop()
                replace_by_copy(node, pattern)
                first, end = (int(file.stem) for file in segments(node)[2:4])
                remove(segments(node)[2])
                node.start()
                self.assertEqual(consume(node, "t"), RECORDS[:first] + RECORDS[end:])
                node.wait_for_log(f"t-0: {MISSING}")

    def test_what_another_program_has_removed_is_not_missing(self) -> None:
        traces: dict[str, Callable[[Path], object]] = {
            "*": lambda data: (data / "log-start-offset-checkpoint").write_text("0\n1\nt 0 1\n"),
            ".": lambda data: (data / ".kafka_cleanshutdown").unlink(),
        }
        for pattern, leave_trace in traces.items():
            with self.subTest(pattern), Broker() as node:
                fill(node, "t")
                node.stop()
                leave_trace(Path(node.data))
                remove_oldest(segments(node))
                replace_by_copy(node, pattern)
                node.start()
                self.assertEqual(consume(node, "t"), RECORDS[int(segments(node)[0].stem) :])
                node.stop()
                self.assertNotIn(MISSING, "".join(node.lines))

    def test_after_a_kill(self) -> None:
        with Broker() as node:
            for topic in ("oldest", "newest", "folder"):
                fill(node, topic)
            node.restart("stop")
            for topic in ("oldest", "newest", "folder"):
                produce(node, topic, ["more"])
            node.kill()
            start, newest = (int(segments(node, "oldest")[2].stem), int(segments(node, "newest")[-1].stem))
            for topic in ("oldest", "newest", "folder"):
                HABITS[topic](segments(node, topic))
            node.start()
            self.assertEqual(consume(node, "oldest"), [*RECORDS[start:], "more"])
            self.assertEqual(consume(node, "newest")[:newest], RECORDS[:newest])
            for topic in ("oldest", "newest", "folder"):
                node.wait_for_log(f"{topic}-0: {MISSING}")
                self.assertEqual(offset(node, topic, LOG_END), len(RECORDS) + 1)

    def test_groups_work_without_the_files_of_their_offsets(self) -> None:
        with Broker("offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0") as node:
            create(node, "t", PLAIN)
            produce(node, "t", ["one"])
            self.assertEqual(consume(node, "t", "--group", "g"), ["one"])
            node.stop()
            remove(segments(node, "__consumer_offsets")[0])
            node.start()
            node.wait_for_log(f"__consumer_offsets-0: {MISSING}")
            self.assertEqual(consume(node, "t", "--group", "g"), ["one"])
            self.assertEqual(consume(node, "t", "--group", "g"), [])

    def test_a_tiered_log_moves_only_its_local_start(self) -> None:
        store = self.enterContext(tempfile.TemporaryDirectory())
        with Broker(*FAST, f"ottla.remote.storage={store}") as node:
            fill(node, "t", [*PLAIN, "remote.storage.enable=true"])
            start = int(segments(node)[2].stem)
            wait_until(lambda: offset(node, "t", LAST_UPLOADED) >= start)
            node.stop()
            remove_oldest(segments(node))
            node.start()
            self.assertEqual((offset(node, "t", LOG_START), offset(node, "t", LOCAL_START)), (0, start))
            self.assertEqual(consume(node, "t"), RECORDS)


class ThreeNodes(unittest.TestCase):
    def expect_repaired(self, cluster: LocalCluster, topics: list[str]) -> None:
        self.wait_for_full_isr(cluster, topics)
        for topic in topics:
            self.assertEqual(offset(cluster, topic, LOG_START), 0)
            self.assertEqual(consume(cluster, topic), RECORDS)
        for node in cluster.nodes:
            node.stop()
        for node in cluster.nodes:
            self.assertEqual([stored_records(node, topic) for topic in topics], [len(RECORDS)] * len(topics))

    def partition(self, cluster: LocalCluster, topic: str) -> Any:
        return ask(cluster, "topic", "describe", topic)[0]

    def wait_for_full_isr(self, cluster: LocalCluster, topics: list[str]) -> None:
        wait_until(lambda: all(len(self.partition(cluster, topic)["isr"].split(",")) == 3 for topic in topics))

    def test_a_replica_is_repaired_whether_or_not_it_is_the_preferred_leader(self) -> None:
        with LocalCluster() as cluster:
            for topic in HABITS:
                fill(cluster, topic)
            node = cluster.nodes[int(self.partition(cluster, "oldest")["replicas"].split(",")[0]) - 1]
            node.stop()
            for topic, habit in HABITS.items():
                habit(segments(node, topic))
            node.start()
            node.wait_for_log(MISSING)
            self.wait_for_full_isr(cluster, ["oldest"])
            cli(cluster, "topic", "elect-leaders", "oldest", check=False)
            self.expect_repaired(cluster, list(HABITS))

    def test_a_copy_that_lacks_segments_is_repaired(self) -> None:
        with LocalCluster() as cluster:
            fill(cluster, "t")
            node = cluster.nodes[int(self.partition(cluster, "t")["replicas"].split(",")[0]) - 1]
            node.stop()
            replace_by_copy(node)
            remove_oldest(segments(node))
            node.start()
            node.wait_for_log(MISSING)
            self.expect_repaired(cluster, ["t"])

    def test_compacted_and_internal_topics_are_repaired(self) -> None:
        with three_nodes("offsets.topic.num.partitions=1") as cluster:
            create(cluster, "t", ["cleanup.policy=compact", "segment.bytes=1048576"])
            produce(cluster, "t", [f"{record[:5]}:{record}" for record in RECORDS], "--key-separator", ":")
            self.assertEqual(consume(cluster, "t", "--group", "g"), RECORDS)
            topics = ["t", "__consumer_offsets"]
            node = cluster.nodes[0]
            node.stop()
            for topic in topics:
                remove(segments(node, topic)[0])
            node.start()
            for topic in topics:
                node.wait_for_log(f"{topic}-0 is online again")
            self.assertEqual(consume(cluster, "t", "--group", "g"), [])
            self.expect_repaired(cluster, ["t"])
            self.assertEqual(len({stored_records(one, topics[1]) for one in cluster.nodes}), 1)

    def test_uploaded_segments_may_be_removed_on_all_nodes(self) -> None:
        store = self.enterContext(tempfile.TemporaryDirectory())
        with three_nodes(f"ottla.remote.storage={store}") as cluster:
            fill(cluster, "t", [*PLAIN, "remote.storage.enable=true"])
            starts = [int(segments(node)[2].stem) for node in cluster.nodes]
            wait_until(lambda: offset(cluster, "t", LAST_UPLOADED) >= max(starts))
            for node in cluster.nodes:
                node.stop()
                remove_oldest(segments(node))
            cluster.__enter__()
            wait_until(lambda: offset(cluster, "t", LOCAL_START) >= min(starts))
            self.wait_for_full_isr(cluster, ["t"])
            self.assertEqual(offset(cluster, "t", LOG_START), 0)
            self.assertEqual(consume(cluster, "t"), RECORDS)

    def stop_all_and_remove_the_files_of_leaders(self, stop: Callable[[Broker], None], topics: list[str]) -> None:
        with LocalCluster() as cluster:
            for topic in topics:
                fill(cluster, topic)
            # The journals forget the records, so that no replay can bring them back.
            for node in cluster.nodes:
                node.restart("stop")
                self.wait_for_full_isr(cluster, topics)
            leaders = {topic: cluster.nodes[self.partition(cluster, topic)["leader"] - 1] for topic in topics}
            for node in cluster.nodes:
                stop(node)
            for topic, node in leaders.items():
                HABITS[topic](segments(node, topic))
            cluster.__enter__()
            for topic, node in leaders.items():
                # A replica without its folder needs no repair if it was stopped first, and had left the ISR.
                outcome = "had records but is missing" if topic == "folder" else "is online again"
                node.wait_for_log(f"{topic}-0 {outcome}")
            self.expect_repaired(cluster, topics)

    def test_all_were_stopped(self) -> None:
        self.stop_all_and_remove_the_files_of_leaders(Broker.stop, list(HABITS))

    def test_all_were_killed(self) -> None:
        # A short segment after a crash is taken for a torn copy of the directory.
        self.stop_all_and_remove_the_files_of_leaders(Broker.kill, [topic for topic in HABITS if topic != "cut"])


if __name__ == "__main__":
    unittest.main()
