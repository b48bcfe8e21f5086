#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Prints the README's plot as SVG, from the results table of docs/BENCHMARKS.md.

Usage: python3 bench/plot.py > docs/versus-kafka.svg
"""

import html
import math
import pathlib
import sys
from typing import NamedTuple

PAGE = pathlib.Path(__file__).resolve().parent.parent / "docs/BENCHMARKS.md"

# By the first cell of each plotted row: its figure in `./dev bench versus-kafka`, and whether higher is better.
PLOTTED = {
    "Start to first acknowledged record": (("start", "written_ms"), False),
    "Idle memory (RSS)": (("start", "rss_mib"), False),
    "Restart after kill -9, to first write": (("kill", "written_ms"), False),
    "End-to-end latency p50": (("latency", "p50_ms"), False),
    "Produce throughput, 100-byte records": (("small", "records_s"), True),
    "Produce throughput, 4 KB batches": (("durable", "records_s"), True),
    "Produce CPU with the kernel, 64 KB batches": (("bytes", "in_machine_cpu"), False),
    "End-to-end latency p99": (("latency", "p99_ms"), False),
    "Produce throughput, 64 KB batches": (("bytes", "in_mb_s"), True),
    "Throughput under overload": (("overload", "mb_s"), True),
    "Fetch throughput, records read before": (("bytes", "again_mb_s"), True),
    "Fetch throughput, first read": (("bytes", "out_mb_s"), True),
    "Produce latency p99 under overload": (("overload", "p99_ms"), False),
}

WIDTH, TOP, ROW_HEIGHT = 860, 76, 28
PARITY_X, PIXELS_PER_DECADE = 400, 100
OTTLA_COLOR, KAFKA_COLOR = "#1f6fb2", "#c8651b"
FONT = 'font-family="Helvetica, Arial, sans-serif" font-size="13"'


class Result(NamedTuple):
    measure: str
    unit: str
    ottla: str
    kafka: str

    def advantage(self) -> float:
        """The factor by which Ottla is better; below 1 where Kafka is."""
        ratio = float(self.ottla.replace(",", "")) / float(self.kafka.replace(",", ""))
        return ratio if PLOTTED[self.measure][1] else 1 / ratio


def read_results(page: str) -> list[Result]:
    rows = [[cell.strip() for cell in line.split("|")[1:-1]] for line in page.splitlines() if line.startswith("|")]
    results = []
    for measure in PLOTTED:
        matches = [row for row in rows if row[0] == measure]
        if len(matches) != 1:
            sys.exit(f"{PAGE.name} must have exactly one row named '{measure}', and has {len(matches)}")
        results.append(Result(*matches[0][:4]))
    return results


def text(x: float, y: float, content: str, anchor: str = "start", color: str = "#222") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}" fill="{color}">{html.escape(content)}</text>'


def draw_row(result: Result, y: int) -> list[str]:
    advantage = result.advantage()
    length = abs(math.log10(advantage)) * PIXELS_PER_DECADE
    factor = max(advantage, 1 / advantage)
    label = f"{factor:.0f}x" if factor >= 10 else f"{factor:.1f}x"
    if advantage >= 1:
        left, color = float(PARITY_X), OTTLA_COLOR
        factor_text = text(PARITY_X + length + 6, y + 14, label)
    else:
        left, color = PARITY_X - length, KAFKA_COLOR
        factor_text = text(left - 6, y + 14, label, "end")
    return [
        text(16, y + 14, result.measure),
        f'<rect x="{left:.1f}" y="{y}" width="{length:.1f}" height="18" fill="{color}"/>',
        factor_text,
        text(WIDTH - 16, y + 14, f"{result.ottla} / {result.kafka} {result.unit}", "end", "#555"),
    ]


def draw(results: list[Result]) -> str:
    height = TOP + ROW_HEIGHT * len(results) + 8
    size = f'width="{WIDTH}" height="{height}"'
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" {size} {FONT}>',
        f'<rect {size} fill="#fff"/>',
        text(16, 26, "Ottla (syncing) beside Apache Kafka (not syncing): one node, two cores, logarithmic scale"),
        text(PARITY_X - 8, TOP - 14, "Kafka is better", "end", KAFKA_COLOR),
        text(PARITY_X + 8, TOP - 14, "Ottla is better", "start", OTTLA_COLOR),
        text(WIDTH - 16, TOP - 14, "Ottla / Kafka", "end", "#555"),
    ]
    for index, result in enumerate(results):
        parts += draw_row(result, TOP + ROW_HEIGHT * index)
    parts.append(f'<line x1="{PARITY_X}" y1="{TOP - 28}" x2="{PARITY_X}" y2="{height - 10}" stroke="#222"/>')
    return "\n".join([*parts, "</svg>"])


if __name__ == "__main__":
    print(draw(read_results(PAGE.read_text(encoding="utf-8"))))
