# SPDX-License-Identifier: Apache-2.0
"""The daily work of an administrator with Kafka's own tools: each command does what it says, and prints what it prints
against Apache Kafka, but for ids, offsets and the time of day."""
import json
import pathlib
import re

import classic
import live
from groups import ALL_GROUPS, GROUPS
from tests.support.kafka import suite
from tests.support.kafka.fixtures import TIMESTAMP, ClassicMember, ConsumerMember, Producer, Topic
from tests.support.kafka.session import Session
from transactions import COMMAND as TRANSACTIONS

FEATURES = "org.apache.kafka.tools.FeatureCommand"
QUORUM = "org.apache.kafka.tools.MetadataQuorumCommand"
ELECTION = "org.apache.kafka.tools.LeaderElectionCommand"
REASSIGN = "org.apache.kafka.tools.reassign.ReassignPartitionsCommand"
CLIENT_METRICS = "org.apache.kafka.tools.ClientMetricsCommand"
DELETE_RECORDS = "org.apache.kafka.tools.DeleteRecordsCommand"
LOG_DIRS = "org.apache.kafka.tools.LogDirsCommand"
ACLS = "org.apache.kafka.tools.AclCommand"

# name -> (tool, its words); {plan} is a file that moves orders-0 and orders-1 to broker 1, where they are.
COMMANDS = {
    "kafka-topics --alter gives a topic more partitions":
        (classic.TOPICS, "--alter --topic orders --partitions 5"),
    "and no fewer": (classic.TOPICS, "--alter --topic orders --partitions 2"),
    "nor to a topic that is not there": (classic.TOPICS, "--alter --topic nobody --partitions 2"),
    "kafka-configs --alter changes a topic":
        (classic.CONFIGS, "--alter --entity-type topics --entity-name orders --add-config retention.ms=1000,"
                          "cleanup.policy=[compact,delete]"),
    "and takes it back": (classic.CONFIGS, "--alter --entity-type topics --entity-name orders --delete-config "
                                           "retention.ms"),
    "and describes it": (classic.CONFIGS, "--describe --entity-type topics --entity-name orders"),
    "kafka-configs changes all brokers":
        (classic.CONFIGS, "--alter --entity-type brokers --entity-default --add-config message.max.bytes=2000000"),
    "and one": (classic.CONFIGS, "--alter --entity-type brokers --entity-name 1 --add-config message.max.bytes=3000000"),
    "which it describes": (classic.CONFIGS, "--describe --entity-type brokers --entity-name 1"),
    "and takes back": (classic.CONFIGS, "--alter --entity-type brokers --entity-name 1 --delete-config "
                                        "message.max.bytes"),
    "kafka-configs changes a group":
        (classic.CONFIGS, "--alter --entity-type groups --entity-name readers --add-config "
                          "consumer.session.timeout.ms=50000"),
    "and describes a group": (classic.CONFIGS, "--describe --entity-type groups --entity-name readers"),
    "kafka-configs changes quotas":
        (classic.CONFIGS, "--alter --entity-type users --entity-name alice --entity-type clients --entity-default "
                          "--add-config producer_byte_rate=1024"),
    "and describes quotas": (classic.CONFIGS, "--describe --entity-type users --entity-type clients"),
    "of addresses too":
        (classic.CONFIGS, "--alter --entity-type ips --entity-name 10.1.2.3 --add-config connection_creation_rate=5"),
    "which are described": (classic.CONFIGS, "--describe --entity-type ips"),
    "kafka-configs changes the level of the log":
        (classic.CONFIGS, "--alter --entity-type broker-loggers --entity-name 1 --add-config root=WARN"),
    "kafka-client-metrics makes a subscription":
        (CLIENT_METRICS, "--alter --name watch --interval 60000 --metrics org.apache --match client_id=app"),
    "and lists it": (CLIENT_METRICS, "--list"),
    "and describes subscriptions": (CLIENT_METRICS, "--describe"),
    "and deletes it": (CLIENT_METRICS, "--delete --name watch"),
    "kafka-leader-election finds preferred leaders in place":
        (ELECTION, "--election-type preferred --topic orders --partition 0"),
    "everywhere": (ELECTION, "--election-type preferred --all-topic-partitions"),
    "kafka-reassign-partitions moves partitions to where they are":
        (REASSIGN, "--reassignment-json-file {plan} --execute"),
    "and finds that done": (REASSIGN, "--reassignment-json-file {plan} --verify"),
    "and nothing under way": (REASSIGN, "--list"),
    "kafka-acls --list without an authorizer": (ACLS, "--list"),
    "kafka-metadata-quorum describe --status": (QUORUM, "describe --status"),
    "kafka-metadata-quorum describe --replication": (QUORUM, "describe --replication"),
}
# About what `populate` makes: the topic t-0, the groups classic, consumer and idle, and the transactional id t-2.
MUST_SUCCEED = {f"{name} {words}": (tool, words) for name, tool, lines in (
    # A cluster with eligible leader replicas has this from its start, and kafka-topics shows it.
    ("kafka-configs", classic.CONFIGS, ["--alter --broker-defaults --add-config min.insync.replicas=1"]),
    ("kafka-topics", classic.TOPICS,
     ["--create --topic brief --config retention.ms=5", "--list", "--describe --topic brief", "--delete --topic brief",
      "--describe --topic orders --partition-size-limit-per-response 2", "--describe --topic __.*"]),
    ("kafka-groups", ALL_GROUPS, ["--list", "--list --group-type consumer", "--list --protocol consumer"]),
    ("kafka-consumer-groups", GROUPS,
     ["--list --state --type", "--describe --all-groups --verbose", "--describe --all-groups --members --verbose",
      "--describe --all-groups --state --verbose", "--reset-offsets --group idle --all-topics --shift-by -2 --execute",
      "--reset-offsets --group classic --all-topics --to-earliest --execute", "--describe --group idle",
      "--delete-offsets --group idle --topic t-0:0", "--delete-offsets --group consumer --topic t-0:0",
      "--delete --group idle", "--delete --group classic"]),
    ("kafka-delete-records", DELETE_RECORDS, ["--offset-json-file {deletion}"]),
    ("kafka-get-offsets", classic.OFFSETS,
     [f"--topic t-0 --time {time}" for time in ("latest", "earliest", "max-timestamp", TIMESTAMP + 1500)]),
    ("kafka-log-dirs", LOG_DIRS, ["--describe --topic-list t-0"]),
    ("kafka-transactions", TRANSACTIONS,
     ["list", "describe --transactional-id t-2", "describe-producers --topic t-0 --partition 0",
      "find-hanging --broker-id 1", "forceTerminateTransaction --transactionalId t-2",
      "list --transactional-id-pattern t-.*"]),
    ("kafka-features", FEATURES,
     ["downgrade --feature transaction.version=1", "upgrade --feature transaction.version=2",
      "disable --feature group.version --dry-run"]),
) for words in lines}
COMMANDS |= MUST_SUCCEED
DELETION = {"version": 1, "partitions": [{"topic": "t-0", "partition": 0, "offset": 4}]}
PLAN = {"version": 1, "partitions": [{"topic": "orders", "partition": p, "replicas": [1]} for p in (0, 1)]}
# What differs from cluster to cluster and from moment to moment.
VARIABLE = ((r"wire-[-0-9a-f]{36}", "MEMBER"), (r"\b\d{13}\s+\d+(?=\s+t-0)", "TIME DURATION"),
            (r"[\w-]{22}", "ID"), (r"127\.0\.0\.1:\d+|localhost:\d+", "ADDRESS"), (r"\b\d{13}\b", "TIME"),
            (r"/tmp/ottla-test-\w+", "FOLDER"), (r"(HighWatermark|LeaderEpoch|LogEndOffset):\s+\d+", r"\1 N"),
            (r"\bID\s+\d+\s+(\d+\s+TIME)", r"ID N \1"), (r"\s+", " "))


