#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tests/support/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""What encryption at rest costs: large batches and single durable writes, on a plain and on an encrypted loop device.
It needs root. $OTTLA is the binary.

One connection moves batches of 512 KiB, four requests in flight; the client reads no records. The kernel encrypts in
threads of its own, so the CPU of the whole machine counts, without the client's: it must be otherwise idle. """
import argparse
import contextlib
import fcntl
import os
import pathlib
import socket
import statistics
import struct
import subprocess
import tempfile
import time

from bench import network
from bench.versus_kafka import brokers
from bench.versus_kafka.machine import busy_seconds
from tests.integration import wire

RECORDS, IN_FLIGHT, BATCHES_PER_FETCH = 512, 4, 2
FS_IOC_ADD_ENCRYPTION_KEY, FS_IOC_SET_ENCRYPTION_POLICY = 0xC0506617, 0x800C6613


def run(*words, stdin=b""):
    return subprocess.run(list(map(str, words)), input=stdin, check=True, capture_output=True).stdout.decode().strip()


class Load(wire.Wire):
    """Writes a topic of `gigabytes` and reads it."""

    BATCH = wire.batch([os.urandom(1014)] * RECORDS, int(time.time() * 1000))

    def __init__(self, port, topic, gigabytes):
        super().__init__(port, timeout=120)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.topic, self.fetches = topic, int(gigabytes * 1e9 / len(self.BATCH) / BATCHES_PER_FETCH)
        self.gigabytes = self.fetches * BATCHES_PER_FETCH * len(self.BATCH) / 1e9
        self.create_topic(topic, 1)
        while self.list_offset(topic, 0, -1)[0]:
            time.sleep(0.05)

    def pipeline(self, count, send, receive):
        for number in range(count + IN_FLIGHT):
            if number >= IN_FLIGHT:
                receive()
            if number < count:
                send(number)

    def write(self):
        def receive():
            assert self.receive_produce()[0] == 0
        self.pipeline(self.fetches * BATCHES_PER_FETCH, lambda _: self.send_produce(self.topic, self.BATCH), receive)

    def read(self):
        size = BATCHES_PER_FETCH * len(self.BATCH)
        scratch = bytearray(2 * size)

        def send(number):
            self.send(1, 4, struct.pack(">iiiibi", -1, 0, 0, size, 0, 1) + wire.text(self.topic)
                      + struct.pack(">iiqi", 1, 0, number * BATCHES_PER_FETCH * RECORDS, size))

        def receive():
            left = struct.unpack(">i", self.take(4))[0]
            self.received += left
            assert left > len(self.BATCH), "a fetch brought no records"
            while left:
                count = self.socket.recv_into(scratch, left)
                assert count, "the broker closed the connection"
                left -= count
        self.received = 0
        self.pipeline(self.fetches, send, receive)
        return self.received / 1e9

    def measure(self, work, cpu):
        """(CPU seconds per GB, MB/s)."""
        began, used = time.monotonic(), cpu()
        gigabytes = work() or self.gigabytes
        return (cpu() - used) / gigabytes, gigabytes * 1000 / (time.monotonic() - began)

    def single_write_us(self):
        record, times = wire.batch([b"x" * 100], int(time.time() * 1000)), []
        for _ in range(1000):
            began = time.monotonic()
            assert self.produce(self.topic, record)[0] == 0
            times.append((time.monotonic() - began) * 1e6)
        return statistics.median(times)


@contextlib.contextmanager
def running(broker):
    try:
        broker.prepare()
        broker.start()
        while True:
            assert broker.process.poll() is None, pathlib.Path(broker.directory, "broker.log").read_text()
            with contextlib.suppress(OSError, AssertionError), contextlib.closing(wire.Wire(broker.port)) as probe:
                probe.create_topic("probe", 1)
                break
            time.sleep(0.1)
        yield broker
    finally:
        broker.remove()


