# SPDX-License-Identifier: Apache-2.0
"""Options, names and files are obeyed, or refused before anything changes."""

import os
import unittest

from tests.integration.command_case import CommandCase
from tests.integration.terminal import at_terminal
from tests.support.harness import Broker, cli

RESET = "kafka-consumer-groups --reset-offsets --execute"


class Options(CommandCase):
    def test_what_cannot_be_obeyed_changes_nothing(self):
        def state():
            lines = (
                "topic describe",
                "acl list",
                "quota list",
                "user list",
                "group list",
                "config describe topic orders",
            )
            return [self.do(f"ottla {line}").stdout for line in lines]

        self.do("ottla acl allow bob read,write topic:orders")
        before = state()
        alter = "kafka-configs --alter --add-config"
        for line, why in {
            "ottla acl deny bob read topic:pay,topic:hr": "has no comma",
            "ottla acl deny bob read 'topic:pay hr'": "would never match",
            "ottla acl deny bob read group:a,group:b": "not a list",
            "ottla acl deny bob,eve read topic:pay": "not a list",
            "ottla acl deny 'bob*' read topic:pay": "not a list or a pattern",
            "ottla acl deny bob alter cluster:prod": "without a name",
            "ottla acl deny bob write group:g": "no operation WRITE",
            "ottla acl deny bob read topic:pay --host 127.0.0.2 --host 127.0.0.3": "--host is given more than once",
            "ottla acl check bob read,delete topic:orders": "one operation",
            "kafka-acls --add --deny-principal User:bob --topic pay,hr": "has no comma",
            "kafka-acls --add --allow-principal User:bob --deny-host 127.0.0.2 --topic a": "requires --deny-principal",
            "kafka-acls --remove --force --operation read --topic orders": "principal must be given",
            "kafka-topics --delete --topic other --topic orders": "--topic is given more than once",
            "kafka-topics --create --topic --if-not-exists": "--topic",
            "ottla consume orders --to-end --group --keys": "--group requires a value",
            "ottla consume orders --to-end --since 1798562697": "append 000",
            "ottla topic alter orders --partitions 1 --config retention.ms=5": "INVALID_PARTITIONS",
            "ottla config alter topic orders --unset retention.sm": "did you mean retention.ms?",
            "ottla config alter topic orders --set retention.sm=5": "did you mean retention.ms?",
            "ottla config alter topic orders --set log.retention.ms=5": "did you mean retention.ms?",
            "ottla config alter broker 1 --set log.retention.sm=5": "did you mean log.retention.ms?",
            "ottla quota remove producer_rate --user u": "unknown quota",
            "ottla quota set producer_byte_rate=500.000 --user u": "without separators",
            "ottla quota set producer_byte_rate=1 producer_byte_rate=2 --user u": "twice",
            f"{alter} log.retention.ms=1 --entity-type brokers --entity-name 1 --entity-default": "--entity-default",
            f"{alter} producer_byte_rate=1 --user u --user-defaults": "--user-defaults",
            f"{alter} SCRAM-SHA-256=[password=p,iterations=8192] --user u": "before password",
            f"{alter} producer_byte_rate=1,SCRAM-SHA-256=[iterations=1,password=p] --user u": "iterations",
        }.items():
            self.refused(line, why)
        self.assertEqual(state(), before)

    def test_every_operation_of_a_list_is_removed(self):
        self.do("ottla acl allow CN=bob,O=shop read,write,delete topic:orders")
        self.do("ottla acl remove --operation read,write")
        self.assertEqual(self.column("acl list", "operation"), ["DELETE"])

    def test_what_scripts_type_for_kafkas_tools(self):
        for main in ("kafka.tools.GetOffsetShell", "-Xmx1g -name x org.apache.kafka.tools.GetOffsetShell"):
            self.assertEqual(self.do(f"kafka-run-class.sh {main} -topic orders -time -1").stdout, "orders:0:20\n")
        self.assertIn("usage: kafka-topics", self.do("kafka-run-class kafka.admin.TopicCommand -help").stdout)
        self.refused("kafka-run-class com.example.TopicCommand", "cannot run com.example.TopicCommand")
        read = "kafka-console-consumer -topic orders -group -g -property print.key=true -from-beginning -max-messages 1"
        self.assertEqual(self.do(read).stdout, "null\t0\n")
        for line, exception in {
            "kafka-topics --create --topic orders": "TopicExistsException: Topic 'orders' already exists.",
            "kafka-topics --create --topic t --replication-factor 3": "InvalidReplicationFactorException",
            "kafka-consumer-groups --delete --group none": "GroupIdNotFoundException",
        }.items():
            self.refused(line, f"org.apache.kafka.common.errors.{exception}")

    def test_names_carry_no_control_characters_and_start_no_line(self):
        name = "a\x1b[2J\nforged"
        for line in (
            f"{RESET} --group '{name}' --topic orders --to-earliest",
            "kafka-consumer-groups --describe --all-groups",
            "kafka-consumer-groups --list",
            "kafka-groups --list",
            "kafka-configs --describe --entity-type groups",
            f"kafka-acls --add --allow-principal 'User:{name}' --group '{name}'",
            f"kafka-configs --alter --add-config producer_byte_rate=1 --client '{name}'",
            "kafka-configs --describe --entity-type clients",
            f"kafka-client-metrics --alter --name '{name}' --metrics '{name}'",
            "kafka-client-metrics --describe",
        ):
            done = self.do(line)
            self.assertIn(r"a\x1b[2J\nforged", done.stdout, line)
            self.assertNotRegex(done.stdout + done.stderr, "\x1b|\nforged", line)
        words = ["--describe", "--all-groups", "--bootstrap-server", self.broker.address]
        self.assertNotIn(b"\x1b", at_terminal(*words, name="kafka-consumer-groups")[1])


