# SPDX-License-Identifier: Apache-2.0
"""One scenario for every client library: a producer and several groups keep working while members come and go and
brokers are stopped and killed. It runs on one node and on three; `run one-node` or `run three-nodes` chooses.
ROUNDS=N repeats the restarts.

A client is a small program with two modes. Both end cleanly when standard input ends, and with an error otherwise.

  PROGRAM produce BOOTSTRAP               writes each number on standard input to partition number % 6 of `numbers`
  PROGRAM join BOOTSTRAP MEMBER GROUP...  is a member of each group, all of which read `numbers`

A group is called JOB-PROTOCOL. The protocol is eager, cooperative, consumer (KIP-848) or streams (KIP-1071).
The job is one of

  read   commits what it has read
  copy   copies each record to the topic named as the group, in transactions with the offsets; some transactions write
         the value `aborted` and are aborted
  count  writes the running count of each key number % 7 to the topic named as the group, exactly once

Members print `record GROUP MEMBER PARTITION OFFSET VALUE` for each record they get. Readers also print
`committed GROUP MEMBER PARTITION OFFSET` after each acknowledged commit. history.py checks those lines.
"""
import contextlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import threading
import time

from tests.support.kafka import suite  # First, so that TARGET=kafka needs no OTTLA.
from tests.integration.messages import Connection
from tests.integration.wire import Wire
from tests.suites.clients import history
from tests.support import harness
from tests.support.harness import LocalCluster

TOPIC = "numbers"
PARTITIONS = 6
LIMIT_SECONDS = 150
FEED_INTERVAL_SECONDS = 0.1
# Short sessions, so that a killed member is soon replaced.
SETTINGS = ("group.initial.rebalance.delay.ms=0", "offsets.topic.num.partitions=6", "auto.create.topics.enable=false",
            "transaction.state.log.num.partitions=6", "group.consumer.min.session.timeout.ms=10000",
            "group.consumer.session.timeout.ms=10000", "group.consumer.min.heartbeat.interval.ms=500",
            "group.consumer.heartbeat.interval.ms=500", "group.streams.num.standby.replicas=1",
            "group.streams.min.session.timeout.ms=10000", "group.streams.session.timeout.ms=10000",
            "group.streams.min.heartbeat.interval.ms=500", "group.streams.heartbeat.interval.ms=500")


def ask(nodes, question):
    """The answers of the running nodes; `question` takes a Wire."""
    answers = []
    for node in nodes:
        if node.process is not None:
            with contextlib.closing(Wire(node.port)) as wire:
                answers.append(question(wire))
    return answers


def is_in_sync(nodes, topic):
    """True also of a topic that does not exist."""
    return all(leader > 0 and len(in_sync) == len(nodes)
               for partitions in ask(nodes, lambda wire: wire.partitions(topic))
               for leader, _, in_sync in partitions.values())


def create_topic(nodes, topic):
    ask(nodes[:1], lambda wire: wire.create_topic(topic, PARTITIONS, replicas=len(nodes)))
    harness.wait_until(lambda: all(ask(nodes, lambda wire: wire.partitions(topic))), what=f"{topic} on every node")


