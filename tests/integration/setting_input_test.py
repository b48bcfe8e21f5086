# SPDX-License-Identifier: Apache-2.0
"""Secrets in settings stay hidden, variables can be seen and ignored, and Ottla's words take any letter case."""

import contextlib
import os
import pathlib
import subprocess
import tempfile
import unittest

from tests.integration.messages import Connection
from tests.support.harness import OTTLA, Broker, cli, free_port

TOPIC, BROKER, GROUP = 2, 4, 32
SECRET = "7654321"


def described(broker, kind, name):
    with contextlib.closing(Connection(broker.port)) as connection:
        resource = {"resource_type": kind, "resource_name": name, "configuration_keys": None}
        response = connection.succeed("DescribeConfigs", 4, {"resources": [resource], "include_synonyms": True})
    return {config["name"]: config for config in response["results"][0]["configs"]}


class WithFile(Broker):
    def __init__(self, text, variable):
        super().__init__()
        self.file, self.variable = pathlib.Path(self.directory, "server.properties"), variable
        self.file.write_text(text)

    def command(self):
        return ["env", self.variable, *super().command(), str(self.file)]


class SettingInput(unittest.TestCase):
    def with_file(self, verb, text, code, **variables):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        file = pathlib.Path(directory, "server.properties")
        file.write_text(f"log.dirs={directory}/data\nlisteners=PLAINTEXT://127.0.0.1:{free_port()}\n{text}\n")
        words = [OTTLA, *verb.split(), str(file)]
        done = subprocess.run(words, env=os.environ | variables, capture_output=True, timeout=60, check=False)
        said = (done.stdout + done.stderr).decode()
        self.assertEqual(done.returncode, code, said)
        return said

    def test_a_sensitive_setting_stays_hidden_after_a_change_at_run_time(self):
        names = "log.retention.ms", "max.connections"
        with Broker(f"ottla.sensitive.settings={','.join(names)}", "log.retention.ms=1234567") as broker:
            cli(broker, "config", "alter", "brokers", "--set", f"log.retention.ms={SECRET}")
            for name in (*names, "listener.name.plaintext.max.connections"):
                cli(broker, "config", "alter", "broker", "1", "--set", f"{name}={SECRET}")
            for name in ("", "1"):
                configs = described(broker, BROKER, name)
                self.assertNotIn(SECRET, str(configs))
                self.assertTrue(configs["log.retention.ms"]["is_sensitive"])
            broker.stop()
            self.assertNotIn(SECRET, "".join(broker.lines))

    def test_an_error_quotes_no_part_of_a_hidden_value(self):
        sasl = "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT"
        for name, line in (
            ("super.users", f"super.users=User:admin;a{SECRET}"),
            ("Super.Users", f"super.users=a{SECRET}"),
            ("sasl.enabled.mechanisms", f"{sasl}\nsasl.enabled.mechanisms=SCRAM-SHA-256,M{SECRET}"),
            ("sasl.enabled.mechanisms", f"{sasl}\nlistener.name.plaintext.sasl.enabled.mechanisms=M{SECRET}"),
            ("ssl.principal.mapping.rules", f"ssl.principal.mapping.rules=DEFAULT,RULE:{SECRET}"),
            ("authorizer.class.name", f"authorizer.class.name=com.example.A{SECRET}"),
            ("advertised.listeners", f"advertised.listeners=no address {SECRET}"),
        ):
            for verb in ("config check", "start"):
                with self.subTest(line=line, verb=verb):
                    said = self.with_file(verb, f"ottla.sensitive.settings={name}\n{line}", 1)
                    self.assertEqual((SECRET in said, "(hidden)" in said), (False, True), said)
        provider = "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider"
        provided = f"config.providers=env\n{provider}\nsuper.users=${{env:ADMINS}}"
        self.assertIn("super.users: (hidden)", self.with_file("start", provided, 1, ADMINS=f"User:a;b{SECRET}"))

    def test_a_rejected_change_does_not_quote_a_hidden_value(self):
        with Broker("ottla.sensitive.settings=log.retention.ms,cordoned.log.dirs") as broker:
            for change in (
                f"brokers --set log.retention.ms={SECRET}x",
                f"broker 1 --set log.retention.ms={SECRET}x",
                f"broker 1 --set cordoned.log.dirs=/{SECRET}",
            ):
                said = cli(broker, "config", "alter", *change.split(), check=False).stderr.decode()
                self.assertEqual((SECRET in said, "(hidden)" in said), (False, True), said)

    def test_a_name_that_hides_nothing_gets_a_warning(self):
        for names, hint in (("broker.rak", "did you mean broker.rack"), ("broker.rack;super.users", "commas")):
            said = self.with_file("config check --strict", f"ottla.sensitive.settings={names}", 1)
            self.assertRegex(said, f"hides nothing .{hint}")
        text = f"ottla.sensitive.settings=Broker.Rack\nbroker.rack={SECRET}"
        self.assertNotIn(SECRET, self.with_file("config check --strict", text, 0))

    def test_a_login_in_a_url_is_shown_nowhere(self):
        for line in (
            f"ottla.remote.storage=s3://KEY:{SECRET}@bucket",
            f"ottla.remote.storage=s3://KEY:a/b@{SECRET}/c@bucket/prefix",
            f"ottla.remote.storage=s3://bucket?access_key=KEY&secret_key={SECRET}",
            f"ottla.rest.listener=https://user:{SECRET}@127.0.0.1:1",
            f"ottla.rest.listener=user:{SECRET}@127.0.0.1:1,b",
            f"ottla.remote.storage=KEY:{SECRET}@bucket\nnum.partitions=x",
            f"sasl.oauthbearer.jwks.endpoint.url=user:{SECRET}@127.0.0.1:1/keys\nnum.partitions=x",
            f"num.partitions=http://user:{SECRET}@host",
            f"num.partitions=x {SECRET}\nottla.sensitive.settings=num.partitions",
        ):
            for verb in ("config check", "config check --output json", "start"):
                with self.subTest(line=line, verb=verb):
                    self.assertNotIn(SECRET, self.with_file(verb, line, 1))
        with Broker(f"sasl.oauthbearer.token.endpoint.url=https://user:{SECRET}@127.0.0.1:1/token") as broker:
            self.assertNotIn(SECRET, str(described(broker, BROKER, "1")))

    def test_a_variable_that_overrides_a_file_is_logged_by_name_and_can_be_ignored(self):
        for text, codec in (("num.partitions=2", "gzip"), ("ottla.environment.enable=false", "producer")):
            with WithFile(text, "KAFKA_COMPRESSION_TYPE=gzip") as broker:
                self.assertEqual(described(broker, BROKER, "1")["compression.type"]["value"], codec)
                log = "".join(broker.lines)
                self.assertEqual(("KAFKA_COMPRESSION_TYPE" in log, "gzip" in log), (codec == "gzip", False))
        said = self.with_file("config check --strict", "", 0, KAFKA_COMPRESSION_TYPE="gzip")
        self.assertIn("KAFKA_COMPRESSION_TYPE sets compression.type", said)
        for switch in ("KAFKA_OTTLA_ENVIRONMENT_ENABLE", "KAFKA_CFG_OTTLA_ENVIRONMENT_ENABLE"):
            self.with_file("config check --strict", "", 0, KAFKA_COMPRESSION_TYPE="none", **{switch: "False"})

    def test_an_error_names_its_variable_and_the_way_to_ignore_it(self):
        for name, value in {
            "KAFKA_COMPRESSION_TYPE": "none",
            "KAFKA_CFG_NUM_PARTITIONS": "many",
            "KAFKA_BROKER_RACK": "\\u12",
            "KAFKA_INTER_BROKER_LISTENER_NAME": "NOWHERE",
            "KAFKA_LISTENERS": "no-address",
            "KAFKA_CONFIG_PROVIDERS": "vault",
            "KAFKA_OTTLA_MIRROR_DR_CLIENT_ID": "copy",
            "KAFKA_SSL_KEY_CREDENTIALS": "no-such-file",
        }.items():
            with self.subTest(name):
                for verb in ("start", "config check"):
                    error = self.with_file(verb, "", 1, **{name: value}).splitlines()[-1]
                    self.assertRegex(error, f"{name}.*ottla.environment.enable=false")
                self.with_file("config check --strict", "ottla.environment.enable=false", 0, **{name: value})

    def test_nan_is_refused_from_the_file_the_environment_and_the_admin_api(self):
        pair = "log.cleaner.io.max.bytes.per.second=NaN"
        refusal = f"{pair}: must be a number"
        for verb in ("start", "config check"):
            self.assertIn(refusal, self.with_file(verb, pair, 1))
            self.assertIn(refusal, self.with_file(verb, "", 1, KAFKA_LOG_CLEANER_IO_MAX_BYTES_PER_SECOND="NaN"))
        with Broker() as broker:
            for resource in ("brokers", "broker 1"):
                done = cli(broker, "config", "alter", *resource.split(), "--set", pair, check=False)
                self.assertEqual(done.returncode, 1)
                self.assertIn(refusal, done.stderr.decode())

    def test_words_take_any_case_and_are_stored_as_documented(self):
        with Broker("ottla.durability=Power", "ottla.log.format=TEXT", "ottla.log.level=Info") as broker:
            cli(broker, "topic", "create", "t", "--config", "ottla.deletion.protection=TRUE")
            cli(broker, "config", "alter", "group", "g", "--set", "ottla.share.ordering=KEY")
            words = "--set", "ottla.backup.continuous=ALL", "--set", "ottla.balancer.mode=Full"
            cli(broker, "config", "alter", "brokers", *words)
            self.assertEqual(described(broker, BROKER, "1")["ottla.durability"]["value"], "power")
            for kind, resource, name, value in (
                (BROKER, "", "ottla.backup.continuous", "all"),
                (BROKER, "", "ottla.balancer.mode", "full"),
                (GROUP, "g", "ottla.share.ordering", "key"),
                (TOPIC, "t", "ottla.deletion.protection", "true"),
            ):
                self.assertEqual(described(broker, kind, resource)[name]["value"], value)
            refused = cli(broker, "config", "alter", "brokers", "--set", "compression.type=GZIP", check=False)
            self.assertEqual(refused.returncode, 1, "Kafka's settings keep Kafka's rules")
            broker.stop()
            stored = b"".join(path.read_bytes() for path in pathlib.Path(broker.data).glob("__cluster_meta*/*.log"))
            self.assertIn(b"ottla.backup.continuous\x04all", stored)


if __name__ == "__main__":
    unittest.main()
