# SPDX-License-Identifier: Apache-2.0
"""Certificates over time: renewed by kafka-configs and in their file while the broker runs, expiring, expired; and the
passwords of their stores from config.providers."""
import os
import pathlib
import re
import shutil
import ssl
import urllib.request

import either
import world
from doors import CONFIGS
from either import Client
from tests.integration.dated_certificate import dated_certificate
from tests.support import harness
from tests.support.kafka import suite
from world import Certificates, Door

OWN = "listener.name.client.ssl."
BROKER = ("--entity-type", "brokers", "--entity-name", "1")
MUTUAL = {"listener.security.protocol.map": "CLIENT:SSL,CONTROLLER:SSL", "ssl.client.auth": "required",
          "super.users": "User:CN=node"}


def make_certificates(folder):
    """Ours, and those of another authority; both.p12 trusts the two."""
    ours, others = Certificates(f"{folder}/renewal"), Certificates(f"{folder}/renewal/others").issue("node", "/CN=node")
    ours.issue("node", "/CN=node", days=10).issue("renewed", "/CN=node", days=90)
    ours.issue("renamed", "/CN=other").issue("narrow", "/CN=node", names="DNS:localhost")
    shutil.copy(ours["trust.p12"], ours["both.p12"])
    world.run("keytool", "-importcert", "-noprompt", "-alias", "other", "-file", others["ca.pem"],
              "-keystore", ours["both.p12"], "-storepass", world.PASSWORD)
    request = world.run("openssl", "req", "-new", "-key", ours["node.key"], "-subj", "/CN=node").stdout
    expired = world.run("openssl", "x509", "-req", "-CA", ours["ca.crt"], "-CAkey", ours["ca.key"], "-days", "-1",
                        stdin=request).stdout
    pathlib.Path(ours["expired.pem"]).write_bytes(pathlib.Path(ours["node.key"]).read_bytes() + expired)
    return ours, others


class Listener:
    def __init__(self, node, certificates):
        self.node, self.certificates = node, certificates
        self.door = Door(node, certificates, "SSL", client="node", address=node.address)

    def connect(self, certificate=None):
        client = Client(self.node.port, None, self.certificates["ca.pem"], certificate or self.certificates["node.pem"])
        client.must("ApiVersions", 0)
        return client

    def admits(self, certificate):
        try:
            return bool(self.connect(certificate))
        except OSError:
            return False

    def shows(self, name):
        expected = ssl.PEM_cert_to_DER_cert(pathlib.Path(self.certificates[f"{name}.crt"]).read_text())
        return self.connect().socket.getpeercert(binary_form=True) == expected

    def configure(self, *arguments, **more):
        return self.door.tool(CONFIGS, *BROKER, *arguments, **more)


def run_dynamic(checks, ours, others):
    with either.cluster([suite.TARGET], MUTUAL | either.stores(ours, "node")) as (node,):
        listener = Listener(node, ours)
        early = listener.connect()
        with checks.check("an expired client certificate is refused"):
            assert not listener.admits(ours["expired.pem"])
        for what, change in {
                "a missing file": f"{OWN}keystore.location={ours['missing.p12']}",
                "a wrong password": f"{OWN}keystore.password=wrong",
                "another subject": f"{OWN}keystore.location={ours['renamed.p12']}",
                "fewer alternative names": f"{OWN}keystore.location={ours['narrow.p12']}",
                "a certificate that other brokers do not trust": f"{OWN}keystore.location={others['node.p12']}",
                "a trust store without the other brokers": f"{OWN}truststore.location={others['trust.p12']}",
                "a store without a listener's name": f"ssl.keystore.location={ours['renewed.p12']}"}.items():
            with checks.check(f"kafka-configs is refused {what}"):
                told = listener.configure("--alter", "--add-config", change, check=False)
                assert "InvalidRequestException" in told and listener.shows("node"), told
        with checks.check("kafka-configs renews a certificate, and no connection is lost"):
            listener.configure("--alter", "--add-config",
                               f"{OWN}keystore.location={ours['renewed.p12']},{OWN}keystore.password={world.PASSWORD}")
            harness.wait_until(lambda: listener.shows("renewed"), what="the new certificate")
            early.must("ApiVersions", 0)
        with checks.check("kafka-configs shows the store and not its password"):
            told = listener.configure("--describe")
            assert world.PASSWORD not in told, told
            if suite.TARGET == "ottla":  # Apache Kafka 4.3 lists neither of the two here.
                assert f"{OWN}keystore.location={ours['renewed.p12']}" in told, told
                assert f"{OWN}keystore.password=null sensitive=true" in told, told
        with checks.check("a new trust store lets clients of another authority in"):
            assert not listener.admits(others["node.pem"])
            listener.configure("--alter", "--add-config", f"{OWN}truststore.location={ours['both.p12']}")
            harness.wait_until(lambda: listener.admits(others["node.pem"]), what="the new authority")
        with checks.check("the renewed certificate is there from the first connection after a restart"):
            node.restart("stop")
            assert listener.shows("renewed")
        with checks.check("without the dynamic setting the configured store counts again"):
            listener.configure("--alter", "--delete-config", f"{OWN}keystore.location")
            harness.wait_until(lambda: listener.shows("node"), what="the first certificate")


