# SPDX-License-Identifier: Apache-2.0
"""No acknowledged record is lost in power cuts on the oldest kernels that Ottla supports."""

import random
import sys
import unittest

from tests.integration import load
from tests.suites.kernels.guest import Guest, oldest
from tests.suites.kernels.guest_files import LINUX_5_10, LINUX_6_1
from tests.suites.kernels.power_cuts import Lost, Records, survive_power_cuts
from tests.support.debian_packages import debian_mirror


class Kernels(unittest.TestCase):
    def setUp(self):
        self.chance = random.Random(load.SEED)

    def survives(self, kernel, file_system):
        with Guest(kernel, file_system) as guest:
            survive_power_cuts(guest, self.chance)

    def test_linux_5_10_on_ext4(self):
        self.survives(LINUX_5_10, "ext4")

    def test_linux_5_10_on_xfs(self):
        self.survives(LINUX_5_10, "xfs")

    def test_linux_6_1_on_ext4(self):
        self.survives(LINUX_6_1, "ext4")

    def test_linux_6_1_on_xfs(self):
        self.survives(LINUX_6_1, "xfs")

    def test_the_check_notices_a_disk_that_ignores_flushes(self):
        with Guest(LINUX_6_1, "ext4") as guest:
            records = Records(guest.address, self.chance)
            records.write_short_segments()
            guest.disk.honours_flushes = False
            records.write_until_power_cut(guest, 100, oldest)
            guest.start()
            self.assertRaises(Lost, records.check)


if __name__ == "__main__":
    if debian_mirror() is None:
        print("kernels: apt has no source of Debian, whose kernels the guests run", file=sys.stderr)
        sys.exit(77)
    print(f"OTTLA_SEED={load.SEED}", flush=True)
    unittest.main()
