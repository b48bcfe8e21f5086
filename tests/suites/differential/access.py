# SPDX-License-Identifier: Apache-2.0
"""Scenarios over all APIs at once: damaged frames, and callers who lack permission. Also ACLs, SASL and tokens."""
import group_types
from administration import DRY, QUORUM, WAIT, credential, quota, resource, setting
from tests.integration.messages import APIS, Codec
from tests.support.kafka.fixtures import (
    BROKER, CLIENT_METRICS, GROUP, LOGGER, TOPIC, ClassicMember, ConsumerMember, Producer, Topic, all_offsets, batch,
    new_topic,
)
from tests.support.kafka.session import UNKNOWN_ID

ACL_TOPIC, ACL_GROUP, ACL_CLUSTER, ACL_TRANSACTION = 2, 3, 4, 5
ALL, READ, DESCRIBE = 2, 3, 8
# What each user is allowed: (resource type, operation).
USERS = {"nobody": [], "viewer": [(kind, DESCRIBE) for kind in (ACL_TOPIC, ACL_GROUP, ACL_CLUSTER, ACL_TRANSACTION)],
         "notopics": [(ACL_GROUP, ALL), (ACL_TRANSACTION, ALL)], "nogroups": [(ACL_TOPIC, READ), (ACL_TRANSACTION, ALL)]}


def acl(name, kind=ACL_TOPIC, operation=READ, user="somebody"):
    return {"resource_type": kind, "resource_name": name, "principal": f"User:{user}", "host": "*",
            "operation": operation, "permission_type": 3}


def acl_filter(name):
    return {"resource_type_filter": ACL_TOPIC, "resource_name_filter": name, "principal_filter": "User:somebody",
            "operation": READ, "permission_type": 3}


def examples(s, topic):
    """(API, request) with at least one request for each API."""
    member, producer = ClassicMember(s, topic).stable(), Producer(s, topic)
    consumer = ConsumerMember(s, topic).stable()
    s.prepare("OffsetCommit", member.commit())
    name, operations = {"name": topic.name}, {"include_authorized_operations": True}
    partitions = [{"topic": topic.name, "partitions": [0]}]
    voter = {"cluster_id": s.cluster_id, "voter_id": 1, "voter_directory_id": UNKNOWN_ID}
    yield from {
        "Produce": topic.produce(batch()), "Fetch": topic.fetch(), "ListOffsets": topic.list_offsets(),
        "Metadata": {"topics": [name], "include_topic_authorized_operations": True},
        "OffsetCommit": member.commit(), "OffsetFetch": topic.offsets(member.group),
        "FindCoordinator": {"key": "g", "coordinator_keys": ["g"]}, "JoinGroup": member.join(member_id="other"),
        "Heartbeat": member.heartbeat(), "SyncGroup": member.sync(),
        "DescribeGroups": {"groups": [member.group]} | operations, "ListGroups": {"states_filter": ["Dead"]},
        "OffsetDelete": topic.delete_offsets(member.group), "DeleteGroups": {"groups_names": [member.group]},
        "LeaveGroup": member.leave(), "ConsumerGroupHeartbeat": consumer.join(),
        "ConsumerGroupDescribe": {"group_ids": [consumer.group]} | operations,
        "ApiVersions": {"client_software_name": "test", "client_software_version": "1"},
        "CreateTopics": {"topics": [new_topic("new")]} | DRY,
        "DeleteRecords": {"topics": [name | {"partitions": [{}]}]} | WAIT, "InitProducerId": {},
        "OffsetForLeaderEpoch": {"topics": [{"topic": topic.name, "partitions": [{}]}]},
        "EndTxn": producer.end(), "AddPartitionsToTxn": producer.add(), "AddOffsetsToTxn": producer.add_offsets(),
        "TxnOffsetCommit": producer.commit(), "DescribeProducers": topic.indexes(), "WriteTxnMarkers": producer.marker(),
        "DescribeTransactions": {"transactional_ids": [producer.name]},
        "ListTransactions": {"producer_id_filters": [producer.id]},
        "DescribeAcls": acl_filter("a"), "CreateAcls": {"creations": [acl("a")]},
        "DeleteAcls": {"filters": [acl_filter("a")]},
        "AlterReplicaLogDirs": {"dirs": [{"path": "/none", "topics": [name | {"partitions": [0]}]}]},
        "DescribeLogDirs": {"topics": partitions}, "CreatePartitions": {"topics": [name | {"count": 5}]} | WAIT | DRY,
        "CreateDelegationToken": {"renewers": [{"principal_type": "Other"}]}, "RenewDelegationToken": {"hmac": b"x"},
        "ExpireDelegationToken": {"hmac": b"x"}, "DescribeDelegationToken": {},
        "ElectLeaders": {"topic_partitions": partitions}, "ListPartitionReassignments": topic.indexes(),
        "AlterPartitionReassignments": {"topics": [name | {"partitions": [{}]}]},
        "DescribeClientQuotas": {"strict": True}, "AlterClientQuotas": quota({"user": "u"}) | DRY,
        "DescribeUserScramCredentials": {"users": [{"name": "u"}]},
        "AlterUserScramCredentials": {"upsertions": [credential("u")]}, "DescribeQuorum": QUORUM,
        "UpdateFeatures": {"feature_updates": [{"feature": "group.version", "max_version_level": 1}]},
        "DescribeCluster": {"include_cluster_authorized_operations": True}, "UnregisterBroker": {"broker_id": 7},
        "UnregisterController": {"controller_id": 7},
        "ListConfigResources": {"resource_types": [BROKER]}, "DescribeTopicPartitions": {"topics": [name]},
        "AddRaftVoter": voter | WAIT, "RemoveRaftVoter": voter,
    }.items()
    yield from group_types.examples(s, topic)
    for kind, target in ((TOPIC, topic.name), (BROKER, "1"), (LOGGER, "1"), (GROUP, "g"), (CLIENT_METRICS, "m")):
        yield "DescribeConfigs", resource(kind, target, configuration_keys=["none"])
        yield "AlterConfigs", resource(kind, target) | DRY
        yield "IncrementalAlterConfigs", resource(kind, target) | DRY
    yield "DeleteTopics", {"topics": [{"topic_id": topic.id}, {"name": "none"}], "topic_names": ["none"]} | WAIT


