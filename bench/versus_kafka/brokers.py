# SPDX-License-Identifier: Apache-2.0
"""The two brokers as processes: a directory and a port each, started and killed by us, one node with both roles."""
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
KAFKA = str(ROOT / "tests/support/kafka/kafka.sh")
# As Apache Kafka's own start script runs a broker.
KAFKA_JAVA = ["-Xmx1G", "-Xms1G", "-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20",
              "-XX:InitiatingHeapOccupancyPercent=35", "-XX:+ExplicitGCInvokesConcurrent", "-Djava.awt.headless=true"]


NODES = (1, 2, 3)
# Of every node; what is acknowledged has reached all three.
SHARED = {"process.roles": "broker,controller", "controller.listener.names": "CONTROLLER",
          "inter.broker.listener.name": "PLAINTEXT", "offsets.topic.replication.factor": 3}
CLUSTER_ID = "0tt1aBench0f3N0desAAAA"


def two_free_ports():
    """A port with the one behind it: Kafka's controller takes the second."""
    while True:
        with socket.socket() as first, socket.socket() as second:
            first.bind(("127.0.0.1", 0))
            port = first.getsockname()[1]
            try:
                second.bind(("127.0.0.1", port + 1))
            except (OSError, OverflowError):
                continue
            return port


class Broker:
    """One process; `prepare` makes its empty directory, `start` returns when it was executed (monotonic ns)."""

    def __init__(self, parent):
        self.directory = tempfile.mkdtemp(prefix=f"{self.name}-", dir=parent)
        self.port = two_free_ports()
        self.address = f"127.0.0.1:{self.port}"
        self.overrides = []
        self.process = None

    def prepare(self):
        """Nothing for Ottla: an empty directory formats itself, and that is part of what `start` costs."""

    def start(self):
        with open(os.path.join(self.directory, "broker.log"), "ab") as log:
            began = time.monotonic_ns()
            self.process = subprocess.Popen(self.command(), stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            cwd=self.directory)
        return began

    @property
    def pid(self):
        return self.process.pid

    def kill(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None

    def remove(self):
        self.kill()
        shutil.rmtree(self.directory, ignore_errors=True)


class Ottla(Broker):
    name = "ottla"

    def __init__(self, parent, programs, overrides=()):
        super().__init__(parent)
        self.programs = programs
        # The trash would keep the topics of earlier rounds, and fill the disk that both brokers share.
        self.overrides = ["ottla.trash.retention.ms=0", *overrides]

    def command(self):
        words = [self.programs["ottla"], "start"]
        for pair in (f"listeners=PLAINTEXT://{self.address}", f"log.dirs={self.directory}/data", *self.overrides):
            words += ["--override", pair]
        return words


class Kafka(Broker):
    name = "kafka"

    def __init__(self, parent, programs):
        super().__init__(parent)
        self.jars = programs["jars"]

    def prepare(self):
        """Formatting is a step of its own, before the clock runs."""
        subprocess.run([KAFKA, "format", self.directory, str(self.port)], check=True, stdin=subprocess.DEVNULL,
                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        with open(f"{self.directory}/kafka.properties", "a", encoding="utf-8") as properties:
            properties.writelines(f"{pair}\n" for pair in self.overrides)

    def command(self):
        logging = [f"-Dlog4j2.configurationFile={ROOT}/tests/support/kafka/log4j2.properties", "-Dlog4j2.disable.jmx=true"]
        return ["java", *KAFKA_JAVA, *logging, "-cp", f"{self.jars}/*", "kafka.Kafka",
                f"{self.directory}/kafka.properties"]


class Member:
    """What a node of three is told besides: where the others are."""

    number = 0
    voters = ""

    def join(self, number, voters):
        self.number, self.voters = number, voters

    def settings(self):
        return SHARED | {
            "node.id": self.number,
            "controller.quorum.voters": self.voters,
            "listeners": f"PLAINTEXT://{self.address},CONTROLLER://127.0.0.1:{self.port + 1}",
            "log.dirs": f"{self.directory}/data",
        }


class OttlaMember(Member, Ottla):
    def command(self):
        words = [self.programs["ottla"], "start"]
        for name, value in (self.settings() | {"cluster.id": CLUSTER_ID, "admin.listener": ""}).items():
            words += ["--override", f"{name}={value}"]
        return words + [word for pair in self.overrides for word in ("--override", pair)]


class KafkaMember(Member, Kafka):
    def prepare(self):
        properties = pathlib.Path(self.directory, "kafka.properties")
        pairs = [*(f"{name}={value}" for name, value in self.settings().items()), *self.overrides]
        properties.write_text("".join(f"{pair}\n" for pair in pairs), encoding="utf-8")
        subprocess.run([KAFKA, "run", "kafka.tools.StorageTool", "format", "-c", str(properties), "-t", CLUSTER_ID],
                       check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def nodes_of(system, parents, programs):
    """A node in each of one or three folders, neither prepared nor started."""
    alone, member = {"ottla": (Ottla, OttlaMember), "kafka": (Kafka, KafkaMember)}[system]
    if len(parents) == 1:
        return [alone(parents[0], programs)]
    nodes = [member(parent, programs) for parent in parents]
    voters = ",".join(f"{number}@127.0.0.1:{node.port + 1}" for number, node in zip(NODES, nodes))
    for number, node in zip(NODES, nodes):
        node.join(number, voters)
    return nodes
