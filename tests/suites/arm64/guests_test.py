# SPDX-License-Identifier: Apache-2.0
"""Debian's arm64 kernels have what qemu-user lacks: power cuts, large pages, io_uring and seccomp."""

import os
import pathlib
import random
import re
import sys
import unittest

from tests.integration import load
from tests.suites.kernels.guest import Guest
from tests.suites.kernels.guest_files import ARM64_16K, ARM64_4K
from tests.suites.kernels.power_cuts import survive_power_cuts
from tests.support.debian_packages import debian_mirror

UNIT_TESTS = pathlib.Path(__file__).resolve().parents[2] / "unit"
# DirectIo expects sendfile, which Ottla does not use on btrfs.
FILE_TESTS = {"ext4": "DirectIo.*:PageCache.*:PosixFile.*:WriteBack.*", "btrfs": "PageCache.*:PosixFile.*"}


class UnitTestGuest(Guest):
    """`start` returns when the tests have passed, and fails if they have not."""

    READY = re.compile("has stopped cleanly")
    # The program lists the cases in these folders when it starts.
    EMPTY_FOLDERS = (UNIT_TESTS / "golden", *UNIT_TESTS.glob("scenarios/**"))

    def arguments(self):
        return ["--gtest_color=no", f"--gtest_filter={FILE_TESTS[self.file_system]}"]


class Guests(unittest.TestCase):
    def survives(self, kernel, file_system):
        with Guest(kernel, file_system) as guest:
            survive_power_cuts(guest, random.Random(load.SEED))

    def passes_file_tests(self, kernel, file_system):
        with UnitTestGuest(kernel, file_system, os.environ["OTTLA_ARM64_UNIT"]) as guest:
            print("".join(line for line in guest.lines if re.search("PASSED|SKIPPED", line)))

    def test_power_cuts_with_4_kib_pages(self):
        self.survives(ARM64_4K, "ext4")

    def test_power_cuts_with_16_kib_pages(self):
        self.survives(ARM64_16K, "xfs")

    def test_files_with_16_kib_pages_and_4_kib_blocks(self):
        self.passes_file_tests(ARM64_16K, "ext4")

    def test_files_with_16_kib_pages_and_blocks(self):
        self.passes_file_tests(ARM64_16K, "btrfs")


if __name__ == "__main__":
    if debian_mirror() is None:
        print("arm64: apt has no source of Debian, whose kernels the guests run", file=sys.stderr)
        sys.exit(77)
    print(f"OTTLA_SEED={load.SEED}", flush=True)
    unittest.main()
