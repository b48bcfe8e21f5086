# SPDX-License-Identifier: Apache-2.0
"""Kafka's tools for records, partitions and the cluster. kafka_names_test.py has those for topics and groups.

It covers app/kafka_console, app/kafka_producer_perf, app/kafka_consumer_perf and app/client_properties.
It covers app/kafka_partition_tools, app/kafka_reassign_partitions, app/kafka_features and app/tool_usage.
It covers app/kafka_metadata_quorum and app/kafka_coordinator_tools.
"""

import json
import pathlib
import subprocess
import unittest

from tests.integration.dynamic_quorum_test import FoundedAlone, having, voters
from tests.integration.messages import Connection
from tests.integration.terminal import at_terminal
from tests.integration.tool_session import TRANSCRIPT, ottla_tool, run_ours, transcript
from tests.integration.wire import record, seal
from tests.support.harness import OTTLA, Broker, ask, cli, run, wait_until

ROOT = pathlib.Path(__file__).resolve().parents[2]


class Output(unittest.TestCase):
    maxDiff = None

    def test_it_is_that_of_the_java_tools(self):
        self.assertEqual(TRANSCRIPT.read_text(encoding="utf-8"), transcript(run_ours))

    def test_every_tool_has_help_and_is_documented(self):
        page = (ROOT / "docs/COMMANDS.md").read_text(encoding="utf-8")
        for name in run(OTTLA, "help", "tools").stdout.decode().split():
            self.assertIn(f"`{name}`", page)
            self.assertTrue(
                ottla_tool(name.removeprefix("kafka-"), "--help").stdout.startswith(f"usage: {name} ".encode())
            )


