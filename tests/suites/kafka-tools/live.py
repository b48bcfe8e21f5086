# SPDX-License-Identifier: Apache-2.0
"""A directory changes hands while groups of both protocols have members and transactions of both versions are open.
The members go on without a rebalance, and each transaction is ended under the program that did not begin it."""
from tests.support.kafka import suite
from tests.support.kafka.fixtures import ClassicMember, ConsumerMember, Producer, Topic
from tests.support.kafka.session import Session
from tests.support.kafka.suite import equal

SETTINGS = ("offsets.topic.replication.factor=1", "offsets.topic.num.partitions=3", "group.initial.rebalance.delay.ms=0",
            "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
            "transaction.state.log.num.partitions=3", "group.consumer.assignment.interval.ms=0",
            "group.consumer.session.timeout.ms=900000", "group.consumer.max.session.timeout.ms=900000")
HEARTBEAT = "ConsumerGroupHeartbeat"
UNSTABLE_OFFSET_COMMIT = 88
# Of Produce, and of TxnOffsetCommit and EndTxn, by transaction version.
VERSIONS = {1: (11, 4), 2: (12, 5)}


def stable_offset(s, topic, group):
    """(error code, offset)"""
    answer = s.setup.call("OffsetFetch", 7, topic.offsets(group) | {"require_stable": True})
    partition = answer["topics"][0]["partitions"][0]
    return partition["error_code"], partition["committed_offset"]


class OpenTransaction:
    def __init__(self, s, version, commits):
        self.topic, self.commits = Topic(s), commits
        self.producer = Producer(s, self.topic)
        self.produce_version, self.version = VERSIONS[version]
        if version == 1:
            s.prepare("AddOffsetsToTxn", self.producer.begun().add_offsets())
        s.prepare("Produce", self.producer.produce(), self.produce_version)
        s.prepare("TxnOffsetCommit", self.producer.commit(), self.version)

    def read(self, s):
        """(last stable offset, producers of aborted transactions)"""
        found = s.prepare("Fetch", self.topic.fetch(isolation_level=1))["responses"][0]["partitions"][0]
        return found["last_stable_offset"], [one["producer_id"] for one in found["aborted_transactions"]]

    def finish(self, s):
        equal((0, []), self.read(s), "read_committed while it is open")
        equal((UNSTABLE_OFFSET_COMMIT, -1), stable_offset(s, self.topic, self.producer.name), "its offset while open")
        for sequence in (0, 1):  # The first is a retry, and is not written again.
            s.prepare("Produce", self.producer.produce(sequence), self.produce_version)
        s.prepare("EndTxn", self.producer.end(self.commits), self.version)
        s.until("DescribeTransactions", {"transactional_ids": [self.producer.name]},
                lambda answer: answer["transaction_states"][0]["transaction_state"].startswith("Complete"))
        equal((3, [] if self.commits else [self.producer.id]), self.read(s), "read_committed after its end")
        equal((0, 5 if self.commits else -1), stable_offset(s, self.topic, self.producer.name), "its offset")


class Clients:
    """Started under one program, continued under the other."""

    def __init__(self, s):
        self.topic = topic = Topic(s)
        self.classic = [ClassicMember(s, topic, instance=instance).stable() for instance in (None, "static")]
        self.consumers = [ConsumerMember(s, topic, instance=instance).stable() for instance in (None, "static")]
        for member in self.classic + self.consumers:
            s.prepare("OffsetCommit", member.commit())
        self.revoking = ConsumerMember(s, topic).stable()
        self.waiting = ConsumerMember(s, topic, self.revoking.group, name="second").stable()
        self.revoking.heard(s.prepare(HEARTBEAT, self.revoking.heartbeat()))
        self.transactions = [OpenTransaction(s, version, commits) for version in VERSIONS for commits in (True, False)]

    def go_on(self, checks, s, where):
        with checks.check(f"{where}: classic members keep their generation and assignment"):
            for member in self.classic:
                s.prepare("Heartbeat", member.heartbeat())
                equal(member.sync()["assignments"][0]["assignment"],
                      s.prepare("SyncGroup", member.sync() | {"assignments": []})["assignment"], "assignment")
        with checks.check(f"{where}: KIP-848 members keep their epoch and assignment"):
            for member in self.consumers:
                answer = s.prepare(HEARTBEAT, member.heartbeat())
                equal((member.epoch, None), (answer["member_epoch"], answer["assignment"]), "epoch and new assignment")
        with checks.check(f"{where}: their offsets are there, and they commit"):
            for member in self.classic + self.consumers:
                equal((0, 5), stable_offset(s, self.topic, member.group), "offset")
                s.prepare("OffsetCommit", member.commit())
        with checks.check(f"{where}: a partition that was being revoked moves only when its owner lets go"):
            def owned(member):
                member.heard(s.prepare(HEARTBEAT, member.heartbeat()))
                return [index for topic in member.owned for index in topic["partitions"]]

            equal([], owned(self.waiting), "partitions of the new member")
            equal([[0], [1]], sorted([owned(self.revoking), owned(self.waiting)]), "partitions of both")
        with checks.check(f"{where}: open transactions of both versions go on, commit and abort, with their offsets"):
            for transaction in self.transactions:
                transaction.finish(s)


def run(checks):
    with suite.target(*SETTINGS) as broker:
        ours = Clients(Session(broker, "ours").wait_for_coordinators())
        broker.stop()
        with suite.ApacheKafka(*SETTINGS, directory=broker.directory) as kafka:
            session = Session(kafka, "theirs").wait_for_coordinators()
            ours.go_on(checks, session, "under Apache Kafka")
            theirs = Clients(session)
            kafka.stop()
        broker.start()
        theirs.go_on(checks, Session(broker, "back").wait_for_coordinators(), "back from Apache Kafka")
        broker.stop()
