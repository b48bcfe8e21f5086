# SPDX-License-Identifier: Apache-2.0
"""Talks to `ottla sandbox` as a user's test would. It retries nothing, so a response that comes too early shows."""

import json
import os
import pathlib
import subprocess

from tests.support.harness import OTTLA, STOP_LIMIT_SECONDS

PROGRAM = os.path.abspath(OTTLA)


class Sandbox:
    """`with Sandbox("--nodes", "3") as box:` waits for the first line. Keywords go to Popen."""

    def __init__(self, *words: str, **options) -> None:
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        self.process = subprocess.Popen([PROGRAM, "sandbox", *words], text=True, **pipes | options)

    def __enter__(self) -> "Sandbox":
        self.first = self.read()
        self.address = self.first["bootstrap_servers"]
        self.folder = pathlib.Path(self.first["folder"])
        self.nodes = {node["id"]: node for node in self.first["nodes"]}
        self.ports = {number: int(node["address"].split(":")[1]) for number, node in self.nodes.items()}
        self.pids = [node["pid"] for node in self.nodes.values()]
        return self

    def __exit__(self, kind, *_) -> None:
        if kind is not None:
            for log in sorted(self.folder.glob("*.log")):
                print(f"---- {log.name}", *log.read_text(errors="replace").splitlines()[-30:], sep="\n")
        with self.process:
            self.process.terminate()
            self.process.wait(STOP_LIMIT_SECONDS)

    def read(self) -> dict:
        line = self.process.stdout.readline()
        assert line, f"the sandbox has ended: {self.process.stderr.read()}"
        return json.loads(line)

    def write(self, line: str) -> None:
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()

    def send(self, command: str, **fields) -> dict:
        self.write(json.dumps({"command": command} | fields))
        return self.read()

    def do(self, command: str, **fields) -> dict:
        response = self.send(command, **fields)
        assert response["ok"], f"{command} {fields}: {response}"
        return response

    def error(self, command: str, **fields) -> str:
        response = self.send(command, **fields)
        assert not response["ok"], f"{command} {fields} has succeeded"
        return response["error"]


def state_of(pid: int) -> str:
    """The letter of /proc/PID/stat, or X for a process that has ended."""
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0].replace("Z", "X")
    except OSError:
        return "X"
