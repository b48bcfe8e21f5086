# SPDX-License-Identifier: Apache-2.0
"""The faults of a chaos run. Each is a context manager that takes (node, other nodes, random) and ends its fault.

Nothing outside the test is touched: the disk that fills up is a tmpfs in the test's mount namespace, and the clock that
steps is the one that libfaketime shows to one process.
"""
import collections
import contextlib
import fcntl
import os
import pathlib
import select
import socket
import struct
import threading
import time

from tests.integration.fake_clock import FakeClock
from tests.suites.cluster.nodes import Node, ip
from tests.support.harness import run

DISK_MIB = 256
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000


class FaultyNode(Node):
    """A node with a small disk, a wall clock and a TUN device (for `delay`) of its own."""

    def __init__(self, number):
        super().__init__(number)
        self.disk = pathlib.Path(self.directory, "disk")
        self.disk.mkdir()
        run("mount", "-t", "tmpfs", "-o", f"size={DISK_MIB}m", "none", str(self.disk))
        self.data = str(self.disk / "data")
        self.clock = FakeClock(self.directory)
        self.tunnel = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(self.tunnel, TUNSETIFF, struct.pack("16sH22x", b"slow", IFF_TUN | IFF_NO_PI))
        ip("link", "set", "slow", "netns", self.space, "up")
        ip("netns", "exec", self.space, "sh", "-c", "echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter")

    def __exit__(self, *_):
        os.close(self.tunnel)
        run("umount", "--lazy", str(self.disk))
        super().__exit__(None)

    def command(self):
        return self.clock.wrap(super().command())


@contextlib.contextmanager
def kill(node, _others, _chance):
    node.kill()
    yield
    node.spawn()


@contextlib.contextmanager
def kill_all(node, others, chance):
    with contextlib.ExitStack() as dead:
        for one in (node, *others):
            dead.enter_context(kill(one, (), chance))
        yield


@contextlib.contextmanager
def pause(node, _others, _chance):
    node.pause()
    yield
    node.resume()


@contextlib.contextmanager
def _cut(links):
    for sender, receiver in links:
        sender.stop_talking_to(receiver)
    yield
    for sender, receiver in links:
        sender.talk_to(receiver)


def isolate(node, others, _chance):
    return _cut([link for other in others for link in ((node, other), (other, node))])


def cut_one_link(node, others, chance):
    return isolate(node, [chance.choice(others)], chance)


def cut_outgoing(node, others, _chance):
    return _cut([(node, other) for other in others])


def cut_incoming(node, others, _chance):
    return _cut([(other, node) for other in others])


def _carry(source, tunnels, seconds, ending):
    """Every packet from `source` comes out of the tunnel of its destination, `seconds` later."""
    held = collections.deque()
    while held or not ending.is_set():
        wait = max(held[0][0] - time.monotonic(), 0) if held else 0.1
        if select.select([source], [], [], wait)[0]:
            held.append((time.monotonic() + seconds, os.read(source, 65536)))
        while held and held[0][0] <= time.monotonic():
            packet = held.popleft()[1]
            if tunnel := tunnels.get(packet[16:20]):
                os.write(tunnel, packet)


def delay(node, others, chance):
    return delay_by(node, others, chance.choice((0.05, 0.2, 0.5, 1.0)))


@contextlib.contextmanager
def delay_by(node, others, seconds):
    """What the node sends to the others takes a detour through this process: not every kernel has netem."""
    ending = threading.Event()
    tunnels = {socket.inet_aton(other.host): other.tunnel for other in others}
    carrier = threading.Thread(target=_carry, args=(node.tunnel, tunnels, seconds, ending), daemon=True)
    carrier.start()
    for other in others:
        ip("-n", node.space, "route", "add", other.host, "dev", "slow", "src", node.host)
    try:
        yield seconds
    finally:
        ip("-n", node.space, "route", "flush", "dev", "slow")
        ending.set()
        carrier.join()


def fill_disk(node, _others, chance):
    """Into the node's reserve, or to the last byte."""
    return full_disk(node, left=chance.choice((0, 1 << 20)))


@contextlib.contextmanager
def full_disk(node, left):
    ballast = node.disk / "ballast"
    with open(ballast, "wb", buffering=0) as file:
        with contextlib.suppress(OSError):
            while True:
                file.write(bytes(1 << 20))
        file.truncate(file.tell() - left)
    yield left
    ballast.unlink()


@contextlib.contextmanager
def step_clock(node, _others, chance):
    """By less than the hour beyond which a broker refuses the timestamps of its producers."""
    seconds = chance.choice((-1, 1)) * chance.choice((5, 100, 3000))
    node.clock.set(seconds)
    yield seconds
    node.clock.set(0)


ALL = (kill, kill_all, pause, isolate, cut_one_link, cut_outgoing, cut_incoming, delay, fill_disk, step_clock)
# Those that can be added to any other, on another node.
SECOND = (kill, pause, fill_disk, step_clock)
