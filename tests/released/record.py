#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writes tests/released/NAME with the binary of a release.

usage: OTTLA=path/to/ottla tests/released/record.py NAME
"""

import contextlib
import getpass
import pathlib
import re
import socket
import subprocess
import sys
import tempfile

import archive
import commands
import contents
import interfaces
from deployment import OTTLA, Deployment, NotYet, eventually, expect
from workload import LAST_VALUE, Workload

# The metadata log keeps the nodes' addresses, and a restored node may dial them before its peers register again.
# No other test listens on this one.
RECORDED_HOST = "127.0.58.1"
KILL_ATTEMPTS = 5


def supported_apis(directory):
    with Deployment(directory, 1, basic=True) as cluster:
        return {text.split()[1] for text in interfaces.api_versions(cluster)}


def write_data(directory, count, how, apis):
    """Returns what the release itself read back, which is checked against what it acknowledged."""
    with Deployment(directory, count, basic="SaslHandshake" not in apis, host=RECORDED_HOST) as cluster:
        workload = Workload(cluster, apis).run()

        def is_settled():
            expect(not archive.files_with(directory, "*/compacted-0/*.log", b"superseded"), "nothing was compacted")
            workload.check(contents.read(cluster, apis))

        eventually(is_settled)
        workload.write_last()
        lines = contents.read(cluster, apis)
        workload.check(lines)
        cluster.kill() if how == "killed" else cluster.stop()
    assert len(list(directory.glob("node-1/orders-0/*.log"))) > 2, "orders-0 has too few segments"
    return lines


def record_data(folder, name, count, how, apis):
    for _ in range(KILL_ATTEMPTS):
        with tempfile.TemporaryDirectory() as path:
            directory = pathlib.Path(path)
            lines = write_data(directory, count, how, apis)
            if how == "killed" and not archive.is_only_in_journals(directory, LAST_VALUE):
                continue
            tar = archive.pack(directory)
            assert tar == archive.pack(directory), "the archive is not reproducible"
            for private in (directory.name, socket.gethostname(), getpass.getuser()):
                assert not re.search(rb"\b%b\b" % re.escape(private.encode()), tar), f"{name} contains '{private}'"
            archive.write(folder / f"{name}.tar.xz", tar)
            archive.write_list(folder / f"{name}.txt", contents.HEADING, lines)
            return
    sys.exit(f"{name}: the last records always reached a segment before the kill")


def record_settings(folder, cluster):
    document = subprocess.check_output([OTTLA, "config", "document"], text=True)
    sections = {text.split("\n")[0].lower().replace(" ", "-"): text for text in document.split("\n## ")[1:]}
    found = interfaces.settings(cluster, [scope for scope in interfaces.RESOURCES if scope in sections])
    for scope, text in sections.items():
        names = re.findall(r"(?m)^\| `([\w.]+)`", text)
        names += re.findall(r"`([\w.]+)`", "".join(re.findall(r"(?m)^Accepted and reported.*", text)))
        if hidden := [name for name in names if (scope, name) not in found]:
            print(f"documented, but not in DescribeConfigs: {scope} {hidden}")
    lines = [contents.line(*key, default) for key, default in sorted(found.items())]
    archive.write_list(folder / "settings.txt", 'SCOPE NAME DEFAULT ("-": none, empty or hidden)', lines)


def record_http(folder, cluster):
    try:
        routes = [
            interfaces.route(cluster, method, path) for path in interfaces.ROUTES for method in ("GET", "HEAD", "POST")
        ]
        metrics = sorted(interfaces.metrics(cluster))
    except ConnectionRefusedError:
        routes = metrics = []
    note = "" if routes else "\nThis release has no HTTP listener."
    archive.write_list(folder / "routes.txt", "METHOD PATH STATUS CONTENT_TYPE" + note, routes)
    archive.write_list(folder / "metrics.txt", "NAME TYPE LABELS" + note, metrics)


def run_until_settled(shell, expected, command):
    """Like Shell.check, this repeats a command that should succeed and fails."""
    results = []

    def attempt():
        results.append(shell.run(command))
        expect((expected, results[-1][0]) != (0, 1), command)

    with contextlib.suppress(NotYet):
        eventually(attempt, timeout=5)
    return results[-1]


def record_commands(folder, shell):
    documented, entries = set(commands.documented_flags()), []
    verbs = {verb for verb, _ in documented}
    for expected, command, _ in commands.parse(archive.read_list(archive.HERE / "commands.txt")):
        if command.startswith("kafka-") and commands.verb_of(command).removesuffix(".sh") not in verbs:
            continue
        code, fields, errors = run_until_settled(shell, expected, command)
        if code not in (expected, commands.USAGE_ERROR):
            print(f"exit code {code}, not {expected}: {command}\n    {errors.strip()[:200]}")
        if code == expected:
            entries.append((code, command, fields))
            if "--output json" in command and len(fields) < 2:
                print(f"no JSON fields: {command}")
    accepted = commands.accepted_flags(entries)
    assert documented <= accepted, f"commands.txt needs lines for {sorted(documented - accepted)}"
    lines = [
        text
        for code, command, fields in entries
        for text in [f"{code} {command}", *sorted(f"    {field}" for field in fields)]
    ]
    archive.write_list(folder / "commands.txt", "EXIT_CODE COMMAND, then PATH TYPE of each JSON field", lines)
    flags = sorted(contents.line(*pair) for pair in accepted)
    archive.write_list(folder / "flags.txt", 'VERB FLAG ("-": the verb itself); commands.txt uses each', flags)


def main():
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    folder = archive.HERE / sys.argv[1]
    if folder.exists():
        sys.exit(f"{folder} exists, and what was released does not change")
    folder.mkdir()
    with tempfile.TemporaryDirectory() as path:
        apis = supported_apis(path)
    sizes = {"one-node": 1, "three-nodes": 3} if "DescribeQuorum" in apis else {"one-node": 1}
    for size, count in sizes.items():
        for how in ("stopped", "killed"):
            record_data(folder, f"{size}-{how}", count, how, apis)
    with tempfile.TemporaryDirectory() as path, interfaces.busy_cluster(pathlib.Path(path), apis) as cluster:
        versions = sorted(interfaces.api_versions(cluster))
        archive.write_list(folder / "api-versions.txt", "LISTENER API MIN_VERSION MAX_VERSION", versions)
        record_settings(folder, cluster)
        record_http(folder, cluster)
        record_commands(folder, commands.Shell(cluster, pathlib.Path(path), folder))


if __name__ == "__main__":
    main()
