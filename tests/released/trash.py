# SPDX-License-Identifier: Apache-2.0
"""The topic that workload.py deletes, an undeleted, a purged and a protected one.
Brokers empty the trash on a disk that has less than 12% free."""

import base64
import uuid

from tests.released import archive, workload
from tests.released.contents import line
from tests.released.deployment import TRASH, eventually

FEATURE = TRASH
HEADING = "trash TOPIC ID STATE SINCE PARTITIONS COMPLETE BROKERS"
POLICY_VIOLATION = 44


def write(load):
    cluster = load.cluster
    workload.create_topic(cluster, "protected", **{"ottla.deletion.protection": "true"})
    load.write("protected", 0, [(None, b"protected")])
    for topic, action in {"undeleted": "undelete", "purged": "purge"}.items():
        workload.create_topic(cluster, topic)
        load.write(topic, 0, [(None, b"before-the-deletion")])
        cluster.cli("topic", "delete", topic)
        eventually(lambda words=(action, topic): cluster.cli("topic", *words))
    del load.acknowledged["purged", 0, 0]
    load.write("undeleted", 0, [(None, b"after-the-undelete")])


def read(cluster):
    for row in cluster.cli("topic", "trash"):
        topic_id = uuid.UUID(bytes=base64.urlsafe_b64decode(row["id"] + "=="))
        details = [row[name] for name in ("state", "since", "partitions", "complete")]
        yield line("trash", row["topic"], topic_id, *details, sorted(row["brokers"]))


def undelete(cluster, lines, key, value, config):
    """The only topic in the trash must come back with this record and these settings."""
    [entry] = archive.rows(lines, "trash")
    name, topic_id, *_, brokers = entry
    cluster.cli("topic", "undelete", name)
    [partition] = cluster.call("Metadata", 12, {"topics": [{"name": name}]})["topics"][0]["partitions"]
    replicas = partition["replica_nodes"]
    assert line(sorted(replicas)) == brokers, f"{name} has the replicas {replicas}, not {brokers}"
    lines = lines - {line("trash", *entry)} | {line("config", 2, name, *pair) for pair in config.items()}
    lines |= {line("topic", name, topic_id), line("partition", name, 0, replicas, 0, 1, 1)}
    return lines | {line("record", name, 0, 0, "committed", workload.TIMESTAMP, key, value, "h=0", -1)}


def continue_work(cluster, lines):
    request = {"topic_names": ["protected"], "timeout_ms": 30_000}
    response = cluster.call("DeleteTopics", 5, request, allowed=[POLICY_VIOLATION])
    assert response["responses"][0]["error_code"], "a protected topic was deleted"
    lines = undelete(cluster, lines, None, b"gone", workload.TOPIC_CONFIG)
    return workload.append(cluster, lines, "deleted", b"afterwards")
