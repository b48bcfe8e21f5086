# SPDX-License-Identifier: Apache-2.0
"""What commands do with the properties of Kafka's clients."""

import pathlib
import re
import unittest

from tests.integration.command_case import CommandCase

ROOT = pathlib.Path(__file__).resolve().parents[2]
CONSUMER = "kafka-console-consumer --topic orders --group app --from-beginning --max-messages 3"
PRODUCER = "kafka-console-producer --topic t"


class Properties(CommandCase):
    def test_without_auto_commit_the_group_stays_where_it_was(self):
        self.do(CONSUMER)
        for line in (
            f"{CONSUMER} --consumer-property enable.auto.commit=false",
            f"{CONSUMER} --consumer.config FILE",
            "ottla consume orders --group app --max-messages 3 --command-config FILE",
        ):
            self.assertEqual(self.do(line, file="enable.auto.commit = False \r\n").stdout, "3\n4\n5\n")
        self.assertEqual(self.column("group describe app", "offset"), [3])

    def test_a_static_member_stays_and_returns(self):
        for expected in ("0\n1\n2\n", "3\n4\n5\n"):
            self.assertEqual(self.do(f"{CONSUMER} --consumer-property group.instance.id=pod-7").stdout, expected)
            self.assertIn(" pod-7 ", self.do("kafka-consumer-groups --describe --group app --members").stdout)

    def test_short_runs_spread_over_the_partitions(self):
        for topic, line in (("t", PRODUCER), ("u", "ottla produce u")):
            self.do(f"ottla topic create {topic} --partitions 8")
            for _ in range(20):
                self.do(line, "x\n")
            self.assertGreater(len(set(self.records(topic, "%p"))), 2)  # By chance, it fails once in 10^10 runs.

    def test_the_partitioner_is_obeyed(self):
        self.do("ottla topic create t --partitions 4")
        keyed = f"{PRODUCER} --property parse.key=true --producer-property"
        self.do(f"{keyed} partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner", "k\ta\n" * 4)
        self.do(f"{keyed} partitioner.ignore.keys=true --sync", "k\tb\n" * 4)
        self.assertEqual(sorted(self.records("t", "%v%p")), [value + index for value in "ab" for index in "0123"])

    def test_idempotence_and_the_request_size_are_obeyed(self):
        line = f"{PRODUCER} --producer-property enable.idempotence=false --producer-property max.request.size=200"
        self.refused(line, "RecordTooLargeException", stdin="a\n" + "x" * 300 + "\nb\n")
        self.assertEqual(self.records("t", "%v"), ["a", "b"])
        producers = self.do("kafka-transactions describe-producers --topic t --partition 0").stdout
        self.assertEqual(len(producers.splitlines()), 1)

    def test_the_others_are_refused_by_name(self):
        for line, why in {
            f"{CONSUMER} --consumer-property enable.auto.commit=no": "enable.auto.commit=no: must be one of",
            f"{CONSUMER} --consumer-property enable.auto.commit": "must be key=value",
            f"{CONSUMER} --consumer-property group.id=other": "contradicts group.id=other",
            f"{CONSUMER} --consumer-property interceptor.classes=a.B": "interceptor.classes",
            f"{CONSUMER} --consumer-property colour=red": "unknown property colour",
            f"{CONSUMER} --consumer.config FILE": "FILE: line 3: unknown property enable_auto_commit (did you mean",
            f"{CONSUMER} --property enable.auto.commit=false": "give it with --command-property",
            f"{CONSUMER} --property print.keys=true": "did you mean print.key?",
            f"{CONSUMER} --value-deserializer com.example.LongDeserializer": "it is Java code",
            f"{PRODUCER} --property parse.key=yes": "parse.key=yes",
            f"{PRODUCER} --property parse.key=true --property key.separator=": "key.separator is empty",
            f"{PRODUCER} --producer-property partitioner.class=a.B": "partitioner.class=a.B",
            f"{PRODUCER} --producer-property transactional.id=tx": "transactional.id",
        }.items():
            self.refused(line, why, file="# mine\nclient.id=a\nenable_auto_commit=false\n", stdin="x\n")
        self.assertEqual(self.column("topic list", "topic"), ["orders"])

    def test_an_applications_file_serves_every_command(self):
        text = f"bootstrap.servers=PLAINTEXT://{self.broker.address}\nacks=all\nsession.timeout.ms=45000\n"
        text += "client.dns.lookup=use_all_dns_ips\nlog.dirs=/none\nshop.region=x\nSECRET\nschema.registry.url=x\n"
        for line in ("kafka-topics --list", CONSUMER, PRODUCER, "ottla topic describe orders"):
            errors = self.do(f"{line} --command-config FILE", file=text, connects=False).stderr
            self.assertEqual(re.findall(r"warning: FILE: line (\d)", errors), ["6", "7"])
            self.assertNotIn("SECRET", errors)

    def test_a_file_that_is_shared_with_other_libraries_only_warns(self):
        text = "sasl.mechanism=PLAIN\nsasl.mechanisms=PLAIN\ncompression.codec=lz4\nretry=3\n"
        text += "interceptor.classes=io.confluent.monitoring.clients.interceptor.MonitoringProducerInterceptor\n"
        errors = self.do(f"{PRODUCER} --command-config FILE", file=text).stderr
        self.assertEqual(re.findall(r"warning: FILE: line (\d)", errors), ["2", "3", "4", "5"])


class Manual(unittest.TestCase):
    def test_it_lists_every_client_property(self):
        rules = (ROOT / "src/app/cli/property_rules.cc").read_text().partition("kFormatRules")[0]
        keys = set(re.findall(r'"((?!sasl)[a-z]+\.[a-z0-9.]+)"', rules))
        self.assertGreater(len(keys), 70)
        self.assertEqual(keys - set(re.findall("`(.*?)`", (ROOT / "docs/INPUT.md").read_text())), set())


if __name__ == "__main__":
    unittest.main()
