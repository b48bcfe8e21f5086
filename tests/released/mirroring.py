# SPDX-License-Identifier: Apache-2.0
"""A mirror with a login, a copied ACL, copied group offsets, and a topic in each state.
The archive also has its source, so that a later build can continue the copy."""

from tests.released import archive, commands, contents, workload
from tests.released.contents import LOG_END, line, list_offset
from tests.released.deployment import MIRRORS, Deployment, eventually, expect

FEATURE = MIRRORS
HEADING = "mirror SETTING VALUE | mirror-partition TOPIC PARTITION STATE"
NAME, READER = "old", "mirrored-reader"
TOPICS = MIRRORED, PAUSED, PROMOTED = "mirrored", "paused", "promoted"
SETTINGS = {
    "topics.include": ",".join(TOPICS),
    "groups.include": READER,
    "acls.enable": "true",
    "sync.interval.ms": "200",
}
SOURCE_SETTINGS = ["cluster.id=c291cmNlLWNsdXN0ZXItMQ", "super.users=User:ANONYMOUS;User:alice"]
ACL = f"acl 2 3 {MIRRORED} User:reader * 3 3"
POLICY_VIOLATION = 44


def start_source(cluster):
    """It runs until `cluster` is closed."""
    directory = cluster.directory / archive.SOURCE
    directory.mkdir(exist_ok=True)
    return cluster.enter_context(Deployment(directory, 1, *SOURCE_SETTINGS, host=cluster.host))


def connect(cluster, action, source, *options):
    """Creates or alters the mirror, and returns the address of its source."""
    address = f"{source.host}:{source.nodes[0].ports['SASL_PLAINTEXT']}"
    login = cluster.directory / "alice.properties"
    login.write_text(commands.FILES[login.name])
    cluster.cli("mirror", action, NAME, "--source", address, "--source-config", login, *options)
    return address


def write_transaction(load, topic, outcome):
    producer = load.transaction(f"{topic}-{outcome}", topic, outcome, 60_000)
    marker = list_offset(load.cluster, topic, 0, LOG_END)
    workload.end_transaction(load.cluster, f"{topic}-{outcome}", *producer, committed=outcome == "committed")
    eventually(lambda: expect(list_offset(load.cluster, topic, 0, LOG_END) > marker, "the marker is not written"))


def write(load):
    """Aborted records become gaps: one in a closed segment, and one before the marker that ends the log."""
    cluster, source = load.cluster, start_source(load.cluster)
    original = workload.Workload(source)
    original.users()
    source.cli("acl", "allow", "reader", "read", f"topic:{MIRRORED}")
    for topic in ("orders", "spare", *TOPICS):  # Transactions commit an offset of orders; commands.txt mirrors spare.
        workload.create_topic(source, topic)
    for topic in TOPICS:
        write_transaction(original, topic, "committed")
        write_transaction(original, topic, "aborted")
        original.write(topic, 0, [(b"k", b"compressed")], hour=2, attributes=workload.GZIP)
        write_transaction(original, topic, "aborted")
        workload.commit(source, READER, 2, topic=topic)
    load.acknowledged |= {place: row for place, row in original.acknowledged.items() if row[0] == "committed"}
    connect(cluster, "create", source, *(f"--set={name}={value}" for name, value in SETTINGS.items()))

    def is_copied():
        expect(len(list(contents.offset_lines(cluster, READER))) == len(TOPICS), "the offsets are not copied")
        expect(ACL in contents.acl_lines(cluster), "the ACL is not copied")

    eventually(is_copied)
    cluster.cli("mirror", "promote", NAME, PROMOTED, "--execute")
    cluster.cli("mirror", "pause", NAME, PAUSED)
    load.write(PROMOTED, 0, [(None, b"after-the-promotion")], hour=2)


def read(cluster):
    for row in cluster.cli("mirror", "describe", NAME, "--settings"):
        if row["name"] in ("source", "source.cluster.id", *SETTINGS):
            yield line("mirror", row["name"], row["value"])
    for row in cluster.cli("mirror", "describe", NAME):
        yield line("mirror-partition", row["topic"], row["partition"], row["state"])


def continue_work(cluster, lines):
    """Only the mirrored topic gets the source's new record. The offset and the ACL follow only if the mirror still
    recognizes them as its copies."""
    offset = workload.produce(cluster, MIRRORED, 0, [(None, b"refused")], allowed=[POLICY_VIOLATION])
    assert offset < 0, "a mirrored topic accepted a record"
    source = start_source(cluster)
    for topic in TOPICS:
        workload.produce(source, topic, 0, [(None, b"at-the-source")])
    workload.commit(source, READER, 7, topic=MIRRORED)
    source.cli("acl", "remove", f"topic:{MIRRORED}", "--user", "reader")
    old, new = dict(archive.rows(lines, "mirror"))["source"], connect(cluster, "alter", source)
    lines, _ = workload.after_append(lines, MIRRORED, b"at-the-source")
    lines -= {f"mirror source {old}", f"offset {READER} {MIRRORED} 0 2 at-2", ACL}
    lines |= {f"mirror source {new}", f"offset {READER} {MIRRORED} 0 7 at-7"}
    return workload.append(cluster, lines, PROMOTED, b"afterwards")
