# SPDX-License-Identifier: Apache-2.0
"""200 new containers in a row: a client that connects as soon as it reads the ready line is served."""

import statistics
import subprocess
import time
import unittest

from tests.suites.docker.engine import IMAGE, container, ottla, published, variables

STARTS = 200
DIALECTS = [
    [],
    variables(KAFKA_ZOOKEEPER_CONNECT="zookeeper:2181", KAFKA_CREATE_TOPICS="t:1:1"),
    variables(KAFKA_CFG_NODE_ID=0, KAFKA_CFG_PROCESS_ROLES="controller,broker"),
    variables(KAFKA_NODE_ID=1, KAFKA_CONTROLLER_QUORUM_VOTERS="1@localhost:9093"),
]


def follow_log_until_ready(name):
    command = ["timeout", "60", "docker", "logs", "-f", name]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as log:
        lines = []
        for line in log.stdout:
            if "Transitioning from RECOVERY to RUNNING" in line:
                log.terminate()
                return
            lines.append(line)
    raise AssertionError("no ready line:\n" + "".join(lines))


class Starts(unittest.TestCase):
    def test_every_start_is_ready(self):
        seconds = []
        for number in range(STARTS):
            began = time.monotonic()
            with container("-p", "127.0.0.1::9092", *DIALECTS[number % len(DIALECTS)], IMAGE) as name:
                address = published(name)
                follow_log_until_ready(name)
                seconds.append(time.monotonic() - began)
                ottla("produce", "t", "--bootstrap-server", address, stdin="a\n")
        median, slowest = statistics.median(seconds), max(seconds)
        print(f"from `docker run`: median {median:.2f} s, max {slowest:.2f} s ...", end=" ", flush=True)
