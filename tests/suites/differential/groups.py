# SPDX-License-Identifier: Apache-2.0
"""Scenarios about groups of both protocols and their offsets."""
from tests.support.kafka.fixtures import ClassicMember, ConsumerMember, Topic, all_offsets

HEARTBEAT = "ConsumerGroupHeartbeat"


def describe(s, label, group):
    s.ask(label, "DescribeGroups", {"groups": [group]})
    s.ask(label, "ConsumerGroupDescribe", {"group_ids": [group]})


def group_listing(s):
    topic, simple = Topic(s), s.fresh()
    s.prepare("OffsetCommit", topic.commit(simple))
    left, left_consumer = ClassicMember(s, topic).stable(), ConsumerMember(s, topic).stable()
    s.prepare("LeaveGroup", left.leave())
    s.prepare(HEARTBEAT, left_consumer.heartbeat(member_epoch=-1))
    kinds = {"stable": ClassicMember(s, topic, instance="i").stable().group, "simple": simple, "empty": left.group,
             "completing": ClassicMember(s, topic).enter().group, "consumer": ConsumerMember(s, topic).stable().group,
             "empty consumer": left_consumer.group, "unknown": "unknown"}
    s.explore("ListGroups", {"states_filter": ["Stable"], "types_filter": ["classic"]})
    for word in ("stable", " EMPTY ", "CompletingRebalance", "Consumer", "share", "unknown"):
        s.ask(f"state {word}", "ListGroups", {"states_filter": [word]})
        s.ask(f"type {word}", "ListGroups", {"types_filter": [word]})
    s.explore("DescribeGroups", {"groups": [kinds["stable"]]}, also=[5])
    s.explore("ConsumerGroupDescribe", {"group_ids": [kinds["consumer"]]})
    s.explore("FindCoordinator", {"key": "g", "coordinator_keys": ["g"]}, also=[3])
    s.each("share key", "FindCoordinator", {"key": "g", "coordinator_keys": ["g"], "key_type": 2})
    for kind, group in kinds.items():
        stranger = ClassicMember(s, topic, group)
        stranger.id, stranger.generation = "stranger", 1
        for api, fields in (("DescribeGroups", {"groups": [group], "include_authorized_operations": True}),
                            ("ConsumerGroupDescribe", {"group_ids": [group], "include_authorized_operations": True}),
                            ("Heartbeat", stranger.heartbeat()), ("SyncGroup", stranger.sync()),
                            ("LeaveGroup", stranger.leave()), ("OffsetCommit", stranger.commit()),
                            (HEARTBEAT, {"group_id": group, "member_id": "stranger", "member_epoch": -1}),
                            ("OffsetFetch", topic.offsets(group, member_id="stranger", member_epoch=1)),
                            ("OffsetDelete", topic.delete_offsets(group)), ("OffsetCommit", topic.commit(group)),
                            ("JoinGroup", stranger.join()), ("DeleteGroups", {"groups_names": [group]})):
            s.both(f"{kind} group", api, fields)


def classic_requests(s):
    topic = Topic(s)

    def then(label, request):
        s.ask(label, "DescribeGroups", {"groups": [request["group_id"]]})

    # A rebalance timeout of no length removes the member at a moment that the test cannot choose. Apache Kafka
    # never answers a member that names a protocol twice, or whose subscription it cannot read.
    fixed = ["rebalance_timeout_ms", "protocols=twice", "metadata=garbage"]
    s.explore("JoinGroup", lambda: ClassicMember(s, topic, instance="i").join(), fixed, then)
    for timeout in (5999, 6000, 1_800_000, 1_800_001):
        s.ask(f"session of {timeout}", "JoinGroup", ClassicMember(s, topic).join(session_timeout_ms=timeout))
    s.explore("SyncGroup", lambda: ClassicMember(s, topic, instance="i").enter().sync(), then=then)
    s.explore("Heartbeat", ClassicMember(s, topic, instance="i").stable().heartbeat())
    s.explore("LeaveGroup", lambda: ClassicMember(s, topic, instance="i").stable().leave(), then=then)


