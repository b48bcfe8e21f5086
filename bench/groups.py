#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tests/support/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""The broker's CPU time and memory for 100 and for 1,000 share groups and streams groups, and its CPU time for
the heartbeats that assign the tasks of one large streams group.

usage: OTTLA=build/release/ottla bench/groups.py

Each group has three members and a topic with 24 partitions. They join, rebalance, and send ten heartbeats each.
"""

import contextlib
import pathlib

from bench import network
from tests.integration.group_members import SETTINGS, ShareMember, StreamsMember, caller
from tests.integration.messages import Connection
from tests.support.harness import Broker, cli


def usage(pid: int) -> tuple[float, float]:
    """CPU seconds, and MiB of anonymous memory."""
    process = pathlib.Path(f"/proc/{pid}")
    nanoseconds = sum(int(path.read_text().split()[0]) for path in process.glob("task/*/schedstat"))
    return nanoseconds / 1e9, int((process / "status").read_text().split("RssAnon:")[1].split()[0]) / 1024


def measure(kind: str, count: int) -> None:
    member_type = ShareMember if kind == "share" else StreamsMember
    source = "t" if kind == "share" else [{"subtopology_id": "0", "source_topics": ["t"]}]
    with (
        Broker(*SETTINGS, "offsets.topic.num.partitions=1") as broker,
        contextlib.closing(Connection(broker.port)) as connection,
    ):
        cli(broker, "topic", "create", "t", "--partitions", "24")
        call = caller(connection)
        member_type(call, "warm-up", source).stable()
        before = usage(broker.process.pid)
        members = [member_type(call, f"group-{number}", source, name) for name in "abc" for number in range(count)]
        for member in members * 10:
            member.beat()
        after = usage(broker.process.pid)
        assert all(len(member.assigned[0]["partitions"]) == 8 for member in members)
        print(f"{kind:8}{count:5} groups: {after[0] - before[0]:6.2f} CPU-s {after[1] - before[1]:6.1f} MiB")


def measure_assignment(tasks: int) -> None:
    topology = [{"subtopology_id": str(number), "source_topics": ["t"]} for number in range(tasks // 100)]
    with Broker(*SETTINGS) as broker, contextlib.closing(Connection(broker.port)) as connection:
        cli(broker, "topic", "create", "t", "--partitions", "100")
        call = caller(connection)
        StreamsMember(call, "warm-up", topology[:1]).stable()
        first, second = (StreamsMember(call, "large", topology, name) for name in "ab")
        steps = {"first join": first, "second join": second, "revoke": first, "confirm": first, "take over": second}
        for step, member in steps.items():
            before = usage(broker.process.pid)[0]
            member.beat()
            print(f"{tasks:7} tasks, {step:12}{usage(broker.process.pid)[0] - before:6.3f} CPU-s")
        assert sum(len(one["partitions"]) for one in second.assigned) == tasks // 2


if __name__ == "__main__":
    network.enter()
    for group_kind in ("share", "streams"):
        for groups in (100, 1000):
            measure(group_kind, groups)
    for task_count in (10_000, 100_000):
        measure_assignment(task_count)
