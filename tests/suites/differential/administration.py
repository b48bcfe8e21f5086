# SPDX-License-Identifier: Apache-2.0
"""Scenarios about topics, configuration, quotas and the cluster."""
from tests.support.kafka.fixtures import BROKER, CLIENT_METRICS, GROUP, LOGGER, TOPIC, Topic, new_topic
from tests.support.kafka.session import UNKNOWN_ID

WAIT = {"timeout_ms": 30_000}
DRY = {"validate_only": True}
QUORUM = {"topics": [{"topic_name": "__cluster_metadata", "partitions": [{}]}]}
VALUES = ("", "-2", "-1", "0", " 1 ", "0.5", "2147483648", "TRUE", "word")


def resource(kind, name, **more):
    return {"resources": [{"resource_type": kind, "resource_name": name} | more]}


def setting(kind, name, key, value, **more):
    return resource(kind, name, configs=[{"name": key, "value": value} | more])


def quota(entity, key="producer_byte_rate", value=1e9):
    parts = [{"entity_type": kind, "entity_name": name} for kind, name in entity.items()]
    return {"entries": [{"entity": parts, "ops": [{"key": key, "value": value}]}]}


def credential(name, mechanism=1):
    return {"name": name, "mechanism": mechanism, "iterations": 4096, "salt": b"salt", "salted_password": b"p" * 32}


def cluster(s):
    """Runs first: several of these requests list everything."""
    topic, other = Topic(s, 3, batches=1), Topic(s)
    s.explore("ApiVersions", {"client_software_name": "test", "client_software_version": "1.0"})
    s.explore("DescribeCluster", {})
    s.explore("DescribeQuorum", QUORUM)
    s.explore("ListConfigResources", {"resource_types": [TOPIC]})
    s.explore("DescribeLogDirs", {"topics": [{"topic": topic.name, "partitions": [0]}]})
    names = [{"name": other.name}, {"name": topic.name}]
    s.explore("DescribeTopicPartitions", {"topics": names, "cursor": {"topic_name": topic.name, "partition_index": 1}})
    for limit in range(1, 7):
        s.ask(f"limit {limit}", "DescribeTopicPartitions", {"topics": names, "response_partition_limit": limit})
        s.ask(f"all, limit {limit}", "DescribeTopicPartitions", {"response_partition_limit": limit})
    s.explore("ElectLeaders", {"topic_partitions": [{"topic": topic.name, "partitions": [0]}]})
    s.explore("AlterPartitionReassignments", {"topics": [{"name": topic.name, "partitions": [{"replicas": [1]}]}]})
    s.explore("ListPartitionReassignments", topic.indexes(), ["ottla_balancer"])
    s.explore("AlterReplicaLogDirs",
              {"dirs": [{"path": s.broker.data, "topics": [{"name": topic.name, "partitions": [0]}]}]})
    s.explore("UnregisterBroker", {"broker_id": 7})
    s.explore("UnregisterController", {"controller_id": 7})
    voter = {"cluster_id": s.cluster_id, "voter_id": 1, "voter_directory_id": UNKNOWN_ID}
    s.explore("RemoveRaftVoter", voter)
    s.explore("AddRaftVoter", voter | WAIT | {"listeners": [{"name": "CONTROLLER", "host": "127.0.0.1", "port": 1}]},
              fixed=["voter_id", "host", "name=empty"])  # An empty listener name ends Apache Kafka 4.3.1.
    s.explore("Metadata", {"topics": [{"name": topic.name}], "allow_auto_topic_creation": False}, ["name=other"],
              also=[1, 10])
    for version in s.versions("Metadata")[10:]:
        for label, topics in (("by id", [{"topic_id": topic.id}]), ("unknown id", [{"topic_id": UNKNOWN_ID}]),
                              ("id and name", [{"topic_id": topic.id}, {"name": other.name}])):
            s.ask(label, "Metadata", {"topics": topics}, version)
    for version in s.versions("Metadata"):
        s.ask("unknown", "Metadata", {"topics": [{"name": s.fresh()}], "allow_auto_topic_creation": False}, version)
    s.ask("created on demand", "Metadata", {"topics": [{"name": s.fresh()}]})


