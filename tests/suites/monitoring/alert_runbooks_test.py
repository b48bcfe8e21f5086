# SPDX-License-Identifier: Apache-2.0
"""Provokes each alert on real nodes, applies the remedy of docs/ALERTS.md, and sees the alert end."""
import concurrent.futures
import contextlib
import os
import pathlib
import shutil
import signal
import socket
import struct
import subprocess
import tempfile
import time
import types
import unittest

from recording import Recording, total
from tests.integration import tiered
from tests.integration.coordinator_failure_test import write_malformed
from tests.integration.dated_certificate import dated_certificate
from tests.integration.disk_full_test import small_disk
from tests.integration.fake_clock import FakeClock, remove_shared_memory
from tests.integration.messages import Connection
from tests.integration.wire import Wire, batch
from tests.support.harness import Broker, LocalCluster, ask, cli, free_port, is_ready, run, states, wait_until

AUTHORIZER = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"


class Node(Broker):
    host = "127.0.0.1"

    def __init__(self, *overrides, directory=None):
        self.admin = free_port()
        super().__init__(f"admin.listener=127.0.0.1:{self.admin}", "ottla.shards=1", *overrides, directory=directory)


class NodeWithClock(Node):
    def __init__(self, *overrides):
        super().__init__(*overrides)
        self.clock = FakeClock(self.directory, monotonic=True)

    def command(self):
        return self.clock.wrap(super().command())

    def kill(self):
        pid = self.process.pid
        super().kill()
        remove_shared_memory(pid)


def write(node, topic, value=b"x", partition=0):
    with contextlib.closing(Wire(node.port)) as wire:
        return wire.produce(topic, batch([value], timestamp=int(time.time() * 1000)), partition=partition)[0]


def create_on(node, topic, brokers, min_in_sync):
    with contextlib.closing(Connection(node.port)) as connection:
        connection.succeed("CreateTopics", 7, {"topics": [{
            "name": topic, "num_partitions": -1, "replication_factor": -1,
            "assignments": [{"partition_index": 0, "broker_ids": brokers}],
            "configs": [{"name": "min.insync.replicas", "value": str(min_in_sync)}]}]})


