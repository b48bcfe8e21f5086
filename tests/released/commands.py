# SPDX-License-Identifier: Apache-2.0
"""Runs the command lines of a commands.txt against a cluster, and describes their JSON output."""

import base64
import json
import os
import re
import shlex
import shutil
import socket
import subprocess
import time

from tests.released import archive, workload
from tests.released.contents import password
from tests.released.deployment import MIRRORS, OTTLA, REMOTE_STORE, eventually, expect
from tests.support.harness import free_port

USAGE_ERROR = 2
ARCHIVES = ("stopped/", "killed/", "recovered/")
JSON_TYPES = {str: "string", int: "number", float: "number", bool: "boolean", list: "array", dict: "object"}
KAFKA_TOOLS = ["topics", "configs", "acls", "consumer-groups", "delegation-tokens", "broker-api-versions", "cluster"]
KAFKA_TOOLS += ["console-producer", "console-consumer", "console-share-consumer", "producer-perf-test", "log-dirs"]
KAFKA_TOOLS += ["consumer-perf-test", "groups", "share-groups", "streams-groups", "transactions", "storage", "features"]
KAFKA_TOOLS += ["leader-election", "reassign-partitions", "metadata-quorum", "get-offsets", "delete-records"]
KAFKA_TOOLS += ["client-metrics", "run-class"]
FILES = {
    "plan.yaml": "topics:\n  - {name: applied, partitions: 1, configs: {retention.ms: 100000}}\n",
    "schemas.yaml": "schemas:\n  - {subject: applied-value, file: item.avsc, compatibility: FULL}\n",
    "item.avsc": '{"type": "record", "name": "Item", "fields": [{"name": "id", "type": "long"}]}',
    "item-2.avsc": '{"type": "record", "name": "Item", "fields": [{"name": "id", "type": "double"}]}',
    "box.avsc": '{"type": "record", "name": "Box", "fields": [{"name": "item", "type": "Item"}]}',
    "item.proto": 'syntax = "proto3"; message First {} message Item { int32 id = 1; }',
    "items": '{"id": 1}|{"id": 2}\n',
    "records.jsonl": '{"key": "k", "value": "v", "partition": 0}\n',
    "partitions.json": '{"version": 1, "partitions": [{"topic": "tools", "partition": 0, "offset": 1}]}',
    "topics.json": '{"version": 1, "topics": [{"topic": "tools"}]}',
    "moves.json": '{"version": 1, "partitions": [{"topic": "tools", "partition": 0, "replicas": [1]}]}',
    "format.properties": "node.id=1\nlog.dirs=formatted\n",
    "sandbox.jsonl": '{"command": "move_leader", "topic": "t", "partition": 0, "node": 2}\n'
    '{"command": "leader", "topic": "t", "partition": 0}\n{"command": "stop", "node": 3}\n'
    '{"command": "start", "node": 3}\n{"command": "no-such-command"}\n',
    "lines": "k1:one\nk2:two\n",
    "password": "a-password\n",
    "audit.key": "audit-key",
    "empty.properties": "",
    "server.properties": "num.partitions=2\n",
    "topic.properties": "retention.bytes=1000000\n",
    "offsets.csv": "orders,0,1\n",
    "message": "request 18 0 \nrequest 3 1 ffffffff\n",
    "00000000000000000000.log": "This is not a segment, though it is longer than the header of a record batch.\n",
    "alice.properties": "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"
    "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required "
    f'username="alice" password="{password("alice")}";\n',
}


def parse(lines):
    """[(exit code, command, JSON fields)]. The fields are the indented lines after a command."""
    entries = []
    for text in lines:
        if text.startswith(" "):
            entries[-1][2].add(text.strip())
        else:
            code, command = text.split(" ", 1)
            entries.append((int(code), command, set()))
    return entries


def format_entries(entries):
    """The reverse of `parse`."""
    for code, command, fields in entries:
        yield from [f"{code} {command}", *sorted(f"    {field}" for field in fields)]


