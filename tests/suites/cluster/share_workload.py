# SPDX-License-Identifier: Apache-2.0
"""A producer of numbers, and a share group for each kind of client that works on them.

A worker gets BOOTSTRAP TOPIC GROUP, and runs until its input ends. It rejects numbers that end in 3, releases those
that end in 7 at their first delivery, and accepts the rest. It works on the records of a poll for 300 ms, so that most
leader changes find some in flight. It prints `got NUMBER DELIVERIES`, `confirmed NUMBER...` for acceptances that the
broker has confirmed, `unconfirmed PARTITION ERROR`, and `error WHAT` for anything that a poll reports.
"""

import collections
import contextlib
import itertools
import re
import subprocess
import sys
import tempfile
import threading
import time

from tests.integration.messages import Connection, error_codes
from tests.suites.cluster import chaos
from tests.suites.cluster.librdkafka import kafka
from tests.suites.cluster.nodes import ROOT
from tests.support.harness import run, wait_until

PARTITIONS, LETTERS, DELIVERY_LIMIT = 6, "dlq.numbers", 5
# A consumer may have fetched a record ahead from a leader that then died.
PREFETCH_SECONDS = 5
TIMEOUT_SECONDS = 180


def command_of(client):
    if client == "franz-go":
        return [ROOT / "build/clients/franz-go-share"]
    if client == "librdkafka":
        return [sys.executable, "-B", chaos.HERE / "share_worker.py"]
    options = ["-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", chaos.class_path()]
    logging = f"-Dlog4j2.configurationFile={ROOT}/tests/support/kafka/log4j2.properties"
    return ["java", *options, logging, chaos.HERE / "ShareWorker.java"]


def call(cluster, api, version, fields):
    """The first response without an error from any node."""

    def attempt():
        for node in cluster.nodes:
            with contextlib.suppress(OSError), contextlib.closing(Connection(node.port, 30, node.host)) as connection:
                if error_codes(response := connection.call(api, version, fields)) <= {0}:
                    return response
        return None

    return wait_until(attempt, TIMEOUT_SECONDS, what=f"{api} succeeds")


def read_topic(cluster, topic, line_format="%s", count=None):
    """To its end, or `count` records: kcat does not see the end of a topic that is being written."""
    limit = ["-c", str(count)] if count else ["-e"]
    words = ["-t", topic, *limit, "-q", "-f", line_format + "\n", "-X", "isolation.level=read_committed"]
    return run("kcat", "-C", "-b", cluster.bootstrap, *words).stdout.decode().splitlines()


def dead_letter_reads(node):
    """Kafka's log lines about the records that it has read for dead letters."""
    return [line for line in node.lines if "ShareGroupDLQRecordFetcher" in line]


def records_named(line):
    found = re.search(r"groupId=([^,]+), topicIdPartition=\S+-(\d+), firstOffset=(\d+), lastOffset=(\d+)", line)
    return [(found[1], int(found[2]), at) for at in range(int(found[3]), int(found[4]) + 1)] if found else []


def uncopied_by_kafka(cluster):
    """(group, partition, offset) of the records that a Kafka node has failed to read for their dead letters."""
    for node in cluster.nodes:
        for line, following in itertools.pairwise([*dead_letter_reads(node), ""]):
            if " WARN " in line or re.search(r"requested: (\d+), Records found: (?!\1\b)", following):
                yield from records_named(line)


class Group:
    def __init__(self, name, cluster, topic):
        self.name, self.command = name, [*command_of(name), cluster.bootstrap, topic, name]
        self.handled, self.confirmed, self.problems = set(), {}, []
        self.unconfirmed = collections.deque()
        # By value and delivery count: when it first arrived.
        self.arrivals = collections.defaultdict(dict)
        self.start()

    def start(self):
        self.log = tempfile.TemporaryFile("w+")
        pipe = subprocess.PIPE
        self.process = subprocess.Popen(self.command, stdin=pipe, stdout=pipe, stderr=self.log, text=True)
        self.listener = threading.Thread(target=self.listen, daemon=True)
        self.listener.start()

    def kill(self):
        """Returns the end of its log."""
        with self.process, self.log:
            self.process.kill()
            self.listener.join()
            self.log.seek(0)
            return self.log.read()[-2000:]

    def listen(self):
        for kind, *words in map(str.split, self.process.stdout):
            now = time.monotonic()
            if kind == "got":
                value, count = map(int, words)
                self.arrivals[value].setdefault(count, time.time())
                if not 1 <= count <= DELIVERY_LIMIT or now > self.confirmed.get(value, now) + PREFETCH_SECONDS:
                    self.problems.append(f"{value} came again, with the delivery count {count}")
                if value % 10 != 7 or count > 1:
                    self.handled.add(value)
            elif kind == "confirmed":
                for value in words:
                    self.confirmed.setdefault(int(value), now)
            elif kind == "unconfirmed":
                self.unconfirmed.append((int(words[0]), words[1].rstrip(":")))
            else:
                self.problems.append(" ".join(words))


