# SPDX-License-Identifier: Apache-2.0
"""What the tests of a restore's findings and rights share."""

import pathlib
import shutil
import tempfile
import unittest

from tests.integration.tiered import CONTINUOUS, lose_disks, points, restore
from tests.support.harness import Broker, wait_until


def numbers(first, end):
    return [str(number) for number in range(first, end)]


class RestoreCase(unittest.TestCase):
    def setUp(self):
        self.store = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.settings = [f"ottla.remote.storage={self.store}", *CONTINUOUS]

    def broker(self, *settings):
        return self.enterContext(Broker(*self.settings, *settings))

    def newest_point(self, node):
        return str(points(node)[-1]["time"])

    def dry_run(self, node, *options):
        return restore(node, "--dry-run", *options, check=False).stderr.decode()

    def wait_for_finding(self, node, text, *options):
        """Returns the standard error of the first dry run that has the text."""
        seen = [""]

        def has_text():
            seen[0] = self.dry_run(node, *options)
            return text in seen[0]

        try:
            wait_until(has_text)
        except AssertionError as late:
            raise AssertionError(f"no dry run has '{text}': {seen[0]}") from late
        return seen[0]

    def assert_stops(self, node, text, *options):
        done = restore(node, "--force", *options, check=False)
        self.assertEqual((done.returncode, text in done.stderr.decode()), (1, True), done.stderr)

    def come_back(self, node, *options):
        """Restores and starts the node, and returns the restore's standard error."""
        if node.process:
            lose_disks(node)
        done = restore(node, "--force", *options)
        node.start()
        return done.stderr.decode()

    def copy_disk(self, node):
        node.stop()
        shutil.copytree(node.data, node.data + ".old")
        node.start()

    def start_from_old_disk(self, node):
        """Returns the point that is then held."""
        lose_disks(node)
        shutil.move(node.data + ".old", node.data)
        node.start()
        wait_until(lambda: any(point["held"] for point in points(node)))
        return next(str(point["time"]) for point in points(node) if point["held"])
