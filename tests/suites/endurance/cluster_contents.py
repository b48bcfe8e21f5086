# SPDX-License-Identifier: Apache-2.0
"""What the cluster gets between the procedures, and must still have in the end: deleted topics, a share group's
progress and schemas."""

import itertools

from disturbances import retried
from planned_procedures import wait_until_replicated
from tests.integration.registry_client import avro

JOBS = "jobs"
TIERED = "--config remote.storage.enable=true --config segment.ms=2000 --config local.retention.ms=1000"
COMPACTED = "--config cleanup.policy=compact --config segment.ms=2000 --config min.cleanable.dirty.ratio=0.01"


def lines_of(records):
    return "".join(f"{record}\n" for record in records).encode()


class Contents:
    def __init__(self, cluster):
        self.cluster, self.kinds = cluster, itertools.cycle(["", TIERED, COMPACTED])
        self.deleted, self.schemas, self.jobs, self.round = {}, {}, [], 0

    def set_up(self):
        self.cluster.run(f"topic create {JOBS}")
        self.cluster.run("config alter group workers --set share.auto.offset.reset=earliest")

    def add(self):
        self.round += 1
        self.take_jobs()
        self.jobs = [f"job-{self.round}-{number}" for number in range(10)]
        self.cluster.run(f"produce {JOBS}", stdin=lines_of(self.jobs))

        topic = f"deleted-{self.round}"
        self.deleted[topic] = [f"{topic}-{number:04}" for number in range(1000)]
        self.cluster.run(f"topic create {topic} --partitions 4 {next(self.kinds)}")
        keyed = lines_of(f"{record}:{record}" for record in self.deleted[topic])
        self.cluster.run(f"produce {topic} --key-separator :", stdin=keyed)
        if self.round > 1:
            # The one before has had time for its uploads and its compaction.
            self.cluster.run(f"topic delete deleted-{self.round - 1}")

        schema = avro(name=f"R{self.round}", total="int")
        line = f"POST /subjects/subject-{self.round}/versions"
        self.schemas[retried(self.cluster.nodes[-1].registry, line, {"schema": schema})["id"]] = schema

    def take_jobs(self):
        """A group that had lost its state would begin with earlier ones."""
        if self.jobs:
            line = f"consume {JOBS} --share --group workers --max-messages {len(self.jobs)} --idle-ms 60000"
            taken = self.cluster.run(line).stdout.decode().split()
            assert taken == self.jobs, f"the share group got {taken}, and {self.jobs} were due"
            self.jobs = []

    def undelete(self):
        for topic in list(self.deleted)[:-1]:
            self.cluster.run(f"topic undelete {topic}")
        wait_until_replicated(self.cluster, self.deleted)

    def check(self):
        for topic, records in self.deleted.items():
            found = sorted(self.cluster.run(f"consume {topic} --from-beginning --to-end").stdout.decode().split())
            assert found == records, f"{topic} has {len(found)} of {len(records)} records"
        for node, (number, schema) in itertools.product(self.cluster.nodes, self.schemas.items()):
            assert retried(node.registry, f"GET /schemas/ids/{number}")["schema"] == schema, number
