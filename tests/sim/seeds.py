#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""New seeds for the simulator: many processes of ottla_sim, every failure with the command that repeats it.

    ./dev test seeds                                  ten minutes over all scenarios, seeds from the commit's hash
    ./dev test seeds --minutes 2 storage              two minutes of one scenario
    ./dev test seeds --hours 100                      100 simulated hours, and a count of each scenario without a cluster
    ./dev test seeds --in release --fixed             the seeds of every CI run
    ./dev test seeds --from 50000000 storage=100000 damage=30000
                                                      so many seeds of each, however long it takes

Time is shared by what a scenario guards, and by how much of that differs from the upstream branch or the last release.
A failure does not end the run: the seed behind it is next. A seed that ends its process or takes too long is
named like one that breaks an invariant, which is why this is not done within ottla_sim.
"""
import argparse
import collections
import math
import os
import pathlib
import selectors
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/support"))

import change_table  # noqa: E402

# Where the time goes, by what a failure would cost. 20: the last copy of a record. 10: acknowledged records that other
# replicas may have, or their processing exactly once. 4: availability or a feature. 1: the simulator itself.
SHARES = {"storage": 20, "points": 20, "damage": 20, "quorum": 20, "quorum-tiering": 20, "quorum-trash": 20,
          "backup": 20, "backup-days": 20, "recovery": 20, "departure": 20, "mirror": 20,
          "cluster": 10, "handover": 10, "quorum-mixed": 10, "quorum-expiry": 10, "quorum-balancer": 10,
          "quorum-transactions": 10, "transaction-points": 10, "transactions": 10,
          "groups": 4, "quorum-groups": 4, "quorum-streams": 4, "quorum-share": 4, "quorum-queue": 4,
          "quorum-registry": 4, "overload": 4, "fencing": 4, "slow-disk": 4, "load": 4,
          "echo": 1}
# A scenario's share grows with the part of its source files that have changed, up to this factor.
MAX_CHANGE_FACTOR = 4
# Seeds that one process is given at a time: few, so that all end together, and the covered range has no holes.
BLOCK = {"backup": 10, "points": 1, "quorum": 50, "quorum-groups": 50, "quorum-transactions": 50, "overload": 10,
         "recovery": 10, "mirror": 5, "load": 5, "departure": 10, "backup-days": 2,
         "quorum-balancer": 5, "quorum-queue": 10, "quorum-tiering": 10, "quorum-registry": 10, "quorum-trash": 10,
         "quorum-streams": 20, "fencing": 50, "quorum-share": 20, "quorum-expiry": 10, "transaction-points": 1,
         "quorum-mixed": 5, "slow-disk": 10, "handover": 10}
# The counts of --fixed, which every CI run has.
FIXED = {"load": 3, "departure": 10, "backup-days": 2,
         "backup": 10, "echo": 50, "storage": 600, "damage": 300, "points": 2, "cluster": 150, "groups": 50,
         "transactions": 50,
         "transaction-points": 1, "overload": 6, "fencing": 20, "quorum": 60, "quorum-groups": 25,
         "quorum-transactions": 25, "quorum-streams": 15, "quorum-share": 15, "quorum-queue": 10, "quorum-trash": 10,
         "quorum-balancer": 5, "quorum-expiry": 15, "quorum-tiering": 15, "quorum-registry": 10, "recovery": 10,
         "quorum-mixed": 15, "mirror": 10, "slow-disk": 20, "handover": 15}
# These have no cluster, so their simulated time does not count for --hours. They get so many seeds for each hour and
# each unit of their weight, which a busy machine does not make fewer.
WITHOUT_CLUSTER = {"echo": 15, "storage": 3, "damage": 2, "points": 0.01}
LINES_KEPT = 30


class Block:
    """A process of ottla_sim over a few seeds, which prints a line after each."""

    def __init__(self, program, scenario, first, last):
        self.scenario, self.seed, self.last, self.held = scenario, first, last, 0
        self.since, self.rest = time.monotonic(), b""
        self.simulated = 0.0  # seconds, of the seeds that held
        self.said = collections.deque(maxlen=LINES_KEPT)
        self.process = subprocess.Popen([program, "--scenario", scenario, "--seeds", f"{first}..{last}"],
                                        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def read(self):
        """Takes what it has said; False when that was its end."""
        some = os.read(self.process.stdout.fileno(), 1 << 16)
        *lines, self.rest = (self.rest + some).split(b"\n")
        for line in lines + ([self.rest] if not some and self.rest else []):
            if line.startswith(b"seed %d " % self.seed):
                self.seed, self.held, self.since = self.seed + 1, self.held + 1, time.monotonic()
                self.simulated += float(line.split()[-2])
                self.said.clear()
            else:
                self.said.append(line.decode(errors="replace"))
        return bool(some)

    def end(self):
        """Stops it if it still runs; its status."""
        self.process.kill()
        self.process.stdout.close()
        return self.process.wait()

    def failure(self, status):
        """What the seed under way has done wrong, and how to see it again."""
        said = "\n".join(line for line in self.said if " seeds held, " not in line)
        if said.startswith("FAILED") and status == 1:
            return said
        return (f"FAILED {self.scenario} seed {self.seed}: {reason(status)}\n{said}\n"
                f"  replay: ./dev sim --scenario {self.scenario} --seed {self.seed} --verbose")


def reason(status):
    return f"the process ended with signal {-status}" if status < 0 else f"the process ended with status {status}"


class Run:
    """One scenario: seeds from `first` on, until `count` of them or the time is used up."""

    def __init__(self, options, scenario, count, seconds, hours=math.inf):
        self.options, self.scenario, self.began = options, scenario, time.monotonic()
        self.next = options.first
        self.end = None if count is None else options.first + count
        self.deadline = None if seconds is None else self.began + seconds
        self.hours = hours
        self.held = self.failed = self.simulated = 0
        self.selector = selectors.DefaultSelector()

    def is_over(self):
        return ((self.end is not None and self.next >= self.end) or self.failed >= self.options.failures
                or self.is_late())

    def start(self, first, last):
        block = Block(self.options.program, self.scenario, first, last)
        self.selector.register(block.process.stdout, selectors.EVENT_READ, block)

    def start_next(self):
        last = self.next + BLOCK.get(self.scenario, 200) - 1
        if self.end is not None:
            last = min(last, self.end - 1)
        self.next, first = last + 1, self.next
        self.start(first, last)

    def retire(self, block, failure=None):
        """Its place is free; after a failure the seeds behind the failed one are still to be done."""
        self.selector.unregister(block.process.stdout)
        self.held += block.held
        self.simulated += block.simulated
        if failure is None:
            return
        self.failed += 1
        print(failure, flush=True)
        if block.seed < block.last and self.failed < self.options.failures and not self.is_late():
            self.start(block.seed + 1, block.last)

    def is_late(self):
        simulated = self.simulated + sum(key.data.simulated for key in self.selector.get_map().values())
        return simulated >= self.hours * 3600 or (self.deadline is not None and time.monotonic() >= self.deadline)

    def look_at(self, block, readable):
        seed = block.seed
        if readable and not block.read():
            status = block.process.wait()
            block.end()
            self.retire(block, None if status == 0 and block.seed > block.last else block.failure(status))
        elif time.monotonic() - block.since > self.options.hang:
            block.end()
            block.said.append(f"  it takes longer than {self.options.hang:g} s")
            self.retire(block, block.failure(-9))
        elif block.seed != seed and self.is_late():
            block.end()  # The seed that was under way has been seen to its end.
            self.retire(block)

    def go(self):
        while True:
            while len(self.selector.get_map()) < self.options.processes and not self.is_over():
                self.start_next()
            if not self.selector.get_map():
                break
            readable = {key.data for key, _ in self.selector.select(timeout=min(1.0, self.options.hang))}
            for block in [key.data for key in self.selector.get_map().values()]:
                self.look_at(block, block in readable)
        took = time.monotonic() - self.began
        print(f"{self.scenario}: {self.held} seeds held, {self.failed} failed, of {self.options.first}.."
              f"{self.next - 1}, in {took:.0f} s; {self.simulated / 3600:.1f} hours simulated", flush=True)
        if self.failed >= self.options.failures:
            print(f"{self.scenario}: stopped after {self.failed} failures", flush=True)


def first_seed_of(commit):
    """The hash's beginning as a number that a person can still type: ranges of two commits hardly ever meet."""
    return int(commit[:9], 16)


