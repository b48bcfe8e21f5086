# SPDX-License-Identifier: Apache-2.0
"""The program of an earlier release: OTTLA_OLD if it is that release, or else built from the git history and kept in
the user's cache. The upgrade suite starts from OTTLA_OLD_RELEASE, the release of OTTLA_OLD, or the last release."""

import fcntl
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

COMMITS = {"0.1.0": "78792b5", "0.2.0": "5a930e4", "0.3.0": "39992f4", "0.4.0": "066fe21", "0.5.0": "208045f"}
ROOT = pathlib.Path(__file__).resolve().parents[3]
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "ottla")


def given_release():
    if not (given := os.environ.get("OTTLA_OLD")):
        return None
    release = subprocess.check_output([os.path.abspath(given), "version"], text=True).split()[1]
    if release not in COMMITS:
        sys.exit(f"OTTLA_OLD is version {release}, which is none of the releases {', '.join(COMMITS)}")
    return release


GIVEN_RELEASE = given_release()
RELEASE = os.environ.get("OTTLA_OLD_RELEASE") or GIVEN_RELEASE or list(COMMITS)[-1]


def is_at_least(release):
    return list(COMMITS).index(RELEASE) >= list(COMMITS).index(release)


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
    if release == GIVEN_RELEASE:
        return os.path.abspath(os.environ["OTTLA_OLD"])
    cached = CACHE / f"ottla-{COMMITS[release]}"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(f"{cached}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not cached.exists():
            build(cached, COMMITS[release])
    return str(cached)
