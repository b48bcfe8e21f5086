# SPDX-License-Identifier: Apache-2.0
"""Files and variables as operators write them, given to the real binary.

It covers app/client_file, app/environment, app/setting_warnings and node/listener_checks.
"""

import pathlib
import tempfile
import unittest

from tests.support.harness import OTTLA, Broker, cli, free_port, run

AUTHORIZER = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"
PROVIDER = "org.apache.kafka.common.config.provider.FileConfigProvider"
VOTERS = "controller.quorum.voters=1@127.0.0.1:{controller},2@127.0.0.1:1,3@127.0.0.1:2"
SASL = [
    "listeners=SASL_PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}",
    "controller.listener.names=CONTROLLER",
    "sasl.enabled.mechanisms=PLAIN",
    f'listener.name.sasl_plaintext.plain.sasl.jaas.config={PLAIN} username="a" password="p" user_a="p";',
]
MAP = "listener.security.protocol.map=SASL_PLAINTEXT:SASL_PLAINTEXT, CONTROLLER: PLAINTEXT"
INTER_BROKER = ["inter.broker.listener.name=SASL_PLAINTEXT", "sasl.mechanism.inter.broker.protocol=PLAIN"]


class Node(Broker):
    """Started with a file of these lines, in which {port} and {controller} are free ports."""

    def __init__(self, *lines, name="server.properties", encoding="utf-8", variables=None):
        super().__init__()
        self.port = free_port(following=1)
        self.address = f"127.0.0.1:{self.port}"
        self.variables = [self.with_ports(f"{key}={value}") for key, value in (variables or {}).items()]
        self.file = self.write(name, self.with_ports("\n".join(lines)), encoding)

    def with_ports(self, text):
        return text.replace("{port}", str(self.port)).replace("{controller}", str(self.port + 1))

    def write(self, name, text, encoding="utf-8"):
        path = pathlib.Path(self.directory, name)
        path.write_bytes(text.encode(encoding))
        return str(path)

    def command(self):
        return ["env", *self.variables, OTTLA, "start", self.file, "--override", "admin.listener="]

    def warnings(self):
        return "".join(line for line in self.lines if " W " in line)

    def login(self, user, password, module=PLAIN):
        mechanism = "PLAIN" if module == PLAIN else "SCRAM-SHA-512"
        return [
            "--timeout-ms",
            "5000",
            "--command-config",
            self.write(
                "client.properties",
                f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\n"
                f'sasl.jaas.config={module} username="{user}" password="{password}";',
            ),
        ]

    def admits(self, *login):
        return cli(self, "topic", "list", *self.login(*login), check=False).returncode == 0


class Protection(unittest.TestCase):
    def refusal(self, *lines):
        node = Node(*lines, "cluster.id=test")
        try:
            done = run("env", "-C", node.directory, *node.command(), check=False, timeout=10)
        finally:
            node.__exit__(None)
        self.assertEqual(done.returncode, 1)
        return done.stderr.decode()

    def test_a_controller_listener_needs_a_protocol_beside_a_protected_listener(self):
        self.assertIn("listener CONTROLLER has no security protocol", self.refusal(*SASL))

    def test_an_open_listener_between_nodes_is_named(self):
        with Node(*SASL, MAP) as node:
            self.assertIn("the controller listener CONTROLLER is PLAINTEXT", node.warnings())
        with Node(*SASL, "listeners=SASL_PLAINTEXT://127.0.0.1:{port},PLAINTEXT://127.0.0.1:{controller}") as node:
            self.assertIn("the inter-broker listener PLAINTEXT is PLAINTEXT", node.warnings())

    def test_nodes_that_could_not_work_together_do_not_start(self):
        sasl_controller = [
            MAP.replace(" PLAINTEXT", "SASL_PLAINTEXT"),
            "sasl.mechanism.controller.protocol=PLAIN",
            SASL[-1].replace("sasl_plaintext", "controller"),
        ]
        for lines, cause in [
            ([], "the inter-broker listener PLAINTEXT is not among this broker's listeners"),
            ([*INTER_BROKER, "inter.broker.listener.name=CONTROLLER"], "listener CONTROLLER is not among"),
            (
                [SASL[0] + ",PLAINTEXT://127.0.0.1:0", "advertised.listeners=SASL_PLAINTEXT://a:1"],
                "broker's advertised.listeners",
            ),
            (
                [*INTER_BROKER, "sasl.enabled.mechanisms=SCRAM-SHA-512"],
                "protocol=PLAIN is not in sasl.enabled.mechanisms",
            ),
            ([*INTER_BROKER, "security.inter.broker.protocol=SASL_SSL"], "set only one of them"),
            ([*INTER_BROKER, AUTHORIZER, "super.users=User:a"], "they connect as User:ANONYMOUS"),
            ([*INTER_BROKER, *sasl_controller, AUTHORIZER, "super.users=User:b"], "add User:a to super.users"),
        ]:
            with self.subTest(cause):
                self.assertIn(cause, self.refusal(*SASL, MAP, VOTERS, *lines))

    def test_an_authorizer_behind_a_byte_order_mark_or_in_bitnamis_variables_is_enforced(self):
        listeners = "PLAINTEXT://127.0.0.1:{port}"
        bitnami = {"KAFKA_CFG_AUTHORIZER_CLASS_NAME": AUTHORIZER.partition("=")[2], "KAFKA_CFG_LISTENERS": listeners}
        for node in (
            Node(AUTHORIZER, f"listeners={listeners}", encoding="utf-8-sig"),
            Node("node.id=1", variables=bitnami),
            Node(AUTHORIZER, f"listeners={listeners}", variables={"KAFKA_CFG_AUTHORIZER_CLASS_NAME": ""}),
        ):
            with node:
                self.assertIn(b"uthoriz", cli(node, "topic", "create", "t", check=False).stderr)

    def test_an_empty_variable_that_removes_a_value_of_the_file_is_named(self):
        empty = {"KAFKA_AUTHORIZER_CLASS_NAME": ""}
        with Node(AUTHORIZER, "listeners=PLAINTEXT://127.0.0.1:{port}", variables=empty) as node:
            self.assertIn("KAFKA_AUTHORIZER_CLASS_NAME is empty, and removes", node.warnings())


