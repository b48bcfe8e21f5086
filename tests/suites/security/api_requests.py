# SPDX-License-Identifier: Apache-2.0
"""The requests of api_rules.py: at least one for each API, made so that those that are allowed change nothing that
another one depends on. Each is (API and a remark, version, fields)."""
import struct
import uuid

from tests.integration import wire

TOPIC, GROUP, CONSUMERS, TRANSACTION = "the-topic", "the-group", "the-consumers", "the-transaction"
NOBODY = 77  # the id of no node
CONFIG_RESOURCES = {"topic": (2, TOPIC), "broker": (4, "1"), "metrics": (16, "m"), "group": (32, GROUP)}


def of_records(topic_id):
    def produce(name, records, **more):
        return dict(acks=1, timeout_ms=1000, **more,
                    topic_data=[dict(name=name, topic_id=topic_id, partition_data=[dict(records=records)])])

    def fetch(name, **more):
        return dict(topics=[dict(topic=name, topic_id=topic_id, partitions=[dict(partition_max_bytes=1)])], **more)

    transactional = wire.seal(1, wire.record(0, b"x"), producer=(NOBODY, 0, 0), codec=0x10)
    yield "Produce by id", 13, produce("", wire.batch([b"x"]))
    yield "Produce in a transaction", 9, produce(TOPIC, transactional, transactional_id="other")
    yield "Fetch by id", 13, fetch("")
    yield "Fetch as a follower", 12, fetch(TOPIC, replica_id=NOBODY)
    yield "Fetch as a debugger", 12, fetch(TOPIC, replica_id=-2)
    for name in (TOPIC, "missing"):
        yield f"Produce {name}", 9, produce(name, wire.batch([b"x"]))
        yield f"Fetch {name}", 12, fetch(name)
        yield f"ListOffsets {name}", 7, dict(replica_id=-1, topics=[dict(name=name, partitions=[dict(timestamp=-1)])])
        yield f"OffsetForLeaderEpoch {name}", 4, dict(topics=[dict(topic=name, partitions=[{}])])
        yield f"DeleteRecords {name}", 2, dict(topics=[dict(name=name, partitions=[{}])], timeout_ms=1000)
        yield f"DescribeProducers {name}", 0, dict(topics=[dict(name=name, partition_indexes=[0])])
        yield f"Metadata {name}", 12, dict(topics=[dict(name=name)], allow_auto_topic_creation=False)
    yield "Metadata of all", 12, {}
    yield "Metadata by id", 12, dict(topics=[dict(topic_id=topic_id)], include_topic_authorized_operations=True)
    yield "Metadata that would create", 12, dict(topics=[dict(name="in valid")])
    yield "Metadata of the cluster", 10, dict(topics=[], include_cluster_authorized_operations=True)
    yield "DescribeTopicPartitions", 0, dict(topics=[dict(name=TOPIC)])
    yield "DescribeTopicPartitions of all", 0, {}


