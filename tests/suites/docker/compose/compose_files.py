# SPDX-License-Identifier: Apache-2.0
"""One test for each file in files/. The names of the images are replaced, and nothing else.

Every service must become healthy or exit with 0. Then the file's `x-test`, which Compose ignores, says what to check:

    host      bootstrap address for kcat on this machine, which produces and consumes
    client    librdkafka properties for that, or a list of several sets
    rejected  properties with which it must fail
    network   bootstrap address for the image's tools in another container
    brokers   how many there are; 1 by default
    topics    partition counts of topics that must exist
    log       text in the log of some service; `warns`: text of the only warnings that are expected
    keeps     whether the records outlive `down` and `up`
"""

import json
import pathlib
import re
import shutil
import tempfile
import unittest

import yaml
from tests.suites.docker.engine import IMAGE, Project, inspect, logs, run, warnings_in
from tests.support.harness import wait_until

FILES = pathlib.Path(__file__).resolve().parent / "files"
RECORDS = [f"record {number}" for number in range(20)]


def make_secrets(folder):
    """A CA and one key for brokers and clients. Like keytool since Java 9, it writes PKCS12 under the name .jks."""
    folder.mkdir()
    request = ["openssl", "req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-x509"]
    request += ["-days", "365"]
    run(*request, "-subj", "/CN=test CA", "-keyout", "ca.key", "-out", "kafka.truststore.pem", cwd=folder)
    request += ["-subj", "/CN=kafka", "-CA", "kafka.truststore.pem", "-CAkey", "ca.key"]
    request += ["-addext", "subjectAltName=DNS:localhost,DNS:kafka", "-addext", "basicConstraints=CA:false"]
    run(*request, "-keyout", "kafka.keystore.key", "-out", "kafka.keystore.pem", cwd=folder)
    export = ["openssl", "pkcs12", "-export", "-passout", "pass:changeit"]
    run(*export, "-inkey", "kafka.keystore.key", "-in", "kafka.keystore.pem", "-out", "kafka.keystore.jks", cwd=folder)
    run(*export, "-nokeys", "-in", "kafka.truststore.pem", "-out", "kafka.truststore.jks", cwd=folder)
    (folder / "credentials").write_text("changeit\n")
    shutil.copy(FILES / "kafka_jaas.conf", folder)
    run("chmod", "-R", "a+r", folder)


class ComposeFiles(unittest.TestCase):
    def check(self, file):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "project")
        shutil.copytree(FILES, self.folder)
        make_secrets(self.folder / "secrets")
        (self.folder / file.name).write_text(re.sub(r"(?m)^(\s*image:).*", rf"\1 {IMAGE}", file.read_text()))
        self.expected = yaml.safe_load(file.read_text())["x-test"]
        self.project = Project(file.stem, self.folder / file.name)
        self.addCleanup(self.project, "down", "-v", "-t", "0")
        clients = self.expected.get("client", {})
        clients = clients if isinstance(clients, list) else [clients]

        self.start()
        self.check_metadata(clients[0])
        for number, client in enumerate(clients):
            self.kcat(client, "-P", "-t", f"check-{number}", stdin="\n".join(RECORDS) + "\n")
            self.check_records(client, f"check-{number}")
        if "rejected" in self.expected:
            self.assertNotEqual(self.kcat(self.expected["rejected"], "-L", "-m", "1", check=False).returncode, 0)
        if "network" in self.expected:
            self.check_from_network()
        if self.expected.get("keeps"):
            self.project("down", "-t", "1")
            self.start()
            self.check_records(clients[0], "check-0")

    def start(self):
        self.project("up", "-d")
        containers = self.project.containers().values()

        def log():
            return "".join(map(logs, containers))

        def has_settled(name):
            state = inspect(name)["State"]
            self.assertEqual(state["ExitCode"], 0, log() if state["ExitCode"] else "")
            return state["Status"] == "exited" or state["Health"]["Status"] == "healthy"

        wait_until(lambda: all(map(has_settled, containers)), 60, what=log)
        wait_until(lambda: self.expected.get("log", "") in log(), 20, what=log)
        # Nodes of a cluster warn while they wait for each other.
        about_settings = [
            line for line in warnings_in(log()) if re.search("setting|KAFKA_|volume|root|listener ", line)
        ]
        self.assertEqual([line for line in about_settings if not re.search(self.expected.get("warns", "^$"), line)], [])

    def kcat(self, client, *words, **options):
        properties = [word for key, value in client.items() for word in ("-X", f"{key}={value}")]
        return run("kcat", "-b", self.expected["host"], *properties, *words, cwd=self.folder, timeout=60, **options)

    def check_metadata(self, client):
        wanted = self.expected.get("brokers", 1), self.expected.get("topics", {})

        def found():
            metadata = json.loads(self.kcat(client, "-L", "-J").stdout)
            topics = {topic["topic"]: len(topic["partitions"]) for topic in metadata["topics"]}
            return len(metadata["brokers"]), {name: count for name, count in topics.items() if name in wanted[1]}

        wait_until(lambda: found() == wanted, 20, what=found)

    def check_records(self, client, topic):
        read = self.kcat(client, "-C", "-t", topic, "-o", "beginning", "-c", len(RECORDS)).stdout
        self.assertEqual(sorted(read.splitlines()), sorted(RECORDS))

    def check_from_network(self):
        options = f"--bootstrap-server {self.expected['network']} --topic inside"
        script = (
            f"kafka-console-producer {options} && kafka-console-consumer {options} --from-beginning --max-messages 1"
        )
        command = ["docker", "run", "--rm", "-i", "--network", self.project.network, IMAGE, "bash", "-c", script]
        self.assertEqual(run(*command, stdin="a\n").stdout, "a\n")


for path in sorted(FILES.glob("*.yaml")):
    setattr(ComposeFiles, f"test_{path.stem.replace('-', '_')}", lambda self, file=path: self.check(file))
