# SPDX-License-Identifier: Apache-2.0
"""Planned changes of leader on three real nodes lose no record with acks=1, although the followers lag.

It covers node/membership/handover_relay.
"""

import contextlib
import itertools
import re
import signal
import threading
import time
import unittest

from tests.integration.agreement_test import create_on, series, total
from tests.integration.messages import Connection
from tests.integration.mirrors import SlowLink
from tests.integration.wire import Wire, batch
from tests.support.harness import LocalCluster, ask, cli, free_port, is_ready, wait_until

ASSIGNMENT = ([1, 2, 3], [2, 3, 1], [3, 1, 2])
NOT_LEADER_OR_FOLLOWER, OUT_OF_ORDER_SEQUENCE_NUMBER, PREFERRED_LEADER_NOT_AVAILABLE = 6, 45, 80


def sequenced(sequence):
    return batch([b"sequenced"], timestamp=int(time.time() * 1000), producer=(7, 0, sequence))


class Writer(threading.Thread):
    """Writes to one partition with acks=1, and tries the next node after each error."""

    def __init__(self, nodes, partition):
        super().__init__(daemon=True)
        self.nodes, self.partition = nodes, partition
        self.acknowledged, self.is_stopped = [], threading.Event()
        self.start()

    def run(self):
        numbers = itertools.count()
        for node in itertools.cycle(self.nodes):
            with contextlib.suppress(OSError), contextlib.closing(Wire(node.port)) as wire:
                while not self.is_stopped.wait(0.002):
                    value = b"<%d>" % next(numbers)
                    records = batch([value], timestamp=int(time.time() * 1000))
                    if wire.produce("t", records, acks=1, partition=self.partition)[0] != 0:
                        break
                    self.acknowledged.append(value)
            if self.is_stopped.wait(0.005):
                return


