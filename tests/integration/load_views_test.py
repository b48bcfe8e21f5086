# SPDX-License-Identifier: Apache-2.0
"""Who loads a cluster, what is due in a queue, and what a user may see of it and do about it."""

import contextlib
import json
import pathlib
import re
import time
import unittest

from tests.integration.console_client import Console, Node, SecuredCluster
from tests.integration.console_test import fill, now
from tests.integration.messages import Connection
from tests.integration.wire import batch
from tests.support.harness import ask, cli, run, wait_until

SMALL = ("offsets.topic.num.partitions=1", "share.coordinator.state.topic.num.partitions=1")
SHARE = ("consume", "jobs", "--share", "--group", "workers", "--max-messages")


def create_queue(node, *settings, broker=1):
    fill(node, "jobs", [b"first"], broker)
    cli(node, "config", "alter", "topic", "jobs", "--set", "ottla.delivery.headers.enable=true")
    cli(node, "topic", "create", "dlq.jobs", "--config", "errors.deadletterqueue.group.enable=true")
    own = ("share.auto.offset.reset=earliest", "errors.deadletterqueue.topic.name=dlq.jobs", *settings)
    cli(node, "config", "alter", "group", "workers", *(f"--set={one}" for one in own))


def make_dead_letters(node, value=b"rejected"):
    """Of two rejected records, and of one that has expired."""
    cli(node, "produce", "jobs", "--header", f"ottla-expires-at={now() - 1000}", stdin=b"expired\n")
    cli(node, "produce", "jobs", stdin=value + b"\n")
    cli(node, *SHARE, "2", "--reject")
    cli(node, "consume", "dlq.jobs", "--from-beginning", "--max-messages", "3")


def lag_of(cluster, unit):
    pages = b"".join(Console(node.admin).request("GET", "/metrics")[2] for node in cluster.nodes).decode()
    return [float(one) for one in re.findall(rf'ottla_group_lag_{unit}{{group="workers",topic="jobs"}} (\S+)', pages)]


