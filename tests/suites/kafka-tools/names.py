# SPDX-License-Identifier: Apache-2.0
"""Kafka's Java tools print the transcript that Ottla's tools of the same names are held against. With RECORD=1 they
write it. And `ottla migrate check` examines Apache Kafka."""

import difflib
import json
import os
import pathlib

from tests.integration import tool_session
from tests.support import harness
from tests.support.kafka import suite

CLASSES = {
    "client-metrics": "ClientMetricsCommand",
    "console-consumer": "consumer.ConsoleConsumer",
    "console-producer": "ConsoleProducer",
    "consumer-perf-test": "ConsumerPerformance",
    "delete-records": "DeleteRecordsCommand",
    "features": "FeatureCommand",
    "get-offsets": "GetOffsetShell",
    "groups": "GroupsCommand",
    "leader-election": "LeaderElectionCommand",
    "log-dirs": "LogDirsCommand",
    "metadata-quorum": "MetadataQuorumCommand",
    "producer-perf-test": "ProducerPerformance",
    "reassign-partitions": "reassign.ReassignPartitionsCommand",
    "topics": "TopicCommand",
    "transactions": "TransactionsCommand",
}


def run_java(name, words, stdin):
    main = "kafka.tools.StorageTool" if name == "storage" else f"org.apache.kafka.tools.{CLASSES[name]}"
    return suite.TOOLS.run([main, *words, stdin], suite.TOOL_LIMIT_SECONDS)


def run(checks):
    with checks.check("Kafka's tools print tests/integration/tool_session.txt"):
        text = tool_session.transcript(run_java)
        if os.environ.get("RECORD"):
            tool_session.TRANSCRIPT.write_text(text, encoding="utf-8")
        recorded = tool_session.TRANSCRIPT.read_text(encoding="utf-8")
        assert text == recorded, "\n".join(difflib.unified_diff(recorded.splitlines(), text.splitlines()))


def migration(checks):
    def problems():
        done = harness.cli(kafka, "migrate", "check", "--output", "json", check=False)
        found = [row for row in json.loads(done.stdout) if row["state"] in ("problem", "unknown")]
        suite.equal(bool(found), bool(done.returncode), "whether it fails")
        return found

    plugin = "org.apache.kafka.common.security.authenticator.SaslClientCallbackHandler"
    with suite.ApacheKafka(f"sasl.server.callback.handler.class={plugin}") as kafka:
        with checks.check("the fixes that `ottla migrate check` names make Apache Kafka replaceable"):
            harness.cli(kafka, "produce", "t", stdin=b"x\n")
            found = problems()
            suite.equal(["settings"], [row["check"] for row in found], f"the problems of {found}")
            kafka.stop()
            kafka.overrides = []
            kafka.start()
            harness.wait_until(lambda: not problems(), what="a cluster without problems")
        with checks.check("`ottla migrate check` warns that alerts on Kafka's metrics will go silent"):
            rows = json.loads(harness.cli(kafka, "migrate", "check", "--output", "json").stdout)
            found = [row for row in rows if row["check"] == "monitoring"]
            suite.equal(["warning"], [row["state"] for row in found], f"the monitoring step in {rows}")
            rules = next(word for word in found[0]["fix"].split() if word.endswith(".yaml"))
            suite.equal(True, (pathlib.Path(__file__).resolve().parents[3] / rules).is_file(), f"{rules} exists")
        with checks.check("`ottla doctor` and our tools work with Apache Kafka"):
            rows = json.loads(harness.cli(kafka, "doctor", "--output", "json", check=False).stdout)
            states = {row["check"]: row["state"] for row in rows if row["check"] != "disk"}
            suite.equal(dict.fromkeys(("connection", "advertised", "clock"), "ok"), states, "the checks")
            server = ["--bootstrap-server", kafka.address]
            words = ["--topic", "t", "--num-records", 5, "--payload-monotonic", "--throughput", -1]
            done = tool_session.ottla_tool("producer-perf-test", *server, *words, "--transactional-id", "tx")
            suite.equal(0, done.returncode, f"the exit code ({done.stderr})")
            words = ["t", "--from-beginning", "--max-messages", "6", "--isolation-level", "read_committed"]
            suite.equal(b"x\n0\n1\n2\n3\n4\n", harness.cli(kafka, "consume", *words).stdout, "the records")
