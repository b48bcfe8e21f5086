# SPDX-License-Identifier: Apache-2.0
"""How the real binary starts: where its settings come from, what it refuses, and how long it takes after kill -9.

It covers app/start_command, app/config_command, app/console_log and app/cli.
"""
import contextlib
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import tempfile
import time
import unittest

from tests.integration.messages import Connection
from tests.integration.wire import Wire, batch
from tests.support.harness import OTTLA, Broker, cli, free_port, run

# A broker that waited for the session of its own earlier registration would wait 9 s (broker.session.timeout.ms).
SESSION_SECONDS = 9
ROUNDS = 4


class Configured(Broker):
    """A broker with a configuration file and variables of its own."""

    def __init__(self, name, content, variables, *overrides):
        super().__init__(*overrides)
        self.file = os.path.join(self.directory, name)
        with open(self.file, "w", encoding="utf-8") as file:
            file.write(content)
        self.variables = variables

    def command(self):
        words = super().command()
        pairs = [f"{name}={value}" for name, value in self.variables.items()]
        return ["env", *pairs, words[0], words[1], self.file, *words[2:]]


def partitions_by_default(broker):
    cli(broker, "topic", "create", "sized")
    return json.loads(cli(broker, "topic", "list", "--output", "json").stdout)[0]["partitions"]


class Settings(unittest.TestCase):
    def test_what_a_provider_gave_is_described_as_sensitive(self):
        content = ("config.providers=env\n"
                   "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"
                   "sasl.oauthbearer.token.endpoint.url=https://u:${env:SECRET}@h/t\n"
                   "sasl.oauthbearer.scope=hunter2\nottla.sensitive.settings=sasl.oauthbearer.scope\n")
        with Configured("server.properties", content, {"SECRET": "hunter2"}) as broker:
            words = ["kafka-configs", "--bootstrap-server", broker.address, "--describe", "--broker", "1", "--all"]
            said = subprocess.check_output(words, executable=OTTLA, text=True)
            self.assertNotIn("hunter2", said)
            self.assertIn("sasl.oauthbearer.token.endpoint.url=null sensitive=true", said)
            self.assertIn("config.providers=env sensitive=false", said)

    def test_the_command_line_is_stronger_than_variables_and_they_than_the_file(self):
        yaml, properties = "num.partitions: 2\n", "num.partitions=2\n"
        variable = {"KAFKA_NUM_PARTITIONS": "3"}
        for name, content, variables, overrides, expected in [
            ("ottla.yaml", yaml, {}, (), 2),
            ("server.properties", properties, {}, (), 2),
            ("ottla.yaml", yaml, variable, (), 3),
            ("server.properties", properties, variable, (), 3),
            ("server.properties", properties, variable, ("num.partitions=4",), 4),
        ]:
            with self.subTest(name=name, variables=variables, overrides=overrides):
                with Configured(name, content, variables, *overrides) as broker:
                    self.assertEqual(partitions_by_default(broker), expected)

    def test_an_unknown_key_of_every_source_is_one_warning_that_names_the_nearest(self):
        variables = {"KAFKA_LOG_RETENTION_HOUR": "1"}
        with Configured("server.properties", "node.id=1\nnum.partition=2\n", variables, "log.segment.byte=7") as broker:
            warnings = [line for line in broker.lines if "did you mean" in line]
            self.assertEqual(len(warnings), 3, warnings)
            for source, key, nearest in [("server.properties", "num.partition", "num.partitions"),
                                         ("environment", "log.retention.hour", "log.retention.hours"),
                                         ("--override", "log.segment.byte", "log.segment.bytes")]:
                fitting = [w for w in warnings if source in w and f" {key}," in w and f"did you mean {nearest}?" in w]
                self.assertEqual(len(fitting), 1, (source, warnings))


