# SPDX-License-Identifier: Apache-2.0
"""Hostile bytes on every listener: the broker neither ends nor grows, and serves others meanwhile."""
import contextlib
import os
import random
import socket
import ssl
import struct

import doors
from tests.support.kafka.suite import equal
from world import PLAIN, Certificates, Door, SecuredBroker

ROUNDS = 100
MOST_GROWTH = 64 << 20
# Trusts whomever it meets.
ANYBODY = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
ANYBODY.check_hostname, ANYBODY.verify_mode = False, ssl.CERT_NONE


def resident(broker):
    with open(f"/proc/{broker.process.pid}/statm") as file:
        return int(file.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")


def request(key, version, body, correlation=1):
    header = struct.pack(">hhih", key, version, correlation, -1)
    return struct.pack(">i", len(header) + len(body)) + header + body


def text(value):
    return struct.pack(">h", len(value)) + value


def nonsense(draw):
    """Something between a real conversation and noise."""
    handshake = request(17, draw.randrange(3), text(draw.choice([b"PLAIN", b"SCRAM-SHA-256", b"GSSAPI", b"\xff" * 99])))
    token = draw.choice([b"", b"\0", b"n,,n=sam,r=x", b"\0a\0b", draw.randbytes(draw.randrange(2000))])
    pieces = [handshake, request(36, 0, struct.pack(">i", len(token)) + token), struct.pack(">i", len(token)) + token,
              struct.pack(">i", draw.choice([-1, 0, 0x7FFFFFFF, 600_000])), draw.randbytes(draw.randrange(200)),
              request(draw.randrange(-5, 100), draw.randrange(-2, 20), draw.randbytes(draw.randrange(64))),
              b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" + draw.randbytes(64), b"GET / HTTP/1.1\r\n\r\n"]
    return b"".join(draw.choice(pieces) for _ in range(draw.randrange(1, 5)))


def speak(port, wrapped, bytes_):
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), timeout=5) as raw:
        raw.settimeout(0.05)
        line = raw
        if wrapped:
            raw.settimeout(5)
            line = ANYBODY.wrap_socket(raw)
            line.settimeout(0.05)
        line.sendall(bytes_)
        line.recv(1000)


def run(checks, folder):
    certificates = Certificates(f"{folder}/hostile").issue("broker", "/CN=broker")
    with SecuredBroker(certificates) as broker:
        admin = Door(broker, certificates, "PLAINTEXT")
        admin.tool(doors.TOPICS, "--create", "--topic", "t", "--partitions", "1")
        paula = Door(broker, certificates, "SASL_SSL", "PLAIN", PLAIN)
        doors.passes(paula, "t")
        for listener in ("SSL", "SASL_PLAINTEXT", "SASL_SSL"):
            for wrapped in {False, "SSL" in listener}:
                with checks.check(f"nonsense for {listener}{' inside TLS' if wrapped else ''}"):
                    draw, before = random.Random(listener), resident(broker)
                    for _ in range(ROUNDS):
                        speak(broker.ports[listener], wrapped, nonsense(draw))
                    assert broker.process.poll() is None, "the broker has ended"
                    grown = resident(broker) - before
                    assert grown < MOST_GROWTH, f"{grown >> 20} MiB more than before"
                    doors.passes(paula, "t")
        with checks.check("a thousand silent handshakes keep nobody out"), contextlib.ExitStack() as silent:
            for _ in range(1000):
                line = silent.enter_context(socket.create_connection(("127.0.0.1", broker.ports["SASL_SSL"])))
                line.sendall(b"\x16\x03\x01")
            doors.passes(paula, "t")
        with checks.check("nothing older than TLS 1.2 is spoken"):
            for version in ("-tls1", "-tls1_1"):
                done = doors.world.run("openssl", "s_client", version, "-cipher", "ALL:@SECLEVEL=0", "-connect",
                                       broker.at("SSL"), stdin=b"", check=False)
                equal(1, done.returncode, version)
