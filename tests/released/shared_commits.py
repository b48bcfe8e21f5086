# SPDX-License-Identifier: Apache-2.0
"""A node that is killed while its last records are only in its shared commits.
The recording needs strace, which makes the disk slow enough for shards to share their commits."""

import re

from tests.integration.wire import record, seal
from tests.released import archive, contents, workload
from tests.released.deployment import TRASH, Deployment, eventually, expect

# The release that added the trash also added shared commits.
FEATURE = TRASH
NAME, HEADING = "shared-commits", contents.HEADING
TOPIC, PARTITIONS = "shared", range(8)
LAST_VALUE = b"only-shared"
# A journal commits shared entries itself after 128 of these delays. With -D, the broker stays the child process.
SLOW_DISK = "strace -D -f --seccomp-bpf -o /dev/null -e trace=fdatasync -e inject=fdatasync:delay_exit=20ms".split()
read = contents.read


def deployment(directory, **options):
    return Deployment(directory, 1, basic=True, **options)


def start_sharing(cluster):
    """Writes to all partitions at once until both shards share their commits, and then deletes those records."""
    batch = seal(1, record(0, b"filler"), workload.TIMESTAMP)
    data = [{"name": TOPIC, "partition_data": [{"index": index, "records": batch} for index in PARTITIONS]}]

    def attempt():
        for _ in range(20):
            cluster.call("Produce", 9, {"acks": -1, "timeout_ms": 30_000, "topic_data": data})
        pieces = b"".join(path.read_bytes() for path in archive.state_files(cluster.directory, "commits"))
        journals = set(re.findall(rb"OTTLAP01.{8}(.{8})", pieces, re.DOTALL))
        expect(len(journals) == 2, "the shards do not share their commits")

    eventually(attempt)
    ends = [{"partition_index": index, "offset": contents.LOG_END} for index in PARTITIONS]
    cluster.call("DeleteRecords", 2, {"topics": [{"name": TOPIC, "partitions": ends}], "timeout_ms": 30_000})


def write(cluster):
    cluster.nodes[0].wrapper = SLOW_DISK
    cluster.nodes[0].overrides.append("ottla.io.uring.enable=false")
    with cluster:
        load = workload.Workload(cluster)
        workload.create_topic(cluster, TOPIC, len(PARTITIONS))
        start_sharing(cluster)
        for partition in PARTITIONS:
            load.write(TOPIC, partition, [(None, LAST_VALUE)])
        lines = read(cluster)
        cluster.kill()
    load.check(lines)
    return lines


def find_flaw(directory):
    found = {path.name for path in archive.files_with(directory, "node-1/**/*", LAST_VALUE)}
    return None if found in ({"commits"}, {".ottla-commits"}) else f"the last records are in {sorted(found)}"


def continue_work(cluster, lines):
    return workload.append(cluster, lines, TOPIC, b"afterwards")
