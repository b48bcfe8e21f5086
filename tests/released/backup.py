# SPDX-License-Identifier: Apache-2.0
"""The backup in the remote store: when it is complete, and the cluster that `ottla restore` builds from it."""

import json
import shutil
import subprocess

import archive
import remote_store
from contents import LOG_END, list_offset
from deployment import OTTLA, Deployment, expect

COPIED_TOPICS = ["compacted", "_schemas", "__consumer_offsets", "__share_group_state"]
RESTORED_KINDS = {"cluster", "topic", "config", "quota", "user", "login", "fetch", "acl", "offset-at"}
RESTORED_KINDS |= {"schema", "subject-config", "subject-mode"}


def restore(node, *options):
    words = [OTTLA, "restore", *node.command()[2:], "--output", "json", *options]
    return subprocess.run(words, capture_output=True, text=True, cwd=node.directory, timeout=60)


def expect_complete(cluster):
    """A copy ends before the first open transaction."""
    done = restore(cluster.nodes[0], "--dry-run")
    expect(done.returncode == 0, done.stderr)
    ends = {(row["topic"], row["partition"]): row["end_offset"] for row in json.loads(done.stdout)}
    for topic in cluster.call("Metadata", 12, {"topics": [{"name": name} for name in COPIED_TOPICS]})["topics"]:
        for place in [(topic["name"], row["partition_index"]) for row in topic["partitions"]]:
            stable = list_offset(cluster, *place, LOG_END, isolation=1)
            expect(ends.get(place, 0) >= stable, f"the copy of {place} is behind")


def restored_cluster(path, directory, features):
    """A cluster, not started yet, that has nothing of the archive at `path` but its store."""
    cluster = Deployment(directory, archive.unpack(path, directory), features=features)
    for node in cluster.nodes:
        shutil.rmtree(directory / f"node-{node.number}")
        done = restore(node, "--force")  # Without it, the command connects to the recorded addresses.
        assert done.returncode == 0, f"node {node.number} was not restored: {done.stderr}"
    return cluster


def as_restored_today(lines):
    """0.3.0 gave the next schema ids out again, and applied the retention of the new files to its backup."""
    if any(row[2] == "log.retention.ms" for row in archive.rows(lines, "config")):
        return lines
    [[highest]] = archive.rows(lines, "max-schema-id")
    paused = {f"config 4 {broker} ottla.remote.retention.paused true" for broker in "-1"}
    return set(lines) - {f"max-schema-id {highest}"} | {f"max-schema-id {int(highest) + 100_000}"} | paused


def expect_restored(original, restored):
    """The lines of the original cluster that docs/RESTORE.md promises are among the restored ones."""
    [[_, _, last_uploaded]] = archive.rows(original, "tiers")

    def is_promised(kind, name, *rest):
        if kind == "record":
            return name == "compacted" or name == remote_store.TOPIC and int(rest[1]) <= int(last_uploaded)
        return kind in RESTORED_KINDS or (kind, name) == ("offset", remote_store.READER)

    missing = {text for text in original if is_promised(*text.split())} - set(restored)
    expect(not missing, f"not restored: {sorted(missing)}")
