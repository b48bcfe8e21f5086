# SPDX-License-Identifier: Apache-2.0
"""Prints each result when it arrives, so that a later failure loses none, and the medians of the rounds at the end."""

import json
import statistics

from systems import say

Figures = dict[str, float]


def number(value: float) -> str:
    return f"{value:,.{0 if value >= 100 or value == int(value) else 1 if value >= 10 else 2}f}"


def median_and_range(values: list[float]) -> str:
    if not values:
        return "-"
    spread = f" ({number(min(values))} to {number(max(values))})" if len(values) > 1 else ""
    return number(statistics.median(values)) + spread


class Results:
    def __init__(self, systems: list[str], output: str) -> None:
        self.systems, self.is_json = systems, output == "json"
        # {row: {figure: {system: a value for each round}}}
        self.rows: dict[str, dict[str, dict[str, list[float]]]] = {}

    def add(self, row: str, system: str, round_number: int, figures: Figures) -> None:
        for name, value in figures.items():
            self.rows.setdefault(row, {}).setdefault(name, {}).setdefault(system, []).append(value)
        if self.is_json:
            print(json.dumps({"row": row, "system": system, "round": round_number} | figures), flush=True)
        else:
            text = ", ".join(f"{name}: {number(value)}" for name, value in figures.items())
            say(f"round {round_number}, {row}, {system}: {text}")

    def print_medians(self) -> None:
        for row, figures in self.rows.items():
            if self.is_json:
                for system in self.systems:
                    medians = {name: statistics.median(of[system]) for name, of in figures.items() if system in of}
                    if medians:
                        print(json.dumps({"row": row, "system": system, "round": "median"} | medians))
                continue
            lines = [[row, *self.systems]]
            lines += [[f"  {name}", *(median_and_range(of.get(system, [])) for system in self.systems)]
                      for name, of in figures.items()]
            widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
            for name, *cells in lines:
                print(name.ljust(widths[0]), *map(str.rjust, cells, widths[1:]), sep="   ")
            print()
