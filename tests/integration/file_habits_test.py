# SPDX-License-Identifier: Apache-2.0
"""What operators do to a log directory with `*`, tar and cp: reset it, copy it, archive it and restore it."""

import contextlib
import itertools
import pathlib
import re
import subprocess
import tempfile
import threading
import unittest

from tests.integration import load
from tests.integration.wire import Wire, batch
from tests.support.harness import OTTLA, Broker, run

HOW = ("stop", "kill")
# Each fills the empty directory $TO from $FROM.
COPIES = (
    "cp -r $FROM/* $TO",
    "cp -a $FROM/. $TO",
    "tar -C $FROM -cf - . | tar -C $TO -xf -",
    "cd $FROM && tar -cf - * | tar -C $TO -xmf -",
    "cd $FROM && find . -type f -exec cp --parents -t $TO {} +",
    "cd $FROM && find . -type f ! -name '.*' -exec cp --parents -t $TO {} +",
    "mv $FROM/* $TO",
)
LARGE = load.Maker(0, 64, b"x" * 1000)


def shell(line, **paths):
    script = "".join(f"{name}={path}; " for name, path in paths.items()) + line
    run("bash", "-c", script)


def write(broker, values, topic="t"):
    with contextlib.closing(Wire(broker.port)) as wire:
        for value in values:
            assert wire.produce(topic, batch([b"value-%d;" % value]))[0] == 0


def stored(broker, topic="t"):
    with contextlib.closing(Wire(broker.port)) as wire:
        data = b"".join(one for _, _, one in load.read(wire, topic, 0))
    return [int(value) for value in re.findall(rb"value-(\d+);", data)]


def topics(broker):
    return run(OTTLA, "topic", "list", "--bootstrap-server", broker.address).stdout.decode()


def refusal(broker):
    """None if the broker has started, and else its log."""
    broker.lines.clear()
    ready, ended = broker.spawn()
    assert ready.wait(60)
    if not ended.is_set():
        return None
    broker.kill()
    return "".join(broker.lines)


