# SPDX-License-Identifier: Apache-2.0
"""A chaos run: librdkafka, Java and franz-go work on three nodes under every fault of faults.py, alone and in pairs.
Afterwards the cluster has to recover by itself, the history must hold no anomaly, and the replicas must be equal."""
import collections
import contextlib
import itertools
import pathlib
import random
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time

from tests.integration import load
from tests.suites.cluster import faults
from tests.suites.cluster.history import Anomaly, History
from tests.suites.cluster.librdkafka import kafka
from tests.suites.cluster.nodes import COUNT, KAFKA, Cluster
from tests.support.harness import run, wait_until

HERE = pathlib.Path(__file__).resolve().parent
CLASSES = HERE.parents[2] / "build/cluster-workload"
PIPELINING_PRODUCER = HERE.parents[2] / "build/clients/chaos/chaos"  # `run` builds it.
TOPIC, PARTITIONS = "chaos", 6
WITH_OFFSETS = {"java-transact"}
PRODUCERS = WITH_OFFSETS | {"java-produce", "librdkafka-transact", "librdkafka-produce"}
FEW_PARTITIONS = {"offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3,
                  "share.coordinator.state.topic.num.partitions": 3}
RECOVERY_LIMIT_SECONDS = 120


def compile_workload():
    source, compiled = HERE / "Workload.java", CLASSES / "Workload.class"
    if not compiled.exists() or compiled.stat().st_mtime < source.stat().st_mtime:
        run("javac", "-proc:none", "-cp", class_path(), "-d", str(CLASSES), str(source), timeout=600)


def class_path():
    return f"{CLASSES}:{run(KAFKA, 'jars').stdout.decode().strip()}/*"


class Node(faults.FaultyNode):
    def settings(self):
        return super().settings() | FEW_PARTITIONS | {"leader.imbalance.check.interval.seconds": 5}


