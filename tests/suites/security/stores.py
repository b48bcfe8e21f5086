# SPDX-License-Identifier: Apache-2.0
"""Key stores and trust stores in every shape that openssl and keytool write. Ottla and Kafka's own TLS code get the
same settings, and must show the same chain and trust the same clients. covers security/pem, security/pkcs12"""
import contextlib
import os
import pathlib
import socket
import ssl
import subprocess

import world
from sasl_wire import API_VERSIONS, request
from tests.support import harness
from tests.support.kafka import suite
from tests.support.kafka.suite import equal

SECRET, OTHER, UMLAUT = "store-secret", "key-secret", "grün-€-secret"
EC = ("ec", "-pkeyopt", "ec_paramgen_curve:P-256")
CLIENTS = ("root", "middle", "rsa", "stranger")  # root issued middle, which issued rsa


def openssl(*words):
    return world.run("openssl", *words).stdout.decode()


def keytool(*words, java=()):
    world.run("keytool", "-J-XX:TieredStopAtLevel=1", *(f"-J-D{option}" for option in java), "-noprompt", *words)


def text(*names):
    return "".join(pathlib.Path(name).read_text() for name in names)


def written(name, content):
    pathlib.Path(name).write_bytes(content if isinstance(content, bytes) else content.encode())
    return name


def make_certificates():
    for name, key, issuer in (("root", EC, None), ("stranger", EC, None), ("middle", EC, "root"),
                              ("rsa", ("rsa:2048",), "middle"), ("ec", EC, "middle"), ("ec2", EC, "root"),
                              ("ed", ("ed25519",), "root")):
        signing = ("-CA", f"{issuer}.crt", "-CAkey", f"{issuer}.key") if issuer else ()
        openssl("req", "-x509", "-newkey", *key, "-nodes", "-subj", f"/CN={name}", "-keyout", f"{name}.key",
                "-out", f"{name}.crt", *signing)
    written("chain.crt", text("middle.crt", "root.crt"))


def export(file, name="rsa", *options, password=SECRET):
    openssl("pkcs12", "-export", "-inkey", f"{name}.key", "-in", f"{name}.crt", "-certfile", "chain.crt", "-name", name,
            "-out", file, "-passout", f"pass:{password}", *options)
    return file


def convert(file, kind, *names, password=SECRET, key_password=None, java=()):
    for name in names:
        keytool("-importkeystore", "-srckeystore", export("source.p12", name), "-srcstorepass", SECRET,
                "-srcalias", name, "-destkeystore", file, "-deststoretype", kind, "-deststorepass", password,
                "-destkeypass", key_password or password, java=java)
    return file


def trust(file, kind, *names, java=()):
    for name in names:
        keytool("-importcert", "-alias", f"trusted-{name}", "-file", f"{name}.crt", "-keystore", file,
                "-storetype", kind, "-storepass", SECRET, java=java)
    return file


def store(which, file, kind, password=SECRET, key_password=None):
    return {f"ssl.{which}.location": os.path.abspath(file), f"ssl.{which}.type": kind,
            f"ssl.{which}.password": None if kind == "PEM" else password, "ssl.key.password": key_password}


def keys(file, kind, **passwords):
    return store("truststore", "root.crt", "PEM") | store("keystore", file, kind, **passwords)


def trusts(file, kind, **passwords):
    return store("keystore", "rsa.pem", "PEM") | store("truststore", file, kind, **passwords)


def inline(key, line_end, chain=("rsa.crt", "middle.crt"), password=None):
    return {"ssl.keystore.type": "PEM", "ssl.truststore.type": "PEM", "ssl.key.password": password} | {
        name: value.strip().replace("\n", line_end) for name, value in (
            ("ssl.keystore.key", key), ("ssl.truststore.certificates", text("root.crt")),
            ("ssl.keystore.certificate.chain", "\\n".join(text(one).strip() for one in chain)))}


def encrypted_key(*options):
    return openssl("pkcs8", "-topk8", "-in", "rsa.key", "-passout", f"pass:{OTHER}", *options)


