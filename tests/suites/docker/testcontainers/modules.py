# SPDX-License-Identifier: Apache-2.0
"""Each program starts a container in every mode of its module, produces a record at once and consumes it in a group.
It takes the image's name without a tag, and prints `ok MODE` for each mode.

Some modules choose their mode by the tag, so the image gets two of Confluent's. Ryuk cannot be pulled here.
"""

import os
import pathlib
import tempfile
import unittest

from tests.suites.clients import toolchains
from tests.suites.docker.engine import IMAGE, PREFIX, run

HERE = pathlib.Path(__file__).resolve().parent


class Modules(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        os.environ.update(TESTCONTAINERS_RYUK_DISABLED="true", TESTCONTAINERS_CHECKS_DISABLE="true")
        # On a machine that is itself a container, the libraries would connect to its default gateway instead.
        os.environ.update(TESTCONTAINERS_HOST_OVERRIDE="localhost", TESTCONTAINERS_CONNECTION_MODE="docker_host")
        # The Java library asks for a newer API than Debian's engine has.
        os.environ["JAVA_TOOL_OPTIONS"] = "-Dapi.version=1.41"
        for tag in ("7.6.0", "8.0.0"):
            run("docker", "tag", IMAGE, f"{PREFIX}:{tag}")

    def check(self, command, *modes):
        with tempfile.TemporaryDirectory() as folder:
            output = run(*command, PREFIX, timeout=600, cwd=folder).stdout
        self.assertEqual([line[3:] for line in output.splitlines() if line.startswith("ok ")], list(modes), output)

    def test_java(self):
        command = toolchains.java(HERE / "tc-java", "ottla.Modules")
        self.check(command, "apache", "confluent", "old class, ZooKeeper", "old class, KRaft", "extra listener")

    def test_python(self):
        self.check([*toolchains.python(HERE / "tc-python"), HERE / "tc-python/main.py"], "ZooKeeper", "KRaft")

    def test_node(self):
        modes = ["ZooKeeper", "KRaft", "KRaft by the tag", "ZooKeeper with SASL", "KRaft with SASL"]
        command = toolchains.node(HERE / "tc-node", "main.js")
        self.check(command, *(f"{version} {mode}" for version in ("kafka-10", "kafka-11") for mode in modes))

    def test_go(self):
        self.check(toolchains.go(HERE / "tc-go"), "KRaft")
