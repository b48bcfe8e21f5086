#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tests/support/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Finds requests whose cost grows faster than their job.

For each dimension it starts one node, sends every kind of request about one small thing, makes the dimension 100 times
larger, and sends them again. A cost is the CPU time of the whole process for one request, in microseconds: the first
quartile of the rounds. Background work can fall on the next request. Rows that list everything of a kind are expected
to grow. Set TMPDIR to a tmpfs; OTTLA names another binary.
"""

import argparse
import collections
import contextlib
import functools
import itertools
import resource
import statistics
import time
import urllib.request
from collections.abc import Callable
from typing import Any

from bench import network
from tests.integration import group_members
from tests.integration.group_members import ShareMember, StreamsMember
from tests.integration.messages import APIS, Connection, error_codes
from tests.integration.registry_client import Http, avro, cpu_seconds, with_listeners
from tests.integration.wire import batch, record, seal
from tests.support.harness import Broker, free_port

Fields = dict[str, Any]
FACTOR = 100
LONG_MS = 900_000
TOPIC, CLIENT_METRICS, TRANSACTIONAL_BATCH = 2, 16, 0x10
# The coordinator is loading or busy, or a new partition is not served yet.
RETRIED = {3, 6, 14, 15, 16, 51}
ELECTION_NOT_NEEDED = 84
SETTINGS = [
    *group_members.SETTINGS,
    f"group.consumer.session.timeout.ms={LONG_MS}",
    f"group.consumer.max.session.timeout.ms={LONG_MS}",
    "group.initial.rebalance.delay.ms=0",
    "group.share.max.size=1000",
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found=true",
    "super.users=User:ANONYMOUS;User:admin",
    "delegation.token.secret.key=growth",
    "sasl.enabled.mechanisms=PLAIN",
    "listener.name.sasl_plaintext.plain.sasl.jaas.config="
    'org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="admin";',
]


def acl(name: str) -> Fields:
    rule = {"resource_type": TOPIC, "resource_name": name, "principal": f"User:{name}", "host": "*"}
    return rule | {"operation": 3, "permission_type": 3}


def user(name: str) -> Fields:
    return {"name": name, "mechanism": 1, "iterations": 4096, "salt": b"salt", "salted_password": bytes(32)}


def quota(name: str, value: int) -> Fields:
    entity = [{"entity_type": "user", "entity_name": name}]
    return {"entity": entity, "ops": [{"key": "producer_byte_rate", "value": value}]}


def new_topic(name: str, setting: str = "retention.ms", value: str = "-1") -> Fields:
    return {"name": name, "num_partitions": 1, "replication_factor": 1, "configs": [{"name": setting, "value": value}]}


def sync(group: str, joined: Fields, member: str = "member_id") -> Fields:
    same = {key: joined[key] for key in ("generation_id", "protocol_type", "protocol_name")}
    return {"group_id": group, "member_id": joined[member]} | same


def join(group: str, instance: str, member: str = "") -> Fields:
    timeouts = {"session_timeout_ms": LONG_MS, "rebalance_timeout_ms": LONG_MS}
    protocols = {
        "protocol_type": "consumer",
        "protocols": [{"name": "range", "metadata": b"\0\0\0\0\0\1\0\1s\0\0\0\0"}],
    }
    return {"group_id": group, "group_instance_id": instance, "member_id": member} | timeouts | protocols


class Survey:
    """Requests are about partition 0 of the topic "t", and groups subscribe to the topic "s"."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.stack, self.sasl_port, self.admin = stack, free_port(), f"127.0.0.1:{free_port()}"
        self.node = with_listeners(Broker(*SETTINGS, f"admin.listener={self.admin}"))
        self.node.overrides += [
            f"listeners=PLAINTEXT://{self.node.address},SASL_PLAINTEXT://127.0.0.1:{self.sasl_port}"
        ]
        stack.enter_context(self.node)
        self.registry, self.rest = (Http(one.port, "admin:admin") for one in (self.node.registry, self.node.rest))
        self.connection = self.connect(self.node.port)
        self.costs: dict[str, list[float]] = collections.defaultdict(list)
        self.serial = itertools.count(1)
        self.now = int(time.time() * 1000)
        self.call(
            "CreateTopics", {"topics": [new_topic("t", "segment.ms", "1"), new_topic("s")], "timeout_ms": LONG_MS}
        )
        self.t, self.s = (self.call("Metadata", {"topics": [{"name": one}]})["topics"][0]["topic_id"] for one in "ts")
        for kind in range(3):
            self.call("FindCoordinator", {"key_type": kind, "coordinator_keys": [f"any:{'A' * 22}:0"]})
        metrics = {
            "resource_type": CLIENT_METRICS,
            "resource_name": "all",
            "configs": [{"name": "metrics", "value": "*"}],
        }
        self.call("IncrementalAlterConfigs", {"resources": [metrics]})
        self.offsets = [{"name": "t", "topic_id": self.t, "partitions": [{"committed_offset": 1}]}]
        self.classic: dict[str, tuple[Connection, Fields]] = {}
        self.add_classic_members(range(-2, 0))
        self.consumer = self.join_consumer("first")
        self.share = ShareMember(self.call, "share", "s").stable()
        self.streams = self.streams_member("first").stable()

    def connect(self, port: int) -> Connection:
        return self.stack.enter_context(contextlib.closing(Connection(port, 600)))

    def call(self, api: str, fields: Fields, via: Connection | None = None) -> Any:
        version = {"AddPartitionsToTxn": 3, "InitProducerId": 5}.get(api, APIS[api].versions[1])
        if api == "ElectLeaders":
            response = self.connection.call(api, version, fields)
            assert error_codes(response) <= {0, ELECTION_NOT_NEEDED}, response
            return response
        return (via or self.connection).succeed(api, version, fields, RETRIED)

    def settled_cpu(self) -> float:
        """Work that follows a response belongs to its request."""
        before = cpu_seconds(self.node)
        for _ in range(20):
            time.sleep(0.0002)
            if before == (before := cpu_seconds(self.node)):
                break
        return float(before)

    def measure(self, label: str, work: Callable[..., Any], *arguments: Any) -> Any:
        before = self.settled_cpu()
        result = work(*arguments)
        self.costs[label].append((self.settled_cpu() - before) * 1e6)
        return result

    def timed(self, label: str, fields: Fields, via: Connection | None = None) -> Any:
        """The label begins with the API."""
        return self.measure(label, self.call, label.split()[0], fields, via)

    def produce(self, records: bytes, topic: str = "t") -> Fields:
        data = {"topic_id": self.t if topic == "t" else self.s, "partition_data": [{"records": records}]}
        return {"acks": -1, "timeout_ms": LONG_MS, "topic_data": [data]}

    def join_consumer(self, name: str) -> Fields:
        member = {"group_id": "consumer", "member_id": name}
        joining = {"rebalance_timeout_ms": LONG_MS, "subscribed_topic_names": ["s"], "topic_partitions": []}
        return member | {"member_epoch": self.call("ConsumerGroupHeartbeat", member | joining)["member_epoch"]}

    def streams_member(self, name: str) -> StreamsMember:
        return StreamsMember(self.call, "streams", [{"subtopology_id": "0", "source_topics": ["s"]}], name)

    def log_in(self) -> Connection:
        connection = self.connect(self.sasl_port)
        self.timed("SaslHandshake", {"mechanism": "PLAIN"}, connection)
        self.timed("SaslAuthenticate", {"auth_bytes": b"\0admin\0admin"}, connection)
        return connection

    def transaction(self, name: str, send: Callable[[str, Fields], Any]) -> Fields:
        """Leaves it open, with an offset of the group "classic"."""
        given = send("InitProducerId", {"transactional_id": name, "transaction_timeout_ms": LONG_MS})
        who = {"transactional_id": name} | {key: given[key] for key in ("producer_id", "producer_epoch")}
        partitions = who | {"topics": [{"name": "t", "partitions": [0]}]}
        send("AddPartitionsToTxn", {f"v3_and_below_{key}": value for key, value in partitions.items()})
        producer = (who["producer_id"], who["producer_epoch"], 0)
        records = seal(1, record(0, b"x"), self.now, producer, TRANSACTIONAL_BATCH)
        send("Produce", self.produce(records) | {"transactional_id": name})
        send("AddOffsetsToTxn", who | {"group_id": "classic"})
        offsets = [{"topic_id": self.s, "partitions": [{}]}]
        send("TxnOffsetCommit", who | {"group_id": "classic", "topics": offsets})
        return who

    # The requests.

    def time_records(self, name: str) -> None:
        self.timed("Produce", self.produce(batch([b"x"], self.now, (10**9 + next(self.serial), 0, 0))))
        wanted = [{"topic_id": self.t, "partitions": [{"partition_max_bytes": 100}]}]
        self.timed("Fetch", {"isolation_level": 1, "topics": wanted})
        for what, at in (("latest", -1), ("by time", self.now + 10**8), ("max timestamp", -3)):
            topics = [{"name": "t", "partitions": [{"timestamp": at}]}]
            self.timed(f"ListOffsets {what}", {"replica_id": -1, "topics": topics, "timeout_ms": LONG_MS})
        self.timed("OffsetForLeaderEpoch", {"topics": [{"topic": "t", "partitions": [{}]}]})
        self.timed("DeleteRecords", {"topics": [{"name": "t", "partitions": [{}]}], "timeout_ms": LONG_MS})
        self.timed("DescribeProducers (lists)", {"topics": [{"name": "t", "partition_indexes": [0]}]})
        self.timed("InitProducerId idempotent", {})
        who = self.transaction(name, lambda api, fields: self.timed(f"{api} transactional", fields))
        self.timed("DescribeTransactions", {"transactional_ids": [name]})
        self.timed("EndTxn", who | {"committed": True})
        marker = {"producer_id": 10**9, "topics": [{"name": "s", "partition_indexes": [0]}]}
        self.timed("WriteTxnMarkers", {"markers": [marker]})
        self.timed("ListTransactions (lists)", {})

    def time_classic_groups(self, name: str) -> None:
        joined = self.timed("JoinGroup new group", join(name, "only"))
        self.timed("SyncGroup new group", sync(name, joined))
        self.timed("LeaveGroup", {"group_id": name, "members": [{"member_id": joined["member_id"]}]})
        self.timed("OffsetCommit no member", {"group_id": name, "topics": self.offsets})
        self.timed("OffsetDelete", {"group_id": name, "topics": [{"name": "t", "partitions": [{}]}]})
        self.timed("DeleteGroups", {"groups_names": [name]})
        joined = self.classic["-1"][1]
        member = {"group_id": "classic", "member_id": joined["member_id"]}
        self.timed("JoinGroup again", join("classic", "-1", joined["member_id"]))
        self.timed("SyncGroup again", sync("classic", joined))
        self.timed("Heartbeat", member | {"generation_id": joined["generation_id"]})
        commit = {"generation_id_or_member_epoch": joined["generation_id"], "topics": self.offsets}
        self.timed("OffsetCommit", member | commit)
        wanted = [{"group_id": "classic", "topics": [{"topic_id": self.t, "partition_indexes": [0]}]}]
        self.timed("OffsetFetch", {"groups": wanted, "require_stable": True})
        self.timed("FindCoordinator", {"coordinator_keys": ["classic"]})
        self.timed("DescribeGroups (lists)", {"groups": ["classic"]})
        self.timed("ListGroups (lists)", {})

    def time_heartbeat_groups(self, name: str) -> None:
        self.consumer["member_epoch"] = self.call("ConsumerGroupHeartbeat", self.consumer)["member_epoch"]
        self.consumer["member_epoch"] = self.timed("ConsumerGroupHeartbeat", self.consumer)["member_epoch"]
        member = self.measure("ConsumerGroupHeartbeat join", self.join_consumer, name)
        self.timed("ConsumerGroupHeartbeat leave", member | {"member_epoch": -1})
        self.timed("ConsumerGroupDescribe (lists)", {"group_ids": ["consumer"]})
        for old, new in (
            (self.share, ShareMember(self.call, "share", "s", name)),
            (self.streams, self.streams_member(name)),
        ):
            # A streams member repeats this epoch, or else it is told the endpoints of all others.
            known = {key: value for key, value in old.beat().items() if key == "endpoint_information_epoch"}
            beat = functools.partial(old.beat, **known)
            self.measure(old.API, beat)
            self.call("CreateTopics", {"topics": [new_topic(f"{name}-{old.group}")], "timeout_ms": LONG_MS})
            self.measure(f"{old.API} after a new topic", beat)
            self.measure(f"{old.API} join", new.beat)
            self.measure(f"{old.API} leave", new.leave)
            self.timed(f"{old.DESCRIBE} (lists)", {"group_ids": [old.group]})

    def time_share_delivery(self, name: str) -> None:
        member = ShareMember(self.call, name, "s")
        member.assigned = [{"topic_id": self.s}]
        produced = self.call("Produce", self.produce(batch([b"x"], self.now), "s"))
        offset = produced["responses"][0]["partition_responses"][0]["base_offset"]
        self.timed("AlterShareGroupOffsets", member.start_at(offset))
        limits = {"max_wait_ms": 10_000, "min_bytes": 1, "max_records": 1, "batch_size": 1}
        self.measure("ShareFetch", lambda: member.in_session("ShareFetch", **limits))
        accepted = [{"first_offset": offset, "last_offset": offset, "acknowledge_types": [1]}]
        self.measure("ShareAcknowledge", member.in_session, "ShareAcknowledge", accepted)
        self.timed("DescribeShareGroupOffsets", {"groups": [{"group_id": name, "topics": None}]})
        self.timed("DeleteShareGroupOffsets", {"group_id": name, "topics": [{"topic_name": "s"}]})
        state = {"group_id": f"{name}-state", "topics": [{"topic_id": self.s, "partitions": [{}]}]}
        for verb in ("Initialize", "Read", "Write"):
            self.timed(f"{verb}ShareGroupState", state)
        self.timed("ReadShareGroupStateSummary", state)
        self.timed("DeleteShareGroupState", state)

    def time_topics(self, name: str) -> None:
        timeout, first = {"timeout_ms": LONG_MS}, [{"topic": "t", "partitions": [0]}]
        self.timed("CreateTopics", {"topics": [new_topic(name)]} | timeout)
        self.timed("CreatePartitions", {"topics": [{"name": name, "count": 2, "assignments": None}]} | timeout)
        self.timed("DeleteTopics", {"topics": [{"name": name}]} | timeout)
        self.timed("Metadata", {"topics": [{"name": "s"}]})
        self.timed("DescribeTopicPartitions", {"topics": [{"name": "s"}]})
        own = {"resource_type": TOPIC, "resource_name": "s"}
        self.timed("DescribeConfigs", {"resources": [own | {"configuration_keys": None}]})
        for api in ("AlterConfigs", "IncrementalAlterConfigs"):
            configs = [{"name": "retention.bytes", "value": str(10**9 + next(self.serial))}]
            self.timed(api, {"resources": [own | {"configs": configs}]})
        self.timed("ListConfigResources", {"resource_types": [CLIENT_METRICS]})
        self.timed("ElectLeaders", {"topic_partitions": first})
        self.timed("DescribeLogDirs", {"topics": first})
        same = [{"path": self.node.data, "topics": [{"name": "t", "partitions": [0]}]}]
        self.timed("AlterReplicaLogDirs", {"dirs": same})
        node = self.timed("DescribeCluster", {})["brokers"][0]["broker_id"]
        self.timed("AlterPartitionReassignments", {"topics": [{"name": "t", "partitions": [{"replicas": [node]}]}]})
        self.timed("ListPartitionReassignments", {"topics": [{"name": "t", "partition_indexes": [0]}]})
        self.timed("DescribeQuorum", {"topics": [{"topic_name": "__cluster_metadata", "partitions": [{}]}]})
        self.timed("UpdateFeatures", {"validate_only": True})
        self.timed("ApiVersions", {"client_software_name": "growth", "client_software_version": "1"})
        given = self.timed("GetTelemetrySubscriptions", {})
        self.timed("PushTelemetry", {key: given[key] for key in ("client_instance_id", "subscription_id")})

    def time_access(self, name: str) -> None:
        self.timed("CreateAcls", {"creations": [acl(name)]})
        match = {"resource_type_filter": TOPIC, "resource_name_filter": name, "operation": 1, "permission_type": 1}
        match |= {"principal_filter": None, "host_filter": None}
        self.timed("DescribeAcls", match)
        self.timed("DeleteAcls", {"filters": [match]})
        self.timed("AlterUserScramCredentials", {"upsertions": [user(name)]})
        self.timed("DescribeUserScramCredentials", {"users": [{"name": name}]})
        self.timed("AlterClientQuotas", {"entries": [quota(name, 10**9)]})
        self.timed("DescribeClientQuotas", {"components": [{"entity_type": "user", "match": name}]})
        admin = self.log_in()
        hmac = self.timed("CreateDelegationToken", {"max_lifetime_ms": -1}, admin)["hmac"]
        self.timed("RenewDelegationToken", {"hmac": hmac, "renew_period_ms": -1}, admin)
        self.timed("DescribeDelegationToken (lists)", {"owners": None}, admin)
        self.timed("ExpireDelegationToken", {"hmac": hmac, "expiry_time_period_ms": -1}, admin)

    def time_http(self, name: str) -> None:
        registry, rest, schema = self.registry, self.rest, {"schema": avro(name=name.replace("-", "_"))}
        for label, work, *arguments in (
            ("registry: register", registry, f"POST /subjects/{name}/versions", schema),
            ("registry: look up", registry, f"POST /subjects/{name}", schema),
            ("registry: by id", registry, "GET /schemas/ids/1"),
            ("registry: latest", registry, f"GET /subjects/{name}/versions/latest"),
            ("registry: compatibility", registry, f"POST /compatibility/subjects/{name}/versions/latest", schema),
            ("registry: subjects (lists)", registry, "GET /subjects"),
            ("registry: delete", registry, f"DELETE /subjects/{name}"),
            ("REST: produce", rest.produce, "t/partitions/0", "json", {"value": 1}),
            ("REST: read", rest.read, "s", "binary", 0, 0, "timeout=0&max_bytes=100"),
            ("REST: topic", rest, "GET /topics/s"),
        ):
            self.measure(label, work, *arguments)
            assert max(registry.status, rest.status) < 400, (label, registry.text, rest.text)
        self.measure("metrics (lists)", lambda: urllib.request.urlopen(f"http://{self.admin}/metrics").read())

    def quartiles(self, rounds: int) -> dict[str, float]:
        self.costs.clear()
        # What was just added is synced and scrubbed in the background.
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline:
            before = cpu_seconds(self.node)
            time.sleep(0.5)
            if cpu_seconds(self.node) - before < 0.01:
                break
        for _ in range(rounds):
            for method in (name for name in dir(self) if name.startswith("time_")):
                getattr(self, method)(f"new-{next(self.serial)}")
        return {label: statistics.quantiles(costs)[0] for label, costs in self.costs.items()}

    # The dimensions. Each call adds at most 1,000 things.

    def add_topics(self, numbers: range) -> None:
        self.call("CreateTopics", {"topics": [new_topic(f"other-{i}") for i in numbers], "timeout_ms": LONG_MS})

    def add_partitions(self, numbers: range) -> None:
        wider = {"name": "t", "count": numbers.stop, "assignments": None}
        self.call("CreatePartitions", {"topics": [wider], "timeout_ms": LONG_MS})

    def add_segments(self, numbers: range) -> None:
        for _ in numbers:
            self.now = max(self.now, int(time.time() * 1000)) + 10
            self.call("Produce", self.produce(batch([b"x"], self.now)))

    def add_producers(self, numbers: range) -> None:
        for i in numbers:
            assert self.connection.produce("t", batch([b"x"], self.now, (10**6 + i, 0, 0)))[0] == 0

    def add_transactions(self, numbers: range) -> None:
        for i in numbers:
            self.transaction(f"other-{i}", self.call)

    def add_groups(self, numbers: range) -> None:
        for i in numbers:
            self.call("OffsetCommit", {"group_id": f"other-{i}", "topics": self.offsets})

    def add_classic_members(self, numbers: range) -> None:
        """The old members join again once the new ones have begun a rebalance."""
        old = dict(self.classic)
        for name in map(str, numbers):
            self.classic[name] = self.connect(self.node.port), {}
            self.classic[name][0].request("JoinGroup", 9, join("classic", name))
            if not old:
                self.classic[name][1].update(self.classic[name][0].response("JoinGroup", 9))
                old = dict(self.classic)
        while len(self.call("DescribeGroups", {"groups": ["classic"]})["groups"][0]["members"]) < len(self.classic):
            time.sleep(0.01)
        for name, (connection, joined) in old.items():
            connection.request("JoinGroup", 9, join("classic", name, joined["member_id"]))
        for connection, joined in self.classic.values():
            joined.update(connection.response("JoinGroup", 9))
        self.call("SyncGroup", sync("classic", joined, "leader"))

    def add_members(self, numbers: range) -> None:
        self.add_classic_members(numbers)
        for name in (f"other-{i}" for i in numbers):
            self.join_consumer(name)
            ShareMember(self.call, "share", "s", name).beat()
            self.streams_member(name).beat()

    def add_users(self, numbers: range) -> None:
        """Each has an ACL, a password and a quota."""
        names = [f"other-{i}" for i in numbers]
        self.call("CreateAcls", {"creations": [acl(name) for name in names]})
        self.call("AlterUserScramCredentials", {"upsertions": [user(name) for name in names]})
        self.call("AlterClientQuotas", {"entries": [quota(name, 10**9) for name in names]})

    def add_tokens(self, numbers: range) -> None:
        admin = self.log_in()
        for _ in numbers:
            self.call("CreateDelegationToken", {"max_lifetime_ms": -1}, admin)

    def add_subjects(self, numbers: range) -> None:
        for i in numbers:
            self.registry.register(f"other-{i}", avro(name=f"Other{i}"))