class Runbooks(unittest.TestCase):
    def watch(self, *nodes):
        """A recording that begins healthy, and is verified when the test ends."""
        recording = Recording(*nodes)
        recording.record(2)
        self.addCleanup(recording.verify)
        return recording

    def node(self, *overrides, directory=None):
        return self.enterContext(Node(*overrides, directory=directory))

    def provoke(self, recording, alert, action, remedy):
        recording.expect_quiet(alert)
        recording.repeat(action)
        recording.expect(alert)
        remedy()
        recording.record(16)
        recording.expect_quiet(alert)

    def test_a_mirror_loses_its_source_and_finds_another_topic(self):
        source, node = self.node(), self.node()
        cli(source, "topic", "create", "t")
        recording = self.watch(node)
        cli(node, "mirror", "create", "m", "--source", source.address)
        source.kill()
        wait_until(lambda: total(node, "ottla_mirror_lag_seconds") > 0)
        recording.record(7)
        recording.expect("OttlaMirrorLags")
        source.start()
        cli(source, "topic", "delete", "t")
        cli(source, "topic", "create", "t")
        wait_until(lambda: total(node, "ottla_mirror_stopped") == 1)
        recording.record(7)
        recording.expect("OttlaMirrorIncomplete")
        cli(node, "topic", "delete", "t")
        wait_until(lambda: total(node, "ottla_mirror_") == total(node, "ottla_mirror_partitions") == 1)
        recording.record(4)
        recording.expect_quiet("OttlaMirrorLags", "OttlaMirrorIncomplete")

    def test_a_coordinator_cannot_load(self):
        node = self.node("offsets.topic.num.partitions=1")
        with contextlib.closing(Connection(node.port)) as connection:
            connection.succeed("FindCoordinator", 1, {"key": "g", "key_type": 0})
        recording = self.watch(node)
        recording.expect_quiet("OttlaCoordinatorFailed")
        offset = write_malformed(node, "__consumer_offsets")
        node.restart("stop")
        wait_until(lambda: total(node, "ottla_failed_coordinators") == 1)
        recording.record(2)
        recording.expect("OttlaCoordinatorFailed")
        skip = f"ottla.coordinator.skip.records=__consumer_offsets-0:{offset}"
        cli(node, "config", "alter", "brokers", "--set", skip)
        wait_until(lambda: total(node, "ottla_failed_coordinators") == 0)
        recording.record(4)
        recording.expect_quiet("OttlaCoordinatorFailed")

    def test_nodes_fail_and_return(self):
        cluster = self.enterContext(LocalCluster())
        first, second, third = cluster.nodes
        create_on(first, "everywhere", [1, 2, 3], 3)
        create_on(first, "single", [3], 1)
        wait_until(lambda: all(map(is_ready, cluster.nodes)))
        recording = self.watch(*cluster.nodes)
        of_one = ["OttlaNodeDown", "OttlaPartitionsOffline", "OttlaTooFewInSync", "OttlaUnderReplicated",
                  "OttlaVoterDown"]
        of_two = ["OttlaNoController", "OttlaNotReady"]
        recording.expect_quiet(*of_one, *of_two)
        third.kill()
        wait_until(lambda: all(total(node, "ottla_cluster_offline_partitions") == 1 and is_ready(node)
                               for node in (first, second)) and total(first, "ottla_under_min_isr") == 1)
        wait_until(lambda: states(first)["voters"] == "weak")
        recording.record(17)
        recording.expect(*of_one)
        second.kill()
        wait_until(lambda: total(first, "ottla_controller_known") == 0 and not is_ready(first))
        recording.record(17)
        recording.expect(*of_two)
        third.spawn()
        second.start()
        wait_until(lambda: third.lines and all(
            total(node, "ottla_ready") == 1 and total(node, "ottla_cluster_under_replicated") == 0
            and total(node, "ottla_cluster_offline") == 0 and total(node, "ottla_under_min_isr") == 0
            for node in cluster.nodes))
        wait_until(lambda: states(first)["voters"] == "good")
        recording.record(2)
        recording.expect_quiet(*of_one, *of_two)

    def test_brokers_are_killed_until_an_election_is_unclean(self):
        cluster = self.enterContext(LocalCluster(1))
        controller, leader, follower = cluster.nodes[0], cluster.join(), cluster.join()
        create_on(controller, "t", [2, 3], 1)
        recording = self.watch(controller)
        recording.expect_quiet("OttlaBrokersFlap", "OttlaUncleanElection")

        def kill(node):
            live = total(controller, "ottla_cluster_live_brokers")
            node.kill()
            wait_until(lambda: total(controller, "ottla_cluster_live_brokers") < live)
            recording.record()

        kill(follower)
        follower.start()
        kill(follower)
        wait_until(lambda: write(leader, "t") == 0)
        kill(leader)
        recording.expect("OttlaBrokersFlap")
        follower.start()
        wait_until(lambda: total(controller, "ottla_cluster_live_brokers") == 2)
        cli(controller, "topic", "elect-leaders", "t", "--unclean")
        recording.record()
        recording.expect("OttlaUncleanElection")
        self.assertEqual(total(controller, "ottla_unclean_leader_elections_total"), 1)
        wait_until(lambda: any("unclean leader election" in line and "t-0" in line for line in controller.lines))
        follower.stop()
        recording.record(61)
        recording.expect_quiet("OttlaBrokersFlap", "OttlaUncleanElection", "OttlaNoController")

    def test_a_disk_fills_up(self):
        disk = self.enterContext(small_disk())
        run("mount", "-o", "remount,size=320m", disk)
        node = self.node("log.retention.check.interval.ms=100", "log.initial.task.delay.ms=0", directory=disk)
        cli(node, "topic", "create", "t")
        self.assertEqual(write(node, "t"), 0)
        filler = pathlib.Path(node.directory, "filler")
        recording = self.watch(node)
        recording.expect_quiet("OttlaDiskFillsUp", "OttlaDiskNearlyFull")
        records = batch([bytes(900_000)], timestamp=int(time.time() * 1000))
        size = total(node, "ottla_log_directory_size_bytes")
        with contextlib.closing(Wire(node.port)) as wire:
            for _ in range(10):
                self.assertEqual([wire.produce("t", records)[0] for _ in range(8)], [0] * 8)
                recording.record(7)
        # On a disk this small, the broker's reserve is more than a tenth: something else takes the rest.
        wait_until(lambda: sum(file.stat().st_size for file in pathlib.Path(node.data, "t-0").glob("*.log")) > 72e6)
        filler.write_bytes(bytes(int(total(node, "ottla_log_directory_free_bytes") - size * 0.09)))
        recording.record(7)
        recording.expect("OttlaDiskFillsUp", "OttlaDiskNearlyFull")
        cli(node, "config", "alter", "topic", "t", "--set", "retention.ms=1")
        wait_until(lambda: total(node, "ottla_log_directory_free_bytes") > size / 5)
        recording.record(361)
        recording.expect_quiet("OttlaDiskFillsUp", "OttlaDiskNearlyFull")

    def test_a_directory_disappears(self):
        node = Node()
        lost = node.data + "-2"
        node.overrides.append(f"log.dirs={node.data},{lost}")
        self.enterContext(node)
        cli(node, "topic", "create", "t", "--partitions", "2")
        wait_until(lambda: any(name.startswith("t-") for name in os.listdir(lost)))
        recording = self.watch(node)
        os.rename(lost, lost + ".unmounted")
        wait_until(lambda: [write(node, "t", partition=index) for index in (0, 1)]
                   and total(node, "ottla_log_directory_offline") == 1)
        recording.record()
        recording.expect("OttlaDirectoryOffline")
        node.kill()
        os.rename(lost + ".unmounted", lost)
        node.start()
        recording.record()
        recording.expect_quiet("OttlaDirectoryOffline")

    def test_syncs_are_slow(self):
        node = self.node("ottla.io.uring.enable=false")
        cli(node, "topic", "create", "t")
        for _ in range(20):
            self.assertEqual(write(node, "t"), 0)
        recording = self.watch(node)
        recording.expect_quiet("OttlaSyncsAreSlow", "OttlaDiskIsSlow", "OttlaRequestsAreSlow")
        calls = "pwritev,pwritev2,fdatasync"
        slow = subprocess.Popen(["strace", "-f", "-p", str(node.process.pid), "-o", "/dev/null", "-e", f"trace={calls}",
                                 "-e", f"inject={calls}:delay_enter=1100ms"], stderr=subprocess.PIPE)
        self.addCleanup(slow.kill)
        self.assertIn(b"attached", slow.stderr.readline())
        recording.repeat(lambda: write(node, "t"))
        recording.expect("OttlaSyncsAreSlow", "OttlaDiskIsSlow", "OttlaRequestsAreSlow")
        slow.terminate()
        slow.communicate()
        wait_until(lambda: total(node, "ottla_log_directory_slow") == 0)
        recording.record(16)
        recording.expect_quiet("OttlaSyncsAreSlow", "OttlaDiskIsSlow", "OttlaRequestsAreSlow")

    def test_a_corrupt_replica_is_repaired(self):
        cluster = self.enterContext(LocalCluster())
        first = cluster.nodes[0]
        create_on(first, "t", [1, 2, 3], 2)
        wait_until(lambda: write(first, "t", b"intact" * 100) == 0)
        recording = self.watch(first)
        first.stop()
        segment = next(pathlib.Path(first.data, "t-0").glob("*.log"))
        segment.write_bytes(segment.read_bytes().replace(b"intactintact", b"intactbroken", 1))
        first.start()
        wait_until(lambda: is_ready(first))
        cli(cluster, "topic", "elect-leaders", "t")

        def read(node):
            with contextlib.closing(Wire(node.port)) as wire:
                return wire.fetch("t", 0, 0)[2]

        wait_until(lambda: b"broken" not in read(first) and total(first, "ottla_storage_damaged_batches") > 0)
        recording.record()
        recording.expect("OttlaDamageFound")
        wait_until(lambda: any("repair:" in line for line in first.lines) and is_ready(first))
        wait_until(lambda: any(b"intact" * 100 in read(node) for node in cluster.nodes))
        recording.record(62)
        recording.expect_quiet("OttlaDamageFound")

    def test_the_cleaner_cannot_create_its_file(self):
        node = self.node("log.cleaner.backoff.ms=100", "log.cleanup.policy=compact", "log.roll.ms=1")
        cli(node, "topic", "create", "t", "--partitions", "1")
        recording = self.watch(node)
        recording.expect_quiet("OttlaCompactionFails")
        cli(node, "produce", "t", "--key-separator", ":", stdin=b"k:1\nk:2\n")
        obstacle = pathlib.Path(node.data, "t-0", f"{0:020}.log.cleaned")
        wait_until(obstacle.parent.exists)
        obstacle.mkdir()
        cli(node, "produce", "t", "--key-separator", ":", stdin=b"k:3\n")
        wait_until(lambda: any("failed to compact t-0" in line for line in node.lines))
        recording.record(12)
        recording.expect("OttlaCompactionFails")
        obstacle.rmdir()
        wait_until(lambda: total(node, "ottla_log_cleaner_removed_bytes_total") > 0)
        recording.record(7)
        recording.expect_quiet("OttlaCompactionFails")

    def test_the_remote_store_disappears(self):
        store = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "store")
        store.mkdir()
        node = self.enterContext(NodeWithClock(*tiered.FAST, f"ottla.remote.storage={store}"))
        tiered.create(node, "t")
        tiered.produce(node, "t", ["x" * 1000] * 3000)
        tiered.wait_until_remote(node, "t")
        recording = self.watch(node)
        alerts = ["OttlaRemoteStoreFails", "OttlaUploadsStalled"]
        recording.expect_quiet(*alerts)
        unmounted = store.rename(store.with_name("unmounted"))
        tiered.produce(node, "t", ["x" * 1000] * 3000)
        wait_until(lambda: total(node, "ottla_remote_pending_upload_segments") > 0)

        def wait_for_an_error():
            series = 'ottla_remote_errors_total{operation="access"}'
            errors = total(node, series)
            wait_until(lambda: total(node, series) > errors)

        recording.repeat(wait_for_an_error, 12)
        recording.expect("OttlaRemoteStoreFails")
        recording.expect_quiet("OttlaUploadsStalled")
        wait_until(lambda: any("tiered storage:" in line for line in node.lines))
        node.clock.set(600)
        wait_until(lambda: total(node, "ottla_remote_stalled_partitions") == 1)
        recording.record(21)
        recording.expect("OttlaUploadsStalled")
        unmounted.rename(store)
        wait_until(lambda: total(node, "ottla_remote_pending_upload_segments") == 0
                   and total(node, "ottla_remote_stalled_partitions") == 0)
        recording.record(4)
        recording.expect_quiet(*alerts)

    def test_the_backup_falls_behind_and_a_node_starts_from_an_old_disk(self):
        store = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "store")
        store.mkdir()
        node = self.enterContext(NodeWithClock(*tiered.FAST, f"ottla.remote.storage={store}"))
        tiered.create(node, "t", ["cleanup.policy=compact"])
        plain = types.SimpleNamespace(address=node.address, port=node.port, process=True,
                                      command=lambda: Broker.command(node))
        tiered.wait_for_backup(plain, "t")
        node.stop()
        shutil.copytree(node.data, node.data + ".old")
        node.start()
        tiered.produce(node, "t", ["x"], "--key", "k")
        tiered.wait_for_backup(plain, "t")
        tiered.lose_disks(node)
        shutil.move(node.data + ".old", node.data)
        node.start()
        recording = self.watch(node)
        cli(node, "config", "alter", "brokers", "--set", "ottla.remote.retention.paused=true")
        wait_until(lambda: total(node, "ottla_backup_held_points") == 1)
        unmounted = store.rename(store.with_name("unmounted"))
        tiered.produce(node, "t", ["x", "y"], "--key", "k")
        node.clock.set(1000)
        gauges = ["ottla_backup_lag_seconds", "ottla_backup_held_points", "ottla_remote_retention_paused"]
        wait_until(lambda: total(node, gauges[0]) > 900)
        recording.record(62)
        alerts = ["OttlaRestorePointOld", "OttlaBackupLags", "OttlaRestorePointHeld", "OttlaRetentionPaused"]
        for alert in alerts:
            recording.expect(alert)
        unmounted.rename(store)
        tiered.restore(plain, "--release", "now")
        cli(node, "config", "alter", "brokers", "--set", "ottla.remote.retention.paused=false")
        wait_until(lambda: not any(total(node, gauge) for gauge in gauges))
        recording.record(4)
        recording.expect_quiet(*alerts)

    def test_no_broker_is_left_for_a_lost_replica(self):
        cluster = self.enterContext(LocalCluster(1))
        controller, lost = cluster.nodes[0], cluster.join()
        create_on(controller, "t", [1, 2], 1)
        cli(controller, "config", "alter", "brokers", "--set", "ottla.balancer.interval.ms=100",
            "--set", "ottla.balancer.repair.delay.ms=1000")
        recording = self.watch(controller)
        recording.expect_quiet("OttlaBalancerBlocked")
        lost.kill()
        wait_until(lambda: total(controller, "ottla_balancer_blocked") > 0)
        recording.record(31)
        recording.expect("OttlaBalancerBlocked")
        cluster.join()
        wait_until(lambda: total(controller, "ottla_balancer_blocked") == 0
                   and total(controller, "ottla_cluster_under_replicated") == 0)
        recording.record(4)
        recording.expect_quiet("OttlaBalancerBlocked")

    def test_records_are_too_large(self):
        node = self.node()
        cli(node, "topic", "create", "t", "--config", "max.message.bytes=100")

        def remedy():
            cli(node, "config", "alter", "topic", "t", "--set", "max.message.bytes=1000")
            wait_until(lambda: write(node, "t", bytes(200)) == 0)

        self.provoke(self.watch(node), "OttlaProduceRejected", lambda: write(node, "t", bytes(200)), remedy)

    def test_a_group_stops_consuming(self):
        node = self.node("group.initial.rebalance.delay.ms=0")
        cli(node, "produce", "t", stdin=b"a\nb\n")
        consume = ["consume", "t", "--group", "g", "--from-beginning", "--max-messages", "1"]
        cli(node, *consume)
        recording = Recording(node)
        recording.repeat(lambda: time.sleep(0.01))
        recording.expect("OttlaGroupFallsBehind")
        cli(node, *consume)
        recording.record(3)
        recording.expect_quiet("OttlaGroupFallsBehind")
        recording.verify()

    def test_long_delays_make_a_queue_late(self):
        node = self.node("share.coordinator.state.topic.num.partitions=1", "offsets.topic.num.partitions=1")
        cli(node, "topic", "create", "t", "--partitions", "1", "--config", "ottla.delivery.headers.enable=true")
        alter = (node, "config", "alter", "group", "g", "--set")
        cli(*alter, "share.auto.offset.reset=earliest", "--set", "ottla.share.max.unfinished.records=100")
        cli(node, "produce", "t", "--deliver-at", "1h", stdin=b"later\n" * 200)
        cli(node, "produce", "t", stdin=b"now\n")
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        consumed = pool.submit(cli, node, "consume", "t", "--share", "--group", "g", "--max-messages", "1")
        wait_until(lambda: total(node, "ottla_share_late_seconds") >= 5)
        recording = Recording(node)
        recording.record(4)
        recording.expect("OttlaQueueLate")
        cli(*alter, "ottla.share.max.unfinished.records=1000")
        self.assertEqual(consumed.result().stdout, b"now\n")
        recording.record(7)
        recording.expect_quiet("OttlaQueueLate")
        recording.verify()

    def test_logins_fail_and_access_is_denied(self):
        port = free_port()
        node = Node(AUTHORIZER, "super.users=User:ANONYMOUS", "sasl.enabled.mechanisms=SCRAM-SHA-256",
                    "connection.failed.authentication.delay.ms=0", "inter.broker.listener.name=PLAINTEXT")
        node.overrides.append(f"listeners=PLAINTEXT://{node.address},SASL_PLAINTEXT://127.0.0.1:{port}")
        self.enterContext(node)
        cli(node, "topic", "create", "t")
        config = pathlib.Path(node.directory, "alice.properties")
        config.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config="
                          'org.apache.kafka.common.security.scram.ScramLoginModule required username="alice" '
                          'password="secret";\n')

        def describe():
            return run(os.environ["OTTLA"], "topic", "describe", "t", "--bootstrap-server", f"127.0.0.1:{port}",
                       "--command-config", str(config), check=False).returncode

        def allow():
            cli(node, "acl", "allow", "alice", "describe,describe-configs", "topic:t")
            wait_until(lambda: describe() == 0)

        recording = self.watch(node)
        self.provoke(recording, "OttlaLoginsFail", describe,
                     lambda: cli(node, "user", "set", "alice", stdin=b"secret\n"))
        wait_until(lambda: any('authentication failed for user "alice"' in line for line in node.lines))
        self.provoke(recording, "OttlaAccessDenied", describe, allow)

    def test_a_certificate_expires(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

        def install(content):
            (directory / "new").write_bytes(content)
            (directory / "new").rename(directory / "store.pem")

        def renew(first_day, last_day):
            before = total(node, "ottla_certificate_expiry")
            install(dated_certificate("localhost", first_day, last_day))
            wait_until(lambda: total(node, "ottla_certificate_expiry") != before)
            recording.record(2)

        install(dated_certificate("localhost", -85, 5))
        node = self.node(f"ottla.https.listener=127.0.0.1:{free_port()}", "ssl.keystore.type=PEM",
                         f"ssl.keystore.location={directory}/store.pem")
        recording = self.watch(node)
        recording.expect("OttlaCertificateEnds")
        for quiet in ((0, 3), (-350, 15)):
            renew(*quiet)
            recording.expect_quiet("OttlaCertificateEnds", "OttlaCertificateInvalid", "OttlaCertificateNotReloaded")
        renew(-3, -1)
        recording.expect("OttlaCertificateInvalid")
        install(b"no key store")
        wait_until(lambda: total(node, "ottla_certificate_reload_failed") == 1)
        recording.record(2)
        recording.expect("OttlaCertificateNotReloaded")
        renew(0, 90)
        recording.expect_quiet("OttlaCertificateEnds", "OttlaCertificateInvalid", "OttlaCertificateNotReloaded")
        self.assertEqual([line for line in node.lines if "no effect" in line], [])

    def test_the_process_gets_no_cpu(self):
        node = self.node()

        def pause():
            stalls = total(node, "ottla_event_loop_stalls_total")
            while total(node, "ottla_event_loop_stalls_total") == stalls:
                node.process.send_signal(signal.SIGSTOP)
                time.sleep(0.6)
                node.process.send_signal(signal.SIGCONT)

        self.provoke(self.watch(node), "OttlaEventLoopStalls", pause, lambda: None)

    def test_clients_stop_in_the_middle_of_large_requests(self):
        node = self.node("ottla.memory.bytes=67108864")
        budget = '_bytes{budget="receiving_produce"}'
        limit = int(total(node, "ottla_memory_limit" + budget))
        recording = self.watch(node)
        with socket.create_connection(("127.0.0.1", node.port)) as client:
            client.sendall(struct.pack(">ihh", limit * 9 // 10, 0, 7) + bytes(limit * 85 // 100))
            wait_until(lambda: total(node, "ottla_memory_used" + budget) > limit * 0.8)
            recording.record(17)
            recording.expect("OttlaMemoryBudgetFull")
        wait_until(lambda: total(node, "ottla_memory_used" + budget) == 0)
        recording.record(2)
        recording.expect_quiet("OttlaMemoryBudgetFull")

    def test_an_address_has_too_many_connections(self):
        node = self.node("max.connections.per.ip=4")
        reached = 'ottla_limit_reached_total{limit="connections_per_ip"}'
        recording = self.watch(node)
        with contextlib.ExitStack() as clients:
            for _ in range(5):
                clients.enter_context(socket.create_connection(("127.0.0.1", node.port)))
            wait_until(lambda: total(node, reached) > 0)
            recording.record()
            recording.expect("OttlaConnectionLimitReached")
        wait_until(lambda: total(node, "ottla_connections{") == 0)
        cli(node, "config", "alter", "broker", "1", "--set", "max.connections.per.ip=100")
        for _ in range(5):
            self.enterContext(socket.create_connection(("127.0.0.1", node.port)))
        self.assertEqual(ask(node, "topic", "list"), [])
        recording.record(7)
        recording.expect_quiet("OttlaConnectionLimitReached")
