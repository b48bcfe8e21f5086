# SPDX-License-Identifier: Apache-2.0
"""Share partitions and share sessions on one broker, without a group coordinator, and the requests that they send."""

from tests.support.kafka.fixtures import GROUP

GAP, ACCEPT, RELEASE, REJECT, RENEW = range(5)
NO_RECORDS = {"max_wait_ms": 0, "min_bytes": 0, "max_bytes": 0, "max_records": 0}


def acks(first, last, *types):
    return {"first_offset": first, "last_offset": last, "acknowledge_types": list(types)}


def results(response):
    return [one for topic in response.get("responses", response.get("results")) for one in topic["partitions"]]


def acquired(response):
    """(first offset, last offset, delivery count) of each range."""
    return [tuple(one.values()) for partition in results(response) for one in partition["acquired_records"]]


class ShareGroup:
    def __init__(self, session, topic, configs=None, start=0, partitions=1):
        self.session, self.topic, self.name, self.partitions = session, topic, session.fresh(), range(partitions)
        if configs:
            self.configure(configs)
        session.prepare("FindCoordinator", {"key_type": 2, "coordinator_keys": [f"any:{'A' * 22}:0"]})
        if start is not None:
            session.prepare("InitializeShareGroupState", self.state(state_epoch=3, start_offset=start))

    def configure(self, configs):
        changes = [{"name": name, "value": str(value)} for name, value in configs.items()]
        resource = {"resource_type": GROUP, "resource_name": self.name, "configs": changes}
        self.session.prepare("IncrementalAlterConfigs", {"resources": [resource]})

    def state(self, **fields):
        """A request to the share coordinator."""
        partitions = [{"partition": index} | fields for index in self.partitions]
        return {"group_id": self.name, "topics": [{"topic_id": self.topic.id, "partitions": partitions}]}

    def write(self, start, *ranges, **fields):
        names = ("first_offset", "last_offset", "delivery_state", "delivery_count")
        batches = [dict(zip(names, one, strict=True)) for one in ranges]
        return self.state(**{"state_epoch": 3, "start_offset": start, "state_batches": batches} | fields)


class ShareSession:
    """Each request that it makes takes the next epoch."""

    def __init__(self, group, member="first"):
        self.group, self.member, self.epoch = group, member, 0

    def acknowledge(self, *batches, **fields):
        """The batches are for partition 0."""
        named = self.group.partitions if self.epoch == 0 else [0] * bool(batches)
        partitions = [{"partition_index": index, "acknowledgement_batches": list(batches)} for index in named]
        topics = [{"topic_id": self.group.topic.id, "partitions": partitions}] if partitions else []
        who = {"group_id": self.group.name, "member_id": self.member, "share_session_epoch": self.epoch}
        self.epoch += 1
        return who | {"topics": topics} | fields

    def fetch(self, *batches, **fields):
        limits = {"max_wait_ms": 10_000, "min_bytes": 1, "max_bytes": 1 << 20, "max_records": 500, "batch_size": 500}
        return self.acknowledge(*batches, **limits | fields)
