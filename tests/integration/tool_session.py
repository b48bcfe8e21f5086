# SPDX-License-Identifier: Apache-2.0
"""One session with Kafka's tools on a cluster of three, as a transcript without what differs from run to run.

tool_session.txt is the transcript of Apache Kafka's own tools. tests/suites/kafka-tools checks that, or writes it
anew, and kafka_tools_test.py holds Ottla's tools against it without Java.
"""

import base64
import json
import os
import pathlib
import re
import struct
import subprocess

from tests.support.harness import OTTLA, LocalCluster, ask, cli, wait_until

TRANSCRIPT = pathlib.Path(__file__).with_suffix(".txt")
# Log lines, deprecation warnings and advertising of the Java tools.
NOISE = re.compile(
    r"(?m)^(\[\d{4}-|\tat |org\.apache\.kafka|Bootstrap metadata:|The consumer rebalance protocol|.* deprecated).*\n"
)


def ottla_tool(name, *words, stdin=b""):
    words = [f"kafka-{name}", *map(str, words)]
    program = os.path.abspath(OTTLA)
    return subprocess.run(words, executable=program, input=stdin, capture_output=True, timeout=120, check=False)


def run_ours(name, words, stdin):
    done = ottla_tool(name, *words, stdin=stdin.encode())
    return done.returncode, (done.stdout + done.stderr).decode()


class Cluster(LocalCluster):
    def quorum_settings(self, number, ports):
        small = ["offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"]
        return [*super().quorum_settings(number, ports), *small, "auto.leader.rebalance.enable=false"]


class Session:
    def __init__(self, cluster, run):
        self.cluster, self.run, self.text = cluster, run, ""
        self.node = cluster.nodes[0]

    def __call__(self, command, stdin="", mask=None, file=None, sort=False):
        """`mask` matches what becomes #. `file` is JSON, and stands for FILE. `sort` ignores the order of words."""
        path = pathlib.Path(self.node.directory, "input")
        path.write_text(file if isinstance(file, str) else json.dumps(file))
        name, *words = [str(path) if word == "FILE" else word for word in command.split()]
        server = ["--bootstrap-server", self.node.address]
        if "CONTROLLER" in words:
            server, words = ["--bootstrap-controller", f"127.0.0.1:{self.node.port + 1}"], words[1:]
        code, output = self.run(name, words if name == "storage" else server + words, stdin)
        # Java omits one line end.
        output = NOISE.sub("", output).replace("active.Clearing", "active.\nClearing")
        for node in self.cluster.nodes:
            output = output.replace(node.directory, f"/node{node.number}")
            output = re.sub(rf":{node.port + 1}\b", ":PORT", output)
        if mask:
            output = re.sub(mask, "#", output)
        if sort:
            output = " ".join(sorted(output.replace(",", " ").split())) + "\n"
        output = output.replace("\t", "<TAB>").replace(" \n", " <END>\n")
        self.text += f"$ kafka-{command}\n{output}[exit {code}]\n"

    def until(self, condition):
        """Every broker must have seen it, because a Java tool may ask any."""
        wait_until(lambda: all(condition(node) for node in self.cluster.nodes))

    def create(self, topic, assignment):
        words = ["--create", "--topic", topic, "--replica-assignment", assignment]
        assert ottla_tool("topics", "--bootstrap-server", self.node.address, *words).returncode == 0
        self.until(lambda node: topic in [row["topic"] for row in ask(node, "topic", "list")])


def records(do):
    do.create("one", "1:2:3")
    do.create("two", "1:2,2:3,3:1")
    reader = "--reader-property parse.key=true --reader-property parse.headers=true --reader-property null.marker=N"
    do(f"console-producer --topic one {reader}", "a:1,b:N\tk\tv\nN\tN\tN\n")
    do("console-producer --topic one --property parse.key=true --property ignore.error=true --sync", "plain\n")
    old = "--property parse.key=true --property key.separator=: --producer-property acks=1 --compression-codec"
    do(f"console-producer --topic two {old}", "".join(f"{n}:ABCD{n:04}\n" for n in range(9)))
    fields = ["timestamp", "partition", "offset", "headers", "key", "epoch", "delivery"]
    everything = " ".join(f"--formatter-property print.{field}=true" for field in fields)
    do(f"console-consumer --topic one --from-beginning --max-messages 3 --group g {everything}", mask=r"\d{13}")
    marks = "--property key.separator=| --property null.literal=- --property print.key=true"
    do(f"console-consumer --topic one --partition 0 --offset 1 --max-messages 2 {marks}")
    long = "--value-deserializer org.apache.kafka.common.serialization.LongDeserializer"
    do(f"console-consumer --topic two --partition 0 --offset earliest --max-messages 2 {long}")
    do("console-consumer --include one|tw. --from-beginning --max-messages 12 --group both", sort=True)
    do("groups --list", sort=True)
    do("groups --list --group-type consumer")
    do("get-offsets --exclude-internal-topics")
    do("get-offsets --topic t.* --partitions 0,2 --time earliest")
    do("get-offsets --topic-partitions one,two:1- --time 1")
    do("get-offsets --topic-partitions two:-2 --time 99999999999999")
    do("delete-records --offset-json-file FILE", file={"partitions": [{"topic": "one", "partition": 0, "offset": 2}]})
    do("get-offsets --topic one --time -2")
    do("log-dirs --describe --topic-list one --broker-list 1,2", mask=r'(?<="size":)\d+')


