# SPDX-License-Identifier: Apache-2.0
"""Certificates that live for hours, from a real Vault: renewal under traffic, a new root, files that nodes cannot log
in with, CRLs, expiry, config providers and mirrors."""

import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import re
import socket
import ssl
import threading
import urllib.error

import either
import world
from tests.support import harness
from tests.support.kafka import suite
from vault import DIRECT, Authority, Vault

RELOAD_LIMIT_SECONDS = 10
REVOCATION_OPTION = "KAFKA_OPTS=-Dcom.sun.net.ssl.checkRevocation=true"


def put(path, content):
    new = path.with_suffix(".new")
    new.write_bytes(content if isinstance(content, bytes) else content.encode())
    os.replace(new, path)
    return path


def soon(condition, what):
    harness.wait_until(condition, RELOAD_LIMIT_SECONDS, what=what, pause=0.2)


class Site:
    """The files of a group of nodes, and a client that trusts every root."""

    def __init__(self, folder, roots, issuer):
        self.folder = pathlib.Path(folder)
        self.folder.mkdir()
        self.store, self.trust = self.folder / "store.pem", put(self.folder / "trust.pem", roots[0].pem)
        self.roots = put(self.folder / "roots.pem", "".join(root.pem for root in roots))
        self.client = put(self.folder / "client.pem", issuer.issue("admin").store)
        properties = {"security.protocol": "SSL", "ssl.keystore.location": self.client}
        self.properties = put(
            self.folder / "client.properties", world.properties(properties | {"ssl.truststore.location": self.roots})
        )

    def nodes(self, count, more=None):
        """Nodes log in on CLIENT and on the controller's listener, but not on OUTSIDE and HTTPS."""
        ports = [harness.free_port(following=4) for _ in range(count)]
        return [
            Node(
                number,
                ports,
                {"ssl.keystore.location": self.store, "ssl.truststore.location": self.trust} | (more or {}),
            )
            for number in range(1, count + 1)
        ]

    def cli(self, node, line, stdin=None, check=True):
        words = *line.split(), "--command-config", str(self.properties)
        return harness.cli(node, *words, stdin=stdin, check=check)

    def health(self, node):
        done = self.cli(node, "cluster health", check=False)
        return done.returncode, (done.stdout + done.stderr).decode()

    def connect(self, port, store=None):
        client = either.Client(port, None, self.roots, store or self.client)
        client.must("ApiVersions", 0)
        return client

    def admits(self, port, store):
        with contextlib.suppress(OSError):
            self.connect(port, store).close()
            return True
        return False

    def shown(self, port):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.load_cert_chain(self.client)
        with context.wrap_socket(socket.create_connection(("127.0.0.1", port), timeout=30)) as connection:
            return connection.getpeercert(binary_form=True)

    def shows(self, ports, issued):
        return all(self.shown(port) == ssl.PEM_cert_to_DER_cert(issued.certificate) for port in ports)


class Node(either.Node):
    def __init__(self, number, ports, settings):
        port = ports[number - 1]
        self.logins, self.others, self.admin = [port, port + 1], [port + 2, port + 3], port + 4
        self.environment = []
        own = {
            "listeners": f"CLIENT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{port + 1},OUTSIDE://127.0.0.1:{port + 2}",
            "listener.security.protocol.map": "CLIENT:SSL,CONTROLLER:SSL,OUTSIDE:SSL",
            "ottla.https.listener": f"127.0.0.1:{port + 3}",
            "admin.listener": f"127.0.0.1:{self.admin}",
            "ssl.client.auth": "required",
            "super.users": "User:CN=node;User:CN=admin;User:CN=mirror",
            "ottla.shards": 1,
        }
        super().__init__("ottla", number, ports, {key: value for key, value in (own | settings).items() if value})

    def command(self):
        return ["env", *self.environment, *super().command()]

    def get(self, path):
        try:
            return DIRECT.open(f"http://127.0.0.1:{self.admin}{path}", timeout=30).read().decode()
        except urllib.error.HTTPError as error:
            return error.read().decode()

    def is_ready(self):
        return self.get("/health/ready") == "ready\n"

    def flagged(self, metric):
        """The listeners or mirrors for which it is 1."""
        return set(re.findall(rf'(?m)^ottla_certificate_{metric}\{{\w+="(\w+)".*\}} 1$', self.get("/metrics")))


