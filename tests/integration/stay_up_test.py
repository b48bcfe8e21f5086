# SPDX-License-Identifier: Apache-2.0
"""Large groups, abandoned handshakes and a bad second disk leave the rest of a node working."""
import contextlib
import pathlib
import re
import shutil
import signal
import socket
import ssl
import tempfile
import unittest

from tests.integration.many import Limited
from tests.integration.messages import Codec, Connection, error_codes
from tests.integration.wire import batch
from tests.support.harness import OTTLA, Broker, cli, run, wait_until

COORDINATOR_NOT_AVAILABLE = 15
KAFKA_STORAGE_ERROR = 56


class Case(unittest.TestCase):
    def connect(self, broker):
        return self.enterContext(contextlib.closing(Connection(broker.port, timeout=120)))


class CoordinatorMemory(Case):
    def setUp(self):
        self.broker = self.enterContext(Limited(
            4096, "ottla.shards=1", f"ottla.memory.bytes={32 << 20}", "offsets.topic.num.partitions=1",
            "transaction.state.log.num.partitions=1", "group.initial.rebalance.delay.ms=0"))
        self.broker.start()
        self.client = self.connect(self.broker)
        self.client.create_topic("t", 1000)
        self.client.succeed("FindCoordinator", 1, {"key": "g"})
        self.client.succeed("OffsetFetch", 2, {"group_id": "g", "topics": None})

    def fill(self, api, version, fields):
        """Numbers the name `XXXX` until a request is refused. Returns what sends one, and gives its errors."""
        body = Codec(api + "Request", version).encode(fields)

        def send(number):
            return set(error_codes(self.client.call(api, version, body.replace(b"XXXX", b"%04d" % number)))) - {0}

        before = self.broker.memory("VmRSS")
        refused = next((number for number in range(700) if send(number)), 700)
        self.assertEqual(send(refused), {COORDINATOR_NOT_AVAILABLE})
        self.assertGreater(refused, 10)
        self.assertLess(self.broker.memory("VmRSS") - before, 48)
        self.broker.wait_for_log("limit coordinator_state reached")
        return send

    def test_old_groups_commit_at_the_limit_and_a_deleted_topic_frees_its_offsets(self):
        partitions = [{"partition_index": index, "committed_offset": 1} for index in range(1000)]
        commit = self.fill("OffsetCommit", 2, {"group_id": "XXXX", "topics": [{"name": "t", "partitions": partitions}]})
        self.assertEqual(commit(0), set())
        self.client.delete_topic("t")
        self.client.create_topic("t", 1000)
        wait_until(lambda: not commit(1000))
        self.assertFalse(any(map(commit, range(1001, 1050))))

    def test_classic_members(self):
        self.fill("JoinGroup", 0, {"group_id": "XXXX", "session_timeout_ms": 300_000, "protocol_type": "other",
                                   "protocols": [{"name": "p", "metadata": b"x" * 200_000}]})

    def test_members_of_the_consumer_protocol(self):
        self.fill("ConsumerGroupHeartbeat", 1, {
            "group_id": "XXXX", "member_id": "m", "rebalance_timeout_ms": 1000, "topic_partitions": [],
            "subscribed_topic_names": [f"{number:0200}" for number in range(500)]})

    def test_transactional_ids(self):
        self.client.succeed("FindCoordinator", 1, {"key": "x", "key_type": 1})
        self.client.succeed("InitProducerId", 0, {"transactional_id": "x", "transaction_timeout_ms": 1000})
        init = self.fill("InitProducerId", 0, {"transactional_id": "XXXX" * 8000, "transaction_timeout_ms": 1000})
        self.assertEqual(init(0), set())


