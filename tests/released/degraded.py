# SPDX-License-Identifier: Apache-2.0
"""Three nodes that are killed while the disk of node 2 is marked as slow and node 3 is down. A topic was undeleted
without node 3, and the balancer has stored its loads. The recording needs strace, which makes that disk slow."""

import contextlib

from tests.integration.slow_disk_test import THREADS, slow_syncs
from tests.released import archive, contents, workload
from tests.released.deployment import TRASH, Deployment, NotYet, eventually, expect

FEATURE = "ottla.slow.disk.handover.enable"
NAME, HEADING = "degraded", contents.HEADING
BUSY, UNDELETED = "busy", "undeleted"
BALANCER = {"mode": "full", "interval.ms": "500", "excluded.topics": "*"}
METADATA_KEYS = [b"#slow-disks", b"#load/", b"unverified"]
read = contents.read


def deployment(directory, **options):
    return Deployment(directory, 3, features={TRASH}, **options)


def expect_in_sync(cluster, topic):
    [partition] = cluster.call("Metadata", 12, {"topics": [{"name": topic}]})["topics"][0]["partitions"]
    expect(sorted(partition["isr_nodes"]) == [1, 2, 3], f"the ISR of {topic} is {partition['isr_nodes']}")


def undelete_without(cluster, node):
    """The command fails although it undeletes the topic, because two replicas are too few to serve its records."""
    cluster.cli("topic", "delete", UNDELETED)
    eventually(lambda: expect(len(cluster.cli("topic", "trash")[0]["brokers"]) == 3, "a broker has no copy"))
    cluster.disconnect()
    node.stop()
    with contextlib.suppress(NotYet):
        cluster.cli("topic", "undelete", UNDELETED, "--timeout-ms=3000")


def write(cluster):
    _, slow, down = cluster.nodes
    slow.overrides.append(THREADS)

    def write_until_marked():
        nonlocal lines
        lines = workload.append(cluster, lines, BUSY, b"slow" * 300)
        expect(not (flaw := find_flaw(cluster.directory)), flaw)

    with cluster:
        workload.set_configs(cluster, 4, "", {f"ottla.balancer.{key}": value for key, value in BALANCER.items()})
        workload.create_topic(cluster, BUSY)
        workload.create_topic(cluster, UNDELETED, **{"min.insync.replicas": "3"})
        lines = workload.append(cluster, read(cluster), UNDELETED, b"before-the-deletion")
        undelete_without(cluster, down)
        for _ in range(50):  # The brokers learn the usual speed of their disks.
            lines = workload.append(cluster, lines, BUSY, b"fast" * 300)
            cluster.cli("topic", "list")
        with slow_syncs(slow):
            eventually(write_until_marked)
            cluster.kill()
    return sorted(lines)


def find_flaw(directory):
    return archive.find_missing_metadata(directory, METADATA_KEYS)


def continue_work(cluster, lines):
    """Every replica returns to its ISR."""
    for topic in (BUSY, UNDELETED):
        eventually(lambda topic=topic: expect_in_sync(cluster, topic))
        lines = workload.append(cluster, lines, topic, b"afterwards")
    return lines