SMALL_SIZES = {
    "topics": 100,
    "partitions": 100,
    "segments": 30,
    "producers": 200,
    "transactions": 20,
    "groups": 200,
    "members": 9,
    "users": 100,
    "tokens": 10,
    "subjects": 50,
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dimensions", nargs="*", metavar="DIMENSION", help=", ".join(SMALL_SIZES))
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--min-ratio", type=float, default=3, help="of the rows that are printed")
    options = parser.parse_args()
    if unknown := set(options.dimensions) - SMALL_SIZES.keys():
        parser.error(f"unknown dimension: {', '.join(unknown)}")
    network.enter()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    print(f"{'request':<44}{'dimension':<28}{'small':>8}{'large':>8}{'ratio':>7}")
    for dimension in options.dimensions or SMALL_SIZES:
        size = SMALL_SIZES[dimension]
        with contextlib.ExitStack() as stack:
            survey, costs = Survey(stack), []
            for begin, end in ((0, size), (size, size * FACTOR)):
                for first in range(begin, end, 1000):
                    getattr(survey, f"add_{dimension}")(range(first, min(first + 1000, end)))
                costs.append(survey.quartiles(options.rounds))
        for label, small in sorted(costs[0].items()):
            if (large := costs[1][label]) >= options.min_ratio * small:
                sizes = f"{size} to {size * FACTOR} {dimension}"
                print(f"{label:<44}{sizes:<28}{small:8.0f}{large:8.0f}{large / max(small, 1):7.1f}", flush=True)


if __name__ == "__main__":
    main()
