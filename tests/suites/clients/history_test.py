# SPDX-License-Identifier: Apache-2.0
"""The checks of the client scenario find what they are meant to find."""
import unittest

from tests.suites.clients.history import History, Record, check_counts, check_none_lost, check_numbers


def records(*values):
    return [Record(0, offset, str(value)) for offset, value in enumerate(values)]


class Checks(unittest.TestCase):
    def test_lost_doubled_reordered_and_aborted_records_are_found(self):
        check_numbers(records(0, 1, 2), 3, 1)
        for values in ((0, 1), (0, 1, 2, 2), (0, 2, 1), (0, "aborted", 1, 2)):
            self.assertRaises(AssertionError, check_numbers, records(*values), 3, 1)

    def test_lost_and_foreign_records_are_found_among_doubled_ones(self):
        check_none_lost(records(0, 1, 0, 2), 3, 1)
        for values in ((0, 1, 1), (0, 1, 2, 3)):
            self.assertRaises(AssertionError, check_none_lost, records(*values), 3, 1)

    def test_wrong_counts_are_found(self):
        check_counts(records("0 1", "1 1"), 2)
        for values in (("0 1",), ("0 1", "1 1", "1 2"), ("0 1", "1 2")):
            self.assertRaises(AssertionError, check_counts, records(*values), 2)

    def test_skipped_and_vanished_records_are_found(self):
        history = History()
        history.add("record g a 0 0 0\nrecord g")
        history.add(" a 0 1 1\n")
        history.check_deliveries("g", records(0, 1))
        for stored in (records(0), records(0, 1, 2)):
            self.assertRaises(AssertionError, history.check_deliveries, "g", stored)

    def test_a_record_may_come_again_only_before_its_commit(self):
        history = History()
        history.add("record g a 0 0 0\nrecord g b 0 0 0\ncommitted g b 0 1\n")
        history.check_commits("g")
        history.add("record g a 0 0 0\n")
        self.assertRaises(AssertionError, history.check_commits, "g")


if __name__ == "__main__":
    unittest.main()
