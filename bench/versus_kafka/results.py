# SPDX-License-Identifier: Apache-2.0
"""The rounds of a run as they are stored, and what follows from them: medians, ratios, and who is ahead."""

import json
import math
import pathlib
import statistics
from typing import NamedTuple

from bench.versus_kafka.figures import Figure

BASELINE = pathlib.Path(__file__).resolve().parents[1] / "baseline.json"
# A smaller difference counts as none, even if every round shows it.
MIN_DIFFERENCE = 0.05


class Results(NamedTuple):
    """`rows` has the figures of each round, by row and system."""

    facts: dict[str, object]
    rows: dict[str, dict[str, list[dict[str, float]]]]

    @staticmethod
    def load(path: pathlib.Path) -> "Results":
        return Results(**json.loads(path.read_text(encoding="utf-8")))

    def save(self, path: pathlib.Path) -> None:
        rounded = json.loads(json.dumps(self.rows), parse_float=lambda text: float(f"{float(text):.6g}"))
        self.rows.update(rounded)
        lines = ",\n".join(f" {json.dumps(name)}: {json.dumps(row)}" for name, row in self.rows.items())
        draft = path.with_suffix(".new")
        draft.write_text(f'{{"facts": {json.dumps(self.facts)}, "rows": {{\n{lines}\n}}}}\n', encoding="utf-8")
        draft.replace(path)

    def values(self, figure: Figure, system: str) -> list[float]:
        return [one[figure.key] for one in self.rows.get(figure.row, {}).get(system, []) if figure.key in one]

    def compare(self, figure: Figure, other: str = "kafka") -> "Comparison | None":
        ours, theirs = self.values(figure, "ottla"), self.values(figure, other)
        return Comparison(figure, ours, theirs) if ours and theirs else None


def number(value: float) -> str:
    if value < 0.1:
        return f"{value:.{3 if value >= 0.01 else 4}f}"
    return f"{value:,.{0 if value >= 99.95 else 1 if value >= 9.995 else 2}f}"


def quotient(ours: float, theirs: float) -> float:
    return ours / theirs if theirs else math.inf


class Comparison(NamedTuple):
    figure: Figure
    ours: list[float]
    theirs: list[float]

    def medians(self) -> list[str]:
        return [number(statistics.median(values)) for values in (self.ours, self.theirs)]

    def ratio(self) -> float:
        return quotient(statistics.median(self.ours), statistics.median(self.theirs))

    def advantage(self) -> float:
        """The factor by which Ottla is better; below 1 where it is worse."""
        return self.ratio() if self.figure.is_higher_better else quotient(1, self.ratio())

    def range(self) -> tuple[float, float]:
        """The lowest and the highest ratio of any round of ours to any round of theirs."""
        return quotient(min(self.ours), max(self.theirs)), quotient(max(self.ours), min(self.theirs))

    def ratio_with_range(self) -> str:
        return f"{number(self.ratio())} ({'–'.join(map(number, self.range()))})"

    def ahead(self, other: str = "Kafka") -> str:
        lowest, highest = self.range()
        if lowest <= 1 <= highest or abs(self.ratio() - 1) < MIN_DIFFERENCE:
            return "level"
        return "Ottla" if self.advantage() > 1 else other
