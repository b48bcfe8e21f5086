# SPDX-License-Identifier: Apache-2.0
"""Topics, group members and producers on a broker, and the good requests that they send."""
import struct

from tests.integration import wire
from tests.integration.messages import Codec

TIMESTAMP = 1_600_000_000_000
LONG_MS = 900_000
TOPIC, BROKER, LOGGER, CLIENT_METRICS, GROUP = 2, 4, 8, 16, 32
TIMELESS = {"retention.ms": "-1", "segment.ms": str(1 << 60)}  # Records of TIMESTAMP neither expire nor roll a segment.
TRANSACTIONAL = 0x10


def batch(count=1, timestamp=TIMESTAMP, producer=(-1, -1, -1), attributes=0, key=b"key", value=b"value"):
    records = b"".join(wire.record(delta, value, key) for delta in range(count))
    return wire.seal(count, records, timestamp, producer, attributes)


def new_topic(name, partitions=1, configs=None, **more):
    return {"name": name, "num_partitions": partitions, "replication_factor": 1,
            "configs": [{"name": key, "value": value} for key, value in (configs or {}).items()]} | more


class Topic:
    def __init__(self, session, partitions=2, configs=None, batches=0):
        self.name = session.fresh()
        request = {"topics": [new_topic(self.name, partitions, TIMELESS | (configs or {}))]}
        self.id = session.prepare("CreateTopics", request)["topics"][0]["topic_id"]
        session.names[self.id] = self.name
        self.named = {"name": self.name, "topic_id": self.id}
        for number in range(batches):
            session.prepare("Produce", self.produce(batch(3, TIMESTAMP + 1000 * number)))

    def produce(self, records, partition=0, **more):
        data = self.named | {"partition_data": [{"index": partition, "records": records}]}
        return {"acks": -1, "timeout_ms": 30_000, "topic_data": [data]} | more

    def fetch(self, offset=0, partitions=(0,), limit=1 << 20, **more):
        asked = [{"partition": index, "fetch_offset": offset, "partition_max_bytes": limit} for index in partitions]
        return {"topics": [{"topic": self.name, "topic_id": self.id, "partitions": asked}]} | more

    def list_offsets(self, timestamp=-1, **more):
        return {"replica_id": -1, "timeout_ms": 30_000,
                "topics": [{"name": self.name, "partitions": [{"timestamp": timestamp}]}]} | more

    def commit(self, group, offset=5, metadata="note", **more):
        partition = {"committed_offset": offset, "committed_leader_epoch": 0, "committed_metadata": metadata}
        return {"group_id": group, "topics": [self.named | {"partitions": [partition]}]} | more

    def offsets(self, group, **member):
        indexes = {"partition_indexes": [0, 1]}
        return {"group_id": group, "topics": [{"name": self.name} | indexes],
                "groups": [{"group_id": group, "topics": [self.named | indexes]} | member]}

    def indexes(self):
        return {"topics": [{"name": self.name, "partition_indexes": [0]}]}

    def delete_offsets(self, group):
        return {"group_id": group, "topics": [{"name": self.name, "partitions": [{}]}]}


def all_offsets(group):
    return {"group_id": group, "groups": [{"group_id": group}]}


def embedded(name, fields):
    """What consumers put into JoinGroup and SyncGroup."""
    return struct.pack(">h", 1) + Codec(name, 1).encode(fields)


