# SPDX-License-Identifier: Apache-2.0
"""Counts false failovers: three nodes under a light load and no fault, on a machine whose cores are saturated."""
import contextlib
import os
import re
import subprocess
import time

from tests.suites.cluster.nodes import COUNT, Cluster
from tests.suites.cluster.writer import Writer

FAILOVER = re.compile(r"this node leads the metadata quorum|broker \d+ was fenced")


def cpu_ticks():
    """(idle, all) of the machine."""
    with open("/proc/stat", encoding="ascii") as stat:
        ticks = [int(word) for word in stat.readline().split()[1:9]]
    return ticks[3] + ticks[4], sum(ticks)


def count_failovers(minutes, burners):
    with Cluster() as cluster, contextlib.ExitStack() as running:
        cluster.create_topic("calm", COUNT)
        writers = [Writer(cluster, "calm", partition, pace=0.2) for partition in range(COUNT)]
        for writer in writers:
            writer.start()
        for _ in range(burners):
            running.callback(running.enter_context(subprocess.Popen(["sh", "-c", "while :; do :; done"])).kill)
        seen, before, failovers = {node: len(node.lines) for node in cluster.nodes}, cpu_ticks(), 0
        for _ in range(minutes):
            time.sleep(60)
            for node in cluster.nodes:
                for line in node.lines[seen[node]:]:
                    seen[node] += 1
                    failovers += bool(FAILOVER.search(line))
                    print(f"node {node.number}: {line}", end="", flush=True)
        idle, total = (now - then for now, then in zip(cpu_ticks(), before))
        for writer in writers:
            writer.finish()
        silence = max(writer.longest_silence(0, time.monotonic()) for writer in writers)
        print(f"{failovers} failovers in {minutes} minutes; cores {1 - idle / total:.0%} busy, load average "
              f"{os.getloadavg()[2]:.1f}; {sum(writer.check() for writer in writers)} records, longest silence "
              f"{silence * 1000:.0f} ms", flush=True)
        return failovers
