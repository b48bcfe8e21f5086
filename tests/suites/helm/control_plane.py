# SPDX-License-Identifier: Apache-2.0
"""A real Kubernetes control plane on loopback: etcd, the API server and the controllers that the chart relies on."""

import contextlib
import json
import os
import pathlib
import secrets
import ssl
import subprocess
import tempfile
import urllib.error
import urllib.request

from harness import free_port, run
from local_cluster import wait_until

CONTROLLERS = "statefulset,job,disruption,endpointslice,garbagecollector,serviceaccount,pvc-protection"


class ControlPlane(contextlib.ExitStack):
    """While it is entered, KUBECONFIG names it."""

    def __enter__(self):
        super().__enter__()
        try:
            self.start()
        except BaseException:
            self.close()
            raise
        return self

    def spawn(self, program, **flags):
        words = [f"--{name.replace('_', '-')}={value}" for name, value in flags.items()]
        with open(self.folder / f"{program}.log", "wb") as log:
            process = subprocess.Popen([program, *words], stdout=log, stderr=log)
        self.callback(process.wait)
        self.callback(process.kill)

    def start(self):
        self.folder = folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="ottla-kube-")))
        etcd, peer, port = f"http://127.0.0.1:{free_port()}", f"http://127.0.0.1:{free_port()}", free_port()
        self.url, self.token = f"https://127.0.0.1:{port}", secrets.token_hex(16)
        key, certificate = str(folder / "key.pem"), str(folder / "certificate.pem")
        run(
            "openssl",
            "req",
            "-x509",
            "-newkey",
            "rsa:2048",
            "-nodes",
            "-subj",
            "/CN=kubernetes",
            "-addext",
            "subjectAltName=IP:127.0.0.1",
            "-keyout",
            key,
            "-out",
            certificate,
        )
        self.tls = ssl.create_default_context(cafile=certificate)
        (folder / "tokens").write_text(f"{self.token},admin,admin,system:masters\n")
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": self.url, "certificate-authority": certificate}}],
            "users": [{"name": "admin", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}],
        }
        kubeconfig = folder / "kubeconfig"
        kubeconfig.touch(0o600)
        kubeconfig.write_text(json.dumps(config))
        os.environ["KUBECONFIG"] = str(kubeconfig)
        self.spawn(
            "etcd", data_dir=folder / "etcd", listen_client_urls=etcd, advertise_client_urls=etcd, listen_peer_urls=peer
        )
        self.spawn(
            "kube-apiserver",
            etcd_servers=etcd,
            bind_address="127.0.0.1",
            secure_port=port,
            advertise_address="192.0.2.1",
            endpoint_reconciler_type="none",
            tls_cert_file=certificate,
            tls_private_key_file=key,
            token_auth_file=folder / "tokens",
            authorization_mode="RBAC",
            service_cluster_ip_range="10.96.0.0/16",
            service_account_key_file=key,
            service_account_signing_key_file=key,
            service_account_issuer="https://kubernetes.default.svc",
            feature_gates="PodTopologyLabelsAdmission=true",
        )
        wait_until(self.is_ready, 300)
        self.spawn(
            "kube-controller-manager",
            kubeconfig=kubeconfig,
            controllers=CONTROLLERS,
            leader_elect="false",
            secure_port=0,
        )

    def is_ready(self):
        with contextlib.suppress(OSError):
            return self.request("GET", "/api/v1/namespaces/default") is not None
        return False

    def request(self, method, path, body=None):
        """None if the object does not exist."""
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": kind}
        data = None if body is None else json.dumps(body).encode()
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=self.tls)
        )
        try:
            with opener.open(urllib.request.Request(self.url + path, data, headers, method=method), timeout=60) as page:
                return json.load(page)
        except urllib.error.HTTPError as error:
            if error.code != 404:
                raise
            return None
