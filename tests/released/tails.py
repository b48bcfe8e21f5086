# SPDX-License-Identifier: Apache-2.0
"""A backup with what the other archives are too small for: a list of objects, a topic that is left out, and offsets of
transactions on both sides of a barrier. Every build must also restore it."""

from tests.released import archive, backup, contents, remote_store, workload
from tests.released.deployment import (
    CONTINUOUS_BACKUP, INT32_MAX, REMOTE_STORE, RESTORE_POINTS, Deployment, eventually, expect,
)

FEATURE = CONTINUOUS_BACKUP
FEATURES = {REMOTE_STORE, RESTORE_POINTS, CONTINUOUS_BACKUP, "IncrementalAlterConfigs", "JoinGroup"}
NAME, HEADING = "tails", f"{contents.HEADING}\n{remote_store.HEADING}"
LONG, OUTPUT, LEFT_OUT = "long", "output", "left-out"
# Each such record fills an object of its own, and eight objects are replaced by a list.
OBJECT_BYTES, OBJECTS = 1 << 20, 9
TAIL_FORMAT = (2).to_bytes(2)
# The commits of SAFE and LATER share a partition of __consumer_offsets, and that of OPEN is in another.
SAFE, LATER, OPEN = "safe", "second", "open"


def deployment(directory, **options):
    return Deployment(directory, 1, features=FEATURES, **options)


def read(cluster):
    return [*contents.read(cluster), *remote_store.read(cluster)]


def has_barrier(directory):
    """The barrier is the last field of the newest point."""
    point = max(directory.glob(f"{archive.STORE}/.ottla/points/*.point")).read_bytes()
    return point.startswith(TAIL_FORMAT) and any(point[-12:-4])


def wait_for_backup(cluster):
    topics = [LONG, OUTPUT, "orders", remote_store.TOPIC, "__consumer_offsets"]
    eventually(lambda: backup.expect_complete(cluster, topics))


def commit_transaction(load, name):
    producer = load.transaction(name, OUTPUT, "committed" if name == SAFE else "open", 60_000)
    workload.end_transaction(load.cluster, name, *producer, committed=True)
    eventually(lambda: expect(list(contents.offset_lines(load.cluster, name)), f"{name} has no offset"))
    wait_for_backup(load.cluster)


def write(cluster):
    load = workload.Workload(cluster)
    with cluster:
        for topic in ("orders", OUTPUT):
            workload.create_topic(cluster, topic)
        remote_store.write(load)
        workload.create_topic(cluster, LEFT_OUT, **{"ottla.backup.enable": "false"})
        workload.create_topic(cluster, LONG, **{"max.message.bytes": str(2 * OBJECT_BYTES)})
        load.write(LEFT_OUT, 0, [(None, b"left-out")])
        load.write("orders", 0, [(None, b"input")] * 8)
        for value in [*(b"%d" % number * OBJECT_BYTES for number in range(OBJECTS)), b"in-a-shared-pack"]:
            load.write(LONG, 0, [(None, value)])
            wait_for_backup(cluster)
        commit_transaction(load, SAFE)
        eventually(lambda: expect(not has_barrier(cluster.directory), "the barrier is not passed"))
        load.transaction(OPEN, OUTPUT, "open", INT32_MAX)  # It keeps the later output out of the backup.
        commit_transaction(load, LATER)
        lines = read(cluster)
        cluster.stop()
    load.check(lines)
    return lines


def find_flaw(directory):
    objects = [path for path in directory.glob(f"{archive.STORE}/.ottla/packs/*") if path.suffix != ".shared"]
    if not any(path.read_bytes().startswith(TAIL_FORMAT) for path in objects):
        return "the store has no list"
    return None if has_barrier(directory) else "the newest point has no barrier"


def expect_restored(original, restored, features):
    """The group whose output the backup lacks starts at the log start."""
    backup.expect_restored(original, restored, features)
    offsets = {row[0]: row[3] for row in archive.rows(restored, "offset") if row[1] == "orders"}
    expect(offsets == {SAFE: "7", LATER: "0"}, f"the restored offsets are {offsets}")
    expect(all(row[0] != LEFT_OUT for row in archive.rows(restored, "record")), f"{LEFT_OUT} has records")


def continue_work(cluster, lines):
    """The release's tail is continued, which takes the default that the release has stored for its cluster."""
    lines = workload.append(cluster, lines, LONG, b"afterwards")
    wait_for_backup(cluster)
    return lines
