# SPDX-License-Identifier: Apache-2.0
"""Scenarios about the group coordinator's side of share groups and streams groups."""

from tests.integration.group_members import ShareMember, StreamsMember, counting_topology
from tests.support.kafka.fixtures import GROUP, ClassicMember, ConsumerMember, Topic, all_offsets, new_topic


def share_member(s, topic, group=None, name="first"):
    return ShareMember(s.prepare, group or s.fresh(), topic.name, name)


def streams_member(s, topic, group=None, name="first", **joining):
    subtopology = {"subtopology_id": "0", "source_topics": [topic.name]}
    return StreamsMember(s.prepare, group or s.fresh(), [subtopology], name, **joining)


def describe_after(s, api):
    return lambda label, request: s.ask(label, api, {"group_ids": [request["group_id"]]})


def beat(s, label, member, version=None, **more):
    response = s.ask(label, member.API, member.request(**more), version)
    if response["error_code"] == 0:
        member.update(response)
    s.ask(label, member.DESCRIBE, {"group_ids": [member.group]}, version)


def examples(s, topic):
    """One request for each API."""
    share, streams = share_member(s, topic).stable(), streams_member(s, topic).stable()
    idle, named = share_member(s, topic).stable().leave(), {"topic_name": topic.name}
    for member in (share, streams):
        yield member.DESCRIBE, {"group_ids": [member.group], "include_authorized_operations": True}
    yield share.API, share.request(subscribed_topic_names=[topic.name])
    yield streams.API, streams_member(s, topic).request()
    yield "StreamsGroupTopologyDescriptionUpdate", {"group_id": streams.group, "member_id": streams.id}
    for topics in (None, [named | {"partitions": [0]}]):
        yield "DescribeShareGroupOffsets", {"groups": [{"group_id": idle.group, "topics": topics}]}
    yield "AlterShareGroupOffsets", idle.start_at(0)
    yield "DeleteShareGroupOffsets", {"group_id": idle.group, "topics": [named]}


def share_membership(s):
    topic, then = Topic(s, 1), describe_after(s, ShareMember.DESCRIBE)
    s.explore(ShareMember.API, lambda: share_member(s, topic).request(), then=then)
    s.explore(ShareMember.API, lambda: share_member(s, topic).stable().request(), then=then)
    first = share_member(s, topic).stable()
    s.explore(first.DESCRIBE, {"group_ids": [first.group]})
    second = share_member(s, topic, first.group, "second")
    beat(s, "shares the partition", second)
    beat(s, "keeps the partition", first)
    beat(s, "response was lost", first, member_epoch=first.epoch - 1)
    beat(s, "unsubscribes", second, subscribed_topic_names=[])
    for member in (first, second):
        s.ask("not empty", "DeleteGroups", {"groups_names": [first.group]})
        beat(s, "leaves", member, member_epoch=-1)
    s.ask("empty", "DeleteGroups", {"groups_names": [first.group]})
    then("deleted", first.request())


def share_offsets(s):
    topic = Topic(s, batches=3)

    def then(label, request):
        s.ask(label, "DescribeShareGroupOffsets", {"groups": [{"group_id": request["group_id"], "topics": None}]})

    def with_offsets():
        request = share_member(s, topic).start_at(4, 0)
        s.prepare("AlterShareGroupOffsets", request)
        return {"group_id": request["group_id"], "topics": [{"topic_name": topic.name}]}

    s.explore("AlterShareGroupOffsets", lambda: share_member(s, topic).start_at(4), then=then)
    s.explore("DeleteShareGroupOffsets", with_offsets, then=then)
    group = with_offsets() | {"topics": [{"topic_name": topic.name, "partitions": [0]}]}
    s.explore("DescribeShareGroupOffsets", {"groups": [group]}, ["ottla_delivery"])
    s.ask("with offsets", "DeleteGroups", {"groups_names": [group["group_id"]]})
    s.ask("deleted", "DescribeShareGroupOffsets", {"groups": [group]})


def streams_requests(s):
    topic, then = Topic(s), describe_after(s, StreamsMember.DESCRIBE)
    details = {"user_endpoint": {"host": "h", "port": 80}, "client_tags": [{"key": "k", "value": "v"}]}
    # With a rebalance timeout of 0 or less, what follows depends on timing.
    fixed = ["rebalance_timeout_ms=0", "rebalance_timeout_ms=-9"]
    s.explore(StreamsMember.API, lambda: streams_member(s, topic, **details).request(), fixed, then)
    offsets = [{"subtopology_id": "0", "partition": 1, "offset": 5}]
    s.explore(StreamsMember.API, lambda: streams_member(s, topic).stable().request(task_offsets=offsets), fixed, then)
    member = streams_member(s, topic, **details).stable()
    s.explore(member.DESCRIBE, {"group_ids": [member.group]})
    s.explore("StreamsGroupTopologyDescriptionUpdate", {"group_id": member.group, "member_id": member.id})
    for epoch in (-1, member.epoch - 1, member.epoch, member.epoch + 1):
        s.each(
            f"epoch {epoch}",
            "OffsetCommit",
            topic.commit(member.group, member_id=member.id, generation_id_or_member_epoch=epoch),
        )


