# SPDX-License-Identifier: Apache-2.0
"""A browser that has both a client certificate and a login. browser_test.py runs these tests."""
import pathlib
import ssl
import tempfile

import browser
from browser import TIMEOUT_MS, BrowserTest, setUpModule  # noqa: F401
from tests.integration.console_client import Console, Node
from tests.support.harness import ask, cli, free_port, run
from playwright.sync_api import expect


class Certificates(BrowserTest):
    def test_a_session_that_ends_does_not_go_on_as_the_user_of_the_certificate(self):
        files = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, subject in (("node", "127.0.0.1"), ("carol", "carol")):
            run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", f"/CN={subject}", "-addext",
                "subjectAltName=IP:127.0.0.1", "-keyout", f"{files}/{name}.key", "-out", f"{files}/{name}.crt")
        (files / "node.pem").write_text((files / "node.key").read_text() + (files / "node.crt").read_text())
        port = free_port()
        node = Node(f"ottla.https.listener=127.0.0.1:{port}", "listener.name.https.ssl.client.auth=requested",
                    f"listener.name.https.ssl.keystore.location={files}/node.pem",
                    f"listener.name.https.ssl.truststore.location={files}/carol.crt", "ottla.console.writable=true",
                    "inter.broker.listener.name=PLAINTEXT", "sasl.enabled.mechanisms=SCRAM-SHA-256")
        node.overrides.append(f"listeners=PLAINTEXT://{node.address},SASL_PLAINTEXT://127.0.0.1:{free_port()}")
        self.enterContext(node)
        cli(node, "user", "set", "bob", stdin=b"builder\n")
        bob = Console(port, tls=ssl.create_default_context(cafile=files / "node.crt"))
        self.assertTrue(bob.log_in("bob", "builder"))

        self.origin = f"https://127.0.0.1:{port}"
        context = browser.browser.new_context(ignore_https_errors=True, client_certificates=[
            {"origin": self.origin, "certPath": files / "carol.crt", "keyPath": files / "carol.key"}])
        self.addCleanup(context.close)
        context.set_default_timeout(TIMEOUT_MS)
        self.page = context.new_page()
        self.go("users")
        self.see("CN=carol", within="aside")
        self.page.evaluate('(token) => localStorage.setItem("ottla.session", token)',
                           bob.headers["Authorization"].removeprefix("Bearer "))
        self.page.reload()
        self.see("bob", within="aside")
        self.press("New user")
        self.fill({"Name": "eve", "Password": "p", "Password again": "p"}, "Preview", "4,096 iterations")
        bob.post("logout")
        self.press("Save")
        self.see("Your session has ended", "not saved", "Use the credentials of a Kafka user")
        self.assertNotIn("eve", str(ask(node, "user", "list")))
        self.press("Continue as CN=carol")
        self.see("CN=carol", within="aside")
        expect(self.row("bob")).to_have_count(1)
