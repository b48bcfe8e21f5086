# SPDX-License-Identifier: Apache-2.0
"""Runs "Secure a cluster" of docs/SECURITY.md word for word, with other addresses in its first step."""

import contextlib
import os
import pathlib
import random
import re
import signal
import subprocess
import tempfile
import textwrap
import unittest

from tests.support.harness import OTTLA, run, wait_until

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/SECURITY.md"
LIMIT_SECONDS = 60


def steps():
    section = PAGE.read_text(encoding="utf-8").split("\n## Secure a cluster\n")[1].split("\n## ")[0]
    return [textwrap.dedent(block) for block in re.findall(r"(?ms)^ *```sh\n(.*?)^ *```", section)]


class SecureCluster(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="ottla-recipe-")))
        self.network = f"127.{random.randrange(1, 255)}.{random.randrange(255)}."
        (self.directory / "bin").mkdir()
        (self.directory / "bin/ottla").symlink_to(os.path.abspath(OTTLA))

    def run_script(self, blocks):
        script = blocks[0].replace("127.0.0.", self.network) + "".join(blocks[1:])
        with open(self.directory / "script.log", "w") as log:
            shell = subprocess.Popen(
                ["bash", "-euo", "pipefail", "-c", script],
                cwd=self.directory,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
                env=os.environ | {"PATH": f"{self.directory}/bin:{os.environ['PATH']}"},
            )
        self.addCleanup(self.kill_group, shell.pid)
        with contextlib.suppress(subprocess.TimeoutExpired):
            shell.wait(LIMIT_SECONDS)
        self.assertEqual(shell.returncode, 0, self.logs())

    @staticmethod
    def kill_group(group):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(group, signal.SIGKILL)

    def logs(self):
        return "".join(path.read_text() for path in sorted(self.directory.glob("*.log")))

    def wait_for(self, condition):
        wait_until(condition, LIMIT_SECONDS, what=self.logs)

    def ottla(self, *words, port=9093, config="client.properties", stdin=b""):
        return run(
            "env",
            "-C",
            self.directory,
            os.path.abspath(OTTLA),
            *words,
            "--bootstrap-server",
            f"{self.network}2:{port}",
            "--command-config",
            config,
            "--timeout-ms",
            "3000",
            stdin=stdin,
            check=False,
        )

    def test_the_recipe_gives_a_cluster_that_replicates_and_admits_only_its_users(self):
        self.run_script(steps())
        self.assertNotRegex(self.logs(), "without authentication|unknown setting|refuse|reject|denie")
        admin = (self.directory / "client.properties").read_text()
        password = (self.directory / "billing.password").read_text().strip()
        (self.directory / "billing").write_text(
            re.sub("username=.*", f'username="billing" password="{password}";', admin)
        )
        read = ["consume", "orders", "--from-beginning", "--max-messages", "1"]
        self.wait_for(lambda: self.ottla(*read, config="billing").stdout == b"hello\n")
        self.assertIn(b"uthoriz", self.ottla("topic", "create", "other", config="billing").stderr)
        self.wait_for(lambda: all(list(self.directory.glob(f"data-{node}/orders-0")) for node in (1, 2, 3)))
        (self.directory / "stranger").write_text("security.protocol=SSL\nssl.truststore.location=ca.pem\n")
        self.assertNotEqual(self.ottla("topic", "list", port=9094, config="stranger").returncode, 0)

    def test_both_sides_log_a_node_that_is_refused(self):
        blocks = steps()
        self.run_script(
            [*blocks[:3], "sed -i 's/User:CN=ottla-node;//' node-*.properties\n", blocks[3].splitlines()[0]]
        )
        for line in (
            r"denied a \w+ request of .User:CN=ottla-node. from [\d.]+ on listener CONTROLLER",
            r"the controller at [\d.]+:9095 rejects this node",
        ):
            self.wait_for(lambda line=line: re.search(line, self.logs()))


if __name__ == "__main__":
    unittest.main()
