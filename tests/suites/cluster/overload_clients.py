# SPDX-License-Identifier: Apache-2.0
"""Clients for overload tests. Each runs in a process of its own, so that none delays what another one measures."""
import collections
import contextlib
import multiprocessing
import os
import selectors
import socket
import struct
import time
import warnings

from tests.integration.wire import Wire, batch, text
from tests.suites.cluster.librdkafka import kafka

PROCESSES = multiprocessing.get_context("fork")
MIB = 1 << 20


class Client:
    """`with client:` runs `run` in a child process until the block ends."""

    def __init__(self):
        self.stopping = PROCESSES.RawValue("b", 0)
        self.errors = PROCESSES.RawValue("q", 0)
        self.process = PROCESSES.Process(target=self.run_quietly, daemon=True)

    def __enter__(self):
        self.process.start()
        return self

    def __exit__(self, kind, *_):
        self.stopping.value = 1
        self.process.join(60)
        code = self.process.exitcode
        self.process.kill()
        if kind is None and code != 0:
            raise AssertionError(f"{type(self).__name__} ended with {code}")

    def run_quietly(self):
        warnings.simplefilter("ignore", ResourceWarning)  # Its sockets end with the process.
        self.run()

    def run(self):
        raise NotImplementedError


class Producers(Client):
    """They keep `load` times some number of records outstanding. `reached` follows `load` once that is so."""

    def __init__(self, record_bytes):
        super().__init__()
        self.record_bytes = record_bytes
        self.load = PROCESSES.RawValue("i", 1)
        self.reached = PROCESSES.RawValue("i", 0)