class Run:
    def __init__(self, cluster, seed, folder):
        self.cluster, self.seed, self.folder = cluster, seed, folder
        self.chance = random.Random(seed)
        self.producers = set(PRODUCERS)
        self.history, self.lock = History(), threading.Lock()
        self.clients, self.events, self.anomalies, self.faults = [], [], [], 0

    def note(self, text):
        self.events.append(f"{time.strftime('%T')}.{int(time.time() % 1 * 1000):03} {text}\n")

    def start_clients(self, rate, settings):
        java = ["java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp",
                class_path(), f"-Dlog4j2.configurationFile={HERE.parents[1]}/support/kafka/log4j2.properties", "Workload"]
        arguments = [str(word) for word in (self.cluster.bootstrap, TOPIC, PARTITIONS, rate, self.seed, settings)]
        programs = {"java": java, "librdkafka": [sys.executable, "-B", HERE / "workload.py"]}
        consumers = len(programs)
        if settings == "impatient":
            programs["franz-go"] = [PIPELINING_PRODUCER]
            self.producers.add("franz-produce")
        for name, words in programs.items():
            with open(self.folder / f"{name}.log", "wb") as log:
                self.clients.append(subprocess.Popen(words + arguments, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                                     stderr=log, text=True))
            threading.Thread(target=self.listen, args=(self.clients[-1],), daemon=True).start()
        self.expect(lambda: {value.split(":")[0] for value in self.history.polled()} == self.producers
                    and len(self.history.assignments) == consumers, "all clients work before the first fault")

    def listen(self, client):
        for line in client.stdout:
            with self.lock:
                self.history.add(line)
                self.note(line.strip())

    def expect(self, condition, what):
        def holds():
            with self.lock:
                return condition()
        wait_until(holds, RECOVERY_LIMIT_SECONDS, what=what)

    def inflict(self, seconds):
        """Every kind of fault has its turn before one comes again."""
        end = time.monotonic() + seconds
        for first in itertools.cycle(self.chance.sample(faults.ALL, len(faults.ALL))):
            if time.monotonic() >= end:
                return
            chosen = [first]
            if first is not faults.kill_all and self.chance.random() < 0.4:
                chosen.append(self.chance.choice(faults.SECOND))
            with contextlib.ExitStack() as active:
                for fault, node in zip(chosen, self.chance.sample(self.cluster.nodes, len(chosen))):
                    amount = active.enter_context(fault(node, self.cluster.others(node), self.chance))
                    self.note(f"FAULT {fault.__name__} node {node.number} {'' if amount is None else amount}")
                    self.faults += 1
                    time.sleep(self.chance.uniform(0.2, 7))
            self.note("FAULT over")
            time.sleep(self.chance.uniform(0.5, 3))
            self.restart_ended_nodes()

    def restart_ended_nodes(self):
        """A node that cannot write its metadata log exits and says why. Any other end is an anomaly."""
        for node in self.cluster.nodes:
            if (code := node.process.poll()) is not None:
                node.kill()
                self.note(f"FAULT node {node.number} exited with {code}")
                last_run = "".join(node.lines).rpartition(" starting ottla ")[2]
                if code < 0 or not re.search("this node cannot continue: .*No space left", last_run):
                    self.anomalies.append(Anomaly("crash", f"node {node.number}, exit code {code}: {node.lines[-3:]}"))
                node.spawn()

    def recover(self):
        for client in self.clients:
            print("stop", file=client.stdin, flush=True)
        with contextlib.suppress(AssertionError):  # The checker says what is missing.
            self.expect(lambda: self.restart_ended_nodes() or self.history.done == self.producers
                        and self.history.promised() <= self.history.polled(), "the clients finish")
        self.stop_clients()

    def stop_clients(self):
        for client in self.clients:
            client.kill()
            client.wait()

    def group_offset(self, group):
        settings = {"bootstrap.servers": self.cluster.bootstrap, "group.id": group}
        with contextlib.closing(kafka.Consumer(settings)) as one:
            return one.committed([kafka.TopicPartition(TOPIC, 0)], RECOVERY_LIMIT_SECONDS)[0].offset

    def wait_in_sync(self):
        for topic in (TOPIC, "__consumer_offsets", "__transaction_state"):
            self.cluster.wait_in_sync(topic)

    def check(self):
        read = run("kcat", "-C", "-b", self.cluster.bootstrap, "-t", TOPIC, "-e", "-q", "-f", "%p %o %s\n", "-X",
                   "isolation.level=read_committed").stdout.decode()
        log = [(int(partition), int(offset), value) for partition, offset, value in map(str.split, read.splitlines())]
        self.anomalies += self.history.anomalies(log, {name: self.group_offset(name) for name in WITH_OFFSETS})
        self.wait_in_sync()
        for node in self.cluster.nodes:
            node.stop()
        for partition in range(PARTITIONS):
            replicas = [list(load.read_files(f"{node.data}/{TOPIC}-{partition}")) for node in self.cluster.nodes]
            if replicas.count(replicas[0]) != COUNT:
                self.anomalies.append(Anomaly("replicas differ", f"partition {partition}"))

    def report(self):
        outcomes = collections.Counter(self.history.outcomes.values())
        print(f"seed {self.seed}: {self.faults} faults, {len(self.history.acks)} records acknowledged, "
              f"{outcomes['committed']} transactions committed, {outcomes['aborted']} aborted, {outcomes['commit']} "
              f"unknown: {len(self.anomalies)} anomalies", flush=True)
        if not self.anomalies:
            return shutil.rmtree(self.folder)
        for kind, found in itertools.groupby(sorted(self.anomalies), lambda anomaly: anomaly.kind):
            print(f"    {kind}: {'; '.join(anomaly.detail for anomaly in itertools.islice(found, 3))}")
        (self.folder / "history.log").write_text("".join(self.events), encoding="utf-8")
        for node in self.cluster.nodes:
            (self.folder / f"node-{node.number}.log").write_text("".join(node.lines), encoding="utf-8")
            run("cp", "-r", "--sparse=always", node.data, str(self.folder / f"data-{node.number}"), check=False)
        return print(f"    history, logs and data are in {self.folder}", flush=True)


def under_workload(cluster, story, seed, rate=10, settings="impatient"):
    """The anomalies that clients see while `story(run)` happens to the cluster, which is stopped afterwards.
    For `settings` see workload.py."""
    compile_workload()
    one = Run(cluster, seed, pathlib.Path(tempfile.mkdtemp(prefix=f"ottla-chaos-{seed}-")))
    try:
        cluster.create_topic(TOPIC, PARTITIONS)
        one.start_clients(rate, settings)
        story(one)
        one.recover()
        one.check()
    except (AssertionError, kafka.KafkaException, subprocess.TimeoutExpired) as problem:
        one.anomalies.append(Anomaly("unavailable", str(problem)))
    finally:
        one.stop_clients()
    one.report()
    return one.anomalies


def anomalies_of(seed, seconds=90, rate=10):
    """One run. The seed chooses the faults and the clients' operations, but not their timing."""
    with Cluster((Node,) * COUNT) as cluster:
        return under_workload(cluster, lambda one: one.inflict(seconds), seed, rate)
