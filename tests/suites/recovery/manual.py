# SPDX-License-Identifier: Apache-2.0
"""The commands of docs/RECOVERY.md, so that the tests run what the page says."""

import pathlib
import re
import shlex

PAGE = pathlib.Path(__file__).resolve().parents[3] / "docs/RECOVERY.md"


def section(title: str) -> str:
    return PAGE.read_text().split(f"\n## {title}\n")[1].split("\n## ")[0]


def commands(title: str, **values: object) -> list[list[str]]:
    """The arguments of each `ottla` line in the section's code blocks, with `values` for words such as COPY."""
    lines = re.findall(r"^ *ottla (.*)$", section(title), re.MULTILINE)
    return [[str(values.get(word, word)) for word in shlex.split(line, comments=True)] for line in lines]


def overrides(title: str) -> dict[str, str]:
    return dict(re.findall(r"--override ([a-z.]+)=(\w+)", section(title)))