# The settings of config/server.properties, as Kafka 4.0 to 4.3 ship it, and of config/kraft/server.properties of 3.9.
STOCK = """
process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://:9092,CONTROLLER://:9093
inter.broker.listener.name=PLAINTEXT
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL
num.network.threads=3
num.io.threads=8
socket.send.buffer.bytes=102400
socket.receive.buffer.bytes=102400
socket.request.max.bytes=104857600
log.dirs=/tmp/kraft-combined-logs
num.partitions=1
num.recovery.threads.per.data.dir=1
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
log.retention.hours=168
log.segment.bytes=1073741824
log.retention.check.interval.ms=300000
"""
STOCK_4 = STOCK + """
controller.quorum.bootstrap.servers=localhost:9093
advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
"""
STOCK_3_9 = STOCK + """
controller.quorum.voters=1@localhost:9093
advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://:9093
"""


class Stock(Broker):
    """Told nothing but a file: Kafka's own, with free ports and a directory of the test in it."""

    def __init__(self, content, name="server.properties"):
        super().__init__()
        self.port = free_port(following=1)
        self.address = f"localhost:{self.port}"
        for old, new in [("9092", str(self.port)), ("9093", str(self.port + 1)), ("/tmp/kraft-combined-logs", self.data),
                         ("./ottla-data", self.data)]:
            content = content.replace(old, new)
        self.file = os.path.join(self.directory, name)
        with open(self.file, "w", encoding="utf-8") as file:
            file.write(content)

    def command(self):
        return [OTTLA, "start", self.file]


class StockConfiguration(unittest.TestCase):
    def test_kafkas_own_configurations_start_as_they_are(self):
        for name, content in [("4", STOCK_4), ("3.9", STOCK_3_9)]:
            with self.subTest(kafka=name), Stock(content) as broker:
                cli(broker, "topic", "create", "t")
                cli(broker, "produce", "t", stdin=b"hello\n")
                read = cli(broker, "consume", "t", "--from-beginning", "--max-messages", "1").stdout
                self.assertEqual(read, b"hello\n")
                self.assertEqual([line for line in broker.lines if " W " in line], [])
                broker.restart("stop")


    def test_those_that_come_with_the_source_start_without_a_warning(self):
        folder = os.path.join(os.path.dirname(__file__), "../../config")
        names = sorted(os.listdir(folder))
        self.assertEqual(names, ["broker.yaml", "cluster.properties", "server.properties"])
        for name in ["broker.yaml", "server.properties"]:
            with open(os.path.join(folder, name), encoding="utf-8") as file, self.subTest(name), \
                    Stock(file.read(), name) as broker:
                self.assertEqual(partitions_by_default(broker), 1)
                self.assertTrue(os.path.exists(os.path.join(broker.data, "meta.properties")))
                said = [line for line in broker.lines if " W " in line or "no effect" in line]
                self.assertEqual(said, [])

    def test_what_is_set_in_vain_is_named_once(self):
        with Configured("server.properties", "node.id=1\ncontroller.quorum.fetch.max.bytes=1000\nnum.replica.fetchers=1\n",
                        {}) as broker:
            said = [line for line in broker.lines if "no effect in this version" in line]
            self.assertEqual(len(said), 1, said)
            self.assertTrue(said[0].endswith(": controller.quorum.fetch.max.bytes\n"), said)


class OnOneProcessor(Broker):
    def command(self):
        return ["taskset", "--cpu-list", str(min(os.sched_getaffinity(0))), *super().command()]


class Containers(unittest.TestCase):
    """What the images of Kafka promise."""

    def test_there_are_no_more_shards_than_processors_that_it_may_use(self):
        with OnOneProcessor() as broker:
            cli(broker, "topic", "create", "t")
            tasks = pathlib.Path(f"/proc/{broker.process.pid}/task")
            self.assertEqual([name for comm in tasks.glob("*/comm") if "shard" in (name := comm.read_text())], [])

    def test_a_new_cluster_has_the_id_of_its_environment_and_an_old_one_its_own(self):
        first, second = "MkU3OEVBNTcwNTJENDM2Qk", "5L6g3nShT-eMCtK--X86sw"
        with Configured("server.properties", "node.id=1\n", {"CLUSTER_ID": first}) as broker:
            with open(os.path.join(broker.data, "meta.properties"), encoding="utf-8") as file:
                self.assertIn(f"cluster.id={first}", file.read())
            broker.variables = {"CLUSTER_ID": second}
            broker.restart("stop")
            self.assertIn(f"already formatted for cluster {first}", "".join(broker.lines))
            cli(broker, "topic", "list")

    def test_signals_of_log_rotation_leave_it_alone(self):
        with Broker() as broker:
            for number in (signal.SIGUSR1, signal.SIGUSR2):
                broker.process.send_signal(number)
            cli(broker, "topic", "create", "t")
            broker.stop()


