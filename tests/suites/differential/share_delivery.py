# SPDX-License-Identifier: Apache-2.0
"""Scenarios about the share coordinator, share sessions and the delivery of records to share groups."""

import re

from tests.integration import wire
from tests.support.kafka.fixtures import GROUP, Producer, Topic
from tests.support.kafka.share_fixtures import (
    ACCEPT, GAP, NO_RECORDS, REJECT, RELEASE, RENEW, ShareGroup, ShareSession, acks,
)

SHORT = {"max_wait_ms": 100}


def share_state_requests(s):
    topic = Topic(s)

    def then(label, request):
        partitions = [{"topic_id": topic.id, "partitions": [{"leader_epoch": 2}]}]
        for api in ("ReadShareGroupStateSummary", "ReadShareGroupState"):
            s.ask(label, api, {"group_id": request["group_id"], "topics": partitions})

    def written():
        group = ShareGroup(s, topic)
        s.prepare("ReadShareGroupState", group.state(leader_epoch=2))
        s.prepare("WriteShareGroupState", group.write(5, (6, 9, 2, 1), leader_epoch=2, delivery_complete_count=4))
        return group

    def write():
        return written().write(7, (8, 12, 0, 2), leader_epoch=2, delivery_complete_count=1)

    # Apache Kafka has one result for a partition that is named twice, and stores any batch.
    once = ["topics=twice", "partitions=twice"]
    s.explore("InitializeShareGroupState", lambda: written().state(state_epoch=3, start_offset=2), once, then)
    s.explore("WriteShareGroupState", write, [*once, "first_offset", "last_offset"], then)
    s.explore("ReadShareGroupState", lambda: written().state(leader_epoch=2), once, then)
    s.explore("ReadShareGroupStateSummary", written().state(), once)
    s.explore("DeleteShareGroupState", lambda: written().state(), once, then)
    group = ShareGroup(s, topic, start=-1)
    for start, *ranges in ([-1, (3, 20, 0, 1)], [2, (5, 6, 2, 1), (30, 31, 4, 1)], [4, (6, 8, 0, 2), (0, 40, 0, 0)]):
        s.each("overlaps", "WriteShareGroupState", group.write(start, *ranges, leader_epoch=2))
        then("overlaps", group.state())
    zero = "A" * 22
    for key in (f"g:{zero}:0", f"g:h:{zero}:1", "g", f":{zero}:0", "g:x:0", f"g:{zero}:x"):
        for version in (5, 6):
            s.ask(key, "FindCoordinator", {"key_type": 2, "coordinator_keys": [key]}, version)


def share_requests(s):
    topic = Topic(s, batches=4)

    def holding():
        member = ShareSession(ShareGroup(s, topic))
        s.prepare("ShareFetch", member.fetch(max_records=6))
        return member

    waits = ["max_wait_ms", "min_bytes", "topics=twice", "partitions=twice"]
    s.explore("ShareFetch", lambda: ShareSession(ShareGroup(s, topic)).fetch(max_wait_ms=1000), waits)
    s.explore("ShareFetch", lambda: holding().fetch(acks(0, 2, ACCEPT), max_wait_ms=1000), [*waits, "partition_index"])
    s.explore("ShareAcknowledge", lambda: holding().acknowledge(acks(0, 2, ACCEPT)), waits)


