# SPDX-License-Identifier: Apache-2.0
"""A client of `ottla sandbox`, which owns the nodes, checks all arguments and enforces all timeouts."""

from __future__ import annotations

import contextlib
import json
import os
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Any, cast

import _ottla_program

_MAX_LOG_LINES = 100
_MAX_LOG_BYTES = 64 * 1024


class ClusterError(RuntimeError):
    """The cluster did not start, or a command was refused or timed out."""


@dataclass
class Node:
    id: int
    address: str
    pid: int
    log: Path
    schema_registry_url: str
    console_url: str


def _program() -> str:
    if chosen := os.environ.get("OTTLA_PROGRAM"):
        return chosen
    if not os.path.exists(_ottla_program.PATH):
        raise ClusterError(_ottla_program.MISSING)
    return _ottla_program.PATH


def _topic_options(topics: Mapping[str, int] | Iterable[str]) -> list[str]:
    if isinstance(topics, Mapping):
        topics = [f"{name}:{partitions}" for name, partitions in topics.items()]
    elif isinstance(topics, str):
        topics = [topics]
    return [word for topic in topics for word in ("--topic", str(topic))]


def _override_options(overrides: Mapping[str, str | int | float | bool]) -> list[str]:
    if not isinstance(overrides, Mapping) or any(isinstance(value, (list, tuple)) for value in overrides.values()):
        raise ClusterError('overrides must map settings to single values, as in {"log.cleanup.policy": "compact"}')
    texts = {key: str(value).lower() if isinstance(value, bool) else value for key, value in overrides.items()}
    return [word for key, text in texts.items() for word in ("--override", f"{key}={text}")]


def _tail(file: IO[bytes]) -> str:
    """It does not move the file's offset, which a writer may share."""
    start = max(0, os.fstat(file.fileno()).st_size - _MAX_LOG_BYTES)
    lines = os.pread(file.fileno(), _MAX_LOG_BYTES, start).decode(errors="replace").splitlines()
    return "\n".join(lines[-_MAX_LOG_LINES:])


