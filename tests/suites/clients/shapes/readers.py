# SPDX-License-Identifier: Apache-2.0
"""The clients. A reader takes BOOTSTRAP JOB..., and reads partition 0 from its start for each job until it is killed.

A job is TOPIC,ISOLATION,FETCH_BYTES,GROUP. For each record, the reader prints "JOB OFFSET KEY VALUE_SIZE".
"""

import dataclasses
import functools
import pathlib
import subprocess
from collections.abc import Callable

from tests.suites.clients import toolchains
from tests.support.kafka import suite

HERE = pathlib.Path(__file__).resolve().parent
BUILD = toolchains.build_directory(HERE)
Command = list[str | pathlib.Path]


@dataclasses.dataclass
class Reader:
    build: Callable[[], Command]
    # It has a process for each job, so that a crash spoils no other.
    is_single: bool = False
    is_share: bool = False
    missing_codecs: tuple[str, ...] = ()


def go(library: str, versions: str) -> Command:
    toolchains.need_go()
    program = BUILD / f"read-{versions}"
    toolchains.call("go", "build", f"-modfile={versions}.mod", f"-tags={versions}", "-o", program, ".", cwd=HERE)
    return [program, library]


@functools.cache
def kafka_jars() -> str:
    suite.install()
    jars = subprocess.check_output([suite.KAFKA, "jars"], text=True).strip() + "/*"
    toolchains.call("javac", "-proc:none", "-cp", jars, "-d", BUILD, HERE / "Read.java")
    return jars


def java(version: str = "", main: str = "Read") -> Command:
    """Without a version, that of the Kafka to compare with. Its codecs and logging serve the older clients too."""
    jars, jar = kafka_jars(), BUILD / f"kafka-clients-{version}.jar"
    if version and not jar.exists():
        artifact = f"-Dartifact=org.apache.kafka:kafka-clients:{version}"
        toolchains.call("mvn", "-q", "-B", "dependency:copy", artifact, f"-DoutputDirectory={BUILD}")
    return ["java", "-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", f"{BUILD}:{jar}:{jars}", main]


@functools.cache
def interpreter() -> Command:
    return toolchains.python(HERE)


def python(package: str, version: str) -> Command:
    folder = BUILD / f"{package}-{version}"
    if not folder.exists():
        toolchains.call(*interpreter(), "-m", "pip", "install", "-q", "--target", folder, f"{package}=={version}")
    return ["env", f"PYTHONPATH={folder}", *interpreter(), HERE / "read.py", package]


def kcat() -> Command:
    toolchains.install("kcat")
    settings = "-X isolation.level=$isolation -X max.partition.fetch.bytes=$bytes"
    split = 'IFS=, read -r topic isolation bytes _ <<<"$1"'
    return ["bash", "-c", rf'{split}; exec kcat -Cqu -b $0 -t $topic -o beginning {settings} -f "$1 %o %k %S\n"']


PLUGINS = ("snappy", "lz4", "zstd")
READERS = {
    "java": Reader(java),
    "java-3.9": Reader(lambda: java("3.9.1")),
    "java-2.8": Reader(lambda: java("2.8.2")),
    "java-share": Reader(lambda: java(main="Read$Share"), is_share=True),
    "librdkafka": Reader(lambda: python("confluent-kafka", "2.16.1")),
    "kcat": Reader(kcat, is_single=True),
    "franz-go": Reader(lambda: go("franz-go", "go")),
    "franz-go-old": Reader(lambda: go("franz-go", "old")),
    "franz-go-share": Reader(lambda: go("franz-go-share", "go"), is_share=True),
    "sarama": Reader(lambda: go("sarama", "go")),
    "sarama-old": Reader(lambda: go("sarama", "old")),
    "kafka-go": Reader(lambda: go("kafka-go", "go"), is_single=True),
    "kafka-go-old": Reader(lambda: go("kafka-go", "old"), is_single=True),
    "kafkajs": Reader(lambda: [*toolchains.node(HERE, "read.js"), "kafkajs"], missing_codecs=PLUGINS),
    "kafkajs-old": Reader(lambda: [*toolchains.node(HERE, "read.js"), "kafkajs-old"], missing_codecs=PLUGINS),
    "kafka-python": Reader(lambda: python("kafka-python", "2.2.15")),
    "kafka-python-old": Reader(lambda: python("kafka-python", "2.0.2")),
}