class ManyTopics(Case):
    def test_a_large_group_is_assigned_on_a_worker_and_gets_only_authorized_topics(self):
        broker = self.enterContext(Broker(
            "ottla.shards=1", "offsets.topic.num.partitions=1", "group.consumer.assignment.interval.ms=0",
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "allow.everyone.if.no.acl.found=true"))
        client = self.connect(broker)
        topics = [{"name": f"t{number}", "num_partitions": 1, "replication_factor": 1} for number in range(600)]
        client.succeed("CreateTopics", 5, {"topics": topics, "timeout_ms": 60_000})
        client.succeed("CreateAcls", 1, {"creations": [{
            "resource_type": 2, "resource_name": "t7", "resource_pattern_type": 3, "principal": "User:other",
            "host": "*", "operation": 2, "permission_type": 3}]})
        client.succeed("FindCoordinator", 1, {"key": "g"})

        def worker_runs():
            tasks = pathlib.Path(f"/proc/{broker.process.pid}/task").glob("*/status")
            return sum(int(count) for text in map(pathlib.Path.read_text, tasks) if "ottla-worker" in text
                       for count in re.findall(r"ctxt_switches:\s+(\d+)", text))

        join = {"subscribed_topic_regex": "t.*", "rebalance_timeout_ms": 60_000, "topic_partitions": []}

        def heartbeat(member, **fields):
            return client.succeed("ConsumerGroupHeartbeat", 1, {"group_id": "g", "member_id": member} | fields)

        first = heartbeat("a", **join)
        self.assertEqual(len(first["assignment"]["topic_partitions"]), 599)
        before = worker_runs()
        second = heartbeat("b", **join)
        wait_until(lambda: worker_runs() > before, 10)
        kept = heartbeat("a", member_epoch=first["member_epoch"])["assignment"]["topic_partitions"]
        self.assertIn(len(kept), (299, 300))
        heartbeat("a", member_epoch=-1)
        last = heartbeat("b", member_epoch=second["member_epoch"])
        self.assertEqual(len(last["assignment"]["topic_partitions"]), 599)
        names = [topic["name"] for topic in topics[100:]]
        client.succeed("ShareGroupHeartbeat", 1, {"group_id": "s", "member_id": "m", "subscribed_topic_names": names})
        self.assertIn(b"Stable", cli(broker, "group", "list").stdout)
        broker.stop()