class Cluster:
    """Starts one or three nodes on free ports, and returns when they serve.

    `topics` has names, or maps names to their numbers of partitions. `overrides` has settings for every node, and
    `port` fixes the port of node 1. `timeout_ms` applies to the start, and to each command that gives none.

    Each method returns when clients can see its effect, or raises ClusterError. Threads may share a cluster; their
    commands run one after the other. The nodes and their data last until `close`, or until this process ends.
    """

    def __init__(
        self,
        nodes: int = 1,
        *,
        topics: Mapping[str, int] | Iterable[str] = (),
        overrides: Mapping[str, str | int | float | bool] | None = None,
        port: int | None = None,
        timeout_ms: int | None = None,
    ) -> None:
        words = [_program(), "sandbox", *_topic_options(topics), *_override_options(overrides or {})]
        for option, value in (("--nodes", nodes), ("--port", port), ("--timeout-ms", timeout_ms)):
            if value is not None:
                words += [option, str(value)]
        self.nodes: list[Node] = []
        self._lock = threading.Lock()
        self._pending_responses = 0
        self._final_logs: str | None = None
        self._errors = tempfile.TemporaryFile()
        try:
            # In a session of its own, Ctrl-C reaches only the tests, whose teardown may still need the cluster.
            self._process = subprocess.Popen(
                words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self._errors, start_new_session=True
            )
        except OSError as error:
            self._errors.close()
            raise ClusterError(f"cannot run {words[0]}: {error.strerror}") from error
        self._commands = cast("IO[bytes]", self._process.stdin)
        self._responses = cast("IO[bytes]", self._process.stdout)
        try:
            ready = self._read()
        except BaseException:
            self.close()
            raise
        self.bootstrap_servers: str = ready["bootstrap_servers"]
        self.schema_registry_url: str = ready["schema_registry_url"]
        self.console_url: str = ready["console_url"]
        self.folder: Path = Path(ready["folder"])
        for node in ready["nodes"]:
            urls = node["schema_registry_url"], node["console_url"]
            self.nodes.append(Node(node["id"], node["address"], node["pid"], Path(node["log"]), *urls))

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        """Prints the logs if the block failed, so that a test runner shows them beside the failure."""
        self.close()
        if error is not None and not isinstance(error, (KeyboardInterrupt, GeneratorExit, SystemExit)):
            print(self.logs(), file=sys.stderr)

    def stop(self, node: int, *, timeout_ms: int | None = None) -> None:
        """Shuts the node down cleanly."""
        self._request("stop", node=node, timeout_ms=timeout_ms)

    def kill(self, node: int, *, timeout_ms: int | None = None) -> None:
        """Crashes the node with SIGKILL."""
        self._request("kill", node=node, timeout_ms=timeout_ms)

    def start(self, node: int, *, timeout_ms: int | None = None) -> None:
        """Starts a stopped or killed node again, with its data and ports."""
        pid = self._request("start", node=node, timeout_ms=timeout_ms)["pid"]
        self.nodes[node - 1].pid = pid

    def pause(self, node: int, *, timeout_ms: int | None = None) -> None:
        """Freezes the node with SIGSTOP. Its connections stay open."""
        self._request("pause", node=node, timeout_ms=timeout_ms)

    def resume(self, node: int, *, timeout_ms: int | None = None) -> None:
        """Lets a paused node continue."""
        self._request("resume", node=node, timeout_ms=timeout_ms)

    def leader(self, topic: str, partition: int, *, timeout_ms: int | None = None) -> int:
        """Returns the id of the node that leads the partition."""
        return int(self._request("leader", topic=topic, partition=partition, timeout_ms=timeout_ms)["node"])

    def move_leader(self, topic: str, partition: int, node: int, *, timeout_ms: int | None = None) -> None:
        """Makes the node the partition's leader."""
        self._request("move_leader", topic=topic, partition=partition, node=node, timeout_ms=timeout_ms)

    def wait_for_group(
        self, group: str, *, no_lag: bool = False, members: int | None = None, timeout_ms: int | None = None
    ) -> None:
        """Waits until the group is stable, or with `no_lag` until it has committed all records of its topics."""
        self._request("wait_for_group", group=group, no_lag=no_lag, members=members, timeout_ms=timeout_ms)

    def logs(self) -> str:
        """The last 100 lines of each node's log, also after `close`."""
        if self._final_logs is not None:
            return self._final_logs
        parts = []
        for node in self.nodes:
            # A sandbox that has ended by itself has deleted its folder.
            with contextlib.suppress(FileNotFoundError), node.log.open("rb") as file:
                parts.append(f"node {node.id}:\n{_tail(file)}")
        if errors := _tail(self._errors):
            parts.append(errors)
        return "\n".join(parts)

    @property
    def closed(self) -> bool:
        return self._final_logs is not None

    def close(self) -> None:
        """Kills the nodes and deletes their data. A command that another thread waits for fails."""
        self._final_logs = self.logs()
        # Closing the pipe would not do: a forked child of this process may hold it too.
        self._process.terminate()
        self._process.wait()
        with self._lock:
            for file in (self._commands, self._responses, self._errors):
                with contextlib.suppress(BrokenPipeError):
                    file.close()

    def _read(self) -> dict[str, Any]:
        if line := self._responses.readline():
            return cast("dict[str, Any]", json.loads(line))
        code = self._process.wait()
        if self.closed:
            raise ClusterError("the cluster is closed")
        raise ClusterError(f"the sandbox has ended with exit code {code}\n{_tail(self._errors)}".strip())

    def _request(self, command: str, **fields: object) -> dict[str, Any]:
        given = {key: value for key, value in fields.items() if value is not None}
        line = json.dumps({"command": command} | given, default=lambda _: {})  # The sandbox refuses the wrong type.
        with self._lock:
            if self.closed:
                raise ClusterError("the cluster is closed")
            with contextlib.suppress(BrokenPipeError):  # The read reports why the sandbox has ended.
                self._commands.write(f"{line}\n".encode())
                self._commands.flush()
            # A call that was interrupted, by a test's timeout for example, has left its response unread.
            self._pending_responses += 1
            while self._pending_responses > 0:
                response = self._read()
                self._pending_responses -= 1
        if not response["ok"]:
            raise ClusterError(response["error"])
        return response
