# SPDX-License-Identifier: Apache-2.0
"""The contestant `ottla+tmpfs`: Ottla with its data in memory, where a sync returns at once.

It is the counterpart of `disk`. That one shows what the disk allows without a broker, and this one what the broker
reaches without a disk. Nothing in it is durable, so only its rates are reported.
"""

import contextlib
import shutil
import tempfile
from collections.abc import Iterator

NAME = "ottla+tmpfs"
ROOT = "/dev/shm"
# Each log keeps little more than its active segment, and the active segments of a load hold half of this.
NEEDED_BYTES = 4 * 2**30


def is_available() -> bool:
    try:
        return shutil.disk_usage(ROOT).free >= NEEDED_BYTES
    except OSError:
        return False


@contextlib.contextmanager
def directory() -> Iterator[str]:
    with tempfile.TemporaryDirectory(prefix="versus-", dir=ROOT) as path:
        yield path


def overrides(logs: int) -> list[str]:
    """Broker settings with which that many busy logs stay within NEEDED_BYTES."""
    return [
        f"log.segment.bytes={NEEDED_BYTES // 2 // logs}",
        "log.retention.bytes=1",
        "log.retention.check.interval.ms=200",
    ]
