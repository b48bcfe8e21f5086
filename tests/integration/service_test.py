# SPDX-License-Identifier: Apache-2.0
"""What a service manager and an operator see of a node: notifications, the version, and new cluster ids.

covers app/daemon/service_manager base/version
"""

import contextlib
import json
import os
import pathlib
import re
import socket
import tempfile
import unittest
import urllib.request
from unittest import mock

from tests.support.harness import OTTLA, Broker, LocalCluster, cli, free_port, run, wait_until

ROOT = pathlib.Path(__file__).resolve().parents[2]


@contextlib.contextmanager
def service_manager(name):
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(re.sub("^@", "\0", name))
        manager.settimeout(60)
        yield manager


def spawn(broker, notify_socket):
    with mock.patch.dict(os.environ, NOTIFY_SOCKET=notify_socket):
        return broker.spawn()


def first_word(manager):
    return manager.recv(4096).decode().split()[0]


class Notifications(unittest.TestCase):
    def test_ready_comes_when_clients_are_served_and_stopping_at_sigterm(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        for name in (f"{folder}/notify", f"@{folder}"):
            with self.subTest(name), service_manager(name) as manager, contextlib.ExitStack() as stack:
                broker = stack.push(Broker())
                spawn(broker, name)
                self.assertRegex(first_word(manager), "^STATUS=")
                self.assertEqual(first_word(manager), "READY=1")
                socket.create_connection(("127.0.0.1", broker.port)).close()
                cli(broker, "topic", "create", "t")
                broker.stop()
                self.assertEqual(first_word(manager), "STOPPING=1")
                self.assertTrue(broker.lines[-1].endswith(" I shutdown complete\n"), broker.lines)

    def test_a_node_without_a_quorum_is_not_ready(self):
        name = self.enterContext(tempfile.TemporaryDirectory()) + "/notify"
        with service_manager(name) as manager, contextlib.ExitStack() as stack:
            first, second, _ = stack.push(LocalCluster()).nodes
            spawn(first, name)
            self.assertRegex(first_word(manager), "^STATUS=")
            wait_until(lambda: any("waiting for a majority" in line for line in first.lines))
            manager.setblocking(False)
            self.assertRaises(BlockingIOError, manager.recv, 4096)
            manager.settimeout(60)
            second.spawn()
            self.assertEqual(first_word(manager), "READY=1")

    def test_a_missing_socket_is_only_a_warning(self):
        with contextlib.ExitStack() as stack:
            broker = stack.push(Broker())
            ready, _ = spawn(broker, f"{broker.directory}/missing")
            self.assertTrue(ready.wait(60))
            cli(broker, "topic", "create", "t")
            self.assertIn("failed to notify the service manager", "".join(broker.lines))


class Version(unittest.TestCase):
    def test_the_command_the_first_log_line_and_the_metrics_have_that_of_the_project(self):
        version = re.search(r"project\(ottla VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[1]
        self.assertEqual(run(OTTLA, "version").stdout.decode(), f"ottla {version}\n")
        admin = f"127.0.0.1:{free_port()}"
        with Broker(f"admin.listener={admin}", "no.such.setting=1") as broker:
            self.assertTrue(broker.lines[0].endswith(f" I starting ottla {version}\n"), broker.lines)
            with urllib.request.urlopen(f"http://{admin}/metrics") as page:
                self.assertIn(f'\nottla_build_info{{version="{version}"}} 1\n', page.read().decode())


class NewClusterId(unittest.TestCase):
    def test_ids_are_kafkas_and_differ(self):
        ids = {run(OTTLA, "cluster", "new-id").stdout.decode() for _ in range(20)}
        self.assertEqual(len(ids), 20)
        for one in ids:
            self.assertRegex(one, r"\A\w[\w-]{21}\n\Z")
        (row,) = json.loads(run(OTTLA, "cluster", "new-id", "--output", "json").stdout)
        self.assertEqual(len(row["cluster_id"]), 22)

    def test_the_example_for_a_cluster_asks_for_one(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        example = str(ROOT / "config/cluster.properties")
        done = run(OTTLA, "start", example, "--override", f"log.dirs={folder}", check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("`ottla cluster new-id`", done.stderr.decode())


if __name__ == "__main__":
    unittest.main()
