# SPDX-License-Identifier: Apache-2.0
"""ottla produce and ottla consume, with kcat as the independent client.

It covers app/consume_loop, app/produce_loop and app/line_reader.
"""

import base64
import json
import pathlib
import unittest

from tests.integration.messages import Connection
from tests.integration.terminal import at_terminal
from tests.integration.wire import record, seal
from tests.support.harness import Broker, cli, run

TRANSACTIONAL = 0x10


def json_lines(records):
    return "".join(json.dumps(one) + "\n" for one in records).encode()


class Records(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        small = ["offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"]
        cls.broker = cls.enterClassContext(Broker("group.initial.rebalance.delay.ms=0", *small))
        cls.folder = pathlib.Path(cls.broker.directory)

    def create(self, *words):
        self.topic = self.id().rpartition(".")[2]
        cli(self.broker, "topic", "create", self.topic, *words)

    def produce(self, stdin, *words, check=True):
        return cli(self.broker, "produce", self.topic, *words, stdin=stdin, check=check)

    def consume(self, *words):
        return cli(self.broker, "consume", self.topic, *words).stdout

    def numbers(self, *words):
        return sorted(map(int, self.consume(*words).split()))

    def kcat(self, layout):
        return run("kcat", "-C", "-b", self.broker.address, "-t", self.topic, "-eq", "-f", layout).stdout

    def test_ranges_of_partitions_offsets_and_times(self):
        self.create("--partitions", "2", "--config", "retention.ms=-1")
        records = [{"value": str(n), "partition": n % 2, "timestamp": 1000 * n} for n in range(10)]
        self.produce(json_lines(records), "--input", "json")
        for words, expected in {
            "--to-end": range(10),
            "--partition 1 --to-end": [1, 3, 5, 7, 9],
            "--partition 0,1 --offset 3 --to-end": [6, 7, 8, 9],
            "--partition 0 --offset 1 --max-messages 2": [2, 4],
            "--offset -1 --to-end": [8, 9],
            "--offset -99 --to-end": range(10),
            "--offset latest --to-end": [],
            "--since 3000 --until 7000": [3, 4, 5, 6],
            "--since 1970-01-01T00:00:08 --until now": [8, 9],
            "--until 1970-01-01T01:00:02+01:00": [0, 1],
            "--since 5m --to-end": [],
        }.items():
            self.assertEqual(self.numbers(*words.split()), list(expected), words)
        for words in ("--partition 2", "--since soon", "--offset x", "--group g --offset 1", "--format %z"):
            done = cli(self.broker, "consume", self.topic, *words.split(), check=False)
            self.assertEqual(done.returncode, 2, words)

    def test_a_group_reads_two_topics_and_commits_only_what_it_printed(self):
        self.create()
        self.produce(b"1\n2\n3\n")
        cli(self.broker, "produce", "second", stdin=b"4\n5\n")
        group = ["second", "--group", "both", "--to-end"]
        first = self.numbers(*group, "--max-messages", "4")
        self.assertEqual((len(first), sorted(first + self.numbers(*group))), (4, [1, 2, 3, 4, 5]))
        self.assertEqual(self.numbers(*group), [])

    def test_read_committed_skips_aborted_records_and_stops_at_an_open_transaction(self):
        self.create()
        connection = Connection(self.broker.port)
        self.addCleanup(connection.close)
        for value, committed in ((b"1", True), (b"2", False), (b"3", True), (b"4", None)):
            name = {"transactional_id": "txn"}
            connection.succeed("FindCoordinator", 1, {"key": "txn", "key_type": 1})
            given = connection.succeed("InitProducerId", 4, name | {"transaction_timeout_ms": 900_000})
            producer = {key: given[key] for key in ("producer_id", "producer_epoch")}
            batch = seal(1, record(0, value), 0, (*producer.values(), 0), TRANSACTIONAL)
            data = [{"name": self.topic, "partition_data": [{"index": 0, "records": batch}]}]
            connection.succeed("Produce", 12, name | {"acks": -1, "timeout_ms": 30_000, "topic_data": data})
            if committed is not None:
                connection.succeed("EndTxn", 5, name | producer | {"committed": committed})
        self.produce(b"5\n")
        self.assertEqual(self.numbers("--to-end", "--isolation-level", "read_committed"), [1, 3])
        self.assertEqual(self.numbers("--to-end"), [1, 2, 3, 4, 5])
        self.assertIn(
            b"aborted transactions, first at offset 2", cli(self.broker, "consume", self.topic, "--to-end").stderr
        )
        dump = cli(self.broker, "consume", self.topic, "--to-end", "--output", "json").stdout
        marks = [json.loads(line).get("transaction") for line in dump.splitlines()]
        self.assertEqual(marks, [None, "aborted", None, "open", None])
        warnings = cli(self.broker, "produce", "copy", "--input", "json", stdin=dump).stderr
        self.assertRegex(warnings, rb"(?s)skipped 1 record.*1 record.* may still have been aborted")
        self.assertEqual(cli(self.broker, "consume", "copy", "--to-end").stdout, b"1\n3\n4\n5\n")

    def test_any_bytes_survive_json_and_the_way_back(self):
        self.create()
        binary = b"b\x00\xff\xfe"
        self.produce(binary, "--input", "whole", "--key", "k", "--header", "a=1", "--header", "a=x=y")
        self.produce(json_lines([{"value": None, "key_base64": "/w==", "headers": {"n": None}}]), "--input", "json")
        dump = self.consume("--to-end", "--output", "json")
        first, second = map(json.loads, dump.splitlines())
        self.assertEqual(base64.b64decode(first["value_base64"]), binary)
        self.assertEqual((second["value"], second["headers"]), (None, [{"key": "n", "value": None}]))
        self.produce(dump, "--input", "json")
        self.assertEqual(self.kcat("%k|%S|%s|%h;"), (b"k|4|" + binary + b"|a=1,a=x=y;\xff|-1||n=NULL;") * 2)
        times = self.kcat("%T ").split()
        self.assertEqual(times[:2], times[2:])

    def test_formats_and_terminals(self):
        self.create("--config", "retention.ms=-1")
        one = {"key": "k\x1b[2J", "value": "v\a\x9b", "headers": {"h\x1b": "\r"}, "timestamp": 1_700_000_000_007}
        self.produce(json_lines([one]), "--input", "json")
        printed = self.consume("--to-end", "--format", r"%p:%o\t%d{iso} %K %v{hex} %v{base64} %k{json} 100%%\n")
        self.assertEqual(printed, b'0:0\t2023-11-14T22:13:20.007Z 5 7607c29b dgfCmw== "k\\u001b[2J" 100%\n')
        self.assertEqual(self.consume("--to-end", "--headers", "--keys"), "h\x1b=\r\tk\x1b[2J\tv\a\x9b\n".encode())
        for words in (["--keys", "--headers"], ["--format", r"%h %k %v\n"], ["--output", "json"]):
            _, shown = at_terminal("consume", self.topic, "--to-end", *words, "--bootstrap-server", self.broker.address)
            self.assertRegex(shown, rb"\A[ -~\t]+\r\n\Z")

    def test_files_and_an_escaped_separator(self):
        self.create()
        (self.folder / "a").write_bytes(b"k\tv\nplain")
        (self.folder / "b").write_bytes(b"")
        files = ["--file", str(self.folder / "a"), "--file", str(self.folder / "b")]
        self.assertEqual(self.produce(b"", *files, "--file", str(self.folder / "none"), check=False).returncode, 1)
        self.produce(b"", *files, "--key-separator", r"\t")
        self.produce(b"", *files, "--input", "whole")
        self.produce(b"x\\y\n", "--key-separator", "\\")
        self.assertEqual(self.kcat("%k=%s;"), b"k=v;=plain;=k\tv\nplain;=;x=y;")

    def test_rejected_lines_are_named_and_their_neighbours_are_stored_in_order(self):
        self.create("--config", "max.message.bytes=2000", "--config", "cleanup.policy=compact")
        lines = [b"%d:%d" % (n, n) for n in range(1, 1001)]
        lines[6], lines[499], lines[999] = b"k:" + b"x" * 3000, b"no key", b"x" * (101 << 20)
        done = self.produce(b"\n".join([*lines, b"k:1001"]), "--key-separator", ":", "--output", "json", check=False)
        self.assertEqual((done.returncode, json.loads(done.stdout)[0]["records"]), (1, 998))
        self.assertRegex(
            done.stderr.decode(), r"line 7: .*\n.*line 500: .*key.*\n.*line 1000: .*\n.*no key.*\n.*3 of 1001 records"
        )
        self.assertEqual(
            list(map(int, self.kcat("%s ").split())), [n for n in range(1, 1002) if n not in (7, 500, 1000)]
        )

    def test_bad_json_lines_are_named(self):
        self.create()
        bad = b'{\n{"id": 1}\n{"value": 1, "timestamp": "1"}\n{"value": "", "partition": 4}\n'
        bad += b'{"value_base64": "*"}\n{"value": "edited", "value_base64": "/w=="}\n\n{"value": "ok"}\n'
        done = self.produce(bad, "--input", "json", check=False)
        self.assertRegex(done.stderr.decode(), "".join(f"ottla: line {n}: .*\n" for n in range(1, 7)) + ".*6 of 7")
        self.assertEqual((done.returncode, self.kcat("%s")), (1, b"ok"))

    def test_describe_has_typed_fields(self):
        self.create("--config", "cleanup.policy=compact,delete")
        (row,) = json.loads(cli(self.broker, "topic", "describe", self.topic, "--output", "json").stdout)
        self.assertEqual((row["replicas"], row["replica_ids"], row["isr_ids"]), ("1", [1], [1]))
        self.assertEqual(row["settings"], {"cleanup.policy": "compact,delete"})

    def test_names_and_json_carry_no_control_characters_to_a_terminal(self):
        self.create()
        text = "g\x1b[31m\x7f\u009b\u202e"
        cli(self.broker, "produce", self.topic, stdin=text.encode() + b"\n")
        cli(self.broker, "consume", self.topic, "--group", text, "--from-beginning", "--max-messages", "1")
        server = ("--bootstrap-server", self.broker.address)
        _, shown = at_terminal("--list", *server, name="kafka-consumer-groups")
        self.assertIn(rb"g\x1b[31m", shown)
        _, shown = at_terminal("consume", self.topic, "--to-end", "--from-beginning", "--output", "json", *server)
        self.assertTrue(shown.isascii())
        self.assertEqual(json.loads(shown)["value"], text)

    def test_deleting_an_internal_topic_asks_at_a_terminal_and_says_what_was_lost(self):
        with Broker("offsets.topic.num.partitions=1") as broker:
            delete = ["topic", "delete", "__consumer_offsets", "--bootstrap-server", broker.address]
            cli(broker, "topic", "create", "__consumer_offsets")
            code, shown = at_terminal(*delete, typed=b"\n")
            self.assertEqual(code, 1)
            self.assertIn(b"[y/N]", shown)
            self.assertEqual(at_terminal(*delete, typed=b"y\n")[0], 0)
            cli(broker, "topic", "create", "__consumer_offsets")
            self.assertIn(b"lost with it: the committed offsets", cli(broker, *delete[:3], stdin=b"").stderr)


if __name__ == "__main__":
    unittest.main()