class Clients(unittest.TestCase):
    def test_the_busiest_comes_first_with_its_topics_errors_and_throttling(self):
        node = self.enterContext(Node())
        fill(node)
        cli(node, "quota", "set", "producer_byte_rate=1000", "--client-id", "hog\x1b")
        client = self.enterContext(contextlib.closing(Connection(node.port)))
        client.call("ApiVersions", 3, {"client_software_name": "shop", "client_software_version": "1.2"})
        client.client_id = "reader"
        client.fetch("t", 0, 0)
        self.assertEqual([row["client_id"] for row in ask(node, "client", "list") if row["consumed_bytes"]], ["reader"])
        client.client_id = "hog\x1b"
        records = batch([bytes(500_000)], timestamp=now())
        self.assertEqual([client.produce("t", b"", partition=9)[0], client.produce("t", records)[0]], [3, 0])
        [first] = ask(node, "client", "list", "--topic", "t", "--limit", "1")
        expected = {"principal": "User:ANONYMOUS", "client_id": "hog\x1b", "address": "127.0.0.1", "topics": ["t"]}
        expected |= {"software": "shop 1.2", "produced_bytes": len(records), "errors": 1}
        self.assertEqual(first, first | expected | {"last_error": "UNKNOWN_TOPIC_OR_PARTITION"})
        self.assertGreater(first["throttle_ms"], 0)
        table = cli(node, "client", "list", "--topic", "t")
        self.assertNotRegex(table.stdout, b"\x1b")
        self.assertEqual(cli(node, "client", "list", "--topic", "none", check=False).returncode, 1)
        client = self.enterContext(contextlib.closing(Connection(node.port)))
        client.call("ApiVersions", 3, {"client_software_name": "cron", "client_software_version": "1"})
        for number in range(3000):
            client.client_id = f"idle-{number}"
            client.call("Metadata", 1, {"topics": []})
        table = cli(node, "client", "list")
        self.assertIn(b"(3000 ids like idle-", table.stdout)

    def test_the_order_is_by_work_also_of_a_client_that_changes_its_id(self):
        node = self.enterContext(Node())
        fill(node)
        cli(node, "topic", "create", "wide", "--partitions", "300")

        def connect(client_id, software="shop"):
            client = Connection(node.port)
            client.client_id = client_id
            client.call("ApiVersions", 3, {"client_software_name": software, "client_software_version": "1"})
            return contextlib.closing(client)

        # Rates fade, so the client that is to rank highest comes last.
        records = batch([bytes(100_000)], timestamp=now())
        for number in range(10):
            with connect(f"producer-{number}") as client:
                self.assertEqual(client.produce("t", records)[0], 0)
        with connect("wide-metadata") as client:
            for _ in range(60):
                client.call("Metadata", 1, {"topics": [{"name": "wide"}]})
        with connect("looper") as client:
            for _ in range(600):
                client.call("Metadata", 1, {"topics": []})
        for number in range(400):
            with connect(f"job-{number}", "cron") as client:
                client.call("Metadata", 1, {"topics": []})
        rows = [row for row in ask(node, "client", "list") if row["software"] in ("shop 1", "cron 1")]
        self.assertEqual([row["client_id"] for row in rows[:3]], ["(changing ids)", "looper", "wide-metadata"])
        self.assertEqual((rows[0]["id_count"], rows[0]["sample_id"][:4], len(rows)), (400, "job-", 13))
        self.assertGreater(rows[2]["cpu_percent"], 10 * rows[3]["cpu_percent"])
        listed = Console(node.admin).call("Clients")
        self.assertEqual(listed["cluster"]["ottlaClients"][0]["clientId"], "(changing ids)")
        self.assertEqual(listed["cluster"]["ottlaClients"][0]["idCount"], 400)

    def test_a_loop_on_api_versions_counts_but_not_the_pings_of_followers(self):
        node = self.enterContext(Node())
        for software in ("probe", "ottla"):
            with contextlib.closing(Connection(node.port)) as client:
                client.client_id = f"{software}-loop"
                for _ in range(5):
                    client.call("ApiVersions", 3, {"client_software_name": software, "client_software_version": "1"})
        ids = [row["client_id"] for row in ask(node, "client", "list")]
        self.assertEqual([one for one in ids if one.endswith("-loop")], ["probe-loop"])

    def test_a_normal_group_join_is_no_failure(self):
        node = self.enterContext(Node(*SMALL))
        fill(node)
        run("kcat", "-b", node.address, "-X", "client.id=member", "-G", "g", "-o", "beginning", "-c", "1", "t")
        self.assertIn(b'error="MEMBER_ID_REQUIRED"', Console(node.admin).request("GET", "/metrics")[2])
        [row] = [row for row in ask(node, "client", "list") if row["client_id"] == "member"]
        self.assertEqual((row["errors"], row["last_error"]), (0, ""))