class Records(CommandCase):
    def test_a_quota_delays_records_beyond_the_timeout_and_loses_none(self):
        # The first batch has 512 KiB, which exceeds the quota's window by more than 5 s.
        self.do("ottla quota set producer_byte_rate=33000 --default-client-id")
        lines = [f"{number:01000}" for number in range(520)]
        done = self.do("ottla produce t --file FILE --timeout-ms 3000", file="\n".join(lines))
        self.assertIn("a quota throttles this client", done.stderr)
        self.assertEqual(self.records("t", "%v"), lines)

    def test_json_values_are_stored_as_written(self):
        lines = '\ufeff{"key":12,"value":{"total":1.10, "s":"}\\""},"headers":{"n":true}}\r\n'
        lines += '{"value":[12345678901234567890123]}\n'
        self.do("ottla produce t --input json", lines)
        self.assertEqual(
            self.records("t", "%k %v %h"), ['12 {"total":1.10, "s":"}\\""} n=true', "null [12345678901234567890123] "]
        )

    def test_no_field_is_dropped(self):
        for line, why in {
            '{"Key":"a","value":"1"}': 'line 1: unknown field "Key" (did you mean key?)',
            '{"value":"1","headers":[{"key":"a","val":"b"}]}': 'line 1: unknown field "val"',
            '{"value":"1","value":"2"}': 'line 1: "value" is given twice',
            '{"value":"1"} {"value":"2"}': "line 1: not valid JSON at column 15",
        }.items():
            self.refused("ottla produce t --input json", why, stdin=line)
        self.assertEqual(self.records("t", "%v"), [])

    def test_one_cause_is_reported_ten_times_and_then_counted(self):
        lines = '{"value":"x","partition":7}\n' * 5000 + '{"value":"good"}\nbad\n'
        errors = self.do("ottla produce t --input json", lines, fails=True).stderr
        self.assertEqual(len(errors.splitlines()), 13)
        self.assertIn("4990 more with the same cause, up to line 5000", errors)
        self.assertIn("line 5002: not valid JSON", errors)
        self.assertEqual(self.records("t", "%v"), ["good"])