class Handover(unittest.TestCase):
    def setUp(self):
        cluster, self.links = LocalCluster(), []
        for node in cluster.nodes:
            port = free_port()
            link = self.enterContext(contextlib.closing(SlowLink(port, delay=0.02)))
            self.links.append(link)
            node.overrides += [
                f"listeners=PLAINTEXT://{node.address},CONTROLLER://127.0.0.1:{node.port + 1},PEERS://127.0.0.1:{port}",
                f"advertised.listeners=PLAINTEXT://{node.address},PEERS://{link.address}",
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,PEERS:PLAINTEXT",
                "inter.broker.listener.name=PEERS",
                "auto.leader.rebalance.enable=false",
                # A busy machine must not turn a planned move into a failover.
                "broker.session.timeout.ms=9000",
                "ottla.slow.disk.handover.enable=false",
            ]
        self.cluster = self.enterContext(cluster)
        create_on(cluster.nodes[0], "t", *ASSIGNMENT, min_isr=2)
        self.writers = [Writer(cluster.nodes, partition) for partition in range(len(ASSIGNMENT))]
        self.addCleanup(self.stop_writers)
        self.settle()

    def stop_writers(self):
        for writer in self.writers:
            writer.is_stopped.set()
        for writer in self.writers:
            writer.join()

    def partitions(self):
        return ask(self.cluster, "topic", "describe", "t")

    def wait_for_writes(self):
        counts = {writer: len(writer.acknowledged) for writer in self.writers}
        wait_until(lambda: all(len(writer.acknowledged) > count + 20 for writer, count in counts.items()))

    def settle(self):
        wait_until(lambda: all(is_ready(node) for node in self.cluster.nodes))
        wait_until(lambda: all(len(row["isr_ids"]) == 3 for row in self.partitions()))
        self.wait_for_writes()

    def request(self, api, version, body):
        with contextlib.closing(Connection(self.cluster.nodes[0].port)) as client:
            return client.call(api, version, {**body, "timeout_ms": 30_000})

    def reassign(self, replicas):
        topics = [{"name": "t", "partitions": [{"partition_index": 0, "replicas": replicas}]}]
        response = self.request("AlterPartitionReassignments", 0, {"topics": topics})
        self.assertEqual(response["responses"][0]["partitions"][0]["error_code"], 0)

    def elect(self):
        response = self.request("ElectLeaders", 2, {"topic_partitions": [{"topic": "t", "partitions": [0]}]})
        return response["replica_election_results"][0]["partition_result"][0]["error_code"]

    def stored(self, partition):
        data, offset = b"", 0
        with contextlib.closing(Wire(self.cluster.nodes[self.partitions()[partition]["leader"] - 1].port)) as wire:
            while records := wire.fetch("t", partition, offset, limit=1 << 24)[2]:
                data += records
                offset = len(re.findall(rb"<\d+>\0", data))
        return set(re.findall(rb"(<\d+>)\0", data))

    def assert_nothing_is_lost(self):
        self.settle()
        self.stop_writers()
        for writer in self.writers:
            wait_until(lambda writer=writer: writer.acknowledged[-1] in self.stored(writer.partition))
            stored = self.stored(writer.partition)
            lost = [value for value in writer.acknowledged if value not in stored]
            self.assertEqual(lost, [], f"of {len(writer.acknowledged)} in partition {writer.partition}")
        self.assertEqual(total(self.cluster.nodes, "ottla_handover_failures_total"), 0)

    def test_clean_restarts_and_preferred_elections_lose_nothing(self):
        for node in self.cluster.nodes:
            node.stop()
            node.start()
            self.settle()
            cli(self.cluster, "topic", "elect-leaders")
            wait_until(lambda: [row["leader"] for row in self.partitions()] == [1, 2, 3])
            self.wait_for_writes()
        self.assert_nothing_is_lost()

    def test_reassignments_and_requested_elections_lose_nothing(self):
        for first in (2, 3, 1):
            others = [number for number in (1, 2, 3) if number != first]
            self.reassign([first, *others])
            self.assertEqual(self.elect(), 0)
            self.wait_for_writes()
            self.reassign(others)
            wait_until(lambda first=first: first not in self.partitions()[0]["isr_ids"])
            self.wait_for_writes()
            self.reassign([*others, first])
            self.settle()
            self.reassign([first, *others])
            self.assertEqual(self.elect(), 0)
        self.assert_nothing_is_lost()
        changes = series(self.cluster.nodes, "ottla_leader_changes_total")
        self.assertEqual(sum(count for labels, count in changes if labels == 'cause="reassignment"'), 3)

    def test_a_burst_with_acks_0_is_kept_although_the_leader_stops_at_once(self):
        values = [b"<%d>" % number for number in range(10**9, 10**9 + 300)]
        leader = self.cluster.nodes[0]
        with contextlib.closing(Wire(leader.port)) as wire:
            for value in values:
                wire.send_produce("t", batch([value], timestamp=int(time.time() * 1000)), acks=0)
            leader.stop()
        leader.start()
        self.assert_nothing_is_lost()
        self.assertEqual(len(set(values) - self.stored(0)), 0)

    def test_the_last_node_does_not_wait_for_a_produce_that_cannot_commit(self):
        last, *others = self.cluster.nodes
        self.stop_writers()
        self.links[0].delay = 30
        with contextlib.closing(Wire(last.port)) as wire:
            wire.send_produce("t", batch([b"stalled"], timestamp=int(time.time() * 1000)))
            for node in (*others, last):
                node.stop()
        self.assertNotIn("REQUEST_TIMED_OUT", "".join(last.lines))

    def test_without_a_successor_an_election_is_dropped_and_a_shutdown_counts_as_a_failure(self):
        self.reassign([2, 1, 3])
        self.links[0].delay = 30
        self.wait_for_writes()
        self.assertEqual(self.elect(), PREFERRED_LEADER_NOT_AVAILABLE)
        self.assertEqual(self.partitions()[0]["leader"], 1)
        self.wait_for_writes()
        self.assertEqual(total(self.cluster.nodes, "ottla_handovers_dropped_total"), 1)

        self.cluster.nodes[0].stop()
        logs = "".join(line for node in self.cluster.nodes for line in node.lines)
        self.assertIn("the handover of 1 partition(s) (cause: shutdown, first: t-0) failed", logs)
        self.assertNotIn("controlled shutdown timed out", logs)
        wait_until(lambda: self.partitions()[0]["leader"] == 2)

    def test_a_leader_that_hands_over_reports_no_gap_in_a_sequence(self):
        wire = self.enterContext(contextlib.closing(Wire(self.cluster.nodes[0].port)))
        self.assertEqual(wire.produce("t", sequenced(0))[0], 0)
        self.reassign([2, 1, 3])
        self.links[0].delay = 30
        self.wait_for_writes()
        election = threading.Thread(target=self.elect)
        election.start()
        self.addCleanup(election.join)
        for error in (NOT_LEADER_OR_FOLLOWER, OUT_OF_ORDER_SEQUENCE_NUMBER):
            wait_until(lambda error=error: wire.produce("t", sequenced(2))[0] == error, 20, what=f"error {error}")