def framing(s):
    sasl = {"SaslHandshake": {"mechanism": "PLAIN"}, "SaslAuthenticate": {"auth_bytes": b"x"}}
    for api, fields in [*examples(s, Topic(s)), *sasl.items()]:
        oldest, newest = s.ranges[api]
        for version in s.ends(api):
            body = Codec(api + "Request", version).encode(fields)
            if not body:
                continue
            s.ask("last byte missing", api, body[:-1], version)
            s.ask("no body", api, b"", version)
            s.ask("bytes behind the body", api, body + b"more", version)
            if version >= APIS[api].flexible:
                s.ask("unknown tag", api, body[:-1] + b"\x01\x63\x02ab", version)
        s.ask("version too old", api, body, oldest - 1)
        s.ask("version too new", api, body, newest + 9)
    for api in APIS.values():
        if "broker" not in api.listeners:
            s.ask("only for controllers", api.name, {}, api.versions[0])


def login(s, user):
    connection = s.connect(s.broker.port + 2)
    connection.succeed("SaslHandshake", 1, {"mechanism": "PLAIN"})
    connection.succeed("SaslAuthenticate", 2, {"auth_bytes": f"\0{user}\0secret".encode()})
    return connection


def permissions(s):
    for user, allowed in USERS.items():
        for kind, operation in allowed:
            name = "kafka-cluster" if kind == ACL_CLUSTER else "*"
            s.prepare("CreateAcls", {"creations": [acl(name, kind, operation, user)]})
        s.use(lambda user=user: login(s, user))
        topic = Topic(s)
        for api, fields in examples(s, topic):
            s.each(user, api, fields)
        producer = Producer(s, topic).begun()
        s.prepare("OffsetCommit", topic.commit(producer.name))
        for api, fields in (("Metadata", {}), ("Metadata", {"topics": [{"topic_id": topic.id}]}),
                            ("Metadata", {"topics": [{"name": "new"}]}), ("DescribeTopicPartitions", {}),
                            ("OffsetFetch", all_offsets(producer.name)), ("Produce", producer.produce()),
                            ("DescribeTransactions", {"transactional_ids": [producer.name]}),
                            ("InitProducerId", Producer(s, topic).init()),
                            ("FindCoordinator", {"coordinator_keys": ["t"], "key_type": 1}),
                            ("Fetch", topic.fetch(replica_state={"replica_id": 2})),
                            ("IncrementalAlterConfigs", setting(LOGGER, "1", "root", "INFO") | DRY)):
            s.ask(f"{user}, more", api, fields)


def acls(s):
    def created():
        name = s.fresh()
        s.prepare("CreateAcls", {"creations": [acl(name)]})
        return acl_filter(name)

    s.explore("DescribeAcls", created())
    s.explore("DeleteAcls", lambda: {"filters": [created()]})
    s.explore("CreateAcls", lambda: {"creations": [acl(s.fresh())]})
    s.both("cluster by another name", "CreateAcls", {"creations": [acl("other", ACL_CLUSTER), acl("fine")]})


def authentication(s):
    for mechanism in ("PLAIN", "plain", "", "SCRAM-SHA-512"):
        for version in s.ends("SaslHandshake"):
            s.use(lambda: s.connect(s.broker.port + 2))
            s.ask(f"mechanism '{mechanism}'", "SaslHandshake", {"mechanism": mechanism}, version)
    for token in (b"\0nobody\0secret", b"nobody\0nobody\0secret", b"viewer\0nobody\0secret", b"\0nobody\0wrong", b"",
                  b"\0\0", b"\0nobody\0secret\0"):
        for version in s.ends("SaslAuthenticate"):
            s.use(lambda: s.connect(s.broker.port + 2))
            s.ask("before a token", "SaslHandshake", {"mechanism": "PLAIN"})
            s.ask(f"token {token}", "SaslAuthenticate", {"auth_bytes": token}, version)
            s.ask(f"after token {token}", "DescribeCluster", {})
    for api in ("Metadata", "SaslAuthenticate"):
        s.use(lambda: s.connect(s.broker.port + 2))
        s.ask("before the handshake", api, {})


def tokens(s):
    s.use(lambda: login(s, "nobody"))
    request = {"renewers": [{"principal_type": "User", "principal_name": "viewer"}], "max_lifetime_ms": -1}

    def created():
        return {"hmac": s.ask("a token", "CreateDelegationToken", request)["hmac"]}

    token = created()
    s.explore("DescribeDelegationToken", {"owners": [{"principal_type": "User", "principal_name": "nobody"}]})
    s.explore("CreateDelegationToken", request)
    s.explore("RenewDelegationToken", lambda: created() | {"renew_period_ms": 3_600_000})
    s.explore("ExpireDelegationToken", lambda: created() | {"expiry_time_period_ms": 3_600_000})
    for user in ("viewer", "notopics"):
        s.use(lambda user=user: login(s, user))
        s.both(f"by {user}", "RenewDelegationToken", token | {"renew_period_ms": -1})


SCENARIOS = [framing]
SECURED_SCENARIOS = [permissions, acls, authentication, tokens]