class Habits(unittest.TestCase):
    def node(self, *overrides):
        broker = Broker("ottla.shards=2", *overrides, directory=self.enterContext(tempfile.TemporaryDirectory()))
        pathlib.Path(broker.data).mkdir()
        self.addCleanup(lambda: broker.process and broker.kill())
        return broker

    def used_node(self, how, *overrides, topic="old-topic"):
        """The last of its 30 records are written just before it ends."""
        broker = self.node(*overrides)
        broker.start()
        with contextlib.closing(Wire(broker.port)) as wire:
            wire.create_topic("t", 1, {"retention.ms": "-1"})
            wire.create_topic(topic, 1)
        write(broker, range(20))
        broker.restart("stop")
        write(broker, range(20, 30))
        getattr(broker, how)()
        return broker

    def expect_served(self, broker, count):
        broker.lines.clear()
        broker.start()
        self.assertEqual(stored(broker), list(range(count)))
        write(broker, [count])
        broker.restart("kill")
        self.assertEqual(stored(broker), list(range(count + 1)))
        broker.stop()
        self.assertNotRegex("".join(broker.lines), "corrupt|ERROR")

    def test_rm_resets_a_node(self):
        for how in HOW:
            with self.subTest(how):
                broker = self.used_node(how)
                shell("rm -rf $DIR/*", DIR=broker.data)
                broker.start()
                self.assertNotIn("old-topic", topics(broker))

    def test_kafka_storage_formats_a_directory_after_rm(self):
        for how in HOW:
            with self.subTest(how):
                broker = self.used_node(how)
                shell("rm -rf $DIR/*", DIR=broker.data)
                config = pathlib.Path(broker.directory, "server.properties")
                config.write_text(f"log.dirs={broker.data}\n")
                tool = pathlib.Path(broker.directory, "kafka-storage")
                tool.symlink_to(OTTLA)
                run(str(tool), "format", "--standalone", "-t", "MkU3OEVBNTcwNTJENDM2Qg", "-c", str(config))
                broker.start()
                self.assertNotIn("old-topic", topics(broker))

    def test_the_hidden_journals_of_an_older_release_are_set_aside_after_rm(self):
        broker = self.used_node("kill")
        shell("cd $DIR/ottla-journal; for f in *; do mv $f ../.ottla-$f; done; mkdir ../.ottla", DIR=broker.data)
        shell("rm -rf $DIR/*", DIR=broker.data)
        broker.start()
        broker.wait_for_log("ottla-set-aside-")
        self.assertNotIn("old-topic", topics(broker))
        aside = pathlib.Path(broker.data).glob("ottla-set-aside-*")
        self.assertTrue(any(b"value-29;" in path.read_bytes() for path in aside))

    def test_an_interrupted_restore_is_still_refused_after_rm(self):
        broker = self.used_node("stop")
        shell("mv $DIR/meta.properties $DIR/.ottla-restoring; rm -rf $DIR/*", DIR=broker.data)
        self.assertIn("`ottla restore` was interrupted", refusal(broker))

    def test_the_removal_of_all_our_visible_files_after_a_crash_is_reported(self):
        broker = self.used_node("kill")
        shell("rm -rf $DIR/ottla*", DIR=broker.data)
        broker.start()
        broker.wait_for_log("Acknowledged records may be missing")

    def test_every_kind_of_copy_has_every_record(self):
        for how in HOW:
            source = self.used_node(how)
            for line in COPIES:
                with self.subTest(how, line=line):
                    copy = self.node()
                    shell(line, FROM=source.data, TO=copy.data)
                    self.expect_served(copy, 30)

    def test_an_earlier_copy_is_restored_over_the_hidden_files_of_a_later_run(self):
        for copied, later in itertools.product(HOW, HOW):
            with self.subTest(copied=copied, later=later):
                broker, saved = self.used_node(copied), self.node()
                shell("cp -a $DIR/* $SAVED", DIR=broker.data, SAVED=saved.data)
                broker.start()
                write(broker, range(100, 110))
                getattr(broker, later)()
                shell("rm -rf $DIR/*; cp -a $SAVED/* $DIR", DIR=broker.data, SAVED=saved.data)
                self.expect_served(broker, 30)

    def test_a_copy_of_another_cluster_is_restored_over_leftover_hidden_files(self):
        for copied, later in itertools.product(HOW, HOW):
            with self.subTest(copied=copied, later=later):
                source, target = self.used_node(copied, topic="copied-topic"), self.used_node(later)
                shell("rm -rf $TO/*; cp -r $FROM/* $TO", FROM=source.data, TO=target.data)
                self.expect_served(target, 30)
                target.start()
                self.assertIn("copied-topic", topics(target))

    def test_a_copy_that_is_unpacked_over_a_used_directory_has_its_records_or_is_refused(self):
        for copied, later in itertools.product(HOW, HOW):
            with self.subTest(copied=copied, later=later):
                broker, saved = self.used_node(copied), self.node()
                shell("cp -r $DIR/* $SAVED", DIR=broker.data, SAVED=saved.data)
                broker.start()
                write(broker, range(30, 40))
                getattr(broker, later)()
                shell("cp -r $SAVED/* $DIR", DIR=broker.data, SAVED=saved.data)
                self.start_or_accept_loss(broker)
                self.assertEqual(stored(broker)[:30], list(range(30)))

    def test_a_wiped_directory_beside_others_counts_as_a_lost_disk(self):
        for how in HOW:
            with self.subTest(how):
                root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
                broker = self.used_node(how, f"log.dirs={root}/a,{root}/b", f"metadata.log.dir={root}/m")
                shell("mkdir $ROOT/saved; mv $ROOT/m/* $ROOT/saved", ROOT=root)
                self.assertIn("should contain the metadata log but is empty", refusal(broker))
                shell("mv $ROOT/saved/* $ROOT/m", ROOT=root)
                wiped = "b" if (root / "a/t-0").exists() else "a"
                shell("rm -rf $DIR/*", DIR=root / wiped)
                broker.overrides.append(re.search(r"ottla\.lost\.directories=[-\w]+", refusal(broker))[0])
                broker.start()
                self.assertEqual(stored(broker), list(range(30)))

    def start_or_accept_loss(self, broker):
        """Follows the advice of a refused start. Returns whether there was one."""
        said = refusal(broker)
        if said is None:
            return False
        advice = re.search(r"`ottla (storage close \S+ --accept-loss)`", said)
        self.assertIsNotNone(advice, said)
        self.assertIsNotNone(refusal(broker), "a second start does not accept the loss")
        self.assertNotEqual(run(OTTLA, "storage", "close", broker.data, check=False).returncode, 0)
        run(OTTLA, *advice[1].split())
        self.assertIn('"brokerEpoch":-1', pathlib.Path(broker.data, ".kafka_cleanshutdown").read_text())
        self.assertFalse(pathlib.Path(broker.data, ".ottla-incarnation").exists())
        broker.start()
        return True

    def test_an_archive_of_a_running_node_is_whole_or_refused(self):
        source = self.used_node("stop")
        source.start()
        acknowledged, is_done = [30], threading.Event()

        def produce():
            with contextlib.closing(Wire(source.port)) as wire:
                while not is_done.is_set():
                    wire.produce("old-topic", LARGE.batch(b"large"))
                    assert wire.produce("t", batch([b"value-%d;" % acknowledged[0]]))[0] == 0
                    acknowledged[0] += 1
                    is_done.wait(0.005)

        producer = threading.Thread(target=produce)
        producer.start()
        copies = []
        try:
            # The order of a directory's entries differs between file systems.
            for first in ("", "t-0", "ottla-journal", "t-0 old-topic-0") * 2:
                copy, before = self.node(), acknowledged[0]
                names = sorted(path.name for path in pathlib.Path(source.data).glob("[!.]*"))
                names = first.split() + [name for name in names if name not in first.split()]
                # tar exits with 1 or 2 if a file changes or goes while it is read.
                archive = f"{copy.directory}/archive.tar"
                subprocess.run(["tar", "-C", source.data, "-cf", archive, *names], capture_output=True, check=False)
                copies.append((copy, before))
        finally:
            is_done.set()
            producer.join()
        for copy, before in copies:
            shell("tar -C $DIR -xf $DIR/../archive.tar", DIR=copy.data)
            was_refused = self.start_or_accept_loss(copy)
            values = stored(copy)
            self.assertEqual(values, list(range(len(values))))
            self.assertGreaterEqual(len(values), 30 if was_refused else before)
            stored(copy, "old-topic")
            copy.kill()


if __name__ == "__main__":
    unittest.main()
