#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../../support/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""What bench/versus_kafka/publish.py makes of the rounds of a run."""

import unittest

from bench.versus_kafka import publish
from bench.versus_kafka.results import Results

FACTS = dict.fromkeys("ottla kafka java cpus cpu memory_gib system kernel file_system seconds".split(), 1)
PAGE = "before\n<!--bench:tools-->\nold\n<!--/bench-->\nafter\n"


def results_of(key, **systems):
    return Results(FACTS, {"perf-test": {name: [{key: one} for one in values] for name, values in systems.items()}})


class Tables(unittest.TestCase):
    def test_only_the_marked_part_changes_and_missing_figures_are_left_out(self):
        results = results_of("in_mb_s", ottla=[1500, 1000, 1200], kafka=[500, 600, 800])
        page = publish.filled(PAGE, results)
        self.assertEqual(page.splitlines(), [
            "before", "<!--bench:tools-->", "", "| measure | unit | Ottla | Kafka | ratio | ahead |",
            "|---|---|---:|---:|---|---|",
            "| `kafka-producer-perf-test`, defaults | MB/s | 1,200 | 600 | 2.00 (1.25–3.00) | Ottla |",
            "", "<!--/bench-->", "after"])
        self.assertEqual(publish.filled(page, results), page)

    def test_nobody_is_ahead_within_the_noise(self):
        for key, ottla, kafka, ahead in (("in_mb_s", [1, 2], [3, 4], "Kafka"), ("in_cpu", [1, 2], [3, 4], "Ottla"),
                                         ("in_mb_s", [2, 9], [1, 2], "level"), ("in_cpu", [103], [100], "level")):
            self.assertIn(f" | {ahead} |\n", publish.filled(PAGE, results_of(key, ottla=ottla, kafka=kafka)))

    def test_a_loss_beside_another_program_is_counted_and_not_published(self):
        results = results_of("in_cpu", ottla=[3, 4], kafka=[5, 6], old=[1, 2])
        self.assertIn("old is ahead beyond the noise in 1 of 1 figures", publish.report(results, "old"))
        self.assertNotIn("1.50", publish.filled(PAGE, results))

    def test_a_change_since_the_baseline_needs_more_than_the_noise(self):
        baseline = results_of("in_cpu", ottla=[1.0, 1.1], kafka=[2])
        for ottla, verdicts in (([1.15], []), ([1.05, 3], []), ([1.5], ["WORSE"]), ([0.5], ["better"])):
            lines = publish.changes(results_of("in_cpu", ottla=ottla, kafka=[2]), baseline)
            self.assertEqual([line.partition(":")[0] for line in lines], verdicts)


class Published(unittest.TestCase):
    def test_the_pages_and_the_plot_are_those_of_the_baseline(self):
        baseline = Results.load(publish.BASELINE)
        pages = [path.read_text(encoding="utf-8") for path in publish.PAGES]
        self.assertEqual(pages, [publish.filled(page, baseline) for page in pages])
        self.assertEqual(publish.PLOT.read_text(encoding="utf-8"), publish.plot.draw(baseline))
        markers = [marked[2] for marked in publish.MARKED.finditer("".join(pages))]
        self.assertCountEqual(markers, list(publish.parts(baseline)))


if __name__ == "__main__":
    unittest.main()