class Pipeline:
    """One connection that keeps a number of equal Produce requests in flight."""

    def __init__(self, node, topic, partition, records, acks):
        body = text(None) + struct.pack(">hii", acks, 30000, 1) + text(topic)
        body += struct.pack(">iii", 1, partition, len(records)) + records
        frame = struct.pack(">hhi", 0, 7, 1) + text("flood") + body
        self.frame = struct.pack(">i", len(frame)) + frame
        self.frames = memoryview(self.frame * max(1, MIB // 4 // len(self.frame)))
        self.error_at = 4 + 4 + 4 + len(text(topic)) + 4 + 4
        self.response_bytes = self.error_at + 2 + 3 * 8 + 4
        self.socket = socket.create_connection((node.host, node.port), 30)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 128 * 1024)  # As the Java producer.
        self.socket.setblocking(False)
        self.sent_bytes, self.responses, self.unread = 0, 0, b""
        self.events = selectors.EVENT_READ

    def in_flight(self):
        return -(-self.sent_bytes // len(self.frame)) - self.responses

    def send(self, depth):
        """True if the socket is full before `depth` requests are in flight."""
        size = len(self.frame)
        goal = max(self.responses + depth, -(-self.sent_bytes // size)) * size
        try:
            while self.sent_bytes < goal:
                at = self.sent_bytes % size
                self.sent_bytes += self.socket.send(self.frames[at:at + goal - self.sent_bytes])
        except BlockingIOError:
            return True
        return False

    def receive(self):
        """How many of the new responses have an error."""
        data = self.socket.recv(MIB // 4)
        if not data:
            raise ConnectionError("the broker closed a producer's connection")
        data = self.unread + data
        count = len(data) // self.response_bytes
        whole, self.unread = data[:count * self.response_bytes], data[count * self.response_bytes:]
        self.responses += count
        return count - whole[self.error_at + 1::self.response_bytes].count(0)


class RawProducers(Producers):
    """`connections` pipelines, spread over the leaders. `load` times `in_flight` requests are outstanding on all of
    them together; where that is fewer than one each, only some connections send."""

    def __init__(self, leaders, topic, connections, record_bytes, in_flight, acks=-1):
        super().__init__(record_bytes)
        self.leaders, self.topic, self.connections = leaders, topic, connections
        self.in_flight, self.acks = in_flight, acks
        self.records = batch([b"x" * record_bytes], timestamp=int(time.time() * 1000))

    def run(self):
        selector, pipelines = selectors.DefaultSelector(), []
        for number in range(self.connections):
            partition = number % len(self.leaders)
            pipelines.append(Pipeline(self.leaders[partition], self.topic, partition, self.records, self.acks))
            selector.register(pipelines[-1].socket, selectors.EVENT_READ, number)
        load = None
        while not self.stopping.value:
            ready = [(key.data, events) for key, events in selector.select(0.05)]
            if load != self.load.value:
                load = self.load.value
                ready += [(number, 0) for number in range(self.connections)]
            each, more = divmod(load * self.in_flight, self.connections)
            for number, events in ready:
                pipeline = pipelines[number]
                if events & selectors.EVENT_READ:
                    self.errors.value += pipeline.receive()
                is_blocked = pipeline.send(each + (number < more))
                wanted = selectors.EVENT_READ | (selectors.EVENT_WRITE if is_blocked else 0)
                if wanted != pipeline.events:
                    pipeline.events = wanted
                    selector.modify(pipeline.socket, wanted, number)
            if self.reached.value != load and sum(map(Pipeline.in_flight, pipelines)) <= load * self.in_flight:
                self.reached.value = load


class LibrdkafkaProducers(Producers):
    """`load` producers of `count`, default but for `settings`, each with `in_flight` records outstanding."""

    def __init__(self, bootstrap, topic, record_bytes, in_flight, settings, count=20):
        super().__init__(record_bytes)
        self.settings = {"bootstrap.servers": bootstrap} | settings
        self.topic, self.value, self.in_flight, self.count = topic, b"x" * record_bytes, in_flight, count

    def delivered(self, error, _):
        self.errors.value += error is not None

    def run(self):
        # They stand for other machines: twenty that wait for the brokers use five times the brokers' CPU time.
        os.nice(19)
        producers = [kafka.Producer(self.settings) for _ in range(self.count)]
        while not self.stopping.value:
            load = self.load.value
            for number, producer in enumerate(producers):
                producer.poll(0)
                for _ in range(self.in_flight - len(producer) if number < load else 0):
                    producer.produce(self.topic, self.value, on_delivery=self.delivered)
            if not any(len(producer) for producer in producers[load:]):
                self.reached.value = load
            time.sleep(0.005)
        for producer in producers:
            producer.flush(30)


class SlowConsumers(Client):
    """Connections that fetch the oldest records and read 100 KB a second; every other one reads nothing. One that the
    broker closes comes back."""

    def __init__(self, leaders, topic, count):
        super().__init__()
        self.leaders, self.topic, self.count = leaders, topic, count

    def begin(self, number):
        partition = number % len(self.leaders)
        wire = self.leaders[partition].wire(30)
        wire.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
        _, start = wire.list_offset(self.topic, partition, -2)
        body = struct.pack(">iiiibi", -1, 500, 1, 50 * MIB, 0, 1) + text(self.topic)
        for _ in range(20):
            wire.send(1, 4, body + struct.pack(">iiqi", 1, partition, start, 8 * MIB))
        wire.socket.setblocking(False)
        return wire

    def run(self):
        wires = [self.begin(number) for number in range(self.count)]
        while not self.stopping.value:
            for number in range(0, self.count, 2):
                with contextlib.suppress(BlockingIOError):
                    try:
                        is_closed = not wires[number].socket.recv(10_000)
                    except ConnectionError:
                        is_closed = True
                    if is_closed:
                        wires[number].close()
                        wires[number] = self.begin(number)
            time.sleep(0.1)


class Bystander(Client):
    """Connects to each node in turn and times ApiVersions and Metadata; looks at the node's memory and its ISRs."""

    def __init__(self, nodes, topic):
        super().__init__()
        self.nodes, self.topic = collections.deque(nodes), topic
        self.done = PROCESSES.RawValue("q", 0)
        self.slowest = PROCESSES.RawValue("d", 0)
        self.resident = PROCESSES.RawValue("q", 0)

    def run(self):
        while not self.stopping.value:
            node = self.nodes[0]
            self.nodes.rotate()
            began = time.monotonic()
            with contextlib.closing(Wire(node.port, 30, node.host)) as wire:
                wire.send(18, 0, b"")
                wire.receive()
                between = time.monotonic()
                partitions = wire.partitions(self.topic).values()
            self.slowest.value = max(self.slowest.value, between - began, time.monotonic() - between)
            self.errors.value += any(len(in_sync) != len(replicas) for _, replicas, in_sync in partitions)
            self.resident.value = max(self.resident.value, resident_bytes(node))
            self.done.value += 1
            time.sleep(0.05)


def resident_bytes(node):
    """Without the program's own pages."""
    with open(f"/proc/{node.process.pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) * 1024 for line in status if line.startswith("RssAnon"))
