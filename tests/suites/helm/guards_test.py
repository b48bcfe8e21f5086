# SPDX-License-Identifier: Apache-2.0
"""Updates, scaling and an operator's mistakes."""

import contextlib
import json
import re
import time

from release import PODS, REPOSITORY, SECURE, Release

MISSING_IMAGE = {"repository": REPOSITORY, "tag": "missing", "pullPolicy": "Never"}


class Mistakes(Release):
    def test_an_upgrade_repairs_an_installation_with_a_wrong_image(self):
        self.assertNotEqual(self.deploy("--timeout=15s", image=MISSING_IMAGE, check=False).returncode, 0)
        self.wait(lambda: "ErrImageNeverPull" in str(self.pods().get("ottla-0")))
        self.deploy("--wait")
        self.wait_ready()
        self.write()

    def test_a_wrong_setting_image_or_secret_reaches_no_pod(self):
        self.deploy("--wait")
        self.assertRegex(self.refusal(config={"num.partitions": "many"}), "settings are invalid.*num.partitions")
        for values in ({"image": MISSING_IMAGE}, {"auth": {"usersSecretName": "missing"}}):
            self.assertIn("deadline exceeded", self.refusal("--timeout=15s", **values))
            self.assertIn(b"missing", self.kubectl("describe", "pod", "ottla-upgrade-check").stdout)
        self.assertIn("clusterId cannot change", self.refusal(clusterId="4L6g3nShT-eMCtK--X86sw"))
        self.assertIn("storageClass cannot change", self.refusal(persistence={"storageClass": "other"}))
        self.deploy(config={"num.partitions": 2})
        self.wait_updated()

    def test_a_certificate_that_the_other_pods_would_deny_reaches_no_pod(self):
        self.issue_certificate(1)
        self.put_secret("users", admin="secret")
        self.deploy("--wait", tls={"secretName": "tls"}, auth={"usersSecretName": "users"})
        mistyped = SECURE | {"tls": SECURE["tls"] | {"nodePrincipal": "CN=ottla"}}
        self.assertRegex(self.refusal(**mistyped), "refused: .*CN=ottla-node.*not in super.users")
        self.issue_certificate(2, secret="other", domain="other.test")
        self.assertRegex(self.refusal(tls={"secretName": "other"}), f"refused: .*ottla-0.{self.domain}")
        self.deploy(**SECURE)
        self.wait_updated()

    def test_a_pod_keeps_its_settings_while_an_update_has_halted(self):
        self.deploy("--wait")
        self.write()
        self.deploy("--no-hooks", config={"num.partitions": "many"})
        self.wait_logged("ottla-2", "num.partitions")
        self.wait(lambda: "many" in self.output_in("ottla-0", "cat /mnt/shared/config/server.properties"))
        self.kill_container("ottla-0")
        self.wait_logged("ottla-0", "is ready")
        self.delete_pods("ottla-0")
        self.wait_ready(PODS[:2])
        self.helm("rollback", "ottla", "1", "--wait")
        self.wait_ready()
        self.assert_complete()

    def test_an_update_that_halts_in_the_middle_is_repaired_without_a_second_pod_down(self):
        self.deploy("--wait")
        machine = self.pods()["ottla-1"]["spec"]["nodeName"]
        term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "NotIn", "values": [machine]}]}
        required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
        self.deploy(affinity={"nodeAffinity": required})
        self.wait(lambda: "Unschedulable" in str(self.pods().get("ottla-1")))
        self.assertIn("while ottla-1 is not ready", self.refusal(affinity={}, config={"num.partitions": 2}))
        self.deploy(affinity={}, config={"num.partitions": 2}, restartWhileDegraded=True)
        self.kubectl("delete", "pod", "ottla-1", "--wait=false")
        self.wait_updated()

    def test_forgotten_values_turn_nothing_off(self):
        self.issue_certificate(1)
        self.put_secret("users", admin="secret")
        plain = dict(self.values)
        self.deploy("--wait", replicas=1, config={"log.retention.hours": -1}, **SECURE)
        self.values = plain | {"replicas": 1}
        self.assertIn("drops the values for tls, users, acls, retention", self.refusal())
        self.deploy("--wait", turnOff=["tls", "users", "acls", "retention"])

    def test_all_pods_deleted_at_once_start_without_a_failure(self):
        self.deploy("--wait")
        self.write()
        for options in (["--force"], [], ["--force"]):
            self.delete_pods(*PODS, options=options)
            self.wait_ready()
            restarts = [pod["status"]["containerStatuses"][0]["restartCount"] for pod in self.brokers().values()]
            self.assertEqual(restarts, [0, 0, 0], [self.log(name, previous=True)[-400:] for name in PODS])
        self.assert_complete()


