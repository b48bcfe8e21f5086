# SPDX-License-Identifier: Apache-2.0
"""What the tests of tiered storage and of restores share."""

import contextlib
import json
import shutil

from tests.integration.messages import Connection
from tests.support.harness import OTTLA, LocalCluster, ask, cli, run, wait_until

LOG_END, LOG_START, LOCAL_START, LAST_UPLOADED, FIRST_NOT_UPLOADED = -1, -2, -4, -5, -6
CONTINUOUS = [
    "remote.log.manager.task.interval.ms=200",
    "log.retention.check.interval.ms=200",
    "rlmm.config.remote.log.metadata.topic.num.partitions=3",
    "offsets.topic.num.partitions=2",
    "transaction.state.log.num.partitions=1",
    "share.coordinator.state.topic.num.partitions=1",
    "group.initial.rebalance.delay.ms=0",
]
# For the tests of remote segments, of which a tail would hide the loss.
FAST = [*CONTINUOUS, "ottla.backup.continuous=off"]
# Every record soon leaves the disks.
TIERED = ["remote.storage.enable=true", "retention.ms=-1", "local.retention.ms=1", "segment.bytes=1048576"]


def three_nodes(*settings, kind=LocalCluster, base=FAST):
    cluster = kind()
    for node in cluster.nodes:
        node.overrides += [*base, *settings]
    return cluster


def create(target, topic, settings=TIERED, partitions=1):
    cli(target, "topic", "create", topic, "--partitions", str(partitions), *(f"--config={one}" for one in settings))


def produce(target, topic, lines, *options):
    cli(target, "produce", topic, *options, stdin="".join(f"{line}\n" for line in lines).encode())


def consume(target, topic, *options):
    return cli(target, "consume", topic, "--from-beginning", "--to-end", *options).stdout.decode().splitlines()


def list_offset(node, topic, timestamp, partition=0):
    request = {"name": topic, "partitions": [{"partition_index": partition, "timestamp": timestamp}]}
    with contextlib.closing(Connection(node.port)) as connection:
        response = connection.call("ListOffsets", 11, {"replica_id": -1, "topics": [request], "timeout_ms": 20_000})
    return response["topics"][0]["partitions"][0]


def offset(target, topic, timestamp, partition=0):
    """From the node that leads the partition."""
    found = []

    def has_leader():
        nodes = [node for node in getattr(target, "nodes", [target]) if node.process]
        responses = [list_offset(node, topic, timestamp, partition) for node in nodes]
        found.extend(one["offset"] for one in responses if one["error_code"] == 0)
        return found

    wait_until(has_leader)
    return found[0]


def wait_until_remote(target, topic, partitions=1):
    wait_until(
        lambda: all(
            offset(target, topic, LOCAL_START, p) == offset(target, topic, LOG_END, p) for p in range(partitions)
        )
    )


def restore(node, *options, check=True):
    words = node.command()
    return run(OTTLA, "restore", *words[words.index("start") + 1 :], "--output", "json", *options, check=check)


def report_of(done):
    return {(row["topic"], row["partition"]): row for row in json.loads(done.stdout or "[]")}


def points(node, *options):
    return json.loads(restore(node, "--list", *options).stdout)


def wait_for_backup(target, *topics, may_hold_back=False):
    """Until a restore point has these topics to their ends, and those of groups with no commit held back."""
    partitions = [(row["topic"], row["partition"]) for row in ask(target, "topic", "describe", *topics)]

    def is_complete():
        node = getattr(target, "nodes", [target])[0]
        done = restore(node, "--dry-run", "--rehearse", "--at", "now", check=False)
        if b"are held back" in done.stderr and not may_hold_back and any(one.startswith("__") for one in topics):
            return False
        report = report_of(done)
        absent = {"end_offset": 0}
        return all(
            (topic.startswith("__") or (topic, index) in report)
            and report.get((topic, index), absent)["end_offset"] == offset(target, topic, LOG_END, index)
            for topic, index in partitions
        )

    wait_until(is_complete)


def lose_disks(*nodes):
    for node in nodes:
        node.kill()
    for node in nodes:
        shutil.rmtree(node.data)


def doctor(target):
    return cli(target, "doctor", check=False).stdout.decode()


def orphans(node, *options):
    return {row["key"]: row["action"] for row in ask(node, "storage", "orphans", *node.command()[2:], *options)}
