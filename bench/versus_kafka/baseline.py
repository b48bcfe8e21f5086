# SPDX-License-Identifier: Apache-2.0
"""A stored run to compare later ones with. Only ratios to Kafka are compared, since both brokers of one run shared the
machine and its noise."""

import json
import pathlib
from typing import Any

import report

Row = dict[str, Any]
# A smaller change is within the noise of a virtual machine.
TOLERANCE = 0.15


def ratios_of(rows: list[Row]) -> dict[str, Row]:
    ours = [row for row in rows if row["contestant"] == "ottla" and row.get("ratio") and row.get("ratio_spread")]
    return {f"{row['measure']}/{row['metric']}": row for row in ours}


def load(path: pathlib.Path) -> dict[str, dict[str, Any]]:
    return json.loads(path.read_text(encoding="utf-8")) if path.exists() else {}


def save(path: pathlib.Path, rows: list[Row]) -> None:
    """Measures that did not run keep their entries."""
    stored = load(path)
    for key, row in ratios_of(rows).items():
        stored[key] = {"ratio": round(row["ratio"], 4), "spread": [round(end, 4) for end in row["ratio_spread"]]}
    lines = [f" {json.dumps(key)}: {json.dumps(entry)}" for key, entry in sorted(stored.items())]
    path.write_text("{\n" + ",\n".join(lines) + "\n}\n", encoding="utf-8")


def changes(path: pathlib.Path, rows: list[Row]) -> list[str]:
    """A line for each ratio that has changed by more than the tolerance, in all rounds of both runs."""
    stored, lines = load(path), []
    for key, row in ratios_of(rows).items():
        if key not in stored:
            continue
        before, (lowest, highest) = stored[key]["ratio"], stored[key]["spread"]
        overlaps = row["ratio_spread"][0] <= highest and row["ratio_spread"][1] >= lowest
        if overlaps or abs(row["ratio"] / before - 1) <= TOLERANCE:
            continue
        higher_is_better = report.METRICS[row["measure"], row["metric"]][2] is report.HIGHER
        verdict = "better" if (row["ratio"] > before) == higher_is_better else "WORSE"
        lines.append(f"{verdict}: {key} ({row['label']}) is {row['ratio']:.3g} times Kafka's, and was {before:.3g}")
    return sorted(lines)
