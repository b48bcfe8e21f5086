# SPDX-License-Identifier: Apache-2.0
"""The commands of docs/KUBERNETES.md and planned restarts, under clients and with the usual DNS caches."""

import concurrent.futures
import os
import re
import shutil

from cluster import TIMEOUT_SECONDS
from images import ROOT
from release import CHART, OLD_VERSION, PODS, REPOSITORY, SECURE, STALL_SECONDS, VERSION, Release
from tests.support.harness import run

MANUAL = (ROOT / "docs/KUBERNETES.md").read_text()


class Manual(Release):
    has_dns_cache = True

    def type(self, heading, number=0, **replaced):
        """Runs a block of commands in that section. The nodes have the image, so `docker` only prints its words."""
        section = MANUAL.split(f"# {heading}\n")[1].split("\n#")[0]
        script = re.findall(r"(?s)```sh\n(.*?)```", section)[number]
        script = re.sub(r"(-n|--namespace) kafka\b", rf"\1 {self.namespace}", script)
        for old, new in ({"REGISTRY": "registry.test"} | replaced).items():
            script = script.replace(old, new)
        script = f'cd {ROOT}; docker() {{ echo "$@"; }}\n{script}'
        return run("bash", "-ec", script, timeout=2 * TIMEOUT_SECONDS).stdout.decode()


class Procedures(Manual):
    def test_from_the_installation_to_a_lost_volume(self):
        self.assertIn(f"push {REPOSITORY}:{VERSION}\n", self.type("Install"))
        memory = self.pods()["ottla-0"]["spec"]["containers"][0]["resources"]
        self.assertEqual(memory["requests"]["memory"], memory["limits"]["memory"])
        clients = self.start_traffic()
        self.type("Updates")
        self.assert_no_stall(clients, "rolling update")

        # The claims of this cluster cannot grow.
        uids = self.uids()
        self.type("Grow the volumes", **{"kubectl -n " + self.namespace + " patch": "true"})
        self.wait(self.is_updated)
        self.assertEqual(self.uids(), uids)

        self.type("Lost volumes")
        self.wait_logged("ottla-1", "from their leaders")
        self.wait_ready()
        self.assert_no_stall(clients, "lost volume")
        clients.finish()


class Restarts(Manual):
    def test_updates_a_deletion_and_an_eviction_stall_no_client(self):
        self.deploy("--wait")
        clients, pauses = self.start_traffic(), []
        for number in range(int(os.environ.get("OTTLA_UPDATES", "1"))):
            self.deploy(podAnnotations={"update": str(number)})
            self.wait_updated()
            pauses.append(clients.report("rolling update"))
        self.delete_pods("ottla-0")
        self.wait_logged("ottla-0", "has a new IP address")
        self.assertFalse(self.evict("ottla-1", dry_run=True))
        self.wait_updated()
        pauses.append(clients.report("deleted pod"))
        self.wait(lambda: self.evict("ottla-1"))
        self.wait(lambda: "ottla-1" not in self.ready())
        self.wait_updated()
        pauses.append(clients.report("evicted pod"))

        self.kill_container("ottla-2")
        self.wait_logged("ottla-2", "is ready")
        self.assertNotIn("has a new IP address", self.log("ottla-2"))
        self.wait_ready()
        pauses.append(clients.report("restarted container"))
        clients.finish()
        self.assertLess(max(pauses), STALL_SECONDS)

    def test_a_second_upgrade_a_rollback_or_a_restart_during_an_update_stops_no_second_pod(self):
        self.deploy("--wait")
        clients = self.start_traffic()
        self.deploy(config={"num.partitions": 2})
        self.wait_logged("ottla-1", "has a new IP address")
        self.assertIn("while ottla-1 is not ready", self.refusal(config={"num.partitions": 3}))

        self.kubectl("rollout", "restart", "statefulset", "ottla")
        self.wait_logged("ottla-2", "stops once the pods before it are ready")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            rollback = pool.submit(self.helm, "rollback", "ottla", "1", "--timeout=10m")
            self.wait_logged("ottla-rollback-check", "waiting for ottla-1")
            self.wait_updated()
            rollback.result()
        self.wait_updated()
        self.assertNotIn("num.partitions", str(self.pods()["ottla-2"]["spec"]))
        self.assert_no_stall(clients, "overlapping updates")
        clients.finish()