class Files(unittest.TestCase):
    def test_a_password_is_the_same_in_every_encoding(self):
        users = f'listener.name.sasl_plaintext.plain.sasl.jaas.config={PLAIN} \\\r  user_a="gr\\u00fcn" user_b="grün";'
        with Node(*SASL, MAP, users, encoding="latin-1") as node:
            self.assertEqual(
                [node.admits("a", "grün"), node.admits("b", "gr\\u00fcn"), node.admits("a", "gru00fcn")],
                [True, True, False],
            )

    def test_a_jaas_file_has_system_properties_and_a_listeners_section_replaces_the_general_one(self):
        with tempfile.NamedTemporaryFile("w") as file:
            file.write(
                f'KafkaServer {{ {PLAIN} user_a="p"; }};\n'
                f'sasl_plaintext.KafkaServer {{ {PLAIN} user_b="${{secret}}"; {PLAIN} user_c="p"; }};'
            )
            file.flush()
            options = {"KAFKA_OPTS": f"-Dsecret=s -Djava.security.auth.login.config==file:{file.name}"}
            with Node(*SASL[:-1], MAP, variables=options) as node:
                self.assertEqual(
                    [node.admits("a", "p"), node.admits("b", "s"), node.admits("c", "p")], [False, True, True]
                )

    def test_any_cluster_id_is_kept_over_a_restart(self):
        for cluster_id in ("q1Sh+9/ISia/zwGINzRvyQ==", 'grün "1": \\'):
            with Node("listeners=PLAINTEXT://127.0.0.1:{port}", variables={"CLUSTER_ID": cluster_id}) as node:
                node.restart("stop")
                told = run(
                    "bash",
                    "-c",
                    'exec -a kafka-cluster "$@"',
                    "-",
                    OTTLA,
                    "cluster-id",
                    "--bootstrap-server",
                    node.address,
                )
                self.assertEqual(told.stdout.decode(), f"Cluster ID: {cluster_id}\n")
                self.assertNotIn("already formatted for cluster", "".join(node.lines))

    def test_users_in_yaml_sequences_and_a_password_with_crlf(self):
        with Node(
            "listeners: SASL_PLAINTEXT://127.0.0.1:{port}",
            "sasl:",
            "  enabled.mechanisms: [SCRAM-SHA-512]",
            AUTHORIZER.replace("=", ": "),
            "super.users: [User:u, User:CN=a,O=b, User:v]",
            "ottla.first.users: [u:one, v:two]",
            name="broker.YAML",
        ) as node:
            cli(node, "topic", "create", "t", *node.login("v", "two", SCRAM))
            cli(node, "user", "set", "x", *node.login("u", "one", SCRAM), stdin=b"sekret\r\n")
            self.assertTrue(node.admits("x", "sekret", SCRAM))

    def test_a_command_config_may_have_providers_blanks_and_unknown_keys(self):
        with Node(*SASL, MAP) as node:
            secrets = node.write("secrets.properties", "password=old\npassword=p\n")
            file = node.write(
                "client.properties",
                "\r\n".join(
                    [
                        "security.protocol = sasl_plaintext ",
                        "sasl.mechanism=PLAIN\t",
                        "config.providers=file",
                        f"config.providers.file.class={PROVIDER} ",
                        "ssl.unknown=1",
                        "sasl.unknown=1",
                        "acks=${file:/none:x}",
                        f'sasl.jaas.config={PLAIN} username="a" password="${{file:{secrets}:password}}";',
                    ]
                ),
                "utf-8-sig",
            )
            cli(node, "topic", "create", "t", "--command-config", file)


if __name__ == "__main__":
    unittest.main()
