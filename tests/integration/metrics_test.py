# SPDX-License-Identifier: Apache-2.0
"""The metrics and the server log of a real broker, held against what its clients did.

It covers features/observability/topic_metrics, features/observability/server_metrics, server/request_counters,
server/topic_stats and io/process_usage.
"""
import contextlib
import gzip
import json
import os
import re
import time
import unittest
import urllib.request

from tests.integration.messages import Connection
from tests.integration.wire import Wire, batch, record, seal
from tests.support.harness import Broker, LocalCluster, cli, free_port, run, wait_until


class Observed(Broker):
    def __init__(self, *overrides):
        self.admin = free_port()
        super().__init__(f"admin.listener=127.0.0.1:{self.admin}", "ottla.shards=3", *overrides)

    def metrics(self, query=""):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.admin}/metrics{query}", timeout=60) as page:
            rows = [line.rsplit(" ", 1) for line in page.read().decode().splitlines() if line[0] != "#"]
        assert len(rows) == len(dict(rows)), "a series appears twice"
        return {series: float(value) for series, value in rows}

    def connect(self):
        return contextlib.closing(Connection(self.port))


def records(*values):
    return batch(list(values), timestamp=int(time.time() * 1000))


class Metrics(unittest.TestCase):
    def test_topics_and_partitions_count_exactly_what_clients_sent_and_received(self):
        three = records(b"a", b"b", b"c")
        with Observed("ottla.metrics.partition.topics=t*", "ottla.metrics.max.partitions=5") as broker:
            with broker.connect() as first, broker.connect() as second:
                for topic in ("t", "too-many", "other"):
                    first.create_topic(topic, 4, {"max.message.bytes": "200"})
                for partition in range(4):
                    self.assertEqual((first, second)[partition % 2].produce("t", three, partition=partition)[0], 0)
                self.assertEqual(first.produce("t", records(bytes(300)))[0], 10)
                self.assertEqual(first.produce("t", three, partition=9)[0], 3)
                self.assertEqual(second.fetch("t", 1, 0)[2][-5:], three[-5:])
                self.assertEqual(second.fetch("t", 1, 99)[0], 1)
                self.assertEqual(first.delete_records("t", 2, 2), (0, 2))
                # It waits for more bytes than there are, and reads the batch more than once.
                wanted = [{"topic": "t", "partitions": [{"partition": 3, "partition_max_bytes": 9999}]}]
                first.succeed("Fetch", 12, {"max_wait_ms": 50, "min_bytes": 9999, "topics": wanted})
                first.call("DeleteTopics", 3, {"topic_names": ["missing"], "timeout_ms": 9999})
                found = broker.metrics()
                self.assertEqual([name for name in broker.metrics("?topics=false") if "topic=" in name], [])
                for topic in ("t", "too-many", "other"):
                    first.delete_topic(topic)
            size = len(three)
            expected = {"bytes_in_total": (4 * size, size), "records_in_total": (12, 3), "size_bytes": (4 * size, size),
                        "bytes_out_total": (2 * size, size), "records_out_total": (6, 3), "log_end_offset": (12, 3),
                        "rejected_produces_total": (1, None), "rejected_fetches_total": (1, 1),
                        "log_start_offset": (2, 0)}
            self.assertEqual({name: (found.get(f'ottla_topic_{name}{{topic="t"}}'),
                                     found.get(f'ottla_partition_{name}{{topic="t",partition="1"}}'))
                              for name in expected}, expected)
            self.assertEqual(found['ottla_topic_bytes_in_total{topic="other"}'], 0)
            self.assertEqual(found["ottla_metrics_omitted_partitions"], 4)
            self.assertEqual({name.split('"')[1] for name in found if name.startswith("ottla_partition_")}, {"t"})
            self.assertEqual({name.removeprefix("ottla_request_errors_total"): count for name, count in found.items()
                              if name.startswith("ottla_request_errors_total")},
                             {'{api="Produce",error="MESSAGE_TOO_LARGE"}': 1,
                              '{api="Produce",error="UNKNOWN_TOPIC_OR_PARTITION"}': 1,
                              '{api="Fetch",error="OFFSET_OUT_OF_RANGE"}': 1,
                              '{api="DeleteTopics",error="UNKNOWN_TOPIC_OR_PARTITION"}': 1})
            self.assertEqual([name for name in broker.metrics() if 'topic="t"' in name], [])
            totals = {"bytes_in": 4 * size, "records_in": 12, "bytes_out": 2 * size, "produces": 4, "fetches": 2,
                      "failed_produces": 0, "failed_fetches": 0}
            self.assertEqual({name: found.get(f'ottla_topic_{name}_total{{topic="t"}}', 0) for name in totals}, totals)
            self.assertEqual({name: broker.metrics()[f"ottla_{name}_total"] for name in totals}, totals)

    def test_throttling_and_the_process(self):
        with Observed() as broker, broker.connect() as client:
            client.create_topic("t", 1)
            cli(broker, "quota", "set", "producer_byte_rate=10", "--client-id", "wire")
            while 'ottla_throttled_requests_total{api="Produce"}' not in (found := broker.metrics()):
                self.assertEqual(client.produce("t", records(bytes(1000)))[0], 0)
            self.assertEqual(found['ottla_throttled_requests_total{api="Produce"}'], 1)
            self.assertGreater(found['ottla_throttle_seconds_total{api="Produce"}'], 10)
            descriptors = len(os.listdir(f"/proc/{broker.process.pid}/fd"))
            self.assertAlmostEqual(found["process_open_fds"], descriptors, delta=20)
            self.assertAlmostEqual(found["process_start_time_seconds"], time.time(), delta=300)
            for name in ("process_cpu_seconds_total", "process_resident_memory_bytes", "process_max_fds",
                         'ottla_event_loop_busy_seconds_total{shard="2"}',
                         'ottla_memory_limit_bytes{budget="produce_requests"}'):
                self.assertGreater(found[name], 0, name)


