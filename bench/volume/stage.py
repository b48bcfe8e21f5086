# SPDX-License-Identifier: Apache-2.0
"""What a row of the volume benchmark runs on: brokers of one system on new file systems, and the load generator."""

import contextlib
import dataclasses
import json
import os
import subprocess
import tempfile
import time
from collections.abc import Iterator
from typing import Any

import brokers
from control_group import Group
from volume import UNLIMITED, Counts, Limits, Volume

Figures = dict[str, float]
LOCAL = "local"


@dataclasses.dataclass
class Stage:
    """`system` is "kafka" or the path of an Ottla program, and `disk` a file system or LOCAL."""

    system: str
    disk: str
    volumes: list[Volume]
    programs: dict[str, str]
    warmup: int
    seconds: int
    slowdown: int
    behind: int
    overrides: list[str]
    nodes: list[Any] = dataclasses.field(default_factory=list)

    @property
    def is_kafka(self) -> bool:
        return self.system == "kafka"

    @property
    def address(self) -> str:
        return str(self.nodes[0].address)

    def limit(self, limits: Limits) -> None:
        for volume in self.volumes:
            volume.limit(limits)

    @contextlib.contextmanager
    def running(self, limits: Limits, *overrides: str, nodes: int = 1, group: Group | None = None) -> Iterator[None]:
        """The overrides are for Ottla. The brokers run in `group`, if there is one."""
        with contextlib.ExitStack() as stack:
            self.nodes = []
            for volume in self.volumes[:nodes]:
                if self.disk != LOCAL:
                    volume.format(self.disk)
                parent = tempfile.gettempdir() if self.disk == LOCAL else volume.path
                if self.is_kafka:
                    node: Any = (brokers.Kafka if nodes == 1 else brokers.KafkaMember)(parent, self.programs)
                else:
                    settings = ("admin.listener=", *overrides, *self.overrides)
                    kind = brokers.Ottla if nodes == 1 else brokers.OttlaMember
                    node = kind(parent, {"ottla": self.system}, settings)
                self.nodes.append(node)
                stack.callback(node.remove)
            stack.callback(self.limit, UNLIMITED)
            self.limit(limits)
            voters = ",".join(f"{number}@127.0.0.1:{node.port + 1}" for number, node in enumerate(self.nodes, 1))
            for number, node in enumerate(self.nodes, 1):
                if nodes > 1:
                    node.join(number, voters)
                node.prepare()
                node.start(group.inside if group else list)
            self.finish(self.start(f"first ready {'--replicas 1,2,3' if nodes > 1 else ''}"))
            yield

    def start(self, load: str) -> "subprocess.Popen[str]":
        command = [self.programs["load"], *load.split(), "--bootstrap-server", self.address, "--patience", "120"]
        return subprocess.Popen([*command, "--output", "json"], stdout=subprocess.PIPE, text=True)

    @staticmethod
    def finish(load: "subprocess.Popen[str]") -> Figures:
        figures: Figures = json.loads(load.communicate(timeout=1800)[0] or "{}")
        if load.returncode != 0 or figures.get("errors"):
            raise subprocess.SubprocessError(f"{load.args!r} failed: {figures}")
        return figures

    @staticmethod
    def await_warmup(load: "subprocess.Popen[str]") -> None:
        """Of a load with --announce."""
        assert load.stdout is not None
        os.read(load.stdout.fileno(), 1)

    def delete(self, topic: str) -> None:
        subprocess.run([self.programs["ottla"], "topic", "delete", topic, "--bootstrap-server", self.address],
                       check=True, stdout=subprocess.DEVNULL)

    def sync(self) -> None:
        subprocess.run(["sync", "--file-system", self.nodes[0].directory], check=True)

    def measure(self, load: str) -> tuple[Figures, Counts]:
        """A load after a warm-up, and what the first volume did meanwhile."""
        self.finish(self.start(f"{load} --warmup 0 --seconds {self.warmup}"))
        if self.is_kafka:
            self.sync()
        running = self.start(f"{load} --warmup {0 if self.is_kafka else 2} --seconds {self.seconds} --announce")
        self.await_warmup(running)
        before = self.volumes[0].counts()
        time.sleep(self.seconds)
        counts = self.volumes[0].counts().since(before)
        figures = self.finish(running)
        if self.is_kafka:  # What it has left in the page cache counts too.
            self.sync()
            counts = self.volumes[0].counts().since(before)
        return figures, counts
