# SPDX-License-Identifier: Apache-2.0
"""Records the profile that release builds are optimized with (docs/adr/0110). Run it as `./dev profile`.

An instrumented broker serves the loads of the benchmarks and Kafka's own clients, on one node and on three.
"""

import argparse
import functools
import io
import os
import pathlib
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Callable

from bench.versus_kafka import brokers, java_tools, machine
from bench.versus_kafka.load_generator import Failed, Generator, replicas_from
from bench.versus_kafka.payloads import json_payloads

ARCHIVE = machine.ROOT / "cmake/pgo_profile.tar.xz"
# Functions that ran less often are left out, and so are compiled as without a profile. That keeps the file small.
MIN_COUNT = 3000
# Three nodes serve far fewer requests than one, and their code should count as hot too.
CLUSTER_WEIGHT = 10
SECONDS = "--warmup 0 --seconds 2"
SINGLE = "--record-bytes 100"
SMALL_BATCHES = "--partitions 100 --batch-bytes 4096 --connections 8 --in-flight 8"
ONE_NODE_LOADS = [
    "produce large",
    "fetch large",
    f"produce relaxed --config flush.messages={2**63 - 1}",
    f"produce middle {SMALL_BATCHES}",
    f"produce middle {SMALL_BATCHES} --idempotent",
    f"produce small --partitions 500 --request-partitions 20 --batch-bytes 100 {SINGLE} --connections 8 --in-flight 4",
    f"latency paced --rate 5000 {SINGLE}",
    f"transact transactions --connections 64 --in-flight 1 --batch-bytes 1000 {SINGLE}",
    f"produce queue --partitions 1 --batch-bytes 16384 {SINGLE}",
    "share queue --partitions 1 --connections 4 --in-flight 1 --once",
]
JAVA_RECORDS = 200_000


def train_one_node(generator: Generator, program: str, folder: str, uses_io_uring: bool) -> list[int]:
    """Returns the broker's process id."""
    broker = brokers.Ottla(folder, {"ottla": program}, [f"ottla.io.uring.enable={str(uses_io_uring).lower()}"])
    try:
        broker.start()
        generator.await_ready([broker])
        for load in ONE_NODE_LOADS:
            generator.run(broker, f"{load} {SECONDS}")
        generator.run(broker, "topic java")
        java_tools.produce(broker.address, "java", JAVA_RECORDS)
        java_tools.consume(broker.address, "java", JAVA_RECORDS)
        for codec in ("lz4", "snappy", "zstd", "gzip") if uses_io_uring else ():
            java_tools.produce(broker.address, "java", JAVA_RECORDS, f"compression.type={codec}",
                               payloads=json_payloads(pathlib.Path(folder)))
        return [broker.pid]
    finally:
        broker.remove()


def train_three_nodes(generator: Generator, program: str, folder: str) -> list[int]:
    """Returns the brokers' process ids."""
    nodes = brokers.nodes_of("ottla", [folder] * len(brokers.NODES), {"ottla": program})
    try:
        for node in nodes:
            node.start()
        generator.await_ready(nodes)
        generator.run_on_each(nodes, "produce", "large", "--partitions 3 --connections 1 --in-flight 4 --seconds 6")
        generator.run_on_each(nodes, "produce", "middle", f"{SMALL_BATCHES} --idempotent {SECONDS}")
        generator.run(nodes[0], f"latency paced {replicas_from(0)} --rate 1000 {SINGLE} --seconds 10")
        return [node.pid for node in nodes]
    finally:
        for node in nodes:
            node.remove()


def without_rare_functions(profile: str) -> str:
    """Of LLVM's text format: flags, then a paragraph for each function with its name, hash, size and counters."""

    def is_kept(paragraph: str) -> bool:
        _, found, counters = paragraph.partition("# Counter Values:\n")
        return not found or max(map(int, counters.partition("#")[0].split())) >= MIN_COUNT

    flags, marker, functions = profile.partition(":ir\n")
    return flags + marker + "\n\n".join(filter(is_kept, functions.split("\n\n")))


def store(profdata: str, inputs: list[str], folder: pathlib.Path) -> None:
    text, indexed = folder / "profile.txt", folder / "ottla.profdata"
    subprocess.run([profdata, "merge", "--text", "--sparse", "-o", text, *inputs], check=True)
    text.write_text(without_rare_functions(text.read_text(encoding="utf-8")), encoding="utf-8")
    subprocess.run([profdata, "merge", "-o", indexed, text], check=True)
    with tarfile.open(ARCHIVE, "w:xz") as archive:
        for file in (indexed, folder.parent / "profile_inputs.txt"):
            member = tarfile.TarInfo(file.name)  # Without an owner or a time.
            member.size = file.stat().st_size
            archive.addfile(member, io.BytesIO(file.read_bytes()))


def main() -> int:
    parser = argparse.ArgumentParser(prog="dev profile", description=__doc__)
    parser.add_argument("--programs", type=pathlib.Path, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--profdata", required=True, help=argparse.SUPPRESS)
    options = parser.parse_args()
    subprocess.run([brokers.KAFKA, "install"], check=True, stdin=subprocess.DEVNULL)
    generator, program = Generator(str(options.programs / "ottla_load")), str(options.programs / "ottla")
    trainings: list[tuple[int, Callable[[Generator, str, str], list[int]]]] = [
        (1, functools.partial(train_one_node, uses_io_uring=True)),
        (1, functools.partial(train_one_node, uses_io_uring=False)),
        (CLUSTER_WEIGHT, train_three_nodes),
    ]
    with tempfile.TemporaryDirectory(dir=options.programs) as folder:
        os.environ["LLVM_PROFILE_FILE"] = f"{folder}/%p%c.profraw"
        try:
            inputs = [
                f"--weighted-input={weight},{folder}/{pid}.profraw"
                for weight, train in trainings
                for pid in train(generator, program, folder)
            ]
        except Failed as problem:
            print(f"the profile is unchanged: {problem}", file=sys.stderr)
            return 1
        finally:
            generator.kill_all()
            java_tools.stop()
        store(options.profdata, inputs, pathlib.Path(folder))
    print(f"wrote {ARCHIVE.relative_to(machine.ROOT)}, {ARCHIVE.stat().st_size} bytes")
    return 0


if __name__ == "__main__":
    sys.exit(main())