def classic_rebalance(s):
    topic = Topic(s)
    for version in s.versions("JoinGroup"):
        first = ClassicMember(s, topic).stable()
        second = ClassicMember(s, topic, first.group)

        def probe(state, first=first):
            describe(s, state, first.group)
            s.both(state, "Heartbeat", first.heartbeat())
            s.both(state, "OffsetCommit", first.commit())

        s.ask("other type", "JoinGroup", second.join(protocol_type="connect"), version)
        s.ask("no common protocol", "JoinGroup", second.join(["sticky"]), version)
        if version >= 4:
            second.joined(s.ask("asks for an id", "JoinGroup", second.join(), version))
        joining = s.begin("follower", "JoinGroup", second.join(["sticky", "range"]), version)
        s.until("Heartbeat", first.heartbeat(), lambda answer: answer["error_code"] != 0)
        probe("preparing")
        s.both("preparing", "SyncGroup", first.sync())
        first.joined(s.ask("leader", "JoinGroup", first.join(), version))
        second.joined(joining())
        probe("completing")
        s.ask("leader again", "JoinGroup", first.join(), version)
        syncing = s.begin("follower", "SyncGroup", second.sync(), min(version, 5))
        s.both("leader", "SyncGroup", first.sync())
        syncing()
        s.ask("follower again", "JoinGroup", second.join(["sticky", "range"]), version)
        probe("stable")
        s.ask("leader", "LeaveGroup", first.leave(), min(version, 5))
        probe("left")
        s.ask("new leader", "JoinGroup", second.join(["sticky", "range"]), version)
    for version in (5, 8, 9):
        old = ClassicMember(s, topic, instance="i").stable()
        new = ClassicMember(s, topic, old.group, "i")
        new.joined(s.ask("static member returns", "JoinGroup", new.join(), version))
        for api, fields in (("Heartbeat", old.heartbeat()), ("SyncGroup", old.sync()), ("JoinGroup", old.join()),
                            ("OffsetCommit", old.commit()), ("LeaveGroup", old.leave())):
            s.both("fenced", api, fields)
        s.ask("static member returned", "SyncGroup", new.sync())


def committed_offsets(s):
    topic = Topic(s)

    def then(label, request):
        s.ask(label, "OffsetFetch", all_offsets(request.get("group_id") or request["groups_names"][0]))

    def committed():
        group = s.fresh()
        s.prepare("OffsetCommit", topic.commit(group))
        return group

    s.explore("OffsetCommit", lambda: topic.commit(s.fresh()), then=then, also=[8])
    s.explore("OffsetCommit", ClassicMember(s, topic, instance="i").stable().commit())
    member = ConsumerMember(s, topic).stable()
    s.explore("OffsetCommit", member.commit())
    for letter, size in (("x", 4096), ("x", 4097), ("ü", 4096)):
        s.both(f"metadata of {size} {letter}", "OffsetCommit", topic.commit(s.fresh(), metadata=letter * size))
    s.explore("OffsetFetch", topic.offsets(committed()), also=[7, 9])
    s.explore("OffsetFetch", topic.offsets(member.group, member_id=member.id, member_epoch=member.epoch))
    s.explore("OffsetDelete", lambda: topic.delete_offsets(committed()), then=then)
    s.explore("DeleteGroups", lambda: {"groups_names": [committed()]}, then=then)
    group = committed()
    s.prepare("DeleteTopics", {"topics": [{"name": topic.name}], "timeout_ms": 30_000})
    s.until("OffsetFetch", all_offsets(group), lambda answer: not answer["groups"][0]["topics"])
    s.both("topic deleted", "OffsetFetch", topic.offsets(group))


