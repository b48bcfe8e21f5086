# SPDX-License-Identifier: Apache-2.0
"""A test case with a broker, for command lines as a user types them."""

import json
import os
import pathlib
import shlex
import subprocess
import unittest

from tests.support.harness import OTTLA, Broker

SETTINGS = (
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:ANONYMOUS",
    "group.initial.rebalance.delay.ms=0",
    "offsets.topic.num.partitions=1",
)


class CommandCase(unittest.TestCase):
    def setUp(self):
        self.broker = self.enterContext(Broker(*SETTINGS))
        self.file = pathlib.Path(self.broker.directory, "FILE")
        self.do("ottla topic create orders")
        self.do("ottla produce orders", "".join(f"{number}\n" for number in range(20)))

    def do(self, line, stdin="", file=None, fails=False, connects=True):
        """`file` becomes the content of FILE."""
        if file is not None:
            self.file.write_bytes(file.encode())
        words = shlex.split(line) + (["--bootstrap-server", self.broker.address] if connects else [])
        options = {"input": stdin, "cwd": self.broker.directory, "encoding": "utf-8", "timeout": 120}
        done = subprocess.run(words, executable=os.path.abspath(OTTLA), capture_output=True, check=False, **options)
        self.assertIn(done.returncode, (1, 2) if fails else (0,), f"{line}: {done.stderr[:2000]}")
        return done

    def refused(self, line, why, **options):
        with self.subTest(line=line, why=why):
            self.assertIn(why, self.do(line, fails=True, **options).stderr)

    def column(self, line, name):
        return [row[name] for row in json.loads(self.do(f"ottla {line} --output json").stdout)]

    def records(self, topic, layout):
        return self.do(f"ottla consume {topic} --to-end --format '{layout}\\n'").stdout.splitlines()
