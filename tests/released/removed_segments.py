# SPDX-License-Identifier: Apache-2.0
"""Three stopped nodes with two log directories each, two of which have lost a segment file. Node 3 has a placeholder
for it. Node 2 is a copy without the hidden files, so only its `ottla-catalogues` knows of the segment.
The brokers advertise a name on a listener that nobody uses, which makes them register their IP address."""

from tests.released import archive, contents, degraded, workload
from tests.released.deployment import VISIBLE_JOURNAL, Deployment, eventually, expect

# The release that made the journal visible also added all of this.
FEATURE = VISIBLE_JOURNAL
NAME, HEADING = "removed-segments", contents.HEADING
TOPIC, REMOVED_VALUE = "gap", b"in-the-removed-segment"
PLACEHOLDER = b"The records of this segment are missing.\n"
FILES = ["node-1/second/.ottla-metadata-directory", "node-2/*/ottla-catalogues"]
read = contents.read


def deployment(directory, **options):
    cluster = Deployment(directory, 3, "log.dirs=node-{node}/first,node-{node}/second", **options)
    for node in cluster.nodes:
        unused = f"SASL_PLAINTEXT://broker.invalid:{node.ports['SASL_PLAINTEXT']}"
        node.overrides.append(f"advertised.listeners=PLAINTEXT://{cluster.host}:{node.port},{unused}")
    return cluster


def segments_with(directory, text, node="*"):
    return archive.files_with(directory, f"node-{node}/*/{TOPIC}-0/*.log", text)


def write(cluster):
    load, directory = workload.Workload(cluster), cluster.directory
    with cluster:
        workload.create_topic(cluster, TOPIC)
        for number, value in enumerate([b"before", REMOVED_VALUE, b"behind"]):
            load.write(TOPIC, 0, [(None, value)], hour=2 * number)
        eventually(lambda: degraded.expect_in_sync(cluster, TOPIC))
        lines = read(cluster)
        cluster.nodes.reverse()  # The intact replica is the last one in the ISR.
        cluster.stop()
        segments_with(directory, REMOVED_VALUE, 3)[0].unlink()
        cluster.nodes.pop()  # Without node 1, nothing repairs the replica.
        cluster.start()
        eventually(lambda: expect(segments_with(directory, PLACEHOLDER), "there is no placeholder"))
        cluster.stop()
    for path in [*segments_with(directory, REMOVED_VALUE, 2), *directory.glob("node-2/*/.*")]:
        path.unlink()
    load.check(lines)
    return lines


def find_flaw(directory):
    if len(segments_with(directory, REMOVED_VALUE)) != 1 or len(segments_with(directory, PLACEHOLDER)) != 1:
        return "there is not exactly one intact replica and one placeholder"
    has_address = archive.files_with(directory, "node-1/first/__cluster_metadata-0/*.log", b"ottla.address:")
    return archive.find_missing(directory, FILES) if has_address else "no broker has registered its address"


def continue_work(cluster, lines):
    """Both replicas are repaired. The test listens on another address than the recorder, which the brokers notice."""
    cluster.nodes[0].wait_for_log("this broker has a new IP address")
    eventually(lambda: expect(len(segments_with(cluster.directory, REMOVED_VALUE)) == 3, "a replica is not repaired"))
    eventually(lambda: degraded.expect_in_sync(cluster, TOPIC))
    return workload.append(cluster, lines, TOPIC, b"afterwards", hour=4)