def pem_cases():
    whole = text(written("rsa.pem", text("rsa.key", "rsa.crt", "chain.crt")))
    for label, line_end in (("continuation lines", " \\\n  "), ("blanks", " "), ("\\n", "\\n"), ("\\r\\n", "\\r\\n")):
        yield f"inline PEM with {label}", inline(text("rsa.key"), line_end)
    yield "inline PEM, encrypted", inline(encrypted_key("-v1", "PBE-SHA1-3DES"), " ", password=OTHER)
    legacy = encrypted_key("-v1", "PBE-MD5-DES", "-provider", "legacy", "-provider", "default")
    yield "inline PEM, encrypted with DES", inline(legacy, " ", password=OTHER)
    attributes = openssl("pkcs12", "-in", export("a.p12"), "-passin", f"pass:{SECRET}", "-nodes")
    for label, content in {
        "plain": whole, "CRLF and a byte order mark": "\ufeff" + whole.replace("\n", "\r\n"),
        "indented": whole.replace("\n", " \n\t"), "bag attributes": attributes,
        "the key last, no final line end": text("ec.crt", "middle.crt", "ec.key").strip(),
        "text before the certificate": text("rsa.key") + openssl("x509", "-in", "rsa.crt", "-text"),
    }.items():
        yield f"PEM file: {label}", keys(written("case.pem", content), "PEM")
    marked = openssl("x509", "-in", "stranger.crt", "-trustout", "-addtrust", "clientAuth")
    retired = "".join(f"# {line}\n" for line in text("stranger.crt").splitlines())
    yield "PEM with a commented-out certificate", keys(written("case.pem", retired + whole), "PEM")
    yield "PEM bundle", trusts(written("case.pem", "# comment\n" + marked + "\n" + text("middle.crt")), "PEM")


def binary_cases(ask):
    for label, options in {
        "default": (), "legacy": ("-legacy",), "without a MAC": ("-nomac",), "SHA-512 MAC": ("-macalg", "sha512"),
        "plain certificates": ("-certpbe", "NONE"), "3DES": ("-keypbe", "PBE-SHA1-3DES", "-descert"),
    }.items():
        yield f"PKCS12 of openssl: {label}", keys(export("case.p12", "rsa", *options), "PKCS12")
    yield "PKCS12 with an Ed25519 key", keys(export("case.p12", "ed"), "PKCS12")
    yield "PKCS12 with an empty password", keys(export("case.p12", password=""), "PKCS12", password="")
    yield "PKCS12 named JKS", keys(export("case.jks", "ec"), "JKS")
    ask(f"protect {export('own.p12')} {SECRET} {OTHER}")
    yield "PKCS12 whose key has its own password", keys("own.p12", "PKCS12", key_password=OTHER)
    yield "the same as a trust store", trusts("own.p12", "PKCS12")
    yield "JKS", keys(convert("own.jks", "JKS", "rsa", key_password=OTHER), "JKS", key_password=OTHER)
    yield "JCEKS", keys(convert("own.jceks", "JCEKS", "ec", key_password=OTHER), "JCEKS", key_password=OTHER)
    yield "JKS with a password beyond ASCII", keys(convert("u.jks", "JKS", "rsa", password=UMLAUT), "JKS",
                                                   password=UMLAUT)
    for kind in ("JKS", "PKCS12"):
        file = trust(convert(f"many.{kind}", kind, "rsa", "ec", "ec2"), kind, "stranger")
        yield f"{kind} with three keys and a trusted certificate", keys(file, kind)
        yield f"{kind} with keys as a trust store", trusts(file, kind)
        yield f"{kind} trust store", trusts(trust(f"trust.{kind}", kind, "middle", "stranger"), kind)
    yield "JKS trust store without its password", trusts("trust.JKS", "JKS", password=None)
    yield "legacy PKCS12 trust store", trusts(trust("old.p12", "PKCS12", "root", java=["keystore.pkcs12.legacy"]),
                                              "PKCS12")
    no_mac, no_cipher = "keystore.pkcs12.macAlgorithm=NONE", "keystore.pkcs12.certProtectionAlgorithm=NONE"
    yield "PKCS12 trust store without a MAC", trusts(trust("nomac.p12", "PKCS12", "root", java=[no_mac]), "PKCS12")
    trust("open.p12", "PKCS12", "root", java=[no_mac, no_cipher])
    for password in (None, "changeit"):
        yield f"open PKCS12 trust store, password {password}", trusts("open.p12", "PKCS12", password=password)


