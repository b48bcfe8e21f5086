# SPDX-License-Identifier: Apache-2.0
"""The cluster that consoles and exporters are shown: a classic, a transactional, a KIP-848 and an empty group."""
import pathlib

from tests.suites.clients import toolchains

CLASSIC = ["read-eager", "copy-eager"]
ACTIVE = [*CLASSIC, "read-consumer"]
ABANDONED = "read-cooperative"


def client():
    folder = pathlib.Path(__file__).resolve().parent / "librdkafka"
    return [*toolchains.python(folder), folder / "client.py"]


def prepare(scenario):
    """Leaves the scenario's groups with a member and without lag, and an empty one that lags; returns the lag of each."""
    scenario.start()
    scenario.spawn("b", "join", scenario.bootstrap, "b", ABANDONED)
    scenario.until(lambda: min(scenario.committed(ABANDONED)) > 0, f"commits of {ABANDONED}")
    scenario.leave("b")
    scenario.wait_progress()
    scenario.drain()
    return dict.fromkeys(scenario.groups, 0) | {ABANDONED: scenario.sent - sum(scenario.committed(ABANDONED))}
