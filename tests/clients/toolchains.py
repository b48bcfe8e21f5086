# SPDX-License-Identifier: Apache-2.0
"""Builds the program in a client's folder into build/clients/, and returns the command that starts it."""
import pathlib
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]


def call(*words, cwd=None):
    if subprocess.run(words, stdin=subprocess.DEVNULL, cwd=cwd).returncode != 0:
        sys.exit(f"{' '.join(map(str, words))} failed; the lines above say why")


def install(*packages):
    call(ROOT / "dev", "install", *packages)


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


def go(folder):
    if shutil.which("go") is None:
        sys.exit("this suite needs Go 1.21 or newer, which fetches the version that go.mod names: https://go.dev/dl")
    program = build_directory(folder) / folder.name
    call("go", "build", "-o", program, ".", cwd=folder)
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
