#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../support/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Writes tests/released/NAME with the binary of a release.

usage: OTTLA=path/to/ottla tests/released/record.py NAME
"""

import contextlib
import functools
import getpass
import pathlib
import re
import socket
import subprocess
import sys
import tempfile

from tests.released import (
    archive, backup, commands, contents, http_requests, interfaces, recovery, relaxed, remote_store, subjects, tails,
    takeover,
)
from tests.released.deployment import (
    CONTINUOUS_BACKUP, OTTLA, REGISTRY, RESTORE_POINTS, VISIBLE_JOURNAL, Deployment, NotYet, eventually, expect,
)
from tests.released.workload import LAST_VALUE

# The metadata log keeps the nodes' addresses, and a restored node may dial them before its peers register again.
# No other test listens on this one.
RECORDED_HOST = "127.0.58.1"
ATTEMPTS = 10
# From 0.6.0 on.
FILES = {
    "stopped": ["node-1/ottla-catalogues"],
    "killed": ["node-1/ottla-journal/catalogue-*", "node-1/ottla+needs-*/partition.metadata"],
}
COMMON_FILES = ["node-1/ottla-stamp", "node-1/*-delete/.ottla-catalogue-segments", f"{archive.STORE}/.ottla/wake"]


def supported_features(directory):
    with Deployment(directory, 1, basic=True) as cluster:
        settings = [contents.line(*key) for key in interfaces.settings(cluster, ["broker"])]
        return interfaces.feature_names(interfaces.api_versions(cluster), settings)


def write_data(count, how, features, directory, expiry_ms=60_000):
    """Returns the contents, which are checked against what the release acknowledged, and any flaw.
    An open transaction times out after `expiry_ms`, which must be longer than this function takes."""
    basic = "SaslHandshake" not in features
    with Deployment(directory, count, features=features, basic=basic, host=RECORDED_HOST) as cluster:
        workload = subjects.write(cluster, expiry_ms=expiry_ms)

        def is_settled():
            expect(not archive.files_with(directory, "*/compacted-0/*.log", b"superseded"), "nothing was compacted")
            workload.check(subjects.read(cluster))
            if remote_store.FEATURE in features:
                backup.expect_complete(cluster)

        eventually(is_settled)
        settled = subjects.read(cluster)
        workload.check(settled)
        lines = workload.write_last(settled)
        if relaxed.applies_to(cluster):
            lines = relaxed.write_last(cluster, lines)
        if how == "stopped" and CONTINUOUS_BACKUP in features:
            topics = [*backup.COPIED_TOPICS, *(name for name, _ in archive.rows(lines, "topic"))]
            eventually(lambda: backup.expect_complete(cluster, topics))
        cluster.kill() if how == "killed" else cluster.stop()
    assert len(list(directory.glob("node-1/orders-0/*.log"))) > 2, "orders-0 has too few segments"
    lines = [text for text in settled if text in lines] + sorted(lines.difference(settled))
    return lines, find_flaw(directory, how, lines)


def write_data_of_every_format(count, how, features, directory):
    lines, flaw = write_data(count, how, features, directory)
    if remote_store.FEATURE in features:
        remote_store.check_files(directory, how)
    if VISIBLE_JOURNAL in features:
        flaw = flaw or archive.find_missing(directory, [*COMMON_FILES, *FILES[how]]) or backup.find_flaw(directory)
    return lines, flaw


def write_incident(incident, directory):
    return incident.write(incident.deployment(directory, host=RECORDED_HOST)), incident.find_flaw(directory)


def find_flaw(directory, how, lines):
    """What went wrong by chance. The last records race with the kill."""
    if how == "killed" and not archive.is_only_in_journals(directory, LAST_VALUE):
        return "the last records reached a segment before the kill"
    if how == "killed" and relaxed.has_topic(lines) and not relaxed.is_only_in_pending_file(directory):
        return "the last relaxed record is not in the pending file alone"
    return None


def find_private_name(directory, tar):
    """Random bytes can spell a short host name."""
    for private in (directory.name, socket.gethostname(), getpass.getuser()):
        if re.search(rb"\b%b\b" % re.escape(private.encode()), tar):
            return f"it contains '{private}'"
    return None


def record_data(folder, name, heading, write):
    for _ in range(ATTEMPTS):
        with tempfile.TemporaryDirectory() as path:
            directory = pathlib.Path(path)
            lines, flaw = write(directory)
            tar = archive.pack(directory)
            assert tar == archive.pack(directory), "the archive is not reproducible"
            if flaw := flaw or find_private_name(directory, tar):
                print(f"{name} is discarded: {flaw}")
                continue
            archive.write(folder / f"{name}.tar.xz", tar)
            archive.write_list(folder / f"{name}.txt", heading, lines)
            return
    sys.exit(f"{name} was discarded {ATTEMPTS} times")


def record_backup(folder, name, features, expect_restored=backup.expect_restored):
    """What the release itself restores from the store in that archive."""
    original = archive.read_list(folder / f"{name}.txt")

    def read(cluster):
        lines = subjects.read(cluster)
        expect_restored(original, lines, features)
        return lines

    with tempfile.TemporaryDirectory() as path:
        with backup.restored_cluster(folder / f"{name}.tar.xz", pathlib.Path(path), features) as cluster:
            lines = eventually(lambda: read(cluster))
    heading = f"After `ottla restore` from the store in {name}.tar.xz, in the format of {name}.txt."
    archive.write_list(folder / f"restored-{name}.txt", heading, lines)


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


def record_requests(folder, cluster):
    entries = []
    for expected, request, _ in commands.parse(archive.read_list(archive.HERE / "requests.txt")):
        entries.append((expected, request, http_requests.check(cluster, expected, request, set())))
    heading = "STATUS LISTENER METHOD PATH [FORMAT] [BODY], then the content type and PATH TYPE of each JSON field"
    archive.write_list(folder / "requests.txt", heading, commands.format_entries(entries))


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
        if code != expected:
            print(f"exit code {code}, not {expected}: {command}\n    {errors.strip()[:200]}")
        else:
            entries.append((code, command, fields))
            if "--output json" in command and len(fields) < 2:
                print(f"no JSON fields: {command}")
    accepted = commands.accepted_flags(entries)
    assert documented <= accepted, f"commands.txt needs lines for {sorted(documented - accepted)}"
    lines = commands.format_entries(entries)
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
        features = supported_features(path)
    sizes = {"one-node": 1, "three-nodes": 3} if "DescribeQuorum" in features else {"one-node": 1}
    for size, count in sizes.items():
        for how in ("stopped", "killed"):
            write = functools.partial(write_data_of_every_format, count, how, features)
            record_data(folder, f"{size}-{how}", subjects.heading(features), write)
        if remote_store.FEATURE in features:
            record_backup(folder, f"{size}-stopped", features)
    for incident in subjects.INCIDENTS:
        if incident.FEATURE in features:
            record_data(folder, incident.NAME, incident.HEADING, functools.partial(write_incident, incident))
    if tails.FEATURE in features:
        record_backup(folder, tails.NAME, tails.FEATURES, tails.expect_restored)
    if RESTORE_POINTS in features:
        names = ["three-nodes-stopped", *(one.NAME for one in (recovery, takeover) if one.FEATURE in features)]
        lines = [text for name in names for text in backup.point_lines(folder, name, features)]
        archive.write_list(folder / "restore-points.txt", backup.POINTS_HEADING, lines)
    with tempfile.TemporaryDirectory() as path, interfaces.busy_cluster(pathlib.Path(path), features) as cluster:
        versions = sorted(interfaces.api_versions(cluster))
        archive.write_list(folder / "api-versions.txt", "LISTENER API MIN_VERSION MAX_VERSION", versions)
        record_settings(folder, cluster)
        record_http(folder, cluster)
        record_commands(folder, commands.Shell(cluster, pathlib.Path(path), folder))
    if REGISTRY in features:  # Requests and commands both change the cluster, and the test runs each on a new one.
        with tempfile.TemporaryDirectory() as path, interfaces.busy_cluster(pathlib.Path(path), features) as cluster:
            record_requests(folder, cluster)


if __name__ == "__main__":
    main()