def streams_topologies(s):
    narrow, wide = Topic(s).name, Topic(s, 3).name
    loop = {"repartition_source_topics": [{"name": "loop"}], "repartition_sink_topics": ["loop"]}
    for label, fields in {
        "two widths": {"source_topics": [narrow, wide]},
        "not copartitioned": {"source_topics": [narrow, wide], "copartition_groups": [{"source_topics": [0, 1]}]},
        "changelog too wide": {"state_changelog_topics": [{"name": wide}]},
        "changelog with a count": {"state_changelog_topics": [{"name": "log", "partitions": 2}]},
        "source as changelog": {"state_changelog_topics": [{"name": narrow}]},
        "pattern": {"source_topic_regex": ["a.*"]},
        "internal topic": {"source_topics": ["__consumer_offsets"]},
        "loop": loop | {"source_topics": []},
        "never written": loop | {"repartition_sink_topics": []},
    }.items():
        beat(
            s, label, StreamsMember(s.prepare, s.fresh(), [{"subtopology_id": "0", "source_topics": [narrow]} | fields])
        )
    group = s.fresh()
    s.prepare("CreateTopics", {"topics": [new_topic(f"{group}-repartition", 3)]})
    member = StreamsMember(s.prepare, group, counting_topology(group, wide))
    member.update(s.ask("creates the changelog", member.API, member.request()))
    beat(s, "is ready", member.stable())
    beat(s, "another topology", StreamsMember(s.prepare, group, counting_topology(group, narrow), "second"))
    configs = [{"name": "streams.rack.aware.assignment.tags", "value": "zone"}]
    s.prepare(
        "IncrementalAlterConfigs", {"resources": [{"resource_type": GROUP, "resource_name": group, "configs": configs}]}
    )
    for version in s.versions(member.API):
        beat(s, "lacks a tag", member, version)


def streams_rebalance(s):
    for version in s.versions(StreamsMember.API):
        topic = Topic(s)
        first = streams_member(s, topic).stable()
        second, third = (
            streams_member(s, topic, first.group, name, instance_id="i", process_id="p") for name in ("second", "third")
        )
        old = first.request()
        for label, member, fields in [
            ("second joins", second, {}),
            ("first must revoke", first, {}),
            ("second waits", second, {}),
            ("first has revoked", first, {}),
            ("response was lost", first, {"member_epoch": old["member_epoch"]}),
            ("old epoch with a revoked task", first, old),
            ("second is assigned", second, {}),
            ("instance in use", third, {}),
            ("leaves for a while", second, {"member_epoch": -2, "instance_id": "i"}),
            ("instance returns", third, {}),
            ("replaced", second, {"member_epoch": 3, "instance_id": "i"}),
            ("asks for a shutdown", third, {"member_epoch": -1, "shutdown_application": True}),
            ("takes all", first, {}),
            ("leaves", first, {"member_epoch": -1}),
        ]:
            beat(s, label, member, version, **fields)


def mixed_group_types(s):
    topic = Topic(s)

    def simple():
        group = s.fresh()
        s.prepare("OffsetCommit", topic.commit(group))
        return group

    for label, make in {
        "simple": simple,
        "classic": lambda: ClassicMember(s, topic).stable().group,
        "consumer": lambda: ConsumerMember(s, topic).stable().group,
        "share": lambda: share_member(s, topic).stable().group,
        "empty share": lambda: share_member(s, topic).stable().leave().group,
        "streams": lambda: streams_member(s, topic).stable().group,
        "empty streams": lambda: streams_member(s, topic).stable().commit(topic.name, 3).leave().group,
    }.items():
        for kind in (share_member, streams_member):
            beat(s, label, kind(s, topic, make()))
        group = make()
        s.ask(label, "AlterShareGroupOffsets", share_member(s, topic, group).start_at(0))
        s.ask(label, "DeleteShareGroupOffsets", {"group_id": group, "topics": [{"topic_name": topic.name}]})
        s.ask(label, "DescribeShareGroupOffsets", {"groups": [{"group_id": group, "topics": None}]})
        if label.endswith(("share", "streams")):
            s.ask(label, "OffsetDelete", topic.delete_offsets(group))
            s.both(label, "OffsetCommit", topic.commit(group))
            s.ask(label, "ConsumerGroupHeartbeat", ConsumerMember(s, topic, group).join())
            s.ask(label, "JoinGroup", ClassicMember(s, topic, group).join(), 3)
            s.ask(label, "OffsetFetch", all_offsets(group))
    s.ask("by type", "ListGroups", {"types_filter": ["share", "streams"], "states_filter": ["Stable", "NotReady"]})


SCENARIOS = [
    mixed_group_types,
    share_membership,
    share_offsets,
    streams_requests,
    streams_topologies,
    streams_rebalance,
]