def features(s):
    update = {"feature": "group.version", "max_version_level": 1}
    s.explore("UpdateFeatures", {"feature_updates": [update]} | DRY, also=[1])
    for feature, levels in (("metadata.version", (0, 6, 7, 99)), ("transaction.version", range(4)), ("unknown", (0, 1)),
                            ("kraft.version", range(3))):
        for level in levels:
            for kind in (1, 2, 3):
                update = {"feature": feature, "max_version_level": level, "upgrade_type": kind}
                s.ask(f"{feature} {level}, type {kind}", "UpdateFeatures", {"feature_updates": [update]} | DRY)


def topics(s):
    def then(label, request):
        s.ask(label, "DescribeTopicPartitions", {"topics": [{"name": request["topics"][0]["name"]}]})

    def assigned():
        return {"topics": [new_topic(s.fresh(), -1, replication_factor=-1, assignments=[{"broker_ids": [1]}])]} | DRY

    def deletion():
        name = Topic(s, 1).name
        return {"topics": [{"name": name}], "topic_names": [name]} | WAIT

    s.explore("CreateTopics", lambda: {"topics": [new_topic(s.fresh(), 1, {"retention.ms": "1000"})]}, then=then)
    s.explore("CreateTopics", assigned)
    s.prepare("CreateTopics", {"topics": [new_topic("a.b")]})
    for name in (".", "..", "a.b", "a_b", "x" * 249, "x" * 250, "__cluster_metadata", "__consumer_offsets"):
        s.both(f"name {name[:20]} of {len(name)}", "CreateTopics", {"topics": [new_topic(name)]} | DRY)
    s.explore("DeleteTopics", deletion, then=then)
    topic = Topic(s)
    grown = {"name": topic.name, "count": 3, "assignments": [{"broker_ids": [1]}]}
    s.explore("CreatePartitions", {"topics": [grown]} | WAIT | DRY, ["validate_only"])
    for count in (1, 2, 4):
        request = {"topics": [{"name": topic.name, "count": count}]} | WAIT
        s.both(f"to {count}", "CreatePartitions", request)
        then(f"grown to {count}", request)
    by_id = {"topic_id": topic.id}
    for label, asked in (("id twice", [by_id, by_id]), ("id and name", [by_id, {"name": topic.name}]),
                         ("by id", [by_id]), ("unknown id", [by_id])):
        s.ask(label, "DeleteTopics", {"topics": asked} | WAIT)


def configs(s):
    topic = Topic(s, 1)
    keys = {TOPIC: (topic.name, "retention.ms", "1000000"), BROKER: ("1", "message.max.bytes", "2000000"),
            GROUP: ("configured", "consumer.session.timeout.ms", "50000"), CLIENT_METRICS: ("m", "interval.ms", "1000")}
    for kind, (name, key, value) in keys.items():
        described = resource(kind, name, configuration_keys=[key]) | {"include_synonyms": True}
        s.ask(f"all of type {kind}", "DescribeConfigs", resource(kind, name) | {"include_synonyms": True})
        for api in ("AlterConfigs", "IncrementalAlterConfigs"):
            s.explore(api, setting(kind, name, key, value) | DRY, ["resources=twice"])  # Apache Kafka never answers that.
        s.explore("DescribeConfigs", described)
        if kind != TOPIC:
            s.both(f"type {kind}", "ListConfigResources", {"resource_types": [kind]})
        s.ask(f"resets type {kind}", "AlterConfigs", resource(kind, name))
        s.ask(f"type {kind} reset", "DescribeConfigs", described)
    for operation, value in ((2, "compact"), (2, "compact"), (3, "delete"), (3, "other"), (2, "other"), (3, "compact"),
                             (0, "delete, compact"), (0, "delete,delete"), (1, None)):
        for key in ("cleanup.policy", "segment.ms"):
            s.ask(f"{key}, operation {operation} {value}", "IncrementalAlterConfigs",
                  setting(TOPIC, topic.name, key, value, config_operation=operation))
        s.ask(f"after operation {operation} {value}", "DescribeConfigs",
              resource(TOPIC, topic.name, configuration_keys=["cleanup.policy"]))
    for operation in (0, 1):
        s.ask("cluster default", "IncrementalAlterConfigs",
              setting(BROKER, "", "log.retention.bytes", "1000000000", config_operation=operation))
        for kind, name in ((BROKER, ""), (BROKER, "1"), (TOPIC, topic.name)):
            s.both("cluster default", "DescribeConfigs", {"include_synonyms": True} | resource(
                kind, name, configuration_keys=["log.retention.bytes", "retention.bytes"]))
    for key, value in (("node.id", "5"), ("log.dirs", "/x"), ("num.io.threads", "9"), ("ssl.keystore.type", "JKS"),
                       ("log.retention.hours", "1"), ("log.cleaner.threads", "2"), ("max.connections", "1000")):
        for name in ("", "1"):
            s.ask(f"{key} of broker '{name}'", "IncrementalAlterConfigs", setting(BROKER, name, key, value) | DRY)
    for key in ("leader.replication.throttled.rate", "follower.replication.throttled.rate",
                "replica.alter.log.dirs.io.max.bytes.per.second"):
        for operation in (0, 1):
            s.ask(f"{key}, operation {operation}", "IncrementalAlterConfigs",
                  setting(BROKER, "1", key, "1000000", config_operation=operation))
            s.ask(f"{key} after operation {operation}", "DescribeConfigs",
                  resource(BROKER, "1", configuration_keys=[key]))
    s.explore("IncrementalAlterConfigs", setting(LOGGER, "1", "root", "INFO") | DRY, ["validate_only"])
    s.both("logger", "AlterConfigs", setting(LOGGER, "1", "root", "INFO") | DRY)