class ShareWorkload:
    def __init__(self, cluster, clients, topic="numbers", dead_letters=True):
        self.cluster, self.topic, self.dead_letters = cluster, topic, dead_letters
        self.produced, self.failed, self.stopping = [], [], threading.Event()
        replicas = len(cluster.nodes)
        configs = {"share.auto.offset.reset": "earliest", "share.record.lock.duration.ms": "15000"}
        if dead_letters:
            cluster.create_topic(LETTERS, 2, {"errors.deadletterqueue.group.enable": "true"}, replicas)
            configs["errors.deadletterqueue.topic.name"] = LETTERS
            configs["errors.deadletterqueue.copy.record.enable"] = "true"
        changes = [{"name": name, "value": value} for name, value in configs.items()]
        resources = [{"resource_type": 32, "resource_name": name, "configs": changes} for name in clients]
        call(cluster, "IncrementalAlterConfigs", 1, {"resources": resources})
        cluster.create_topic(topic, PARTITIONS, replicas=replicas)
        self.groups = [Group(name, cluster, topic) for name in clients]
        self.producer = threading.Thread(target=self.produce, daemon=True)
        self.producer.start()

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        self.stopping.set()
        for group in self.groups:
            log = group.kill()
            print(
                f"{group.name}: {len(group.handled)} of {len(self.produced)}",
                *sorted({why for _, why in group.unconfirmed}),
            )
            if failure:
                print(f"not handled: {sorted(set(self.produced) - group.handled)[:20]}\n{log}")

    def produce(self):
        def delivered(error, message):
            (self.failed if error else self.produced).append(int(message.value()))

        settings = {"enable.idempotence": True, "reconnect.backoff.max.ms": 1000, "log_level": 0}
        producer = kafka.Producer({"bootstrap.servers": self.cluster.bootstrap} | settings)
        for value in itertools.count():
            producer.produce(self.topic, str(value), "key", value // 4 % PARTITIONS, on_delivery=delivered)
            producer.poll(0)
            if value % 4 == 3 and self.stopping.wait(0.2):
                break
        producer.flush(TIMEOUT_SECONDS)

    def wait_until_handled(self):
        values = set(self.produced)
        for group in self.groups:
            wait_until(lambda g=group: g.problems or values <= g.handled,
                       TIMEOUT_SECONDS, what=f"{group.name} gets all")
            assert not group.problems, f"{group.name}: {group.problems[:5]}"

    def make_progress(self):
        """Until every group has handled new records of every partition, and all before them."""
        goal = len(self.produced) + 8 * PARTITIONS
        wait_until(lambda: len(self.produced) >= goal, TIMEOUT_SECONDS, what="the producer goes on")
        self.wait_until_handled()

    def lags(self, group):
        request = {"groups": [{"group_id": group.name, "topics": None}]}
        [topic] = call(self.cluster, "DescribeShareGroupOffsets", 1, request)["groups"][0]["topics"]
        return [partition["lag"] for partition in topic["partitions"]]

    def finish(self):
        self.stopping.set()
        self.producer.join()
        assert not self.failed, self.failed
        for group in self.groups:
            wait_until(lambda g=group: self.lags(g) == [0] * PARTITIONS,
                       TIMEOUT_SECONDS, what=f"{group.name} has no lag")
            assert len(group.confirmed) > len(self.produced) / 2, f"{group.name}: few acceptances were confirmed"
        self.wait_until_handled()
        if self.dead_letters:
            self.check_dead_letters()

    def check_dead_letters(self):
        excused = set(uncopied_by_kafka(self.cluster))
        values = dict(line.split() for line in read_topic(self.cluster, self.topic, "%p:%o %s"))
        letters = set()
        for line in read_topic(self.cluster, LETTERS, "%s %h"):
            copy, headers = line.partition(" ")[0], dict(re.findall(r"__dlq\.errors\.(\w+)=([^,]*)", line))
            value = values[f"{headers['partition']}:{headers['offset']}"]
            if copy != value:
                assert not copy and (headers["group"], int(headers["partition"]), int(headers["offset"])) in excused, (
                    line
                )
                print(f"Kafka wrote a dead letter without its value: {line}")
            letters.add((headers["group"], int(value)))
        wrong = letters ^ {(group.name, value) for group in self.groups for value in self.produced if value % 10 == 3}
        assert not wrong, f"missing or unexpected dead letters: {wrong}"
