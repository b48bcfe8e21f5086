# SPDX-License-Identifier: Apache-2.0
"""`from librdkafka import kafka`: confluent-kafka, installed into the user's cache on first use. Import it before the
network is left. Debian's is older than KIP-320: its consumers reset their offsets when they meet a stale leader."""
import fcntl
import importlib
import os
import pathlib
import subprocess
import sys

VERSION = "2.16.2"
ROOT = pathlib.Path(__file__).resolve().parents[3]
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "ottla")
FOLDER = CACHE / f"confluent-kafka-{VERSION}-{sys.implementation.cache_tag}"

CACHE.mkdir(parents=True, exist_ok=True)
with open(f"{FOLDER}.lock", "w", encoding="utf-8") as lock:
    fcntl.flock(lock, fcntl.LOCK_EX)
    if not (FOLDER / "confluent_kafka").exists():
        subprocess.run([ROOT / "dev", "install", "python3-pip"], check=True)
        subprocess.run([sys.executable, "-m", "pip", "install", "--quiet", "--target", FOLDER,
                        f"confluent-kafka=={VERSION}"], check=True)
sys.path.insert(0, str(FOLDER))
kafka = importlib.import_module("confluent_kafka")
importlib.import_module("confluent_kafka.admin")
