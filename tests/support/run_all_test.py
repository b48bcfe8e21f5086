# SPDX-License-Identifier: Apache-2.0
"""`./dev test all` in a project whose steps are one-line scripts."""

import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

TABLE = "src/a/ a\nsrc/b/ b c/* sim/quorum\nsrc/ assertions\ntests/support/harness/ a general\n"


class RunAll(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "tests/support").mkdir(parents=True)
        self.runner = shutil.copy(pathlib.Path(__file__).with_name("run_all.py"), self.root / "tests/support")
        shutil.copy(pathlib.Path(__file__).with_name("change_table.py"), self.root / "tests/support")
        (self.root / "tests/support/changed.txt").write_text(TABLE)
        (self.root / "build").mkdir()
        self.script("dev", "true")
        # A shell's background job inherits an ignored SIGINT, and would pass that on.
        signal.signal(signal.SIGINT, signal.default_int_handler)

    def script(self, name, line):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"#!/bin/sh\n{line}\n")
        path.chmod(0o755)

    def suite(self, name, line="true"):
        self.script(f"tests/suites/{name}/run", f'echo {name} "$@" >>build/calls; {line}')

    def run_all(self, *arguments):
        """The exit code, the suites that ran, and the last line."""
        calls = self.root / "build/calls"
        calls.write_text("")
        command = [sys.executable, "-B", self.runner, *arguments]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        self.expired = [line.split()[0] for line in done.stdout.splitlines() if line.split()[1:2] == ["expired"]]
        return done.returncode, calls.read_text().splitlines(), (done.stdout + done.stderr).splitlines()[-1]

    def test_it_goes_on_after_a_failure_and_repeats_only_what_has_not_passed(self):
        self.suite("a", "echo the reason; exit 1")
        self.suite("b/c", "exit 77")
        self.suite("fuzzers")
        self.assertEqual(self.run_all(), (1, ["a", "b/c", "fuzzers 300"], "5 passed, 1 failed, 0 not run, 1 skipped"))
        self.assertEqual((self.root / "build/all/a.log").read_text(), "the reason\n")
        self.assertEqual(self.run_all("--status"), (1, [], "5 passed, 1 failed, 0 not run, 1 skipped"))
        self.suite("a")
        self.suite("b/c")
        self.assertEqual(self.run_all(), (0, ["a", "b/c"], "7 passed, 0 failed, 0 not run"))
        self.assertEqual(self.run_all("a")[:2], (0, ["a"]))
        self.assertEqual(len(self.run_all("--fresh")[1]), 3)

    def test_a_missing_program_fails_only_a_step_that_was_asked_for(self):
        self.suite("a", "exit 77")
        self.assertEqual(self.run_all(), (0, ["a"], "4 passed, 0 failed, 0 not run, 1 skipped"))
        self.assertEqual(self.run_all()[:2], (0, ["a"]))
        self.assertEqual(self.run_all("a")[:2], (1, ["a"]))

    def check_expiry(self, commit):
        for name in ("a", "b", "c/d", "general"):
            self.suite(name)
        self.script("tests/sim/scenarios.cc", '.name = "quorum"')
        self.script("src/a/one.cc", "first")
        self.assertEqual(self.run_all()[0], 0)
        commit()
        self.assertEqual(self.run_all()[:2], (0, []))

        def expect(expired, suites):
            commit()
            self.assertEqual((self.run_all("--status")[0], self.expired), (1, ["core", "lint", *expired, *suites]))
            self.assertEqual(self.run_all(), (0, suites, "8 passed, 0 failed, 0 not run"))

        self.script("README.md", "text")
        expect([], [])
        self.script("src/a/one.cc", "second")
        expect(["asan"], ["a", "general"])
        self.script("src/b/new.cc", "new")
        expect(["asan", "seeds"], ["b", "c/d", "general"])
        (self.root / "src/a/one.cc").unlink()
        expect(["asan"], ["a", "general"])
        self.script("tests/suites/b/helper", "new")
        expect([], ["b"])
        self.script("tests/support/harness/broker.py", "new")
        expect([], ["a", "general"])

    def git(self, *words):
        identity = ["-c", "user.name=t", "-c", "user.email=t@t", "-c", "commit.gpgsign=false"]
        subprocess.run(["git", "-C", self.root, *identity, *words], capture_output=True, check=True)

    def test_a_result_expires_when_its_folders_change_outside_of_a_repository(self):
        self.check_expiry(lambda: None)

    def test_a_result_expires_when_a_commit_changes_its_folders(self):
        self.git("init")
        (self.root / ".gitignore").write_text("build\n")
        self.check_expiry(lambda: (self.git("add", "."), self.git("commit", "-nm", "t")))

    def test_a_change_during_the_run_fails_it(self):
        self.suite("a")
        self.suite("b", "mkdir -p src/a; echo new >src/a/new.cc")
        self.assertEqual(self.run_all()[:2], (1, ["a", "b"]))
        self.assertIn("a", self.expired)

    def test_it_needs_no_git(self):
        with mock.patch.dict(os.environ, PATH=str(self.root)):
            self.assertEqual(self.run_all(), (0, [], "4 passed, 0 failed, 0 not run"))

    def test_it_resumes_with_the_step_that_was_interrupted(self):
        self.suite("a")
        self.suite("b", "kill -INT $PPID")
        self.suite("c")
        self.assertEqual(self.run_all()[:2], (1, ["a", "b"]))
        self.suite("b")
        self.assertEqual(self.run_all()[:2], (0, ["b", "c"]))

    def test_calls_that_overlap_keep_each_others_results(self):
        self.suite("a", f"{sys.executable} {self.runner} b")
        self.suite("b")
        self.assertEqual(self.run_all("a"), (0, ["a", "b"], "2 passed, 0 failed, 4 not run"))

    def test_a_build_runs_beside_the_suites_and_its_step_waits_for_it(self):
        os.mkfifo(self.root / "build/meeting")
        self.script("dev", """case "$*" in
            "build dev") read -r word <build/meeting; echo "built beside $word" >>build/calls ;;
            "test full") echo tested >>build/calls ;;
        esac""")
        self.suite("a", "echo a | timeout 60 tee build/meeting")
        self.assertEqual(self.run_all("core", "a")[:2], (0, ["a", "built beside a", "tested"]))

    def test_a_computing_step_runs_beside_the_suites_and_its_failure_counts(self):
        os.mkfifo(self.root / "build/meeting")
        self.script("dev", """test "$*" != "test asan" || {
            read -r word <build/meeting; echo "beside $word, $(nice)" >>build/calls; exit 1; }""")
        self.suite("a", "echo a | timeout 60 tee build/meeting")
        calls = ["a", f"beside a, {min(os.nice(0) + 5, 19)}"]
        self.assertEqual(self.run_all("asan", "a"), (1, calls, "1 passed, 1 failed, 3 not run"))

    def test_an_interruption_ends_the_background(self):
        os.mkfifo(self.root / "build/meeting")
        os.mkfifo(self.root / "build/never")
        self.script("dev", """test "$*" != "test asan" ||
            flock build/running sh -c 'echo >build/meeting; read -r word <build/never'""")
        for name in ("INT", "TERM"):
            self.suite("a", f"timeout 60 cat build/meeting; kill -{name} $PPID")
            self.assertEqual(self.run_all("asan", "a"), (1, ["a"], "0 passed, 0 failed, 5 not run"))
            subprocess.run(["flock", "--timeout", "60", self.root / "build/running", "true"], check=True)

    def test_the_table_counts_the_time_of_steps_that_overlap_once(self):
        self.assertEqual(self.run_all()[0], 0)
        file = self.root / "build/all/results.json"
        minutes = {"seeds": (0, 10), "asan": (2, 3), "lint": (8, 4), "core": (600, 1)}
        file.write_text(json.dumps({name: ["passed", 60 * minutes[name][1], source, 60 * minutes[name][0]]
                                    for name, (_, _, source, _) in json.loads(file.read_text()).items()}))
        table = subprocess.check_output([sys.executable, "-B", self.runner, "--status"], text=True)
        self.assertRegex(table, r"\ntotal +18\.0\nelapsed +13\.0\n")

    def test_a_suite_does_not_run_on_a_build_that_failed(self):
        self.script("dev", 'test "$1" != build')
        self.suite("a")
        self.assertEqual(self.run_all(), (1, [], "4 passed, 1 failed, 0 not run"))

    def test_an_unknown_step_runs_nothing(self):
        self.suite("a")
        status, calls, line = self.run_all("a", "b")
        self.assertEqual((status, calls), (2, []))
        self.assertIn("no step named b", line)


if __name__ == "__main__":
    unittest.main()
