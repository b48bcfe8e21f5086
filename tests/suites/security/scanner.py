# SPDX-License-Identifier: Apache-2.0
"""An independent scanner, sslyze from PyPI, holds our TLS listeners against Mozilla's "intermediate" profile: protocols,
ciphers, curves, compression, renegotiation, Heartbleed, CCS injection, ROBOT."""
import os
import pathlib
import sys

import sasl_wire
import world
from tests.support.kafka import suite
from world import Certificates, SecuredBroker

VERSION = "6.3.1"


def install_sslyze():
    home = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "ottla", "sslyze")
    if not (home / "bin/pip").exists():
        sasl_wire.install("python3-venv")
        world.run(sys.executable, "-m", "venv", home)
    world.run(home / "bin/pip", "install", "--quiet", f"sslyze=={VERSION}", timeout=600)
    return home / "bin/sslyze"


def run(checks, folder):
    if suite.TARGET == "kafka":
        return
    sslyze = install_sslyze()
    certificates = Certificates(f"{folder}/scanner")
    settings = {"ssl.keystore.type": "PEM", "ssl.client.auth": "requested", "ssl.keystore.location": None}
    keys = {"SSL": ["rsa:2048"], "SASL_SSL": ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"]}
    world.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=root", "-addext",
              "keyUsage=critical,keyCertSign", "-keyout", certificates["root.key"], "-out", certificates["root.crt"])
    for listener, key in keys.items():
        file = certificates[f"{listener}.pem"]
        world.run("openssl", "req", "-x509", "-newkey", *key, "-nodes", "-subj", "/CN=localhost",
                  "-addext", "subjectAltName=DNS:localhost", "-addext", "basicConstraints=critical,CA:FALSE",
                  "-addext", "extendedKeyUsage=serverAuth", "-CA", certificates["root.crt"],
                  "-CAkey", certificates["root.key"], "-keyout", file, "-out", file)
        settings[f"listener.name.{listener.lower()}.ssl.keystore.location"] = file
    with SecuredBroker(certificates, settings) as broker:
        for listener, key in keys.items():
            with checks.check(f"sslyze finds nothing on {listener} with a key of {key[0]}"):
                done = world.run(sslyze, "--mozilla_config", "intermediate", "--certinfo_ca_file",
                                 certificates["root.crt"], broker.at(listener), check=False, timeout=300)
                told = (done.stdout + done.stderr).decode()
                assert done.returncode == 0 and "OK - Compliant" in told and "VULNERABLE" not in told, told
