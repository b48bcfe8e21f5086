#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Ottla and Apache Kafka on models of cloud volumes. It needs root, FUSE, loop devices and 12 GiB of memory."""

import argparse
import itertools
import json
import os
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "bench/versus_kafka"), str(ROOT / "tests/integration"), str(ROOT / "tests/suites/cluster")]

import brokers  # noqa: E402
from rows import FOR_KAFKA, FOR_LOCAL_DISK, ROWS  # noqa: E402
from stage import LOCAL, Stage  # noqa: E402
from volume import MKFS, volumes  # noqa: E402


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench volume", description=__doc__,
                                     epilog="rows:\n" + "\n".join(f"  {row.__name__:20}{row.__doc__}" for row in ROWS),
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rows", nargs="+", metavar="ROW", choices=[row.__name__ for row in ROWS])
    parser.add_argument("--disks", nargs="+", choices=[*MKFS, LOCAL], default=[*MKFS, LOCAL],
                        help="local is the disk of TMPDIR, for the last five rows")
    parser.add_argument("--systems", nargs="+", default=["ottla", "kafka"], help="ottla, kafka or an Ottla program")
    parser.add_argument("--warmup", type=positive, default=4)
    parser.add_argument("--seconds", type=positive, default=8)
    parser.add_argument("--slowdown", type=positive, default=5, help="of the slowed rows; 20 suits a busy machine")
    parser.add_argument("--behind", type=positive, default=90, help="seconds, for catch_up and follower_away")
    parser.add_argument("--override", action="append", default=[], metavar="KEY=VALUE", help="a setting for Ottla")
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build/bench", help="the tree with the programs")
    parser.add_argument("--output", choices=["table", "json"], default="table")
    return parser.parse_args()


def main() -> None:
    given = parse_arguments()
    if os.geteuid() != 0 or not all(map(os.path.exists, ("/dev/fuse", "/dev/loop-control"))):
        sys.exit("the volume benchmark needs root, /dev/fuse and /dev/loop-control")
    programs = {"ottla": os.environ.get("OTTLA", str(given.build / "ottla")), "load": str(given.build / "ottla_load")}
    if "kafka" in given.systems:
        programs["jars"] = subprocess.check_output([brokers.KAFKA, "jars"], text=True).strip()
    with volumes(str(given.build / "ottla_volume"), 3) as made:
        for row, disk, system in itertools.product(ROWS, given.disks, given.systems):
            applies = (disk != LOCAL or row in FOR_LOCAL_DISK) and (system != "kafka" or row in FOR_KAFKA)
            if not applies or (given.rows and row.__name__ not in given.rows):
                continue
            program = system if system == "kafka" else os.path.abspath(programs.get(system, system))
            stage = Stage(program, disk, made, programs, given.warmup, given.seconds, given.slowdown, given.behind,
                          given.override)
            figures = row(stage)
            if given.output == "json":
                print(json.dumps({"row": row.__name__, "disk": disk, "system": system} | figures), flush=True)
            else:
                text = ", ".join(f"{name}: {value:.{2 if value < 20 else 0}f}" for name, value in figures.items())
                print(f"{row.__name__:18} {disk:5} {os.path.basename(system):14} {text}", flush=True)


if __name__ == "__main__":
    main()
