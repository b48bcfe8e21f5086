# SPDX-License-Identifier: Apache-2.0
"""What the recorder writes into a cluster. It leaves out the features that the release lacks."""

import hashlib
import struct

from tests.integration.group_members import ShareMember, StreamsMember, counting_topology
from tests.integration.messages import APIS, Codec
from tests.integration.record_codecs import gzip
from tests.integration.wire import record, seal
from tests.released import archive, contents
from tests.released.deployment import INT32_MAX, TRANSACTION, eventually, expect

# In the year 2100, so that neither records nor producer state ever get old.
TIMESTAMP = 4_102_444_800_000
HOUR = 3_600_000
GZIP, TRANSACTIONAL = 0x01, 0x10
TOPIC_CONFIG = {"retention.ms": "-1", "segment.ms": str(HOUR), "message.timestamp.after.max.ms": str(2**62)}
COMPACTED = {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01", "delete.retention.ms": str(2**50)}
LAST_VALUE = b"written-last"
MEMBER_ID_REQUIRED = 79


def create_topic(cluster, name, partitions=1, **config):
    configs = [{"name": key, "value": value} for key, value in (TOPIC_CONFIG | config).items()]
    topic = {"name": name, "num_partitions": partitions, "replication_factor": cluster.replicas, "configs": configs}
    # INVALID_REPLICATION_FACTOR: a broker has not registered yet.
    request = {"topics": [topic], "timeout_ms": 30_000}
    eventually(
        lambda: expect(not cluster.call("CreateTopics", 7, request, allowed=[38])["topics"][0]["error_code"], name)
    )


def produce(
    cluster,
    topic,
    partition,
    pairs,
    hour=0,
    producer=(-1, -1, -1),
    attributes=0,
    transactional_id=None,
    headers=(),
    allowed=(),
):
    """Writes (key, value) pairs as one batch, and returns its offset. A batch two hours later starts a new segment."""
    payload = b"".join(
        record(delta, value, key, [(b"h", b"%d" % delta), *headers]) for delta, (key, value) in enumerate(pairs)
    )
    payload = gzip(payload) if attributes & GZIP else payload
    batch = seal(len(pairs), payload, TIMESTAMP + hour * HOUR, producer, attributes)
    data = [{"name": topic, "partition_data": [{"index": partition, "records": batch}]}]
    request = {"transactional_id": transactional_id, "acks": -1, "timeout_ms": 30_000, "topic_data": data}
    response = cluster.call("Produce", 9, request, cluster.leader(topic, partition), allowed)
    return response["responses"][0]["partition_responses"][0]["base_offset"]


def after_append(lines, topic, value, hour=0):
    """The contents after `produce` of one record without a key to partition 0, and that record's offset."""
    old = next(row for row in archive.rows(lines, "partition") if row[:2] == [topic, "0"])
    end = int(old[-1])
    appended = contents.line("record", topic, 0, end, "committed", TIMESTAMP + hour * HOUR, None, value, "h=0", -1)
    partition = contents.line("partition", *old[:-2], end + 1, end + 1)
    return set(lines) - {contents.line("partition", *old)} | {appended, partition}, end


def append(cluster, lines, topic, value, hour=0):
    """Writes one record to partition 0, and returns the new contents."""
    lines, end = after_append(lines, topic, value, hour)
    offset = produce(cluster, topic, 0, [(None, value)], hour)
    assert offset == end, f"{topic}-0 continues at offset {offset}, not {end}"
    return lines


def set_configs(cluster, kind, name, configs):
    rows = [{"name": key, "value": value} for key, value in configs.items()]
    resource = {"resource_type": kind, "resource_name": name, "configs": rows}
    cluster.call("IncrementalAlterConfigs", 1, {"resources": [resource]})


def member_caller(cluster, topic):
    """The `call` of a member of a share group or a streams group that reads partition 0 of `topic`."""

    def call(api, fields):
        if api in ("ShareFetch", "ShareAcknowledge"):
            node = cluster.leader(topic, 0)
        else:
            node = cluster.coordinator(fields["group_id"]) if "group_id" in fields else 1
        return cluster.call(api, APIS[api].versions[1], fields, node)

    return call


def produce_idempotent(cluster, producer_id):
    """Always the same batch: a second call is a retry."""
    return produce(cluster, "idempotent", 0, [(b"once", b"only")], producer=(producer_id, 0, 0))


def new_producer_id(cluster):
    return cluster.call("InitProducerId", 4, {"transactional_id": None})["producer_id"]


def offsets(offset, topic="orders"):
    rows = [{"partition_index": 0, "committed_offset": offset, "committed_metadata": f"at-{offset}"}]
    return [{"name": topic, "partitions": rows}]


def commit(cluster, group, offset, member="", generation=-1, topic="orders"):
    request = {"group_id": group, "member_id": member, "generation_id_or_member_epoch": generation}
    cluster.call("OffsetCommit", 9, request | {"topics": offsets(offset, topic)}, cluster.coordinator(group))


def end_transaction(cluster, name, producer_id, epoch, committed):
    request = {"transactional_id": name, "producer_id": producer_id, "producer_epoch": epoch, "committed": committed}
    cluster.call("EndTxn", 3, request, cluster.coordinator(name, TRANSACTION))


class Workload:
    def __init__(self, cluster, expiry_ms=6_000):
        """`expiry_ms` is the timeout of the transaction that is left to expire."""
        self.cluster, self.features, self.expiry_ms = cluster, cluster.features, expiry_ms
        self.acknowledged = {}  # (topic, partition, offset): (visibility, key, value)

    def write(self, topic, partition, pairs, visibility="committed", **options):
        base = produce(self.cluster, topic, partition, pairs, **options)
        for offset, pair in enumerate(pairs, base):
            self.acknowledged[topic, partition, offset] = (visibility, *pair)

    def run(self, subjects):
        """`subjects` are modules of subjects.py."""
        self.plain_topics()
        self.compacted_topic()
        for subject in subjects:
            subject.write(self)
        steps = {
            "IncrementalAlterConfigs": self.configs,
            "ottla.balancer.mode": self.balancer_settings,
            "JoinGroup": self.classic_group,
            "ConsumerGroupHeartbeat": self.consumer_group,
            "AlterUserScramCredentials": self.users,
            "CreateAcls": self.acls,
            "AlterClientQuotas": self.quotas,
            "ShareFetch": self.share_group,
            "StreamsGroupHeartbeat": self.streams_group,
            "EndTxn": self.transactions,  # Last, because one of them expires soon.
        }
        for feature, step in steps.items():
            if feature in self.features:
                step()
        return self

    def plain_topics(self):
        for name, partitions in {"orders": 3, "idempotent": 1, "last": 1, "deleted": 1}.items():
            create_topic(self.cluster, name, partitions)
        for partition in range(3):
            for batch in range(4):
                pairs = [(b"k%d" % n if n else None, b"order-%d-%d-%d" % (partition, batch, n)) for n in range(3)]
                self.write("orders", partition, pairs, hour=2 * batch, attributes=GZIP * (batch % 2))
        # The new log start is inside the second segment, and inside a batch.
        request = {"topics": [{"name": "orders", "partitions": [{"partition_index": 1, "offset": 4}]}]}
        self.cluster.call("DeleteRecords", 2, request | {"timeout_ms": 30_000}, self.cluster.leader("orders", 1))
        for offset in range(4):
            del self.acknowledged["orders", 1, offset]
        offset = produce_idempotent(self.cluster, new_producer_id(self.cluster))
        self.acknowledged["idempotent", 0, offset] = ("committed", b"once", b"only")
        create_topic(self.cluster, "indexed", **{"index.interval.bytes": "1"})
        for number in range(3):
            self.write("indexed", 0, [(None, b"entry-%d" % number)])
        produce(self.cluster, "deleted", 0, [(None, b"gone")])
        self.cluster.call("DeleteTopics", 5, {"topic_names": ["deleted"], "timeout_ms": 30_000})

    def compacted_topic(self):
        """Once the first batch is compacted, every key occurs once, so later cleanings change nothing."""
        create_topic(self.cluster, "compacted", **COMPACTED)
        self.write("compacted", 0, [(b"a", b"superseded"), (b"b", b"kept"), (b"c", b"superseded")])
        self.write("compacted", 0, [(b"a", b"new"), (b"c", None)], hour=2)
        self.write("compacted", 0, [(b"d", b"active")], hour=4)
        del self.acknowledged["compacted", 0, 0], self.acknowledged["compacted", 0, 2]

    def configs(self):
        changes = [(2, "orders", "max.message.bytes", "500000"), (4, "", "log.cleaner.min.cleanable.ratio", "0.4")]
        changes += [(4, "1", "message.max.bytes", "900000"), (32, "consumer", "consumer.session.timeout.ms", "60000")]
        for kind, name, key, value in changes:
            set_configs(self.cluster, kind, name, {key: value})

    def balancer_settings(self):
        """The mode is the one that a new cluster stores by itself, in which nothing moves while all brokers run."""
        values = {"repair.delay.ms": HOUR, "interval.ms": 500, "max.moves.per.broker": 8, "disk.max.percent": 100}
        values |= {"bytes.per.second": 90_000_000, "excluded.topics": "orders,comp*"}
        set_configs(self.cluster, 4, "", {f"ottla.balancer.{key}": str(value) for key, value in values.items()})

    def classic_group(self):
        node = self.cluster.coordinator("classic")
        subscription = struct.pack(">h", 0) + Codec("ConsumerProtocolSubscription", 0).encode({"topics": ["orders"]})
        join = {"group_id": "classic", "session_timeout_ms": 1_800_000, "rebalance_timeout_ms": 60_000}
        join |= {"protocol_type": "consumer", "protocols": [{"name": "range", "metadata": subscription}]}
        member = self.cluster.call("JoinGroup", 5, join, node, allowed=[MEMBER_ID_REQUIRED])["member_id"]
        generation = self.cluster.call("JoinGroup", 5, join | {"member_id": member}, node)["generation_id"]
        assigned = {"assigned_partitions": [{"topic": "orders", "partitions": [0, 1, 2]}]}
        assignment = struct.pack(">h", 0) + Codec("ConsumerProtocolAssignment", 0).encode(assigned)
        sync = {"group_id": "classic", "generation_id": generation, "member_id": member}
        self.cluster.call(
            "SyncGroup", 3, sync | {"assignments": [{"member_id": member, "assignment": assignment}]}, node
        )
        commit(self.cluster, "classic", 2, member, generation)
        commit(self.cluster, "classic", 5, member, generation)
        commit(self.cluster, "simple", 3)

    def consumer_group(self):
        request = {"group_id": "consumer", "member_id": "member-1", "rebalance_timeout_ms": 60_000}
        request |= {"subscribed_topic_names": ["orders"], "topic_partitions": [], "member_epoch": 0}

        def heartbeat():
            response = self.cluster.call("ConsumerGroupHeartbeat", 1, request, self.cluster.coordinator("consumer"))
            request["member_epoch"] = response["member_epoch"]
            request["topic_partitions"] = (response["assignment"] or {}).get("topic_partitions", [])
            expect(request["topic_partitions"], "the member has no assignment")

        eventually(heartbeat)
        self.cluster.call("ConsumerGroupHeartbeat", 1, request, self.cluster.coordinator("consumer"))
        commit(self.cluster, "consumer", 8, "member-1", request["member_epoch"])

    def share_group(self):
        """It has accepted the first three records of orders-0."""
        member = ShareMember(member_caller(self.cluster, "orders"), "queue", "orders").work()
        member.in_session("ShareAcknowledge", [{"first_offset": 0, "last_offset": 0, "acknowledge_types": [1]}])
        member.leave()

    def streams_group(self):
        topology = counting_topology("streams", "orders")
        member = StreamsMember(member_caller(self.cluster, "orders"), "streams", topology)
        member.stable().commit("orders", 6).leave()

    def users(self):
        for user, (number, digest) in contents.USERS.items():
            salt = f"salt-of-{user}".encode()
            salted = hashlib.pbkdf2_hmac(digest, contents.password(user).encode(), salt, 4096)
            row = {"name": user, "mechanism": number, "iterations": 4096, "salt": salt, "salted_password": salted}
            self.cluster.call("AlterUserScramCredentials", 0, {"upsertions": [row]})

    def acls(self):
        topic, group, literal, prefixed, everything, read, deny, allow = 2, 3, 3, 4, 2, 3, 2, 3
        names = ("principal", "permission_type", "operation", "resource_type", "resource_pattern_type", "resource_name")
        rows = [
            ("User:alice", allow, everything, topic, literal, "*"),
            ("User:alice", deny, read, topic, literal, "compacted"),
            ("User:bob", allow, read, topic, prefixed, "comp"),
            ("User:bob", allow, read, group, literal, "classic"),
        ]
        creations = [dict(zip(names, row, strict=True), host="*") for row in rows]
        self.cluster.call("CreateAcls", 2, {"creations": creations})

    def quotas(self):
        for entity, key, value in [
            ({"user": "alice"}, "producer_byte_rate", 5e6),
            ({"user": "bob", "client-id": None}, "consumer_byte_rate", 7e6),
            ({"ip": "127.0.0.9"}, "connection_creation_rate", 50),
        ]:
            parts = [{"entity_type": kind, "entity_name": name} for kind, name in entity.items()]
            entry = {"entity": parts, "ops": [{"key": key, "value": value}]}
            self.cluster.call("AlterClientQuotas", 1, {"entries": [entry]})

    def transactions(self):
        """A transaction that stays open has a topic and a group of its own name."""
        for topic in ("payments", "open", "expiring"):
            create_topic(self.cluster, topic)
        aborted = self.transaction("aborted", "payments", "aborted", 60_000)
        committed = self.transaction("committed", "payments", "committed", 60_000)
        end_transaction(self.cluster, "aborted", *aborted, committed=False)
        end_transaction(self.cluster, "committed", *committed, committed=True)
        self.write("payments", 0, [(None, b"after-the-markers")], hour=2)
        for name, timeout in {"open": INT32_MAX, "expiring": self.expiry_ms}.items():
            self.write(name, 0, [(None, b"before")])
            self.transaction(name, name, "open", timeout)

    def transaction(self, name, topic, visibility, timeout):
        call, node = self.cluster.call, self.cluster.coordinator(name, TRANSACTION)
        response = call("InitProducerId", 4, {"transactional_id": name, "transaction_timeout_ms": timeout}, node)
        producer = response["producer_id"], response["producer_epoch"]
        identity = {"transactional_id": name, "producer_id": producer[0], "producer_epoch": producer[1]}
        add = identity | {"topics": [{"name": topic, "partitions": [0]}]}
        call("AddPartitionsToTxn", 3, {f"v3_and_below_{key}": value for key, value in add.items()}, node)
        pairs = [(None, f"{name}-{number}".encode()) for number in range(2)]
        self.write(
            topic, 0, pairs, visibility, producer=(*producer, 0), attributes=TRANSACTIONAL, transactional_id=name
        )
        call("AddOffsetsToTxn", 3, identity | {"group_id": name}, node)
        pending = identity | {"group_id": name, "topics": offsets(7)}
        call("TxnOffsetCommit", 3, pending, self.cluster.coordinator(name))
        return producer

    def write_last(self, lines):
        """What a kill right afterwards leaves in the journal alone. Returns the new contents, because the records
        would reach their segments while the cluster is read back."""
        if "ShareFetch" in self.features:  # The same release has journal 2, in which large batches bypass the journal.
            for number in range(4):
                lines = append(self.cluster, lines, "indexed", b"large-%d " % number * 10_000)
        if "OffsetCommit" in self.features:
            commit(self.cluster, "simple", 4)
            lines = set(lines) - {"offset simple orders 0 3 at-3"} | {"offset simple orders 0 4 at-4"}
        return append(self.cluster, lines, "last", LAST_VALUE)

    def check(self, lines):
        """The records in `lines` are exactly the acknowledged ones."""
        found = {tuple(words[1:5] + words[6:8]) for words in map(str.split, lines) if words[0] == "record"}
        written = {tuple(map(contents.word, (*place, *rest))) for place, rest in self.acknowledged.items()}
        expect(found == written, f"read and written records differ in {sorted(found ^ written)}")
