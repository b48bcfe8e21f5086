# SPDX-License-Identifier: Apache-2.0
"""The throughput of three nodes at 1, 4 and 20 times the load that saturates them: medians of five rounds. It needs
root. Arguments go to unittest, such as `-k small`."""

import statistics
import unittest
import unittest.mock

from bench import network
from tests.suites.cluster import nodes, overload_test


class CubicNode(overload_test.BudgetedNode):
    def __init__(self, number: int) -> None:
        super().__init__(number)
        network.choose(network.CUBIC)
        network.choose(network.CUBIC, self.space)


class Throughput(overload_test.Overload):
    ROUNDS = 5

    def report(self, rates: list[list[float]], _bystander: object) -> None:
        medians = [statistics.median(rounds) for rounds in zip(*rates, strict=True)]
        print()
        for load, rate in zip(overload_test.LOADS, medians, strict=True):
            print(f"{load:4}x {rate / 1e6:8.1f} MB/s {rate / max(medians):6.0%} of the peak", flush=True)


if __name__ == "__main__":
    nodes.enter_own_network()
    network.enter(always=True)
    with unittest.mock.patch.object(overload_test, "BudgetedNode", CubicNode):
        unittest.main(verbosity=2)
