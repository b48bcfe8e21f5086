# SPDX-License-Identifier: Apache-2.0
"""kafka-share-groups and kafka-streams-groups print the same lines as Kafka's tools of those names."""

import contextlib

from tests.integration.group_members import SETTINGS, ShareMember, StreamsMember, caller, counting_topology
from tests.integration.messages import Connection
from tests.integration.tool_session import ottla_tool
from tests.support import harness
from tests.support.kafka import suite

CLASSES = {
    "share-groups": "consumer.group.ShareGroupCommand",
    "streams-groups": "streams.StreamsGroupCommand",
    "groups": "GroupsCommand",
}
WITH_MEMBERS = [
    *(f"groups --list {option}" for option in ("", "--share", "--streams")),
    *(
        f"{kind}-groups --list {option}"
        for kind in ("share", "streams")
        for option in ("", "--state", "--state stable")
    ),
    *(
        f"{kind}-groups --describe --all-groups {aspect} {verbose}"
        for kind in ("share", "streams")
        for aspect in ("--offsets", "--members", "--state")
        for verbose in ("", "--verbose")
    ),
]
WHEN_EMPTY = [
    "share-groups --describe --group jobs --state",
    "share-groups --reset-offsets --group jobs --topic t --to-latest --execute",
    "share-groups --describe --group jobs",
    "share-groups --reset-offsets --group jobs --all-topics --to-earliest --execute --export",
    "share-groups --delete-offsets --group jobs --topic t",
    "share-groups --describe --group jobs",
    "share-groups --delete --group jobs",
    "streams-groups --describe --group app --state",
    "streams-groups --reset-offsets --group app --input-topic t:0 --shift-by 2 --execute",
    "streams-groups --reset-offsets --group app --all-input-topics --to-current --execute --export",
    "streams-groups --delete-offsets --group app --all-input-topics",
    "streams-groups --delete --group app --delete-all-internal-topics",
    "groups --list",
]


def run_java(name, *words):
    return suite.tool(f"org.apache.kafka.tools.{CLASSES[name]}", *words)


def run_ours(name, *words):
    done = ottla_tool(name, *words)
    suite.equal(0, done.returncode, f"the exit code of {name} {words} ({done.stderr})")
    return (done.stderr + done.stdout).decode()


def transcript(tool):
    """Kafka prints some rows in hash order, so the lines are sorted."""

    def lines(command):
        text = tool(*command.split(), "--bootstrap-server", broker.address).replace(str(broker.port), "PORT")
        text = text.replace("Error: Streams group", "Streams group")  # An empty group is no error.
        return sorted(line.rstrip() for line in text.splitlines() if line.strip())

    with harness.Broker(*SETTINGS) as broker, contextlib.closing(Connection(broker.port)) as connection:
        for topic in ("t", "app-changelog", "app-repartition"):
            harness.cli(broker, "topic", "create", topic, "--partitions", "2")
        harness.cli(broker, "produce", "t", "--partition", "0", stdin=b"x\n" * 10)
        call = caller(connection)
        share = ShareMember(call, "jobs", "t").work()
        share.until(lambda _: len(share.assigned[0]["partitions"]) == 2)
        streams = StreamsMember(call, "app", counting_topology("app", "t")).stable().commit("t", 4)
        printed = [lines(command) for command in WITH_MEMBERS]
        share.leave()
        streams.leave()
        return printed + [lines(command) for command in WHEN_EMPTY]


def run(checks):
    for command, theirs, ours in zip(
        WITH_MEMBERS + WHEN_EMPTY, transcript(run_java), transcript(run_ours), strict=True
    ):
        with checks.check(f"kafka-{command}"):
            suite.equal(theirs, ours, "the lines")
