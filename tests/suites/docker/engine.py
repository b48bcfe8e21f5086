# SPDX-License-Identifier: Apache-2.0
"""What the Docker suites share: an engine of their own (engine.sh), the image, and containers.

They need root and Debian's packages. $OTTLA is put into the image as it is, so that nothing is compiled here; with
OTTLA_FROM_SOURCE=1 the image is built from the source alone. The engine reaches no registry but that of
mock_registry.py. OTTLA_DOCKER=old or new runs only that generation (generations.py).
"""

import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import uuid
from unittest import mock

from tests.suites.docker import generations
from tests.suites.docker.mock_registry import MockRegistry
from tests.support.harness import wait_until

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
os.environ["DOCKER_HOST"] = f"unix://{os.environ.setdefault('DOCKER_DIR', '/tmp/ottla-docker')}/docker.sock"
PREFIX = "ottla-image-test"
IMAGE = os.environ["OTTLA_IMAGE"] = f"{PREFIX}:latest"
PACKAGES = ["docker.io", "docker-compose", "debootstrap", "iptables", "iproute2", "kcat", "openssl"]
REGISTRY = MockRegistry()


def run(*words, stdin="", check=True, timeout=180, cwd=None):
    words = [str(word) for word in words]
    done = subprocess.run(words, input=stdin, capture_output=True, text=True, timeout=timeout, cwd=cwd)
    if check and done.returncode != 0:
        raise AssertionError(f"{' '.join(words)} exited with {done.returncode}:\n{done.stdout}{done.stderr}"[-6000:])
    return done


def ottla(*words, **options):
    """The program on this machine, as a client."""
    return run(os.environ["OTTLA"], *words, **options)


def copy_checkout(folder):
    """The files that the image and the compose files need, with $OTTLA as docker/ottla."""
    names = ["docker", "docs/monitoring"]
    files = ["LICENSE", ".dockerignore"]
    if from_source := os.environ.get("OTTLA_FROM_SOURCE"):
        names += ["cmake", "config", "include", "src"]
        files += ["CMakeLists.txt", "CMakePresets.json", "dev"]
    for name in names:
        shutil.copytree(ROOT / name, f"{folder}/{name}", ignore=shutil.ignore_patterns("secrets"))
    for name in files:
        shutil.copy(ROOT / name, folder)
    if not from_source:
        run("strip", "-o", f"{folder}/docker/ottla", os.environ["OTTLA"])


def build_image(tag=IMAGE, *options):
    with tempfile.TemporaryDirectory() as context:
        copy_checkout(context)
        run("docker", "build", "-q", "-t", tag, *options, "-f", f"{context}/docker/Dockerfile", context, timeout=3600)


def inspect(name):
    return json.loads(run("docker", "inspect", name).stdout)[0]


def logs(name):
    done = run("docker", "logs", name)
    return done.stdout + done.stderr


def warnings_in(log):
    return re.findall(r"(?m)\dZ W (.*)$", log)


def wait_healthy(*names):
    def is_healthy(name):
        state = inspect(name)["State"]
        assert state["Status"] != "exited", f"it exited with {state['ExitCode']}:\n{logs(name)}"
        return state["Health"]["Status"] == "healthy"

    wait_until(lambda: all(map(is_healthy, names)), 90, what=lambda: "not healthy:\n" + "".join(map(logs, names)))


def wait_ready(name):
    """As test libraries wait. Returns the log."""

    def ready_log():
        is_running = inspect(name)["State"]["Running"]
        text = logs(name)
        assert is_running, f"it exited:\n{text}"
        return "Kafka Server started" in text.rpartition("stopping")[2] and text

    return wait_until(ready_log, 90, what=lambda: logs(name))


def variables(**values):
    return [word for name, value in values.items() for word in ("-e", f"{name}={value}")]


@contextlib.contextmanager
def container(*words):
    """Runs in the background, and is removed with its anonymous volumes."""
    name = f"{PREFIX}-{uuid.uuid4().hex[:8]}"
    try:
        run("docker", "run", "-d", "--name", name, *words)
        yield name
    finally:
        run("docker", "rm", "-f", "-v", name, check=False)


def published(name, port=9092):
    return run("docker", "port", name, port).stdout.split()[0]


class Project:
    """Compose files under a project name of the tests."""

    def __init__(self, name, *files):
        self.name = f"{PREFIX}-{name}"
        self.network = f"{self.name}_default"
        self.command = ["docker", "compose", "-p", self.name, *(word for file in files for word in ("-f", file))]

    def __call__(self, *words, **options):
        return run(*self.command, *words, **options)

    def containers(self):
        """By the name of their service."""
        row = '{{.Label "com.docker.compose.service"}} {{.ID}}'
        rows = run("docker", "ps", "-a", "-f", f"label=com.docker.compose.project={self.name}", "--format", row).stdout
        return dict(line.split() for line in rows.splitlines())


def passes_on(generation, names):
    print(f"Docker of the {generation} generation", flush=True)
    with tempfile.TemporaryDirectory() as folder:
        settings = generations.environment(generation, pathlib.Path(folder)) | {"DOCKER_PROXY": REGISTRY.url}
        with mock.patch.dict(os.environ, settings):
            try:
                if pathlib.Path(os.environ["DOCKER_DIR"], "dockerd.pid").exists():
                    run(HERE / "engine.sh", "down")  # An interrupted run has left its engine.
                run(HERE / "engine.sh", "up", timeout=900)
                print(run("docker", "info", "--format", "{{.ServerVersion}} {{.Driver}}").stdout, end="", flush=True)
                build_image()
                result = unittest.main(module=None, argv=[sys.argv[0], *names], verbosity=2, exit=False).result
                return result.wasSuccessful() and result.testsRun > 0
            finally:
                run(HERE / "engine.sh", "down")


def main(*modules, on=("old",)):
    """Runs the tests of these modules, or those that the command line names, on each generation of Docker in `on`.
    Returns the exit code."""
    run(ROOT / "dev", "install", *PACKAGES, timeout=900)
    wanted = os.environ["OTTLA_DOCKER"].split() if "OTTLA_DOCKER" in os.environ else on
    possible = [generation for generation in wanted if generations.install(generation)]
    with REGISTRY:
        passed = [passes_on(generation, sys.argv[1:] or modules) for generation in possible]
    if not all(passed):
        return 1
    return 0 if len(possible) == len(wanted) else 77
