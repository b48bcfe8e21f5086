# SPDX-License-Identifier: Apache-2.0
"""The program of an earlier release: OTTLA_OLD, or built from the git history and kept in the user's cache."""

import fcntl
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

COMMITS = {"0.1.0": "78792b5", "0.2.0": "5a930e4", "0.3.0": "39992f4"}
RELEASE = os.environ.get("OTTLA_OLD_RELEASE", list(COMMITS)[-1])
ROOT = pathlib.Path(__file__).resolve().parents[3]
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "ottla")


def build(program, commit):
    """Without optimization or debug information, which is the fastest to compile."""
    git = ["git", "-c", "safe.directory=*", "-C", ROOT]
    archive = subprocess.run([*git, "archive", commit], stdout=subprocess.PIPE, check=False)
    if archive.returncode != 0:
        sys.exit(f"this clone lacks commit {commit}: fetch the history, or set OTTLA_OLD to that release's program")
    print(f"building {commit} once, into {program}", flush=True)
    with tempfile.TemporaryDirectory() as source:
        subprocess.run(["tar", "-x", "-C", source], input=archive.stdout, check=True)
        presets = pathlib.Path(source, "CMakePresets.json")
        presets.write_text(re.sub("-O2( -g1)? -DNDEBUG", "-O0 -DNDEBUG", presets.read_text()))
        subprocess.run(
            [f"{source}/dev", "build", "release", "ottla"], env=os.environ | {"CCACHE_DISABLE": "1"}, check=True
        )
        shutil.copy(f"{source}/build/release/ottla", f"{program}.new")
    os.replace(f"{program}.new", program)


def program(release=RELEASE):
    if given := os.environ.get("OTTLA_OLD"):
        return os.path.abspath(given)
    cached = CACHE / f"ottla-{COMMITS[release]}"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(f"{cached}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not cached.exists():
            build(cached, COMMITS[release])
    return str(cached)
