# SPDX-License-Identifier: Apache-2.0
"""No port is given out twice, in one process or to two, although nothing listens on it."""
import os
import socket
import subprocess
import sys
import tempfile
import unittest

from tests.support.harness.free_ports import PortAllocator, free_port

COUNT = 10
RESERVE_ALL = """
import contextlib, sys
from tests.support.harness.free_ports import PortAllocator
allocator = PortAllocator(range(int(sys.argv[1]), int(sys.argv[2])), sys.argv[3])
with contextlib.suppress(RuntimeError):
    while True:
        print(allocator.reserve())
"""


class FreePorts(unittest.TestCase):
    def setUp(self):
        first = free_port(following=COUNT - 1)
        self.ports = range(first, first + COUNT)
        self.lock_file = os.path.join(self.enterContext(tempfile.TemporaryDirectory()), "lock")
        self.allocator = PortAllocator(self.ports, self.lock_file)

    def reserve_all_in_another_process(self):
        command = [sys.executable, "-B", "-c", RESERVE_ALL, str(self.ports.start), str(self.ports.stop), self.lock_file]
        output = subprocess.check_output(command)
        return sorted(map(int, output.split()))

    def test_a_process_gets_each_port_once(self):
        self.assertEqual(sorted(self.allocator.reserve() for _ in self.ports), list(self.ports))
        with self.assertRaisesRegex(RuntimeError, "no 1 consecutive free ports"):
            self.allocator.reserve()

    def test_another_process_gets_neither_a_reserved_port_nor_those_that_follow_it(self):
        first = self.allocator.reserve(following=2)
        self.assertEqual(self.reserve_all_in_another_process(),
                         [port for port in self.ports if not first <= port <= first + 2])

    def test_ports_are_free_again_when_their_process_has_exited(self):
        self.assertEqual(self.reserve_all_in_another_process(), list(self.ports))
        self.assertEqual(self.allocator.reserve(following=COUNT - 1), self.ports.start)

    def test_a_port_that_a_server_uses_is_skipped(self):
        with socket.create_server(("127.0.0.1", self.ports[3])):
            self.assertEqual(self.reserve_all_in_another_process(), [*self.ports[:3], *self.ports[4:]])


if __name__ == "__main__":
    unittest.main()
