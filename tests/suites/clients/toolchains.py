# SPDX-License-Identifier: Apache-2.0
"""Builds a client's program into build/clients/, or finds it installed, and returns the command that starts it."""
import json
import os
import pathlib
import shlex
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
# The exit code of a suite that lacks a program. `./dev` does not count it as passed.
NOT_RUN = 77


def call(*words, cwd=None):
    if subprocess.run(words, stdin=subprocess.DEVNULL, cwd=cwd).returncode != 0:
        sys.exit(f"{' '.join(map(str, words))} failed; the lines above say why")


def install(*packages):
    call(ROOT / "dev", "install", *packages)


def installed(name, home):
    """A program that the user has installed: the command in the variable of its name, or the one on the PATH.

    The command is started in another directory, so its paths must be absolute. Says so if there is none.
    """
    variable = name.upper().replace("-", "_")
    if os.environ.get(variable):
        return shlex.split(os.environ[variable])
    if shutil.which(name):
        return [name]
    print(f"NOT RUN {name}: get it from {home}, and put it on the PATH or its start command in {variable}", flush=True)
    return None


def build_directory(folder):
    path = ROOT / "build/clients" / folder.name
    path.mkdir(parents=True, exist_ok=True)
    return path


def python(folder):
    """The interpreter of an environment with the folder's requirements."""
    install("python3-venv")
    build = build_directory(folder)
    if not (build / "bin/pip").exists():
        call(sys.executable, "-m", "venv", build)
    call(build / "bin/pip", "install", "-q", "--disable-pip-version-check", "-r", folder / "requirements.txt")
    return [build / "bin/python"]


def need_go():
    if shutil.which("go") is None:
        sys.exit("this suite needs Go 1.21 or newer, which fetches the version that go.mod names: https://go.dev/dl")


def go(folder):
    need_go()
    program = build_directory(folder) / folder.name
    call("go", "build", "-o", program, ".", cwd=folder)
    return [program]


def go_module(folder, module, package):
    """A program of a published module. `go install` refuses modules that replace some of their dependencies."""
    need_go()
    answer = json.loads(subprocess.run(["go", "mod", "download", "-json", module], stdout=subprocess.PIPE).stdout)
    if "Error" in answer:
        sys.exit(answer["Error"])
    program = build_directory(folder) / folder.name
    # Without optimization and debug information it is built much sooner.
    call("env", "CGO_ENABLED=0", "GOGC=400", "go", "build", "-gcflags=all=-N -l -dwarf=false", "-ldflags=-s -w",
         "-o", program, package, cwd=answer["Dir"])
    return [program]


def node(folder, script):
    if shutil.which("npm") is None:
        install("nodejs", "npm")
    build = build_directory(folder)
    shutil.copy(folder / "package.json", build)
    call("npm", "install", "--loglevel=error", "--no-audit", "--no-fund", "--ignore-scripts", cwd=build)
    return ["env", f"NODE_PATH={build}/node_modules", "node", folder / script]


def java(folder, main_class):
    install("default-jdk-headless", "maven")
    build = build_directory(folder)
    shutil.rmtree(build / "jars", ignore_errors=True)  # They may be of other versions.
    call("env", "MAVEN_OPTS=-XX:TieredStopAtLevel=1", "mvn", "-q", "-B", "-f", folder / "pom.xml", "compile",
         "dependency:copy-dependencies", "-DincludeScope=runtime", f"-DoutputDirectory={build}/jars")
    return ["java", "-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=.",
            "-cp", f"{build}/classes:{build}/jars/*", main_class]
