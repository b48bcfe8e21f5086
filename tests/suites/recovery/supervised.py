# SPDX-License-Identifier: Apache-2.0
"""Nodes on the loopback interface that are restarted when they exit, as the systemd unit does it."""

import json
import pathlib
import shutil
import signal
import subprocess
import tempfile
import threading
import unittest
from collections.abc import Callable, Iterable

from tests.support.harness import OTTLA, free_port, is_ready, wait_until

RESTART_SECONDS = 0.5
Done = subprocess.CompletedProcess[str]


class Node:
    host = "127.0.0.1"

    def __init__(self, home: pathlib.Path, number: int, roles: str) -> None:
        self.home, self.number, self.roles = home, number, roles
        self.data = home / "data"
        self.port, self.admin = free_port(following=1), free_port()
        self.program = OTTLA
        self.settings: dict[str, object] = {}
        self.exits = 0
        self._stopping = threading.Event()
        self._signal = signal.SIGKILL
        self._supervisor: threading.Thread | None = None
        (home / "log").touch()

    def _write_properties(self) -> None:
        listeners = {
            "broker": f"PLAINTEXT://{self.host}:{self.port}",
            "controller": f"CONTROLLER://{self.host}:{self.port + 1}",
        }
        settings = {
            "node.id": self.number,
            "cluster.id": "4L6g3nShT-eMCtK--X86sw",
            "process.roles": self.roles,
            "listeners": ",".join(listeners[role] for role in self.roles.split(",")),
            "controller.listener.names": "CONTROLLER",
            "admin.listener": f"{self.host}:{self.admin}",
            "log.dirs": self.data,
            "ottla.shards": 1,
            "log.retention.check.interval.ms": 200,
        } | self.settings
        (self.home / "server.properties").write_text("".join(f"{key}={value}\n" for key, value in settings.items()))

    def start(self) -> None:
        if self._supervisor is None:
            self._write_properties()
            self._stopping.clear()
            self._supervisor = threading.Thread(target=self._supervise)
            self._supervisor.start()

    def _supervise(self) -> None:
        words = [self.program, "start", "server.properties"]
        while not self._stopping.is_set():
            with (self.home / "log").open("a") as log, subprocess.Popen(words, cwd=self.home, stderr=log) as process:
                while process.poll() is None:
                    if self._stopping.wait(0.05):
                        process.send_signal(self._signal)
                        return
            self.exits += 1
            self._stopping.wait(RESTART_SECONDS)

    def stop(self, how: signal.Signals = signal.SIGKILL) -> None:
        if self._supervisor is not None:
            self._signal = how
            self._stopping.set()
            self._supervisor.join()
            self._supervisor = None

    def replace_disk(self, copy: pathlib.Path | None = None) -> None:
        self.stop()
        shutil.rmtree(self.data)
        if copy:
            shutil.copytree(copy, self.data)

    def copy_disk(self) -> pathlib.Path:
        self.stop()
        return shutil.copytree(self.data, pathlib.Path(tempfile.mkdtemp(dir=self.home), "copy"))

    def run(self, *words: str, code: int = 0, timeout: float = 60) -> Done:
        """An offline command, in the folder of server.properties. It is killed at the timeout."""
        self._write_properties()
        done = subprocess.run(
            [OTTLA, *words], cwd=self.home, capture_output=True, text=True, timeout=timeout, check=False
        )
        assert done.returncode == code, done
        return done

    def log(self) -> str:
        return (self.home / "log").read_text()

    def is_ready(self) -> bool:
        try:
            return is_ready(self)
        except OSError:
            return False


def voter_list(nodes: Iterable[Node]) -> str:
    return ",".join(f"{node.number}@{node.host}:{node.port + 1}" for node in nodes)


