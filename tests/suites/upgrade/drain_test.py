# SPDX-License-Identifier: Apache-2.0
"""`ottla broker drain --log-dir` on a broker that has a trash, but is too old to move it."""

import shutil
import unittest

from backup_test import OLD, use
from tests.integration.departure_test import LINES, fill, said
from tests.integration.disk_procedures_test import second, with_two_disks
from tests.integration.tiered import consume
from tests.suites.upgrade import old_release
from tests.support.harness import OTTLA, Broker, cli


@unittest.skipUnless(old_release.RELEASE in ("0.4.0", "0.5.0"), "other releases have no trash, or move it")
class OlderBroker(unittest.TestCase):
    def test_a_directory_that_may_have_the_last_copy_is_not_called_empty(self):
        node = with_two_disks(Broker())
        use(node, OLD)
        self.enterContext(node)
        fill(node, "orders", "1")
        cli(node, "topic", "delete", "orders")
        drain = f"broker drain 1 --log-dir {second(node)} --execute"
        text = said(node, drain, code=1)
        self.assertRegex(text, "do not remove .* may have the last copy .* orders. Upgrade the broker")
        self.assertNotRegex(text, "no running broker|remove it from log.dirs")
        self.assertIn("remove it from log.dirs", said(node, f"{drain} --accept-loss"))

        node.stop()
        use(node, OTTLA)
        node.start()
        said(node, drain)
        node.stop()
        shutil.rmtree(second(node))
        node.overrides.append(f"log.dirs={node.data}")
        node.start()
        cli(node, "topic", "undelete", "orders")
        self.assertEqual(sorted(consume(node, "orders")), LINES)
