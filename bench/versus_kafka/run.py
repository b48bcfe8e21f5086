# SPDX-License-Identifier: Apache-2.0
"""The rows of docs/BENCHMARKS.md: Ottla and Apache Kafka in turn, under the same clients. OTTLA names another program.

Each row is saved when it ends, and the same command resumes with the rows that are missing. A failed row does not stop
the others. All rows take about 25 minutes, and need root, 20 GiB of memory and 20 GB on the disk of TMPDIR.
"""

import argparse
import contextlib
import hashlib
import itertools
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
os.environ.setdefault("OTTLA", str(ROOT / "build/release/ottla"))

from bench import network  # noqa: E402
from bench.versus_kafka import brokers, java_tools, machine, page_cache, publish  # noqa: E402
from bench.versus_kafka.load_generator import Generator  # noqa: E402
from bench.versus_kafka.results import Results  # noqa: E402
from bench.versus_kafka.rows import ROWS  # noqa: E402
from bench.versus_kafka.schedule import Contestant, Row, Site, run_row, say  # noqa: E402
from bench.versus_kafka.stage import DEFAULT_SECONDS, KAFKA, OTTLA, Bench, Stage  # noqa: E402
from bench.volume import volume  # noqa: E402

QUICK_SCALE = 0.03


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="./dev bench versus-kafka", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="rows:\n" + "\n".join(f"  {row.name:14}{row.measure.__doc__}" for row in ROWS))
    add = parser.add_argument
    add("--publish", action="store_true", help="write the tables, the plot and bench/baseline.json")
    add("--only", action="append", choices=[row.name for row in ROWS], metavar="ROW",
        help="run this row, even if it is saved; repeatable")
    add("--fresh", action="store_true", help="forget the saved rows")
    add("--compare", type=os.path.abspath, metavar="PROGRAM", help="another Ottla that runs the same rounds")
    add("--without-kafka", action="store_true")
    add("--override", action="append", default=[], metavar="KEY=VALUE", help="a setting for Ottla; repeatable")
    add("--rounds", type=positive, default=3, help="default %(default)s")
    add("--seconds", type=positive, default=DEFAULT_SECONDS,
        help="of a timed step; warm-ups and amounts grow with it (default %(default)s)")
    add("--quick", action="store_true", help="one tiny round, only to see that the rows work")
    add("--touch-gib", type=int, choices=range(65), default=8, metavar="N",
        help="memory that is recycled to the page cache (default %(default)s)")
    add("--build", type=pathlib.Path, default=ROOT / "build/release", metavar="DIR",
        help="where ottla_load, ottla_volume and tests/ottla_unit are, if they are built already")
    given = parser.parse_args()
    if given.publish and (given.quick or given.override or given.without_kafka):
        parser.error("--publish cannot be combined with --quick, --override or --without-kafka")
    if given.quick:
        given.rounds, given.seconds, given.touch_gib, given.fresh = 1, 1, 0, True
    given.programs = {OTTLA: os.path.abspath(os.environ["OTTLA"])}
    given.programs |= {given.compare: given.compare} if given.compare else {}
    given.systems = [*([] if given.without_kafka else [KAFKA]), *given.programs]
    for program in (*given.programs.values(), given.build / "ottla_load"):
        if not os.path.isfile(program) or not os.access(program, os.X_OK):
            parser.error(f"{program} is not a program")
    if machine.output_of("stat", "--file-system", "--format=%T", tempfile.gettempdir()) == "tmpfs":
        parser.error(f"{tempfile.gettempdir()} is in memory: set TMPDIR to a directory on a disk")
    return given


def saved_results(given: argparse.Namespace, jars: str) -> tuple[pathlib.Path, Results]:
    """Each program, machine and scale has a file of its own, so a resumed run mixes none of them."""
    facts = machine.facts(tempfile.gettempdir(), jars, given.programs[OTTLA]) | {"seconds": given.seconds}
    digest = hashlib.sha256(pathlib.Path(given.programs[OTTLA]).read_bytes())
    digest.update(json.dumps([facts, given.override, given.quick]).encode())
    path = ROOT / f"build/versus-kafka/{digest.hexdigest()[:12]}.json"
    path.parent.mkdir(parents=True, exist_ok=True)
    return path, Results.load(path) if path.exists() and not given.fresh else Results(facts, {})


def lacks(results: Results, row: Row, systems: list[str]) -> list[str]:
    return [system for system in systems if row.runs_on(system) and system not in results.rows.get(row.name, {})]


def exit_on_signals() -> None:
    """A signal unwinds the run, so that it removes its brokers. Further signals cannot interrupt that."""
    signals = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)

    def interrupt(number: int, _frame: object) -> None:
        for one in signals:
            signal.signal(one, lambda *_: None)
        sys.exit(128 + number)

    for one in signals:
        signal.signal(one, interrupt)


def contestants_on(site: Site, bench: Bench, systems: list[str], stack: contextlib.ExitStack) -> list[Contestant]:
    if site.has_volumes:
        bench.volumes = stack.enter_context(volume.volumes(str(bench.build / "ottla_volume"), len(brokers.NODES)))
    return [stack.enter_context(contextlib.closing(Contestant(Stage(bench, one), site))) for one in systems]


def run_rows(rows: list[Row], bench: Bench, given: argparse.Namespace, results: Results, path: pathlib.Path) -> bool:
    """Returns whether none has failed."""
    began, has_failed = time.monotonic(), False
    for site, series in itertools.groupby(rows, lambda row: row.site):
        with contextlib.ExitStack() as stack:
            try:
                contestants = contestants_on(site, bench, given.systems, stack)
            except (OSError, subprocess.SubprocessError) as problem:
                say(f"FAILED: the model of a volume needs root, FUSE and loop devices: {problem}")
                has_failed = True
                continue
            for row in series:
                say(f"{row.name}, after {(time.monotonic() - began) / 60:.1f} minutes")
                bench.pages.refill()
                found = run_row(row, contestants, given.rounds)
                is_whole = len(found) == sum(map(row.runs_on, given.systems))
                has_failed |= not is_whole
                if is_whole or lacks(results, row, given.systems):
                    results.rows[row.name] = found
                    results.save(path)
    say(f"done after {(time.monotonic() - began) / 60:.1f} minutes")
    return not has_failed


def main() -> int:
    given = parse_arguments()
    jars = subprocess.check_output([brokers.KAFKA, "jars"], text=True).strip()
    path, results = saved_results(given, jars)
    rows = [row for row in ROWS if (row.name in given.only if given.only else lacks(results, row, given.systems))]
    if os.geteuid() != 0:
        for row in [row for row in rows if row.site.has_volumes or row.needs_namespace]:
            say(f"{row.name} is left out, because it needs root")
            rows.remove(row)
    network.enter(always=any(row.needs_namespace for row in rows))
    exit_on_signals()
    say(f"the rows are saved in {path}")
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="ottla-bench-")))
        pages = stack.enter_context(contextlib.closing(page_cache.RecycledPages(given.touch_gib)))
        stack.callback(java_tools.stop)
        scale = QUICK_SCALE if given.quick else given.seconds / DEFAULT_SECONDS
        bench = Bench(given.programs, given.build.resolve(), folder, jars, given.seconds, scale, given.override,
                      Generator(str(given.build.resolve() / "ottla_load")), pages)
        is_good = run_rows(rows, bench, given, results, path)
    print(publish.report(results, given.compare))
    if given.publish:
        is_good &= publish.write(results)
    return 0 if is_good else 1


if __name__ == "__main__":
    sys.exit(main())
