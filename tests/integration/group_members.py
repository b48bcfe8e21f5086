# SPDX-License-Identifier: Apache-2.0
"""Members of share groups and streams groups on the wire. `call(api, fields)` returns a response without errors."""

import time

from tests.integration.messages import APIS, LIMIT_SECONDS

ROLES = ("active_tasks", "standby_tasks", "warmup_tasks")
# Assignments at once, and sessions that outlast a test.
SETTINGS = [
    "group.streams.initial.rebalance.delay.ms=0",
    "share.coordinator.state.topic.num.partitions=1",
    *(
        f"group.{kind}.{setting}"
        for kind in ("share", "streams")
        for setting in ("assignment.interval.ms=0", "session.timeout.ms=900000", "max.session.timeout.ms=900000")
    ),
]


def caller(connection):
    """For a cluster of one node."""

    def call(api, fields):
        return connection.succeed(api, APIS[api].versions[1], fields)

    call("FindCoordinator", {"coordinator_keys": ["any"]})
    return call


def counting_topology(application, source, **changelog):
    """A repartition, and a store behind it."""
    repartition = f"{application}-repartition"
    store = {"name": f"{application}-changelog", "topic_configs": [{"key": "cleanup.policy", "value": "compact"}]}
    return [
        {"subtopology_id": "0", "source_topics": [source], "repartition_sink_topics": [repartition]},
        {
            "subtopology_id": "1",
            "repartition_source_topics": [{"name": repartition}],
            "state_changelog_topics": [store | changelog],
        },
    ]


class Member:
    def __init__(self, call, group, name):
        self.call, self.group, self.id, self.epoch, self.assigned = call, group, name, 0, []

    def request(self, **more):
        return {"group_id": self.group, "member_id": self.id, "member_epoch": self.epoch} | self.fields() | more

    def beat(self, **more):
        response = self.call(self.API, self.request(**more))
        self.update(response)
        return response

    def until(self, condition):
        deadline = time.monotonic() + LIMIT_SECONDS
        while not condition(response := self.beat()):
            assert time.monotonic() < deadline, response
            time.sleep(0.01)
        return self

    def stable(self):
        return self.until(lambda _: self.assigned)

    def leave(self):
        self.beat(member_epoch=-1)
        return self


class ShareMember(Member):
    API, DESCRIBE = "ShareGroupHeartbeat", "ShareGroupDescribe"

    def __init__(self, call, group, topic, name="first"):
        super().__init__(call, group, name)
        self.topic, self.session_epoch = topic, 0

    def fields(self):
        return {} if self.epoch else {"subscribed_topic_names": [self.topic]}

    def update(self, response):
        self.epoch = response["member_epoch"]
        if response["assignment"]:
            self.assigned = response["assignment"]["topic_partitions"]

    def start_at(self, *offsets):
        """An AlterShareGroupOffsets request."""
        partitions = [{"partition_index": index, "start_offset": offset} for index, offset in enumerate(offsets)]
        return {"group_id": self.group, "topics": [{"topic_name": self.topic, "partitions": partitions}]}

    def in_session(self, api, batches=(), **more):
        topic = {"topic_id": self.assigned[0]["topic_id"], "partitions": [{"acknowledgement_batches": batches}]}
        request = {"group_id": self.group, "member_id": self.id, "share_session_epoch": self.session_epoch}
        self.session_epoch += 1
        return self.call(api, request | {"topics": [topic]} | more)

    def work(self):
        """Of the first five records of partition 0 it accepts two, gets one twice, and keeps holding three."""
        fetch = {"max_wait_ms": 10_000, "min_bytes": 1, "batch_size": 5, "share_acquire_mode": 1}
        self.call("AlterShareGroupOffsets", self.start_at(0))
        self.stable().in_session("ShareFetch", max_records=5, **fetch)
        self.in_session("ShareAcknowledge", [{"first_offset": 1, "last_offset": 3, "acknowledge_types": [1, 1, 2]}])
        self.in_session("ShareFetch", max_records=1, **fetch)
        return self


class StreamsMember(Member):
    API, DESCRIBE = "StreamsGroupHeartbeat", "StreamsGroupDescribe"

    def __init__(self, call, group, subtopologies, name="first", **joining):
        super().__init__(call, group, name)
        self.tasks = {role: [] for role in ROLES}
        self.joining = {
            "topology": {"subtopologies": subtopologies},
            "rebalance_timeout_ms": 900_000,
            "process_id": name,
        } | joining

    def fields(self):
        return self.tasks | ({} if self.epoch else self.joining)

    def update(self, response):
        self.epoch = response["member_epoch"]
        if response["active_tasks"] is not None:
            self.tasks, self.assigned = {role: response[role] for role in ROLES}, response["active_tasks"]

    def commit(self, topic, offset):
        topic_id = self.call("Metadata", {"topics": [{"name": topic}]})["topics"][0]["topic_id"]
        request = {"group_id": self.group, "member_id": self.id, "generation_id_or_member_epoch": self.epoch}
        self.call(
            "OffsetCommit", request | {"topics": [{"topic_id": topic_id, "partitions": [{"committed_offset": offset}]}]}
        )
        return self