def performance(do):
    do.create("perf", "1:2:3")
    figures = r"\d+\.\d+|\d+(?= ms \d)"
    producer = "producer-perf-test --topic perf --num-records 200"
    do(f"{producer} --record-size 100 --throughput -1 --producer-props linger.ms=1 batch.size=2000", mask=figures)
    do(
        f"{producer} --payload-monotonic --throughput 2000 --transactional-id tx --reporting-interval 900000",
        mask=figures,
    )
    do(
        "consumer-perf-test --topic perf --num-records 400 --timeout 60000",
        mask=r"(?m)^20.*?, .*?,|\d+\.\d+(?=, 400)|(?<=400), .*",
    )
    do.until(lambda node: [row["state"] for row in ask(node, "txn", "list")] == ["CompleteCommit"])
    do("transactions list", mask=r"(?<=\t)\d+ *")
    do("transactions list --transactional-id-pattern other.*")
    do("transactions describe --transactional-id tx", mask=r"(?<=\t)\d+ *|(?m:^)\d+ *")
    do("transactions describe-producers --topic one --partition 0", mask=r"(?s)\n.*")
    do("transactions find-hanging --topic perf")
    do("transactions forceTerminateTransaction --transactionalId tx")


def formats(do):
    floats = [0, -0.0, 1, 0.1, -12.5, 0.001, 0.00099, 9999999, 1e7, 1.5e-20, float("inf"), float("nan")]
    for kind, values in {
        "Double": [struct.pack(">d", number) for number in floats],
        "Float": [struct.pack(">f", number) for number in floats],
        "Short": [b"\xff\xfe"],
        "Boolean": [b"\0", b"\1"],
        "Bytes": [b"a \\~\x7f\xfe\n"],
        "UUID": [b"123E4567-e89b-12d3-a456-426614174000"],
    }.items():
        do.create(kind, "1")
        lines = [{"value_base64": base64.b64encode(value).decode(), "headers": {"h": "ABCD"}} for value in values]
        cli(do.node, "produce", kind, "--input", "json", stdin="\n".join(map(json.dumps, lines)).encode())
        package = "org.apache.kafka.common.serialization"
        words = f"--value-deserializer {package}.{kind}Deserializer --max-messages {len(values)}"
        if kind == "Short":
            words += f" --property print.headers=true --property headers.deserializer={package}.IntegerDeserializer"
        do(f"console-consumer --topic {kind} --partition 0 --offset 0 {words}")
    formatter = "--partition 0 --formatter org.apache.kafka.tools.consumer.{}MessageFormatter --topic {}"
    varying = r'\d{13}|(?<=roducerId":)\d+|(?<=topicId":")[\w-]+'
    words = formatter.format("TransactionLog", "__transaction_state")
    do(f"console-consumer {words} --offset 0 --max-messages 1", mask=varying)
    # The session's earlier records differ between the two clients.
    cli(do.node, "group", "reset-offsets", "brief", "--topic", "Short", "--to-latest", "--execute")
    cli(do.node, "group", "delete", "brief")
    dump = cli(do.node, "consume", "__consumer_offsets", "--to-end", "--output", "json").stdout
    own = [line for line in dump.splitlines() if b"brief" in line]
    do.create("offsets", "1")
    cli(do.node, "produce", "offsets", "--input", "json", stdin=b"\n".join(own))
    for kind in ("Offsets", "GroupMetadata"):
        do(f"console-consumer {formatter.format(kind, 'offsets')} --offset 0 --max-messages {len(own)}", mask=varying)


