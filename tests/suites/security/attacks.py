# SPDX-License-Identifier: Apache-2.0
"""What a client without credentials may try: floods, replays, downgrades, renegotiation, finding names of users."""
import contextlib
import json
import re
import socket
import statistics
import struct
import subprocess

import doors
import sasl_wire
import strangers
import tokens
import world
from sasl_wire import API_VERSIONS, AUTHENTICATE, AUTHENTICATION_FAILED, Wire, plain, request, scram_fields, sized
from tests.support.kafka import suite
from tests.support.kafka.suite import equal
from world import PLAIN, SCRAM, Certificates, Door, SecuredBroker

SHA256 = "SCRAM-SHA-256"
MAX_CONNECTIONS = 800


def challenge_for(port, user, mechanism=SHA256, more=""):
    with Wire(port, mechanism) as wire:
        return scram_fields(wire.authenticate(f"n,,n={user},r=x{more}".encode())[2])


def check_limits(checks, broker, certificates):
    port = broker.ports["SASL_PLAINTEXT"]
    with checks.check("before authentication a large frame ends the connection unread"), Wire(port) as wire:
        equal(None, wire.ask(struct.pack(">i", 600_000)), "answer")
    with checks.check("before authentication only a few requests are answered"):
        unknown_version = request(API_VERSIONS, 99, b"\0")
        for frame, count in ((unknown_version, 16), (request(API_VERSIONS, 0), 1), (sasl_wire.handshake("PLAIN"), 2)):
            with Wire(port) as wire:
                equal(count, sum(bool(wire.ask(frame)) for _ in range(100)), "answers")
    with checks.check("a huge SCRAM nonce is not kept or sent back"), Wire(port, SHA256) as wire:
        equal(AUTHENTICATION_FAILED, wire.authenticate(b"n,,n=sam,r=" + b"x" * 400_000)[0], "error")
    with checks.check("a token's header of 30,000 keys is not parsed"), Wire(port, "OAUTHBEARER") as wire:
        header = tokens.encoded(json.dumps(dict.fromkeys(range(30_000), 0)).encode())
        wire.authenticate(f"n,,\1auth=Bearer {header}.e30.\1\1".encode())
        assert "too long" in wire.authenticate(b"\1")[1]
    with checks.check("a connection has one guess, however many it sends at once"), Wire(port, "PLAIN") as wire:
        guesses = b"".join(request(AUTHENTICATE, 0, sized(plain(PLAIN[0], guess))) for guess in ("wrong", PLAIN[1]))
        equal(AUTHENTICATION_FAILED, wire.ask(guesses)[5], "error")
        equal(None, wire.receive(), "second answer")
    with checks.check("in a flood of unfinished handshakes the oldest are closed, and users come in"), \
            Wire(port, "PLAIN") as user, contextlib.ExitStack() as stack:
        user.authenticate(plain(*PLAIN))
        before, flood = strangers.resident(broker), {"SASL_PLAINTEXT": [], "SASL_SSL": []}
        for _ in range(MAX_CONNECTIONS // 4):
            for listener, start in zip(flood, (struct.pack(">i", 500_000), b"\x16\x03\x01\x3f\0\1\0\xff\0")):
                flood[listener].append(stack.enter_context(Wire(broker.ports[listener])))
                flood[listener][-1].socket.sendall(start + bytes(10_000))
        for listener, wires in flood.items():
            wires[0].socket.settimeout(10)
            equal(None, wires[0].receive(), "answer to the oldest")
            sasl_wire.ottla(Door(broker, certificates, listener, "PLAIN", PLAIN), "topic", "list")
        assert user.is_served()
        assert strangers.resident(broker) - before < strangers.MOST_GROWTH


def check_replays(checks, broker):
    port = broker.ports["SASL_PLAINTEXT"]
    first = f"n,,n={SCRAM[0]},r=same".encode()
    with checks.check("a recorded SCRAM login cannot be replayed"), Wire(port, SHA256) as wire, \
            Wire(port, SHA256) as replay:
        proof = sasl_wire.scram_proof(first, wire.authenticate(first)[2], SCRAM[1])
        equal(0, wire.authenticate(proof)[0], "error of the original")
        replay.authenticate(first)
        equal(AUTHENTICATION_FAILED, replay.authenticate(proof)[0], "error of the replay")
    with checks.check("re-authentication cannot change to a weaker mechanism"), Wire(port, SHA256) as wire:
        wire.authenticate(sasl_wire.scram_proof(first, wire.authenticate(first)[2], SCRAM[1]))
        equal(34, wire.ask(sasl_wire.handshake("PLAIN"))[5], "error")
    with checks.check("a mechanism of another listener is not accepted"), Wire(broker.ports["SASL_SSL"]) as wire:
        wire.socket = strangers.ANYBODY.wrap_socket(wire.socket)
        wire.file = wire.socket.makefile("rb")
        equal(33, wire.ask(sasl_wire.handshake(SHA256))[5], "error")
        equal(None, wire.ask(request(AUTHENTICATE, 0, sized(first))), "answer")


def check_tls(checks, broker):
    client = ["openssl", "s_client", "-connect", broker.at("SASL_SSL"), "-tls1_2"]
    with checks.check("TLS: a forced fallback, CBC, anonymous and null ciphers, and plaintext are refused"):
        world.run(*client, stdin=b"")
        for options, alert in ((["-fallback_scsv"], b"inappropriate fallback"),
                               (["-cipher", "ALL:eNULL:!AESGCM:!CHACHA20:@SECLEVEL=0"], b"handshake failure")):
            assert alert in world.run(*client, *options, stdin=b"", check=False).stderr, options
        with socket.create_connection(("127.0.0.1", broker.ports["SASL_SSL"]), timeout=20) as raw, \
                contextlib.suppress(ConnectionResetError):
            raw.sendall(sasl_wire.handshake("PLAIN"))
            assert b"PLAIN" not in raw.recv(1000)
    with checks.check("TLS: renegotiation is refused"), subprocess.Popen(
            client, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, bufsize=0) as process:
        process.stdin.write(b"R\n")
        process.wait(20)
        assert b"no renegotiation" in process.stderr.read()


def timing_gap(port, mechanism, known, unknown, rounds):
    """Seconds between the lower quartiles of the times to answer; a busy machine disturbs only the upper ones."""
    times = {known: [], unknown: []}
    for number in range(rounds):
        for token in (known, unknown) if number % 2 else (unknown, known):
            with Wire(port, mechanism) as wire:
                times[token].append(sasl_wire.seconds_of(wire.authenticate, token))
    return abs(statistics.quantiles(times[known])[0] - statistics.quantiles(times[unknown])[0])


def check_enumeration(checks, broker, admin):
    port = broker.ports["SASL_PLAINTEXT"]
    with checks.check("the decoy salt of an unknown user depends on no password, and survives a restart"):
        before = challenge_for(port, "nobody")[1]
        sasl_wire.ottla(admin, "user", "set", "aaron", stdin=b"secret")
        broker.restart("stop")
        equal(before, challenge_for(port, "nobody")[1], "salt")
    with checks.check("salts of unknown users look like those of the configuration, of our tool and of Kafka's"):
        doors.make_user(admin, ("java", "secret"), SHA256, "SCRAM-SHA-512")
        for user in (SCRAM[0], "aaron", "java", "nobody"):
            salts = {challenge_for(port, user, *how)[1] for how in ((), ("SCRAM-SHA-512",), (SHA256, ",tokenauth=true"))}
            assert len(salts) == 3 and all(re.fullmatch(rb"[0-9a-z]{20,26}", salt) for salt in salts), (user, salts)
    with checks.check("unknown users have the iteration counts of real ones"):
        sasl_wire.ottla(admin, "user", "set", "aaron", "--iterations", "8192", stdin=b"secret")
        equal({4096, 8192}, {challenge_for(port, f"nobody{number}")[2] for number in range(60)}, "iterations")
    with checks.check("known and unknown users are answered equally fast"):
        # One key derivation takes a millisecond or more; the delay of a failure is timed in milliseconds.
        gap = timing_gap(port, SHA256, b"n,,n=sam,r=x", b"n,,n=sax,r=x", 500)
        assert gap < 100e-6, f"SCRAM: {gap} s"
        gap = timing_gap(port, "PLAIN", plain("paula", "wrong"), plain("paulx", "wrong"), 60)
        assert gap < 2e-3, f"PLAIN: {gap} s"


def run(checks, folder):
    if suite.TARGET == "kafka":
        return
    certificates = Certificates(f"{folder}/attacks").issue("broker", "/CN=broker")
    settings = tokens.Issuer(certificates.folder).settings | {
        "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
        "listener.name.sasl_ssl.sasl.enabled.mechanisms": "PLAIN", "ottla.first.users": ":".join(SCRAM),
        "connection.failed.authentication.delay.ms": 20, "max.connections": MAX_CONNECTIONS, "ottla.shards": 1}
    with SecuredBroker(certificates, settings) as broker:
        check_limits(checks, broker, certificates)
        check_replays(checks, broker)
        check_tls(checks, broker)
        check_enumeration(checks, broker, Door(broker, certificates, "PLAINTEXT"))
