# SPDX-License-Identifier: Apache-2.0
"""Apache Kafka opens a directory whose metadata and folders have a trash, and gives it back."""

from tests.integration.tiered import consume, create, produce
from tests.support.harness import cli
from tests.support.kafka import suite

# Kafka logs an error when it rebuilds the index of a last segment in the trash, and when its machine is busy.
HARMLESS = ("-delete/", "Exceptionally slow controller event")


def run(checks):
    with checks.check("Apache Kafka serves an undeleted topic beside a trash"), suite.target() as broker:
        for topic in ("gone", "back", "purged"):
            create(broker, topic, ["retention.ms=987654321"])
            produce(broker, topic, [topic])
            cli(broker, "topic", "delete", topic)
        cli(broker, "topic", "undelete", "back", "--as", "gone")
        cli(broker, "topic", "purge", "purged")
        broker.stop()
        with suite.ApacheKafka(directory=broker.directory) as kafka:
            produce(kafka, "gone", ["from Kafka"])
            suite.equal(["back", "from Kafka"], consume(kafka, "gone"), "records under Apache Kafka")
            kafka.stop()
        errors = [line for line in kafka.lines if "ERROR" in line and not any(text in line for text in HARMLESS)]
        suite.equal([], errors, "errors of Apache Kafka")
        broker.start()
        suite.equal(["back", "from Kafka"], consume(broker, "gone"), "records after Apache Kafka")
