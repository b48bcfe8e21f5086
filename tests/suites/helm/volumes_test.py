# SPDX-License-Identifier: Apache-2.0
"""When empty volumes create a cluster, and the ways back from lost ones."""

import re

from release import PODS, Release


class Creation(Release):
    WAITS = "the metadata log is empty and ottla.allow.new.cluster=false"

    def assert_no_cluster(self, names):
        """These pods wait, and stay alive."""
        for name in names:
            self.wait_logged(name, self.WAITS)
            self.wait(lambda name=name: "waiting for a majority" in self.log(name).rpartition(self.WAITS)[2])
            self.kubectl("exec", name, "--", "curl", "-fsS", "localhost:9644/health/live")
        self.assertFalse(set(self.ready()) & set(names))

    def test_empty_volumes_create_a_cluster_only_at_an_installation(self):
        self.deploy()
        self.wait_ready()
        with self.at_most(0):
            self.lose_volumes(*PODS)
        self.assert_no_cluster(PODS)
        self.helm("uninstall", "ottla")
        self.wait(lambda: not self.pods())
        self.deploy("--wait")
        self.write()

    def test_an_upgrade_completes_an_installation_that_timed_out(self):
        with self.at_most(1):
            self.assertNotEqual(self.deploy("--timeout=10s", check=False).returncode, 0)
            self.wait_logged("ottla-0", "waiting for")
            self.assertEqual(self.ready(), [])
            self.delete_pods("ottla-0")
        self.deploy("--wait")
        self.write()

    def lose_two_volumes(self):
        self.deploy("--wait")
        self.write()
        # Otherwise the new pods could join while pod 0 still leads the quorum.
        with self.at_most(1):
            self.lose_volumes(*PODS[1:])
            self.wait(lambda: "no active controller" in self.output_in("ottla-0", "ottla-ready"))
        self.assert_no_cluster(PODS[1:])

    def test_the_quorum_is_recovered_after_two_lost_volumes(self):
        self.lose_two_volumes()
        self.deploy(recovery={"quorum": True})
        self.delete_pods(*PODS)
        self.wait_ready()
        self.assert_complete()

    def test_two_lost_volumes_wait_for_the_operator(self):
        self.lose_two_volumes()
        self.deploy(recovery={"votesWithoutLog": True})
        self.delete_pods(*PODS[1:])
        self.wait_ready()
        self.assert_complete()

    def test_a_sole_replica_is_given_up_only_by_the_operator(self):
        self.deploy("--wait")
        self.write()
        self.ottla("topic", "create", "scratch", "--partitions", "3", "--replication-factor", "1")
        self.lose_volumes("ottla-1")
        self.wait_logged("ottla-1", "the only replica of scratch")
        lost = re.search(r"ottla\.lost\.directories=(\S{22})", self.log("ottla-1"))[1]
        uids = self.uids()
        self.deploy(recovery={"lostDirectories": [lost]})
        self.wait_ready()
        self.assertEqual(self.uids(), uids)
        self.assert_complete()
