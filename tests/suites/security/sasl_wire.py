# SPDX-License-Identifier: Apache-2.0
"""SASL by hand, for what no proper client does; and what the parts about logins share."""
import base64
import contextlib
import hashlib
import hmac
import signal
import socket
import struct
import subprocess
import time

import world
from tests.support import harness
from tests.support.kafka import suite

METADATA, HANDSHAKE, API_VERSIONS, AUTHENTICATE = 3, 17, 18, 36
AUTHENTICATION_FAILED = 58


def sized(data):
    return struct.pack(">i", len(data)) + data


def request(key, version, body=b""):
    return sized(struct.pack(">hhih", key, version, 1, -1) + body)


def handshake(mechanism, version=1):
    return request(HANDSHAKE, version, struct.pack(">h", len(mechanism)) + mechanism.encode())


def plain(user, password):
    return f"\0{user}\0{password}".encode()


class Wire(contextlib.AbstractContextManager):
    """One connection without TLS; with a mechanism, after its handshake."""

    def __init__(self, port, mechanism=None, version=1):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=25)
        self.file = self.socket.makefile("rb")
        if mechanism:
            suite.equal(b"\0\0", self.ask(handshake(mechanism, version))[4:6], "error of the handshake")

    def __exit__(self, *_):
        self.file.close()
        self.socket.close()

    def receive(self):
        """The next frame; None when the broker has closed the connection."""
        with contextlib.suppress(ConnectionError, struct.error):
            return self.file.read(struct.unpack(">i", self.file.read(4))[0])

    def ask(self, frame):
        with contextlib.suppress(ConnectionError):
            self.socket.sendall(frame)
        return self.receive()

    def authenticate(self, token):
        """(error code, message, the broker's token)."""
        answer = self.ask(request(AUTHENTICATE, 0, sized(token)))
        assert answer, "closed without an answer"
        code, length = struct.unpack(">hh", answer[4:8])
        end = 8 + max(length, 0)
        return code, answer[8:end].decode(), answer[end + 4:]

    def is_served(self):
        return bool(self.ask(request(METADATA, 1, b"\0\0\0\0")))


def scram_fields(challenge):
    """(nonce, salt, iterations)."""
    nonce, salt, iterations = (field[2:] for field in challenge.decode().split(","))
    return nonce, base64.b64decode(salt), int(iterations)


def scram_proof(first, challenge, password):
    """The client's last message of SCRAM-SHA-256."""
    nonce, salt, iterations = scram_fields(challenge)
    key = hmac.digest(hashlib.pbkdf2_hmac("sha256", password.encode(), salt, iterations), b"Client Key", "sha256")
    final = f"c=biws,r={nonce}".encode()
    signature = hmac.digest(hashlib.sha256(key).digest(), b",".join((first[3:], challenge, final)), "sha256")
    return final + b",p=" + base64.b64encode(bytes(a ^ b for a, b in zip(key, signature)))


def ottla(door, *words, name="ottla", stdin=b"", check=True):
    """Our command line with the file that Kafka's tools get; what it printed on both streams."""
    with open(door.file, "w") as file:
        file.write(world.properties(door.java))
    done = subprocess.run([name, *words, "--bootstrap-server", door.address, "--command-config", door.file],
                          executable=harness.OTTLA, input=stdin, capture_output=True, timeout=90)
    printed = (done.stdout + done.stderr).decode()
    assert (done.returncode == 0) == check, f"{' '.join(words)} ended with {done.returncode}: {printed}"
    return printed


def install(*packages):
    subprocess.run([suite.ROOT / "dev", "install", *packages], stdin=subprocess.DEVNULL, check=True)


def wait_for_line(broker, text):
    harness.wait_until(lambda: any(text in line for line in broker.lines), what=f"'{text}' in the log")


def seconds_of(function, *arguments):
    began = time.perf_counter()
    function(*arguments)
    return time.perf_counter() - began


@contextlib.contextmanager
def daemon(address, *words):
    """A server in the foreground, once it accepts at a port or at the path of a socket."""
    def accepts():
        assert process.poll() is None, f"{words[0]} ended with {process.returncode}"
        is_path = isinstance(address, str)
        with socket.socket(socket.AF_UNIX if is_path else socket.AF_INET) as probe:
            return probe.connect_ex(address if is_path else ("127.0.0.1", address)) == 0

    with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                          start_new_session=True) as process:
        try:
            harness.wait_until(accepts, what=words[0])
            yield process
        finally:
            process.kill()


@contextlib.contextmanager
def paused(process):
    process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)
