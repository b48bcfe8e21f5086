# SPDX-License-Identifier: Apache-2.0
"""A restore gives a clear result although the store's objects are malformed, or expire while it reads them."""

import fcntl
import os
import random
import shutil
import struct
import subprocess
import termios
import unittest

from tests.integration.continuous_backup_test import KEYED, TOPICS
from tests.integration.mirrors import do
from tests.integration.restore_case import RestoreCase
from tests.integration.tiered import consume, create, produce, restore, wait_for_backup
from tests.integration.wire import crc32c
from tests.support.harness import OTTLA, Broker, wait_until

PIPE_BYTES = 4096
ROUNDS = int(os.environ.get("OTTLA_ROUNDS", "40"))


def with_checksum(fields):
    return fields + struct.pack(">I", crc32c(fields))


def unread_bytes(pipe):
    return struct.unpack("i", fcntl.ioctl(pipe, termios.FIONREAD, bytes(4)))[0]


class StoredObjects(RestoreCase):
    def setUp(self):
        super().setUp()
        node = self.broker()
        for topic, settings in TOPICS.items():
            create(node, topic, settings)
            produce(node, topic, ["a:1"], *KEYED)
        wait_for_backup(node, *TOPICS)
        self.earlier = self.newest_point(node)
        create(node, "xx-later", [])
        for topic in (*TOPICS, "xx-later"):
            produce(node, topic, ["b:2"], *KEYED)
        consume(node, "plain", "--group", "reader")
        wait_for_backup(node, *TOPICS, "xx-later", "__consumer_offsets")
        node.kill()
        self.point = max(self.store.glob(".ottla/points/*.point"))
        names = self.point.read_bytes()
        [self.metadata] = [path for path in self.store.glob(".ottla/packs/*.metadata") if path.name.encode() in names]
        self.drill = Broker(*self.settings)
        self.addCleanup(self.drill.__exit__, None)

    def test_a_topic_name_does_not_lead_out_of_the_log_directory(self):
        for path in self.store.glob(".ottla/packs/*.metadata"):
            path.write_bytes(with_checksum(path.read_bytes()[:-4].replace(b"xx-later", b"../later")))
        done = restore(self.drill, "--rehearse", "--accept-loss", check=False)
        self.assertEqual(os.listdir(self.drill.directory), ["data"])
        self.assertIn(b"the metadata has the invalid topic", done.stderr)

    def test_any_value_under_a_valid_checksum_gives_a_result_or_an_error(self):
        seed = int(os.environ.get("OTTLA_SEED", "1"))
        chance = random.Random(seed)
        values = [b"\0", b"\1", b"\2", b"\x7f", b"\xff", b"\xff" * 8, b"\x7f" + b"\xff" * 7, b"\x80" + bytes(7)]
        commands = [("--rehearse", "--accept-loss"), ("--rehearse", "--at", self.earlier, "--reattach"), ("--list",)]
        for _ in range(ROUNDS):
            path = chance.choice([self.point, self.point, self.metadata])
            intact = path.read_bytes()
            value, options = chance.choice(values), chance.choice(commands)
            position = chance.randrange(2, len(intact) - 4 - len(value))
            path.write_bytes(with_checksum(intact[:position] + value + intact[position + len(value) : -4]))
            done = restore(self.drill, *options, check=False)
            self.assertIn(done.returncode, (0, 1), (seed, path.suffix, position, value, options, done.stderr))
            path.write_bytes(intact)
            shutil.rmtree(self.drill.data, ignore_errors=True)


class Expiry(RestoreCase):
    def test_a_point_that_expires_during_its_download_is_not_taken_for_damage(self):
        node = self.broker()
        create(node, "left-out", ["ottla.backup.enable=false"])
        create(node, "orders", [])
        produce(node, "orders", ["<order>"])
        wait_for_backup(node, "orders")
        drill = Broker(*self.settings)
        self.addCleanup(drill.__exit__, None)

        # The pipe has room for the first line of progress. The warning of `left-out` then waits, before any download.
        reader, writer = os.pipe()
        errors = self.enterContext(os.fdopen(reader, "rb"))
        fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, PIPE_BYTES)
        filled = os.write(writer, b"\n" * (fcntl.fcntl(writer, fcntl.F_GETPIPE_SZ) - 60))
        command = [OTTLA, "restore", *drill.command()[2:], "--rehearse"]
        process = self.enterContext(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=writer))
        self.addCleanup(process.kill)
        os.close(writer)
        wait_until(lambda: unread_bytes(reader) > filled)

        stored = [*self.store.glob(".ottla/points/*.point"), *self.store.glob(".ottla/packs/*.shared")]
        do(node, "topic delete orders")
        do(node, "config alter brokers --set ottla.backup.retention.ms=0")
        wait_until(lambda: not any(path.exists() for path in stored))
        text = errors.read().decode()
        self.assertEqual(process.wait(), 1, text)
        self.assertRegex(text, "the restore point of .* has expired during the download. Take a later point")
        self.assertNotIn("--accept-loss", text)
        restore(drill, "--rehearse")


if __name__ == "__main__":
    unittest.main()
