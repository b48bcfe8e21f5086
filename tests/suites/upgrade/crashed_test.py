# SPDX-License-Identifier: Apache-2.0
"""What one version leaves behind after `kill -9`, opened by the other."""

import contextlib
import hashlib
import os
import pathlib
import unittest

import load
import old_release
from harness import OTTLA, Broker, run
from wire import Wire

OLD = os.environ["OTTLA_OLD"]
MAKERS = (load.Maker(0, 64, b"x" * 1000), load.Maker(0, 1, b"small"))


def setUpModule():
    run("ip", "link", "set", "lo", "up")  # The suite has its own network namespace.


class EitherVersion(Broker):
    program = OTTLA

    def command(self):
        return [self.program if word == OTTLA else word for word in super().command()]


def write_and_kill(broker):
    """Large and small batches by turns. Returns their digests."""
    sent = [MAKERS[number % 2].batch(str(number).encode()) for number in range(200)]
    with contextlib.closing(Wire(broker.port)) as wire:
        wire.create_topic("t", 1)
        errors = {wire.produce("t", one)[0] for one in sent}
    assert errors == {0}, errors
    broker.kill()
    return list(map(load.digest, sent))


def stored(broker):
    with contextlib.closing(Wire(broker.port)) as wire:
        return [load.digest(one) for _, _, one in load.read(wire, "t", 0)]


def files(directory):
    paths = (path for path in pathlib.Path(directory).rglob("*") if path.is_file())
    return {path: hashlib.sha256(path.read_bytes()).hexdigest() for path in paths}


class AfterACrash(unittest.TestCase):
    def test_this_version_replays_the_old_journal(self):
        broker = EitherVersion()
        broker.program = OLD
        with broker:
            sent = write_and_kill(broker)
            broker.program = OTTLA
            broker.start()
            self.assertEqual(stored(broker), sent)

    @unittest.skipIf(old_release.RELEASE == "0.1.0", "it knows only journal format 1")
    def test_the_old_version_replays_a_journal_without_new_features(self):
        with EitherVersion() as broker:
            sent = write_and_kill(broker)
            broker.program = OLD
            broker.start()
            self.assertEqual(stored(broker), sent)

    @unittest.skipIf(old_release.RELEASE == "0.3.0", "it reads every journal format that this version writes")
    def test_the_old_version_refuses_the_new_journal_and_changes_nothing(self):
        broker = EitherVersion()
        if old_release.RELEASE != "0.1.0":
            broker.overrides.append("ottla.durability=relaxed")  # It takes journal format 3.
        with broker:
            sent = write_and_kill(broker)
            before = files(broker.data)
            broker.program = OLD
            refused = run(*broker.command(), check=False)
            self.assertNotEqual(refused.returncode, 0)
            self.assertIn(b"journal", refused.stdout + refused.stderr)
            self.assertEqual(files(broker.data), before)

            broker.program = OTTLA
            broker.start()
            broker.stop()
            broker.program = OLD
            broker.start()
            self.assertEqual(stored(broker), sent)
