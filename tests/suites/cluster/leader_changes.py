# SPDX-License-Identifier: Apache-2.0
"""Which acknowledgements of share consumers may fail during a rolling restart.

Locks are in the leader's memory, so an acknowledgement fails if the leader has changed since the delivery. Nothing else
may fail one, and neither may a shutdown of Ottla, which first waits for the records in flight.
"""

import contextlib

from tests.integration.wire import Wire

NOT_LEADER = {"NOT_LEADER_OR_FOLLOWER", "NOT_LEADER_FOR_PARTITION"}
# Kafka forgets a share partition when it becomes a follower.
FORGOTTEN = {"UNKNOWN_TOPIC_OR_PARTITION", "UNKNOWN_TOPIC_OR_PART"}
# What clients report for a closed connection. Java's has no code for one that closes during a ShareAcknowledge.
DISCONNECTED = {"NETWORK_EXCEPTION", "UNKNOWN_SERVER_ERROR", "_TRANSPORT"}
# By the old leader's program, and by why it lost the partition.
ALLOWED = {
    ("Ottla", "shutdown"): set(),
    ("Ottla", "election"): NOT_LEADER,
    ("Kafka", "shutdown"): NOT_LEADER | FORGOTTEN | DISCONNECTED,
    ("Kafka", "election"): NOT_LEADER | FORGOTTEN,
}


class LeaderChanges:
    def __init__(self, workload, program_of=lambda node: "Ottla"):
        self.workload, self.cluster, self.program_of = workload, workload.cluster, program_of
        self.unexpected = []
        # By partition: the errors that the previous change allowed. A client may report them one change late.
        self.late_errors = {}

    def leaders(self):
        partitions = self.cluster.ask(lambda wire: wire.partitions(self.workload.topic))
        return {index: self.cluster.nodes[leader - 1] for index, (leader, _, _) in partitions.items()}

    def judge(self, cause, old_leaders):
        """Prints the failures since the last call. `old_leaders` has the partitions that have moved."""
        for group in self.workload.groups:
            while group.unconfirmed:
                partition, error = group.unconfirmed.popleft()
                old = old_leaders.get(partition)
                where = f"left node {old.number} ({self.program_of(old)})" if old else "kept its leader"
                line = f"{cause}: {group.name} got {error} for partition {partition}, which {where}"
                print(line, flush=True)
                # franz-go does not send an acknowledgement once it knows the new leader, and reports this itself.
                if (group.name, error) == ("franz-go", "INVALID_RECORD_STATE"):
                    error = "NOT_LEADER_OR_FOLLOWER"
                allowed = ALLOWED[self.program_of(old), cause] if old else self.late_errors.get(partition, ())
                if error not in allowed:
                    self.unexpected.append(line)

    @contextlib.contextmanager
    def by(self, cause):
        self.judge("no change", {})
        before = self.leaders()
        yield
        self.workload.make_progress()
        after = self.leaders()
        moved = {index: node for index, node in before.items() if node is not after[index]}
        self.judge(cause, moved)
        self.late_errors = {index: ALLOWED[self.program_of(node), cause] for index, node in moved.items()}

    def stop(self, node):
        with self.by("shutdown"):
            node.stop()

    def start(self, node, before_election=lambda: None):
        with self.by("election"):
            ready, ended = node.spawn()
            assert ready.wait(node.START_LIMIT) and not ended.is_set(), "the node did not start"
            for topic in (self.workload.topic, "__share_group_state"):
                self.cluster.wait_in_sync(topic)
            before_election()
            self.cluster.ask(Wire.elect_preferred_leaders)

    def finish(self):
        self.judge("no change", {})
        assert not self.unexpected, self.unexpected