class ServerLog(unittest.TestCase):
    def test_json_lines_have_every_topic_creation_with_its_cause(self):
        names = [f"t{number}" for number in range(50)]
        with Observed("ottla.log.format=json", "ottla.first.users=alice:hidden-password") as broker:
            with broker.connect() as client:
                client.client_id = 'a"\n\x1b'
                for name in names:
                    client.create_topic(name, 2)
                client.call("CreateTopics", 7, {"validate_only": True, "topics": [
                    {"name": "dry-run", "num_partitions": 1, "replication_factor": 1}]})
                while not client.partitions("by-metadata"):
                    time.sleep(0.01)
                client.succeed("FindCoordinator", 3, {"key": "g"})
            broker.stop()
        lines = [json.loads(line) for line in broker.lines]
        self.assertEqual({tuple(line) for line in lines}, {("time", "level", "message")})
        messages = [line["message"] for line in lines]
        self.assertRegex(messages[0], r"^starting ottla \d")
        self.assertEqual(messages[-1], "shutdown complete")
        self.assertIn('creating SCRAM user "alice" of ottla.first.users', messages)
        self.assertNotIn("hidden-password", "".join(messages))
        created = {message.split('"')[1]: message for message in messages if message.startswith("created topic ")}
        self.assertEqual(set(created), {*names, "by-metadata", "__consumer_offsets"})
        self.assertRegex(created["t49"], r"with 2 partition\(s\) and replication factor 1, requested by 127.0.0.1:")
        self.assertIn("automatically, for a Metadata request from 127.0.0.1:", created["by-metadata"])
        self.assertIn("automatically, for a FindCoordinator request", created["__consumer_offsets"])

    def test_a_failed_start_is_a_json_line(self):
        with Observed("ottla.log.format=json") as broker:
            failed = run(*broker.command(), check=False)
        self.assertEqual(failed.returncode, 1)
        self.assertEqual([json.loads(line)["level"] for line in failed.stderr.splitlines()][-1], "error")

    def test_the_level_leaves_the_version_readiness_and_the_clean_stop(self):
        with Observed("ottla.log.level=error") as broker:
            cli(broker, "topic", "create", "t")
            broker.stop()
        self.assertEqual([line.split()[2] for line in broker.lines], ["starting", "node", "shutdown"])


def write_aged(node, seconds):
    with contextlib.closing(Wire(node.port)) as wire:
        return wire.produce(f"t{node.number}", batch([b"x"], timestamp=int((time.time() - seconds) * 1000)))[0]


def ages(node, unit):
    """By topic."""
    with urllib.request.urlopen(f"http://127.0.0.1:{node.admin}/metrics", timeout=60) as page:
        found = re.findall(rf'(?m)^ottla_group_lag_{unit}{{.*topic="(.*)"}} (.*)', page.read().decode())
    return {topic: float(age) for topic, age in found}


