# SPDX-License-Identifier: Apache-2.0
"""The backup in the remote store can be restored at each step of a rolling upgrade, and of the way back."""

import concurrent.futures
import contextlib
import datetime
import pathlib
import tempfile
import unittest

from tests.integration import mirrors
from tests.integration.tiered import (
    CONTINUOUS, FAST, TIERED, consume, create, doctor, lose_disks, orphans, points, produce, restore, three_nodes,
    wait_for_backup, wait_until_remote,
)
from tests.suites.upgrade import old_release
from tests.support.harness import OTTLA, Broker, ask, cli, free_port, run, states, wait_until

OLD = old_release.program()
INHERITING = ["remote.storage.enable=true", "local.retention.ms=1"]


def use(node, program):
    node.command = lambda: [program, *type(node).command(node)[1:]]
    return node


class BackupCase(unittest.TestCase):
    def setUp(self):
        self.store = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.setting = f"ottla.remote.storage={self.store}"
        self.lines = []

    def write(self, target, partitions):
        if not self.lines:
            create(target, "t", INHERITING, partitions)
            create(target, "table", ["cleanup.policy=compact"], partitions)
        for partition in range(partitions):
            self.lines.append(f"{len(self.lines):03}")
            for topic in ("t", "table"):
                produce(target, topic, self.lines[-1:], "--key", self.lines[-1], "--partition", str(partition))
        wait_for_backup(target, "t", "table")

    def assert_has_all(self, node):
        self.assertEqual([sorted(consume(node, topic)) for topic in ("t", "table")], [self.lines] * 2)

    def rehearse(self):
        drill = Broker(*FAST, self.setting)
        restore(drill, "--rehearse")
        with drill:
            self.assert_has_all(drill)


@unittest.skipUnless(old_release.is_at_least("0.3.0"), "older releases have no backup")
class Backup(BackupCase):
    def test_each_step_has_a_backup_and_the_old_one_expires(self):
        cluster = three_nodes(self.setting)
        for node in cluster.nodes:
            use(node, OLD)
        self.write(self.enterContext(cluster), 3)
        for index, program in ((1, OTTLA), (1, OLD), (2, OTTLA), (0, OTTLA), (1, OTTLA)):
            use(cluster.nodes[index], program).restart("stop")
            wait_until(lambda: set(states(cluster).values()) == {"good"})
            cli(cluster, "topic", "elect-leaders")
            self.write(cluster, 3)
            self.rehearse()
        cli(cluster, "config", "alter", "brokers", "--set", "ottla.backup.retention.ms=0")
        wait_until(lambda: not any((self.store / ".ottla" / name).exists() for name in ("metadata", "partitions")))
        cli(cluster, "config", "alter", "brokers", "--set", "ottla.backup.retention.ms=60000")
        self.rehearse()

    def test_going_back_does_not_change_the_listed_offsets_of_earlier_points(self):
        def listed():
            return {row["time"]: row["offsets"] for row in points(node)}

        node = self.enterContext(use(Broker(*FAST, self.setting), OLD))
        self.write(node, 1)
        use(node, OTTLA).restart("stop")
        self.write(node, 1)
        time, offsets = max(listed().items())
        use(node, OLD).restart("stop")
        self.write(node, 1)
        after = listed()
        self.assertEqual((after[time], after[max(after)]), (offsets, offsets + 2))

    @unittest.skipUnless(old_release.is_at_least("0.5.0"), "it needs a restore that calls through the store")
    def test_each_restore_finds_a_running_owner_of_the_other_version(self):
        for owner, restorer in ((OTTLA, OLD), (OLD, OTTLA)):
            store = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
            settings = (*FAST, f"ottla.remote.storage={store}")
            # Nothing listens at the address that it advertises.
            live = Broker(*settings, f"advertised.listeners=PLAINTEXT://127.0.0.1:{free_port()}")
            self.enterContext(use(live, owner))
            # An idle cluster writes a point every five seconds.
            wait_until(lambda store=store: len(list(store.glob(".ottla/points/*.point"))) > 2)
            words = Broker(*settings, directory=self.enterContext(tempfile.TemporaryDirectory())).command()
            done = run(restorer, "restore", *words[words.index("start") + 1 :], check=False)
            self.assertIn(b"has responded through the store", done.stderr)