class Scenario:
    PROMISE = "each number is stored once, in order"

    def __init__(self, nodes, program, groups):
        self.nodes, self.program, self.groups = nodes, [str(word) for word in program], groups
        self.outputs = [group for group in groups if not group.startswith("read-")]
        self.bootstrap = ",".join(node.address for node in nodes)
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="ottla-clients-"))
        # All members append to one file, which orders their lines.
        self.events = open(self.directory / "events", "a", encoding="utf-8")
        self.unread = open(self.directory / "events", encoding="utf-8")
        self.history = history.History()
        self.processes = {}
        self.sent = 0
        self.sent_all = threading.Event()
        self.feeder = threading.Thread(target=self.feed, daemon=True)

    def close(self, has_failed):
        self.sent_all.set()
        for name in list(self.processes):
            self.kill(name)
        self.events.close()
        self.unread.close()
        if not has_failed:
            shutil.rmtree(self.directory)
            return
        for number, node in enumerate(self.nodes, 1):
            (self.directory / f"node-{number}.log").write_text("".join(node.lines), encoding="utf-8")
        for log in sorted(self.directory.glob("*.log")):
            print(f"---- {log}", *log.read_text(encoding="utf-8", errors="replace").splitlines()[-12:], sep="\n")

    # Clients.

    def spawn(self, name, *words):
        with open(self.directory / f"{name}.log", "ab") as log:
            self.processes[name] = subprocess.Popen([*self.program, *words], stdin=subprocess.PIPE, bufsize=0,
                                                    stdout=self.events, stderr=log, cwd=self.directory)

    def join(self, member):
        if self.groups:
            self.spawn(member, "join", self.bootstrap, member, *self.groups)

    def leave(self, name):
        self.processes[name].stdin.close()
        suite.equal(0, self.processes[name].wait(LIMIT_SECONDS), f"exit code of {name}")
        del self.processes[name]

    def kill(self, name):
        with self.processes.pop(name) as process:
            process.kill()

    def feed(self):
        pipe = self.processes["producer"].stdin
        with contextlib.suppress(OSError, ValueError):  # `until` reports a producer that has ended.
            while not self.sent_all.wait(FEED_INTERVAL_SECONDS):
                numbers = range(self.sent, self.sent + 2 * PARTITIONS)
                pipe.write("".join(f"{number}\n" for number in numbers).encode())
                self.sent = numbers.stop

    # What the brokers say.

    def ends(self):
        """-1 for a partition without a leader."""
        answers = ask(self.nodes, lambda wire: [wire.list_offset(TOPIC, one, -1)[1] for one in range(PARTITIONS)])
        return [max(offsets) for offsets in zip(*answers)]

    def committed(self, group):
        """-1 without a commit or without a coordinator."""
        answers = ask(self.nodes, lambda wire: wire.committed_offsets(group, TOPIC, range(PARTITIONS)))
        return [max(offsets) for offsets in zip(*answers)]

    def group_type(self, group):
        for node in self.nodes:
            with contextlib.closing(Connection(node.port)) as connection:
                for listed in connection.call("ListGroups", 5, {})["groups"]:
                    if listed["group_id"] == group:
                        return listed["group_type"].lower()
        return None

    def read(self, topic):
        """The committed records, read by kcat."""
        printed = harness.run("kcat", "-C", "-b", self.bootstrap, "-t", topic, "-e", "-q", "-f", "%p %o %s\n",
                              "-X", "isolation.level=read_committed", "-X", "fetch.wait.max.ms=20").stdout.decode()
        rows = (line.split(" ", 2) for line in printed.splitlines())
        return [history.Record(int(partition), int(offset), value) for partition, offset, value in rows]

    # Waiting.

    def until(self, condition, what):
        limit = time.monotonic() + LIMIT_SECONDS
        while True:
            self.history.add(self.unread.read())
            for name, process in self.processes.items():
                assert process.poll() is None, f"{name} ended with {process.returncode}"
            if condition():
                return
            assert time.monotonic() < limit, f"waited {LIMIT_SECONDS} s for {what}"
            time.sleep(0.2)

    def wait_committed(self, end):
        self.until(lambda: min(self.ends()) >= end, f"the producer to reach offset {end}")
        for group in self.groups:
            self.until(lambda: min(self.committed(group)) >= end, f"{group} to commit offset {end}")

    def wait_progress(self):
        """Until records sent from now on have reached every member and are committed in every partition."""
        first = self.sent
        self.wait_committed(first // PARTITIONS + 1)
        for member in self.processes.keys() - {"producer"}:
            for group in self.groups:
                self.until(lambda: self.history.newest(group, member) >= first, f"{member} to get records of {group}")

    def wait_output(self, group):
        self.until(lambda: len(self.read(group)) >= self.sent, f"{self.sent} records in {group}")

    def wait_in_sync(self):
        for topic in (TOPIC, "__consumer_offsets", "__transaction_state"):
            self.until(lambda: is_in_sync(self.nodes, topic), f"all replicas of {topic} to be in sync")

    # Faults.

    def restart(self, node, how):
        getattr(node, how)()
        if len(self.nodes) > 1:
            self.wait_progress()
        node.start()
        self.wait_in_sync()

    def crash_all(self):
        for node in self.nodes:
            node.kill()
        harness.start_together(self.nodes)
        self.wait_in_sync()

    # The scenario.

    def start(self):
        for topic in [TOPIC, *self.outputs]:
            create_topic(self.nodes, topic)
        self.spawn("producer", "produce", self.bootstrap)
        self.feeder.start()
        self.join("a")

    def steps(self):
        """Yields the name of each step before it takes it."""
        yield "the clients start"
        self.start()
        if self.groups:
            yield "a second member joins"
            self.join("b")
        for how in ("kill", "stop") * int(os.environ.get("ROUNDS", "1")):
            for number, node in enumerate(self.nodes, 1):
                yield f"{how} and restart node {number}"
                self.restart(node, how)
        if self.groups:
            yield "a member leaves, and a node is killed during the rebalance"
            self.leave("a")
            self.restart(self.nodes[0], "kill")
            yield "a member is killed and started again"
            self.kill("b")
            self.join("b")
        yield "all nodes are killed at once"
        self.crash_all()

    def drain(self):
        self.sent_all.set()
        self.feeder.join(LIMIT_SECONDS)
        self.wait_committed(self.sent // PARTITIONS)
        for group in self.outputs:
            self.wait_output(group)

    def finish(self):
        self.drain()
        for name in list(self.processes):
            self.leave(name)
        self.crash_all()

    def run(self, checks, label):
        failed, steps = len(checks.failed), self.steps()
        step = next(steps)
        while step:
            with checks.check(f"{label}: {step}"):
                step = next(steps, None)
                self.wait_progress()
            if len(checks.failed) > failed:
                return
        with checks.check(f"{label}: the clients end; {self.PROMISE}"):
            self.finish()
            self.wait_committed(self.sent // PARTITIONS)
            stored = self.read(TOPIC)
            self.check_stored(stored)
        if len(checks.failed) > failed:
            return
        for group in self.groups:
            with checks.check(f"{label}: {group} has lost and doubled none of {self.sent}; its commits are in place"):
                suite.equal(self.ends(), self.committed(group), "committed offsets")
                self.history.check_deliveries(group, stored)
                self.check_result(group)

    def check_stored(self, stored):
        history.check_numbers(stored, self.sent, PARTITIONS)

    def check_result(self, group):
        # A client may fall back to the classic protocol without a word.
        wanted = group.split("-")[-1] if group.endswith(("-consumer", "-streams")) else "classic"
        self.until(lambda: self.group_type(group) == wanted, f"{group} to be listed as a {wanted} group")
        if group.startswith("read-"):
            self.history.check_commits(group)
            return
        self.wait_output(group)
        if group.startswith("copy-"):
            history.check_numbers(self.read(group), self.sent, PARTITIONS)
        else:
            history.check_counts(self.read(group), self.sent)


@contextlib.contextmanager
def brokers(topology):
    if topology == "one-node":
        with suite.target(*SETTINGS) as broker:
            yield [broker]
        return
    cluster = LocalCluster()
    for node in cluster.nodes:
        node.overrides += SETTINGS
    with cluster:
        yield cluster.nodes


@contextlib.contextmanager
def scenario_on(topology, program, groups, checks, kind=Scenario):
    """After a failure the logs of clients and brokers are kept."""
    with brokers(topology) as nodes:
        scenario, failed, has_failed = kind(nodes, program, groups), len(checks.failed), True
        try:
            yield scenario
            has_failed = len(checks.failed) > failed
        finally:
            scenario.close(has_failed)


def topologies():
    """Those that the command line names, or all. Apache Kafka (TARGET=kafka) runs as one node only."""
    known = ["one-node", "three-nodes"] if suite.TARGET == "ottla" else ["one-node"]
    if set(sys.argv[1:]) - set(known):
        sys.exit(f"usage: run [{' | '.join(known)}]...")
    return sys.argv[1:] or known


def main(program, groups, kind=Scenario):
    """Returns the exit code."""
    checks = suite.Checks()
    for topology in topologies():
        with scenario_on(topology, program, groups, checks, kind) as scenario:
            scenario.run(checks, topology)
    return checks.summary()
