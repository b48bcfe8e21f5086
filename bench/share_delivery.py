#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tests/support/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""The broker's CPU time and memory for delivering to 100 and to 1,000 share groups, and for their idle polls.

usage: OTTLA=build/release/ottla bench/share_delivery.py

Each group has one consumer with its own connection and four partitions. It fetches and accepts five times, and then
polls six times with max_wait_ms=500 and finds nothing.
"""

import resource

from bench import network
from bench.groups import usage
from tests.support.harness import Broker
from tests.support.kafka.fixtures import Topic
from tests.support.kafka.session import Session
from tests.support.kafka.share_fixtures import ACCEPT, ShareGroup, ShareSession, acks, acquired

FETCHES, POLLS = 5, 6


def measure(count: int) -> None:
    with Broker() as broker:
        assert broker.process is not None
        session = Session(broker, "queue")
        topic = Topic(session, 4, batches=FETCHES)
        ShareGroup(session, topic, partitions=4)
        start = usage(broker.process.pid)
        consumers = [(ShareSession(ShareGroup(session, topic, partitions=4)), session.connect()) for _ in range(count)]
        for first in range(0, 3 * FETCHES, 3):
            for member, connection in consumers:
                assert acquired(connection.succeed("ShareFetch", 2, member.fetch(max_records=3)))[0][0] == first
                connection.succeed("ShareAcknowledge", 2, member.acknowledge(acks(first, first + 2, ACCEPT)))
        busy = usage(broker.process.pid)
        for _ in range(POLLS):
            for member, connection in consumers:
                connection.request("ShareFetch", 2, member.fetch(max_wait_ms=500))
            for _, connection in consumers:
                assert connection.response("ShareFetch", 2)["error_code"] == 0
        poll = (usage(broker.process.pid)[0] - busy[0]) / (count * POLLS)
        print(
            f"{count:5} groups: {busy[0] - start[0]:5.2f} CPU-s {busy[1] - start[1]:5.1f} MiB, {poll * 1e6:.0f} us/poll"
        )


if __name__ == "__main__":
    network.enter()
    resource.setrlimit(resource.RLIMIT_NOFILE, (4096, 4096))
    for groups in (100, 1000):
        measure(groups)
