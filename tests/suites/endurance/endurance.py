# SPDX-License-Identifier: Apache-2.0
"""Runs the mix in rounds. A round has every action once, in a random order and two at a time, and then an outage of one
node that outlasts the expiry of tombstones and producers."""

import argparse
import concurrent.futures
import pathlib
import random
import resource
import tempfile
import threading
import time
import traceback

import default_clients as clients
from changing_cluster import ChangingCluster
from disturbances import ACTIONS, TOPIC, Disturbances
from limited_cluster import PRODUCER_SECONDS, TOMBSTONE_SECONDS, LimitedCluster, metric, wait_for
from node_watch import NodeWatch
from procedures_mode import ProceduresRun
from replica_check import COORDINATED, check_replicas
from tests.integration import load

QUICKLY_TIERED = {"remote.storage.enable": "true", "segment.ms": 5000, "local.retention.ms": 3000}
QUICKLY_COMPACTED = {"cleanup.policy": "compact", "segment.ms": 2000, "min.cleanable.dirty.ratio": 0.01}
RELAXED_AND_EXPIRING = {"flush.messages": 2**63 - 1, "retention.ms": 15_000, "segment.ms": 5000}
# The first takes a replica away from a node, which then cannot move it.
EXCLUSIVE = {"delete_records_and_add_replicas", "move_between_disks"}


def say(text):
    print(time.strftime("%H:%M:%S", time.gmtime()), text, flush=True)


class Run:
    def __init__(self, cluster, options):
        self.cluster, self.options, self.chance = cluster, options, random.Random(options.seed)
        self.topics = [f"topic-{number}" for number in range(options.topics)]
        self.watch, self.watching, self.exclusive = NodeWatch(cluster), threading.Lock(), threading.Lock()
        self.pool, self.loops = concurrent.futures.ThreadPoolExecutor(16), []
        self.writing_ends, self.ends = threading.Event(), threading.Event()
        self.backlog_records, self.readers = 0, []

    def own_chance(self):
        return random.Random(self.chance.getrandbits(64))

    def repeat(self, step, interval, until):
        def loop():
            while not until.wait(interval):
                step()

        self.loops.append(self.pool.submit(loop))
        return self.loops[-1]

    def check_loops(self):
        for loop in self.loops:
            if loop.done():
                loop.result()

    def check_nodes(self):
        with self.watching:
            self.watch.check()

    def set_up(self):
        cluster = self.cluster
        wait_for(lambda: metric(cluster.nodes[0], "ottla_cluster_live_brokers") == 3, "three brokers")
        self.repeat(self.check_nodes, 2, self.ends)
        cluster.create(self.topics)
        cluster.create([clients.LEDGER], clients.LEDGER_PARTITIONS, QUICKLY_TIERED)
        cluster.create([clients.COMPACTED], 3, QUICKLY_COMPACTED)
        cluster.create([clients.EXPIRING], clients.EXPIRING_PARTITIONS, RELAXED_AND_EXPIRING)
        cluster.create([clients.VALIDATED], 1, {"confluent.value.schema.validation": "true"})
        cluster.create([clients.BACKLOG], clients.BACKLOG_PARTITIONS)
        cluster.create([clients.ARCHIVE], clients.BACKLOG_PARTITIONS, QUICKLY_TIERED)
        for kind in range(len(COORDINATED)):
            cluster.coordinator("any:4L6g3nShT-eMCtK--X86sw:0", kind)
        cluster.configure(TOPIC, COORDINATED[:2], QUICKLY_COMPACTED)
        self.backlog_records = clients.fill_backlog(cluster)

    def act(self, name, chance):
        self.check_loops()
        with self.exclusive if name in EXCLUSIVE else threading.Lock():
            began = time.monotonic()
            getattr(Disturbances(self.cluster, chance, self.topics, self.backlog_records), name)()
            say(f"{name}: {time.monotonic() - began:.1f} s")

    def outage(self):
        node, how = self.chance.choice(self.cluster.nodes), self.chance.choice(["stop", "kill"])
        self.cluster.wait_in_sync()
        with self.watching:
            self.watch.check()
            self.cluster.away = node
        say(f"{how} node {node.number}")
        getattr(node, how)()
        self.ends.wait(PRODUCER_SECONDS + 2 * TOMBSTONE_SECONDS)
        say(f"start node {node.number}")
        node.start()
        self.cluster.wait_in_sync()
        with self.watching:
            self.watch.check()
            self.cluster.away = None
        say(f"node {node.number} is in sync")

    def mix(self):
        deadline = time.monotonic() + self.options.minutes * 60
        while time.monotonic() < deadline:
            names = self.chance.sample(ACTIONS, len(ACTIONS))
            with concurrent.futures.ThreadPoolExecutor(2) as operators:
                list(operators.map(self.act, names, [self.own_chance() for _ in names]))
            self.outage()

    def run(self):
        self.set_up()
        say(f"{len(self.topics)} topics are created")
        writer = clients.Writer(self.cluster, self.own_chance(), self.topics[::100])
        transactor = clients.Transactor(self.cluster, self.own_chance())
        self.readers = [clients.GroupReader(self.cluster, protocol) for protocol in ("classic", "consumer")]
        writing = [self.repeat(one.step, 0.1, self.writing_ends) for one in (writer, transactor)]
        for reader in self.readers:
            self.repeat(reader.step, 0, self.ends)
        self.mix()
        self.cluster.configure(TOPIC, [clients.EXPIRING], {"retention.ms": -1})
        self.writing_ends.set()
        for loop in writing:
            loop.result()
        say(f"the slowest acknowledgement took {writer.max_latency:.1f} s")
        ledger = {v for (topic, _), values in writer.acknowledged.items() if topic == clients.LEDGER for v in values}
        self.check_loops()
        wait_for(lambda: all(reader.seen == ledger for reader in self.readers), "the groups have read the ledger")
        self.cluster.wait_in_sync()
        check_replicas(self.cluster, writer.acknowledged, transactor.table)
        self.check_loops()
        self.check_nodes()
        assert all(metric(node, "ottla_remote_downloaded_bytes_total") for node in self.cluster.nodes)
        say(f"all replicas agree on {writer.count} records and {transactor.count} transactions")

    def finish(self):
        self.writing_ends.set()
        self.ends.set()
        self.pool.shutdown()
        for loop in self.loops:
            if loop.exception():
                say(f"also failed: {loop.exception()!r}")
        for reader in self.readers:
            reader.consumer.close()
        self.watch.report()
        say("removing the nodes")


