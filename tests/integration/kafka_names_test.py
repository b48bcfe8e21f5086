# SPDX-License-Identifier: Apache-2.0
"""The program under the names of Kafka's tools, as scripts, health checks and init containers call them.

It covers app/kafka_tools, app/kafka_topics, app/kafka_configs, app/kafka_consumer_groups, app/offset_csv and app/kafka_probes.
"""
import os
import subprocess
import tempfile
import unittest

from tests.support.harness import OTTLA, Broker, cli, free_port, run

SETTINGS = ("group.initial.rebalance.delay.ms=0", "offsets.topic.num.partitions=3")


class KafkaNames(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(cls.folder.cleanup)
        for name in ("kafka-topics.sh", "kafka-topics", "kafka-configs", "kafka-consumer-groups",
                     "kafka-broker-api-versions.sh", "kafka-cluster", "kafka-acls", "kafka-mirror-maker.sh"):
            os.symlink(os.path.abspath(OTTLA), os.path.join(cls.folder.name, name))

    def tool(self, name, broker, *words, check=True):
        done = run(os.path.join(self.folder.name, name), "--bootstrap-server", broker.address, *words, stdin=b"", check=check)
        return done if not check else done.stdout.decode()

    def test_names_and_defaults_belong_to_the_entity_types_in_their_order(self):
        with Broker() as broker:
            def configs(line):
                return self.tool("kafka-configs", broker, *line.split())

            configs("--alter --entity-type users --entity-default --entity-type clients --entity-name c "
                    "--add-config consumer_byte_rate=1,consumer_byte_rate=2048")
            self.assertEqual(configs("--describe --entity-type users --entity-type clients"),
                             "Quota configs for the default user-principal, client-id 'c' are consumer_byte_rate=2048.0\n")
            self.assertEqual(configs("--describe --entity-type users"), "")
            configs("--alter --ip a-name-that-kafka-took --delete-config connection_creation_rate")
            configs("--alter --group unused --add-config consumer.session.timeout.ms=50000")
            self.assertIn("group unused", configs("--describe --entity-type groups"))

    def test_acls_are_what_was_meant_or_refused(self):
        with Broker("authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "super.users=User:ANONYMOUS") as broker:
            self.tool("kafka-acls", broker, "--add", "--deny-principal", "User:bob ", "--topic", " t", "--cluster", "kafka-cluster")
            rules = self.tool("kafka-acls", broker, "--list")
            self.assertRegex(rules, r"name=t, .*\n.*principal=User:bob,")
            for line in ["--add --allow-principal User:x --topic q --producer --operation Read",
                         "--add --allow-principal User:x --cluster --resource-pattern-type prefixed",
                         "--add --allow-principal User:x --consumer --topic q",
                         "--add --deny-principal User:x --producer --topic q", "--remove --topic t"]:
                self.assertNotEqual(self.tool("kafka-acls", broker, *line.split(), check=False).returncode, 0, line)
            self.assertEqual(self.tool("kafka-acls", broker, "--list"), rules)

    def test_verbose_offsets_have_the_leader_epoch_and_a_mistyped_state_is_refused(self):
        with Broker(*SETTINGS) as broker:
            def groups(line, **options):
                return self.tool("kafka-consumer-groups", broker, *line.split(), **options)

            cli(broker, "topic", "create", "t")
            groups("--reset-offsets --group g --topic t --to-offset +0 --execute")
            heads, row = map(str.split, groups("--describe --group g --verbose").strip().splitlines())
            self.assertEqual((heads[3:5], row[3:5]), (["LEADER-EPOCH", "CURRENT-OFFSET"], ["-", "0"]))
            self.assertIn(b"must be one of Stable", groups("--list --state stabel", check=False).stderr)

    def test_topics(self):
        with Broker() as broker:
            def topics(*words, **options):
                return self.tool("kafka-topics.sh", broker, *words, **options)

            create = ("--create", "--if-not-exists", "--topic", "a.b", "--partitions", "2", "--replication-factor", "1",
                      "--config", "retention.ms=1000")
            self.assertEqual(topics(*create), "Created topic a.b.\n")
            self.assertEqual(topics(*create), "")
            again = topics("--create", "--topic", "a.b", check=False)
            self.assertEqual(again.returncode, 1)
            self.assertIn(b"already exists", again.stderr)
            topics("--create", "--topic", "a-b")
            self.assertEqual(topics("--list"), "a-b\na.b\n")
            self.assertEqual(topics("--list", "--topic", "a-.*"), "a-b\n")
            head, *partitions = topics("--describe", "--topic", "a.b").splitlines()
            self.assertRegex(head, r"^Topic: a\.b\tTopicId: [\w-]{22}\tPartitionCount: 2\tReplicationFactor: 1\tConfigs: ")
            self.assertIn("retention.ms=1000", head)
            self.assertEqual([line.split("\t")[1:6] for line in partitions],
                             [["Topic: a.b", f"Partition: {i}", "Leader: 1", "Replicas: 1", "Isr: 1"] for i in (0, 1)])
            self.assertEqual(topics("--describe", "--unavailable-partitions"), "")
            # "a.b" is a regular expression that "a-b" fits: only the topic of that name goes.
            topics("--delete", "--topic", "a.b")
            self.assertEqual(topics("--list"), "a-b\n")
            self.assertEqual(topics("--delete", "--topic", "a.b", "--if-exists"), "")
            self.assertEqual(topics("--delete", "--topic", "a.b", check=False).returncode, 1)

    def test_topics_are_placed_by_hand_and_described_by_id_and_in_pages(self):
        with Broker() as broker:
            def topics(line, **options):
                return self.tool("kafka-topics", broker, *line.split(), **options)

            topics("--create --topic other")
            topics("--create --topic t --replica-assignment 1,1")
            topics("--alter --topic t --partitions 3 --replica-assignment 7,7,1")
            said = topics("--describe --topic t")
            self.assertIn("PartitionCount: 3", said)
            self.assertEqual(topics(f"--describe --topic-id {said.split()[3]}"), said)
            self.assertEqual(topics("--describe --topic t --partition-size-limit-per-response 1"), said)
            for line, why in [("--create --topic u --replica-assignment 1:7", b"INVALID_REPLICA_ASSIGNMENT"),
                              ("--create --topic u --replica-assignment 1:x", b"must be like"),
                              ("--create --topic u --replica-assignment 1 --partitions 1", b"cannot be combined"),
                              ("--alter --topic t --partitions 4 --replica-assignment 1,1,1,7", b"INVALID_REPLICA"),
                              ("--alter --topic t --partitions 4 --replica-assignment 1", b"all 4 partitions"),
                              ("--describe --topic-id 4L6g3nShT-eMCtK--X86sw", b"does not exist")]:
                self.assertIn(why, topics(line, check=False).stderr)

    def test_groups(self):
        with Broker(*SETTINGS) as broker:
            def groups(*words, **options):
                return self.tool("kafka-consumer-groups", broker, *words, **options)

            cli(broker, "produce", "t", stdin=b"a\nb\nc\n")
            cli(broker, "consume", "t", "--group", "g", "--from-beginning", "--max-messages", "2")
            self.assertEqual(groups("--list"), "g\n")
            self.assertEqual(groups("--list", "--state").split(), ["GROUP", "STATE", "g", "Empty"])
            self.assertEqual(groups("--list", "--state", "stable").split(), ["GROUP", "STATE"])
            heads, line = [row.split() for row in groups("--describe", "--group", "g").splitlines() if row]
            self.assertEqual(heads, ["GROUP", "TOPIC", "PARTITION", "CURRENT-OFFSET", "LOG-END-OFFSET", "LAG",
                                     "CONSUMER-ID", "HOST", "CLIENT-ID"])
            self.assertEqual(line, ["g", "t", "0", "2", "3", "1", "-", "-", "-"])
            self.assertIn(b"has no active members", groups("--describe", "--group", "g", check=False).stderr)
            self.assertIn(f"{broker.address}  (1)", groups("--describe", "--group", "g", "--state"))
            reset = ("--reset-offsets", "--group", "g", "--all-topics", "--to-earliest")
            self.assertEqual(groups(*reset).split(), ["GROUP", "TOPIC", "PARTITION", "NEW-OFFSET", "g", "t", "0", "0"])
            self.assertEqual(groups("--describe", "--all-groups").split()[12], "2")
            groups(*reset, "--execute")
            self.assertEqual(groups("--describe", "--all-groups").split()[12], "0")
            self.assertIn("Successful", groups("--delete-offsets", "--group", "g", "--topic", "t"))
            self.assertEqual(groups("--delete", "--group", "g"),
                             "Deletion of requested consumer groups ('g') was successful.\n")
            gone = groups("--describe", "--group", "g", check=False)
            self.assertEqual((gone.returncode, gone.stderr.splitlines(True)[0]), (1, b"ottla: Consumer group 'g' does not exist.\n"))

    def test_offsets_are_exported_and_read_back_from_a_file(self):
        with Broker(*SETTINGS) as broker:
            def reset(*words, **options):
                return self.tool("kafka-consumer-groups", broker, "--reset-offsets", *words, **options)

            def load(text, *words, **options):
                path = os.path.join(broker.directory, "offsets.csv")
                with open(path, "w", encoding="utf-8") as file:
                    file.write(text)
                return reset("--from-file", path, *words, **options)

            def current(*groups):
                return reset(*groups, "--all-topics", "--to-current", "--export")

            cli(broker, "topic", "create", "t", "--partitions", "2")
            cli(broker, "produce", "t", "--partition", "0", stdin=b"a\nb\nc\n")
            saved = '"a,""b",t,0,1\ng,t,0,2\ng,t,1,0\n'
            load(saved, "--group", 'a,"b', "--group", "g", "--execute")
            load("t,0,0\n", "--group", "g")
            self.assertEqual(current("--all-groups"), saved)
            load('"t",0,99\r\n\n', "--group", "g", "--execute")
            self.assertEqual(current("--group", "g"), "t,0,3\nt,1,0\n")
            load("g,t,0,2", "--all-groups", "--execute")
            self.assertIn(b"line 2", load("g,t,0,0\nt,0,0\n", "--all-groups", "--execute", check=False).stderr)
            self.assertIn(b"no offsets for group g", load("", "--group", "g", "--execute", check=False).stderr)
            self.assertIn(b"no partition 9", load("t,9,0", "--group", "g", "--execute", check=False).stderr)
            self.assertEqual(current("--all-groups"), saved)

    def test_a_reset_of_all_groups_goes_on_past_an_active_one(self):
        with Broker(*SETTINGS) as broker:
            cli(broker, "produce", "t", stdin=b"a\n")
            read = ("consume", "t", "--from-beginning", "--group")
            cli(broker, *read, "idle", "--max-messages", "1")
            with subprocess.Popen([OTTLA, *read, "active", "--bootstrap-server", broker.address],
                                  stdout=subprocess.PIPE) as member:
                try:
                    member.stdout.readline()
                    done = self.tool("kafka-consumer-groups", broker, "--reset-offsets", "--all-groups", "--all-topics",
                                     "--to-earliest", "--execute", "--export", check=False)
                finally:
                    member.kill()
            self.assertEqual((done.returncode, done.stdout), (1, b"idle,t,0,0\n"))
            self.assertIn(b"group active is Stable", done.stderr)
            self.assertEqual(cli(broker, *read, "idle", "--max-messages", "1").stdout, b"a\n")

    def test_what_needs_no_broker(self):
        groups = os.path.join(self.folder.name, "kafka-consumer-groups")
        self.assertEqual(run(groups, "--version").stdout, run(OTTLA, "version").stdout)
        self.assertEqual(run(groups, "--validate-regex", "a.*").stdout, b"The regular expression `a.*` is valid.\n")
        self.assertIn(b"`[a` is not a valid", run(groups, "--validate-regex", "[a", check=False).stderr)

    def test_configs(self):
        with Broker() as broker:
            def configs(*words):
                return self.tool("kafka-configs", broker, "--describe", *words)

            cli(broker, "topic", "create", "t", "--config", "retention.ms=1000")
            said = configs("--entity-type", "topics", "--entity-name", "t")
            self.assertEqual(said, "Dynamic configs for topic t are:\n  retention.ms=1000 sensitive=false "
                                   "synonyms={DYNAMIC_TOPIC_CONFIG:retention.ms=1000}\n")
            self.assertEqual(configs("--topic", "t"), said)
            self.assertIn("  cleanup.policy=delete ", configs("--topic", "t", "--all"))
            self.assertIn("STATIC_BROKER_CONFIG:listeners=", configs("--broker", "1", "--all"))
            self.assertEqual(configs("--broker-defaults"), "Default configs for brokers in the cluster are:\n"
                             "  min.insync.replicas=1 sensitive=false "
                             "synonyms={DYNAMIC_DEFAULT_BROKER_CONFIG:min.insync.replicas=1}\n"
                         "  ottla.balancer.mode=repair sensitive=false "
                         "synonyms={DYNAMIC_DEFAULT_BROKER_CONFIG:ottla.balancer.mode=repair}\n")

    def test_client_metrics_are_described_without_a_name(self):
        with Broker() as broker:
            for name in "ba":
                self.tool("kafka-configs", broker, "--alter", "--client-metrics", name, "--add-config", "interval.ms=500")
            said = self.tool("kafka-configs", broker, "--describe", "--entity-type", "client-metrics")
            self.assertRegex(said, r"(?s)^Dynamic configs for client-metric a are:.*=500.*client-metric b are:")

    def test_acls_are_changed_at_a_controller(self):
        controller = f"127.0.0.1:{free_port()}"
        broker = Broker("authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                        "super.users=User:ANONYMOUS", "controller.listener.names=CONTROLLER")
        broker.overrides.append(f"listeners=PLAINTEXT://{broker.address},CONTROLLER://{controller}")
        with broker:
            acls = (os.path.join(self.folder.name, "kafka-acls"), "--bootstrap-controller", controller)
            run(*acls, "--add", "--topic", "t", "--allow-principal", "User:alice")
            self.assertIn(b"User:alice", run(*acls, "--list").stdout)
            run(*acls, "--remove", "--topic", "t", "--force")
            self.assertNotIn(b"User:alice", run(*acls, "--list").stdout)

    def test_what_health_checks_ask(self):
        with Broker() as broker:
            said = self.tool("kafka-broker-api-versions.sh", broker)
            self.assertRegex(said, r"^127\.0\.0\.1:\d+ \(id: 1 rack: null isFenced: false\) -> \(\n\tProduce\(0\): 0 to \d+ \[usable: ")
            done = run(os.path.join(self.folder.name, "kafka-cluster"), "cluster-id", "--bootstrap-server", broker.address)
            with open(os.path.join(broker.data, "meta.properties"), encoding="utf-8") as file:
                self.assertIn("cluster.id=" + done.stdout.decode().split()[-1], file.read())
            broker.stop()
            self.assertEqual(self.tool("kafka-broker-api-versions.sh", broker, check=False).returncode, 1)

    def test_what_is_not_known_or_not_there_is_refused_by_name(self):
        with Broker() as broker:
            for name, words, said in [
                    ("kafka-topics", ["--list", "--zookeeper", "z:2181"], b"unexpected argument '--zookeeper'"),
                    ("kafka-topics", ["--list", "--create"], b"exactly one of --list, --create"),
                    ("kafka-configs", ["--describe"], b"--entity-type TYPE"),
                    ("kafka-consumer-groups", ["--describe"], b"--group GROUP")]:
                done = self.tool(name, broker, *words, check=False)
                self.assertEqual(done.returncode, 2, done.stderr)
                self.assertIn(said, done.stderr)
            path = os.path.join(self.folder.name, "client.properties")
            with open(path, "w", encoding="utf-8") as file:
                file.write("security.protocol=SASL_SSL\n")
            self.assertIn(b"SASL requires sasl.jaas.config",
                          self.tool("kafka-topics", broker, "--list", "--command-config", path, check=False).stderr)
        unknown = run(os.path.join(self.folder.name, "kafka-mirror-maker.sh"), "describe", check=False)
        self.assertEqual(unknown.returncode, 2)
        self.assertIn(b"does not implement kafka-mirror-maker (it implements kafka-acls, ", unknown.stderr)
        self.assertIn(b"--bootstrap-server", run(os.path.join(self.folder.name, "kafka-topics"), "--list", check=False).stderr)
        self.assertIn(b"usage: kafka-topics ", run(os.path.join(self.folder.name, "kafka-topics"), "--help").stdout)


if __name__ == "__main__":
    unittest.main()
