# SPDX-License-Identifier: Apache-2.0
"""What the pipelines share: a database that is written without pause, and brokers that are killed meanwhile."""

import contextlib
import json
import subprocess
import threading
import time
import urllib.request

from tests.integration.tiered import consume
from tests.support.harness import ask, cli, wait_until

PARTITIONS = 6
TIMEOUT_SECONDS = 180
ROWS_PER_SECOND = 50
ROWS_PER_STEP = 200


def http(server, line, body=None):
    method, path = line.split()
    data = None if body is None else json.dumps(body).encode()
    headers = {"Content-Type": "application/json"}
    request = urllib.request.Request(f"http://{server.address}{path}", data, headers, method=method)
    with urllib.request.urlopen(request, timeout=TIMEOUT_SECONDS) as response:
        return json.load(response)


def row(number):
    return {"id": number, "note": f'Zoë pays "{number} €"'}


def insert(number):
    return "insert into orders (id, note) values ({id}, '{note}');".format(**row(number))


class Writer:
    """Executes `statements(number)` for one number after the other. `end` is the next number."""

    def __init__(self, database, statements, first=0):
        self.statements, self.end = statements, first
        self.psql = subprocess.Popen(database.psql(), stdin=subprocess.PIPE, bufsize=0)
        self.stopping, self.thread = threading.Event(), threading.Thread(target=self.write)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.thread.join()
        self.psql.stdin.close()
        assert self.psql.wait(TIMEOUT_SECONDS) == 0, "a statement failed"

    def write(self):
        while not self.stopping.wait(1 / ROWS_PER_SECOND):
            self.psql.stdin.write(f"{self.statements(self.end)}\n".encode())
            self.end += 1


def wait_for_rows(arrived, end):
    """Until `arrived()` has every number below `end`."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while missing := set(range(end)) - set(arrived()):
        assert time.monotonic() < deadline, f"{len(missing)} of {end} rows did not arrive: {sorted(missing)[:20]}"
        time.sleep(1)


@contextlib.contextmanager
def killed(cluster, node):
    """The node first gets back its partitions, so killing each node in turn hits every leader and coordinator."""

    def preferred_replicas_lead():
        cli(cluster, "topic", "elect-leaders", check=False)
        partitions = ask(cluster, "topic", "describe")
        return all(one["leader"] == one["replica_ids"][0] and len(one["isr_ids"]) == 3 for one in partitions)

    wait_until(preferred_replicas_lead, TIMEOUT_SECONDS)
    node.kill()
    yield
    node.start()


def stored(cluster, topic):
    """The values of the committed records."""
    return consume(cluster, topic, "--isolation-level", "read_committed")
