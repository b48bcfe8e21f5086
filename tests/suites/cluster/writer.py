# SPDX-License-Identifier: Apache-2.0
"""An idempotent writer of one partition that finds its leader again, and how long it was ever kept waiting."""
import contextlib
import threading
import time

from tests.integration import load
from tests.integration.wire import batch
from tests.support.harness import wait_until

LEADER_NOT_AVAILABLE = 5
PATIENCE_SECONDS = 1.0
RETRIABLE = {3, 5, 6, 7, 8, 9, 13, 19, 20, 56, 74, 75, 76}  # of Produce: who leads, replicas, epochs, a slow disk


class Writer(threading.Thread):
    """Every `pace` seconds one record with the next number, acks=all; the same batch again until it is acknowledged."""

    def __init__(self, cluster, topic, partition, pace=0.005):
        super().__init__(daemon=True)
        self.cluster, self.topic, self.partition, self.pace = cluster, topic, partition, pace
        self.offsets = []  # of the acknowledged records, by number
        self.silences = []  # (when it ended, how long) of everything above 50 ms
        self.failure, self.ending, self.wire = None, threading.Event(), None
        self.producer = None

    def run(self):
        try:
            while not self.ending.is_set():
                began = time.monotonic()
                self.offsets.append(self.write(len(self.offsets)))
                took = time.monotonic() - began
                if took > 0.05:
                    self.silences.append((time.monotonic(), took))
                self.ending.wait(self.pace)
        except Exception as error:  # Told by `finish`, in the main thread.
            self.failure = error

    def write(self, number):
        records, error = None, None
        while not self.ending.is_set() or time.monotonic() < self.give_up:
            try:
                if self.wire is None:
                    self.wire = self.find_leader()
                if self.producer is None:
                    self.producer = self.wire.init_producer()
                records = records or batch([b"%d" % number], int(time.time() * 1000), (*self.producer, number))
                error, offset = self.wire.produce(self.topic, records, partition=self.partition)
            except (OSError, AssertionError) as problem:  # The latter: no producer id for the moment.
                error = 13
                self.trouble = repr(problem)
            if error == 0:
                return offset
            if error not in RETRIABLE:
                raise load.Problem(f"{self.topic}-{self.partition}: record {number} was answered with {error}")
            self.lose_leader()
        raise load.Problem(f"{self.topic}-{self.partition}: record {number} is not taken: "
                           f"answered with {error}, {self.trouble}")

    def find_leader(self):
        """The nodes are asked in turn: one that is cut off still believes what it knew."""
        for node in self.cluster.nodes:
            with contextlib.suppress(OSError), contextlib.closing(node.wire(PATIENCE_SECONDS / 2)) as wire:
                leader = wire.partitions(self.topic).get(self.partition, (-1,))[0]
                if leader > 0 and leader != self.refused:
                    self.leader = leader
                    return self.cluster.nodes[leader - 1].wire(PATIENCE_SECONDS)
        self.refused = None
        raise ConnectionError("nobody leads")

    refused, leader, trouble, give_up = None, None, None, float("inf")

    def lose_leader(self):
        if self.wire is not None:
            self.wire.close()
            self.wire, self.refused = None, self.leader
        time.sleep(0.02)

    def finish(self, limit=30):
        self.give_up = time.monotonic() + limit
        self.ending.set()
        self.join(limit + 10)
        if self.failure:
            raise self.failure

    def longest_silence(self, since, until):
        return max((took for end, took in self.silences if end > since and end - took < until), default=0.0)

    def check(self):
        """Everything acknowledged is there, once, at its offset, in order; nothing else is."""
        node = self.cluster.leader_of(self.topic, self.partition)
        with contextlib.closing(node.wire(10)) as wire:
            wait_until(lambda: wire.list_offset(self.topic, self.partition, -1)[0] != LEADER_NOT_AVAILABLE,
                       what="a new leader knows how far the partition is committed (KIP-207)")
            end, at, found = wire.end_offset(self.topic, self.partition), 0, []
            while at < end:
                error, _, data = wire.fetch(self.topic, self.partition, at, wait=100)
                if error:
                    raise load.Problem(f"{self.topic}-{self.partition}: reading at {at} is answered with {error}")
                for _, last, one in load.split(data):
                    found += [int(value) for _, value in load.records(one)]
                    at = last + 1
        if found != list(range(len(found))) or len(found) < len(self.offsets):
            raise load.Problem(f"{self.topic}-{self.partition}: {len(self.offsets)} records were acknowledged; "
                               f"{len(found)} are there, {len(set(found))} of them different")
        if self.offsets != list(range(len(self.offsets))):
            raise load.Problem(f"{self.topic}-{self.partition}: records were acknowledged at other offsets")
        return len(found)
