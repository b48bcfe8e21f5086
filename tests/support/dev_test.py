# SPDX-License-Identifier: Apache-2.0
"""A misspelt name makes `./dev test` fail before it builds anything."""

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


if __name__ == "__main__":
    unittest.main()
