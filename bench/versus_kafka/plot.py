# SPDX-License-Identifier: Apache-2.0
"""Draws the README's rows as SVG: the factor between the two brokers, on a logarithmic scale."""

import html
import math

from bench.versus_kafka import figures
from bench.versus_kafka.results import Comparison, Results

WIDTH, TOP, ROW_HEIGHT = 940, 76, 28
BARS_LEFT, BARS_WIDTH, MAX_PIXELS_PER_DECADE = 390, 320, 160
COLORS = {"Ottla": "#1f6fb2", "Kafka": "#c8651b", "level": "#999"}
FONT = 'font-family="Helvetica, Arial, sans-serif" font-size="13"'


def text(x: float, y: float, content: str, anchor: str = "start", color: str = "#222") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}" fill="{color}">{html.escape(content)}</text>'


def draw_row(one: Comparison, y: int, parity: float, pixels_per_decade: float) -> list[str]:
    end = parity + math.log10(one.advantage()) * pixels_per_decade
    factor = max(one.advantage(), 1 / one.advantage())
    label = "level" if one.ahead() == "level" else f"{factor:.{0 if factor >= 10 else 1}f}x"
    return [
        text(16, y + 14, one.figure.label.replace("`", "")),
        f'<rect x="{min(parity, end):.1f}" y="{y}" width="{abs(end - parity):.1f}" height="18" '
        f'fill="{COLORS[one.ahead()]}"/>',
        text(end + 6, y + 14, label) if end >= parity else text(end - 6, y + 14, label, "end"),
        text(WIDTH - 16, y + 14, f"{' / '.join(one.medians())} {one.figure.unit}", "end", "#555"),
    ]


def draw(results: Results) -> str:
    rows = sorted(filter(None, map(results.compare, figures.HEADLINES)), key=Comparison.advantage, reverse=True)
    decades = [-0.1, 0.1, *(math.log10(one.advantage()) for one in rows)]
    pixels_per_decade = min(MAX_PIXELS_PER_DECADE, BARS_WIDTH / (max(decades) - min(decades)))
    parity = BARS_LEFT - min(decades) * pixels_per_decade
    height = TOP + ROW_HEIGHT * len(rows) + 8
    size = f'width="{WIDTH}" height="{height}"'
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" {size} {FONT}>',
        f'<rect {size} fill="#fff"/>',
        text(16, 26, f"Ottla (syncing) beside Apache Kafka (not syncing): {results.facts['cpus']} cores, "
                     "logarithmic scale"),
        text(parity - 8, TOP - 14, "Kafka is better", "end", COLORS["Kafka"]),
        text(parity + 8, TOP - 14, "Ottla is better", "start", COLORS["Ottla"]),
        text(WIDTH - 16, TOP - 14, "Ottla / Kafka", "end", "#555"),
    ]
    for index, one in enumerate(rows):
        parts += draw_row(one, TOP + ROW_HEIGHT * index, parity, pixels_per_decade)
    parts.append(f'<line x1="{parity:.0f}" y1="{TOP - 28}" x2="{parity:.0f}" y2="{height - 10}" stroke="#222"/>')
    return "\n".join([*parts, "</svg>\n"])
