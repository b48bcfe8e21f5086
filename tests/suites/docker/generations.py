# SPDX-License-Identifier: Apache-2.0
"""The two generations of Docker, which build, pull and name things differently.

old   Debian 12's engine 20.10 with the classic builder, and Compose 1.29
new   Debian 13's engine with the containerd image store, and conda-forge's Compose 5 and buildx

The new one is unpacked into the user's cache, and installs nothing on the machine.
"""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile

from tests.support.debian_packages import Release

COMPOSE, BUILDX = "5.5.1", "0.34.1"
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache")
NEW = CACHE / f"ottla/docker-compose-{COMPOSE}-buildx-{BUILDX}"
# Debian 13's runc needs a newer C library, so the machine's own is used.
PROGRAMS = ("docker", "dockerd", "docker-proxy", "containerd", "containerd-shim-runc-v2")


def unpack_engine(folder):
    files = Release("trixie", folder).unpack("docker.io", "docker-cli", "containerd")
    (NEW / "bin").mkdir(parents=True)
    for name in PROGRAMS:
        shutil.copy(next(files.glob(f"usr/*bin/{name}")), NEW / "bin")


def install(generation):
    """Returns whether the generation can run."""
    if generation not in ("old", "new"):
        raise SystemExit(f"no generation of Docker is named {generation}; there are old and new")
    if generation == "old" or (NEW / "complete").exists():
        return True
    if not shutil.which("micromamba"):
        print("the new generation of Docker was NOT RUN: it needs micromamba, to install Compose and buildx")
        return False
    shutil.rmtree(NEW, ignore_errors=True)
    with tempfile.TemporaryDirectory() as folder:
        unpack_engine(pathlib.Path(folder))
    tools = [f"docker-compose={COMPOSE}", f"docker-buildx={BUILDX}"]
    create = ["micromamba", "create", "--quiet", "--yes", "--no-deps", "-p", NEW / "plugins", "-c", "conda-forge"]
    subprocess.run([*create, *tools], check=True)
    (NEW / "complete").touch()
    return True


def write_plugin(file, version, command):
    """A plugin of the docker command that reports `version`, and otherwise runs `command`."""
    metadata = json.dumps({"SchemaVersion": "0.1.0", "Vendor": "tests", "Version": version})
    file.write_text(f"#!/bin/sh\n[ \"$1\" != docker-cli-plugin-metadata ] || exec echo '{metadata}'\n{command}\n")
    file.chmod(0o755)


def environment(generation, folder):
    """The variables with which `docker`, `docker compose` and engine.sh are of that generation. Fills `folder`."""
    plugins = folder / "cli-plugins"
    plugins.mkdir()
    if generation == "old":
        write_plugin(plugins / "docker-compose", "1.29", 'shift; exec /usr/bin/docker-compose "$@"')
        (folder / "bin").mkdir()
        (folder / "bin/docker").symlink_to("/usr/bin/docker")
        programs, daemon = folder / "bin", {}
    else:
        (plugins / "docker-compose").symlink_to(NEW / "plugins/bin/docker-compose")
        # This build of buildx reports v0.0.0, which Compose refuses.
        buildx = NEW / "plugins/bin/docker-buildx"
        write_plugin(plugins / "docker-buildx", f"v{BUILDX}", f'exec "{buildx}" "$@"')
        programs, daemon = NEW / "bin", {"features": {"containerd-snapshotter": True}}
    path = f"{programs}:{os.environ['PATH']}"
    return {"PATH": path, "DOCKER_CONFIG": str(folder), "DOCKER_DAEMON_JSON": json.dumps(daemon)}
