# SPDX-License-Identifier: Apache-2.0
"""`./dev cluster` as a newcomer runs it. Its fixed ports are free here, in the test's own network."""
import contextlib
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import types
import unittest

from tests.suites.cluster.nodes import ROOT, ip
from tests.support.harness import STOP_LIMIT_SECONDS, ask, cli, is_ready, wait_until

NODES = [types.SimpleNamespace(host="127.0.0.1", address=f"localhost:{9092 + index}", admin=9644 + index)
         for index in range(3)]


def all_are_ready():
    with contextlib.suppress(OSError):
        return all(map(is_ready, NODES))
    return False


def kill_group(process):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


class DevCluster(unittest.TestCase):
    def test_three_nodes_serve_until_ctrl_c(self):
        ip("link", "set", "lo", "up")
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        with open(folder / "log", "wb") as log:
            dev = subprocess.Popen([ROOT / "dev", "cluster"], cwd=folder, stdout=log, stderr=log, start_new_session=True)
        self.addCleanup(kill_group, dev)
        wait_until(all_are_ready, what="three nodes are ready")

        cli(NODES[0], "topic", "create", "t")
        for row in ask(NODES[0], "topic", "describe", "t"):
            self.assertEqual(sorted(row["replicas"].split(",")), ["1", "2", "3"])
        cli(NODES[1], "produce", "t", stdin=b"a\nb\nc\n")
        read = cli(NODES[2], "consume", "t", "--from-beginning", "--max-messages", "3").stdout
        self.assertEqual(sorted(read.split()), [b"a", b"b", b"c"])

        os.killpg(dev.pid, signal.SIGINT)  # As a terminal does it.
        self.assertEqual(dev.wait(STOP_LIMIT_SECONDS), 0)
        told = (folder / "log").read_text(encoding="utf-8")
        for number in (1, 2, 3):
            self.assertFalse(os.path.exists("/proc/" + re.search(rf"node {number} is process (\d+)", told)[1]))
            self.assertTrue((folder / f"ottla-data-{number}/.kafka_cleanshutdown").exists(), told)
