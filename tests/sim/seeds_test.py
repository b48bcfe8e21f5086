#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""seeds.py with a simulator that breaks an invariant, crashes or hangs at seeds that are known."""

import contextlib
import io
import os
import pathlib
import re
import sys
import tempfile
import time
import unittest
from unittest import mock

sys.dont_write_bytecode = True
import seeds  # noqa: E402

# 7: an invariant. 11: a CHECK. 13: a hang. The others hold.
SIMULATOR = """#!/usr/bin/env bash
first=${4%%..*} last=${4##*..}
for ((seed = first; seed <= last; ++seed)); do
    case $seed in
        7) printf 'FAILED %s seed 7 after 5 events\\n  durability: gone\\n  replay: it\\n6 seeds held, 9 events\\n' "$2"
           exit 1 ;;
        11) echo 'CHECK failed: no end' >&2; kill -ABRT $$ ;;
        13) exec sleep 60 ;;
    esac
    echo "seed $seed  trace 00  36.0 s"
done
"""


class Seeds(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.program = pathlib.Path(folder.name, "ottla_sim")
        self.program.write_text(SIMULATOR, encoding="utf-8")
        self.program.chmod(0o755)

    def run_seeds(self, *arguments):
        said = io.StringIO()
        with contextlib.redirect_stdout(said):
            status = seeds.main(["--program", str(self.program), "--processes", "2", *arguments])
        return status, said.getvalue()

    def test_goes_on_behind_each_failure_and_names_it(self):
        status, said = self.run_seeds("--from", "1", "--hang", "0.5", "storage=20")
        self.assertEqual(status, 1)
        self.assertIn("durability: gone", said)
        self.assertIn("seed 11: the process ended with signal 6\nCHECK failed: no end", said)
        self.assertIn("it takes longer than 0.5 s", said)
        self.assertIn("replay: ./dev sim --scenario storage --seed 13 --verbose", said)
        self.assertIn("storage: 17 seeds held, 3 failed, of 1..20,", said)

    def test_stops_after_as_many_failures_as_are_wanted(self):
        status, said = self.run_seeds("--from", "1", "--failures", "1", "damage=20")
        self.assertEqual(status, 1)
        self.assertIn("damage: 6 seeds held, 1 failed", said)

    def test_every_seed_of_a_count_is_run(self):
        status, said = self.run_seeds("--from", "100", "damage=450", "points=3")
        self.assertEqual(status, 0)
        self.assertIn("damage: 450 seeds held, 0 failed, of 100..549,", said)
        self.assertIn("4.5 hours simulated", said)
        self.assertIn("points: 3 seeds held, 0 failed, of 100..102,", said)

    def test_ends_with_its_time_and_begins_at_the_commit(self):
        began = time.monotonic()
        status, said = self.run_seeds("--minutes", "0.02")
        self.assertEqual(status, 0)
        self.assertLess(time.monotonic() - began, 60)
        self.assertRegex(said, r"seeds from [0-9]+, of commit [0-9a-f]+;")
        for scenario in seeds.SHARES:
            self.assertRegex(said, scenario + r": [1-9][0-9]* seeds held, 0 failed")

    def test_hours_give_a_scenario_without_a_cluster_a_count_and_no_deadline(self):
        options = seeds.parse(["--program", "unused", "--from", "1", "--hours", "10", "storage"])
        run = seeds.run_of(options, "storage", {"storage": 20})
        self.assertEqual((run.next, run.end, run.deadline), (1, 601, None))

    def test_time_goes_to_what_guards_records_and_has_changed(self):
        mirroring = [name for name in seeds.change_table.all_files(seeds.ROOT) if "/mirroring/" in name]
        with mock.patch.multiple(seeds.change_table, git=lambda *words, check=True: "",
                                 changed_files=lambda root, base: mirroring):
            weights = seeds.weights_of(["echo", "backup", "mirror"])
        self.assertEqual(weights, {"echo": 1, "backup": 20, "mirror": 80})

    def test_it_needs_no_git(self):
        with mock.patch.dict(os.environ, PATH=""):
            self.assertEqual(seeds.weights_of(["mirror"]), {"mirror": 20})
            self.assertRegex(seeds.this_commit(), "^[0-9a-f]{8,9}$")

    def test_ci_runs_every_scenario(self):
        names = set(re.findall(r'\.name = "([a-z-]+)"', (seeds.ROOT / "tests/sim/scenarios.cc").read_text()))
        self.assertEqual(names, set(seeds.SHARES))
        status, said = self.run_seeds("--fixed", "points", "overload")
        self.assertEqual(status, 0)
        self.assertIn("points: 2 seeds held, 0 failed, of 1..2,", said)
        self.assertEqual(names, set(seeds.FIXED))

    def test_two_commits_have_other_seeds(self):
        self.assertNotEqual(seeds.first_seed_of("58797e54f0"), seeds.first_seed_of("4f28870aaa"))


if __name__ == "__main__":
    unittest.main()
