# SPDX-License-Identifier: Apache-2.0
"""`./dev test changed` in a repository whose steps are one-line scripts."""

import contextlib
import io
import pathlib
import tempfile
import unittest

import change_table
import run_changed


class RunChanged(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write(change_table.TABLE, "# rows\nsrc/a/ a\nsrc/b/ b\n   c/*\nsrc/s/ sim/quorum\n")
        self.write("tests/sim/scenarios.cc", '.name = "quorum"')
        self.write(".gitignore", "build\ncalls\nbroken\n")
        self.write("dev", '#!/bin/sh\ntest "$1" = build || echo "$@" >>calls\n')
        self.write("src/a/old.cc", "old")
        for name in ("a", "b", "c/d"):
            checks = f'test "$OTTLA" = {self.root}/build/dev/ottla && ! grep -qsx {name} broken'
            self.write(f"tests/suites/{name}/run", f"#!/bin/sh\necho {name} >>calls; {checks}\n")
        run_changed.git(self.root, "init")
        self.commit()

    def write(self, name, text=""):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def commit(self):
        run_changed.git(self.root, "add", ".")
        run_changed.git(self.root, "-c", "user.name=t", "-c", "user.email=t@t", "commit", "--no-gpg-sign", "-nm", "t")

    def changed(self, *arguments):
        """The exit code, and what ran."""
        self.write("calls")
        with contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO()):
            return run_changed.main(self.root, list(arguments)), (self.root / "calls").read_text().splitlines()

    def test_only_the_steps_of_changed_folders_run(self):
        self.assertEqual(self.changed(), (0, []))
        self.write("src/b/deep/new.cc")
        self.assertEqual(self.changed("--list"), (0, []))
        self.assertEqual(self.changed(), (0, ["b", "c/d"]))
        self.write("tests/suites/a/new.py")
        self.assertEqual(self.changed(), (0, ["a"]))

    def test_a_committed_move_counts_for_both_folders(self):
        (self.root / "src/a").rename(self.root / "src/b")
        self.commit()
        self.assertEqual(self.changed("HEAD~"), (0, ["a", "b", "c/d"]))

    def test_it_repeats_what_failed_and_what_has_changed_since(self):
        self.write("src/a/new.cc")
        self.write("src/b/new.cc")
        self.write("broken", "b")
        self.assertEqual(self.changed(), (1, ["a", "b", "c/d"]))
        self.write("broken")
        self.assertEqual(self.changed(), (0, ["b"]))
        self.write("src/a/new.cc", "edited")
        self.assertEqual(self.changed(), (0, ["a"]))
        self.assertEqual(self.changed("--fresh"), (0, ["a", "b", "c/d"]))

    def test_a_scenario_has_its_planted_bugs_and_new_seeds(self):
        self.write("src/s/new.cc")
        calls = ["test full -R ^sim_quorum(_finds_.*)?$", "test seeds --in dev --minutes 1 quorum"]
        self.assertEqual(self.changed(), (0, calls))

    def test_an_unknown_base_is_refused(self):
        with self.assertRaisesRegex(SystemExit, "2"):
            self.changed("mian")


if __name__ == "__main__":
    unittest.main()