class ClassicMember:
    def __init__(self, session, topic, group=None, instance=None):
        self.session, self.topic, self.group, self.instance = session, topic, group or session.fresh(), instance
        self.id, self.generation = "", -1

    def who(self):
        return {"group_id": self.group, "member_id": self.id, "group_instance_id": self.instance}

    def join(self, protocols=("range",), **more):
        metadata = embedded("ConsumerProtocolSubscription", {"topics": [self.topic.name]})
        return self.who() | {"session_timeout_ms": LONG_MS, "rebalance_timeout_ms": LONG_MS, "protocol_type": "consumer",
                             "protocols": [{"name": name, "metadata": metadata} for name in protocols]} | more

    def joined(self, answer):
        self.id, self.generation = answer["member_id"], answer["generation_id"]
        self.session.names.setdefault(self.id, f"member-{self.session.fresh()}")
        return self

    def heartbeat(self):
        return self.who() | {"generation_id": self.generation}

    def sync(self):
        assignment = embedded("ConsumerProtocolAssignment",
                              {"assigned_partitions": [{"topic": self.topic.name, "partitions": [0, 1]}]})
        return self.heartbeat() | {"protocol_type": "consumer", "protocol_name": "range",
                                   "assignments": [{"member_id": self.id, "assignment": assignment}]}

    def leave(self):
        return {"group_id": self.group, "member_id": self.id,
                "members": [{"member_id": self.id, "group_instance_id": self.instance}]}

    def commit(self):
        return self.topic.commit(self.group, generation_id_or_member_epoch=self.generation) | self.who()

    def enter(self):
        """Up to version 3, and for a static member, joining is one step."""
        return self.joined(self.session.prepare("JoinGroup", self.join(), 5 if self.instance else 3))

    def stable(self):
        self.session.prepare("SyncGroup", self.enter().sync())
        return self


class ConsumerMember:
    """A member in the protocol of KIP-848."""

    def __init__(self, session, topic, group=None, instance=None, name="first"):
        self.session, self.topic, self.group, self.instance = session, topic, group or session.fresh(), instance
        self.id, self.epoch, self.owned = name, 0, []

    def heartbeat(self, **more):
        return {"group_id": self.group, "member_id": self.id, "member_epoch": self.epoch, "instance_id": self.instance,
                "topic_partitions": self.owned} | more

    def join(self, **more):
        return self.heartbeat(member_epoch=0, rebalance_timeout_ms=LONG_MS, subscribed_topic_names=[self.topic.name],
                              server_assignor="range", topic_partitions=[]) | more

    def heard(self, answer):
        self.epoch = answer["member_epoch"]
        if answer["assignment"]:
            self.owned = answer["assignment"]["topic_partitions"]
        return self

    def commit(self):
        return self.topic.commit(self.group, generation_id_or_member_epoch=self.epoch, member_id=self.id)

    def stable(self):
        return self.heard(self.session.prepare("ConsumerGroupHeartbeat", self.join()))


class Producer:
    def __init__(self, session, topic, transactional=True):
        self.session, self.topic, name = session, topic, session.fresh()
        self.name = name if transactional else None
        answer = session.prepare("InitProducerId", self.init())
        self.id, self.epoch = answer["producer_id"], answer["producer_epoch"]
        session.names[self.id] = name

    def init(self):
        return {"transactional_id": self.name, "transaction_timeout_ms": LONG_MS}

    def who(self):
        return {"transactional_id": self.name, "producer_id": self.id, "producer_epoch": self.epoch}

    def add(self, **more):
        fields = self.who() | {"topics": [{"name": self.topic.name, "partitions": [0]}]}
        return {f"v3_and_below_{name}": value for name, value in fields.items()} | {"transactions": [fields | more]}

    def add_offsets(self):
        return self.who() | {"group_id": self.name}

    def commit(self):
        return self.topic.commit(self.name) | self.who()

    def produce(self, sequence=0, count=1, epoch=None):
        producer = (self.id, self.epoch if epoch is None else epoch, sequence)
        records = batch(count, producer=producer, attributes=TRANSACTIONAL if self.name else 0)
        return self.topic.produce(records, transactional_id=self.name)

    def end(self, committed=True):
        return self.who() | {"committed": committed}

    def marker(self):
        return {"markers": [{"producer_id": self.id, "producer_epoch": self.epoch} | self.topic.indexes()]}

    def begun(self):
        self.session.prepare("AddPartitionsToTxn", self.add(), 3)
        return self