class SecondDisk(Case):
    def setUp(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.second = root / "b"
        self.broker = self.enterContext(Broker(f"log.dirs={root}/a,{self.second}", "ottla.shards=1"))
        self.client = self.connect(self.broker)
        self.client.create_topic("t", 2)
        for _ in range(20):
            self.assertEqual(self.produce("t", 2), [0, 0])

    def produce(self, topic, partitions):
        return sorted(self.client.produce(topic, batch([b"x"]), partition=index)[0] for index in range(partitions))

    def restart_with_zeros(self, pattern, position):
        self.broker.kill()
        for path in self.second.glob(pattern):
            with path.open("r+b") as file:
                file.seek(position)
                file.write(bytes(4096))
        self.broker.start()
        self.client = self.connect(self.broker)
        self.assertEqual([code == 0 for code in self.produce("t", 2)], [True, False])

    def test_a_corrupt_journal(self):
        self.restart_with_zeros("ottla-journal/journal*", 3 * 4096)
        self.broker.wait_for_log("is corrupt or missing")

    def test_corrupt_meta_properties(self):
        self.restart_with_zeros("meta.properties", 0)
        self.broker.wait_for_log("only zero bytes")

    def restart(self, change):
        self.broker.stop()
        change()
        self.broker.start()
        self.client = self.connect(self.broker)

    def test_a_link_into_a_missing_disk_or_a_file_in_its_place(self):
        away = self.second.with_name("away")
        for replace in (lambda: self.second.symlink_to("missing/data"), self.second.touch):
            self.restart(lambda replace=replace: (self.second.rename(away), replace()))
            self.assertEqual([code == 0 for code in self.produce("t", 2)], [True, False])
            self.restart(lambda: (self.second.unlink(), away.rename(self.second)))
            wait_until(lambda: self.produce("t", 2) == [0, 0])

    def test_it_returns_after_its_topic_was_deleted_and_created_again(self):
        meta = self.second / "meta.properties"
        healthy = meta.read_bytes()
        self.restart(lambda: meta.write_text("junk"))
        self.client.delete_topic("t")
        self.client.create_topic("t", 2)
        self.assertEqual(self.produce("t", 2), [0, 0])
        self.assertTrue(list(self.second.glob("t-*")))
        self.restart(lambda: meta.write_bytes(healthy))
        wait_until(lambda: {path.name.split("-")[-1] for path in self.second.glob("t-*")} == {"delete"})
        cli(self.broker, "topic", "purge", "t")
        wait_until(lambda: not list(self.second.glob("t-*")))
        self.broker.kill()
        self.broker.start()
        self.assertEqual(cli(self.broker, "consume", "t", "--from-beginning", "--to-end").stdout, b"x\nx\n")

    def test_new_partitions_avoid_it_once_it_has_failed(self):
        shutil.move(self.second, self.second.with_name("gone"))
        self.client.create_topic("u", 2)
        wait_until(lambda: KAFKA_STORAGE_ERROR in self.produce("u", 2))
        self.broker.wait_for_log("is offline")
        self.client.create_topic("v", 8)
        self.assertEqual(self.produce("v", 8), [0] * 8)


class Handshakes(Case):
    def setUp(self):
        pem = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "node.pem")
        request = ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=node", "-keyout", "-"]
        pem.write_bytes(run(*request).stdout)
        broker = Broker("security.inter.broker.protocol=SSL", "ssl.keystore.type=PEM", f"ssl.keystore.location={pem}")
        broker.overrides.append(f"listeners=SSL://127.0.0.1:{broker.port}")
        self.broker = broker
        outgoing = ssl.MemoryBIO()
        with contextlib.suppress(ssl.SSLWantReadError):
            ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), outgoing, server_hostname="node").do_handshake()
        self.hello = outgoing.read()

    def test_a_session_that_openssl_refuses_costs_one_connection(self):
        compiler = shutil.which("cc") or shutil.which("clang-19")
        if not compiler or b"libssl" not in (linked := run("ldd", OTTLA, check=False).stdout) or b"asan" in linked:
            self.skipTest("it needs a C compiler, and a binary that links OpenSSL dynamically")
        library, marker = (pathlib.Path(self.broker.directory, name) for name in ("refuse.so", "refuse"))
        run(compiler, "-shared", "-fPIC", "-D_GNU_SOURCE", "-xc", "-", "-o", str(library), stdin=b"""
            #include <dlfcn.h>
            #include <unistd.h>
            void* SSL_new(void* context) {
                return access("refuse", F_OK) == 0 ? 0 : ((void* (*)(void*))dlsym(RTLD_NEXT, "SSL_new"))(context);
            }""")
        self.broker.command = ["env", f"LD_PRELOAD={library}", *self.broker.command()].copy
        with self.broker:
            marker.touch()
            for _ in range(100):
                self.assertEqual(self.connect(self.broker).socket.recv(1), b"")
            marker.unlink()
            served = self.connect(self.broker).socket
            served.sendall(self.hello)
            self.assertEqual(served.recv(1), self.hello[:1])
            self.broker.stop()

    def test_a_client_that_has_given_up_gets_none(self):
        broker, hello = self.broker, self.hello
        with broker:
            gone, waiting = self.connect(broker).socket, self.connect(broker).socket
            broker.process.send_signal(signal.SIGSTOP)
            tasks = pathlib.Path(f"/proc/{broker.process.pid}/task")
            wait_until(lambda: all("T (stopped)" in status.read_text() for status in tasks.glob("*/status")))
            gone.sendall(hello)
            gone.shutdown(socket.SHUT_WR)
            waiting.sendall(hello)
            broker.process.send_signal(signal.SIGCONT)
            self.assertEqual(waiting.recv(1), hello[:1])
            with contextlib.suppress(ConnectionResetError):
                self.assertEqual(gone.recv(1), b"")


if __name__ == "__main__":
    unittest.main()