def scripts(do):
    def subscriptions(node):
        return ottla_tool("configs", "--bootstrap-server", node.address, "--describe", "--client-metrics", "m").stdout

    do("topics -create -topic dashes -partitions=2 -config retention.ms=-1")
    do("topics --create --topic dashes", mask=r"(?s)(?<=exists\.)\n.*")
    do("get-offsets -topic one -time -1")
    do("client-metrics --list")
    do("client-metrics --describe --name m")
    do("client-metrics --alter --name m --metrics a,b --metrics c --interval 1000 --match client_id=x")
    do("client-metrics --alter --name m --interval= --match client_id=y")
    do.until(lambda node: b"client_id=y" in subscriptions(node))
    do("client-metrics --list")
    do("client-metrics --describe")
    do("client-metrics --delete --name m")
    do.until(lambda node: b"client_id" not in subscriptions(node))
    do("client-metrics --list")
    do("client-metrics --alter --generate-name --metrics a", mask=r"[\w-]{22}")


def reassignments(do):
    def replicas(node):
        return ask(node, "topic", "describe", "moved")[0]["replica_ids"]

    def plan(*brokers, **more):
        return {"version": 1, "partitions": [{"topic": "moved", "partition": 0, "replicas": brokers, **more}]}

    do.create("moved", "1:2")
    cli(do.node, "produce", "moved", stdin=(b"x" * 1000 + b"\n") * 8000)
    with_file = "reassign-partitions --reassignment-json-file FILE"
    generate = "reassign-partitions --generate --topics-to-move-json-file FILE --broker-list 2,3"
    do(generate, file={"version": 1, "topics": [{"topic": "moved"}]}, mask=r"\[(2,3|3,2)\]")
    do(f"{with_file} --execute --throttle 1", file=plan(2, 3))
    do.until(lambda node: len(replicas(node)) == 3)
    do("reassign-partitions --list")
    do(f"{with_file} --verify", file=plan(2, 3))
    do(f"{with_file} --cancel", file=plan(2, 3))
    do.until(lambda node: len(replicas(node)) == 2)
    do("reassign-partitions --list")
    directories = {"log_dirs": ["any", do.node.data]}
    do(
        f"{with_file} --execute --replica-alter-log-dirs-throttle 9",
        file=plan(2, 1, **directories),
        mask=r'"replicas.*',
    )
    do.until(lambda node: replicas(node) == [2, 1])
    do(f"{with_file} --verify", file=plan(2, 1, **directories))
    do(f"{with_file} --verify --preserve-throttles", file=plan(3))
    do("leader-election --election-type preferred --topic moved --partition 0")
    do("leader-election --election-type PREFERRED --path-to-json-file FILE", file=plan())


def cluster_levels(do):
    do("features describe", mask=r"Epoch: \d+")
    do("features downgrade --feature group.version=0 --feature transaction.version=1")
    do("features CONTROLLER upgrade --feature group.version=1")
    do("features disable --feature transaction.version --dry-run")
    do("features upgrade --metadata 4.4-IV0 --dry-run")
    do("features upgrade --feature group.version=7", mask="(ottla: )?1 out")
    do("features version-mapping")
    for release in ("3.8", "3.9", "4.0-IV1", "4.0", "4.1", "4.2-IV0", "4.2", "4.4-IV0"):
        do(f"storage version-mapping --release-version {release}")
    do("features feature-dependencies --feature eligible.leader.replicas.version=1 --feature metadata.version=21")
    uuid = r"[\w-]{22}"
    do("metadata-quorum describe --status", mask=rf"(?<=[ \"]){uuid}|(?<=  )-?\d+")
    do("metadata-quorum CONTROLLER describe --replication --human-readable", mask=rf"(?<=\t){uuid}|-?\d+( ms ago)? *")
    do("metadata-quorum remove-controller -i 3 -d AAAAAAAAAAAAAAAAAAAAAg --dry-run")
    config = "process.roles=controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\n"
    config += f"listeners=CONTROLLER://127.0.0.1:{do.node.port + 1}\nlog.dirs={do.node.data}\n"
    config += f"controller.quorum.voters={do.cluster.voters}\n"
    do("metadata-quorum --command-config FILE add-controller --dry-run", file=config, mask=rf"(?<=id ){uuid}")
    do("storage info -c FILE", file=config, mask=rf"(?<==){uuid}")
    do("storage info -c FILE", file=config.replace("/data", "/none"))
    for _ in range(2):
        do(f"storage format -g -t {'A' * 21}g -c FILE -r 4.0", file=config.replace("/data", "/none"))


def transcript(run):
    """`run(name, words, stdin)` returns the exit code and the output of a tool."""
    with Cluster() as cluster:
        session = Session(cluster, run)
        for part in (records, performance, formats, scripts, reassignments, cluster_levels):
            part(session)
        return session.text
