# SPDX-License-Identifier: Apache-2.0
"""Groups at the command line: read as a member, see the lag, set offsets, delete.

It covers app/group_command, app/group_view, app/consume_command and client/group_member.
"""
import json
import os
import signal
import subprocess
import time
import unittest
import urllib.request

from tests.integration.messages import Connection
from tests.support.harness import OTTLA, Broker, cli, free_port

SETTINGS = ("group.initial.rebalance.delay.ms=0", "offsets.topic.num.partitions=3")


def rows(broker, *words):
    return json.loads(cli(broker, "group", *words, "--output", "json").stdout)


def produce(broker, *values, partition=0):
    cli(broker, "produce", "t", "--partition", str(partition), stdin="".join(f"{v}\n" for v in values).encode())


def consume(broker, count, *words):
    """The next records of group g, each once."""
    done = cli(broker, "consume", "t", "--group", "g", "--from-beginning", "--max-messages", str(count), *words)
    return sorted(done.stdout.decode().split())


class GroupCommands(unittest.TestCase):
    def test_a_group_reads_each_record_once_and_its_lag_is_told_in_records_and_seconds(self):
        with Broker(*SETTINGS) as broker:
            cli(broker, "topic", "create", "t", "--partitions", "2")
            produce(broker, "a", "b", "c")
            produce(broker, "x", partition=1)
            self.assertEqual(consume(broker, 4), ["a", "b", "c", "x"])
            produce(broker, "d", "e")
            self.assertEqual([(g["group"], g["state"]) for g in rows(broker, "list")], [("g", "Empty")])
            found = {row["partition"]: row for row in rows(broker, "describe", "g")}
            self.assertEqual({p: (row["offset"], row["log_end"], row["lag"]) for p, row in found.items()},
                             {0: (3, 5, 2), 1: (1, 1, 0)})
            self.assertIn(found[0]["lag_seconds"], range(60))
            self.assertEqual(found[1]["lag_seconds"], 0)
            # No more than was asked for is taken from the group.
            self.assertEqual(consume(broker, 1), ["d"])
            broker.restart("kill")
            self.assertEqual(consume(broker, 1), ["e"])

    def test_why_groups_of_both_protocols_rebalanced_is_in_the_command_the_metrics_and_the_log(self):
        port = free_port()
        with Broker(*SETTINGS, f"admin.listener=127.0.0.1:{port}") as broker:
            cli(broker, "topic", "create", "t")
            produce(broker, "a")
            consume(broker, 1)
            connection, member = Connection(broker.port), {"group_id": "new", "member_id": "ü" * 16_000}
            join = member | {"rebalance_timeout_ms": 60_000, "subscribed_topic_names": ["t"], "topic_partitions": []}
            for _ in range(5):
                connection.succeed("ConsumerGroupHeartbeat", 1, join)
                connection.succeed("ConsumerGroupHeartbeat", 1, member | {"member_epoch": -1})
            classic, consumer = rows(broker, "rebalances", "g"), rows(broker, "rebalances", "new")
            self.assertEqual([row["cause"] for row in classic], ["member_joined", "member_left"])
            self.assertRegex(classic[0]["time"], r"^20\d\d-\d\d-\d\dT\d\d:\d\d:\d\dZ$")
            self.assertEqual([row["cause"] for row in consumer], ["member_joined", "member_left"] * 4)
            self.assertRegex(consumer[0]["detail"], "^member ü{200,250}[^ü]")
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=60) as page:
                metrics = page.read().decode()
            self.assertIn('ottla_group_rebalances_total{group="g",cause="member_left"} 1\n', metrics)
            self.assertIn('ottla_group_rebalances_total{group="new",cause="member_joined"} 5\n', metrics)
            broker.stop()
            broker.wait_for_log(f"group g: rebalancing after generation 0 because {classic[0]['detail']}")

    def test_a_member_that_is_asked_to_end_leaves_its_group(self):
        with Broker(*SETTINGS) as broker:
            cli(broker, "topic", "create", "t")
            produce(broker, "a")
            words = [OTTLA, "consume", "t", "--group", "g", "--from-beginning", "--bootstrap-server", broker.address]
            member = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
            self.assertEqual(member.stdout.readline(), b"a\n")
            refused = cli(broker, "group", "reset-offsets", "g", "--all-topics", "--to-earliest", "--execute", check=False)
            self.assertIn(b"group g is Stable and has 1 members: stop the consumers", refused.stderr)
            self.assertEqual(refused.returncode, 1)
            self.assertIn(b"NON_EMPTY_GROUP", cli(broker, "group", "delete", "g", check=False).stderr)
            member.send_signal(signal.SIGINT)
            self.assertEqual((member.wait(60), member.stderr.read()), (0, b""))
            member.stdout.close()
            member.stderr.close()
            self.assertEqual(rows(broker, "list")[0]["state"], "Empty")

    def test_a_member_whose_output_fails_leaves_its_group_and_commits_nothing_unwritten(self):
        reader, writer = os.pipe()
        os.close(reader)
        with Broker(*SETTINGS) as broker, open(writer, "wb") as unread, open("/dev/full", "wb") as full:
            produce(broker, "a", "b")
            self.assertEqual(consume(broker, 1), ["a"])
            words = [OTTLA, "consume", "t", "--group", "g", "--bootstrap-server", broker.address]
            for output, code, said in [(unread, 0, b"^$"), (full, 1, b"No space left")]:
                done = subprocess.run(words, stdout=output, stderr=subprocess.PIPE, timeout=60)
                self.assertEqual(done.returncode, code)
                self.assertRegex(done.stderr, said)
                self.assertEqual(rows(broker, "list")[0]["state"], "Empty")
            self.assertEqual(consume(broker, 1), ["b"])

    def test_offsets_are_shown_first_and_set_with_execute(self):
        with Broker(*SETTINGS) as broker:
            cli(broker, "topic", "create", "t", "--partitions", "2")
            produce(broker, *range(10))
            self.assertEqual(len(consume(broker, 10)), 10)
            shown = cli(broker, "group", "reset-offsets", "g", "--topic", "t:0", "--shift-by", "-4")
            self.assertIn(b"nothing was changed: add --execute", shown.stderr)
            self.assertEqual(rows(broker, "describe", "g")[0]["offset"], 10)
            done = rows(broker, "reset-offsets", "g", "--topic", "t:0", "--shift-by", "-4", "--execute")
            self.assertEqual(done, [{"topic": "t", "partition": 0, "offset": 10, "new_offset": 6}])
            self.assertEqual(consume(broker, 4), ["6", "7", "8", "9"])
            late = cli(broker, "group", "reset-offsets", "g", "--topic", "t", "--to-offset", "99")
            self.assertIn(b"t-0: offset 99 is beyond the log end offset; using 10", late.stderr)
            future = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3600))
            self.assertEqual(rows(broker, "reset-offsets", "g", "--topic", "t:0", "--to-datetime", future)[0]["new_offset"],
                             10)
            self.assertEqual(rows(broker, "reset-offsets", "g", "--topic", "t:0", "--by-duration", "PT1H")[0]["new_offset"],
                             0)
            cli(broker, "group", "delete", "g")
            self.assertEqual(rows(broker, "list"), [])
            gone = cli(broker, "group", "describe", "g", check=False)
            self.assertEqual(gone.returncode, 1)
            self.assertIn(b"group g: GROUP_ID_NOT_FOUND", gone.stderr)

    def test_what_is_missing_or_too_much_is_named(self):
        with Broker(*SETTINGS) as broker:
            for words, said in [(("describe",), b"group describe requires a group id"),
                                (("reset-offsets", "g", "--to-earliest"), b"--all-topics, or one or more --topic"),
                                (("reset-offsets", "g", "--all-topics"), b"--to-earliest, --to-latest"),
                                (("reset-offsets", "g", "--all-topics", "--to-latest", "--to-earliest"), b"exactly one"),
                                (("frobnicate",), b"usage: ottla group")]:
                done = cli(broker, "group", *words, check=False)
                self.assertEqual(done.returncode, 2, words)
                self.assertIn(said, done.stderr)


class ConfigCommand(unittest.TestCase):
    def test_it_tells_what_is_set_and_by_whom(self):
        with Broker() as broker:
            cli(broker, "topic", "create", "t", "--config", "retention.ms=1000")

            def described(*words):
                found = json.loads(cli(broker, "config", "describe", *words, "--output", "json").stdout)
                return {row["setting"]: (row["value"], row["set_by"]) for row in found}

            self.assertEqual(described("topic", "t"),
                             {"retention.ms": ("1000", "topic"), "min.insync.replicas": ("1", "brokers")})
            self.assertEqual(described("topic", "t", "--all")["cleanup.policy"], ("delete", "default"))
            self.assertEqual(described("broker", "1")["log.dirs"], (broker.data, "file"))
            self.assertEqual(described("brokers"),
                             {"min.insync.replicas": ("1", "brokers"), "ottla.balancer.mode": ("repair", "brokers")})
            for words, code in [(("topic", "nope"), 1), (("topic",), 2), (("broker", "x"), 2), (("planet", "x"), 2)]:
                self.assertEqual(cli(broker, "config", "describe", *words, check=False).returncode, code, words)


if __name__ == "__main__":
    unittest.main()
