# SPDX-License-Identifier: Apache-2.0
"""A tiered topic on a folder store. Only its active segment is on the disks."""

import re

from tests.released import archive, workload
from tests.released.contents import LOG_END, line, list_offset
from tests.released.deployment import REMOTE_STORE, eventually, expect

FEATURE = REMOTE_STORE
HEADING = "tiers TOPIC LOCAL_START LAST_UPLOADED | offset-at TOPIC TIMESTAMP OFFSET"
TOPIC, READER = "tiered", "tiered-reader"
CONFIG = {"remote.storage.enable": "true", "local.retention.ms": "1", "index.interval.bytes": "1"}
REMOTE_VALUE = b"only-remote"
LOCAL_START, LAST_UPLOADED = -4, -5
# Each starts a segment.
HOURS = [0, 2, 4, 6]
# The first version of journals and catalogues that knows of a remote part.
TIERED_FORMAT = 3


def write(load):
    """The remote segments have an aborted transaction, a compressed batch, and the log start inside a batch.
    A group has an offset in them, which a restore keeps."""
    cluster = load.cluster
    workload.create_topic(cluster, TOPIC, **CONFIG)
    load.write(TOPIC, 0, [(None, b"deleted"), (b"k", REMOTE_VALUE)])
    producer = load.transaction(TOPIC, TOPIC, "aborted", 60_000)
    marker = offset_at(cluster, LOG_END)
    workload.end_transaction(cluster, TOPIC, *producer, committed=False)
    eventually(lambda: expect(offset_at(cluster, LOG_END) > marker, "the abort marker is not written"))
    for hour in HOURS[1:-1]:
        for attributes in (0, workload.GZIP):
            load.write(TOPIC, 0, [(None, REMOTE_VALUE), (b"k", b"hour-%d" % hour)], hour=hour, attributes=attributes)
    load.write(TOPIC, 0, [(None, b"local")], hour=HOURS[-1])
    active = offset_at(cluster, LOG_END) - 1
    eventually(lambda: expect_only_segment(cluster, active))
    request = {"topics": [{"name": TOPIC, "partitions": [{"partition_index": 0, "offset": 1}]}], "timeout_ms": 30_000}
    cluster.call("DeleteRecords", 2, request, cluster.leader(TOPIC, 0))
    workload.commit(cluster, READER, 6, topic=TOPIC)
    del load.acknowledged[TOPIC, 0, 0]


def expect_only_segment(cluster, base):
    found = sorted(str(path.relative_to(cluster.directory)) for path in cluster.directory.glob(f"*/{TOPIC}-0/*.log"))
    problem = f"expected only segment {base}, found {found}; the last upload is {offset_at(cluster, LAST_UPLOADED)}"
    expect(local_segments(cluster) == {f"{base:020}.log"}, problem)


def local_segments(cluster):
    return {path.name for path in cluster.directory.glob(f"node-*/{TOPIC}-0/*.log")}


def offset_at(cluster, timestamp):
    return list_offset(cluster, TOPIC, 0, timestamp, version=9)


def read(cluster):
    yield line("tiers", TOPIC, offset_at(cluster, LOCAL_START), offset_at(cluster, LAST_UPLOADED))
    for hour in HOURS[:-1]:
        timestamp = workload.TIMESTAMP + hour * workload.HOUR
        yield line("offset-at", TOPIC, timestamp, offset_at(cluster, timestamp))


def continue_work(cluster, lines):
    """The release's active segment is closed, uploaded behind its other ones, and deleted from the disks."""
    [old] = archive.rows(lines, "tiers")
    end = offset_at(cluster, LOG_END)
    lines = workload.append(cluster, lines, TOPIC, b"afterwards", hour=HOURS[-1] + 2)
    return lines - {line("tiers", *old)} | {line("tiers", TOPIC, end, end - 1)}


def is_only_in_store(directory):
    remote = archive.files_with(directory, f"{archive.STORE}/{TOPIC}-*/*/*.log", REMOTE_VALUE)
    return bool(remote) and not archive.files_with(directory, "node-*/*/*.log", REMOTE_VALUE)


def check_files(directory, how):
    """A kill leaves the remote part in a journal, and a stop leaves it in a catalogue."""
    assert is_only_in_store(directory), "no segment is only in the remote store"
    files, header = ("journal", rb"OTTLAJ01.{36}(..)") if how == "killed" else ("catalogue", rb"OTTLACAT(..)")
    paths = archive.state_files(directory, f"{files}-*")
    data = b"".join(path.read_bytes() for path in paths if path.is_relative_to(directory / "node-1"))
    versions = {int.from_bytes(found) for found in re.findall(header, data, re.DOTALL)}
    assert max(versions) >= TIERED_FORMAT, f"the {files}s have the versions {versions}"
