# SPDX-License-Identifier: Apache-2.0
"""Listeners with TLS and with SCRAM, the same for both brokers, and the settings of their Java clients."""

import pathlib
import subprocess
from typing import NamedTuple

from bench.versus_kafka import brokers

USER, PASSWORD, MECHANISM = "bench", "bench-password", "SCRAM-SHA-512"
LOGIN = "org.apache.kafka.common.security.scram.ScramLoginModule required"


class Addresses(NamedTuple):
    plaintext: str
    controller: str
    tls: str
    scram: str
    admin: str

    @staticmethod
    def of(node: brokers.Broker) -> "Addresses":
        ports = (node.port, node.port + 1, *(brokers.two_free_ports() for _ in range(3)))
        return Addresses(*(f"127.0.0.1:{port}" for port in ports))


def certificate(folder: pathlib.Path) -> pathlib.Path:
    """It is self-signed, and made on first use. keystore.pem beside it also has its key."""
    path = folder / "certificate.pem"
    if not path.exists():
        request = "req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -addext subjectAltName=IP:127.0.0.1 -keyout -"
        key = subprocess.run(["openssl", *request.split(), "-out", path], check=True, capture_output=True).stdout
        (folder / "keystore.pem").write_bytes(key + path.read_bytes())
    return path


def trust(folder: pathlib.Path) -> list[str]:
    return ["ssl.truststore.type=PEM", f"ssl.truststore.location={certificate(folder)}"]


def broker_settings(of: Addresses, folder: pathlib.Path) -> list[str]:
    """Brokers replicate over TLS."""
    return [
        f"listeners=PLAINTEXT://{of.plaintext},SSL://{of.tls},SASL_SSL://{of.scram},CONTROLLER://{of.controller}",
        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT",
        "controller.listener.names=CONTROLLER",
        "inter.broker.listener.name=SSL",
        f"sasl.enabled.mechanisms={MECHANISM}",
        f"listener.name.sasl_ssl.{MECHANISM.lower()}.sasl.jaas.config={LOGIN};",
        "ssl.keystore.type=PEM",
        f"ssl.keystore.location={folder}/keystore.pem",
        *trust(folder),
    ]


def tls_client(folder: pathlib.Path) -> list[str]:
    return ["security.protocol=SSL", *trust(folder)]


def scram_client(folder: pathlib.Path) -> list[str]:
    return ["security.protocol=SASL_SSL", f"sasl.mechanism={MECHANISM}", *trust(folder),
            f'sasl.jaas.config={LOGIN} username="{USER}" password="{PASSWORD}";']
