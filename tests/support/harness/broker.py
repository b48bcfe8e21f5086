# SPDX-License-Identifier: Apache-2.0
"""A real broker process for tests: started on a free port with a directory of its own, stopped, killed, started again.

Readiness is a line of the broker's log, never a guess in seconds. Whatever the broker wrote is shown when a test fails.
"""
import os
import re
import shutil
import signal
import subprocess
import tempfile
import threading
from collections.abc import Iterable

from .free_ports import free_port
from .waiting import wait_until

OTTLA = os.environ["OTTLA"]
START_LIMIT_SECONDS = 60
STOP_LIMIT_SECONDS = 60


class Broker:
    """`with Broker() as broker:` runs one; `stop` is SIGTERM and must exit 0, `kill` is SIGKILL."""

    READY = re.compile(r"is ready, serving on")

    def __init__(self, *overrides, directory=None):
        self.port = free_port()
        self.address = f"127.0.0.1:{self.port}"
        self.overrides = list(overrides)
        self.own_directory = directory is None
        self.directory = directory or tempfile.mkdtemp(prefix="ottla-test-")
        self.data = os.path.join(self.directory, "data")
        self.process = None
        self.lines = []

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            if self.process is not None:
                self.kill()
            raise
        return self

    def __exit__(self, kind, *_):
        if self.process is not None:
            self.kill()
        if kind is not None:
            print("---- the broker's log\n" + "".join(self.lines[-60:]))
        if self.own_directory:
            shutil.rmtree(self.directory, ignore_errors=True)

    def command(self):
        words = [OTTLA, "start"]
        for pair in [f"listeners=PLAINTEXT://127.0.0.1:{self.port}", f"log.dirs={self.data}", *self.overrides]:
            words += ["--override", pair]
        return words

    def start(self):
        self.wait_ready(*self.spawn())

    def wait_ready(self, ready: threading.Event, ended: threading.Event) -> None:
        if not ready.wait(START_LIMIT_SECONDS) or ended.is_set():
            raise AssertionError("the broker did not start:\n" + "".join(self.lines[-40:]))

    def spawn(self):
        """Starts it without waiting: two events, for READY (or its end) and for its end alone."""
        if self.process is not None:
            self.kill()  # Left by a check that failed.
        self.process = subprocess.Popen(self.command(), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                        errors="replace", cwd=self.directory)
        ready, ended = threading.Event(), threading.Event()
        self.reader = threading.Thread(target=self._read, args=(self.process, ready, ended), daemon=True)
        self.reader.start()
        return ready, ended

    def _read(self, process, ready, ended):
        """Its log ends when it does: before the line of READY that is an end of the waiting too."""
        for line in process.stdout:
            self.lines.append(line)
            if self.READY.search(line):
                ready.set()
        ended.set()
        ready.set()

    def wait_for_log(self, text):
        """A line is written by a thread of its own, so it can arrive after the response that it is about."""
        wait_until(lambda: any(text in line for line in self.lines), 30, pause=0.01,
                   what=lambda: f"'{text}' is logged:\n" + "".join(self.lines[-40:]))

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        code = self.process.wait(STOP_LIMIT_SECONDS)
        self._forget()
        assert code == 0, f"the broker ended with {code}:\n" + "".join(self.lines[-40:])

    def kill(self):
        self.process.kill()
        self.process.wait()
        self._forget()

    def _forget(self):
        self.reader.join()
        self.process.stdout.close()
        self.process = None

    def restart(self, how):
        getattr(self, how)()
        self.start()


def start_together(nodes: Iterable[Broker]) -> None:
    """Starts all before it waits for any, because a voter is ready only once a majority runs."""
    for node, events in [(node, node.spawn()) for node in nodes]:
        node.wait_ready(*events)


def run(*words, stdin=None, check=True, timeout=120):
    """Runs a program and returns its output; its error text is in the failure."""
    done = subprocess.run(words, input=stdin, capture_output=True, timeout=timeout)
    if check and done.returncode != 0:
        raise AssertionError(f"{' '.join(words)} ended with {done.returncode}: {done.stderr.decode(errors='replace')}")
    return done


def cli(broker, *words, stdin=None, check=True):
    return run(OTTLA, *words, "--bootstrap-server", broker.address, stdin=stdin, check=check)