def plain(output):
    """The lines of an answer in any order, with the words in any order, without what is a matter of chance."""
    lines = []
    for line in output.splitlines():
        for pattern, word in VARIABLE:
            line = re.sub(pattern, word, line)
        if line.strip():
            lines.append(" ".join(sorted(re.split(r"[][ ,{}]+", line.strip()))))
    return sorted(lines)


def populate(session):
    topic = Topic(session, batches=3)
    for member in (ClassicMember(session, topic, "classic"), ConsumerMember(session, topic, "consumer")):
        session.prepare("OffsetCommit", member.stable().commit())
    session.prepare("OffsetCommit", topic.commit("idle"))
    session.prepare("Produce", Producer(session, topic).produce())


def transcript(broker):
    """What each command says to that broker."""
    classic.topics(broker, "--create", "--topic", "orders", "--partitions", "3")
    session = Session(broker, "t").wait_for_coordinators()
    populate(session)
    plan, deletion = (pathlib.Path(broker.directory, name) for name in ("plan.json", "deletion.json"))
    plan.write_text(json.dumps(PLAN), encoding="utf-8")
    deletion.write_text(json.dumps(DELETION), encoding="utf-8")
    said = {}
    for name, (tool, words) in COMMANDS.items():
        address = ["--bootstrap-server", broker.address]
        words = words.format(plan=plan, deletion=deletion).split()
        said[name] = suite.tool(tool, *address, *words, check=name in MUST_SUCCEED)
        session.settle()
    return said


def features(broker):
    output = suite.tool(FEATURES, "--bootstrap-server", broker.address, "describe")
    return dict(re.findall(r"Feature: (\S+)\s.*?FinalizedVersionLevel: (\S+)", output))


def change_features(broker):
    """Down and up again, and no further than the broker goes."""
    def tool(*words, check=True):
        return suite.tool(FEATURES, "--bootstrap-server", broker.address, *words, check=check)

    before = features(broker)["metadata.version"]
    suite.equal("4.3-IV0", before, "level of a new cluster")
    output = tool("downgrade", "--feature", "transaction.version=1")
    assert "transaction.version was downgraded to 1" in output, output
    suite.equal("1", features(broker)["transaction.version"], "level")
    output = tool("upgrade", "--feature", "transaction.version=2")
    assert "transaction.version was upgraded to 2" in output, output
    output = tool("downgrade", "--feature", "metadata.version=22", check=False)
    assert "Could not downgrade metadata.version to 22" in output, output
    output = tool("upgrade", "--feature", "share.version=3", check=False)
    assert "share.version" in output and "1 out of 1 operation(s) failed" in output, output
    suite.equal(before, features(broker)["metadata.version"], "level in the end")


def run(checks):
    with suite.target(*live.SETTINGS) as broker:
        ours = transcript(broker)
        if suite.TARGET == "ottla":
            with checks.check("kafka-features raises and lowers levels, and is refused those that are not served"):
                change_features(broker)
        broker.stop()
    with suite.ApacheKafka(*live.SETTINGS) as kafka:
        theirs = transcript(kafka)
        kafka.stop()
    for name, expected in theirs.items():
        with checks.check(f"{name}, as against Apache Kafka"):
            suite.equal(plain(expected), plain(ours[name]), "output")