class Files(CommandCase):
    def test_offset_files_as_people_save_them(self):
        forms = ("orders, 0, {}", "\ufeffTopic;Partition;Offset\r\norders;0;{};\r\n;;;\r\n", 'g\t"orders"\t0\t{}\r')
        for offset, form in enumerate(forms):
            self.do(f"{RESET} --group g --from-file FILE", file=form.format(offset))
            self.assertEqual(self.column("group describe g", "offset"), [offset])

    def test_one_bad_row_resets_nothing(self):
        self.do(f"{RESET} --group g --group h --topic orders --to-offset 5")
        for words, text, why in (
            ("--group g", "orders,0,1\norders,0,1,200", "line 2 has 4 fields"),
            ("--group g", "orders,0,1,200", "line 1"),
            ("--group g", "orders,0,1\norders,0,2", "line 2 gives orders-0 a second offset"),
            ("--group g", 'orders,0,"1', "line 1 has a quote"),
            ("--group g --topic other", "orders,0,1", "which --topic leaves out"),
            ("--all-groups", "g,orders,0,1\nx,orders,0,1", "line 2: group x does not exist"),
            ("--all-groups", "g,orders,0,1\nh,orders,9,1", "line 2: topic orders has no partition 9"),
        ):
            self.refused(f"{RESET} {words} --from-file FILE", why, file=text)
        self.assertEqual(self.column("group describe g h", "offset"), [5, 5])

    def test_an_export_has_no_formula_and_imports(self):
        groups = """--group =1+1 --group "'=1+1" --group ' a;b'"""
        saved = self.do(f"{RESET} {groups} --topic orders --to-offset 5 --export").stdout
        self.assertEqual(saved.split(",orders,0,5\n"), ['" a;b"', "''=1+1", "'=1+1", ""])
        self.assertEqual(self.do(f"{RESET} --all-groups --from-file FILE --export", file=saved).stdout, saved)

    def test_a_reset_warns_of_a_new_group_and_takes_the_consoles_times(self):
        self.do(
            "ottla produce t --input json", "".join(f'{{"value":"","timestamp":176600000000{n}}}\n' for n in range(5))
        )
        reset = "group reset-offsets billing --topic t --execute --to-datetime"
        self.assertEqual(self.column(f"{reset} '2025-12-17 20:33:20.003 +01:00'", "new_offset"), [3])
        self.assertEqual(self.do(f"ottla {reset} '2025-12-17 19:33:20 UTC'").stderr, "")
        for command in ("ottla group reset-offsets", f"{RESET} --group"):
            done = self.do(f"{command} biling --topic t --to-latest")
            self.assertIn("group biling does not exist (did you mean billing?)", done.stderr)

    def test_one_bad_entry_deletes_no_records(self):
        self.do("ottla topic create t")
        for rest, why in {
            '"offset": 0,': "FILE: line 3: not valid JSON",
            '"offset": 0, "Offset": 1': 'line 3: unknown field "Offset"',
            '"offset": 1.5': 'line 3: "offset" must be an integer',
            '"offset": 0, "replicas": "1,2"': 'line 3: "replicas" must be a list',
            '"offset": 7': "line 3: t-0: offset 7 is beyond",
        }.items():
            text = (
                '{"partitions": [\n{"topic": "orders", "partition": 0, "offset": 5},\n{"topic": "t", "partition": 0, '
            )
            self.refused("kafka-delete-records --offset-json-file FILE", why, file=text + rest + "}\n]}")
        self.assertEqual(len(self.records("orders", "%v")), 20)

    def test_a_file_beyond_its_limit_is_refused(self):
        self.file.touch()
        os.truncate(self.file, 300 << 20)
        for line, limit in {
            "ottla apply FILE": 16,
            "ottla topic list --command-config FILE": 1,
            "ottla produce orders --input whole --file FILE": 100,
            "kafka-reassign-partitions --execute --reassignment-json-file FILE": 64,
            f"{RESET} --group g --from-file FILE": 64,
        }.items():
            self.refused(line, f" {limit} MiB")
        for line in ("ottla start FILE", "ottla config check FILE", "ottla audit verify FILE"):
            self.refused(line, " 1 MiB", connects=False)
        self.refused("ottla apply -", "16 MiB", stdin="#" * (17 << 20))
        self.refused("ottla apply -", "1000000 keys, commas and brackets", stdin="topics: [" + "a," * 2_000_000 + "]")
        self.refused("ottla user set u", "1 MiB", stdin="p" * (2 << 20))

    def test_the_line_after_one_that_is_too_long_is_stored(self):
        self.refused("ottla produce t", "line 2: larger than 100 MiB", stdin="a\n" + "x" * (101 << 20) + "\nb\n")
        self.assertEqual(self.records("t", "%v"), ["a", "b"])

    def test_a_comma_does_not_cut_a_nodes_setting_short(self):
        self.file.with_name("node.yaml").write_text("node.id: 1\nlog: {retention.ms: 604,800,000}\n")
        done = self.do("ottla config check node.yaml", fails=True, connects=False)
        self.assertIn("line 2: log has a key without a value", done.stdout + done.stderr)


class StoredSettings(unittest.TestCase):
    def test_a_node_says_which_of_its_values_are_overridden(self):
        with Broker("min.insync.replicas=1") as broker:
            broker.overrides = ["min.insync.replicas=2", "log.retention.hours=2", "log.roll.hours=1"]
            broker.restart("stop")
            broker.wait_for_log(
                "min.insync.replicas=2 in this node's configuration is overridden by min.insync.replicas=1"
            )
            self.assertIn(
                b"min.insync.replicas=2 in the broker's file", cli(broker, "config", "describe", "broker", "1").stderr
            )
            cli(broker, "config", "alter", "brokers", "--set", "log.retention.ms=5", "--set", "log.roll.ms=3600000")
            broker.wait_for_log(
                "log.retention.hours=2 in this node's configuration is overridden by log.retention.ms=5"
            )
            broker.stop()
            self.assertEqual("".join(broker.lines).count("is overridden"), 2)


if __name__ == "__main__":
    unittest.main()
