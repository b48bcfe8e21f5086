# SPDX-License-Identifier: Apache-2.0
"""Apache Kafka with LocalTieredStorage, the folder store of its own tests, and conversions to and from Aiven's."""

import json
import pathlib
import re
import shutil
import subprocess

from tests.suites.tiering.seaweed import CACHE
from tests.support.kafka import suite

FOLDER = "kafka-tiered-storage"
INDEXES = {
    "offset": ".index",
    "timestamp": ".timeindex",
    "producerSnapshot": ".snapshot",
    "leaderEpoch": ".leader_epoch_checkpoint",
    "transaction": ".txnindex",
}
CHUNK_BYTES = 4 << 20


def settings(root):
    suite.install()
    version = re.search(r"<kafka.version>(.*?)<", (suite.ROOT / "tests/support/kafka/pom.xml").read_text())[1]
    jar = CACHE / f"kafka-tiering/kafka-storage-{version}-test-fixtures.jar"
    if not jar.exists():
        artifact = f"org.apache.kafka:kafka-storage:{version}:jar:test-fixtures"
        subprocess.run(
            ["mvn", "-q", "-B", "dependency:copy", f"-Dartifact={artifact}", f"-DoutputDirectory={jar.parent}"],
            check=True,
        )
    return [
        "remote.log.storage.system.enable=true",
        "remote.log.storage.manager.class.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
        f"remote.log.storage.manager.class.path={jar}",
        f"rsm.config.dir={root}",
        "remote.log.metadata.manager.listener.name=PLAINTEXT",
        "rlmm.config.remote.log.metadata.topic.replication.factor=1",
        "rlmm.config.remote.log.metadata.topic.min.isr=1",
        "log.initial.task.delay.ms=100",
    ]


def to_aiven(source, target):
    for log in pathlib.Path(source, FOLDER).glob("*/*.log"):
        topic, partition, topic_id = re.fullmatch(r"(.*)-(\d+)-(.{22})", log.parent.name).groups()
        copy = pathlib.Path(target, f"{topic}-{topic_id}", partition, log.name)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(log, copy)
        indexes, parts = b"", dict.fromkeys(INDEXES)
        for name, suffix in INDEXES.items():
            if (file := log.with_suffix(suffix)).exists():
                parts[name] = {"position": len(indexes), "size": file.stat().st_size}
                indexes += file.read_bytes()
        size = log.stat().st_size
        chunks = {
            "type": "fixed",
            "originalChunkSize": CHUNK_BYTES,
            "originalFileSize": size,
            "transformedChunkSize": CHUNK_BYTES,
            "finalTransformedChunkSize": (size - 1) % CHUNK_BYTES + 1,
        }
        copy.with_suffix(".indexes").write_bytes(indexes)
        copy.with_suffix(".rsm-manifest").write_text(
            json.dumps({"version": "1", "chunkIndex": chunks, "segmentIndexes": parts, "compression": False})
        )


def from_aiven(source, target):
    for manifest in pathlib.Path(source).glob("*/*/*.rsm-manifest"):
        topic, topic_id = re.fullmatch(r"(.*)-(.{22})", manifest.parents[1].name).groups()
        copy = pathlib.Path(target, FOLDER, f"{topic}-{manifest.parent.name}-{topic_id}", f"{manifest.stem}.log")
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(manifest.with_suffix(".log"), copy)
        indexes = manifest.with_suffix(".indexes").read_bytes()
        for name, part in json.loads(manifest.read_text())["segmentIndexes"].items():
            if part:
                copy.with_suffix(INDEXES[name]).write_bytes(indexes[part["position"] :][: part["size"]])
