# SPDX-License-Identifier: Apache-2.0
"""A node whose console history has an event of a setting and one of a deleted topic."""

import json
import time
import types

from tests.integration.fake_clock import with_clock
from tests.released import archive, contents, workload
from tests.released.deployment import CONTINUOUS_BACKUP, OTTLA, Deployment, eventually, expect
from tests.support.harness import run

# The release that added the backup of every topic also added this file.
FEATURE, FILE = CONTINUOUS_BACKUP, "node-1/.ottla-console-history"
NAME, HEADING = "console-events", "event TIMESTAMP KIND TEXT VALUES AUTHORS"
KINDS, FIELDS = {"setting", "topic"}, ("timestamp", "kind", "text", "values", "authors")


def deployment(directory, **options):
    """The file keeps the events of one day, so a node that has one starts a minute after its last event."""
    cluster = Deployment(directory, 1, basic=True, **options)
    if (cluster.directory / FILE).exists():
        last_ms = max(int(row[0]) for row in archive.rows(read(cluster), "event"))
        clock = with_clock(types.SimpleNamespace(addCleanup=cluster.callback), cluster.nodes[0])
        clock.set(last_ms // 1000 + 60 - int(time.time()))
    return cluster


def write(cluster):
    with cluster:
        workload.create_topic(cluster, "gone")
        workload.produce(cluster, "gone", 0, [(None, b"counted")])
        cluster.cli("config", "alter", "brokers", "--set", "message.max.bytes=700000")
        cluster.cli("topic", "delete", "gone")
        eventually(lambda: expect(not (flaw := find_flaw(cluster.directory)), flaw))
        cluster.stop()
        return read(cluster)


def read(cluster):
    output = run(OTTLA, "inspect", "checkpoint", f"{cluster.directory}/{FILE}", "--output", "json").stdout
    events = [row for row in map(json.loads, output.splitlines()) if row.get("kind") in KINDS]
    return [contents.line("event", *(row[name] for name in FIELDS)) for row in events]


def find_flaw(directory):
    return None if archive.files_with(directory, FILE, b"Topic gone was deleted") else "the deletion is not saved"


def continue_work(cluster, lines):
    """The broker saves an event of its own, so the file then has only the earlier events that it has loaded."""
    path = cluster.directory / FILE
    eventually(lambda: expect(path.read_bytes().count(b"Broker 1 started") == 2, "the second start is not saved"))
    return lines