def keep_logs(cluster, folder):
    folder.mkdir(parents=True, exist_ok=True)
    for node in [*cluster.nodes, *getattr(cluster, "former_nodes", [])]:
        lines = [line for line in node.lines if "created topic" not in line]
        (folder / f"node-{node.number}.log").write_text("".join(lines))
    say(f"the nodes' logs are in {folder}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, default=5, help="no round begins after this time")
    parser.add_argument("--topics", type=int, default=20_000)
    parser.add_argument("--seed", type=int, default=load.SEED)
    parser.add_argument("--logs", type=pathlib.Path, help="keep the nodes' logs here, even if the run passes")
    parser.add_argument("--sanitized", action="store_true", help="more memory and longer timeouts, for a sanitizer")
    parser.add_argument("--procedures", action="store_true", help="type the planned procedures instead of the mix")
    options = parser.parse_args()
    say(f"seed {options.seed}")
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with ChangingCluster() if options.procedures else LimitedCluster(options.sanitized) as cluster:
        run = ProceduresRun(cluster, options.seed, say) if options.procedures else Run(cluster, options)
        has_passed = False
        try:
            run.run()
            has_passed = True
        except Exception:
            traceback.print_exc()
        finally:
            if options.logs or not has_passed:
                keep_logs(cluster, options.logs or pathlib.Path(tempfile.mkdtemp(prefix="ottla-endurance-")))
            run.finish()
    say("passed" if has_passed else "FAILED")
    return 0 if has_passed else 1