@unittest.skipUnless(old_release.RELEASE == "0.4.0", "it follows the steps for going back to 0.4.0")
class BackupOfEveryTopic(BackupCase):
    def roll(self, cluster, program, after_restart=lambda: None):
        for node in cluster.nodes:
            use(node, program).restart("stop")
            wait_until(lambda: set(states(cluster).values()) == {"good"})
            self.write(cluster, 1)
            after_restart()

    def rehearsed(self, *topics):
        drill = Broker(*CONTINUOUS, self.setting)
        restore(drill, "--rehearse")
        with drill:
            self.assert_has_all(drill)
            return [consume(drill, topic) for topic in topics]

    def point_formats(self):
        formats = set()
        for path in self.store.glob(".ottla/points/*.point"):
            with contextlib.suppress(FileNotFoundError):
                formats.add(int.from_bytes(path.read_bytes()[:2]))
        return formats

    def prepare_going_back(self, cluster):
        cli(cluster, "config", "alter", "brokers", "--set=ottla.backup.continuous=off")
        cli(cluster, "config", "alter", "brokers", "--set=ottla.backup.retention.ms=0")
        wait_until(lambda: self.point_formats() == {1})
        cli(cluster, "config", "alter", "brokers", "--unset=ottla.backup.retention.ms")

    def test_plain_topics_need_one_setting_and_the_way_back_one_step(self):
        cluster = three_nodes(self.setting, base=CONTINUOUS)
        for node in cluster.nodes:
            use(node, OLD)
        self.write(self.enterContext(cluster), 1)
        for topic, settings in (("plain", []), ("open", ["remote.storage.enable=true"])):
            create(cluster, topic, settings)
            produce(cluster, topic, ["old"])
        self.roll(cluster, OTTLA)
        wait_for_backup(cluster, "open")
        self.assertEqual(self.rehearsed("plain", "open"), [[], ["old"]])
        self.assertIn("because of ottla.backup.continuous=tiered, it leaves out 1 topic(s): plain", doctor(cluster))
        cli(cluster, "config", "alter", "brokers", "--set", "ottla.backup.continuous=all")
        wait_for_backup(cluster, "plain")
        self.assertEqual(self.rehearsed("plain", "open"), [["old"], ["old"]])
        self.assertIn(2, self.point_formats())

        self.prepare_going_back(cluster)
        self.roll(cluster, OLD)
        lose_disks(*cluster.nodes)
        for node in cluster.nodes:
            run(OLD, "restore", *node.command()[2:], "--force")
        cluster.__enter__()
        self.assert_has_all(cluster)

    def test_the_old_version_undeletes_a_topic_only_without_the_backup_setting(self):
        def wait_for_trash(count):
            wait_until(lambda: [row["complete"] for row in ask(node, "topic", "trash")] == [True] * count)

        node = self.enterContext(use(Broker(*FAST, self.setting), OLD))
        use(node, OTTLA).restart("stop")
        for topic in ("prepared", "forgotten"):
            create(node, topic, ["ottla.backup.enable=false"])
            produce(node, topic, [topic])
            cli(node, "topic", "delete", topic)
        wait_for_trash(2)
        cli(node, "topic", "undelete", "prepared")
        cli(node, "config", "alter", "topic", "prepared", "--unset=ottla.backup.enable")

        use(node, OLD).restart("stop")
        cli(node, "topic", "delete", "prepared")
        wait_for_trash(2)
        cli(node, "topic", "undelete", "prepared")
        self.assertEqual(consume(node, "prepared"), ["prepared"])
        self.assertIn("ottla.backup.enable", mirrors.failure(node, "topic undelete forgotten"))

        use(node, OTTLA).restart("stop")
        wait_for_trash(1)
        cli(node, "topic", "undelete", "forgotten")
        self.assertEqual(consume(node, "forgotten"), ["forgotten"])

    def test_a_mirror_and_the_trash_stay_in_use_there_and_back(self):
        """0.4.0 creates the mirror and fills the trash. Each restart then finds a plain and a tiered topic there."""
        trashed, values = {"plain": [], "tiered": TIERED}, []

        def write_and_delete():
            values.append(f"value-{len(values)}")
            produce(source, "mirrored", values[-1:])
            consume(source, "mirrored", "--group", "reader")
            for topic in trashed:
                produce(cluster, topic, values[-1:])
            wait_until_remote(cluster, "tiered")
            for topic in trashed:
                cli(cluster, "topic", "delete", topic)

        def is_mirrored():
            offsets = [row["offset"] for row in ask(cluster, "group", "describe", "reader")]
            return consume(cluster, "mirrored") == values and offsets == [len(values)]

        def check():
            wait_until(lambda: [row["complete"] for row in ask(cluster, "topic", "trash")] == [True] * len(trashed))
            for topic in trashed:
                cli(cluster, "topic", "undelete", topic)
                self.assertEqual(consume(cluster, topic), values)
            self.assertIn("ottla.deletion.protection", mirrors.failure(cluster, "topic delete table"))
            wait_until(lambda: mirrors.group_states(cluster) == {"reader": "mirrored"} and is_mirrored())

        def use_both():
            check()
            cli(cluster, "topic", "elect-leaders", check=False)
            write_and_delete()

        source, cluster = self.enterContext(Broker(*CONTINUOUS)), three_nodes(self.setting, base=CONTINUOUS)
        for node in cluster.nodes:
            use(node, OLD)
        self.write(self.enterContext(cluster), 1)
        cli(cluster, "topic", "alter", "table", "--config=ottla.deletion.protection=true")
        for topic, settings in trashed.items():
            create(cluster, topic, settings)
        create(source, "mirrored", [])
        old_options = ["--bootstrap-server", cluster.address]
        run(OLD, "mirror", "create", "m", "--source", source.address, "--set", "sync.interval.ms=200", *old_options)
        write_and_delete()
        self.roll(cluster, OTTLA, use_both)

        cli(cluster, "config", "alter", "brokers", "--set=ottla.backup.continuous=all")
        check()
        wait_for_backup(cluster, "mirrored", *trashed)
        self.assertEqual(self.rehearsed("mirrored", *trashed), [values] * 3)
        create(cluster, "scratch", ["ottla.backup.enable=false"])  # 0.4.0 does not know that setting.
        write_and_delete()
        self.prepare_going_back(cluster)
        self.roll(cluster, OLD, use_both)

        check()
        run(OLD, "mirror", "promote", "m", "--all-topics", "--execute", *old_options)
        produce(cluster, "mirrored", ["own"])
        self.assertEqual(consume(cluster, "mirrored"), [*values, "own"])
        produce(cluster, "scratch", ["own"])
        self.assertEqual(consume(cluster, "scratch"), ["own"])
        wait_for_backup(cluster, "tiered")
        self.assertEqual(self.rehearsed("tiered"), [values])


