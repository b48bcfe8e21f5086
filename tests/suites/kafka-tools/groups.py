# SPDX-License-Identifier: Apache-2.0
"""Kafka's tools for groups, and groups in a directory that changes hands: what a consumer has read under one program
it does not read again under the other."""
import classic
from tests.support.harness import wait_until
from tests.support.kafka import suite

GROUPS = "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"
ALL_GROUPS = "org.apache.kafka.tools.GroupsCommand"
PARTITIONS = 3
RECORDS = 120
SETTINGS = ("offsets.topic.replication.factor=1", "offsets.topic.num.partitions=5", "group.initial.rebalance.delay.ms=0")


def groups(broker, *words, check=True):
    return suite.tool(GROUPS, "--bootstrap-server", broker.address, *words, check=check)


def table(output):
    """The rows of a tool's table by the names of its columns."""
    lines = [line.split() for line in output.splitlines() if line.strip()]
    heads = next(i for i, line in enumerate(lines) if line[0] == "GROUP")
    return [dict(zip(lines[heads], line)) for line in lines[heads + 1:]]


def offsets(broker, group="tools"):
    """partition -> (committed, lag)"""
    rows = table(groups(broker, "--describe", "--group", group))
    return {int(row["PARTITION"]): (int(row["CURRENT-OFFSET"]), int(row["LAG"])) for row in rows}


def write(broker, first):
    classic.produce(broker, "grouped", [str(n) for n in range(first, first + RECORDS)])


def consume(broker, group="tools"):
    """The next records of the group, by the console consumer, which commits and leaves."""
    output = suite.tool(classic.CONSUME, "--bootstrap-server", broker.address, "--topic", "grouped", "--group", group,
                        "--from-beginning", "--max-messages", RECORDS, "--timeout-ms", 60000)
    return sorted(int(line) for line in output.splitlines() if line.isdigit())


def commands(checks, broker):
    with checks.check("kafka-consumer-groups --list and kafka-groups --list know the group"):
        suite.equal(["tools"], groups(broker, "--list").split(), "groups")
        output = suite.tool(ALL_GROUPS, "--bootstrap-server", broker.address, "--list")
        assert any(line.split()[:3] == ["tools", "Classic", "consumer"] for line in output.splitlines()), output
    with checks.check("kafka-consumer-groups --describe shows offsets and lag, --state the coordinator"):
        suite.equal({"committed": RECORDS, "lag": 0},
                    {"committed": sum(at for at, _ in offsets(broker).values()),
                     "lag": sum(lag for _, lag in offsets(broker).values())}, "offsets")
        state = groups(broker, "--describe", "--group", "tools", "--state")
        assert "Empty" in state and broker.address in state, state
    with checks.check("kafka-consumer-groups --reset-offsets sets a group back, and it reads again"):
        groups(broker, "--reset-offsets", "--group", "tools", "--topic", "grouped", "--to-earliest", "--execute")
        suite.equal({0}, {at for at, _ in offsets(broker).values()}, "offsets")
        suite.equal(list(range(RECORDS)), consume(broker), "records")
    with checks.check("kafka-consumer-groups --delete-offsets and --delete"):
        consume(broker, "short")
        groups(broker, "--delete-offsets", "--group", "short", "--topic", "grouped:0")
        suite.equal(PARTITIONS - 1, len([at for at, _ in offsets(broker, "short").values()]), "partitions with an offset")
        groups(broker, "--delete", "--group", "short")
        suite.equal(["tools"], groups(broker, "--list").split(), "groups")


def run(checks):
    with suite.target(*SETTINGS) as broker:
        classic.topics(broker, "--create", "--topic", "grouped", "--partitions", PARTITIONS)
        write(broker, 0)
        with checks.check("kafka-console-consumer --group reads everything once"):
            suite.equal(list(range(RECORDS)), consume(broker), "records")
        commands(checks, broker)
        broker.stop()
        with checks.check("under Apache Kafka the group goes on where it was"):
            with suite.ApacheKafka(*SETTINGS, directory=broker.directory) as kafka:
                wait_until(lambda: "tools" in groups(kafka, "--list", check=False), what="the group under Apache Kafka")
                suite.equal(RECORDS, sum(at for at, _ in offsets(kafka).values()), "committed offsets")
                write(kafka, RECORDS)
                suite.equal(list(range(RECORDS, 2 * RECORDS)), consume(kafka), "records")
                kafka.stop()
        with checks.check("and so it does when the broker under test comes back"):
            broker.start()
            suite.equal(2 * RECORDS, sum(at for at, _ in offsets(broker).values()), "committed offsets")
            write(broker, 2 * RECORDS)
            suite.equal(list(range(2 * RECORDS, 3 * RECORDS)), consume(broker), "records")
        broker.stop()
