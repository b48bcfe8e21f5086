#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tests/support/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""What consumers cost that have nothing to read: each has a connection and `--each` partitions, and polls as Java's
consumer does, half a second at a time. `./dev bench consumers [--consumers 5000] [--partitions 1000] [--seconds 20]
[--override max.incremental.fetch.session.cache.slots=5000] [--output json]`; OTTLA=<binary> measures another one,
`--system kafka` Apache Kafka.

The clients are one Python process that sends what it prepared; only the broker's own time and memory are told.
"""
import argparse
import json
import resource
import select
import struct
import subprocess
import tempfile
import time

from bench import network
from bench.encryption import running
from bench.versus_kafka import brokers, machine
from tests.integration.many import Limited
from tests.integration.wire import Wire, text

FETCH, VERSION = 1, 7
TOPIC = "idle"


class Consumer:
    """Fetch v7: in a session if the broker gives one, else in full every time."""

    def __init__(self, port, partitions, wait):
        self.wire = Wire(port)
        self.wanted = struct.pack(">i", 1) + text(TOPIC) + struct.pack(">i", len(partitions)) + b"".join(
            struct.pack(">iqqi", partition, 0, -1, 1 << 20) for partition in partitions)
        self.wait = wait
        self.session, self.epoch = 0, 0
        self.received = b""

    def poll(self, wait):
        wanted = struct.pack(">i", 0) if self.session else self.wanted
        limits = struct.pack(">iiiib", -1, wait, 1, 50 << 20, 0)
        self.wire.send(FETCH, VERSION, limits + struct.pack(">ii", self.session, self.epoch) + wanted + struct.pack(">i", 0))

    def open(self):
        self.poll(0)
        _, answer = self.wire.receive()
        error, self.session = struct.unpack_from(">hi", answer, 4)
        assert error == 0, f"the first fetch answered {error}"

    def next(self):
        self.epoch = self.epoch + 1 if self.session else 0
        self.poll(self.wait)

    def answered(self):
        """True once a whole answer is here."""
        self.received += self.wire.socket.recv(65536)
        assert self.received, "the broker closed a connection"
        if len(self.received) < 4 or len(self.received) < 4 + struct.unpack_from(">i", self.received)[0]:
            return False
        error = struct.unpack_from(">h", self.received, 12)[0]
        assert error == 0, f"a fetch answered {error}"
        self.received = b""
        return True


def poll_for(seconds, consumers):
    """How many answers came."""
    ready = select.epoll()
    for number, consumer in consumers.items():
        ready.register(number, select.EPOLLIN)
    answers, end = 0, time.monotonic() + seconds
    while time.monotonic() < end:
        for number, _ in ready.poll(0.1):
            if consumers[number].answered():
                answers += 1
                consumers[number].next()
    ready.close()
    return answers


def measure(broker, options):
    def memory():
        return machine.memory_mib(broker.process.pid)[0]

    wire = Wire(broker.port, 600)
    wire.create_topic(TOPIC, options.partitions)
    while any(wire.list_offset(TOPIC, partition, -1)[0] for partition in range(options.partitions)):
        time.sleep(0.5)
    before = memory()
    shares = [[(number * options.each + i) % options.partitions for i in range(options.each)]
              for number in range(options.consumers)]
    all_consumers = [Consumer(broker.port, share, options.wait) for share in shares]
    connected = memory()
    for consumer in all_consumers:
        consumer.open()
        consumer.next()
    consumers = {consumer.wire.socket.fileno(): consumer for consumer in all_consumers}
    poll_for(options.seconds * (3 if options.system == "kafka" else 0.5), consumers)  # Kafka is compiled meanwhile.
    cpu, began = machine.cpu_seconds(broker.process.pid), time.monotonic()
    answers = poll_for(options.seconds, consumers)
    spent, elapsed = machine.cpu_seconds(broker.process.pid) - cpu, time.monotonic() - began
    return {
        "consumers with a session": (sum(consumer.session != 0 for consumer in all_consumers), ""),
        "fetches answered": (answers / elapsed, "/s"),
        "CPU of the broker": (100 * spent / elapsed, "% of a core"),
        "CPU a fetch": (1e6 * spent / answers, "us"),
        "memory a connection": (1024 * (connected - before) / options.consumers, "KiB"),
        "memory a polling consumer": (1024 * (memory() - before) / options.consumers, "KiB"),
    }


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--consumers", type=int, default=5000)
    parser.add_argument("--partitions", type=int, default=1000)
    parser.add_argument("--each", type=int, default=1, help="partitions of one consumer")
    parser.add_argument("--seconds", type=int, default=20)
    parser.add_argument("--wait", type=int, default=500, help="fetch.max.wait.ms of the consumers")
    parser.add_argument("--system", choices=["ottla", "kafka"], default="ottla")
    parser.add_argument("--override", action="append", default=[])
    parser.add_argument("--output", choices=["text", "json"], default="text")
    options = parser.parse_args()
    jars = options.system == "kafka" and subprocess.check_output([brokers.KAFKA, "jars"], text=True).strip()
    network.enter()
    files = options.consumers + 1000
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, max(files, resource.getrlimit(resource.RLIMIT_NOFILE)[1])))
    if options.system == "kafka":
        with running(brokers.Kafka(tempfile.gettempdir(), {"jars": jars})) as broker:
            rows = measure(broker, options)
    else:
        most = min(options.consumers + 20_000, resource.getrlimit(resource.RLIMIT_NOFILE)[1])
        with Limited(most, *options.override) as broker:
            broker.start()
            rows = measure(broker, options)
    if options.output == "json":
        print(json.dumps({name: value for name, (value, _) in rows.items()}, indent=2))
        return
    for name, (value, unit) in rows.items():
        print(f"{name:<32} {value:>10.1f} {unit}")


main()