def report(title, rounds):
    """Medians; the first round is the warm-up."""
    medians = [statistics.median(column) for column in zip(*rounds[1:])]
    print(f"| {title} | " + " | ".join(f"{value:.2f}" if value < 20 else f"{value:.0f}" for value in medians) + " |",
          flush=True)


def encrypt_directory(path):
    """fscrypt, policy version 2: AES-256-XTS under a random key."""
    descriptor = os.open(path, os.O_RDONLY)
    key = bytearray(struct.pack("=I36xI36x", 2, 64) + os.urandom(64))
    fcntl.ioctl(descriptor, FS_IOC_ADD_ENCRYPTION_KEY, key)
    fcntl.ioctl(descriptor, FS_IOC_SET_ENCRYPTION_POLICY, struct.pack("=BBBB4x", 2, 1, 4, 0) + key[8:24])
    os.close(descriptor)


@contextlib.contextmanager
def volume(folder, encryption):
    """A directory on ext4 on a loop device over folder/disk."""
    with contextlib.ExitStack() as undo:
        device = run("losetup", "--find", "--show", "--direct-io=on", f"{folder}/disk")
        undo.callback(run, "losetup", "--detach", device)
        if encryption == "dm-crypt":
            name = f"ottla-bench-{os.getpid()}"
            run("cryptsetup", "open", "--type", "plain", "--cipher", "aes-xts-plain64", "--key-size", 512,
                "--sector-size",
                4096, "--key-file", "/dev/urandom", "--perf-no_read_workqueue", "--perf-no_write_workqueue", device,
                name)
            undo.callback(run, "cryptsetup", "close", name)
            device = f"/dev/mapper/{name}"
        run("mkfs.ext4", "-qF", "-b", 4096, "-O", "encrypt", "-E", "nodiscard,lazy_itable_init=0", device)
        mounted = tempfile.mkdtemp(dir=folder)
        # inlinecrypt: the block layer encrypts, as with dm-crypt, and direct I/O stays possible.
        run("mount", "-o", "inlinecrypt" if encryption == "fscrypt" else "defaults", device, mounted)
        undo.callback(run, "umount", mounted)
        directory = tempfile.mkdtemp(dir=mounted)
        if encryption == "fscrypt":
            encrypt_directory(directory)
        yield directory


def evict(directory):
    """From the page cache."""
    for path in pathlib.Path(directory).rglob("*.log"):
        with open(path, "rb") as file:
            os.fsync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def at_rest(folder, asked):
    def cpu():
        return busy_seconds() - time.process_time()

    def write_through():
        load.write()
        evict(directory)

    has_mapper = os.path.exists("/dev/mapper/control")
    if not has_mapper:
        print("This kernel has no device mapper: fscrypt, with the same cipher, is measured instead of dm-crypt.")
    run("dd", "if=/dev/zero", f"of={folder}/disk", "bs=1M", f"count={int(asked.gigabytes * 2000) + 1500}",
        "oflag=direct")
    rounds = {"none": [], "dm-crypt" if has_mapper else "fscrypt": []}
    for _ in range(asked.rounds + 1):
        for encryption, found in rounds.items():
            with volume(folder, encryption) as directory, \
                    running(brokers.Ottla(directory, {"ottla": os.environ["OTTLA"]})) as broker:
                load = Load(broker.port, "t", asked.gigabytes)
                found.append([*load.measure(write_through, cpu), *load.measure(load.read, cpu), load.single_write_us()])
    print("| encryption | produce CPU s/GB | MB/s | cold fetch CPU s/GB | MB/s | one durable record, p50 us |")
    print("|---" * 6 + "|")
    for encryption, found in rounds.items():
        report(encryption, found)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--gigabytes", type=float, default=0.5, help="of each round")
    parser.add_argument("--rounds", type=int, default=3, help="after one to warm up")
    asked = parser.parse_args()
    network.enter()
    with tempfile.TemporaryDirectory(prefix="ottla-encryption-") as folder:
        at_rest(folder, asked)


if __name__ == "__main__":
    main()
