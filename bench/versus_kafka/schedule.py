# SPDX-License-Identifier: Apache-2.0
"""The order in which the contestants of one measure are warmed up and timed, and what follows from a failure."""

import contextlib
import subprocess
import sys
from collections.abc import Callable

import measures
import report

Metrics = dict[str, float]
Steps = dict[measures.Phase, Callable[[], Metrics]]
Measure = Callable[[str], contextlib.AbstractContextManager[Steps]]
# {measure: {contestant: metrics}}
Round = dict[str, dict[str, Metrics]]

FAILURES = (measures.Failed, OSError, subprocess.SubprocessError)


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


class Contestant:
    """After a failed step it warms up again before its next one. After a failed warm-up it has no more steps."""

    def __init__(self, name: str, measure: Measure, note_failure: Callable[[str], None]) -> None:
        self.name = name
        self.measure = measure
        self.note_failure = note_failure
        self.resources = contextlib.ExitStack()
        self.steps: Steps = {}
        self.is_warm = False

    def warm_up(self) -> None:
        try:
            self.steps = self.resources.enter_context(self.measure(self.name))
            self.is_warm = True
        except FAILURES as problem:
            self.note_failure(f"{self.name} FAILED in its warm-up and runs no more rounds: {problem}")
            self.steps = {}

    def time(self, phase: measures.Phase, number: int) -> Metrics:
        if phase in self.steps and not self.is_warm:
            self.warm_up()
        if phase not in self.steps:
            return {}
        try:
            return self.steps[phase]()
        except FAILURES as problem:
            self.note_failure(f"{self.name} FAILED in round {number}: {problem}")
            self.close()
            return {}

    def close(self) -> None:
        self.is_warm = False
        self.resources.close()


def run_measure(name: str, measure: Measure, names: list[str], rounds: list[Round], failures: list[str]) -> None:
    """Adds the results to each of `rounds`, and a line to `failures` for each failure. The order of the contestants
    changes from round to round."""

    def note_failure(text: str) -> None:
        failures.append(f"{name} {text}")
        say(failures[-1])

    with contextlib.ExitStack() as stack:
        contestants = [stack.enter_context(contextlib.closing(Contestant(one, measure, note_failure))) for one in names]
        for contestant in contestants:
            contestant.warm_up()
        for phase in measures.Phase:
            for number, results in enumerate(rounds, 1):
                for contestant in contestants if number % 2 == 1 else reversed(contestants):
                    if found := contestant.time(phase, number):
                        results.setdefault(name, {}).setdefault(contestant.name, {}).update(found)
                        shown = ", ".join(f"{key} {report.number(value)}" for key, value in found.items())
                        say(f"round {number} {name} {contestant.name}: {shown}")