class ReplacedLeader(unittest.TestCase):
    def test_it_reports_no_gap_where_its_successor_has_the_batch(self):
        cluster = self.enterContext(LocalCluster(1))
        (successor,) = cluster.nodes
        leader = cluster.join()
        create_on(successor, "t", [2, 1], min_isr=1)
        old, new = (self.enterContext(contextlib.closing(Wire(node.port))) for node in (leader, successor))
        wait_until(lambda: old.produce("t", sequenced(0))[0] == 0)
        leader.process.send_signal(signal.SIGSTOP)
        self.addCleanup(leader.process.send_signal, signal.SIGCONT)
        wait_until(lambda: new.produce("t", sequenced(1))[0] == 0)
        wait_until(lambda: new.produce("t", sequenced(3))[0] == OUT_OF_ORDER_SEQUENCE_NUMBER)

        # The old leader has no controller to tell it of the election.
        successor.kill()
        leader.process.send_signal(signal.SIGCONT)
        self.assertEqual(old.produce("t", sequenced(2))[0], NOT_LEADER_OR_FOLLOWER)


class LastFollower(unittest.TestCase):
    """Brokers 2 and 3 have the partition. Node 1 is only the controller, so the leader can be the last live broker."""

    def setUp(self):
        self.cluster = LocalCluster(1)
        (self.controller,) = self.cluster.nodes
        listener = f"listeners=CONTROLLER://127.0.0.1:{self.controller.port + 1}"
        self.controller.overrides += ["process.roles=controller", listener, "broker.session.timeout.ms=2000"]
        self.enterContext(self.cluster)
        self.leader, self.follower = self.cluster.join(), self.cluster.join()
        create_on(self.leader, "t", [2, 3], min_isr=2)
        wait_until(lambda: self.produce(b"first", acks=-1) == 0)

    def produce(self, value, acks=1):
        with contextlib.closing(Wire(self.leader.port)) as wire:
            return wire.produce("t", batch([value], timestamp=int(time.time() * 1000)), acks=acks)[0]

    def fence_follower(self):
        self.follower.process.send_signal(signal.SIGSTOP)
        self.controller.wait_for_log("broker 3 was fenced")

    def failures(self):
        return total([self.controller], "ottla_handover_failures_total")

    def test_the_leader_waits_for_an_eligible_replica_that_comes_back(self):
        self.fence_follower()
        # The fetch that was open takes the first of them along.
        for value in (b"second", b"third"):
            self.assertEqual(self.produce(value), 0)
        self.leader.process.send_signal(signal.SIGTERM)
        self.controller.wait_for_log("broker 2 is in controlled shutdown")
        self.follower.process.send_signal(signal.SIGCONT)
        self.leader.process.wait(30)
        self.assertEqual(self.failures(), 0)
        self.leader.start()
        with contextlib.closing(Wire(self.follower.port)) as wire:
            wait_until(lambda: b"third" in (wire.fetch("t", 0, 2)[2] or b""))

    def test_an_eligible_replica_that_stays_away_counts_as_a_failure(self):
        self.fence_follower()
        self.assertEqual(self.produce(b"second"), 0)
        self.leader.stop()
        self.controller.wait_for_log("the handover of 1 partition(s) (cause: shutdown, first: t-0) failed")
        self.assertEqual(self.failures(), 1)

    def test_an_eligible_replica_that_has_every_record_is_no_failure(self):
        self.fence_follower()
        self.leader.stop()
        self.assertEqual(self.failures(), 0)

    def test_the_stop_of_a_whole_cluster_is_no_failure(self):
        other = self.cluster.join()
        for node in (self.leader, self.follower, other):
            node.stop()
        self.assertEqual(self.failures(), 0)


if __name__ == "__main__":
    unittest.main()