class Settings(Release):
    def test_a_setting_that_cannot_act_is_refused_unless_the_release_has_it(self):
        done = self.deploy("--dry-run=server", config={"min.insync.replicas": 4}, check=False)
        self.assertIn(b"min.insync.replicas is 4, but replicas is 3", done.stderr)
        old = {"log.retention.hour": 72, "transaction.state.log.min.isr": 3}
        self.deploy("--wait", chart=self.old_chart(), replicas=2, config=old)
        for key in ("min.insync.replicas", "default.replication.factor"):
            self.assertIn(f"{key} is 3, but replicas is 2", self.refusal(config=old | {key: 3}))
        said = self.refusal(config=old | {"num.partition": 2})
        self.assertRegex(said, "refused: config: num.partition is not .*; did you mean num.partitions")
        self.deploy("--wait")
        self.assertRegex(self.refusal(config=old | {"retention.ms": 1}), "refused: .*did you mean log.retention.ms")
        self.deploy(config=old | {"num.partitions": 2})


class DeletedStatefulSet(Release):
    """As in the manual's "Grow the volumes"."""

    def orphan(self):
        self.kubectl("delete", "statefulset", "ottla", "--cascade=orphan")

    def assert_guarded(self, **volumes):
        for values, named in (
            ({"config": {}}, "drops the values for retention"),
            ({"schemaRegistry": {}}, "drops the values for schemaRegistry"),
            ({"clusterId": "4L6g3nShT-eMCtK--X86sw"}, "clusterId cannot change"),
            ({"controllers": 3, "replicas": 3}, "controllers cannot change"),
            ({"persistence": volumes | {"storageClass": "other"}}, "storageClass cannot change"),
            ({"persistence": volumes | {"size": "1Gi"}}, "lowers persistence.size"),
            ({"config": self.values["config"] | {"num.partitions": "many"}}, "settings are invalid"),
            ({"replicas": 1}, "removes broker 1"),
        ):
            self.assertIn(named, self.refusal(**values))

    def install(self, **options):
        self.values |= {"replicas": 2, "config": {"log.retention.hours": 720}, "schemaRegistry": {"enabled": True}}
        self.deploy("--wait", **options)
        self.write()

    def test_the_guards_hold_and_the_volumes_grow(self):
        self.install(persistence={"size": "1.1Gi"})
        uids, grown = self.uids(), {"size": "50Gi"}
        self.deploy()
        more = self.values["config"] | {"num.partitions": 3}
        self.assertIn("Grow the volumes", self.refusal(persistence=grown, config=more))
        self.orphan()
        self.assert_guarded(**grown)
        self.deploy("--wait", persistence=grown)
        self.wait(self.is_updated)
        self.assertEqual(self.uids(), uids)
        self.assertIn("another persistence.size", self.refused_rollback())

        self.orphan()
        self.delete_pods("ottla-0")
        self.assertIn("while ottla-0 is not ready", self.refusal(config=more))
        self.delete_pods("ottla-1", options=["--grace-period=1"])
        self.assertIn("drops the values for schemaRegistry", self.refusal(schemaRegistry={}))
        self.deploy("--wait", persistence={"size": "30Gi"}, turnOff=["size"])
        self.assert_complete()

    def test_the_guards_hold_for_the_last_releases_chart(self):
        self.install(chart=self.old_chart())
        self.orphan()
        self.assert_guarded()
        self.deploy(persistence={"size": "50Gi"})
        self.wait_updated()
        self.assert_complete()

    def test_a_storage_class_of_the_last_releases_chart_is_not_forgotten(self):
        self.deploy("--wait", chart=self.old_chart(), replicas=1, persistence={"storageClass": "local"})
        self.orphan()
        self.assertIn('storageClass cannot change from "local"', self.refusal(persistence={}))
        self.deploy("--dry-run=server")


