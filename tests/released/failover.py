# SPDX-License-Identifier: Apache-2.0
"""A mirror with a topic that was failed over, an adopted one that starts earlier than its source, a local topic whose
name is in conflict, and a group that has moved."""

from tests.released import archive, contents, mirroring, workload
from tests.released.contents import line
from tests.released.deployment import CONTINUOUS_BACKUP, MIRRORS, Deployment, eventually, expect
from tests.released.mirroring import NAME as MIRROR, READER

# The release that added the backup of every topic also added these keys to a mirror's metadata.
FEATURE = CONTINUOUS_BACKUP
METADATA_KEYS = [b"failed.over", b"kept.below", b"conflicts", b"moved"]
NAME, HEADING = "failover", f"{contents.HEADING}\n{mirroring.HEADING}\nmirror-group GROUP STATE"
TOPICS = SWITCHED, ADOPTED, CONFLICT = "switched", "adopted", "conflict"


def deployment(directory, **options):
    return Deployment(directory, 1, features={MIRRORS}, **options)


def write(cluster):
    load = workload.Workload(cluster)
    with cluster:
        source = mirroring.start_source(cluster)
        original = workload.Workload(source)
        original.users()
        for topic in TOPICS:
            workload.create_topic(source, topic)
            for value in (b"first", b"second"):
                original.write(topic, 0, [(None, value)])
        workload.commit(source, READER, 1, topic=ADOPTED)
        load.acknowledged = {place: row for place, row in original.acknowledged.items() if place[0] != CONFLICT}
        cluster.cli("topic", "create", CONFLICT)
        mirroring.connect(cluster, "create", source, "--set=sync.interval.ms=200")
        eventually(lambda: load.check(read(cluster)))
        cluster.cli("mirror", "failover", MIRROR, ADOPTED, "--execute")
        ends = [{"name": ADOPTED, "partitions": [{"partition_index": 0, "offset": 1}]}]
        source.call("DeleteRecords", 2, {"topics": ends, "timeout_ms": 30_000})
        cluster.cli("mirror", "alter", MIRROR, "--adopt", f"--set=topics.exclude={CONFLICT}")
        cluster.cli("mirror", "alter", MIRROR, "--unset=topics.exclude")
        cluster.cli("mirror", "failover", MIRROR, SWITCHED, "--execute")
        workload.commit(cluster, READER, 2, topic=ADOPTED)
        eventually(lambda: expect(not (flaw := find_flaw(cluster.directory)), flaw))
        lines = read(cluster)
        cluster.stop()
    load.check(lines)
    return lines


def read(cluster):
    groups = cluster.cli("mirror", "describe", MIRROR, "--groups")
    states = [line("mirror-group", row["group"], row["state"]) for row in groups]
    return [*contents.read(cluster), *mirroring.read(cluster), *states]


def find_flaw(directory):
    return archive.find_missing_metadata(directory, METADATA_KEYS)


def continue_work(cluster, lines):
    """The adopted topic keeps its first record, and the empty local topic stays local. Then `--adopt` takes the topic
    back that was failed over."""
    source = mirroring.start_source(cluster)
    old, new = dict(archive.rows(lines, "mirror"))["source"], mirroring.connect(cluster, "alter", source)
    lines = lines - {f"mirror source {old}"} | {f"mirror source {new}"}
    for topic in (ADOPTED, SWITCHED):
        workload.produce(source, topic, 0, [(None, b"at-the-source")])
        lines, _ = workload.after_append(lines, topic, b"at-the-source")
    eventually(lambda: expect(contents.list_offset(cluster, ADOPTED, 0, contents.LOG_END) == 3, "the copy is behind"))
    cluster.cli("mirror", "alter", MIRROR, "--adopt", f"--set=topics.exclude={CONFLICT}")
    return {text.replace("promoted", "mirroring") for text in lines}