class TwoBrokers(unittest.TestCase):
    def setUp(self):
        settings = ("ottla.console.writable=true", "ottla.audit.file=audit.jsonl", *SMALL)
        single = ("share.coordinator.state.topic.replication.factor=1", "share.coordinator.state.topic.min.isr=1")
        self.cluster = self.enterContext(SecuredCluster(2, *settings, *single))
        self.first, self.second = self.cluster.nodes
        offsets = {"name": "__consumer_offsets", "num_partitions": -1, "replication_factor": -1}
        offsets["assignments"] = [{"partition_index": 0, "broker_ids": [1]}]
        with contextlib.closing(Connection(self.first.port)) as client:
            client.succeed("CreateTopics", 7, {"topics": [offsets]})
        create_queue(self.second, "ottla.share.max.unfinished.records=100", broker=2)
        cli(self.first, "user", "set", "alice", stdin=b"wonderland\n")
        self.console = Console(self.first.admin)
        wait_until(lambda: self.console.log_in("alice", "wonderland"))

    def allow(self, *words):
        for node in self.cluster.nodes:  # Each responds once it has applied the change.
            cli(node, "acl", "allow", "alice", *words)

    def test_only_due_records_are_lag_also_without_a_consumer(self):
        cli(self.second, *SHARE, "1")
        cli(self.second, "produce", "jobs", "--deliver-at", "1h", stdin=b"later\n" * 500)
        self.assertEqual(self.console.call("QueueBacklogs", {"groups": ["workers"]}), [])
        self.allow("describe", "group:workers", "topic:jobs")

        def backlog(name):
            return sum(one[name] for one in self.console.call("QueueBacklogs", {"groups": ["workers"]}))

        wait_until(lambda: (backlog("notDue"), backlog("due")) == (500, 0))
        wait_until(lambda: lag_of(self.cluster, "records") == lag_of(self.cluster, "seconds") == [0])
        began = time.monotonic()
        cli(self.second, "produce", "jobs", stdin=b"now\n" * 70)
        wait_until(lambda: lag_of(self.cluster, "records") == [70] and backlog("lateMs") > 300)
        self.assertLess(backlog("lateMs"), 1000 * (time.monotonic() - began) + 10)

    def test_lists_and_changes_obey_acls_on_every_broker_and_are_audited(self):
        call = self.console.call
        make_dead_letters(self.second)

        def clients(field):
            return [one[field] for one in call("Clients")["cluster"]["ottlaClients"]]

        self.assertEqual(set(clients("principal")), {"User:alice"})
        for name, params in (
            ("Clients", {"topic": "jobs"}),
            *(("History", {"spanMs": 60_000} | of) for of in ({}, {"topic": "jobs"}, {"group": "workers"})),
            ("DeadLetters", {"group": "workers"}),
            ("Trash", {}),
        ):
            self.assertEqual(call(name, params), 403, name)
        user = {"name": "bob", "password": "hush-hush", "credentials": [{"mechanism": 1, "iterations": 4096}]}
        self.assertEqual(call("SetUser", user)[0]["errorCode"], 31)
        self.assertEqual(call("UserRequest", {}, 2), 404)
        self.allow("describe", "cluster")
        self.assertIn("User:ANONYMOUS", clients("principal"))
        self.assertFalse(any(clients("topics")))
        self.assertNotIn("jobs", json.dumps(call("History", {"spanMs": 600_000})))

        self.allow("read,describe_configs", "group:workers*", "topic:dlq.jobs")
        wanted = {"group": "workers", "cause": "expired"}
        self.assertEqual(call("DeadLetters", wanted), 403)
        self.allow("read", "topic:jobs")
        preview = call("DeadLetters", wanted)
        self.assertEqual(preview["counts"], [{"topic": "jobs", "cause": "expired", "records": 1, "missing": 0}])
        wanted |= {"topic": preview["topic"], "ends": preview["ends"], "run": "1"}
        self.assertEqual(call("Redrive", wanted)["errorCode"], 29)
        self.allow("write", "topic:jobs")
        self.assertEqual([call("Redrive", wanted)["counts"] for _ in range(2)], [preview["counts"], []])
        self.assertEqual(ask(self.first, "group", "redrive", "workers", "--execute")[0]["records"], 2)
        self.assertEqual(ask(self.first, "group", "redrive", "workers", "--cause", "rejected"), [])
        cli(self.first, "group", "redrive", "mistyped", "--from", "dlq.jobs", "--execute")
        self.assertNotIn(b"mistyped", cli(self.first, "group", "list").stdout)
        self.assertEqual(cli(self.second, *SHARE, "3").stdout, b"expired\nfirst\nrejected\n")

        self.first.stop()
        text = pathlib.Path(self.first.directory, "audit.jsonl").read_text()
        entries = [entry for entry in map(json.loads, text.splitlines()) if entry["event"] == "console"]
        outcomes = [("SetUser", True), ("Redrive", True), ("Redrive", False), ("Redrive", False)]
        self.assertEqual([(entry["api"], "reason" in entry) for entry in entries], outcomes)
        self.assertNotIn("hush-hush", text + "".join(self.first.lines))


if __name__ == "__main__":
    unittest.main()