class Readiness(Release):
    @contextlib.contextmanager
    def cannot_fetch(self, name):
        """Neither can the pods that replace it on its machine."""
        pods = self.brokers()
        network = pods.pop(name)["status"]["podIP"].rpartition(".")[0] + ".0/24"

        def change(option):
            for pod in pods.values():
                rule = f"FORWARD -s {network} -d {pod['status']['podIP']} -p tcp --dport 9095 -j DROP"
                self.cluster.run_on(pod["spec"]["nodeName"], "iptables", "-w", option, *rule.split())

        change("-I")
        yield
        change("-D")

    def test_an_update_and_evictions_wait_for_a_pod_that_is_not_in_sync(self):
        self.deploy("--wait")
        self.write()
        brokers = json.loads(self.ottla("broker", "list", "--output", "json").stdout)
        self.assertEqual(sorted(broker["rack"] for broker in brokers), ["zone-1", "zone-2", "zone-3"])
        uids = self.uids()
        self.deploy(config={"num.partitions": 3})
        with self.cannot_fetch("ottla-2"):
            self.wait(lambda: self.uids().get("ottla-2") not in (None, uids["ottla-2"]))
            self.wait_logged("ottla-2", "is ready, serving")
            self.assertNotEqual(self.helm("test", "ottla", check=False).returncode, 0)
            self.assertFalse(self.evict("ottla-0", dry_run=True))
            self.assertEqual((self.ready(), self.endpoints()), (PODS[:2], PODS[:2]))
            self.assertEqual(self.uids()["ottla-1"], uids["ottla-1"])
        self.wait_updated()
        self.assert_complete()

    def test_the_service_leads_to_a_pod_without_a_controller_and_to_one_if_none_is_ready(self):
        self.deploy("--wait", clientDnsCacheSeconds=3000)
        self.write()
        with self.at_most(1):
            self.delete_pods(*PODS[1:])
            self.wait(lambda: "no active controller" in self.output_in("ottla-0", "ottla-ready"))
            self.wait(lambda: "ottla-1" not in self.endpoints() and "ottla-2" not in self.endpoints())
            # For longer than the probe needs to fail.
            until = time.monotonic() + 15
            self.wait(lambda: self.endpoints() != ["ottla-0"] or time.monotonic() > until)
            self.assertEqual(self.endpoints(), ["ottla-0"])
            self.assertIn("orders", self.output_in("ottla-0", "ottla topic list --bootstrap-server ottla:9092"))
            self.delete_pods("ottla-0")
        for name in PODS:
            self.wait_logged(name, "is ready, serving")
            self.assertIn("has a new IP address", self.log(name))
        self.wait(lambda: self.endpoints() == ["ottla-0"])
        self.assert_complete()

    def test_an_upgrade_or_rollback_restarts_no_pod_while_an_earlier_one_is_down(self):
        self.deploy("--wait")
        self.deploy("--wait", config={"num.partitions": 2})
        with self.at_most(2):
            self.delete_pods("ottla-0")
            self.deploy(podDisruptionBudget={"enabled": False})
            self.assertIn("while ottla-0 is not ready", self.refusal(config={"num.partitions": 3}))
            self.refused_rollback("--timeout=30s")
            self.deploy(config={"num.partitions": 3}, restartWhileDegraded=True)
        self.wait(self.is_updated)


class Scaling(Release):
    def test_brokers_come_without_a_restart_and_go_only_when_they_are_empty(self):
        self.deploy("--wait", external={"enabled": True, "firstNodePort": 31290})
        uids = self.uids()
        self.deploy("--wait", replicas=4)
        self.assertLessEqual(uids.items(), self.uids().items())
        self.write("--replication-factor", "3")
        self.assertIn("removes broker 3", self.refusal(replicas=3))
        self.assertIn("removes broker 3", self.refused_rollback())
        self.ottla("broker", "decommission", "3", "--execute")
        self.deploy("--wait", replicas=3)
        self.wait(lambda: self.uids() == uids)
        self.assert_complete()

    def test_it_grows_from_one_node(self):
        self.deploy("--wait", replicas=1)
        self.write()
        self.ottla("txn", "describe", "any", check=False)  # Creates __transaction_state.
        self.assertEqual([self.min_isr("orders"), self.min_isr("__transaction_state")], [1, 1])
        self.assertIn(b"--replication-factor 3", self.deploy("--wait", replicas=3).stdout)
        self.wait_logged("ottla-0", "stored min.insync.replicas=2 for topic")
        self.wait_ready()
        self.assertEqual([self.min_isr("orders"), self.min_isr("__transaction_state")], [2, 2])
        self.ottla("topic", "reassign", "orders", "--replication-factor", "3", "--execute")
        self.assert_complete()
        self.assertIn("controllers cannot change", self.refusal(controllers=3))

        with self.at_most(1):
            self.delete_pods(*PODS[1:])
            done = self.ottla("produce", "orders", "--timeout-ms", "3000", stdin=b"x\n", check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn(b"min.insync.replicas", done.stderr)

    def min_isr(self, topic):
        return int(re.search(rb"min.insync.replicas +(\d)", self.ottla("config", "describe", "topic", topic).stdout)[1])