class Effects(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        settings = ["transaction.partition.verification.enable=false", "transaction.state.log.num.partitions=1"]
        cls.broker = cls.enterClassContext(Broker("num.partitions=3", *settings))
        cls.file = pathlib.Path(cls.broker.directory, "input")

    def tool(self, command, code=0, stdin=b""):
        name, *words = command.replace("FILE", str(self.file)).split()
        done = ottla_tool(name, "--bootstrap-server", self.broker.address, *words, stdin=stdin)
        self.assertEqual(done.returncode, code, f"{command}: {done.stderr}")
        return (done.stdout + done.stderr).decode()

    def read(self, topic, *words):
        return cli(
            self.broker, "consume", topic, "--to-end", "--isolation-level", "read_committed", *words
        ).stdout.split()

    def test_the_producers_store_every_record_once_in_each_mode(self):
        expected = sorted(b"%d" % n for n in range(3000))
        for topic, mode in {
            "all": "compression.type=lz4",
            "one": "acks=1 --key-distribution random --record-key-range 7 --warmup-records 10",
            "none": "acks=0 buffer.memory=5000",
            "txn": "--transaction-duration-ms 1",
        }.items():
            test = f"producer-perf-test --topic {topic} --num-records 3000 --payload-monotonic --throughput -1"
            self.assertIn("3000 records sent", self.tool(f"{test} --command-property batch.size=1000 {mode}"))
            wait_until(lambda topic=topic: sorted(self.read(topic)) == expected)
        self.tool("console-producer --topic fast --request-required-acks 0", stdin=b"\n".join(expected))
        wait_until(lambda: sorted(self.read("fast")) == expected)
        self.file.write_text("a;b")
        self.tool(
            "producer-perf-test --topic f --num-records 99 --throughput -1 --payload-file FILE --payload-delimiter ;"
        )
        self.assertEqual(set(self.read("f")), {b"a", b"b"})

    def test_failures_are_named_and_have_an_exit_code(self):
        said = self.tool("console-producer --topic t --property parse.key=true", 1, stdin=b"k\tv\nno key\nk\tw\n")
        self.assertIn("line 2: No key separator found", said)
        self.assertEqual(self.read("t"), [b"v", b"w"])
        self.file.write_text(json.dumps({"partitions": [{"topic": "t", "partition": 0, "offset": 9, "replicas": [7]}]}))
        integers = (
            "console-consumer --topic t --from-beginning --max-messages 2 --value-deserializer IntegerDeserializer"
        )
        for command, code, why in [
            ("delete-records --offset-json-file FILE", 1, "OffsetOutOfRangeException: line 1: t-0: offset 9"),
            ("reassign-partitions --execute --reassignment-json-file FILE", 1, "Unknown broker id 7"),
            ("leader-election --election-type unclean --topic t --partition 7", 1, "1 replica(s) could not be elected"),
            ("delete-records --offset-json-file /dev/null", 1, "/dev/null: line 1: not valid JSON"),
            ("get-offsets --topic nothing", 1, "Could not match"),
            ("log-dirs --describe --broker-list 7", 1, "broker 7"),
            ("producer-perf-test --topic t --num-records 9 --record-size 2000000 --throughput -1", 1, "t-"),
            ("console-consumer --topic t --formatter com.example.Avro", 2, "com.example.Avro is not supported"),
            ("console-consumer --topic t --offset 1", 2, "requires --partition"),
            (integers, 1, "requires 4 bytes"),
            (f"{integers} --skip-message-on-error", 0, "skipped"),
            ("console-consumer --topic new --timeout-ms 1", 0, "Processed a total of 0 messages"),
        ]:
            self.assertIn(why, self.tool(command, code))

    def test_the_console_consumer_sends_no_control_characters_to_a_terminal(self):
        cli(self.broker, "produce", "red", "--header", "\x1b=\x1b", stdin=b"\x1b[31m\n")
        words = ["--topic", "red", "--from-beginning", "--max-messages", "1", "--property", "print.headers=true"]
        _, shown = at_terminal("--bootstrap-server", self.broker.address, *words, name="kafka-console-consumer")
        self.assertIn(b"\\x1b:\\x1b\t\\x1b[31m", shown)

    def test_the_console_consumer_waits_for_its_topic(self):
        words = [
            "kafka-console-consumer",
            "--bootstrap-server",
            self.broker.address,
            "--topic",
            "late",
            "--from-beginning",
        ]
        words += [
            "--max-messages",
            "1",
            "--timeout-ms",
            "120000",
            "--command-property",
            "allow.auto.create.topics=false",
        ]
        with subprocess.Popen(words, executable=OTTLA, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as consumer:
            self.assertIn(b"waiting for it", consumer.stderr.readline())
            cli(self.broker, "produce", "late", stdin=b"x\n")
            self.assertEqual(consumer.communicate(timeout=120)[0], b"x\n")

    def test_a_hanging_transaction_is_found_and_aborted(self):
        connection = Connection(self.broker.port)
        self.addCleanup(connection.close)
        connection.create_topic("hangs", 1)
        data = [
            {
                "name": "hangs",
                "partition_data": [{"index": 0, "records": seal(1, record(0, b"x"), 0, (77, 0, 0), 0x10)}],
            }
        ]
        connection.succeed(
            "Produce", 11, {"transactional_id": "x", "acks": -1, "timeout_ms": 30_000, "topic_data": data}
        )
        cli(self.broker, "produce", "hangs", stdin=b"behind\n")
        self.assertEqual(self.read("hangs"), [])
        self.assertEqual(
            self.tool("transactions find-hanging --topic hangs").splitlines()[1].split()[:3], ["hangs", "0", "77"]
        )
        for typo in ("--topic hangs --partition 66", "--broker-id 9"):
            self.assertIn("nothing was checked", self.tool(f"transactions find-hanging {typo}"))
        self.tool("transactions abort --topic hangs --partition 0 --start-offset 1", 1)
        self.tool("transactions abort --topic hangs --partition 0 --start-offset 0")
        self.assertEqual(self.read("hangs"), [b"behind"])


class Storage(unittest.TestCase):
    def test_a_cluster_starts_with_the_levels_that_it_was_formatted_with(self):
        broker = Broker()
        config = pathlib.Path(broker.directory, "server.properties")
        config.write_text(f"listeners=PLAINTEXT://{broker.address}\nlog.dirs={broker.data}\n")
        words = ["format", "-t", "4L6g3nShT-eMCtK--X86sw", "-c", config, "--release-version", "4.0", "--feature"]
        self.assertEqual(ottla_tool("storage", *words, "share.version=3").returncode, 1)
        self.assertEqual(ottla_tool("storage", *words, "transaction.version=1").returncode, 0)
        with broker:
            levels = {row["feature"]: row["level"] for row in ask(broker, "feature", "list") if row["level"]}
            self.assertEqual(
                levels, {"group.version": 1, "kraft.version": 1, "metadata.version": 25, "transaction.version": 1}
            )
            cli(broker, "produce", "t", stdin=b"x\n")


class Quorum(unittest.TestCase):
    def test_a_controller_is_added_and_removed(self):
        with FoundedAlone() as cluster:
            first, second, _ = cluster.nodes
            wait_until(lambda: 2 in having(first, "observer"))
            config = pathlib.Path(second.directory, "server.properties")
            config.write_text("\n".join([*second.overrides, f"log.dirs={second.data}"]))
            server = ["--bootstrap-server", first.address]
            added = ottla_tool("metadata-quorum", *server, "--command-config", config, "add-controller")
            self.assertEqual(added.returncode, 0, added.stderr)
            wait_until(lambda: voters(first) == [1, 2])
            directory = {row["node"]: row["directory"] for row in ask(first, "quorum", "describe")}[2]
            removed = ottla_tool("metadata-quorum", *server, "remove-controller", "-i", "2", "-d", directory)
            self.assertEqual(removed.returncode, 0, removed.stderr)
            wait_until(lambda: voters(first) == [1])


if __name__ == "__main__":
    unittest.main()
