# SPDX-License-Identifier: Apache-2.0
"""`./dev` refuses a misspelt name before it builds anything, and runs one build at a time in a tree."""

import fcntl
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest


class Misspelt(unittest.TestCase):
    def test_names_are_refused(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        dev = shutil.copy(pathlib.Path(__file__).resolve().parents[2] / "dev", root)
        (root / "tests/suites/short").mkdir(parents=True)
        (root / "tests/suites/short/run").touch(0o755)
        for words, message in (("suites short shrot", "no suite named 'shrot'; there are: short"),
                               ("suites --in dev shrot short", "no suite named 'shrot'"),
                               ("ful", "no tests named 'ful'")):
            done = subprocess.run([dev, "test", *words.split()], env=os.environ | {"OTTLA_NO_INSTALL": "1"},
                                  capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 1)
            self.assertIn(message, done.stderr)


class SideBySide(unittest.TestCase):
    def test_a_build_waits_for_another_one_in_its_tree(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        dev = shutil.copy(pathlib.Path(__file__).resolve().parents[2] / "dev", root)
        (root / "build").mkdir()
        with (root / "build/release.lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            build = self.enterContext(subprocess.Popen([dev, "build"], env=os.environ | {"OTTLA_NO_INSTALL": "1"},
                                                       stderr=subprocess.PIPE, text=True))
            self.assertEqual(build.stderr.readline(), "dev: waiting for another build in build/release\n")
            self.assertIsNone(build.poll())
        # This folder has no project.
        self.assertIn("configuring failed", build.stderr.read())


if __name__ == "__main__":
    unittest.main()
