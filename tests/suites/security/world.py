# SPDX-License-Identifier: Apache-2.0
"""A broker whose every listener asks something else of its clients, with certificates and stores as operators make them:
by openssl and keytool. The configuration is a plain server.properties, which Apache Kafka takes as it is."""
import os
import subprocess
import tempfile

from tests.support import harness
from tests.support.kafka import suite

PASSWORD = "store-secret"
# A user of each kind; what clients say of themselves.
PLAIN, SCRAM = ("paula", "plain secret"), ("sam", "scram=,secret")
# Where clients find the token that they show. Java reads only files that it is told to on its command line.
TOKEN_FILE = os.path.join(tempfile.gettempdir(), f"ottla-token-{os.getpid()}")
os.environ["JAVA_TOOL_OPTIONS"] = " ".join(
    f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.{what}={value}"
    for what, value in (("files", TOKEN_FILE), ("urls", f"file://{TOKEN_FILE}")))
AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"


def run(*words, **more):
    return harness.run(*map(str, words), **more)


class Certificates:
    """An authority, and what it vouched for: NAME.pem (key and certificate), NAME.p12, NAME.jks; the authority itself as
    ca.pem, trust.p12 and trust.jks."""

    def __init__(self, folder):
        self.folder = folder
        os.makedirs(folder, exist_ok=True)
        self._own("ca", "/CN=authority", "basicConstraints=critical,CA:TRUE")
        for kind, store in (("PKCS12", "trust.p12"), ("JKS", "trust.jks")):
            run("keytool", "-importcert", "-noprompt", "-alias", "ca", "-file", self["ca.pem"], "-storetype", kind,
                "-keystore", self[store], "-storepass", PASSWORD)

    def __getitem__(self, name):
        return os.path.join(self.folder, name)

    def _own(self, name, subject, extension, issuer=(), days=30):
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", days,
            "-subj", subject, "-addext", extension, "-keyout", self[f"{name}.key"], "-out", self[f"{name}.crt"], *issuer)
        with open(self[f"{name}.pem"], "w") as both:
            for part in (f"{name}.crt",) if name == "ca" else (f"{name}.key", f"{name}.crt"):
                both.write(open(self[part]).read())

    def issue(self, name, subject, names="DNS:localhost,IP:127.0.0.1", days=30):
        self._own(name, subject, f"subjectAltName={names}", ("-CA", self["ca.crt"], "-CAkey", self["ca.key"]), days)
        run("openssl", "pkcs12", "-export", "-in", self[f"{name}.pem"], "-certfile", self["ca.pem"], "-name", name,
            "-out", self[f"{name}.p12"], "-passout", f"pass:{PASSWORD}")
        run("keytool", "-importkeystore", "-srckeystore", self[f"{name}.p12"], "-srcstorepass", PASSWORD,
            "-destkeystore", self[f"{name}.jks"], "-deststoretype", "JKS", "-deststorepass", PASSWORD)
        return self


def properties(values):
    return "".join(f"{name}={value}\n" for name, value in values.items())


def login(module, user, more=""):
    name, password = user
    return f'org.apache.kafka.common.security.{module} required username="{name}" password="{password}"{more};'


def plain_login(user, more=""):
    return login("plain.PlainLoginModule", user, more)


def scram_login(user):
    return login("scram.ScramLoginModule", user)