@contextlib.contextmanager
def traffic(site, nodes):
    """Each record takes new connections. At the end, all of them must be there."""
    stop, written = threading.Event(), []

    def write():
        for number, node in enumerate(itertools.cycle(nodes)):
            site.cli(node, "produce t", b"%d\n" % number)
            written.append(str(number))
            if stop.wait(1):
                return

    with concurrent.futures.ThreadPoolExecutor() as pool:
        writing = pool.submit(write)
        try:
            yield
        finally:
            stop.set()
        writing.result()
    suite.equal(written, records(site, nodes[0]), "the records")


def records(site, node):
    return site.cli(node, "consume t --to-end").stdout.decode().split()


def run_agent(checks, site, nodes, issuer, roots):
    every_port = [port for node in nodes for port in node.logins + node.others]

    def wait_for_renewal(of_issuer):
        before = site.shown(every_port[0])

        def is_renewed():
            store = site.store.read_text()
            certificate = ssl.PEM_cert_to_DER_cert(re.search(r"(?s)-+BEGIN CERT.*?END CERTIFICATE-+", store)[0])
            is_new = certificate != before and of_issuer.strip() in store
            return is_new and all(site.shown(port) == certificate for port in every_port)

        harness.wait_until(is_renewed, what="a renewed certificate on every port")

    with checks.check("Vault Agent renews certificates of 60 s under traffic, and the root is replaced"):
        site.cli(nodes[0], "topic create t")
        with traffic(site, nodes):
            wait_for_renewal(issuer.pem)
            put(site.trust, roots[0].pem + roots[1].pem)
            new_client = put(site.folder / "newer.pem", roots[1].issue("admin").store)
            ports = [port for node in nodes for port in (*node.logins, node.others[0])]
            soon(lambda: all(site.admits(port, new_client) for port in ports), "the new root")
            issuer.sign_by(roots[1])
            wait_for_renewal(issuer.pem)
            put(site.client, issuer.issue("admin").store)
            old_client = put(site.folder / "old.pem", roots[0].issue("admin").store)
            put(site.trust, roots[1].pem)
            soon(lambda: not any(site.admits(node.port, old_client) for node in nodes), "the end of the old root")


def run_bad_files(checks, site, nodes, issuer, roots):
    logins, others = ([port for node in nodes for port in getattr(node, kind)] for kind in ("logins", "others"))
    good = issuer.issue()
    with checks.check("fresh certificates of 72 hours get no warning"):
        put(site.store, good.store)
        soon(lambda: site.shows(logins + others, good), "the new certificate")
        code, told = site.health(nodes[0])
        assert code == 0 and "the certificate of" not in told, told

    def check_refused(issued, store, why):
        put(site.store, store)
        soon(lambda: site.shows(others, issued), "the file where no node logs in")
        soon(lambda: why in site.health(nodes[0])[1], f"'{why}' in health")
        soon(lambda: all(node.flagged("reload_failed") == {"CLIENT", "CONTROLLER"} for node in nodes), "the metric")
        assert site.shows(logins, good) and site.health(nodes[0])[0] == 1 and nodes[0].is_ready()

    bare, foreign = issuer.issue(), roots[0].issue()
    for what, issued, why in (
        ("is for servers only", issuer.issue(role="server"), "clientAuth"),
        ("has another subject", issuer.issue("other"), "ssl.allow.dn.changes"),
        ("lacks the intermediate", bare, "intermediate"),
        ("lacks the node's address", issuer.issue(ip_sans="127.0.0.9"), "not valid for the host"),
        ("is from another CA", foreign, "CA is missing"),
    ):
        with checks.check(f"a file that {what} is refused only where nodes log in, and health says why"):
            check_refused(issued, issued.key + issued.certificate if issued is bare else issued.store, why)
    with checks.check("a refused file blocks no change of a setting"):
        site.cli(nodes[0], "config alter broker 1 --set log.retention.ms=86400000")
    with checks.check("a refused file is judged again when the trust store changes"):
        put(site.trust, roots[0].pem + roots[1].pem)
        soon(lambda: site.shows(logins, foreign), "the file")
        soon(lambda: site.health(nodes[0])[0] == 0, "good health")
    with checks.check("once the old certificate is revoked, the refused file is taken"):
        renamed = issuer.issue("admin")
        put(site.store, renamed.store)
        soon(lambda: all(node.flagged("reload_failed") for node in nodes), "the refusal")
        roots[0].revoke(foreign)
        put(site.trust, (roots[0].pem + roots[1].pem).encode() + roots[0].crl())
        soon(lambda: site.shows(logins, renamed), "the file")
    with checks.check("the cluster takes writes after all that, and after a restart"):
        nodes[2].restart("stop")
        harness.wait_until(lambda: all(node.is_ready() for node in nodes), what="ready nodes")
        site.cli(nodes[2], "produce t", b"last\n")
        suite.equal("last", records(site, nodes[0])[-1], "the last record")