def beyond_kafka():
    """What only Ottla reads. All have the chain rsa, middle."""
    traditional = openssl("rsa", "-in", "rsa.key", "-traditional", "-aes128", "-passout", f"pass:{OTHER}")
    yield "no blank between the lines", inline(text("rsa.key"), "\\\n  ")
    yield "a traditional encrypted key on one line", inline(traditional, " ", password=OTHER)
    yield "a traditional encrypted key", inline(traditional, "\\n", password=OTHER)
    yield "the chain in the wrong order", inline(text("rsa.key"), " ", chain=("middle.crt", "rsa.crt"))
    yield "PBES2", inline(encrypted_key(), " ", password=OTHER)


def mistakes():
    key, certificate = text("rsa.key"), text("rsa.crt")
    yield "is encrypted: set ssl.key.password", inline(encrypted_key(), " ")
    yield "(ssl.key.password) is incorrect", inline(encrypted_key(), " ", password="wrong")
    yield "has no END line", inline(key[:500], " ")
    yield "is not valid base64", inline(key[:100] + "?" + key[100:], " ")
    yield "no certificate in the store matches", inline(text("ec.key"), " ")
    yield "but no certificate", inline(key, " ", chain=())
    yield "no PEM block with a private key", keys("rsa.crt", "PEM")
    yield "a certificate in the store cannot be parsed", trusts(
        written("case.pem", certificate + certificate[:28] + certificate[93:]), "PEM")
    yield "UTF-16", trusts(written("case.pem", certificate.encode("utf-16")), "PEM")
    yield "store password is incorrect", keys(export("case.p12"), "PKCS12", password="wrong")
    yield "no store password is set", trusts("trust.PKCS12", "PKCS12", password=None)
    keytool("-genkeypair", "-keyalg", "DSA", "-dname", "CN=dsa", "-keystore", "dsa.p12", "-storepass", SECRET)
    yield "DSA key", keys("dsa.p12", "PKCS12")


def observe(port):
    """(the subjects of the server's chain, the clients that it trusts)."""
    chain, trusted = None, []
    for name in CLIENTS:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.load_cert_chain(f"{name}.crt", f"{name}.key")
        with context.wrap_socket(socket.create_connection(("127.0.0.1", port), 20)) as connection:
            chain = [one.get_info()["subject"][0][0][1] for one in connection._sslobj.get_unverified_chain()]
            with contextlib.suppress(ssl.SSLError, ConnectionError):
                connection.sendall(request(API_VERSIONS, 0))
                trusted += [name] * len(connection.recv(1))
    return chain, trusted


class Broker(harness.Broker):
    def __init__(self, settings):
        super().__init__()
        self.file = written(os.path.join(self.directory, "server.properties"), world.properties({
            "listeners": f"SSL://{self.address}", "log.dirs": self.data, "admin.listener": "", "ottla.shards": 1,
            "ssl.client.auth": "required"} | {name: value for name, value in settings.items() if value is not None}))

    def command(self):
        return [harness.OTTLA, "start", self.file]


def run(checks, folder):
    if suite.TARGET == "kafka":
        return
    os.mkdir(f"{folder}/stores")
    command = [suite.KAFKA, "run", str(suite.ROOT / "tests/suites/security/StoreJudge.java")]
    with contextlib.chdir(f"{folder}/stores"), \
            subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as judge:
        def ask(line):
            print(line, file=judge.stdin, flush=True)
            return int(judge.stdout.readline())

        make_certificates()
        for cases in (pem_cases(), binary_cases(ask)):
            for label, settings in cases:
                with checks.check(f"as in Kafka: {label}"), Broker(settings) as broker:
                    port = ask(broker.file)
                    assert port, "Kafka refuses it"
                    equal(observe(port), observe(broker.port), "chain and trusted clients")
        for label, settings in beyond_kafka():
            with checks.check(f"PEM: {label}"), Broker(settings) as broker:
                equal(["rsa", "middle"], observe(broker.port)[0][:2], "chain")
        for cause, settings in mistakes():
            with checks.check(f"the refusal says: {cause}"), contextlib.ExitStack() as stack:
                stack.push(broker := Broker(settings))
                told = harness.run(*broker.command(), check=False, timeout=20)
                assert told.returncode != 0 and cause in told.stderr.decode(), told.stderr
