# SPDX-License-Identifier: Apache-2.0
"""The order in which the systems are started, warmed up and timed, and what follows from a failure."""

import contextlib
import dataclasses
import sys
import time
import traceback
from collections.abc import Callable, Iterator, Sequence

from bench.versus_kafka.load_generator import Failed, Figures
from bench.versus_kafka.stage import KAFKA, OTTLA, Stage, Step

# A JVM is warm when it spends less than this share of its CPU time on compiling.
WARM_SHARE = 0.05
MAX_WARMUP_SECONDS = 90
MAX_FAILED_STARTS = 2


@dataclasses.dataclass(frozen=True)
class Site:
    """`start` runs the nodes on which a series of rows is timed."""

    start: Callable[[Stage], contextlib.AbstractContextManager[None]]
    has_volumes: bool = False


@dataclasses.dataclass(frozen=True)
class Row:
    """`measure` prepares one system, and gives the step that times a round. Kafka first gets up to `warmup_steps` of
    them untimed. `has_other` says whether the program of --compare runs the row."""

    name: str
    site: Site
    measure: Callable[[Stage], contextlib.AbstractContextManager[Step]]
    warmup_steps: int = 1
    max_rounds: int = sys.maxsize
    max_kafka_rounds: int = sys.maxsize
    has_kafka: bool = True
    has_other: bool = True
    needs_namespace: bool = False

    def runs_on(self, system: str) -> bool:
        return system == OTTLA or (self.has_kafka if system == KAFKA else self.has_other)


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def warm_up(stage: Stage, step: Step, steps: int) -> None:
    """Repeats `step` until the nodes are warm, at most `steps` times and for MAX_WARMUP_SECONDS. Both limits grow with
    the scale."""
    if steps == 0:
        return
    began, share = time.monotonic(), 1.0
    for _ in range(max(1, round(steps * stage.bench.scale))):
        meter = stage.meter()
        step()
        share = meter.compiling_share()
        if share < WARM_SHARE or time.monotonic() - began > MAX_WARMUP_SECONDS * stage.bench.scale:
            break
    say(f"  {stage.system}: warm-up of {time.monotonic() - began:.0f} s, at last {share:.0%} of it compiling")


class Contestant:
    """One system on a site. Its nodes start with its first row, and again after a row in which one has exited."""

    def __init__(self, stage: Stage, site: Site) -> None:
        self.stage, self.site = stage, site
        self.nodes: contextlib.ExitStack | None = None
        self.failed_starts = 0
        self.resources = contextlib.ExitStack()
        self.step: Step | None = None
        self.rounds: list[Figures] = []

    @contextlib.contextmanager
    def surviving(self) -> Iterator[None]:
        """After any failure, this system has no result for the row."""
        try:
            yield
        except Exception as problem:
            why = str(problem) if isinstance(problem, Failed) else traceback.format_exc()
            say(f"  {self.stage.system} FAILED: {why}{self.stage.last_words()}")
            self.step, self.rounds = None, []

    def start(self) -> None:
        if self.failed_starts == MAX_FAILED_STARTS:
            raise Failed("its nodes did not start for earlier rows")
        self.failed_starts += 1
        nodes = contextlib.ExitStack()
        nodes.enter_context(self.site.start(self.stage))
        self.nodes, self.failed_starts = nodes, 0

    def begin(self, row: Row) -> None:
        self.rounds = []
        with self.surviving():
            if self.nodes is None:
                self.start()
            self.step = self.resources.enter_context(row.measure(self.stage))
            if self.stage.system == KAFKA:
                warm_up(self.stage, self.step, row.warmup_steps)

    def time_round(self, row: Row) -> None:
        if self.step is None or (self.stage.system == KAFKA and len(self.rounds) == row.max_kafka_rounds):
            return
        with self.surviving():
            began = time.monotonic()
            meter = self.stage.meter() if self.stage.system == KAFKA and row.warmup_steps else None
            self.rounds.append(self.step() | ({"compiling": meter.compiling_share()} if meter else {}))
            shown = ", ".join(f"{name} {value:.4g}" for name, value in self.rounds[-1].items())
            say(f"  {self.stage.system}, round {len(self.rounds)} in {time.monotonic() - began:.1f} s: {shown}")

    def end(self) -> None:
        with self.surviving():
            self.resources.close()
        self.step = None
        if self.stage.last_words():
            self.rounds = []
            self.close()

    def close(self) -> None:
        nodes, self.nodes = self.nodes, None
        with nodes or contextlib.nullcontext(), self.surviving():
            self.resources.close()


def run_row(row: Row, everyone: Sequence[Contestant], rounds: int) -> dict[str, list[Figures]]:
    """The rounds of each system that finished all of them. Another system goes first in each round."""
    contestants = [one for one in everyone if row.runs_on(one.stage.system)]
    for contestant in contestants:
        contestant.begin(row)
    for number in range(min(rounds, row.max_rounds)):
        first = number % len(contestants)
        for contestant in contestants[first:] + contestants[:first]:
            contestant.time_round(row)
    for contestant in contestants:
        contestant.end()
    return {one.stage.system: one.rounds for one in contestants if one.rounds}