def this_commit():
    """Without git or its history, the time stands in for the hash."""
    try:
        return subprocess.check_output(["git", "-c", "safe.directory=*", "-C", ROOT, "rev-parse", "HEAD"],
                                       stderr=subprocess.DEVNULL, text=True).strip()
    except (OSError, subprocess.CalledProcessError):
        return f"{int(time.time()):x}"


def parse(arguments):
    parser = argparse.ArgumentParser(prog="./dev test seeds", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("scenarios", nargs="*", metavar="SCENARIO[=COUNT]", help=f"of {', '.join(SHARES)}")
    parser.add_argument("--minutes", type=float, default=10, help="for those without a COUNT together (10)")
    parser.add_argument("--hours", type=float, help="of simulated time, in place of --minutes")
    parser.add_argument("--from", dest="first", type=int, metavar="SEED", help="else from the commit's hash")
    parser.add_argument("--fixed", action="store_true", help="the first seeds of each scenario, as in CI")
    parser.add_argument("--processes", type=int, default=len(os.sched_getaffinity(0)), help="at a time")
    parser.add_argument("--failures", type=int, default=20, help="of one scenario that are enough (20)")
    parser.add_argument("--hang", type=float, default=180, metavar="SECONDS", help="that one seed may take (180)")
    parser.add_argument("--program", required=True, help=argparse.SUPPRESS)
    options = parser.parse_args(arguments)
    options.counts = {}
    for word in options.scenarios or SHARES:
        name, _, count = word.partition("=")
        if name not in SHARES or not (count or "1").isdigit() or int(count or 1) == 0:
            parser.error(f"{word}: expected one of {', '.join(SHARES)}, with =COUNT or without")
        options.counts[name] = int(count) if count else FIXED[name] if options.fixed else None
    if options.fixed and options.first is None:
        options.first = 1
    return options


def weights_of(names):
    changed = change_table.changed_parts(ROOT, [f"sim/{name}" for name in names])
    return {name: SHARES[name] * (1 + (MAX_CHANGE_FACTOR - 1) * changed[f"sim/{name}"]) for name in names}


def run_of(options, name, weights):
    if options.counts[name] is not None:
        return Run(options, name, options.counts[name], None)
    if options.hours is None:
        return Run(options, name, None, options.minutes * 60 * weights[name] / sum(weights.values()))
    if name in WITHOUT_CLUSTER:
        return Run(options, name, math.ceil(WITHOUT_CLUSTER[name] * options.hours * weights[name]), None)
    with_cluster = sum(weight for one, weight in weights.items() if one not in WITHOUT_CLUSTER)
    return Run(options, name, None, None, options.hours * weights[name] / with_cluster)


def main(arguments):
    options = parse(arguments)
    if options.first is None:
        commit = this_commit()
        options.first = first_seed_of(commit)
        print(f"seeds from {options.first}, of commit {commit}; again: ./dev test seeds --from {options.first}",
              flush=True)
    failed = 0
    weights = weights_of([name for name, count in options.counts.items() if count is None])
    for name in options.counts:
        run = run_of(options, name, weights)
        run.go()
        failed += run.failed or not run.held
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
