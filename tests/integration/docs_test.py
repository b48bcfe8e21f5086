# SPDX-License-Identifier: Apache-2.0
"""Checks the manual against the real binary. tests/tidy checks its links.

The `sh` blocks of the README and of the getting-started page run in one shell per page. If a `text` block follows one,
its output must end with that text. A test broker on a free port stands in for `./dev run`. Other `./dev` commands that
build are not run, but their verb must exist. So must the file of `docker compose`, which the suite `docker` starts.
"""
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import tempfile
import unittest

from tests.integration import testing_page
from tests.support.harness import OTTLA, Broker, run

ROOT = pathlib.Path(__file__).resolve().parents[2]
END_OF_BLOCK = "==== end of block ===="


def read(path):
    return (ROOT / path).read_text(encoding="utf-8")


def examples(page):
    """Returns (commands, expected output or None) for each `sh` block."""
    blocks = re.findall(r"(?ms)^```(\w*)\n(.*?)^```", page)
    following = [*blocks[1:], ("", "")]
    return [(body, output if next_language == "text" else None)
            for (language, body), (next_language, output) in zip(blocks, following, strict=False)
            if language == "sh"]


def words_by_line(text):
    return [line.split() for line in text.strip().splitlines()]


def table_rows(page):
    return [[cell.strip() for cell in line.split("|")[1:-1]] for line in page.splitlines() if line.startswith("| ")]


def write_script(path, body):
    path.write_text(f"#!/bin/bash\n{body}\n", encoding="utf-8")
    path.chmod(0o755)


def create_checkout(directory, broker):
    """Creates what a reader has after `./dev run`, with an `ottla` that defaults to the test broker's address."""
    release = directory / "build/release"
    release.mkdir(parents=True)
    program, dev = os.path.abspath(OTTLA), shlex.quote(str(ROOT / "dev"))
    write_script(release / "ottla", f'exec {shlex.quote(program)} "$@" --bootstrap-server {broker.address}')
    (release / "kafka-topics").symlink_to(program)
    write_script(directory / "dev", f'[[ $1 == help ]] && exec {dev} help\n{dev} help | grep "^  $1 " >/dev/null')


class Examples(unittest.TestCase):
    def run_page(self, path):
        blocks = examples(read(path))
        self.assertTrue(any(expected for _, expected in blocks), f"{path} has no example with output")
        with Broker() as broker:
            create_checkout(pathlib.Path(broker.directory), broker)
            script = f'docker() {{ [[ "$1 $2 $4" == "compose -f up" && -f {shlex.quote(str(ROOT))}/$3 ]]; }}\n'
            script += "".join(f"{commands}echo '{END_OF_BLOCK}'\n" for commands, _ in blocks)
            done = subprocess.run(["bash", "-euxo", "pipefail", "-c", script.replace("localhost:9092", broker.address)],
                                  cwd=broker.directory, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                                  timeout=120, check=False)
            self.assertEqual(done.returncode, 0, done.stderr)
        outputs = done.stdout.split(END_OF_BLOCK)[:-1]
        for (commands, expected), output in zip(blocks, outputs, strict=True):
            if expected is not None:
                lines = words_by_line(expected)
                self.assertEqual(words_by_line(output)[-len(lines):], lines, commands)

    def test_the_readme_commands_work(self):
        self.run_page("README.md")

    def test_the_getting_started_commands_work(self):
        self.run_page("docs/GETTING_STARTED.md")

    def test_the_queue_example_works(self):
        self.run_page("docs/QUEUES.md")


class TestingPage(unittest.TestCase):
    """Its Python examples run in python_class_test.py and in the suite `packages/wheel`."""

    def run_example(self, program):
        if not shutil.which(program):
            self.skipTest(f"{program} is not installed")
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        testing_page.write_examples(folder)
        (folder / "ottla").symlink_to(os.path.abspath(OTTLA))
        words = re.search(rf"Run it with `({program} .*?)`", testing_page.PAGE)[1].split()
        done = subprocess.run(words, cwd=folder, env=os.environ | {"PATH": f"{folder}:{os.environ['PATH']}"},
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=240, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stdout, r"^(127\.0\.0\.1:\d+,?){3}\n.*ok\W+true\W+$")

    def test_java(self):
        self.run_example("java")

    def test_go(self):
        self.run_example("go")

    def test_node(self):
        self.run_example("node")


class Reference(unittest.TestCase):
    def test_every_metric_is_documented_and_no_other(self):
        sources = "".join(path.read_text(encoding="utf-8") for path in (ROOT / "src").rglob("*")
                          if path.suffix in (".cc", ".h"))
        documented = re.findall(r"`(ottla_\w+)`", " ".join(row[0] for row in table_rows(read("docs/METRICS.md"))))
        self.assertEqual(set(documented), set(re.findall(r'"(ottla_[a-z0-9_]+)"', sources)))

    def test_every_command_is_documented_and_no_other(self):
        documented = re.findall(r"(?m)^\| `ottla ([a-z]+)", read("docs/COMMANDS.md"))
        self.assertEqual(set(documented), set(re.findall(r"(?m)^  ([a-z]+) ", run(OTTLA, "help").stdout.decode())))

    def test_the_readme_figures_are_those_of_the_benchmarks_page(self):
        results = [row[:4] for row in table_rows(read("docs/BENCHMARKS.md"))]
        headline = [row[:4] for row in table_rows(read("README.md")) if len(row) == 5]
        self.assertGreater(len(headline), 1)
        for row in headline:
            self.assertIn(row, results)


if __name__ == "__main__":
    unittest.main()
