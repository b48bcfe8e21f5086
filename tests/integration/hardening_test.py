# SPDX-License-Identifier: Apache-2.0
"""The program is hardened as cmake/hardening.cmake says."""

import re
import unittest

from tests.support.harness import OTTLA, run

# What a function begins with if a pointer may lead to it: endbr64 on x86-64, and `bti c` or paciasp on arm64.
LANDING_PADS = {"X86-64": {"f30f1efa"}, "AArch64": {"5f2403d5", "3f2303d5"}}


def readelf(option):
    return run("readelf", "--wide", option, OTTLA).stdout.decode()


def loaded_segments():
    """The position in the file, the address, the size and the alignment of each."""
    rows = re.findall(r"LOAD +(\w+) (\w+) \w+ (\w+) .* (\w+)\n", readelf("--segments"))
    return [[int(number, 16) for number in row] for row in rows]


def first_instruction(function):
    address = int(re.search(rf"(?m)(\w+) +\w+ FUNC .* {function}$", readelf("--syms"))[1], 16)
    position = next(at + address - begin for at, begin, size, _ in loaded_segments() if 0 <= address - begin < size)
    with open(OTTLA, "rb") as program:
        program.seek(position)
        return program.read(4).hex()


class Hardening(unittest.TestCase):
    def test_relocations_are_read_only_and_the_address_is_random(self):
        self.assertIn("GNU_RELRO", readelf("--segments"))
        self.assertRegex(readelf("--dynamic"), r"Flags:.* NOW.* PIE")

    def test_the_stack_is_protected_and_not_executable(self):
        self.assertIn("__stack_chk_fail", readelf("--dyn-syms"))
        self.assertRegex(readelf("--segments"), r"GNU_STACK.* RW ")

    def test_library_calls_are_fortified(self):
        self.assertRegex(readelf("--dyn-syms"), r" __(?!stack)\w+_chk@")

    def test_branches_are_protected(self):
        machine = re.search(r"Machine:.* (\S+)", readelf("--file-header"))[1]
        if machine not in LANDING_PADS:
            self.skipTest(f"{machine} has no such protection")
        self.assertIn(first_instruction("main"), LANDING_PADS[machine])


if __name__ == "__main__":
    unittest.main()
