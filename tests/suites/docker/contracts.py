# SPDX-License-Identifier: Apache-2.0
"""One container: what users of Kafka's images rely on, and what is refused."""

import json
import os
import pathlib
import tempfile
import unittest

from tests.suites.docker.engine import (
    IMAGE, container, inspect, logs, ottla, published, run, variables, wait_healthy, wait_ready, warnings_in,
)
from tests.support.harness import wait_until

PORT = ("-p", "127.0.0.1::9092")


def round_trip(*options):
    """A produce and a consume in a group, which also needs the coordinator's address."""
    ottla("produce", "t", *options, stdin="a\nb\n")
    read = ottla("consume", "t", "--group", "g", "--from-beginning", "--max-messages", "2", *options).stdout
    assert read == "a\nb\n", read


class OneNode(unittest.TestCase):
    def test_without_settings_it_serves_this_machine_and_other_containers(self):
        with container(*PORT, IMAGE) as name:
            wait_healthy(name)
            round_trip("--bootstrap-server", published(name))
            address = inspect(name)["NetworkSettings"]["IPAddress"]
            consumer = ["kafka-console-consumer.sh", "--topic", "t", "--from-beginning", "--max-messages", "2"]
            read = run("docker", "run", "--rm", IMAGE, *consumer, "--bootstrap-server", f"{address}:9092").stdout
            self.assertEqual(read, "a\nb\n")
            self.assertEqual(warnings_in(logs(name)), [])
            run("docker", "stop", name)  # After ten seconds it would kill, with exit code 137.
            self.assertEqual(inspect(name)["State"]["ExitCode"], 0)

    def test_an_unroutable_advertised_address_means_the_dialled_one(self):
        fixed = "INSIDE://localhost:29092"
        common = {
            "KAFKA_LISTENERS": "INSIDE://:29092,PLAINTEXT://:9092",
            "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "INSIDE:PLAINTEXT,PLAINTEXT:PLAINTEXT",
            "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": 0,
        }
        for advertised in (f"{fixed},PLAINTEXT://0.0.0.0:9092", f"{fixed},PLAINTEXT://:9092", fixed):
            words = variables(**common, KAFKA_ADVERTISED_LISTENERS=advertised)
            with self.subTest(advertised), container(*PORT, *words, IMAGE) as name:
                wait_ready(name)
                round_trip("--bootstrap-server", published(name))
                inside = ["ottla", "broker", "list", "--bootstrap-server", "127.0.0.1:29092"]
                self.assertIn("localhost:29092", run("docker", "exec", name, *inside).stdout)

    def test_variables_win_over_a_mounted_file(self):
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "server.properties").write_text(
                "node.id=7\nprocess.roles=broker,controller\nlisteners=PLAINTEXT://:9092,CONTROLLER://:9093\n"
                "controller.listener.names=CONTROLLER\ncontroller.quorum.voters=7@localhost:9093\nnum.partitions=4\n"
            )
            words = variables(KAFKA_NUM_PARTITIONS=5, KAFKA_HEAP_OPTS="-Xmx1g")
            with container("-v", f"{folder}:/mnt/shared/config", *words, IMAGE) as name:
                wait_ready(name)
                command = ["ottla", "config", "describe", "broker", "7", "--all", "--output", "json"]
                rows = json.loads(run("docker", "exec", name, *command).stdout)
                settings = {row["setting"]: row["value"] for row in rows}
                self.assertEqual((settings["num.partitions"], settings["log.dirs"]), ("5", "/tmp/kafka-logs"))

    def test_one_variable_gives_a_first_user(self):
        words = variables(KAFKA_LISTENERS="SASL_PLAINTEXT://:9092", KAFKA_OTTLA_FIRST_USERS="admin:secret")
        with container(*PORT, *words, "-e", "KAFKA_CREATE_TOPICS=orders:3:1", IMAGE) as name:
            self.assertNotIn("secret\n", wait_ready(name))
            for mechanism in ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"):
                command = ["kcat", "-L", "-m", "2", "-b", published(name), "-X", "security.protocol=SASL_PLAINTEXT"]
                command += ["-X", f"sasl.mechanism={mechanism}", "-X", "sasl.username=admin", "-X"]
                self.assertIn('"orders" with 3 partitions', run(*command, "sasl.password=secret").stdout)
            self.assertIn("uthentication", run(*command, "sasl.password=wrong", check=False).stderr)

    def test_the_console_consumer_may_start_before_the_topic_exists(self):
        with container(IMAGE) as name:
            command = ["kafka-console-consumer", "--bootstrap-server=localhost:9092", "--topic", "new"]
            self.assertEqual(run("docker", "exec", name, *command, "--timeout-ms", "100").stdout, "")

    def test_orphans_of_health_checks_are_reaped(self):
        with container(IMAGE) as name:
            wait_ready(name)
            for _ in range(5):
                run("docker", "exec", name, "sh", "-c", "true & exec true")
            states = ["docker", "exec", name, "sh", "-c", "cat /proc/[0-9]*/status | grep ^State"]
            wait_until(lambda: "zombie" not in run(*states).stdout, 10, what=lambda: run(*states).stdout)

    def test_zookeeper_mode_is_one_node_or_refused(self):
        words = variables(KAFKA_ZOOKEEPER_CONNECT="zookeeper:2181", KAFKA_BROKER_ID=7)
        with container(*words, IMAGE) as name:
            lines = wait_ready(name).splitlines()
            self.assertEqual(sum("zookeeper" in line.lower() for line in lines), 1, lines)
            self.assertIn("[KafkaServer id=7] started", lines[-1])
        done = run("docker", "run", "--rm", *words, "-e", "KAFKA_DEFAULT_REPLICATION_FACTOR=3", IMAGE, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("KAFKA_DEFAULT_REPLICATION_FACTOR=3 implies several brokers", done.stderr)

    def test_a_container_without_a_node_is_healthy(self):
        with container(IMAGE, "sleep", "infinity") as name:
            wait_healthy(name)
            self.assertEqual(run("docker", "exec", name, "ottla-ready", check=False).returncode, 1)


class Files(unittest.TestCase):
    def test_every_tool_of_the_binary_is_there_in_both_spellings(self):
        with tempfile.TemporaryDirectory() as folder:
            os.symlink(os.environ["OTTLA"], f"{folder}/kafka-unknown")
            known = run(f"{folder}/kafka-unknown", check=False).stderr.partition("it implements ")[2].partition(")")[0]
        names = known.split(", ")
        self.assertIn("kafka-topics", names)
        folders = ("", "/opt/kafka/bin/", "/opt/bitnami/kafka/bin/", "/usr/bin/", "/bin/", "./opt/kafka/bin/")
        paths = [folder + name + suffix for folder in folders for name in names for suffix in ("", ".sh")]
        usages = run("docker", "run", "--rm", IMAGE, "bash", "-ec", "; ".join(f"{path} --help" for path in paths))
        self.assertEqual(usages.stdout.count("usage: kafka-"), len(paths))

    def test_the_base_is_small(self):
        """The program's size depends on the build, so 20 MB are allowed for a release."""
        program = int(run("docker", "run", "--rm", IMAGE, "stat", "-c", "%s", "/usr/local/bin/ottla").stdout)
        size = inspect(IMAGE)["Size"]
        print(f"image: {size / 1e6:.1f} MB, of which the program is {program / 1e6:.1f} MB ...", end=" ", flush=True)
        self.assertLess(size - program, 80e6)
