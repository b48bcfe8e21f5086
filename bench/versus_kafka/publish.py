# SPDX-License-Identifier: Apache-2.0
"""Writes the results of a run into bench/baseline.json, the plot, and the marked parts of the page and the README.

usage: tests/support/python bench/versus_kafka/publish.py [FILE]

FILE has the saved rows of a run. By default it is the baseline, for when only a label has changed.
"""

import pathlib
import re
import statistics
import sys
from collections.abc import Iterable

from bench.versus_kafka import figures, plot
from bench.versus_kafka.results import BASELINE, Comparison, Results, number

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGES = (ROOT / "docs/BENCHMARKS.md", ROOT / "README.md")
PLOT = ROOT / "docs/versus-kafka.svg"
MARKED = re.compile(r"(?s)(<!--bench:([\w-]+)-->\n).*?(<!--/bench-->)")
# A ratio that has changed by less than this since the baseline is within the noise of a virtual machine.
BASELINE_TOLERANCE = 0.15


def table(header: str, rows: Iterable[list[str]]) -> str:
    columns = header.split(", ")
    rule = "|" + "".join("---|" if name in ("measure", "unit", "ratio", "ahead") else "---:|" for name in columns)
    lines = [f"| {' | '.join(cells)} |" for cells in (columns, *rows)]
    return "\n".join([lines[0], rule, *lines[1:]])


def comparisons(results: Results, wanted: list[figures.Figure], other: str = "kafka") -> list[Comparison]:
    return [found for figure in wanted if (found := results.compare(figure, other))]


def first_cells(one: Comparison) -> list[str]:
    return [one.figure.label, one.figure.unit, *one.medians()]


def alone(results: Results, wanted: list[figures.Figure]) -> str:
    def cell(values: list[float]) -> str:
        spread = f" ({number(min(values))}–{number(max(values))})" if len(values) > 1 else ""
        return number(statistics.median(values)) + spread

    return table("measure, unit, Ottla", ([figure.label, figure.unit, cell(values)] for figure in wanted
                                          if (values := results.values(figure, "ottla"))))


def setup(results: Results) -> str:
    text = ("**{ottla} beside Apache Kafka {kafka} on Java {java}.** The machine has {cpus} cores ({cpu}), "
            "{memory_gib} GiB, {system}, Linux {kernel} and {file_system}.").format_map(results.facts)
    if values := results.values(figures.DISK, "ottla"):
        text += f"\nIts disk syncs {number(statistics.median(values))} MB/s in single writes of 1 MiB."
    return text


def rounds(results: Results) -> str:
    timed = {name: row["kafka"] for name, row in results.rows.items() if "kafka" in row}
    most, seconds = max(map(len, timed.values()), default=0), int(str(results.facts["seconds"]))
    text = f"A figure is the median of {most} rounds, most of which are timed for {seconds} to {2 * seconds} s."
    shares = {name: statistics.median(one["compiling"] for one in row) for name, row in timed.items()
              if "compiling" in row[0]}
    if shares:
        worst = max(shares, key=shares.__getitem__)
        text += (f"\nIn them, Kafka still spent {100 * statistics.median(shares.values()):.0f} % of its CPU time "
                 f"compiling in the median row, and at most {100 * shares[worst]:.0f} % (`{worst}`).")
    return text


def parts(results: Results) -> dict[str, str]:
    """The text between each pair of markers, by their name."""
    found = {name: alone(results, wanted) for name, wanted in figures.ALONE.items()}
    for name, wanted in figures.BESIDE_KAFKA.items():
        lines = ([*first_cells(one), one.ratio_with_range(), one.ahead()] for one in comparisons(results, wanted))
        found[name] = table("measure, unit, Ottla, Kafka, ratio, ahead", lines)
    headlines = ([*first_cells(one), one.ahead()] for one in comparisons(results, figures.HEADLINES))
    return found | {"setup": setup(results), "rounds": rounds(results),
                    "headlines": table("measure, unit, Ottla, Kafka, ahead", headlines)}


def filled(page: str, results: Results) -> str:
    texts = parts(results)
    return MARKED.sub(lambda marked: f"{marked[1]}\n{texts[marked[2]]}\n\n{marked[3]}", page)


def changes(results: Results, baseline: Results) -> list[str]:
    """Only ratios to Kafka are compared, since both brokers of one run shared the machine and its noise."""
    lines = []
    for now in comparisons(results, figures.COMPARED):
        before = baseline.compare(now.figure)
        if before is None or (now.range()[0] <= before.range()[1] and before.range()[0] <= now.range()[1]):
            continue
        if abs(now.ratio() - before.ratio()) > BASELINE_TOLERANCE * before.ratio():
            lines.append(f"{'better' if now.advantage() > before.advantage() else 'WORSE'}: {now.figure.row}, "
                         f"{now.figure.label} is {number(now.ratio())} times Kafka's, and was {number(before.ratio())}")
    return lines


def report(results: Results, other: str | None) -> str:
    """What a run prints at its end. `other` is the program of --compare."""
    found = parts(results)
    tables = [found[name] for name in (*figures.BESIDE_KAFKA, *figures.ALONE)]
    texts = [found["setup"], *(text for text in tables if text.count("\n") > 1)]
    if BASELINE.exists():
        lines = changes(results, Results.load(BASELINE)) or ["no ratio has changed beyond the noise"]
        texts.append("\n  ".join(["Beside the baseline:", *lines]))
    if other:
        pairs = comparisons(results, figures.ALL, other)
        cells = ([one.figure.row, *first_cells(one), one.ratio_with_range(), one.ahead("OTHER")] for one in pairs)
        lost = sum(one.ahead("OTHER") == "OTHER" for one in pairs)
        texts += [table("row, measure, unit, Ottla, other, ratio, ahead", cells),
                  f"{other} is ahead beyond the noise in {lost} of {len(pairs)} figures."]
    return "\n\n".join(texts)


def write(results: Results) -> bool:
    """Figures that the run lacks are left out of the tables. Returns whether there are none."""
    rows = {name: {system: found for system, found in row.items() if system in ("ottla", "kafka")}
            for name, row in results.rows.items()}
    published = Results(results.facts, rows)
    published.save(BASELINE)
    PLOT.write_text(plot.draw(published), encoding="utf-8")
    for page in PAGES:
        page.write_text(filled(page.read_text(encoding="utf-8"), published), encoding="utf-8")
    missing = {figure.row for figure in figures.ALL
               if not (published.compare(figure) if figure in figures.COMPARED else published.values(figure, "ottla"))}
    if missing:
        print(f"published without figures of these rows: {' '.join(sorted(missing))}", file=sys.stderr)
    return not missing


if __name__ == "__main__":
    sys.exit(0 if write(Results.load(pathlib.Path(sys.argv[1]) if len(sys.argv) > 1 else BASELINE)) else 1)
