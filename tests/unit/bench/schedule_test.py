#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../../support/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""bench/versus_kafka/schedule.py with a site and a row that only note what they are asked to do."""

import contextlib
import io
import types
import unittest

from bench.versus_kafka.load_generator import Failed
from bench.versus_kafka.schedule import Contestant, Row, Site, run_row


class Schedule(unittest.TestCase):
    def setUp(self):
        self.events, self.failing, self.exited, self.compiling = [], set(), set(), [0.0]
        self.site = Site(lambda stage: self.noting(stage, "start", "stop"))
        self.contestants = [Contestant(self.stage_of(system), self.site) for system in ("kafka", "ottla", "other")]

    def stage_of(self, system):
        meter = types.SimpleNamespace(compiling_share=lambda: self.compiling.pop(0) if self.compiling else 0.0)
        return types.SimpleNamespace(system=system, bench=types.SimpleNamespace(scale=1), meter=lambda: meter,
                                     last_words=lambda: "it has exited" if system in self.exited else "")

    def event(self, stage, kind):
        self.events.append(f"{stage.system} {kind}")
        if self.events[-1] in self.failing:
            raise Failed("no broker")
        return {"figure": 1.0}

    @contextlib.contextmanager
    def noting(self, stage, first, last):
        self.event(stage, first)
        yield lambda: self.event(stage, "step")
        self.event(stage, last)

    def run_row(self, **options):
        row = Row("row", self.site, lambda stage: self.noting(stage, "begin", "end"), **{"warmup_steps": 0} | options)
        with contextlib.redirect_stderr(io.StringIO()):
            return {system: len(rounds) for system, rounds in run_row(row, self.contestants, 3).items()}

    def who(self, kind):
        return [event.split()[0] for event in self.events if event.endswith(kind)]

    def test_each_system_goes_first_once(self):
        self.assertEqual(self.run_row(), {"kafka": 3, "ottla": 3, "other": 3})
        self.assertEqual(self.who("step"), "kafka ottla other  ottla other kafka  other kafka ottla".split())

    def test_a_row_can_have_fewer_rounds(self):
        self.assertEqual(self.run_row(max_kafka_rounds=2), {"kafka": 2, "ottla": 3, "other": 3})
        self.assertEqual(self.run_row(max_rounds=1), {"kafka": 1, "ottla": 1, "other": 1})

    def test_nodes_stay_up_across_rows_and_start_only_when_needed(self):
        self.assertEqual(self.run_row(has_kafka=False, has_other=False), {"ottla": 3})
        self.run_row()
        self.assertEqual((self.who("start"), self.who("stop")), (["ottla", "kafka", "other"], []))

    def test_kafka_warms_up_until_it_stops_compiling_or_reaches_the_limit(self):
        for shares, steps in (([0.5, 0.2, 0.01], 3), ([0.5] * 9, 5)):
            self.events, self.compiling = [], shares
            self.assertEqual(self.run_row(warmup_steps=5)["kafka"], 3)
            self.assertEqual((self.who("step").count("kafka"), self.who("step").count("ottla")), (steps + 3, 3))

    def test_a_failure_costs_only_that_system_and_row(self):
        for kind in ("begin", "step", "end"):
            self.failing = {f"other {kind}"}
            self.assertEqual(self.run_row(), {"kafka": 3, "ottla": 3}, kind)
        self.failing = set()
        self.assertEqual(self.run_row(), {"kafka": 3, "ottla": 3, "other": 3})
        self.assertEqual(self.who("start").count("other"), 1)

    def test_a_node_that_has_exited_voids_the_row_and_starts_again(self):
        self.exited = {"ottla"}
        self.assertNotIn("ottla", self.run_row())
        self.exited = set()
        self.assertIn("ottla", self.run_row())
        self.assertEqual((self.who("start").count("ottla"), self.who("stop")), (2, ["ottla"]))

    def test_nodes_that_do_not_start_are_tried_twice(self):
        self.failing = {"kafka start"}
        for _ in range(4):
            self.assertEqual(self.run_row(), {"ottla": 3, "other": 3})
        self.assertEqual(self.who("start").count("kafka"), 2)


if __name__ == "__main__":
    unittest.main()
