# SPDX-License-Identifier: Apache-2.0
"""What was removed from a log leaves every file of a running node within five minutes.

The nodes run side by side, because each waits for about a minute. tests/unit/storage/journal/journal_eraser_test.cc
has the shared commits, and the crashes.
"""

import contextlib
import pathlib
import threading
import time
import unittest
from collections.abc import Iterator

from tests.integration.wire import Wire, batch, record, seal
from tests.support.harness import OTTLA, Broker, cli, run, wait_until

LIMIT_SECONDS = 300
SETTINGS = ["ottla.shards=2", "log.retention.check.interval.ms=500", "log.cleaner.backoff.ms=200"]
COMPACTED = {
    "cleanup.policy": "compact",
    "segment.ms": "100",
    "delete.retention.ms": "100",
    "min.cleanable.dirty.ratio": "0",
}
RELAXED = {"flush.messages": str(2**63 - 1)}
TOPICS = {"compacted": COMPACTED, "retained": {}, "trimmed": {"segment.bytes": str(2**20)}, "purged": {}}


def files_with(broker: Broker, text: bytes) -> list[str]:
    found = []
    for path in pathlib.Path(broker.data).rglob("*"):
        with contextlib.suppress(FileNotFoundError, IsADirectoryError):
            if text in path.read_bytes():
                found.append(str(path.relative_to(broker.data)))
    return found


def put(wire: Wire, topic: str, key: bytes, value: bytes | None) -> None:
    error, _ = wire.produce(topic, seal(1, record(0, value, key), int(time.time() * 1000)))
    assert error == 0, f"{topic}: produce failed with error {error}"


@contextlib.contextmanager
def other_load(broker: Broker, pause: float, size: int) -> Iterator[None]:
    """Both shards get records."""
    done = threading.Event()
    records = batch([b"x" * size], int(time.time() * 1000))

    def write() -> None:
        with contextlib.closing(Wire(broker.port)) as wire:
            while not done.wait(pause):
                for partition in range(2):
                    wire.produce("other", records, partition=partition)

    writer = threading.Thread(target=write)
    writer.start()
    try:
        yield
    finally:
        done.set()
        writer.join()


def write_and_remove(broker: Broker, configs: dict[str, str]) -> None:
    with contextlib.closing(Wire(broker.port)) as wire:
        for topic, own in TOPICS.items():
            wire.create_topic(topic, 1, own | configs)
            for _ in range(50):
                put(wire, topic, b"secret key", b"secret value")
        copies = " ".join(files_with(broker, b"secret value"))
        assert "journal-" in copies and ("pending-" in copies) == bool(configs), copies
        # This batch does not fit the first segment, which is closed then.
        put(wire, "trimmed", b"another key", bytes(2**20 - 1000))
        assert wire.delete_records("trimmed", 0, 50) == (0, 50)
        cli(broker, "topic", "alter", "retained", "--config", "retention.ms=1")
        cli(broker, "topic", "delete", "purged")
        cli(broker, "topic", "purge", "purged")
        put(wire, "compacted", b"secret key", None)

        def has_compacted() -> bool:
            put(wire, "compacted", b"another key", b"stays")
            # The records may not have reached their segment yet, so the files alone prove nothing.
            is_readable = b"secret" in wire.fetch("compacted", 0, 0)[2]
            return not is_readable and not any(name.startswith("compacted-") for name in files_with(broker, b"secret"))

        wait_until(has_compacted, 60, pause=2)
        assert has_compacted()


class Erase(unittest.TestCase):
    def test_removed_records_leave_the_directory_of_a_quiet_and_of_a_busy_node(self) -> None:
        with contextlib.ExitStack() as stack:
            brokers = []
            for pause, size, configs in ((3600, 0, RELAXED), (1, 10, {}), (0.05, 10_000, RELAXED)):
                broker = stack.enter_context(Broker(*SETTINGS))
                with contextlib.closing(Wire(broker.port)) as wire:
                    wire.create_topic("other", 2, configs)
                stack.enter_context(other_load(broker, pause, size))
                write_and_remove(broker, configs)
                brokers.append(broker)
            wait_until(lambda: not any(files_with(broker, b"secret") for broker in brokers), LIMIT_SECONDS - 60,
                       what=lambda: [files_with(broker, b"secret") for broker in brokers], pause=2)
            self.assertEqual([files_with(broker, b"secret") for broker in brokers], [[], [], []])

            quiet = brokers[0]
            quiet.kill()
            for journal in pathlib.Path(quiet.data).rglob("*journal-[0-9]*"):
                run(OTTLA, "inspect", "journal", str(journal))
            quiet.start()
            self.assertIn(b"stays", cli(quiet, "consume", "compacted", "--to-end").stdout)
            self.assertEqual(files_with(quiet, b"secret"), [])


if __name__ == "__main__":
    unittest.main()