def run_differing_stores(checks, site, issuer, foreign_root):
    put(site.store, issuer.issue().store)
    nodes = site.nodes(3)
    store = nodes[2].settings["ssl.keystore.location"] = put(site.folder / "own.pem", site.store.read_bytes())
    trust = nodes[2].settings["ssl.truststore.location"] = put(site.folder / "own-trust.pem", site.trust.read_bytes())
    with either.started(nodes), checks.check("health names a node that does not trust another's new CA"):
        put(trust, site.roots.read_bytes())
        put(store, foreign_root.issue().store)
        harness.wait_until(lambda: "new connections to node 1 fail" in site.health(nodes[0])[1],
                           what="the failed probe")
        assert site.health(nodes[0])[0] == 1
        put(site.trust, site.roots.read_bytes())
        harness.wait_until(lambda: site.health(nodes[0])[0] == 0, what="good health")


def is_cut_off(client):
    with contextlib.suppress(OSError):
        client.must("ApiVersions", 0)
        return False
    return True


def run_crls(checks, site, issuer, root):
    put(site.store, issuer.issue().store)
    (node,) = site.nodes(1)
    node.environment = [REVOCATION_OPTION]
    with checks.check("with Java's option for revocation and no CRL, the node does not start"):
        done = harness.run(*node.command(), check=False)
        assert done.returncode != 0 and b"has no CRL" in done.stderr, done.stderr
    crl = node.settings["ssl.crl.location"] = put(site.folder / "issuer.crl", issuer.crl("der"))

    def check_revocation(authority, publish):
        issued = authority.issue("admin")
        store = put(site.folder / "victim.pem", issued.store)
        victim, bystander = site.connect(node.others[0], store), site.connect(node.others[0])
        authority.revoke(issued)
        publish()
        soon(lambda: is_cut_off(victim), "the end of the open connection")
        assert not site.admits(node.others[0], store) and not is_cut_off(bystander)

    with either.started([node]):
        with checks.check("a CA without a CRL is accepted, and health warns"):
            assert site.admits(node.port, put(site.folder / "direct.pem", root.issue("admin").store))
            code, told = site.health(node)
            assert code == 0 and "1 CA(s) have no CRL" in told and root.name in told, told
        with checks.check("a CRL in its own file ends open connections and refuses new ones"):
            check_revocation(issuer, lambda: put(crl, issuer.crl("der")))
            node.wait_for_log("was revoked")
        with checks.check("so does a CRL in the trust store"):
            check_revocation(root, lambda: put(site.trust, root.pem.encode() + root.crl()))
            assert "no CRL" not in site.health(node)[1]
        with checks.check("an expired CRL still applies, and health warns"):
            issuer.vault.call(f"{issuer.name}/config/crl", expiry="1s")
            check_revocation(issuer, lambda: put(crl, issuer.crl()))
            soon(lambda: "has expired; it still applies" in site.health(node)[1], "the warning")
            assert site.health(node)[0] == 0 and not site.admits(node.port, site.folder / "victim.pem")
        with checks.check("a damaged CRL file leaves the last one in force"):
            put(crl, issuer.crl()[:200])
            soon(lambda: node.flagged("reload_failed"), "the metric")
            assert site.admits(node.port, site.client) and not site.admits(node.port, site.folder / "victim.pem")


def run_expiry(checks, site, issuer, roots):
    put(site.store, issuer.issue(role="server").store)
    (node,) = site.nodes(1)
    with either.started([node]):
        with checks.check("a start takes a file that nodes cannot log in with, and warns"):
            node.wait_for_log("may not let nodes log in")
            assert "clientAuth" in site.health(node)[1]
        with checks.check("a node whose certificates have all expired is not ready"):
            put(site.store, issuer.issue(ttl="8s").store)
            harness.wait_until(lambda: "no client can connect" in node.get("/health/ready"),
                               what="a node that is not ready")
            suite.equal({"CLIENT", "CONTROLLER", "OUTSIDE", "HTTPS"}, node.flagged("invalid"), "the metric")
        with checks.check("it then takes any certificate that the new trust store accepts"):
            rescue = roots[0].issue("other")
            put(site.trust, roots[0].pem)
            put(site.store, rescue.store)
            soon(lambda: site.shows(node.logins + node.others, rescue) and node.is_ready(), "the new certificate")


