# SPDX-License-Identifier: Apache-2.0
"""A source behind TLS, SCRAM and ACLs: what `create` names, where the login appears, and which ACLs are copied."""

import base64
import pathlib
import tempfile
import types
import unittest

from tests.integration.console_client import AUTHORIZER, SecuredCluster
from tests.integration.mirrors import create, do, failure, notes, rows, wait_for
from tests.support.harness import OTTLA, Broker, free_port, run, wait_until

SECRET = "correct-horse-battery"


class Secured(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        key, self.certificate, store = (self.folder / name for name in ("key.pem", "certificate.pem", "store.pem"))
        request = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=source -addext subjectAltName=IP:127.0.0.1"
        run(*request.split(), "-keyout", str(key), "-out", str(self.certificate))
        store.write_text(key.read_text() + self.certificate.read_text())
        self.secured = types.SimpleNamespace(address=f"127.0.0.1:{free_port()}")
        self.source = Broker(AUTHORIZER, "super.users=User:ANONYMOUS", "sasl.enabled.mechanisms=SCRAM-SHA-512")
        self.source.overrides += [f"listeners=PLAINTEXT://{self.source.address},SASL_SSL://{self.secured.address}"]
        self.source.overrides += ["ssl.keystore.type=PEM", f"ssl.keystore.location={store}"]
        self.enterContext(self.source)
        self.copy = self.enterContext(SecuredCluster(3, "ottla.audit.file=audit.log"))
        do(self.source, "user set mirror", SECRET)
        do(self.source, "topic create t")
        do(self.source, "produce t", "a\n")

    def login(self, password, protocol="SASL_SSL", trusts=True):
        module = "org.apache.kafka.common.security.scram.ScramLoginModule"
        lines = [f"security.protocol={protocol}", "sasl.mechanism=SCRAM-SHA-512"]
        lines += [f'sasl.jaas.config={module} required username="mirror" password="{password}";']
        lines += ["ssl.truststore.type=PEM", f"ssl.truststore.location={self.certificate}"] * trusts
        file = self.folder / "client.properties"
        file.write_text("\n".join(lines))
        return file

    def test_logins_permissions_and_acls(self):
        line = f"mirror create m --source {self.secured.address} --set acls.enable=true"
        self.assertIn("security.protocol", failure(self.copy, line))
        self.assertIn("certificate", failure(self.copy, f"{line} --source-config {self.login(SECRET, trusts=False)}"))
        self.assertIn("rejected the login", failure(self.copy, f"{line} --source-config {self.login('wrong')}"))
        login = f"--source-config {self.login(SECRET)}"
        for missing, grant in (
            ("Read and DescribeConfigs", "describe topic:t"),
            ("Read on the topics t", "read topic:t"),
            ("DescribeConfigs on the topics t", "describe_configs topic:t"),
            ("Describe on the groups", "describe group:*"),
            ("Describe on the cluster", "describe cluster"),
        ):
            self.assertIn(missing, failure(self.copy, f"{line} {login}"))
            do(self.source, f"acl allow mirror {grant}")
        self.assertEqual(rows(self.copy, "mirror list"), [])

        do(self.copy, "acl allow local read topic:t")
        do(self.source, "acl deny app write topic:t")
        create(self.copy, self.secured, f"{login} --set acls.enable=true")
        wait_for(self.copy, "t", log_end=1)
        wait_until(lambda: len(rows(self.copy, "acl list")) == 6)
        do(self.source, "acl remove --user app --widen-access")
        wait_until(lambda: "User:app" not in do(self.copy, "acl list"))
        self.assertIn("User:local", do(self.copy, "acl list"))
        self.assertIn("new address", failure(self.copy, f"mirror alter m --source {self.source.address}"))

        shown = do(self.copy, "mirror describe m --settings") + notes(self.copy)
        shown += failure(self.copy, "config describe topic '#mirror-login/m'")
        for node in self.copy.nodes:
            segment = next(pathlib.Path(node.data).glob("__cluster_metadata-0/*.log"))
            shown += "".join(node.lines) + run(OTTLA, "inspect", str(segment), check=False).stdout.decode()
            shown += pathlib.Path(node.directory, "audit.log").read_text()
        self.assertIn("[hidden]", shown)
        for form in (SECRET, *(base64.b64encode(SECRET[start:][:15].encode()).decode() for start in range(3))):
            self.assertNotIn(form, shown)

    def test_the_operator_needs_permissions_on_the_cluster(self):
        do(self.copy, "user set mirror", SECRET)
        listeners = [one for one in self.copy.nodes[0].overrides if one.startswith("listeners=")]
        user = types.SimpleNamespace(address=listeners[-1].rpartition("//")[2])
        login = f"--command-config {self.login(SECRET, 'SASL_PLAINTEXT', trusts=False)}"
        self.assertIn("Describe on the cluster", failure(user, f"mirror list {login}"))
        do(self.copy, "acl allow mirror describe,alter_configs cluster")
        self.assertIn("Alter on the cluster", failure(user, f"mirror create m --source {self.source.address} {login}"))
        do(self.copy, "acl allow mirror alter cluster")
        create(user, self.source, login)
        audit = pathlib.Path(self.copy.nodes[0].directory, "audit.log")
        wait_until(lambda: any("--source" in one and "User:mirror" in one for one in audit.read_text().splitlines()))
