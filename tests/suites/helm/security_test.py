# SPDX-License-Identifier: Apache-2.0
"""TLS, users, the schema registry, clients outside, and the rights of the pods."""

import json
import socket
import ssl

from release import PODS, SECURE, Release
from tests.support.harness import run


class Security(Release):
    def serial(self):
        context = ssl.create_default_context(cafile=self.folder / "ca.crt")
        with socket.create_connection((self.address("ottla-0"), 9092)) as plain:
            with context.wrap_socket(plain, server_hostname=f"ottla-0.{self.domain}") as secure:
                return int(secure.getpeercert()["serialNumber"], 16)

    def as_user(self, user, password, *words, protocol="SASL_SSL"):
        settings = (
            f"security.protocol={protocol}\nsasl.mechanism=SCRAM-SHA-512\n"
            "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required "
            f'username="{user}" password="{password}";\n'
        )
        settings += "ssl.truststore.location=/etc/ottla/tls/ca.crt\n" if protocol == "SASL_SSL" else ""
        self.kubectl("exec", "-i", "ottla-1", "--", "bash", "-c", "cat >/tmp/client", stdin=settings.encode())
        options = ["--bootstrap-server", f"ottla-0.{self.domain}:9092", "--command-config", "/tmp/client"]
        done = self.kubectl("exec", "ottla-1", "--", "ottla", *words, *options, "--timeout-ms", "5000", check=False)
        return done.returncode == 0

    def test_tls_users_and_acls_follow_their_secrets(self):
        self.issue_certificate(1)
        self.put_secret("users", admin="a;b: c\n", billing="first")
        self.deploy("--wait", **SECURE)
        self.write()
        self.wait(lambda: self.as_user("admin", "a;b: c", "topic", "create", "t"))
        self.assertTrue(self.as_user("billing", "first", "topic", "list"))
        self.assertFalse(self.as_user("billing", "first", "topic", "delete", "t"))
        self.assertFalse(self.as_user("billing", "wrong", "topic", "list"))
        self.assertEqual(self.serial(), 1)
        self.issue_certificate(2)
        self.put_secret("users", admin="a;b: c\n", billing="second")
        self.wait(lambda: self.as_user("billing", "second", "topic", "list") and self.serial() == 2)
        self.assertFalse(self.as_user("billing", "first", "topic", "list"))
        self.lose_volumes("ottla-2")
        self.wait_logged("ottla-2", "from their leaders")
        self.wait_ready()
        self.assert_complete()

    def test_tls_is_turned_on_by_deleting_all_pods(self):
        self.deploy("--wait")
        self.write()
        self.issue_certificate(1)
        self.deploy(tls=SECURE["tls"])
        self.wait(lambda: "/etc/ottla/tls" in str(self.pods().get("ottla-2")))
        self.delete_pods(*PODS)
        self.wait(self.is_updated)
        self.assertEqual(self.serial(), 1)
        self.assert_complete()

    def registry(self, pod, scheme, *options):
        """Registers a schema from inside a pod. Returns its id, or the error code."""
        url = f"{scheme}://{pod}.{self.domain}:8081/subjects/s/versions"
        body = json.dumps({"schema": '"int"'})
        curl = ["curl", "-sS", "--noproxy", "*", "--cacert", "/etc/ottla/tls/ca.crt", "--json", body, *options, url]
        response = json.loads(self.kubectl("exec", "ottla-0", "--", *curl).stdout)
        return response.get("id", response.get("error_code"))

    def test_the_schema_registry_is_behind_the_bootstrap_service(self):
        self.deploy("--wait", schemaRegistry={"enabled": True})
        self.assertEqual([self.registry(pod, "http") for pod in PODS], [1, 1, 1])
        port = 'jsonpath={.items[*].ports[?(@.name=="registry")].port}'
        routed = self.kubectl("get", "endpointslices", "-l", "kubernetes.io/service-name=ottla", "-o", port)
        self.assertEqual(routed.stdout, b"8081")

    def test_the_schema_registry_needs_no_login_with_tls_alone(self):
        self.issue_certificate(1)
        self.deploy("--wait", replicas=1, tls=SECURE["tls"], schemaRegistry={"enabled": True})
        self.assertEqual(self.registry("ottla-0", "https"), 1)

    def test_the_schema_registry_has_the_users_and_acls(self):
        self.issue_certificate(1)
        self.put_secret("users", admin="secret", billing="other")
        self.deploy("--wait", schemaRegistry={"enabled": True}, **SECURE)
        for pod in PODS:
            self.wait(lambda pod=pod: self.registry(pod, "https", "--user", "admin:secret") == 1)
            self.assertEqual(self.registry(pod, "https", "--user", "billing:other"), 40301)
            self.assertEqual(self.registry(pod, "https"), 401)

    def test_users_without_tls_and_clients_outside(self):
        self.put_secret("users", admin="secret")
        self.deploy("--wait", auth={"usersSecretName": "users", "acls": True}, external={"enabled": True})
        self.wait(lambda: self.as_user("admin", "secret", "topic", "create", "t", protocol="SASL_PLAINTEXT"))
        login = "security.protocol=SASL_PLAINTEXT sasl.mechanism=SCRAM-SHA-256 sasl.username=admin sasl.password=secret"
        machines = [f"{self.pods()[name]['status']['hostIP']}:{31090 + ordinal}" for ordinal, name in enumerate(PODS)]
        kcat = ["kcat", "-b", machines[0], *(f"-X{setting}" for setting in login.split())]
        listing = run(*kcat, "-L").stdout.decode()
        for ordinal, address in enumerate(machines):
            self.assertIn(f"broker {ordinal} at {address}", listing)
        run(*kcat, "-P", "-t", "t", stdin=b"outside\n")
        self.assertEqual(run(*kcat, "-C", "-t", "t", "-e", "-q").stdout, b"outside\n")
        self.helm("test", "ottla")

    def test_the_init_container_may_read_its_nodes_zone(self):
        self.deploy("--no-hooks", rack={"kubectlImage": "kubectl"}, nodeSelector={"no": "machine"})
        self.wait(lambda: "ottla-0" in self.pods())
        spec = self.pods()["ottla-0"]["spec"]
        account = f"system:serviceaccount:{self.namespace}:{spec['serviceAccountName']}"
        script = spec["initContainers"][0]["command"][2].replace("kubectl", f"kubectl --as {account}")
        run("env", "NODE_NAME=machine-1", "sh", "-c", script.replace("/tmp/zone", f"{self.folder}/zone"))
        self.assertEqual((self.folder / "zone").read_text(), "zone-1")