class SecuredBroker(suite.ApacheKafka if suite.TARGET == "kafka" else harness.Broker):
    """PORTS by listener. PLAINTEXT is for the administrator, who is whoever reaches it."""

    LISTENERS = ("PLAINTEXT", "CONTROLLER", "SSL", "SASL_PLAINTEXT", "SASL_SSL")

    def __init__(self, certificates, settings=None, directory=None):
        super().__init__(directory=directory)
        self.port = harness.free_port(following=len(self.LISTENERS))
        self.address = f"127.0.0.1:{self.port}"
        self.ports = {name: self.port + at for at, name in enumerate(self.LISTENERS)}
        users = " ".join(f'user_{name}="{password}"' for name, password in (PLAIN,))
        self.settings = {
            "node.id": 1,
            "process.roles": "broker,controller",
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.bootstrap.servers": f"127.0.0.1:{self.ports['CONTROLLER']}",
            "inter.broker.listener.name": "PLAINTEXT",
            "listeners": ",".join(f"{name}://127.0.0.1:{port}" for name, port in self.ports.items()),
            "listener.security.protocol.map": ",".join(
                f"{name}:{'PLAINTEXT' if name == 'CONTROLLER' else name}" for name in self.LISTENERS),
            "log.dirs": self.data,
            "admin.listener": "",
            "offsets.topic.replication.factor": 1,
            "offsets.topic.num.partitions": 1,
            "group.initial.rebalance.delay.ms": 0,
            "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
            "listener.name.sasl_plaintext.plain.sasl.jaas.config": plain_login(PLAIN, " " + users),
            "listener.name.sasl_ssl.plain.sasl.jaas.config": plain_login(PLAIN, " " + users),
            "ssl.keystore.location": certificates["broker.jks"],
            "ssl.keystore.password": PASSWORD,
            "ssl.key.password": PASSWORD,
            "ssl.truststore.location": certificates["trust.jks"],
            "ssl.truststore.password": PASSWORD,
        } | (settings or {})
        self.settings = {name: value for name, value in self.settings.items() if value is not None}

    def command(self):
        if suite.TARGET == "kafka":
            pairs = [f"{name}={value}" for name, value in self.settings.items()]
            return [suite.KAFKA, "start", self.directory, str(self.port), *pairs]
        file = os.path.join(self.directory, "server.properties")
        with open(file, "w") as text:
            text.write(properties(self.settings))
        return [harness.OTTLA, "start", file]

    def at(self, listener):
        return f"localhost:{self.ports[listener]}"


class Door:
    """A listener, and what a client brings along: the same for kcat, for Python's client and for Kafka's own tools."""

    def __init__(self, broker, certificates, listener, mechanism=None, user=None, client=None, authority="ca",
                 address=None):
        self.address = address or broker.at(listener)
        self.file = os.path.join(broker.directory, f"client-{listener}-{mechanism}-{client}-{authority}.properties")
        self.java = {"security.protocol": listener}
        self.native = {"security.protocol": listener.lower()}
        if "SSL" in listener:
            self.java |= {"ssl.truststore.type": "PEM", "ssl.truststore.location": certificates[f"{authority}.pem"]}
            self.native["ssl.ca.location"] = certificates[f"{authority}.pem"]
        if client:
            self.java |= {"ssl.keystore.location": certificates[f"{client}.p12"], "ssl.keystore.type": "PKCS12",
                          "ssl.keystore.password": PASSWORD, "ssl.key.password": PASSWORD}
            self.native |= {"ssl.key.location": certificates[f"{client}.key"],
                            "ssl.certificate.location": certificates[f"{client}.crt"]}
        if mechanism:
            made = plain_login(user) if mechanism == "PLAIN" else scram_login(user)
            self.java |= {"sasl.mechanism": mechanism, "sasl.jaas.config": made}
            self.native |= {"sasl.mechanism": mechanism, "sasl.username": user[0], "sasl.password": user[1]}

    def tool(self, name, *arguments, **more):
        with open(self.file, "w") as text:
            text.write(properties(self.java))
        return suite.tool(name, "--bootstrap-server", self.address, "--command-config", self.file, *arguments, **more)

    def kcat(self, *arguments, stdin=b"", check=True, timeout=20):
        words = ["kcat", "-b", self.address, "-m", "10"]
        for name, value in self.native.items():
            words += ["-X", f"{name}={value}"]
        return subprocess.run([*words, *arguments], input=stdin, capture_output=True, timeout=timeout, check=False)
