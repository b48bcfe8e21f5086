# SPDX-License-Identifier: Apache-2.0
"""Tests wait for a condition, and never for a time."""

import time
from collections.abc import Callable
from typing import TypeVar

Value = TypeVar("Value")


def wait_until(
    condition: Callable[[], Value | None],
    limit: float = 60,
    *,
    what: str | Callable[[], object] = "the condition",
    pause: float = 0.1,
) -> Value:
    """The first true value of `condition`, which is called every `pause` seconds. After `limit` seconds it fails with
    `what`. A function in that place is called only then."""
    deadline = time.monotonic() + limit
    while not (value := condition()):
        if time.monotonic() >= deadline:
            raise AssertionError(f"not within {limit} s: {what() if callable(what) else what}")
        time.sleep(pause)
    return value