def of_groups():
    offsets = [dict(name=TOPIC, partitions=[{}])]
    indexes = [dict(name=TOPIC, partition_indexes=[0])]
    for kind, name in enumerate(("group", "transaction")):
        yield f"FindCoordinator {name}", 4, dict(key_type=kind, coordinator_keys=["other"])
        yield f"FindCoordinator {name}", 2, dict(key_type=kind, key="other")
    yield "JoinGroup", 9, dict(group_id="other")
    yield "SyncGroup", 4, dict(group_id="other")
    yield "Heartbeat", 4, dict(group_id="other")
    yield "LeaveGroup", 5, dict(group_id="other", members=[dict(member_id="m")])
    yield "OffsetCommit", 8, dict(group_id=GROUP, topics=offsets)
    yield "OffsetFetch", 1, dict(group_id=GROUP, topics=indexes)
    yield "OffsetFetch", 7, dict(group_id=GROUP, topics=indexes)
    yield "OffsetFetch", 9, dict(groups=[dict(group_id=GROUP, topics=indexes)])
    yield "OffsetFetch of all", 9, dict(groups=[dict(group_id=GROUP)])
    yield "OffsetDelete", 0, dict(group_id=GROUP, topics=[dict(name="missing", partitions=[{}])])
    yield "DescribeGroups", 5, dict(groups=[GROUP], include_authorized_operations=True)
    yield "ListGroups", 5, {}
    yield "DeleteGroups", 2, dict(groups_names=["other"])
    yield "ConsumerGroupHeartbeat", 1, dict(group_id="other", member_id="m", member_epoch=5,
                                            subscribed_topic_names=[TOPIC])
    yield "ConsumerGroupDescribe", 1, dict(group_ids=[CONSUMERS])
    stranger, missing = dict(group_id="other", member_id="m", member_epoch=5), dict(topic_name="missing")
    yield "ShareGroupHeartbeat", 1, stranger | dict(subscribed_topic_names=[TOPIC])
    yield "StreamsGroupHeartbeat", 1, stranger | dict(topology=dict(subtopologies=[dict(source_topics=[TOPIC])]))
    yield "ShareGroupDescribe", 1, dict(group_ids=["other"])
    yield "StreamsGroupDescribe", 1, dict(group_ids=["other"])
    yield "StreamsGroupTopologyDescriptionUpdate", 0, dict(group_id="other", member_id="m")
    yield "DescribeShareGroupOffsets", 1, dict(groups=[dict(group_id="other", topics=[missing | dict(partitions=[0])])])
    yield "AlterShareGroupOffsets", 0, dict(group_id="other", topics=[missing | dict(partitions=[{}])])
    yield "DeleteShareGroupOffsets", 0, dict(group_id="other", topics=[missing])


def of_transactions():
    yield "InitProducerId", 4, {}
    yield "InitProducerId that is invalid", 4, dict(producer_id=NOBODY)
    yield "InitProducerId of a transaction", 4, dict(transactional_id="other")
    for name in (TOPIC, "__consumer_offsets"):
        yield f"AddPartitionsToTxn {name}", 3, dict(v3_and_below_transactional_id="other",
                                                    v3_and_below_topics=[dict(name=name, partitions=[0])])
    yield "AddPartitionsToTxn of a broker", 4, dict(
        transactions=[dict(transactional_id="other", topics=[dict(name=TOPIC, partitions=[0])])])
    yield "AddOffsetsToTxn", 3, dict(transactional_id="other", group_id=GROUP)
    yield "EndTxn", 3, dict(transactional_id="other")
    yield "TxnOffsetCommit", 3, dict(transactional_id="other", group_id=GROUP,
                                     topics=[dict(name="missing", partitions=[{}])])
    yield "WriteTxnMarkers", 1, dict(markers=[dict(topics=[dict(name="missing", partition_indexes=[0])])])
    yield "DescribeTransactions", 0, dict(transactional_ids=[TRANSACTION])
    yield "ListTransactions", 0, {}


