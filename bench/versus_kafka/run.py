# SPDX-License-Identifier: Apache-2.0
"""Apache Kafka and Ottla in turn under the same client, in one run: `./dev bench versus-kafka --help`."""
import argparse
import functools
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

import baseline
import brokers
import bulk
import compaction
import machine
import measures
import report
import schedule
import tmpfs

sys.path.insert(0, str(machine.ROOT / "bench"))
import plot

MEASURES = measures.MEASURES | bulk.MEASURES | compaction.MEASURES


def arguments():
    parser = argparse.ArgumentParser(prog="dev bench versus-kafka", description=__doc__)
    parser.add_argument("--rounds", type=int, help="rounds, default 5 (with --quick 2)")
    parser.add_argument("--only", action="append", choices=list(MEASURES), metavar="NAME",
                        help="only this measure, repeatable: " + ", ".join(MEASURES))
    parser.add_argument("--quick", action="store_true", help="short rounds, to see that everything works")
    parser.add_argument("--system", choices=["ottla", "kafka", "disk"],
                        help="only this contestant, without ratios; disk is the synced writes alone")
    parser.add_argument("--output", choices=["table", "json"], default="table")
    parser.add_argument("--directory", default=str(machine.ROOT / "build"), help="where the brokers' data goes")
    parser.add_argument("--touch-gib", type=float, default=3, help="memory that is recycled to the page cache in a timed step")
    parser.add_argument("--programs", type=os.path.abspath, default=str(machine.ROOT / "build/bench"),
                        help="where ottla and ottla_load are")
    parser.add_argument("--baseline", type=pathlib.Path, default=machine.ROOT / "bench/baseline.json", metavar="FILE",
                        help="the stored ratios that this run is compared with (default bench/baseline.json)")
    parser.add_argument("--save-baseline", action="store_true", help="store this run's ratios in that file")
    parser.add_argument("--plot", type=pathlib.Path, metavar="FILE", help="draw this run as the README's plot (SVG)")
    return parser.parse_args()


def programs_of(options):
    found = {"ottla": os.path.join(options.programs, "ottla"), "load": os.path.join(options.programs, "ottla_load"),
             "jars": ""}
    if options.system in (None, "kafka"):
        subprocess.run([brokers.KAFKA, "install"], check=True, stdin=subprocess.DEVNULL, stdout=sys.stderr)
        found["jars"] = subprocess.run([brokers.KAFKA, "jars"], check=True, stdout=subprocess.PIPE,
                                       text=True).stdout.strip()
    return found


def plotted(rows):
    """Those of the plot's rows that both brokers ran."""
    found = {(row["measure"], row["metric"], row["contestant"]): row for row in rows}
    results = []
    for name, (key, _) in plot.PLOTTED.items():
        pair = [found.get((*key, system)) for system in ("ottla", "kafka")]
        if all(pair):
            results.append(plot.Result(name, pair[0]["unit"], *(report.number(row[row["compared"]]) for row in pair)))
    return results


def main():
    options = arguments()
    programs = programs_of(options)
    chosen = {}
    for name in options.only or MEASURES:
        wanted = options.system or ""
        chosen[name] = [one for one in MEASURES[name][1] if one.startswith(wanted)]
        if tmpfs.NAME in chosen[name] and not tmpfs.is_available():
            schedule.say(f"{name} {tmpfs.NAME} is left out: {tmpfs.ROOT} needs {tmpfs.NEEDED_BYTES >> 30} GiB free")
            chosen[name].remove(tmpfs.NAME)
    parent = tempfile.mkdtemp(prefix="versus-", dir=options.directory)
    bench = measures.Bench(programs, parent, options.quick, options.touch_gib)
    about = machine.facts(parent, programs["jars"])
    rounds = [{} for _ in range(options.rounds or (2 if options.quick else 5))]
    failures = []
    try:
        for name, contestants in chosen.items():
            measure = functools.partial(MEASURES[name][0], bench)
            schedule.run_measure(name, measure, contestants, rounds, failures)
    except KeyboardInterrupt:
        failures.append("interrupted: the figures are from the rounds so far")
    finally:
        bench.close()
        shutil.rmtree(parent, ignore_errors=True)
    rows = report.summarize(rounds, chosen)
    about["load_after"] = os.getloadavg()[0]
    changes = baseline.changes(options.baseline, rows)
    if options.output == "json":
        print(json.dumps({"machine": about, "rounds": rounds, "summary": rows, "changes": changes}, indent=1))
    else:
        print("\n".join(f"{key}: {value}" for key, value in about.items()))
        print(report.table(rows))
        if options.baseline.exists() and not options.system:
            print(f"Against {options.baseline}:", *(changes or ["no ratio has changed beyond the noise"]), sep="\n  ")
    if options.save_baseline:
        baseline.save(options.baseline, rows)
    if options.plot:
        options.plot.write_text(plot.draw(plotted(rows)) + "\n", encoding="utf-8")
    for failure in failures:
        schedule.say(failure)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
