# SPDX-License-Identifier: Apache-2.0
"""Scenarios about transactions of version 1 and version 2 (KIP-890)."""
from tests.support.kafka.fixtures import ClassicMember, ConsumerMember, Producer, Topic, all_offsets, batch

# The versions of requests that clients of three generations send.
CLIENTS = {"oldest": {"Produce": 3, "EndTxn": 0, "TxnOffsetCommit": 0, "AddPartitionsToTxn": 0, "AddOffsetsToTxn": 0},
           "v1": {"Produce": 11, "EndTxn": 4, "TxnOffsetCommit": 4, "AddPartitionsToTxn": 3, "AddOffsetsToTxn": 4},
           "v2": {"Produce": 13, "EndTxn": 5, "TxnOffsetCommit": 5}}


def describe(s, label, name):
    """The state of a transaction once its markers are written."""
    request = {"transactional_ids": [name]}
    s.until("DescribeTransactions", request,
            lambda answer: not answer["transaction_states"][0]["transaction_state"].startswith("Prepare"))
    s.ask(label, "DescribeTransactions", request)


def transaction_listing(s):
    topic = Topic(s)
    Producer(s, topic)
    ongoing = Producer(s, topic).begun()
    s.explore("DescribeTransactions", {"transactional_ids": [ongoing.name]})
    s.explore("ListTransactions", {"state_filters": ["Ongoing"]})
    s.both("by producer", "ListTransactions", {"producer_id_filters": [ongoing.id, -1]})
    s.both("states", "ListTransactions", {"state_filters": ["Empty", "Dead", "PrepareEpochFence", "ongoing"]})
    s.ask("older than an hour", "ListTransactions", {"duration_filter": 3_600_000})
    for pattern in ("(", "transaction", "transaction.*1"):
        s.ask(f"pattern {pattern}", "ListTransactions", {"transactional_id_pattern": pattern})


def transaction_requests(s):
    topic = Topic(s)

    def then(label, request):
        describe(s, label, request.get("transactional_id") or request["v3_and_below_transactional_id"])

    def resuming():
        producer = Producer(s, topic)
        return producer.init() | producer.who()

    def with_offsets():
        producer = Producer(s, topic)
        s.prepare("AddOffsetsToTxn", producer.add_offsets())
        return producer

    s.explore("InitProducerId", {"transaction_timeout_ms": 1000})
    s.explore("InitProducerId", resuming, then=then, also=[3])
    # Apache Kafka never answers a request without transactions or with one of them twice.
    s.explore("AddPartitionsToTxn", lambda: Producer(s, topic).add(), ["transactions"], then, also=[3])
    s.explore("AddPartitionsToTxn", Producer(s, topic).begun().add(verify_only=True), ["transactions"])
    s.explore("AddOffsetsToTxn", lambda: Producer(s, topic).add_offsets(), then=then)
    s.explore("EndTxn", lambda: Producer(s, topic).begun().end(), then=then, also=[4])
    s.explore("TxnOffsetCommit", lambda: with_offsets().commit(), also=[4])
    for kind, member in (("classic", ClassicMember(s, topic, instance="i")), ("consumer", ConsumerMember(s, topic))):
        request = member.stable().commit() | Producer(s, topic).who()
        for change in ({}, {"member_id": "other"}, {"generation_id_or_member_epoch": 9}, {"group_instance_id": "j"},
                       {"generation_id_or_member_epoch": 0}, {"generation_id_or_member_epoch": -1},
                       {"member_id": "", "generation_id_or_member_epoch": -1, "group_instance_id": None}):
            s.ask(f"{kind} member {change}", "TxnOffsetCommit", request | change)


def markers(s):
    topic = Topic(s)

    def hanging():
        producer = Producer(s, topic)
        s.prepare("Produce", producer.produce())
        return producer.marker()

    # Apache Kafka never answers when a partition is named twice.
    s.explore("WriteTxnMarkers", hanging, fixed=["markers=twice", "topics=twice", "partition_indexes=twice"])
    request = hanging()
    for epoch in (5, 4, -1):
        request["markers"][0]["coordinator_epoch"] = epoch
        s.both(f"coordinator epoch {epoch}", "WriteTxnMarkers", request)


def transaction_states(s):
    """Every request of a producer, with the previous, the current and the next epoch, in every state."""
    topic = Topic(s)
    for client, versions in CLIENTS.items():
        for state in ("empty", "ongoing", "committed", "aborted"):
            for step in (-1, 0, 1):
                for name in ("commit", "abort", "add", "init", "offsets"):
                    producer = Producer(s, topic)
                    producer.epoch = s.prepare("InitProducerId", producer.init())["producer_epoch"]
                    if state != "empty":
                        producer.begun()
                    if state in ("committed", "aborted"):
                        ended = s.prepare("EndTxn", producer.end(state == "committed"), versions["EndTxn"])
                        producer.epoch = ended.get("producer_epoch", producer.epoch)
                        describe(s, f"{client}, {state}", producer.name)
                    producer.epoch += step
                    api, fields = {"commit": ("EndTxn", producer.end()), "abort": ("EndTxn", producer.end(False)),
                                   "add": ("AddPartitionsToTxn", producer.add()),
                                   "init": ("InitProducerId", producer.init() | producer.who()),
                                   "offsets": ("TxnOffsetCommit", producer.commit())}[name]
                    label = f"{client}, {state}, {name} with epoch {step:+}"
                    s.ask(label, api, fields, versions.get(api))
                    describe(s, label, producer.name)


def isolation(s):
    for client, versions in CLIENTS.items():
        for ending in ("commit", "abort", "fence"):
            topic = Topic(s, batches=1)
            producer = Producer(s, topic)

            def ask(label, api, fields, prefix=f"{client}, {ending}", versions=versions):
                s.ask(f"{prefix}, {label}", api, fields, versions.get(api))

            def look(label, topic=topic, producer=producer):
                describe(s, label, producer.name)
                for level in (0, 1):
                    s.both(label, "Fetch", topic.fetch(isolation_level=level))
                    s.ask(label, "ListOffsets", topic.list_offsets(isolation_level=level))
                    s.both(label, "OffsetFetch", topic.offsets(producer.name) | {"require_stable": bool(level)})
                s.ask(label, "OffsetFetch", all_offsets(producer.name) | {"require_stable": True})
                s.ask(label, "DescribeProducers", topic.indexes())

            ask("first sequence is 4", "Produce", producer.produce(4))
            if "AddPartitionsToTxn" in versions:
                ask("adds", "AddPartitionsToTxn", producer.add())
                ask("adds", "AddOffsetsToTxn", producer.add_offsets())
            ask("no transactional id", "Produce", producer.produce() | {"transactional_id": None})
            ask("other transactional id", "Produce", producer.produce() | {"transactional_id": "other"})
            ask("future epoch", "Produce", producer.produce(epoch=7))
            ask("writes", "Produce", producer.produce())
            ask("outside the transaction", "Produce", topic.produce(batch(producer=(producer.id, producer.epoch, 1))))
            ask("commits offsets", "TxnOffsetCommit", producer.commit())
            look(f"{client}, before {ending}")
            if ending == "fence":
                ask("successor", "InitProducerId", producer.init())
            ask("ends", "EndTxn", producer.end(ending != "abort"))
            look(f"{client}, after {ending}")
            ask("late write", "Produce", producer.produce(1))
            ask("late offsets", "TxnOffsetCommit", producer.commit())


SCENARIOS = [transaction_listing, transaction_requests, markers, transaction_states, isolation]
