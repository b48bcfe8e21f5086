# SPDX-License-Identifier: Apache-2.0
"""What has to hold for the nodes at all times, and the peaks that they reach."""

import collections
import re

from limited_cluster import DESCRIPTORS, metrics

FENCED = re.compile(r"broker (\d+) was fenced")
NEVER_LOGGED = re.compile(r"corruption detected|CHECK failed|is offline|Too many open files|unclean leader election")
# A budget admits one request or batch beyond what is free, on each of the two shards. None in this mix exceeds 1 MiB.
OVERDRAFT_BYTES = collections.defaultdict(lambda: 2 << 20)
# One client at a time describes the settings of all topics, and that response is built whole.
OVERDRAFT_BYTES['budget="client_responses"'] = 40 << 20


class NodeWatch:
    def __init__(self, cluster):
        self.cluster, self.read_lines = cluster, collections.Counter()
        self.peaks, self.longest_steps = collections.Counter(), collections.Counter()
        self.quorum_epoch, self.budgets = None, {}

    def check(self):
        for node in self.cluster.running():
            assert node.process.poll() is None, f"node {node.number} ended with {node.process.returncode}"
        for node in self.cluster.nodes:
            self.check_log(node)
        for node in self.cluster.running():
            self.check_metrics(node)

    def check_log(self, node):
        lines = node.lines[self.read_lines[node] :]
        self.read_lines[node] += len(lines)
        away = self.cluster.away
        for line in lines:
            fenced = FENCED.search(line)
            assert not fenced or (away and int(fenced[1]) == away.number), f"a healthy broker: {line}"
            assert not NEVER_LOGGED.search(line), f"node {node.number}: {line}"

    def check_metrics(self, node):
        values = {(name, labels): value for name, labels, value in metrics(node)}
        for (name, labels), value in values.items():
            if name == "ottla_memory_used_bytes":
                limit = values["ottla_memory_limit_bytes", labels]
                self.budgets[labels] = max(self.budgets.get(labels, (0, 0)), (value, limit))
                assert value <= limit + OVERDRAFT_BYTES[labels], f"node {node.number}: {labels} has {value} of {limit}"
            elif name == "ottla_event_loop_longest_step_seconds":
                step = re.sub(r'shard="\d+"', 'shard="data"', labels)
                self.longest_steps[step] = max(self.longest_steps[step], value)
        limits = {"process_resident_memory_bytes": self.cluster.memory_bytes, "process_open_fds": DESCRIPTORS}
        for name, limit in limits.items():
            self.peaks[name] = max(self.peaks[name], values[name, ""])
            assert values[name, ""] < limit, f"node {node.number}: {name} is at its limit"
        epoch = None if self.cluster.away else values["ottla_quorum_epoch", ""]
        assert None in (epoch, self.quorum_epoch) or epoch == self.quorum_epoch, "a healthy controller was replaced"
        self.quorum_epoch = epoch

    def report(self):
        memory, descriptors = self.peaks["process_resident_memory_bytes"], self.peaks["process_open_fds"]
        print(f"sampled peaks of a node: {memory / 2**20:.0f} MiB resident, {descriptors:.0f} descriptors")
        for labels, (used, limit) in sorted(self.budgets.items()):
            print(f"{used / 2**20:8.1f} of {limit / 2**20:.0f} MiB  {labels}")
        print("the longest steps above 10 ms of CPU time:")
        for step, seconds in self.longest_steps.most_common():
            print(f"{seconds * 1000:8.0f} ms  {step}")
