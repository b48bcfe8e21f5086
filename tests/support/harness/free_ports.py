# SPDX-License-Identifier: Apache-2.0
"""TCP ports for the servers that tests and benchmarks start.

Nothing listens on a port before its server starts or while the server is down, so a probe does not show that it is
free. A port is therefore also reserved until the process exits: the byte at its number is locked in a file that all
processes of the user share.
"""
import contextlib
import fcntl
import os
import random
import socket

# Below the range that the system gives to connections, so that none takes the port of a server that is down.
PORTS = range(10_000, 30_000)
LOCK_FILE = f"/tmp/ottla-test-ports-{os.getuid()}.lock"


class PortAllocator:
    """One per process and lock file: a process does not conflict with its own locks."""

    def __init__(self, ports: range = PORTS, lock_file: str = LOCK_FILE) -> None:
        self.ports = ports
        self.locks = os.open(lock_file, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)
        self.reserved: dict[int, object] = {}

    def reserve(self, following: int = 0) -> int:
        """The first of `following` + 1 consecutive ports."""
        candidates = self.ports[:len(self.ports) - following]
        start = random.randrange(len(candidates))
        for first in [*candidates[start:], *candidates[:start]]:
            if all(self._try_reserve(port) for port in range(first, first + following + 1)):
                return first
        raise RuntimeError(f"no {following + 1} consecutive free ports from {self.ports[0]} to {self.ports[-1]}")

    def _try_reserve(self, port: int) -> bool:
        token = object()
        if self.reserved.setdefault(port, token) is not token:  # atomic, for callers in several threads
            return False
        with socket.socket() as probe, contextlib.suppress(OSError):
            fcntl.lockf(self.locks, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
            probe.bind(("127.0.0.1", port))
            return True
        return False


free_port = PortAllocator().reserve
