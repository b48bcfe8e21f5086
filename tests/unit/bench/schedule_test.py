#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""bench/versus_kafka/schedule.py with a measure that only notes what it is asked to do."""

import contextlib
import io
import pathlib
import sys
import unittest
from collections.abc import Iterator

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "bench/versus_kafka"))
import schedule  # noqa: E402
from measures import Failed, Phase  # noqa: E402


class Schedule(unittest.TestCase):
    def run_two_rounds(self, *failing: str) -> None:
        """Of contestants a and b. Each event in `failing` fails whenever it is tried."""
        self.events: list[str] = []
        self.rounds: list[schedule.Round] = [{}, {}]
        self.failures: list[str] = []

        def event(contestant: str, kind: str) -> schedule.Metrics:
            self.events.append(f"{contestant} {kind}")
            if self.events[-1] in failing:
                raise Failed("no broker")
            return {kind: 1.0}

        @contextlib.contextmanager
        def measure(contestant: str) -> Iterator[schedule.Steps]:
            event(contestant, "warm-up")
            try:
                yield {
                    Phase.LOAD: lambda: event(contestant, "load"),
                    Phase.LATENCY: lambda: event(contestant, "latency"),
                }
            finally:
                event(contestant, "stop")

        with contextlib.redirect_stderr(io.StringIO()):
            schedule.run_measure("m", measure, ["a", "b"], self.rounds, self.failures)

    def test_every_latency_is_timed_before_the_first_load(self) -> None:
        self.run_two_rounds()
        timed = [f"{contestant} {kind}" for kind in ("latency", "load") for contestant in "abba"]
        self.assertEqual(self.events, ["a warm-up", "b warm-up", *timed, "b stop", "a stop"])
        both = {"latency": 1.0, "load": 1.0}
        self.assertEqual(self.rounds, [{"m": {"a": both, "b": both}}] * 2)
        self.assertEqual(self.failures, [])

    def test_a_failed_warm_up_is_reported_and_not_repeated(self) -> None:
        self.run_two_rounds("a warm-up")
        self.assertEqual([one for one in self.events if one.startswith("a ")], ["a warm-up"])
        self.assertEqual(self.failures, ["m a FAILED in its warm-up and runs no more rounds: no broker"])
        self.assertEqual([list(one["m"]) for one in self.rounds], [["b"], ["b"]])

    def test_a_contestant_starts_over_after_a_failed_step(self) -> None:
        self.run_two_rounds("a load")
        own = [one.removeprefix("a ") for one in self.events if one.startswith("a ")]
        self.assertEqual(own, ["warm-up", "latency", "latency", "load", "stop", "warm-up", "load", "stop"])
        self.assertEqual(self.failures, [f"m a FAILED in round {number}: no broker" for number in (1, 2)])


if __name__ == "__main__":
    unittest.main()