def json_fields(output):
    """The path and type of every value, in one document or in one per line. Output that is not JSON has none."""

    def walk(value, path):
        yield f"{path or '.'} {JSON_TYPES.get(type(value), 'null')}"
        if isinstance(value, dict):
            for name, inner in value.items():
                yield from walk(inner, f"{path}.{name}")
        elif isinstance(value, list):
            for inner in value:
                yield from walk(inner, f"{path}[]")

    found, rest = set(), output.strip()
    while rest:
        try:
            value, end = json.JSONDecoder().raw_decode(rest)
        except json.JSONDecodeError:
            return set()
        found.update(walk(value, ""))
        rest = rest[end:].lstrip()
    return found


def missing_fields(released, current):
    """A value that was null may have any type."""
    paths = {field.rpartition(" ")[0] for field in current}
    return sorted(field for field in released - current if field.removesuffix(" null") not in paths)


def verb_of(command):
    words = command.split()
    return words[1] if words[0] == "ottla" and len(words) > 1 else words[0]


def is_only_behind_open_transactions(errors):
    """Health reports the backup of the workload's two open transactions once they are about 20 s old."""
    *problems, last = [line for line in errors.splitlines() if not line.startswith("ottla: warning: ")] or [""]
    behind = r"ottla: node \d: the backup of \d topic\(s\) is behind, [^:]*: ((open|hanging) \([^)]*\)(, )?)+\. Look .*"
    is_unhealthy = last == "ottla: the cluster is not healthy" and bool(problems)
    return is_unhealthy and all(re.fullmatch(behind, one) for one in problems)


class Shell:
    """Commands run in `directory`, where stopped/, killed/ and recovered/ are the release's one-node archives."""

    def __init__(self, cluster, directory, release):
        self.cluster, self.directory = cluster, directory
        for name, text in FILES.items():
            (directory / name).write_text(text)
        for how in ("stopped", "killed"):
            archive.unpack(release / f"one-node-{how}.tar.xz", directory / how)
        if (release / "recovered.tar.xz").exists():
            archive.unpack(release / "recovered.tar.xz", directory / "recovered")
        closed = cluster.enter_context(socket.socket())  # Bound but not listening: it refuses connections.
        closed.bind((cluster.host, 0))
        ports = cluster.nodes[0].ports | {"closed": closed.getsockname()[1], "free": free_port()}
        self.values = {name: f"{cluster.host}:{port}" for name, port in ports.items()}
        for node in cluster.nodes:
            self.values[f"controller-{node.number}"] = f"{cluster.host}:{node.ports.get('CONTROLLER')}"
        self.values["free-port"] = str(ports["free"])
        self.values["server"] = f"--bootstrap-server {self.values['PLAINTEXT']}"
        sasl = self.values.get("SASL_PLAINTEXT", self.values["closed"])
        self.values["alice"] = f"--bootstrap-server {sasl} --command-config alice.properties"
        metadata = cluster.call("Metadata", 12, {"topics": [{"name": "orders"}]})
        topic_id = metadata["topics"][0]["topic_id"].bytes
        self.values["topic-id"] = base64.urlsafe_b64encode(topic_id).decode().rstrip("=")
        if len(cluster.nodes) > 1:
            self.leave_hanging_transaction()
        self.values["directory"] = str(directory)
        self.values["now"] = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        if REMOTE_STORE in cluster.features:
            self.leave_orphaned_objects()
        if MIRRORS in cluster.features:
            self.values["source"] = cluster.cli("mirror", "list")[0]["source"]
            self.values["deleted-id"] = cluster.cli("topic", "trash")[0]["id"]

    def leave_orphaned_objects(self):
        """The segments of another cluster's topic."""
        source, store = self.directory / "stopped" / archive.STORE, self.directory / archive.STORE
        shutil.copytree(source, store, ignore=shutil.ignore_patterns(".ottla"), dirs_exist_ok=True)

    def leave_hanging_transaction(self):
        workload.create_topic(self.cluster, "hanging")
        options = {"producer": (4711, 0, 0), "attributes": workload.TRANSACTIONAL, "transactional_id": "nobody"}
        workload.produce(self.cluster, "hanging", 0, [(None, b"hangs")], **options)

    def expand(self, command):
        """Fills in {placeholders}; a word that starts with the folder of an archive is a glob."""
        words = []
        for word in shlex.split(re.sub(r"\{([\w-]+)\}", lambda match: self.values.get(match[1], "none"), command)):
            matches = sorted(self.directory.glob(word)) if word.startswith(ARCHIVES) else []
            words += [str(path.relative_to(self.directory)) for path in matches] or [word]
        return words

    def run(self, command):
        """(exit code, JSON fields, error output). The program's name selects one of Kafka's tools."""
        command, _, source = command.partition(" < ")
        words = self.expand(command)
        if words[0] == "node":
            return self.control_node(*words[1:])
        if "--when-ready" in words:
            return self.run_node(words)
        stdin = (self.directory / source).read_bytes() if source else b""
        env = os.environ | {"XDG_CONFIG_HOME": str(self.directory)}  # For profiles.
        done = subprocess.run(
            words, executable=OTTLA, input=stdin, capture_output=True, cwd=self.directory, env=env, timeout=60
        )
        is_json = ("--output json" in command or verb_of(command) == "sandbox") and done.returncode != USAGE_ERROR
        if is_json and done.returncode == 0 and words[1:3] == ["token", "create"]:
            token = json.loads(done.stdout)[0]
            self.values |= {"token": token["id"], "hmac": token["hmac"]}
        return done.returncode, json_fields(done.stdout.decode()) if is_json else set(), done.stderr.decode()

    def control_node(self, action, number):
        """`node stop|start|reassign-to N` prepares the commands after it. A single node needs none of them."""
        if len(self.cluster.nodes) == 1:
            return USAGE_ERROR, set(), ""
        self.cluster.disconnect()
        if action == "reassign-to":
            topics = [{"name": "a", "partitions": [{"partition_index": 0, "replicas": [1, int(number)]}]}]
            self.cluster.call("AlterPartitionReassignments", 0, {"topics": topics})
        else:
            getattr(self.cluster.nodes[int(number) - 1], action)()
        return 0, set(), ""

    def check(self, code, command, fields):
        """A command that should succeed is repeated: the change before it may not have reached every node yet."""

        def attempt():
            actual, current, errors = self.run(command)
            if (code, actual) == (0, 1) and is_only_behind_open_transactions(errors):
                actual = 0
            message = f"exit code {actual}, not {code}: {errors}"
            assert actual == code or (code, actual) == (0, 1), message
            expect(actual == code, message)
            expect(not missing_fields(fields, current), f"missing JSON fields: {missing_fields(fields, current)}")

        eventually(attempt, timeout=10)

    def run_node(self, words):
        """Stops the node once it logs the text of --when-ready."""
        text, log = words[words.index("--when-ready") + 1], self.directory / "node.log"
        with log.open("w") as output:
            node = subprocess.Popen(words, executable=OTTLA, stdout=output, stderr=output, cwd=self.directory)
        try:
            eventually(lambda: expect(node.poll() is not None or text in log.read_text(), f"{text} is not logged"))
            node.terminate()
            return node.wait(60), set(), log.read_text()
        finally:
            node.kill()


