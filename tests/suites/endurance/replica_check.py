# SPDX-License-Identifier: Apache-2.0
"""Makes each replica the leader in turn, and compares what a read_committed consumer gets from it."""

import collections
import contextlib
import time

from default_clients import BACKLOG, COMPACTED, EXPIRING, TIMEOUT_SECONDS, settings
from limited_cluster import wait_for
from tests.suites.cluster.librdkafka import kafka

COORDINATED = ["__consumer_offsets", "__transaction_state", "__share_group_state"]
INTERNAL = [*COORDINATED, "_schemas", "__remote_log_metadata"]


def make_leader(cluster, topics, number):
    def leads_all():
        cluster.call("ElectLeaders", {"topic_partitions": None})
        rows = (row for node in cluster.nodes for row in cluster.partitions(topics, node).values())
        return all(row["leader_id"] == number for row in rows)

    cluster.reassign(cluster.partitions(topics), sorted([1, 2, 3], key=lambda one: one != number))
    wait_for(leads_all, f"node {number} leads")


def read_all(cluster, topics):
    """{(topic, partition): [(offset, key, the start of the value)]}"""
    found, left = collections.defaultdict(list), set(cluster.partitions(topics))
    own = {"group.id": "check", "enable.auto.commit": False, "enable.partition.eof": True, "check.crcs": True}
    with contextlib.closing(kafka.Consumer(settings(cluster) | own)) as consumer:
        consumer.assign([kafka.TopicPartition(*place, kafka.OFFSET_BEGINNING) for place in left])
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while left:
            assert time.monotonic() < deadline, f"a consumer does not reach the end of {sorted(left)[:5]}"
            for message in consumer.consume(10_000, 0.1):
                place, value = (message.topic(), message.partition()), message.value()
                if message.error():
                    assert message.error().name() == "_PARTITION_EOF", f"{place}: {message.error()}"
                    left.discard(place)
                else:
                    found[place].append((message.offset(), message.key(), value and value[:100]))
    return found


def table_of(found, topic):
    """{key: (offset, value)} of a compacted topic. Replicas compact at different times, which must not change this."""
    rows = (row for (name, _), records in found.items() if name == topic for row in records)
    return {key: last for key, last in {key: (at, value) for at, key, value in rows}.items() if last[1] is not None}


def check_internal(earlier, later, topic):
    """Coordinators go on writing. Up to where the earlier leader was read, the later one has no other live entry."""
    for place in (place for place in earlier if place[0] == topic):
        end, before = earlier[place][-1][0], table_of({place: earlier[place]}, topic)
        for key, last in table_of({place: later[place]}, topic).items():
            assert last[0] > end or before.get(key) == last, f"{place}: {key} is {last}, and was {before.get(key)}"


def span(rows):
    return f"{len(rows)} records from offset {rows[0][0]} to {rows[-1][0]}" if rows else "no records"


def check_acknowledged(name, rows, acknowledged):
    for (offset, _, value), wanted in zip(rows, acknowledged, strict=False):
        assert value == wanted, f"{name} has {value} at offset {offset}, and {wanted} was acknowledged"
    assert len(rows) == len(acknowledged), f"{name} has {span(rows)}, and {len(acknowledged)} were acknowledged"


def check_replicas(cluster, acknowledged, table):
    topics = sorted({COMPACTED, EXPIRING, BACKLOG, *INTERNAL, *(topic for topic, _ in acknowledged)})
    earlier = None
    for number in (1, 2, 3, 1):
        make_leader(cluster, topics, number)
        found = read_all(cluster, topics)
        for place, values in acknowledged.items():
            check_acknowledged(f"node {number}: {place}", found[place], values)
        wrong = {(key, value) for key, (_, value) in table_of(found, COMPACTED).items()} ^ table.items()
        assert not wrong, f"node {number}: {len(wrong)} keys of {COMPACTED} are wrong: {sorted(wrong)[:5]}"
        if earlier:
            for place in [*cluster.partitions([EXPIRING, BACKLOG]), *acknowledged]:
                rows, before = found[place], earlier[place]
                # Each replica applies retention to its own segments, so a new leader's log can start later. Followers
                # take over that start, so node 1 must have it when it leads again.
                expired = max(len(before) - len(rows), 0) if place[0] == EXPIRING and number != 1 else 0
                assert rows == before[expired:], f"node {number}: {place} has {span(rows)}, and had {span(before)}"
            for topic in INTERNAL:
                check_internal({place: rows for place, rows in earlier.items() if rows}, found, topic)
        earlier = found
