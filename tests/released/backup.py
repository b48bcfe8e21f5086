# SPDX-License-Identifier: Apache-2.0
"""The backup in the remote store: when it is complete, and the cluster that `ottla restore` builds from it."""

import datetime
import json
import pathlib
import re
import shutil
import tempfile

from tests.released import archive, remote_store
from tests.released.contents import LOG_END, line, list_offset
from tests.released.deployment import CONTINUOUS_BACKUP, Deployment, expect

COPIED_TOPICS = ["compacted", "_schemas", "__consumer_offsets", "__share_group_state"]
RESTORED_KINDS = {"cluster", "topic", "config", "quota", "user", "login", "fetch", "acl", "offset-at"}
RESTORED_KINDS |= {"schema", "subject-config", "subject-mode", "mirror"}
POINTS_HEADING = """The restore points in an archive's store, and the ranges of offsets that `--at` each would restore.
ARCHIVE TIME GENERATION TOPICS OFFSETS WHOLE HELD TOPIC-PARTITION:START:END,..."""

# What points have from 0.6.0 on. A backlog repeats the partition's time as the first of two aborted producers.
POINT_FIELDS = {
    "an encrypted change of users": rb"delegation tokens: [\w+/]{40}",
    "the backlog of a copy": rb"(\0\0[^\0].{5}).{20}\x03\1",
}


def find_flaw(directory):
    points = b"".join(path.read_bytes() for path in directory.glob(f"{archive.STORE}/.ottla/points/*.point"))
    missing = [name for name, pattern in POINT_FIELDS.items() if not re.search(pattern, points, re.DOTALL)]
    return f"the restore points lack {missing}" if missing else None


def restore(node, *options):
    done = node.run_offline("restore", *options)
    expect(done.returncode == 0, f"restore {options} failed on node {node.number}: {done.stderr}")
    return json.loads(done.stdout or "null")


def expect_complete(cluster, topics=COPIED_TOPICS):
    """A copy ends before the first open transaction."""
    ends = {(row["topic"], row["partition"]): row["end_offset"] for row in restore(cluster.nodes[0], "--dry-run")}
    for topic in cluster.call("Metadata", 12, {"topics": [{"name": name} for name in topics]})["topics"]:
        for place in [(topic["name"], row["partition_index"]) for row in topic["partitions"]]:
            stable = list_offset(cluster, *place, LOG_END, isolation=1)
            expect(ends.get(place, 0) >= stable, f"the copy of {place} is behind")


def restored_cluster(path, directory, features):
    """A cluster, not started yet, that has nothing of the archive at `path` but its store."""
    cluster = Deployment(directory, archive.unpack(path, directory), features=features)
    for node in cluster.nodes:
        shutil.rmtree(directory / f"node-{node.number}")
        restore(node, "--force")  # Without it, the command connects to the recorded addresses.
    return cluster


def point_lines(folder, name, features):
    with tempfile.TemporaryDirectory() as path:
        count = archive.unpack(folder / f"{name}.tar.xz", pathlib.Path(path))
        node = Deployment(path, count, features=features).nodes[0]
        for point in restore(node, "--list"):
            time = datetime.datetime.fromtimestamp(point["time"] / 1000, datetime.UTC)
            rows = restore(node, "--at", time.isoformat(timespec="milliseconds"), "--accept-loss", "--dry-run")
            ranges = ["{topic}-{partition}:{start_offset}:{end_offset}".format(**r) for r in rows if r["end_offset"]]
            details = [point[field] for field in ("time", "generation", "topics", "offsets", "whole")]
            yield line(name, *details, bool(point["held"]), sorted(ranges))


def as_restored_today(lines):
    """0.3.0 gave the next schema ids out again, and applied the retention of the new files to its backup."""
    if any(row[2] == "log.retention.ms" for row in archive.rows(lines, "config")):
        return lines
    [[highest]] = archive.rows(lines, "max-schema-id")
    paused = {f"config 4 {broker} ottla.remote.retention.paused true" for broker in "-1"}
    return set(lines) - {f"max-schema-id {highest}"} | {f"max-schema-id {int(highest) + 100_000}"} | paused


def committed_records(lines):
    """Without the producer ids, which the backup of a plain topic lacks, and without the topics that are left out."""
    left_out = {row[1] for row in archive.rows(lines, "config") if row[2:] == ["ottla.backup.enable", "false"]}
    records = [row for row in archive.rows(lines, "record") if row[0] not in left_out and row[3] == "committed"]
    return {line("record", *row[:-1]) for row in records}


def expect_restored(original, restored, features):
    """The lines of the original cluster that docs/RESTORE.md promises are among the restored ones."""
    [[_, _, last_uploaded]] = archive.rows(original, "tiers")

    def is_promised(kind, name, *rest):
        if kind == "record":
            return name == "compacted" or name == remote_store.TOPIC and int(rest[1]) <= int(last_uploaded)
        return kind in RESTORED_KINDS or (kind, name) == ("offset", remote_store.READER)

    missing = {text for text in original if is_promised(*text.split())} - set(restored)
    if CONTINUOUS_BACKUP in features:
        missing |= committed_records(original) - committed_records(restored)
        [[_, local_start, _]] = archive.rows(restored, "tiers")
        expect(int(local_start) > int(last_uploaded) + 1, "the restored tail has yet to become a remote segment")
    expect(not missing, f"not restored: {sorted(missing)}")
