# SPDX-License-Identifier: Apache-2.0
"""Help, suggestions, completion and profiles. It covers app/help, app/completion, app/profiles and app/spelling."""

import json
import os
import pathlib
import re
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest

from tests.integration import shells
from tests.support.harness import OTTLA, Broker, cli, run

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAM = os.path.abspath(OTTLA)


class Help(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        self.closed = f"127.0.0.1:{closed.getsockname()[1]}"
        self.environment = os.environ | {"XDG_CONFIG_HOME": str(self.folder), "OTTLA_PROFILE": ""}
        self.ottla("profile", "set", "closed", "--bootstrap-server", self.closed)
        self.assertEqual(self.ottla("profile", "use", "closed").returncode, 0)

    def ottla(self, *words, **variables):
        options = {"cwd": self.folder, "env": self.environment | variables, "input": "secret\n", "timeout": 60}
        return subprocess.run([PROGRAM, *words], capture_output=True, text=True, check=False, **options)

    def test_every_command_has_examples_that_it_accepts(self):
        for verb in re.findall(r"(?m)^  ([a-z]+) ", self.ottla("help").stdout):
            examples = re.findall(rf"(?m)^  \$ (?:.*\| )?ottla ({verb}\b[^<>|\n]*)", self.ottla(verb, "--help").stdout)
            self.assertTrue(examples, verb)
            for example in examples if verb not in ("start", "profile") else []:
                words = shlex.split(re.sub(r"\S+:9092", self.closed, example))
                done = self.ottla(*words)
                self.assertIn(done.returncode, (0, 1), f"{example}: {done.stderr}")

    def test_mistyped_words_get_a_suggestion(self):
        for words, meant in {
            "topic lst": "ottla topic list",
            "group descibe g": "ottla group describe",
            "cluster helth": "ottla cluster health",
            "acl alow a read cluster": "ottla acl allow",
            "topics list": "ottla topic",
            "comsume t": "ottla consume",
            "consume t --form-beginning": "--from-beginning",
            "topic create t --partition=3": "--partitions",
        }.items():
            done = self.ottla(*words.split())
            self.assertEqual(done.returncode, 2, words)
            self.assertIn(f"did you mean {meant}?", done.stderr)
        for words in ("topic create", "consume topi --max-messages x", "topic frobnicate"):
            self.assertNotIn("did you mean", self.ottla(*words.split()).stderr)

    def test_profiles_choose_the_cluster_and_keep_their_credentials_to_it(self):
        with Broker() as broker:
            cli(broker, "topic", "create", "here")
            (self.folder / "tls.properties").write_text("security.protocol=SSL\n")
            self.ottla("profile", "set", "plain", "--bootstrap-server", broker.address)
            self.ottla(
                "profile", "set", "tls", "--bootstrap-server", broker.address, "--command-config", "tls.properties"
            )
            self.assertIn(self.closed, self.ottla("topic", "list").stderr)
            self.assertIn("here", self.ottla("topic", "list", OTTLA_PROFILE="plain").stdout)
            self.assertIn("here", self.ottla("topic", "list", "--profile", "plain", OTTLA_PROFILE="tls").stdout)
            self.ottla("profile", "use", "tls")
            self.assertIn("does not use TLS", self.ottla("topic", "list").stderr)
            self.assertIn("here", self.ottla("topic", "list", "--bootstrap-server", broker.address).stdout)
        self.assertIn("did you mean plain?", self.ottla("topic", "list", "--profile", "plan").stderr)
        self.assertEqual(self.ottla("profile", "set", "../x", "--bootstrap-server", self.closed).returncode, 2)
        self.ottla("profile", "remove", "tls")
        listed = json.loads(self.ottla("profile", "list", "--output", "json").stdout)
        self.assertEqual([(row["profile"], row["current"]) for row in listed], [("closed", False), ("plain", False)])

    def test_shells_complete_words_values_and_names(self):
        """bash, and the other two if they are installed. tests/suites/packages installs them."""
        run(sys.executable, str(ROOT / "packaging/help_files.py"), PROGRAM, str(self.folder))
        scripts = {"bash": "ottla.bash", "zsh": "_ottla", "fish": "ottla.fish"}
        with Broker("offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0") as broker:
            cli(broker, "produce", "orders", stdin=b"x\n")
            for group in ("billing", "b$(id)"):
                cli(broker, "consume", "orders", "--to-end", "--group", group)
            server = f"--bootstrap-server {broker.address} --timeout-ms 60000"
            for line, expected in {
                "do": "doctor",
                "feature d": "disable downgrade",
                "completion ": "bash fish zsh",
                "inspect j": "journal",
                "consume t --iso": "--isolation-level",
                "consume t --isolation-level read_c": "read_committed",
                "topic list --output ": "json table",
                "topic list --profile c": "closed",
                "profile use c": "closed",
                f"consume --keys {server} o": "orders",
                f"topic describe {server} o": "orders",
                f"consume t {server} --group b": "billing",
            }.items():
                for shell in filter(shutil.which, scripts):
                    offered = shells.complete(
                        shell, self.folder / scripts[shell], f"{PROGRAM} {line}", self.environment
                    )
                    self.assertEqual(offered, expected.split(), f"{shell}: {line}")


if __name__ == "__main__":
    unittest.main()
