# SPDX-License-Identifier: Apache-2.0
"""Types the planned procedures in an order from the seed, under load, until no first node or disk is left. Then it
checks all records, undeletes the trash, and restores the cluster from its store."""

import concurrent.futures
import contextlib
import json
import random
import shutil
import threading
import time

import default_clients as clients
from cluster_contents import COMPACTED, TIERED, Contents
from limited_cluster import wait_for
from planned_procedures import FIRST_NODES, Procedures, plan
from replica_check import check_acknowledged, read_all, table_of
from tests.support.harness import OTTLA, run

PLAIN, LEADER_ACKS = "plain", "leader-acks"


class ProceduresRun:
    def __init__(self, cluster, seed, say):
        self.cluster, self.chance, self.say = cluster, random.Random(seed), say
        self.contents, self.procedures = Contents(cluster), Procedures(cluster, self.own_chance(), say)
        self.pool, self.loops = concurrent.futures.ThreadPoolExecutor(4), []
        self.writing_ends, self.ends = threading.Event(), threading.Event()
        self.writer = self.leader_ack_writer = self.transactor = self.reader = None

    def own_chance(self):
        return random.Random(self.chance.getrandbits(64))

    def repeat(self, step, until, interval=0.3):
        def loop():
            while not until.wait(interval):
                step()

        self.loops.append(self.pool.submit(loop))
        return self.loops[-1]

    def check_loops(self):
        for loop in self.loops:
            if loop.done():
                loop.result()

    def wait_until_clients_know_the_nodes(self):
        """librdkafka forgets a fenced broker. After a full stop it may know only the one that stopped last, and
        would lose the cluster if the next procedure moved that one."""
        owners = (self.writer, self.leader_ack_writer, self.transactor)
        for client in [*(one.producer for one in owners if one.producer is not None), self.reader.consumer]:

            def knows_all(client=client):
                brokers = client.list_topics(clients.LEDGER, clients.TIMEOUT_SECONDS).brokers
                return sorted(brokers) == [node.number for node in self.cluster.nodes]

            wait_for(knows_all, "a client knows every node")

    def set_up(self):
        cluster = self.cluster
        for _ in range(FIRST_NODES):
            cluster.new_node()
        cluster.start_all()
        cluster.wait_until_healthy()
        cluster.run(f"topic create {PLAIN} --partitions 3")
        cluster.run(f"topic create {LEADER_ACKS} --partitions 3")
        cluster.run(f"topic create {clients.LEDGER} --partitions {clients.LEDGER_PARTITIONS} {TIERED}")
        cluster.run(f"topic create {clients.COMPACTED} --partitions 3 {COMPACTED}")
        expiring = "--config retention.ms=10000 --config segment.ms=5000 --config ottla.backup.enable=false"
        cluster.run(f"topic create {clients.EXPIRING} --partitions {clients.EXPIRING_PARTITIONS} {expiring}")
        self.contents.set_up()
        self.contents.add()
        self.contents.add()

    def maintain(self):
        self.writer = clients.Writer(self.cluster, self.own_chance(), [PLAIN])
        self.transactor = clients.Transactor(self.cluster, self.own_chance())
        self.reader = clients.GroupReader(self.cluster, "consumer")
        writing = [self.repeat(one.step, self.writing_ends) for one in (self.writer, self.transactor)]
        self.leader_ack_writer = clients.LeaderAckWriter(self.cluster, LEADER_ACKS)
        writing.append(self.repeat(self.leader_ack_writer.step, self.writing_ends, 0.005))
        reading = self.repeat(self.reader.step, self.ends)
        for name, *arguments in plan(self.own_chance()):
            began = time.monotonic()
            self.say(" ".join([name, *map(str, arguments)]))
            # Only this procedure stops the whole cluster, and so it begins by stopping the producers with acks=1.
            with self.leader_ack_writer.stopped() if name == "move_store" else contextlib.nullcontext():
                getattr(self.procedures, name)(*arguments)
            self.cluster.wait_until_healthy()
            assert self.cluster.voters() == [node.number for node in self.cluster.nodes], self.cluster.voters()
            self.wait_until_clients_know_the_nodes()
            self.contents.add()
            self.check_loops()
            self.say(f"  done in {time.monotonic() - began:.0f} s")
        assert all(node.number > FIRST_NODES for node in self.cluster.nodes)
        self.writing_ends.set()
        for loop in writing:
            loop.result()
        self.leader_ack_writer.flush()
        acknowledged = self.writer.acknowledged.items()
        ledger = {value for (topic, _), values in acknowledged if topic == clients.LEDGER for value in values}
        wait_for(lambda: reading.done() or self.reader.seen == ledger, "the group has read the ledger")
        self.ends.set()
        reading.result()
        self.reader.consumer.close()

    def check_records(self, when):
        found = read_all(self.cluster, [PLAIN, LEADER_ACKS, clients.LEDGER, clients.COMPACTED])
        for place, values in self.writer.acknowledged.items():
            check_acknowledged(f"{when}: {place}", found[place], values)
        kept = {value for (topic, _), rows in found.items() if topic == LEADER_ACKS for *_, value in rows}
        lost = sorted(map(int, self.leader_ack_writer.acknowledged - kept))
        assert not lost, f"{when}: {len(lost)} records with acks=1 are lost: {lost[:20]}"
        table = {key: value for key, (_, value) in table_of(found, clients.COMPACTED).items()}
        assert table == self.transactor.table, f"{when}: {clients.COMPACTED} has other keys or values"

    def check_with_each_node_stopped(self):
        for node in self.cluster.nodes:
            node.stop()
            self.check_records(f"without node {node.number}")
            node.start()
            self.cluster.wait_until_healthy()

    def positions(self):
        rows = self.cluster.rows(f"group describe {self.reader.group}")
        return {row["partition"]: row["offset"] for row in rows}

    def wait_for_backup(self):
        """Until a restore point has a marker that is written after everything else, and holds back no group."""
        file = self.cluster.nodes[0].write_file()
        for end in (1, 2):

            def has_marker(end=end):
                done = run(OTTLA, "restore", file, "--dry-run", "--rehearse", "--output", "json", check=False)
                rows = [row for row in json.loads(done.stdout or "[]") if row["topic"] == "marker"]
                return rows and all(row["end_offset"] == end for row in rows) and b"are held back" not in done.stderr

            # Each broker leads a partition, and the second round has begun after all of the first.
            self.cluster.run("topic create marker --partitions 3 --if-not-exists")
            for partition in range(3):
                self.cluster.run(f"produce marker --partition {partition}", stdin=b"marker\n")
            wait_for(has_marker, "the backup has every record")

    def restore(self):
        cluster = self.cluster
        self.wait_for_backup()
        for node in cluster.nodes:
            node.kill()
        for disk in (disk for node in cluster.nodes for disk in node.log_dirs):
            shutil.rmtree(disk)
        first, *others = cluster.nodes
        for node in cluster.nodes:
            run(OTTLA, "restore", node.write_file(), *(["--standalone"] if node is first else []))
        cluster.start_all()
        for node in others:
            self.procedures.add_voter(node)
        cluster.wait_until_healthy()

    def run(self):
        self.set_up()
        self.maintain()
        self.check_with_each_node_stopped()
        records = self.writer.count + self.leader_ack_writer.count
        self.say(f"{records} records and {self.transactor.count} transactions are whole")
        self.contents.undelete()
        self.contents.check()
        self.say(f"{len(self.contents.deleted) - 1} topics are undeleted")
        positions = self.positions()
        self.restore()
        self.check_records("after the restore")
        self.contents.check()
        self.contents.take_jobs()
        assert self.positions() == positions, f"the group is at {self.positions()}, and was at {positions}"
        self.say("the restored cluster has everything")

    def finish(self):
        self.writing_ends.set()
        self.ends.set()
        self.pool.shutdown()