class FromTheLastRelease(Manual):
    def names(self):
        return set(
            self.kubectl("get", "statefulsets,services,configmaps,pvc,pdb,secrets,sa", "-o", "name").stdout.split()
        )

    def test_it_keeps_its_names_and_certificates(self):
        self.issue_certificate(1)
        self.deploy(
            "--wait", chart=self.old_chart(), tls=SECURE["tls"], external={"enabled": True, "firstNodePort": 31190}
        )
        ca = shutil.copy(self.folder / "ca.crt", self.cluster.folder / f"clients/{self.namespace}.crt")
        java = f"security.protocol=SSL ssl.truststore.type=PEM ssl.truststore.location={ca}"
        clients = self.start_traffic({"java": java, "librdkafka": f"security.protocol=SSL ssl.ca.location={ca}"})
        names = self.names()
        self.helm("upgrade", "ottla", CHART, "--reset-then-reuse-values")
        self.wait_updated()
        self.assertIn(VERSION, self.output_in("ottla-0", "ottla version"))
        self.assertLessEqual(names, self.names())
        self.assert_no_stall(clients, f"upgrade from {OLD_VERSION}")
        self.helm("test", "ottla")
        clients.finish()

    def test_the_new_chart_runs_the_old_image_and_an_old_pod_keeps_its_settings(self):
        image = {"repository": REPOSITORY, "tag": OLD_VERSION}
        self.deploy("--wait", chart=self.old_chart(), image=image)
        clients = self.start_traffic()
        self.helm("upgrade", "ottla", CHART, "--reuse-values", "--no-hooks", "--set", r"config.num\.partitions=many")
        self.wait_logged("ottla-2", "num.partitions")
        self.wait(lambda: "checks.sh" in self.output_in("ottla-0", "ls /mnt/shared/config"))
        self.kill_container("ottla-0")
        self.wait_logged("ottla-0", "is ready")
        self.wait_ready(PODS[:2])
        clients.pauses()
        self.helm("upgrade", "ottla", CHART, "--reuse-values", "--set", r"config.num\.partitions=2")
        self.wait_updated()
        self.assert_no_stall(clients, f"rolling update of {OLD_VERSION}")
        clients.finish()


class BackToTheLastRelease(Release):
    def test_pods_wait_for_dns_once_in_each_upgrade_also_after_a_rollback(self):
        def upgrade():
            self.helm("upgrade", "ottla", CHART, "--reset-then-reuse-values", "--set", "clientDnsCacheSeconds=0")
            self.wait_updated()
            self.assertIn("waiting 31 s", self.log("ottla-1"))

        self.deploy("--wait", chart=self.old_chart(), replicas=2, dnsCacheSeconds=1)
        self.write()
        upgrade()
        self.delete_pods("ottla-1")
        self.wait_logged("ottla-1", "is ready")
        self.assertNotIn("waiting 31 s", self.log("ottla-1"))
        self.wait_updated()
        self.helm("rollback", "ottla", "1")
        self.wait_updated()
        self.assertIn(OLD_VERSION, self.output_in("ottla-0", "ottla version"))
        upgrade()
        self.assert_complete()


class Machines(Manual):
    disturbs_machines = True

    def test_a_drained_and_a_dead_machine(self):
        self.deploy("--wait")
        clients = self.start_traffic()
        machine = self.pods()["ottla-1"]["spec"]["nodeName"]
        self.type("Machines", MACHINE=machine)
        self.wait_updated()
        self.assert_no_stall(clients, "drained machine")

        settings = dict(re.findall(r"(?m)^\| (Java|librdkafka) \| (`.*`) \|", MANUAL))
        tuned = self.start_traffic(
            {name.lower(): re.sub("[`,]", "", text) for name, text in settings.items()}, "-tuned"
        )
        self.ottla("topic", "elect-leaders")
        with self.cluster.dead(machine):
            self.wait(lambda: self.endpoints() == ["ottla-0", "ottla-2"])
            clients.report("dead machine")
            tuned.report("dead machine, with the manual's settings")
            self.assertIn("while ottla-1 is not ready", self.refusal(config={"num.partitions": 2}))
            self.type("Machines", 1)
        self.wait_updated()
        clients.finish()
        tuned.finish()