def consumer_requests(s):
    topic = Topic(s)

    def then(label, request):
        s.ask(label, "ConsumerGroupDescribe", {"group_ids": [request["group_id"]]})

    # Apache Kafka resolves a regular expression in the background.
    fixed = ["subscribed_topic_regex"]
    s.explore(HEARTBEAT, lambda: ConsumerMember(s, topic).join(), fixed, then)
    s.explore(HEARTBEAT, lambda: ConsumerMember(s, topic, instance="i").stable().heartbeat(), fixed, then)
    for pattern in ("(", "a(?=b)", ""):
        s.ask(f"pattern {pattern}", HEARTBEAT,
              ConsumerMember(s, topic).join(subscribed_topic_names=None, subscribed_topic_regex=pattern))
    s.both("leaves for a while without an instance", HEARTBEAT, ConsumerMember(s, topic).heartbeat(member_epoch=-2))


def consumer_rebalance(s):
    for version in s.ends(HEARTBEAT):
        topic = Topic(s)
        first = ConsumerMember(s, topic, instance="a").stable()
        second = ConsumerMember(s, topic, first.group, "b", "second")
        third = ConsumerMember(s, topic, first.group, "b", "third")

        def beat(label, member, fields=None, version=version):
            answer = s.ask(label, HEARTBEAT, fields or member.heartbeat(), version)
            if answer["error_code"] == 0:
                member.heard(answer)
            describe(s, label, member.group)

        old_commit, old_heartbeat = first.commit(), first.heartbeat()
        beat("second joins", second, second.join())
        beat("first must revoke", first)
        beat("first has not revoked", first, old_heartbeat)
        beat("second waits", second)
        beat("first has revoked", first)
        beat("answer was lost", first, first.heartbeat(member_epoch=old_heartbeat["member_epoch"]))
        beat("old epoch with a revoked partition", first, old_heartbeat)
        beat("second is assigned", second)
        s.ask("old epoch, kept partition", "OffsetCommit", old_commit)
        old_commit["topics"][0]["partitions"][0]["partition_index"] = 1
        s.ask("old epoch, revoked partition", "OffsetCommit", old_commit)
        beat("instance in use", third, third.join())
        beat("leaves for a while", second, second.heartbeat(member_epoch=-2))
        beat("instance returns", third, third.join())
        beat("replaced", second, second.heartbeat(member_epoch=third.epoch))
        beat("leaves", third, third.heartbeat(member_epoch=-1))
        beat("takes all", first)
        s.prepare("CreatePartitions", {"topics": [{"name": topic.name, "count": 3}], "timeout_ms": 30_000})
        beat("topic grew", first)
        beat("joins again", first, first.join())
        beat("unsubscribes", first, first.heartbeat(subscribed_topic_names=[]))
        beat("owns nothing", first)


def migration(s):
    topic = Topic(s)
    classic = ClassicMember(s, topic, instance="a").stable()
    consumer = ConsumerMember(s, topic, classic.group, "b")
    consumer.heard(s.ask("upgrades", HEARTBEAT, consumer.join()))
    describe(s, "upgraded", classic.group)
    s.both("upgraded", "Heartbeat", classic.heartbeat())
    s.both("upgraded", "OffsetCommit", classic.commit())
    classic.joined(s.ask("upgraded", "JoinGroup", classic.join()))
    s.explore("SyncGroup", classic.sync() | {"assignments": []})
    s.explore("Heartbeat", classic.heartbeat())
    consumer.heard(s.ask("is assigned", HEARTBEAT, consumer.heartbeat()))
    s.ask("downgrades", HEARTBEAT, consumer.heartbeat(member_epoch=-1))
    describe(s, "downgraded", classic.group)
    s.both("downgraded", "Heartbeat", classic.heartbeat())
    s.ask("downgraded", "JoinGroup", classic.join())
    worker = ClassicMember(s, topic)
    s.prepare("JoinGroup", worker.join(protocol_type="connect"), 3)
    s.both("group of another type", HEARTBEAT, ConsumerMember(s, topic, worker.group).join())
    s.both("group of another type", "OffsetDelete", topic.delete_offsets(worker.group))


SCENARIOS = [group_listing, classic_requests, classic_rebalance, committed_offsets, consumer_requests,
             consumer_rebalance, migration]