def from_providers(certificates):
    pathlib.Path(certificates["passwords"]).write_text(f"store={world.PASSWORD}\n")
    pathlib.Path(certificates["password"]).write_text(world.PASSWORD)
    os.environ["TEST_KEY_PASSWORD"] = world.PASSWORD
    classes = {f"config.providers.{name}.class": f"org.apache.kafka.common.config.provider.{kind}ConfigProvider"
               for name, kind in (("file", "File"), ("dir", "Directory"), ("env", "EnvVar"))}
    return classes | {"config.providers": "file,dir,env",
                      "ssl.keystore.password": f"${{file:{certificates['passwords']}:store}}",
                      "ssl.truststore.password": f"${{dir:{certificates.folder}:password}}",
                      "ssl.key.password": "${env:TEST_KEY_PASSWORD}"}


def run_files(checks, ours):
    def install(name):
        os.replace(shutil.copy(ours[name], ours["new"]), ours["current.jks"])

    def is_expiry_shown():
        page = urllib.request.urlopen(f"http://{metrics}/metrics").read().decode()
        shown = re.search(r'^ottla_certificate_expiry_timestamp_seconds\{.*"CLIENT".*\} (\S+)', page, re.M)[1]
        return float(shown) == ssl.cert_time_to_seconds(listener.connect().socket.getpeercert()["notAfter"])

    install("node.jks")
    metrics = f"127.0.0.1:{harness.free_port()}"
    settings = MUTUAL | either.stores(ours, "node") | from_providers(ours) | {
        "ssl.keystore.location": ours["current.jks"], "admin.listener": metrics,
        "listener.name.controller.ssl.truststore.location": ours["renewed.crt"]}
    with either.cluster(["ottla"], settings) as (node,):
        listener = Listener(node, ours)
        early = listener.connect()
        with checks.check("passwords come from a file, a folder and the environment, and are shown nowhere"):
            told = listener.configure("--describe", "--all")
            assert "ssl.key.password=null" in told and world.PASSWORD not in told + "".join(node.lines)
        with checks.check("a trust store may hold a peer's own certificate instead of its authority"):
            Client(node.port + 1, None, ours["ca.pem"], ours["renewed.pem"]).must("ApiVersions", 0)
        with checks.check("the end of a certificate is a metric, and a warning when it is near"):
            aged = dated_certificate("node", -100, 10, authority=(ours["ca.crt"], ours["ca.key"]))
            assert not any("expires in" in line for line in node.lines), "a warning of a fresh certificate"
            pathlib.Path(ours["aged.pem"]).write_bytes(aged)
            install("aged.pem")
            harness.wait_until(lambda: any("expires in 9 days" in line for line in node.lines), what="a warning")
            assert is_expiry_shown()
        with checks.check("a changed file counts for new connections, and no connection is lost"):
            install("renewed.jks")
            harness.wait_until(lambda: listener.shows("renewed") and is_expiry_shown(), what="the new certificate")
            early.must("ApiVersions", 0)
        with checks.check("a file that makes no sense changes nothing"):
            install("passwords")
            harness.wait_until(lambda: any("still using the previous one" in line for line in node.lines),
                               what="a warning")
            assert listener.shows("renewed")


def run(checks, folder):
    ours, others = make_certificates(folder)
    run_dynamic(checks, ours, others)
    if suite.TARGET == "ottla":
        run_files(checks, ours)