class Refusals(unittest.TestCase):
    def refused(self, *words, variables=()):
        """The one line that says why."""
        with tempfile.TemporaryDirectory() as directory:
            done = run("env", "-C", directory, *variables, OTTLA, "start", *words, check=False, timeout=30)
            self.assertFalse(os.path.exists(os.path.join(directory, "ottla-data")), "it wrote something")
        lines = [line for line in (done.stdout + done.stderr).decode().splitlines() if " I " not in line]
        self.assertNotEqual(done.returncode, 0, lines)
        self.assertEqual(len(lines), 1, lines)
        return lines[0]

    def test_invalid_values_are_refused_with_one_line_that_names_source_key_and_value(self):
        self.assertIn("--override: num.partitions=many", self.refused("--override", "num.partitions=many"))
        self.assertIn("num.partitions=0", self.refused("--override", "num.partitions=0"))
        self.assertIn("environment: num.partitions=x", self.refused(variables=["KAFKA_NUM_PARTITIONS=x"]))
        self.assertIn("process.roles", self.refused("--override", "process.roles=broker"))
        self.assertIn("listener", self.refused("--override", "listeners=nonsense"))
        self.assertIn("max.connections.per.ip.overrides",
                      self.refused("--override", "max.connections.per.ip.overrides=a"))
        self.assertIn("--overide", self.refused("--overide", "a=b"))

    def test_files_that_cannot_be_read_or_understood_are_named(self):
        self.assertIn("/no/such/file", self.refused("/no/such/file"))
        with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
            file.write("num:\n  partitions: [\n")
            file.flush()
            why = self.refused(file.name)
            self.assertIn(file.name, why)
            self.assertIn("line", why)
        self.assertIn("/proc/nowhere", self.refused("--override", "log.dirs=/proc/nowhere", "--override",
                                                    f"listeners=PLAINTEXT://127.0.0.1:{free_port()}"))

    def test_what_is_no_configuration_is_refused(self):
        with tempfile.TemporaryDirectory() as directory:
            self.assertIn(f"{directory}: is a directory", self.refused(directory))
            page = os.path.join(directory, "README.md")
            with open(page, "w", encoding="utf-8") as file:
                file.write("# Title\n\nProse: about a broker = words\n")
            self.assertIn(f"{page}: not a configuration", self.refused(page))

    def test_protection_that_would_be_missing_is_refused_by_name(self):
        for setting, named in [("authorizer.class.name=com.example.Authorizer", "authorizer.class.name"),
                               ("principal.builder.class=com.example.Names", "principal.builder.class"),
                               ("listener.name.plaintext.plain.sasl.server.callback.handler.class=com.example.Ldap",
                                "plain.sasl.server.callback.handler.class=com.example.Ldap"),
                               ("listeners=SASL_PLAINTEXT://127.0.0.1:0", "GSSAPI"),
                               ("listeners=SSL://127.0.0.1:0", "ssl.keystore.location=/no/such/store")]:
            why = self.refused("--override", setting, "--override", "ssl.keystore.location=/no/such/store")
            self.assertIn(named, why)

    def test_settings_that_only_tune_protection_are_named_once(self):
        with Broker("super.users=User:admin", "ssl.client.auth=none") as broker:
            named = [line for line in broker.lines if "no effect" in line]
            self.assertEqual(len(named), 1, broker.lines)
            self.assertIn("ssl.client.auth, super.users", named[0])
            self.assertEqual([line for line in broker.lines if "unknown setting" in line], [])

    def test_an_address_that_nobody_can_connect_to_is_not_advertised(self):
        self.assertIn("advertised.listeners: clients cannot connect to the wildcard address 0.0.0.0",
                      self.refused("--override", "advertised.listeners=PLAINTEXT://0.0.0.0:9092"))

    def test_two_nodes_that_know_of_each_other_do_not_found_two_clusters(self):
        """Each waits for the other, says so, and leaves its directory as it was."""
        ports = [free_port(following=1) for _ in range(2)]
        servers = ",".join(f"127.0.0.1:{port + 1}" for port in ports)
        for node, port in enumerate(ports):
            broker = Broker(f"node.id={node + 1}", "controller.listener.names=CONTROLLER",
                            f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{port + 1}",
                            f"controller.quorum.bootstrap.servers={servers}")
            broker.READY = re.compile("waiting for one of the controllers")
            with broker:
                self.assertIn(f"127.0.0.1:{ports[1 - node] + 1} to return the cluster id", broker.lines[-1])
                self.assertFalse(os.path.exists(f"{broker.data}/meta.properties"))
                broker.stop()

    def test_the_first_of_three_waits_for_a_second(self):
        """config/cluster.properties names the founders: one of them is no majority."""
        file = os.path.join(os.path.dirname(__file__), "../../config/cluster.properties")
        cluster_id = run(OTTLA, "cluster", "new-id").stdout.decode().strip()
        ports = [free_port(following=1) for _ in range(3)]
        voters = ",".join(f"{node}@127.0.0.1:{port + 1}" for node, port in enumerate(ports, 1))
        with contextlib.ExitStack() as nodes:
            for node, port in enumerate(ports, 1):
                broker = Broker(f"node.id={node}", f"controller.quorum.voters={voters}", f"cluster.id={cluster_id}",
                                f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{port + 1}")
                broker.command = lambda words=broker.command(): [words[0], words[1], file, *words[2:]]
                broker.port, broker.address = port, f"127.0.0.1:{port}"
                if node == 1:
                    broker.READY = re.compile("waiting for a majority of the controllers")
                nodes.enter_context(broker)
            cli(broker, "topic", "create", "t")
            self.assertIn(b"3", cli(broker, "topic", "describe", "t").stdout)

    def test_a_port_or_a_directory_in_use_is_named(self):
        with socket.socket() as other, tempfile.TemporaryDirectory() as directory:
            other.bind(("127.0.0.1", 0))
            other.listen()
            port = other.getsockname()[1]
            self.assertIn(f"127.0.0.1:{port}",
                          self.refused("--override", f"listeners=PLAINTEXT://127.0.0.1:{port}",
                                       "--override", f"log.dirs={directory}/data"))
        with Broker() as broker:
            why = self.refused("--override", f"log.dirs={broker.data}",
                               "--override", f"listeners=PLAINTEXT://127.0.0.1:{free_port()}")
            self.assertIn(broker.data, why)
            broker.restart("kill")  # The lock goes with the process.

    def test_the_settings_document_comes_from_the_binary(self):
        self.assertIn(b"num.partitions", run(OTTLA, "config", "document").stdout)
        self.assertNotEqual(run(OTTLA, "config", "nonsense", check=False).returncode, 0)
        self.assertEqual(run(OTTLA, "nonsense", check=False).returncode, 2)


class Directories(unittest.TestCase):
    """A disk that is not mounted is an empty folder, and so is what a mistyped name makes."""

    def formatted(self, broker):
        lines = [line for line in broker.lines if "formatted" in line]
        broker.lines.clear()
        return lines

    def refused(self, broker):
        _, ended = broker.spawn()
        self.assertTrue(ended.wait(30))
        self.assertNotEqual(broker.process.wait(30), 0)
        why, broker.lines = "".join(broker.lines), []
        return why

    def test_what_a_start_formats_is_told_with_the_cluster(self):
        with Broker() as broker:
            with open(os.path.join(broker.data, "meta.properties"), encoding="utf-8") as file:
                cluster = next(line.strip().split("=")[1] for line in file if line.startswith("cluster.id"))
            lines = self.formatted(broker)
            self.assertEqual(len(lines), 1, lines)
            self.assertIn(f"log directory {broker.data} was empty: formatted it for a new cluster, {cluster}", lines[0])
            broker.restart("stop")
            self.assertEqual(self.formatted(broker), [])

    def test_an_unmounted_disk_beside_others_is_refused_and_served_again_when_it_is_back(self):
        with Broker() as broker:
            first, second = broker.data, os.path.join(broker.directory, "second")
            broker.overrides = [f"log.dirs={first},{second}"]
            broker.restart("stop")
            cli(broker, "topic", "create", "t", "--partitions", "4")
            for partition in range(4):
                cli(broker, "produce", "t", "--partition", str(partition), stdin=b"kept\n")
            broker.stop()
            os.rename(second, second + ".away")
            self.assertIn(f"{second} is empty", self.refused(broker))
            self.assertEqual(os.listdir(second), [], "a mount point stays empty")
            both, broker.overrides = broker.overrides, [f"log.dirs={first}"]
            self.assertIn("2 of this node's replicas", self.refused(broker))
            broker.overrides = both
            os.rename(first, first + ".away")
            os.rename(second, second + ".empty")
            os.rename(second + ".away", second)
            self.assertIn(f"{first} should contain the metadata log but is empty", self.refused(broker))
            self.assertEqual(os.listdir(first), [])
            os.rename(first, first + ".empty")
            os.rename(first + ".away", first)
            broker.start()
            read = cli(broker, "consume", "t", "--from-beginning", "--max-messages", "4").stdout
            self.assertEqual(read, b"kept\n" * 4)

    def test_a_directory_that_is_gone_for_good_is_given_up_by_its_id(self):
        with Broker() as broker:
            first, second = broker.data, os.path.join(broker.directory, "second")
            broker.overrides = [f"log.dirs={first},{second}"]
            broker.restart("stop")
            cli(broker, "topic", "create", "t", "--partitions", "2")
            for partition in range(2):
                cli(broker, "produce", "t", "--partition", str(partition), stdin=b"kept\n")
            broker.stop()
            os.rename(second, second + ".dead")
            lost = re.search(r"ottla.lost.directories=\S{22}", self.refused(broker))[0]
            broker.overrides.append(lost)
            broker.start()
            broker.overrides.remove(lost)
            broker.restart("stop")  # Once is enough.
            read = cli(broker, "consume", "t", "--from-beginning", "--idle-ms", "500").stdout
            self.assertEqual(read, b"kept\n")

    def test_a_moved_log_on_a_disk_that_was_given_up_does_not_replace_its_successor(self):
        with Broker() as broker:
            first, second = broker.data, os.path.join(broker.directory, "second")
            cli(broker, "produce", "t", stdin=b"old\nold\n")
            broker.overrides = [f"log.dirs={first},{second}"]
            broker.restart("stop")
            with contextlib.closing(Connection(broker.port)) as connection:
                target = {"path": second, "topics": [{"name": "t", "partitions": [0]}]}
                connection.succeed("AlterReplicaLogDirs", 1, {"dirs": [target]})
            broker.wait_for_log("has moved to")
            cli(broker, "produce", "t", stdin=b"old\n")
            broker.kill()
            os.rename(second, second + ".dead")
            lost = re.search(r"ottla.lost.directories=\S{22}", self.refused(broker))[0]
            broker.overrides = [lost]
            broker.start()
            cli(broker, "produce", "t", stdin=b"new\n")
            broker.overrides = [f"log.dirs={first},{second}.dead"]
            broker.restart("stop")
            self.assertEqual(cli(broker, "consume", "t", "--from-beginning", "--to-end").stdout, b"new\n")
            broker.wait_for_log(f"If {second}.dead was given up")
            broker.stop()
            closed = run(OTTLA, "storage", "close", first, second + ".dead", check=False)
            self.assertIn(b"If one of them was given up", closed.stderr)
            broker.start()
            self.assertEqual(cli(broker, "consume", "t", "--from-beginning", "--to-end").stdout, b"new\n")

    def test_a_log_on_a_disk_that_was_given_up_is_neither_erased_nor_served(self):
        for moves, count, has_epochs in [(True, 1, True), (True, 5, True), (True, 5, False), (False, 1, True)]:
            new = b"new\n" * count
            with self.subTest(moves=moves, count=count, has_epochs=has_epochs), Broker() as broker:
                first = broker.data
                old, second = (os.path.join(broker.directory, name) for name in ("old", "second"))
                broker.overrides = [f"log.dirs={first},{old}", f"cordoned.log.dirs={first}"]
                broker.restart("stop")
                cli(broker, "produce", "t", stdin=b"old\nold\n")
                broker.stop()
                os.rename(old, old + ".dead")
                lost = re.search(r"ottla.lost.directories=\S{22}", self.refused(broker))[0]
                broker.overrides = [lost] if moves else [lost, f"log.dirs={first},{second}"]
                broker.start()
                cli(broker, "produce", "t", stdin=new)
                if moves:
                    broker.overrides = [f"log.dirs={first},{second}"]
                    broker.restart("stop")
                    with contextlib.closing(Connection(broker.port)) as connection:
                        target = {"path": second, "topics": [{"name": "t", "partitions": [0]}]}
                        connection.succeed("AlterReplicaLogDirs", 1, {"dirs": [target]})
                    broker.wait_for_log("has moved to")
                broker.stop()
                if not has_epochs:
                    os.remove(os.path.join(second, "t-0", "leader-epoch-checkpoint"))
                segment = pathlib.Path(old + ".dead", "t-0", f"{0:020}.log")
                closed = run(OTTLA, "storage", "close", first, old + ".dead", second, check=False)
                self.assertIn(b"exists in both", closed.stderr)
                broker.overrides = [f"log.dirs={old}.dead,{first},{second}", f"metadata.log.dir={first}"]
                broker.start()
                self.assertEqual(cli(broker, "consume", "t", "--from-beginning", "--to-end").stdout, new)
                broker.wait_for_log(f"If {old}.dead was given up" if moves else "exists in both")
                broker.stop()
                self.assertEqual(segment.read_bytes().count(b"old"), 2)

    def test_a_deleted_meta_properties_is_named(self):
        with Broker() as broker:
            for how in ("stop", "kill"):
                getattr(broker, how)()
                name = os.path.join(broker.data, "meta.properties")
                os.rename(name, name + ".away")
                self.assertIn(f"{broker.data} contains logs but no meta.properties", self.refused(broker))
                os.rename(name + ".away", name)
                broker.start()


class Signals(unittest.TestCase):
    def test_a_terminal_that_goes_is_a_clean_stop_unless_the_signal_is_ignored(self):
        with Broker() as broker:
            broker.process.send_signal(signal.SIGHUP)
            self.assertEqual(broker.process.wait(30), 0)
            self.assertTrue(os.path.exists(os.path.join(broker.data, ".kafka_cleanshutdown")))
            old = signal.signal(signal.SIGHUP, signal.SIG_IGN)  # As nohup does for its child.
            try:
                broker.start()
            finally:
                signal.signal(signal.SIGHUP, old)
            broker.process.send_signal(signal.SIGHUP)
            cli(broker, "topic", "list")
            broker.stop()


class Restart(unittest.TestCase):
    def seconds_until_served(self, broker):
        """From exec to the first record acknowledged."""
        begun = time.monotonic()
        broker.start()
        wire = Wire(broker.port)
        self.assertEqual(wire.produce("t", batch([b"again"]))[0], 0)
        wire.close()
        return time.monotonic() - begun

    def test_a_restart_after_kill_9_does_not_wait_for_its_own_earlier_registration(self):
        with Broker() as broker:
            cli(broker, "topic", "create", "t", "--partitions", "1")
            best = {}
            for _ in range(ROUNDS):
                for how in ("stop", "kill"):
                    getattr(broker, how)()
                    best[how] = min(best.get(how, 60), self.seconds_until_served(broker))
        # Twice a clean start, and something for a busy machine: far from a session.
        self.assertLess(best["kill"], 2 * best["stop"] + 1, best)
        self.assertLess(best["kill"], SESSION_SECONDS / 3)


if __name__ == "__main__":
    unittest.main()
