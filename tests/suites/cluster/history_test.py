# SPDX-License-Identifier: Apache-2.0
"""The checker of the chaos runs names each anomaly that is planted in a correct history, and nothing else."""
import unittest

from tests.suites.cluster.history import History

EVENTS = """send p:1 0 0; ack p:1 0; send p:2 0 0; ack p:2 1; send p:3 0 0; send p:4 0 0; done p
    send t:1 0 1; send t:2 1 1; commit t 1; committed t 1; send t:3 1 2; ack t:3 2; aborted t 2
    send t:4 0 3; send t:5 1 3; commit t 3; send t:6 1 4; done t
    assign c; poll c 0 0 p:1; poll c 0 1 p:2; poll c 0 2 t:1; poll c 1 0 t:2"""
LOG = {(0, 0, "p:1"), (0, 1, "p:2"), (0, 2, "t:1"), (1, 0, "t:2")}


class Checker(unittest.TestCase):
    def finds(self, *kinds, also="", without=None, stored=(), gone=(), offset=1):
        events = [event.strip() for event in f"{EVENTS};{also}".replace("\n", ";").split(";") if event]
        if without:
            events.remove(without)
        found = History(events).anomalies(list(LOG - set(gone) | set(stored)), {"t": offset})
        self.assertEqual({anomaly.kind for anomaly in found}, set(kinds))

    def test_unknown_outcomes_may_go_either_way(self):
        self.finds()
        self.finds(stored=[(0, 4, "p:4"), (0, 5, "t:4"), (1, 4, "t:5")], offset=3)

    def test_lost(self):
        self.finds("lost", also="ack p:3 4")
        self.finds("lost", also="committed t 3")
        self.finds("lost", also="poll c 0 4 p:3")

    def test_unseen(self):
        self.finds("unseen", without="poll c 1 0 t:2")

    def test_duplicate(self):
        self.finds("duplicate", stored=[(0, 4, "p:2")])

    def test_reordered(self):
        self.finds("reordered", stored=[(0, 4, "p:4"), (0, 5, "p:3")])

    def test_inconsistent_offsets(self):
        self.finds("inconsistent offsets", also="ack t:6 0")
        self.finds("inconsistent offsets", "duplicate", also="poll d 0 0 p:2")

    def test_aborted_read(self):
        self.finds("aborted read", stored=[(1, 2, "t:3")], offset=2)
        self.finds("aborted read", "lost", also="poll c 1 9 t:6")

    def test_torn_transaction(self):
        self.finds("torn transaction", stored=[(0, 5, "t:4")], offset=3)
        self.finds("torn transaction", "lost", gone=[(1, 0, "t:2")])
        self.finds("torn transaction", offset=2)

    def test_consumers_jump_only_at_a_rebalance(self):
        self.finds("nonmonotonic poll", also="poll c 0 1 p:2")
        self.finds("poll skip", also="poll d 0 0 p:1; poll d 0 2 t:1")
        self.finds(also="assign c; poll c 0 0 p:1; assign c; poll c 0 2 t:1")

    def test_a_record_that_nobody_sent(self):
        self.finds("never sent", stored=[(1, 7, "q:1")])

    def test_clients_that_fail_or_hang(self):
        self.finds("client error", also="error p out of order")
        self.finds("stalled", without="done t")