class GroupLag(unittest.TestCase):
    def test_its_age_is_right_as_soon_as_a_coordinator_reports_it(self):
        with LocalCluster() as cluster:
            for leader, node in enumerate(cluster.nodes, 1):
                with contextlib.closing(Connection(node.port)) as connection:
                    connection.succeed("CreateTopics", 7, {"topics": [{
                        "name": f"t{leader}", "num_partitions": -1, "replication_factor": -1,
                        "assignments": [{"partition_index": 0, "broker_ids": [leader]}]}]})
                wait_until(lambda node=node: write_aged(node, 9000) == 0)
                self.assertEqual([write_aged(node, 800), write_aged(node, 0)], [0, 0])
                cli(cluster, "consume", f"t{leader}", "--group", "g", "--from-beginning", "--max-messages", "1")

            def count_ages():
                found = [age for node in cluster.nodes for age in ages(node, "seconds").values()]
                self.assertTrue(all(800 <= age < 2000 for age in found), found)
                return len(found)

            wait_until(lambda: count_ages() == 3)

    def test_many_topics_get_their_ages_and_a_future_timestamp_gives_a_lower_bound(self):
        names = [f"t{number}" for number in range(250)]
        with Observed("offsets.topic.num.partitions=1") as broker:
            with broker.connect() as client:
                topics = [{"name": name, "num_partitions": 1, "replication_factor": 1} for name in [*names, "ahead"]]
                client.succeed("CreateTopics", 7, {"topics": topics, "timeout_ms": 60_000})
                for name, age in [*((name, 800) for name in names), ("ahead", -3000)]:
                    records = batch([b"x"], timestamp=int((time.time() - age) * 1000))
                    wait_until(lambda name=name, records=records: client.produce(name, records)[0] == 0)
                client.succeed("FindCoordinator", 3, {"key": "g"})
                offsets = [{"partition_index": 0, "committed_offset": 0}]
                client.succeed("OffsetCommit", 8, {"group_id": "g", "generation_id_or_member_epoch": -1, "topics": [
                    {"name": name, "partitions": offsets} for name in [*names, "ahead"]]})

            def count_ages():
                found = ages(broker, "seconds")
                self.assertLessEqual({name for name, age in found.items() if age < 800}, {"ahead"})
                return len(found)

            wait_until(lambda: count_ages() == len(names) + 1)
            self.assertLess(ages(broker, "min_seconds")["ahead"], 800)

    def test_the_age_is_that_of_the_unread_record_and_not_of_its_batch(self):
        ages, now = (7200, 3600, 60), time.time()
        lines = "".join(json.dumps({"value": "x", "timestamp": int((now - age) * 1000)}) + "\n" for age in ages)
        with Observed("offsets.topic.num.partitions=1") as broker:
            cli(broker, "topic", "create", "t", "--config", "compression.type=zstd")
            cli(broker, "produce", "t", "--input", "json", stdin=lines.encode())
            for offset, age in enumerate(ages):
                cli(broker, "group", "reset-offsets", f"g{age}", "--topic=t", f"--to-offset={offset}", "--execute")
            for age in ages:
                series = f'ottla_group_lag_seconds{{group="g{age}",topic="t"}}'
                wait_until(lambda series=series: series in broker.metrics())
                self.assertAlmostEqual(broker.metrics()[series], age + time.time() - now, delta=30)

    def test_a_scrape_does_not_decompress_a_batch_past_its_limit(self):
        two_hours_ago = int((time.time() - 7200) * 1000)
        with Observed("offsets.topic.num.partitions=1") as broker:
            with broker.connect() as client:
                client.succeed("FindCoordinator", 3, {"key": "g"})
                for topic, megabytes in (("small", 7), ("large", 20)):
                    client.create_topic(topic, 1)
                    plain = record(0, bytes(megabytes * 1_000_000)) + record(1, b"x", timestamp_delta=7_000_000)
                    self.assertEqual(client.produce(topic, seal(2, gzip.compress(plain), two_hours_ago, codec=1))[0], 0)
                    topics = [{"name": topic, "partitions": [{"partition_index": 0, "committed_offset": 0}]}]
                    client.succeed("OffsetCommit", 8,
                                   {"group_id": "g", "generation_id_or_member_epoch": -1, "topics": topics})
            wait_until(lambda: len(ages(broker, "seconds")) == 2)
            found = ages(broker, "seconds")
            self.assertGreaterEqual(found["small"], 7199)
            self.assertLess(found["large"], 3600)

    def test_each_group_has_its_own_age_after_a_restart(self):
        with Observed("offsets.topic.num.partitions=1") as broker:
            with broker.connect() as client:
                client.create_topic("t", 1)
                for age, count in ((90_000, 1), (80_000, 998), (800, 1)):
                    client.produce("t", batch([b"x"] * count, timestamp=int((time.time() - age) * 1000)))
                client.succeed("FindCoordinator", 3, {"key": "g"})
                for group, offset in (("abandoned", 0), ("stuck", 999)):
                    topics = [{"name": "t", "partitions": [{"partition_index": 0, "committed_offset": offset}]}]
                    client.succeed("OffsetCommit", 8,
                                   {"group_id": group, "generation_id_or_member_epoch": -1, "topics": topics})
            broker.stop()
            broker.start()
            age_of = 'ottla_group_lag_seconds{{group="{}",topic="t"}}'.format
            wait_until(lambda: broker.metrics().get(age_of("abandoned"), 0) >= 90_000)
            wait_until(lambda: 800 <= broker.metrics().get(age_of("stuck"), 0) < 2000)


if __name__ == "__main__":
    unittest.main()
