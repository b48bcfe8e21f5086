# SPDX-License-Identifier: Apache-2.0
"""What the tests of mirroring share: commands, waits, the manual's procedures, and links to a source."""

import contextlib
import io
import json
import pathlib
import queue
import re
import shlex
import socket
import struct
import threading
import time

from tests.integration.messages import APIS, Codec, read_unsigned
from tests.support.harness import OTTLA, cli, free_port, run, wait_until

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/MIRRORING.md"


def do(target, line, stdin=""):
    return cli(target, *shlex.split(line), stdin=stdin.encode()).stdout.decode()


def rows(target, line):
    return json.loads(do(target, line + " --output json"))


def failure(target, line, stdin=""):
    done = cli(target, *shlex.split(line), stdin=stdin.encode(), check=False)
    assert done.returncode == 1, (line, done)
    return done.stderr.decode()


def notes(target, name="m"):
    return cli(target, "mirror", "describe", name).stderr.decode()


def findings(target, name="m"):
    """The topic or group of each finding, by kind."""
    found = {}
    for row in rows(target, f"mirror describe {name} --findings"):
        found.setdefault(row["kind"], []).append(row["topic"] or row["group"])
    return found


def create(target, source, options=""):
    return rows(target, f"mirror create m --source {source.address} --set sync.interval.ms=200 {options}")


def partition(target, topic, name="m"):
    return next((row for row in rows(target, f"mirror describe {name}") if row["topic"] == topic), {})


def wait_for(target, topic, name="m", reason="", **fields):
    """Until the topic's first partition has these fields, and a reason that contains `reason`."""
    seen = []

    def is_there():
        seen[:] = [partition(target, topic, name)]
        return seen[0] and fields.items() <= seen[0].items() and reason in seen[0]["reason"]

    try:
        wait_until(is_there)
    except AssertionError as late:
        raise AssertionError(f"{seen} never got {fields} {reason}: {notes(target, name)}") from late


def group_states(target, name="m"):
    return {row["group"]: row["state"] for row in rows(target, f"mirror describe {name} --groups")}


def records(target, topic, layout="%p %o %d %k %v %h"):
    line = f"consume {topic} --to-end --isolation-level read_committed --format '{layout}\\n'"
    return sorted(do(target, line).splitlines())


class Procedure:
    """A section of the manual. `values` replace words such as OLD."""

    def __init__(self, title, page=PAGE, **values):
        section = page.read_text().split(f"\n## {title}\n")[1].split("\n## ")[0]
        self.steps, self.values = re.split(r"(?m)^\d\. ", section), values

    def run(self, step):
        """The output of each command of that step."""
        lines = re.findall(r"(?m)^ +ottla (.*)$", self.steps[step])
        assert lines, f"step {step} has no command"
        commands = [[str(self.values.get(word, word)) for word in shlex.split(line)] for line in lines]
        return [run(OTTLA, *words).stdout.decode() for words in commands]


class SlowLink:
    """Forwards a local port to `target_port`, with a delay in each direction and a rate for each connection."""

    def __init__(self, target_port, delay=0.0, bytes_per_second=1e12):
        self.target_port, self.delay, self.bytes_per_second = target_port, delay, bytes_per_second
        self.listener = socket.create_server(("127.0.0.1", free_port()))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._connect, args=self.listener.accept()[:1], daemon=True).start()

    def _connect(self, near):
        with contextlib.suppress(OSError), near, socket.create_connection(("127.0.0.1", self.target_port)) as far:
            threads = []
            for source, target in ((near, far), (far, near)):
                target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                pieces = queue.SimpleQueue()
                threads.append(threading.Thread(target=self._read, args=(source, pieces), daemon=True))
                threads.append(threading.Thread(target=self._write, args=(pieces, target), daemon=True))
            for thread in threads:
                thread.start()
            for thread in threads:
                thread.join()

    def _read(self, source, pieces):
        with contextlib.suppress(OSError):
            while data := source.recv(16384):
                pieces.put((time.monotonic() + self.delay, data))
        pieces.put(None)

    def _write(self, pieces, target):
        with contextlib.suppress(OSError):
            for due, data in iter(pieces.get, None):
                time.sleep(max(due - time.monotonic(), len(data) / self.bytes_per_second))
                target.sendall(data)
            target.shutdown(socket.SHUT_RDWR)


class Rewriter(SlowLink):
    """A link that plays another product. `hooks[API](request, forward)` returns the response; both are dictionaries."""

    def __init__(self, target_port, **hooks):
        self.hooks = hooks
        super().__init__(target_port)

    def _connect(self, near):
        with contextlib.suppress(OSError), near, socket.create_connection(("127.0.0.1", self.target_port)) as far:
            while frame := self._receive(near):
                self._send(near, self._respond(frame, far))

    @staticmethod
    def _receive(link):
        size = link.recv(4, socket.MSG_WAITALL)
        return size and link.recv(int.from_bytes(size), socket.MSG_WAITALL)

    @staticmethod
    def _send(link, frame):
        link.sendall(len(frame).to_bytes(4) + frame)

    def _exchange(self, far, frame):
        self._send(far, frame)
        if response := self._receive(far):
            return response
        raise ConnectionError

    def _respond(self, frame, far):
        key, version, _, id_size = struct.unpack_from(">hhih", frame)
        api = next(one for one in APIS.values() if one.key == key)
        if api.name not in self.hooks:
            return self._exchange(far, frame)
        tags = b"\0" * (version >= api.flexible)
        header = frame[: 10 + max(id_size, 0) + len(tags)]
        requests, responses = Codec(api.name + "Request", version), Codec(api.name + "Response", version)

        def forward(request):
            source = io.BytesIO(self._exchange(far, header + requests.encode(request))[4:])
            assert not tags or read_unsigned(source) == 0
            return responses.decode(source)

        response = self.hooks[api.name](requests.decode(io.BytesIO(frame[len(header) :])), forward)
        return frame[4:8] + tags + responses.encode(response)


def behind_link(broker, kind=SlowLink, **options):
    """From its next start on, the broker has a second listener, which is reached through the returned link."""
    link = kind(free_port(), **options)
    broker.overrides += [
        f"listeners=PLAINTEXT://{broker.address},FAR://127.0.0.1:{link.target_port}",
        f"advertised.listeners=PLAINTEXT://{broker.address},FAR://{link.address}",
        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,FAR:PLAINTEXT,CONTROLLER:PLAINTEXT",
    ]
    return contextlib.closing(link)
