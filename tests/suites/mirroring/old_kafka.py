# SPDX-License-Identifier: Apache-2.0
"""Apache Kafka 2.3 and its ZooKeeper, from Maven Central."""

import pathlib
import re

from tests.suites.cluster.librdkafka import CACHE
from tests.support.harness import Broker, run

JARS = CACHE / "apache-kafka-2.3.1-with-zookeeper"
LOGGING = """log4j.rootLogger=INFO,out
log4j.appender.out=org.apache.log4j.ConsoleAppender
log4j.appender.out.layout=org.apache.log4j.SimpleLayout
"""


def java(*words):
    logging = JARS / "log4j.properties"
    if not logging.exists():
        pom = str(pathlib.Path(__file__).with_name("pom.xml"))
        run("mvn", "-q", "-B", "-f", pom, "dependency:copy-dependencies", f"-DoutputDirectory={JARS}", timeout=900)
        logging.write_text(LOGGING)
    return ["java", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", f"{JARS}:{JARS}/*", *words]


class ZooKeeper(Broker):
    READY = re.compile("Snapshotting")

    def command(self):
        config = pathlib.Path(self.directory, "zoo.cfg")
        lines = [f"dataDir={self.data}", f"clientPort={self.port}", "clientPortAddress=127.0.0.1", "tickTime=500"]
        config.write_text("\n".join([*lines, "admin.enableServer=false"]))
        return java("org.apache.zookeeper.server.ZooKeeperServerMain", str(config))


class OldKafka(Broker):
    READY = re.compile(r"\[KafkaServer id=1\] started")

    def __init__(self, zookeeper, *overrides):
        super().__init__(f"zookeeper.connect={zookeeper.address}", *overrides)
        self.zookeeper = zookeeper

    def command(self):
        config = pathlib.Path(self.directory, "server.properties")
        lines = ["broker.id=1", f"listeners=PLAINTEXT://{self.address}", f"log.dirs={self.data}"]
        lines += ["offsets.topic.replication.factor=1", "offsets.topic.num.partitions=1"]
        lines += ["transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1"]
        lines += ["group.initial.rebalance.delay.ms=0", "zookeeper.connection.timeout.ms=60000"]
        config.write_text("\n".join(lines + self.overrides))
        return java("kafka.Kafka", str(config))

    def restart(self, how):
        """It cannot register while ZooKeeper has its old session."""
        self.zookeeper.lines.clear()
        getattr(self, how)()
        self.zookeeper.wait_for_log("Expiring session")
        self.start()
