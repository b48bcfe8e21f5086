# SPDX-License-Identifier: Apache-2.0
"""PLAIN against a directory: a real saslauthd in front of a real slapd. covers io/saslauthd"""
import contextlib
import pathlib
import select

import doors
import sasl_wire
import world
from sasl_wire import AUTHENTICATE, AUTHENTICATION_FAILED, Wire, daemon, plain, request, sized
from tests.support import harness
from tests.support.kafka import suite
from tests.support.kafka.suite import equal
from world import PLAIN, Certificates, Door, SecuredBroker

DORA = ("dora", "directory secret")
SLAPD = """include /etc/ldap/schema/core.schema
modulepath /usr/lib/ldap
moduleload back_mdb
allow bind_anon_dn
database mdb
suffix o=test
directory {folder}
"""


@contextlib.contextmanager
def directory(folder):
    """(slapd, saslauthd). It has a namesake of the broker's own user."""
    port = harness.free_port()
    url = f"ldap://127.0.0.1:{port}"
    (folder / "slapd.conf").write_text(SLAPD.format(folder=folder))
    (folder / "saslauthd.conf").write_text(f"ldap_servers: {url}\nldap_search_base: o=test\nldap_filter: (cn=%u)\n")
    entries = "dn: o=test\nobjectClass: organization\no: test\n" + "".join(
        f"\ndn: cn={name},o=test\nobjectClass: person\ncn: {name}\nsn: {name}\nuserPassword: {DORA[1]}\n"
        for name in (DORA[0], PLAIN[0]))
    world.run("/usr/sbin/slapadd", "-f", folder / "slapd.conf", stdin=entries.encode())
    with daemon(port, "/usr/sbin/slapd", "-d", "0", "-f", folder / "slapd.conf", "-h", url) as slapd, \
            daemon(f"{folder}/mux", "/usr/sbin/saslauthd", "-d", "-n", "1", "-a", "ldap", "-m", folder,
                   "-O", folder / "saslauthd.conf") as saslauthd:
        yield slapd, saslauthd


def run(checks, folder):
    if suite.TARGET == "kafka":
        return
    sasl_wire.install("slapd", "sasl2-bin")
    certificates = Certificates(f"{folder}/directory").issue("broker", "/CN=broker")
    settings = {"ottla.saslauthd.socket": certificates["mux"], "ottla.shards": 1,
                "listener.name.sasl_ssl.plain.sasl.jaas.config": None,
                "authorizer.class.name": world.AUTHORIZER, "super.users": "User:dora"}
    with directory(pathlib.Path(certificates.folder)) as (slapd, saslauthd), \
            SecuredBroker(certificates, settings) as broker:
        port = broker.ports["SASL_PLAINTEXT"]
        login = request(AUTHENTICATE, 0, sized(plain(*DORA)))

        def answer_to(user, password):
            with Wire(port, "PLAIN") as wire:
                return wire.authenticate(plain(user, password))

        with checks.check("a user of LDAP comes in with Java and librdkafka, as one user in any case of letters"):
            Door(broker, certificates, "SASL_SSL", "PLAIN", DORA).tool(doors.TOPICS, "--create", "--topic", "t")
            doors.passes(Door(broker, certificates, "SASL_SSL", "PLAIN", ("DORA", DORA[1])), "t")
        with checks.check("wrong and empty passwords, unknown names, filters and namesakes are refused alike"):
            answers = {answer_to("dora", password) for password in ("wrong", "", "x" * 70_000)}
            answers |= {answer_to(name, DORA[1]) for name in ("nobody", "do*", " dora", PLAIN[0], PLAIN[0].upper())}
            equal([AUTHENTICATION_FAILED], [answer[0] for answer in answers], "answers")
        with checks.check("while LDAP hangs, the shard serves others"), Wire(port, "PLAIN") as waiting:
            with sasl_wire.paused(slapd):
                waiting.socket.sendall(login + request(sasl_wire.METADATA, 1, b"\0\0\0\0"))
                equal(0, answer_to(*PLAIN)[0], "error for a user of the login module")
                assert not select.select([waiting.socket], [], [], 0)[0], "answered without the directory"
            equal(b"\0\0", waiting.receive()[4:6], "error of the login")
            assert waiting.receive(), "the request behind the login is not served"
        with checks.check("without saslauthd the connection is closed, so that clients try again"):
            saslauthd.kill()
            saslauthd.wait()
            with Wire(port, "PLAIN") as wire:
                equal(None, wire.ask(login), "answer")
            sasl_wire.wait_for_line(broker, "saslauthd at")
            broker.stop()
