# SPDX-License-Identifier: Apache-2.0
"""One architecture writes what the archives of tests/released hold. The other one reads it all, and continues."""

import os
import pathlib
import tempfile
import unittest

# The helpers know one program. It is this link, which each test points at one architecture and then at the other.
LINK_FOLDER = tempfile.TemporaryDirectory()
LINK = pathlib.Path(LINK_FOLDER.name, "ottla")
X86_64, ARM64 = pathlib.Path(os.environ["OTTLA"]).resolve(), pathlib.Path(__file__).resolve().with_name("emulated")
os.environ["OTTLA"] = str(LINK)

from tests.released import record, subjects  # noqa: E402
from tests.released.deployment import Deployment  # noqa: E402
from tests.released.released_test import Data  # noqa: E402

# No transaction may time out while an emulated writer is still at work.
EXPIRY_MS = 3_600_000


def use(program):
    LINK.unlink(missing_ok=True)
    LINK.symlink_to(program)


class Directories(Data, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.addClassCleanup(LINK_FOLDER.cleanup)
        use(X86_64)
        with tempfile.TemporaryDirectory() as directory:
            cls.all_features = record.supported_features(directory)

    def features(self):
        return self.all_features

    def lines(self, _name):
        return self.written

    def write(self, count, how):
        """After a kill, the last records must be only in the journals, so that the reader has to replay them."""
        for _ in range(record.ATTEMPTS):
            directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
            self.written, flaw = record.write_data(count, how, self.features(), directory, EXPIRY_MS)
            if flaw is None:
                return directory
        return self.fail(flaw)

    def hand_over(self, writer, reader, count, how):
        use(writer)
        directory = self.write(count, how)
        use(reader)
        with Deployment(directory, count, features=self.features()) as cluster:
            self.check_cluster(cluster, how, subjects.read, self.continue_work)

    def test_arm64_opens_a_stopped_node_of_x86_64(self):
        self.hand_over(X86_64, ARM64, 1, "stopped")

    def test_arm64_opens_three_killed_nodes_of_x86_64(self):
        self.hand_over(X86_64, ARM64, 3, "killed")

    def test_x86_64_opens_a_stopped_node_of_arm64(self):
        self.hand_over(ARM64, X86_64, 1, "stopped")

    def test_x86_64_opens_three_killed_nodes_of_arm64(self):
        self.hand_over(ARM64, X86_64, 3, "killed")


if __name__ == "__main__":
    unittest.main()