def run_mirror(checks, site, issuer, root):
    secret = site.folder / "secret"
    secret.mkdir()

    def put_secret(issued):
        put(secret / "tls.key", issued.key)
        put(secret / "tls.crt", issued.chain)

    inline = {
        "ssl.keystore.key": f"${{dir:{secret}:tls.key}}",
        "ssl.keystore.certificate.chain": f"${{dir:{secret}:tls.crt}}",
    }
    put(site.store, issuer.issue().store)
    provided, in_file = issuer.issue(), issuer.issue("mirror")
    put_secret(provided)
    mirror_store = put(site.folder / "mirror.pem", in_file.store)
    (source,) = site.nodes(1)
    settings = inline | {
        "ssl.keystore.location": None,
        "cluster.id": "5L6g3nShT-eMCtK--X86sw",
        "config.providers": "dir",
    }
    settings["config.providers.dir.class"] = "org.apache.kafka.common.config.provider.DirectoryConfigProvider"
    common = {"bootstrap.servers": source.address, "security.protocol": "SSL", "ssl.truststore.location": site.trust}
    for name, keys in (("t", {"ssl.keystore.location": mirror_store}), ("u", inline)):
        settings |= {f"ottla.mirror.{name}.{key}": value for key, value in (common | keys).items()}
    (copy,) = site.nodes(1, settings)

    def check_copied(value):
        for topic in "tu":
            site.cli(source, f"produce {topic}", f"{value}\n".encode())
        for topic in "tu":
            line = f"consume {topic} --to-end"
            harness.wait_until(lambda line=line: value.encode() in site.cli(copy, line, check=False).stdout,
                               what="the copy")

    with either.started([source, copy]):
        with checks.check("tls.key and tls.crt from DirectoryConfigProvider are reloaded"):
            for topic in "tu":
                site.cli(source, f"topic create {topic}")
                site.cli(copy, f"mirror create {topic} --set topics.include={topic}")
            check_copied("first")
            renewed = issuer.issue()
            put_secret(renewed)
            soon(lambda: site.shows(copy.logins + copy.others, renewed), "the new certificate")
        with checks.check("a mirror goes on with its renewed certificate, from a file or from a provider"):
            put(mirror_store, issuer.issue("mirror").store)
            soon(lambda: any("mirror t: reloaded" in line for line in copy.lines), "the reload")
            for old in (provided, in_file):
                issuer.revoke(old)
            put(site.trust, root.pem.encode() + issuer.crl())
            source.wait_for_log("was revoked")
            check_copied("second")
        with checks.check("health watches the certificate of a mirror's stored login"):
            stored = issuer.issue("mirror", ttl="1000s")
            keys = common | {"ssl.keystore.location": put(site.folder / "stored.pem", stored.store)}
            login = put(site.folder / "stored.properties", world.properties(keys))
            site.cli(copy, f"mirror alter t --source {source.address} --source-config {login}")
            series = r'lifetime_seconds\{mirror="t",peer="source"\} 10\d\d\n'
            soon(lambda: re.search(series, copy.get("/metrics")), "its lifetime")


def run(checks, folder):
    if suite.TARGET != "ottla":
        return
    with Vault(f"{folder}/vault").running() as vault:
        roots = [Authority(vault, "first-root"), Authority(vault, "second-root")]
        issuer = Authority(vault, "issuer", roots[0])
        site = Site(f"{folder}/cluster-of-vault", roots, issuer)
        with contextlib.ExitStack() as agent:
            agent.enter_context(vault.agent("issuer/issue/both", site.store, "60s"))
            harness.wait_until(site.store.exists, what="the first certificate")
            with either.started(site.nodes(3)) as nodes:
                run_agent(checks, site, nodes, issuer, roots)
                agent.close()
                run_bad_files(checks, site, nodes, issuer, roots)
        newest_first = roots[::-1]
        run_differing_stores(checks, Site(f"{folder}/differing", newest_first, issuer), issuer, roots[0])
        run_expiry(checks, Site(f"{folder}/expiry", newest_first, issuer), issuer, roots)
        run_mirror(checks, Site(f"{folder}/mirror-of-vault", newest_first, issuer), issuer, roots[1])
        run_crls(checks, Site(f"{folder}/crls", newest_first, issuer), issuer, roots[1])
