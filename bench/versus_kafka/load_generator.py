# SPDX-License-Identifier: Apache-2.0
"""Runs the load generator, ottla_load (bench/load)."""

import json
import os
import subprocess
from collections.abc import Sequence

from bench.versus_kafka import brokers

Figures = dict[str, float]
Load = subprocess.Popen[str]
LIMIT_SECONDS = 300


class Failed(Exception):
    """A step has no valid result."""


def replicas_from(leader: int, nodes: int = len(brokers.NODES)) -> str:
    """The option for a topic with a replica on each node, which the node of that index leads."""
    ids = ",".join(str((leader + step) % nodes + 1) for step in range(nodes))
    return f"--replicas {ids}" if nodes > 1 else ""


class Generator:
    def __init__(self, program: str) -> None:
        self.program = program
        self.running: list[Load] = []

    def start(self, broker: brokers.Broker, words: str) -> Load:
        command = [self.program, *words.split(), "--bootstrap-server", broker.address, "--output", "json"]
        self.running.append(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                             stderr=subprocess.PIPE, text=True))
        return self.running[-1]

    @staticmethod
    def await_warmup(load: Load) -> None:
        """Of a load with --announce."""
        assert load.stdout is not None
        os.read(load.stdout.fileno(), 1)

    def finish(self, load: Load) -> Figures:
        printed, errors = load.communicate(timeout=LIMIT_SECONDS)
        self.running.remove(load)
        if load.returncode != 0:
            raise Failed(f"{load.args!r} ended with {load.returncode}: {errors.strip()} {printed.strip()}")
        figures: Figures = json.loads(printed.strip() or "{}")
        return figures

    def run(self, broker: brokers.Broker, words: str) -> Figures:
        return self.finish(self.start(broker, words))

    def run_on_each(self, nodes: Sequence[brokers.Broker], mode: str, topic: str, options: str) -> list[Figures]:
        """All at once. Each node gets a topic that it leads and the others follow."""
        loads = [self.start(node, f"{mode} {topic}{index} {replicas_from(index, len(nodes))} {options}")
                 for index, node in enumerate(nodes)]
        return [self.finish(load) for load in loads]

    def await_ready(self, nodes: Sequence[brokers.Broker]) -> None:
        """Until each node has stored a record, in the topics ready0, ready1 and so on."""
        self.run_on_each(nodes, "first", "ready", "--partitions 1 --patience 120")

    def kill_all(self) -> None:
        while self.running:
            load = self.running.pop()
            load.kill()
            load.communicate()
