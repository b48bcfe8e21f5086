# SPDX-License-Identifier: Apache-2.0
"""The program is hardened as cmake/hardening.cmake says."""

import unittest

from harness import OTTLA, run


def readelf(option):
    return run("readelf", "--wide", option, OTTLA).stdout.decode()


class Hardening(unittest.TestCase):
    def test_relocations_are_read_only_and_the_address_is_random(self):
        self.assertIn("GNU_RELRO", readelf("--segments"))
        self.assertRegex(readelf("--dynamic"), r"Flags:.* NOW.* PIE")

    def test_the_stack_is_protected_and_not_executable(self):
        self.assertIn("__stack_chk_fail", readelf("--dyn-syms"))
        self.assertRegex(readelf("--segments"), r"GNU_STACK.* RW ")

    def test_library_calls_are_fortified(self):
        self.assertRegex(readelf("--dyn-syms"), r" __(?!stack)\w+_chk@")


if __name__ == "__main__":
    unittest.main()
