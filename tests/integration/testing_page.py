# SPDX-License-Identifier: Apache-2.0
"""The examples of docs/TESTING.md. Each begins with a comment that has its file's name."""

import pathlib
import re

PAGE = (pathlib.Path(__file__).resolve().parents[2] / "docs/TESTING.md").read_text(encoding="utf-8")


def write_examples(folder):
    for text, name in re.findall(r"(?ms)^```\w+\n((?:#|//) (\w+\.\w+)\n.*?)^```", PAGE):
        pathlib.Path(folder, name).write_text(text, encoding="utf-8")