TOPIC_KEYS = """cleanup.policy compression.gzip.level compression.lz4.level compression.type compression.zstd.level
    delete.retention.ms file.delete.delay.ms flush.messages flush.ms follower.replication.throttled.replicas
    index.interval.bytes leader.replication.throttled.replicas local.retention.bytes local.retention.ms
    max.compaction.lag.ms max.message.bytes message.timestamp.after.max.ms message.timestamp.before.max.ms
    message.timestamp.type min.cleanable.dirty.ratio min.compaction.lag.ms min.insync.replicas preallocate
    remote.log.copy.disable remote.log.delete.on.disable remote.storage.enable retention.bytes retention.ms segment.bytes
    segment.index.bytes segment.jitter.ms segment.ms unclean.leader.election.enable message.format.version""".split()


def config_values(s):
    topic = Topic(s, 1)
    for kind, keys in ((TOPIC, TOPIC_KEYS), (CLIENT_METRICS, ["interval.ms", "match", "metrics"]),
                       (GROUP, ["consumer.heartbeat.interval.ms", "consumer.session.timeout.ms"])):
        for key in keys:
            for value in VALUES:
                s.ask(f"{key}='{value}'", "IncrementalAlterConfigs", setting(kind, topic.name, key, value) | DRY)


def quotas(s):
    entities = ({"user": "u"}, {"user": None}, {"client-id": "c"}, {"user": "u", "client-id": None}, {"ip": "127.0.0.9"},
                {"ip": None}, {"ip": "127.0.0.9", "user": "u"})
    keys = ("producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate",
            "connection_creation_rate")
    s.explore("AlterClientQuotas", quota({"user": "u"}) | DRY)
    for entity in entities:
        for key in keys:
            s.both(f"{key} of {entity}", "AlterClientQuotas", quota(entity, key))
    s.explore("DescribeClientQuotas", {"components": [{"entity_type": "user", "match": "u"}]}, ["components=none"])
    for kinds in (["user"], ["ip"], ["user", "client-id"], ["user", "ip"]):
        for match in (1, 2):
            for strict in (False, True):
                components = [{"entity_type": kind, "match_type": match} for kind in kinds]
                s.both(f"{kinds} {match} {strict}", "DescribeClientQuotas", {"components": components, "strict": strict})


def credentials(s):
    api = "AlterUserScramCredentials"

    def deletion():
        name = s.fresh()
        s.prepare(api, {"upsertions": [credential(name)]})
        return {"deletions": [{"name": name, "mechanism": 1}]}

    s.ask("nobody", "DescribeUserScramCredentials", {})
    request = deletion()
    name = request["deletions"][0]["name"]
    s.explore("DescribeUserScramCredentials", {"users": [{"name": name}]})
    s.ask("deleted and set", api, request | {"upsertions": [credential(name)]})
    s.ask("two mechanisms", api, {"upsertions": [credential(name), credential(name, 2)]})
    s.explore(api, lambda: {"upsertions": [credential(s.fresh())]})
    s.explore(api, deletion)


SCENARIOS = [cluster, features, topics, configs, config_values, quotas, credentials]