def of_administrators():
    """On both kinds of listener."""
    patient = dict(timeout_ms=60_000)
    no_acl = dict(resource_type_filter=2, resource_name_filter="none", pattern_type_filter=3, operation=1,
                  permission_type=1)
    yield "ApiVersions", 0, {}
    yield "CreateTopics", 7, dict(topics=[dict(name="new", num_partitions=1, replication_factor=1)], validate_only=True,
                                  **patient)
    yield "DeleteTopics", 5, dict(topic_names=["missing"], **patient)
    yield "DeleteTopics", 6, dict(topics=[dict(name="missing")], **patient)
    yield "CreatePartitions", 3, dict(topics=[dict(name=TOPIC, count=2)], validate_only=True, **patient)
    yield "DescribeAcls", 3, no_acl
    yield "CreateAcls", 3, dict(creations=[dict(resource_type=2, resource_name="x", resource_pattern_type=3,
                                                principal="User:x", host="*", operation=3, permission_type=3)])
    yield "DeleteAcls", 3, dict(filters=[no_acl])
    for name, (kind, resource) in (CONFIG_RESOURCES | {"logger": (8, "1")}).items():
        one = dict(resource_type=kind, resource_name=resource)
        yield f"DescribeConfigs {name}", 4, dict(resources=[one | dict(configuration_keys=["none"])])
        yield f"IncrementalAlterConfigs {name}", 1, dict(resources=[one], validate_only=True)
        if name != "logger":
            yield f"AlterConfigs {name}", 2, dict(resources=[one], validate_only=True)
    yield "CreateDelegationToken", 3, dict(owner_principal_type="User", owner_principal_name="other",
                                           max_lifetime_ms=-1)
    yield "RenewDelegationToken", 2, {}
    yield "ExpireDelegationToken", 2, {}
    yield "ElectLeaders", 2, dict(topic_partitions=[dict(topic=TOPIC, partitions=[0])])
    yield "AlterPartitionReassignments", 0, {}
    yield "ListPartitionReassignments", 0, {}
    yield "AlterClientQuotas", 1, dict(entries=[dict(entity=[dict(entity_type="user")])], validate_only=True)
    yield "AlterUserScramCredentials", 0, dict(deletions=[dict(name="nobody", mechanism=1)])
    yield "DescribeQuorum", 1, dict(topics=[dict(topic_name="__cluster_metadata", partitions=[{}])])
    yield "UpdateFeatures", 2, dict(validate_only=True)
    yield "UnregisterBroker", 0, dict(broker_id=NOBODY)
    yield "UnregisterController", 0, dict(controller_id=NOBODY)
    yield "AddRaftVoter", 0, dict(cluster_id="other")
    yield "RemoveRaftVoter", 0, dict(cluster_id="other")


def of_share_delivery(topic_id):
    member = dict(group_id=GROUP, member_id="m", topics=[dict(topic_id=topic_id, partitions=[{}])])
    yield "ShareFetch", 2, dict(member, max_records=1, max_bytes=1, batch_size=1)
    yield "ShareAcknowledge", 2, member
    for api in ("InitializeShareGroupState", "ReadShareGroupState", "WriteShareGroupState", "DeleteShareGroupState",
                "ReadShareGroupStateSummary"):
        yield api, 0, dict(group_id="other", topics=member["topics"])
    yield "FindCoordinator of a share partition", 6, dict(key_type=2, coordinator_keys=["invalid"])


def at_brokers(topic_id):
    yield from of_records(topic_id)
    yield from of_share_delivery(topic_id)
    yield from of_groups()
    yield from of_transactions()
    yield from of_administrators()
    yield "DescribeCluster", 1, dict(include_cluster_authorized_operations=True)
    yield "AlterReplicaLogDirs", 2, dict(dirs=[dict(path="/none", topics=[dict(name=TOPIC, partitions=[0])])])
    yield "DescribeLogDirs", 4, {}
    yield "DescribeClientQuotas", 1, {}
    yield "DescribeUserScramCredentials", 0, dict(users=[dict(name="nobody")])
    yield "ListConfigResources", 1, dict(resource_types=[2])
    for whose in ("admin", "the-renewer"):
        yield f"DescribeDelegationToken of {whose}", 3, dict(owners=[dict(principal_type="User", principal_name=whose)])


def at_controllers():
    yield from of_administrators()
    yield "DescribeCluster", 1, dict(endpoint_type=2)
    yield "Fetch", 13, {}
    yield "FetchSnapshot", 0, dict(topics=[dict(name="other", partitions=[{}])])
    for api in ("Vote", "BeginQuorumEpoch", "EndQuorumEpoch", "UpdateRaftVoter", "BrokerRegistration"):
        yield api, 0, dict(cluster_id="other")
    for api, version in (("AlterPartition", 3), ("BrokerHeartbeat", 0), ("AllocateProducerIds", 0),
                         ("AssignReplicasToDirs", 0)):
        yield api, version, dict(broker_id=NOBODY)
    yield "ControllerRegistration", 0, dict(controller_id=NOBODY, incarnation_id=uuid.uuid4())
    list_reassignments = struct.pack(">hhihbibb", 46, 0, 1, -1, 0, 60_000, 0, 0)
    yield "Envelope", 0, dict(request_data=list_reassignments, request_principal=b"\0\0\5User\6admin\0\0",
                              client_host_address=bytes([127, 0, 0, 1]))
