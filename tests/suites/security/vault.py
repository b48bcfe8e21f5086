# SPDX-License-Identifier: Apache-2.0
"""HashiCorp Vault from conda-forge: a development server with PKI engines, and an Agent that renews a key store."""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import urllib.request

from tests.support import harness

VERSION = "2.0.1"
PREFIX = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "ottla", f"vault-{VERSION}")
TOKEN = "test-token"
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))
NAMES = {"alt_names": "localhost", "ip_sans": "127.0.0.1"}


def install():
    if (PREFIX / "bin/vault").exists():
        return
    if not shutil.which("micromamba"):
        print("micromamba is needed, to install Vault")
        sys.exit(77)
    subprocess.run(
        ["micromamba", "create", "-q", "-y", "-p", PREFIX, "-c", "conda-forge", f"vault={VERSION}"], check=True
    )


class Vault:
    def __init__(self, folder):
        self.folder = pathlib.Path(folder)
        self.folder.mkdir(parents=True)
        self.host = f"127.0.0.1:{harness.free_port(following=1)}"

    @contextlib.contextmanager
    def _process(self, name, *words):
        with open(self.folder / f"{name}.log", "w") as log:
            environment = {"HOME": str(self.folder), "VAULT_ADDR": f"http://{self.host}"}
            process = subprocess.Popen([PREFIX / "bin/vault", name, *words], env=environment, stdout=log, stderr=log)
        try:
            yield
        finally:
            process.kill()
            process.wait()

    @contextlib.contextmanager
    def running(self):
        def responds():
            with contextlib.suppress(OSError):
                return self.call("sys/mounts/secret")

        install()
        options = f"-dev-listen-address={self.host}", f"-dev-root-token-id={TOKEN}", "-dev-no-store-token"
        with self._process("server", "-dev", *options):
            harness.wait_until(responds, what="Vault")
            yield self

    def agent(self, role, store, ttl):
        """Keeps a key and its chain in the file `store`."""
        (self.folder / "token").write_text(TOKEN)
        arguments = " ".join(f'"{key}={value}"' for key, value in (NAMES | {"common_name": "node", "ttl": ttl}).items())
        template = '{{ with pkiCert "' + role + '" ' + arguments + " }}{{ .Key }}\n{{ .Cert }}\n{{ .CA }}\n{{ end }}"
        method = {"type": "token_file", "config": {"token_file_path": str(self.folder / "token")}}
        configuration = {
            "auto_auth": {"method": [method]},
            "template_config": {"lease_renewal_threshold": 0.4},
            "template": [{"destination": str(store), "contents": template}],
        }
        (self.folder / "agent.json").write_text(json.dumps(configuration))
        return self._process("agent", f"-config={self.folder / 'agent.json'}")

    def read(self, path, body=None):
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"http://{self.host}/v1/{path}", data, {"X-Vault-Token": TOKEN})
        with DIRECT.open(request, timeout=60) as response:
            return response.read()

    def call(self, path, **body):
        return json.loads(self.read(path, body or None) or "{}").get("data")


class Authority:
    """A PKI engine: a root, or an intermediate of `parent`. Its roles are `both` and `server`, by key usage."""

    def __init__(self, vault, name, parent=None):
        self.vault, self.name = vault, name
        vault.call(f"sys/mounts/{name}", type="pki", config={"max_lease_ttl": "87600h"})
        if parent:
            self.sign_by(parent)
        else:
            root = vault.call(f"{name}/root/generate/internal", common_name=name, key_type="ec", ttl="87600h")
            self.pem = root["certificate"] + "\n"
        for role, is_client in (("both", True), ("server", False)):
            vault.call(f"{name}/roles/{role}", allow_any_name=True, key_type="ec", client_flag=is_client)

    def sign_by(self, parent):
        """Gives the engine a new key, which `parent` signs, for all that it issues from now on."""
        name = f"{self.name}-of-{parent.name}"
        request = self.vault.call(f"{self.name}/intermediate/generate/internal", common_name=name, key_type="ec")
        signed = self.vault.call(
            f"{parent.name}/root/sign-intermediate", csr=request["csr"], common_name=name, ttl="8760h"
        )
        imported = self.vault.call(f"{self.name}/intermediate/set-signed", certificate=signed["certificate"])
        self.vault.call(f"{self.name}/config/issuers", default=imported["imported_issuers"][0])
        self.pem = signed["certificate"] + "\n"

    def issue(self, name="node", role="both", ttl="72h", **more):
        return Issued(self.vault.call(f"{self.name}/issue/{role}", common_name=name, ttl=ttl, **NAMES | more))

    def revoke(self, issued):
        self.vault.call(f"{self.name}/revoke", serial_number=issued.serial)

    def crl(self, form="pem"):
        return self.vault.read(f"{self.name}/crl/pem") + b"\n" if form == "pem" else self.vault.read(f"{self.name}/crl")


class Issued:
    def __init__(self, data):
        self.serial = data["serial_number"]
        self.key, self.certificate = data["private_key"] + "\n", data["certificate"] + "\n"
        self.chain = self.certificate + data["issuing_ca"] + "\n"
        self.store = self.key + self.chain