def share_delivery(s):
    topic = Topic(s, batches=4)
    for version in s.versions("ShareFetch"):
        group = ShareGroup(s, topic, {"share.delivery.count.limit": 2})
        first, second = ShareSession(group), ShareSession(group, "second")
        forgotten = [{"topic_id": topic.id, "partitions": [0]}]
        for label, api, request in (
            ("whole batches", "ShareFetch", first.fetch(max_records=4)),
            ("the next member", "ShareFetch", second.fetch(batch_size=3)),
            ("nothing left", "ShareFetch", first.fetch(**SHORT)),
            ("held by another", "ShareAcknowledge", second.acknowledge(acks(0, 2, ACCEPT))),
            ("all or none", "ShareAcknowledge", first.acknowledge(acks(0, 2, ACCEPT), acks(6, 8, ACCEPT))),
            ("descending", "ShareAcknowledge", first.acknowledge(acks(3, 5, ACCEPT), acks(0, 2, ACCEPT))),
            ("each type", "ShareAcknowledge", first.acknowledge(acks(0, 3, ACCEPT, GAP, RELEASE, REJECT))),
            ("twice", "ShareAcknowledge", first.acknowledge(acks(3, 3, ACCEPT))),
            ("below the start", "ShareAcknowledge", first.acknowledge(acks(0, 0, RELEASE))),
            ("released", "ShareFetch", second.fetch(acks(6, 8, ACCEPT))),
            ("at the limit", "ShareFetch", second.fetch(acks(2, 2, RELEASE), **SHORT)),
            ("close", "ShareAcknowledge", second.acknowledge(share_session_epoch=-1)),
            ("released by the close", "ShareFetch", first.fetch(acks(4, 5, ACCEPT))),
            ("closed", "ShareFetch", second.fetch()),
            ("forgotten", "ShareFetch", first.fetch(forgotten_topics_data=forgotten, **SHORT)),
            ("the last", "ShareAcknowledge", first.acknowledge(acks(9, 11, ACCEPT))),
            ("never acquired", "ShareAcknowledge", first.acknowledge(acks(12, 12, ACCEPT))),
        ):
            s.ask(label, api, request, version)
    for allowed in ("true", "false"):
        member = ShareSession(ShareGroup(s, topic, {"share.renew.acknowledge.enable": allowed}))
        s.ask("record limit", "ShareFetch", member.fetch(max_records=4, share_acquire_mode=1))
        s.ask("renew", "ShareFetch", member.fetch(acks(0, 1, RENEW), is_renew_ack=True, **NO_RECORDS))
        s.ask("renew", "ShareAcknowledge", member.acknowledge(acks(0, 1, ACCEPT, RENEW), is_renew_ack=True))
        s.ask("renew without its flag", "ShareAcknowledge", member.acknowledge(acks(2, 2, RENEW)))
    for reset in ("earliest", "latest", "by_duration:P36500D"):
        member = ShareSession(ShareGroup(s, topic, {"share.auto.offset.reset": reset}, start=-1))
        s.ask(reset, "ShareFetch", member.fetch(max_wait_ms=1000))
    group = ShareGroup(s, topic)
    s.prepare("WriteShareGroupState", group.write(0, (3, 5, 2, 1), (6, 8, 0, 1)))
    s.ask("holes in the stored state", "ShareFetch", ShareSession(group).fetch())
    s.prepare("Produce", Producer(s, topic).produce())
    for level in ("read_committed", "read_uncommitted"):
        s.ask(level, "ShareFetch", ShareSession(ShareGroup(s, topic, {"share.isolation.level": level})).fetch())


def without_origin(data):
    """Batches of one dead letter each, without the seventh header, which only Ottla writes."""
    while data:
        size = 12 + int.from_bytes(data[8:12])
        letter = re.sub(rb"(?s)\x0e(.__dlq.errors.topic.*).ottla-origin.[-\w]{22}:0$", b"\x0c\\1", data[63:size])
        rest = data[12:61] + wire.varint(len(letter)) + letter
        yield data[:8] + len(rest).to_bytes(4) + rest
        data = data[size:]


def share_dead_letters(s):
    topic = Topic(s, batches=1)
    letters = Topic(s, 1, {"errors.deadletterqueue.group.enable": "true"})
    configs = {
        "errors.deadletterqueue.topic.name": letters.name,
        "errors.deadletterqueue.copy.record.enable": "true",
        "share.delivery.count.limit": 2,
    }
    member = ShareSession(ShareGroup(s, topic, configs))
    s.prepare("ShareFetch", member.fetch())
    for count, batch in enumerate((acks(0, 2, REJECT, ACCEPT, RELEASE), acks(2, 2, RELEASE)), 1):
        s.ask("given up", "ShareFetch", member.fetch(batch, max_wait_ms=1000))
        s.until(
            "ListOffsets",
            letters.list_offsets(),
            lambda response, count=count: response["topics"][0]["partitions"][0]["offset"] == count,
        )
    response = s.prepare("Fetch", letters.fetch())
    [partition] = response["responses"][0]["partitions"]
    partition["records"] = b"".join(without_origin(partition["records"]))
    s.record("keys, values and headers", "Fetch", s.ranges["Fetch"][1], response)
    for name in ("__internal", "no-prefix", "share- /"):
        setting = {"name": "errors.deadletterqueue.topic.name", "value": name}
        resource = {"resource_type": GROUP, "resource_name": s.fresh(), "configs": [setting]}
        s.ask(name, "IncrementalAlterConfigs", {"resources": [resource]})


SCENARIOS = [share_state_requests, share_requests, share_delivery, share_dead_letters]