def documented_flags():
    """(verb, flag) for everything in the help of $OTTLA."""

    def help_of(*words):
        return subprocess.run([*words, "--help"], executable=OTTLA, capture_output=True, text=True).stdout

    texts = {verb: help_of("ottla", verb) for verb in re.findall(r"(?m)^  ([a-z]+) ", help_of("ottla"))}
    texts |= {f"kafka-{tool}": help_of(f"kafka-{tool}") for tool in KAFKA_TOOLS}
    for verb, text in texts.items():
        if verb.startswith("kafka-") and not text.startswith(f"usage: {verb}"):
            continue
        # Examples, and the help of `profile`, also show flags of other verbs. `--key-*` is no flag.
        own = text.partition("\nExamples:")[0].replace("the profile of --profile", "")
        yield from ((verb, flag) for flag in ["-", *re.findall(r"--[a-z][a-z-]*(?![a-z*-])", own)])


def accepted_flags(entries):
    """(verb, flag) of the command lines that are no usage error; the flag "-" stands for the verb itself."""
    found = set()
    for code, command, _ in entries:
        spelled = command.replace("{alice}", "{server} --command-config").replace("{server}", "--bootstrap-server")
        if code != USAGE_ERROR and not command.startswith("node "):
            found |= {(verb_of(command), flag) for flag in ["-", *re.findall(r"(?<= )--[a-z][a-z-]*", spelled)]}
    return found
