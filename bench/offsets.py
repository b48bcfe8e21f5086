# SPDX-License-Identifier: Apache-2.0
"""How long a large __consumer_offsets takes to load: from exec until every group is served, after a clean stop and
with a warm page cache. Each commit has a key of its own, so that compaction would remove nothing. The default is one
of the 50 partitions that share 10 million commits; `--commits 10000000 --partitions 50` is all of them.
`./dev bench offsets`; OTTLA=<binary> measures another one.
"""
import argparse
import time

from bench import network
from tests.integration.many import Limited
from tests.integration.messages import Codec, Connection
from tests.integration.wire import text

COMMITS_OF_A_GROUP = 20
IN_FLIGHT = 100


def fill(connection, groups):
    connection.create_topic("topic", COMMITS_OF_A_GROUP)
    connection.succeed("FindCoordinator", 0, {"key": "any"})
    connection.succeed("ListGroups", 0, {})
    partitions = [{"partition_index": index, "committed_offset": 7} for index in range(COMMITS_OF_A_GROUP)]
    body = Codec("OffsetCommitRequest", 2).encode({"topics": [{"name": "topic", "partitions": partitions}]})
    for first in range(0, groups, IN_FLIGHT):
        numbers = range(first, min(first + IN_FLIGHT, groups))
        for number in numbers:
            connection.request("OffsetCommit", 2, text(f"a-group-of-consumers-{number}") + body[len(text("")):])
        for _ in numbers:
            assert connection.receive()[1].endswith(b"\0\0"), "a commit was refused"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--commits", type=int, default=200_000)
    parser.add_argument("--partitions", type=int, default=1, help="of __consumer_offsets")
    options = parser.parse_args()
    network.enter()
    groups = options.commits // COMMITS_OF_A_GROUP
    with Limited(4096, f"offsets.topic.num.partitions={options.partitions}") as broker:
        broker.start()
        fill(Connection(broker.port), groups)
        broker.stop()
        began = time.monotonic()
        broker.start()
        connection = Connection(broker.port)
        connection.succeed("ListGroups", 4, {"states_filter": ["Stable"]})  # Refused while any partition loads.
        took, cpu, memory = time.monotonic() - began, broker.cpu(), broker.memory()
        assert len(connection.call("ListGroups", 0, {})["groups"]) == groups, "not every group was loaded"
    print(f"{options.commits} commits in {options.partitions} partition(s): served {took:.3f} s after exec, "
          f"{cpu / options.partitions:.3f} CPU-s a partition, {memory:.0f} MiB")


main()
