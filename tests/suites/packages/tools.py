# SPDX-License-Identifier: Apache-2.0
"""The packed files, and programs from PyPI and conda-forge, which are kept in the user's cache."""

import atexit
import functools
import hashlib
import os
import pathlib
import shutil
import sys
import tempfile

from tests.support.harness import OTTLA, run

ROOT = pathlib.Path(__file__).resolve().parents[3]
VERSION = run(OTTLA, "version").stdout.decode().split()[1]
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "ottla")


@functools.cache
def packed_by(verb):
    """The folder that this verb of `./dev` has made of $OTTLA, unless $OTTLA_PACKAGES names one."""
    if packed := os.environ.get("OTTLA_PACKAGES"):
        return pathlib.Path(packed).resolve()
    folder = pathlib.Path(tempfile.mkdtemp())
    atexit.register(shutil.rmtree, folder)
    folder.chmod(0o755)
    print(run(str(ROOT / "dev"), verb, "--program", OTTLA, "--out", str(folder), timeout=1800).stdout.decode())
    return folder


def cached(packages, fill):
    folder = CACHE / f"packages-{hashlib.sha256(' '.join(packages).encode()).hexdigest()[:12]}"
    if not (folder / "complete").exists():
        shutil.rmtree(folder, ignore_errors=True)
        fill(str(folder))
        (folder / "complete").touch()
    return folder


def from_pypi(*packages):
    """Returns a virtual environment."""

    def fill(folder):
        run(sys.executable, "-m", "venv", folder, timeout=900)
        run(f"{folder}/bin/pip", "install", "--quiet", "--no-compile", *packages, timeout=900)

    return cached(packages, fill)


def from_conda_forge(*packages):
    """Returns their prefix."""
    create = ["micromamba", "create", "--quiet", "--yes", "-c", "conda-forge", *packages, "-p"]
    return cached(packages, lambda folder: run(*create, folder, timeout=900))