class ClusterCase(unittest.TestCase):
    def setUp(self) -> None:
        self.nodes: list[Node] = []
        self.records: dict[str, list[str]] = {}
        self.is_dynamic = False

    @property
    def controllers(self) -> list[Node]:
        return [node for node in self.nodes if "controller" in node.roles]

    @property
    def brokers(self) -> list[Node]:
        return [node for node in self.nodes if "broker" in node.roles]

    def new_node(self, number: int, roles: str) -> Node:
        node = Node(pathlib.Path(tempfile.mkdtemp(prefix="ottla-test-")), number, roles)
        self.addCleanup(shutil.rmtree, node.home)
        self.addCleanup(node.stop)
        return node

    def found(self, roles: list[str], *, is_dynamic: bool = False, settings: dict[str, object] | None = None) -> None:
        self.is_dynamic = is_dynamic
        self.nodes = [self.new_node(number, role) for number, role in enumerate(roles, 1)]
        for node in self.nodes:
            node.settings = {"controller.quorum.voters": voter_list(self.controllers)} | (settings or {})
        self.start_all()
        if is_dynamic:
            self.wait(lambda: self.attempt("feature", "upgrade", "kraft.version=1").returncode == 0)
            self.configure_voters()

    def configure_voters(self) -> None:
        servers = ",".join(f"{node.host}:{node.port + 1}" for node in self.controllers)
        for node in self.nodes:
            node.settings["controller.quorum.voters"] = "" if self.is_dynamic else voter_list(self.controllers)
            node.settings["controller.quorum.bootstrap.servers"] = servers if self.is_dynamic else ""

    def start_all(self) -> None:
        for node in self.nodes:
            node.start()
        self.wait(lambda: all(map(Node.is_ready, self.nodes)) and self.attempt("cluster", "health").returncode == 0)

    def stop_all(self, how: signal.Signals = signal.SIGKILL) -> None:
        """All at once, so that the ISRs stay as they are."""
        threads = [threading.Thread(target=node.stop, args=(how,)) for node in self.nodes]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()

    def wait(self, condition: Callable[[], object]) -> None:
        try:
            wait_until(condition)
        except AssertionError:
            for node in self.nodes:
                print(f"---- node {node.number}", *node.log().splitlines()[-15:], sep="\n")
            raise

    def attempt(self, *words: str, stdin: str = "") -> Done:
        servers = ",".join(f"{node.host}:{node.port}" for node in self.brokers)
        words = (OTTLA, *words, "--bootstrap-server", servers)
        return subprocess.run(words, input=stdin, capture_output=True, text=True, timeout=90, check=False)

    def ottla(self, *words: str, stdin: str = "") -> str:
        done = self.attempt(*words, stdin=stdin)
        self.assertEqual(done.returncode, 0, done)
        return done.stdout

    def rows(self, *words: str) -> list[dict]:
        return json.loads(self.ottla(*words, "--output", "json"))

    def leader(self) -> Node:
        number = next(row["node"] for row in self.rows("quorum", "describe") if row["role"] == "leader")
        return next(node for node in self.nodes if node.number == number)

    def create(self, topic: str, *options: str) -> None:
        self.ottla("topic", "create", topic, "--replication-factor", str(len(self.brokers)), *options)

    def write(self, topic: str) -> None:
        known = self.records.setdefault(topic, [])
        more = [f"{topic} {len(known) + number}" for number in range(50)]
        self.ottla("produce", topic, stdin="".join(f"{record}\n" for record in more))
        known += more

    def fill(self, topic: str) -> None:
        self.create(topic, "--partitions", "3")
        self.write(topic)

    def expect_records(self) -> None:
        """Every topic takes more records, and has all that were ever written."""
        for topic, records in self.records.items():
            self.write(topic)
            read = self.ottla("consume", topic, "--from-beginning", "--max-messages", str(len(records)))
            self.assertCountEqual(read.splitlines(), records)


COMBINED = ["broker,controller"] * 3
DEDICATED = ["controller"] * 3 + ["broker"] * 3