@unittest.skipUnless(old_release.RELEASE == "0.3.0", "only the backup of 0.3.0 has heads instead of restore points")
class BackupWithHeads(BackupCase):
    def test_a_restore_warns_of_an_old_backup_that_is_later_than_the_requested_time(self):
        node = self.enterContext(use(Broker(*FAST, self.setting), OLD))
        self.write(node, 1)
        options = ["--dry-run", "--at", datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds")]
        self.assertNotIn(b"later time", restore(node, *options).stderr)
        self.write(node, 1)
        self.assertIn(b"2 partition(s), first t-0, come back as of a later time", restore(node, *options).stderr)

    def test_a_dry_run_follows_the_heads_that_a_running_old_broker_replaces(self):
        node = self.enterContext(use(Broker(*FAST, self.setting), OLD))
        create(node, "t", INHERITING, 10)
        create(node, "table", ["cleanup.policy=compact"], 30)

        def write():
            for topic in ("t", "table"):
                produce(node, topic, [f"{key}:value" for key in range(200)], "--key-separator", ":")

        write()
        wait_for_backup(node, "t", "table")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            runs = [pool.submit(restore, node, "--dry-run", check=False) for _ in range(100)]
            while not runs[-1].done():
                write()
        self.assertEqual([run.result().stderr for run in runs if run.result().returncode != 0], [])

    def test_an_old_backup_without_a_head_or_a_retention_loses_nothing(self):
        node = self.enterContext(use(Broker(*FAST, self.setting, "log.retention.ms=-1"), OLD))
        self.write(node, 1)
        lose_disks(node)
        [folder] = self.store.glob("t-*")
        for head in self.store.glob(f".ottla/partitions/{folder.name[2:]}/0/*.head"):
            head.unlink()
        before = [path for path in self.store.rglob("*") if path.is_file()]
        use(node, OTTLA).overrides += ["log.retention.ms=1", "ottla.backup.retention.ms=0"]
        self.assertIn(b"retention is paused", restore(node).stderr)
        node.start()
        self.write(node, 1)
        node.restart("kill")
        self.write(node, 1)
        orphans(node, "--older-than", "now", "--unknown-topics")
        self.assert_has_all(node)
        self.assertTrue(all(path.exists() for path in before))
        self.assertIn("is paused", doctor(node))
        cli(node, "config", "alter", "brokers", "--set", "ottla.remote.retention.paused=false")
        wait_until(lambda: not folder.exists())
