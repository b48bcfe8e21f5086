# SPDX-License-Identifier: Apache-2.0
"""The compose files in docker/ as they are: three nodes that lose one under a writer, monitoring, TLS and SASL."""

import contextlib
import json
import os
import pathlib
import shutil
import ssl
import tempfile
import unittest
import urllib.error
import urllib.request

from tests.suites.docker.engine import (
    IMAGE, PREFIX, ROOT, Project, container, inspect, ottla, run, wait_healthy, warnings_in,
)
from tests.support.harness import wait_until

NODES = ["ottla-1", "ottla-2", "ottla-3"]
ALL_NODES = "ottla-1:19092,ottla-2:19092,ottla-3:19092"


class ThreeNodes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.project = Project("three", ROOT / "docker/compose.yaml")
        cls.addClassCleanup(cls.project, "down", "-v", "--remove-orphans")
        cls.project("up", "-d", "--no-build")
        cls.containers = [cls.project.containers()[node] for node in NODES]
        wait_healthy(*cls.containers)

    def inside(self, *words, node=0, **options):
        command = ["docker", "exec", "-i", self.containers[node], "ottla", *words, "--bootstrap-server", ALL_NODES]
        return run(*command, **options)

    def address(self, name):
        return inspect(name)["NetworkSettings"]["Networks"][self.project.network]["IPAddress"]

    def test_a_node_is_killed_and_nothing_is_missing(self):
        self.inside("topic", "create", "orders", "--partitions", "6")
        lines = [f"order {number}" for number in range(3000)]
        self.inside("produce", "orders", stdin="\n".join(lines[:1000]) + "\n")
        run("docker", "kill", self.containers[2])
        self.inside("produce", "orders", stdin="\n".join(lines[1000:2000]) + "\n")
        self.assertEqual(self.inside("cluster", "health", check=False).returncode, 1)
        run("docker", "start", self.containers[2])
        self.inside("produce", "orders", stdin="\n".join(lines[2000:]) + "\n")
        wait_healthy(*self.containers)
        self.inside("cluster", "health")
        read = self.inside("consume", "orders", "--from-beginning", "--max-messages", "3000", node=2).stdout
        self.assertEqual(sorted(read.splitlines()), sorted(lines))

    def test_each_node_returns_with_a_new_address(self):
        # Each of them, so that the active controller is among them.
        self.inside("topic", "create", "moved", "--partitions", "6")
        lines = []
        with contextlib.ExitStack() as others:
            for node, name in enumerate(self.containers):
                old = self.address(name)
                run("docker", "kill", name)
                # The engine gives away the lowest address that is free.
                other = others.enter_context(container("--network", self.project.network, IMAGE, "sleep", "infinity"))
                self.assertEqual(self.address(other), old)
                lines += [f"without {node}: {number}" for number in range(100)]
                self.inside("produce", "moved", node=node - 1, stdin="\n".join(lines[-100:]) + "\n")
                run("docker", "start", name)
                self.assertNotEqual(self.address(name), old)
                wait_healthy(*self.containers)
                health = self.inside("cluster", "health", node=node)
                self.assertIn(f"node {node + 1}: the broker has a new IP address", health.stdout + health.stderr)
        read = self.inside("consume", "moved", "--from-beginning", "--max-messages", "300").stdout.splitlines()
        self.assertEqual(sorted(read), sorted(lines))

    def test_clients_of_this_machine_reach_every_node(self):
        for port in (9092, 9093, 9094):
            listed = ottla("broker", "list", "--output", "json", "--bootstrap-server", f"localhost:{port}").stdout
            addresses = sorted(row["address"] for row in json.loads(listed))
            self.assertEqual(addresses, ["localhost:9092", "localhost:9093", "localhost:9094"])

    def test_the_schema_registry_serves_this_machine_and_containers(self):
        registry = ["--schema-registry", "http://localhost:8081"]
        ottla("schema", "register", "s", "-", "--type", "avro", *registry, stdin='"int"')
        for node in NODES:
            found = self.inside("schema", "get", "s", "--schema-registry", f"http://{node}:8081")
            self.assertEqual(found.stdout, '"int"\n')

    def test_prometheus_scrapes_every_node(self):
        """Debian's Prometheus stands in for its image, which cannot be pulled. Debian has no Grafana."""
        run(ROOT / "dev", "install", "prometheus", timeout=900)
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copy("/usr/bin/prometheus", folder)
        (folder / "Dockerfile").write_text(f'FROM {IMAGE}\nCOPY prometheus /bin/\nENTRYPOINT ["prometheus"]\n')
        run("docker", "build", "-q", "-t", f"{PREFIX}-prometheus", folder)
        (folder / "image.yaml").write_text(f"services: {{prometheus: {{image: {PREFIX}-prometheus}}}}")
        files = [ROOT / "docker/compose.yaml", ROOT / "docker/monitoring/compose.yaml", folder / "image.yaml"]
        monitored = Project("three", *files)
        self.addCleanup(run, "docker", "volume", "rm", f"{monitored.name}_metrics")
        self.addCleanup(monitored, "rm", "-sfv", "prometheus")
        monitored("up", "-d", "prometheus")

        def nodes_up():
            url = "http://127.0.0.1:9090/api/v1/query?query=up==1"
            with contextlib.suppress(OSError), urllib.request.urlopen(url, timeout=5) as response:
                return len(json.load(response)["data"]["result"])

        wait_until(lambda: nodes_up() == 3, 90, what=lambda: monitored("logs", "prometheus").stdout)


class Tiered(unittest.TestCase):
    def test_the_cluster_is_restored_after_the_loss_of_its_data_volumes(self):
        os.environ.pop("OTTLA_STORE", None)
        project = Project("tiered", ROOT / "docker/compose.yaml", ROOT / "docker/tiered/compose.yaml")
        self.addCleanup(project, "down", "-v")
        project("up", "-d", "--no-build")
        wait_healthy(*project.containers().values())
        ottla("topic", "create", "t", "--config=remote.storage.enable=true", "--config=local.retention.ms=1")
        ottla("produce", "t", stdin="a\n")

        def backup():
            return project("exec", "-T", NODES[0], "ottla", "restore", "--dry-run", check=False)

        wait_until(lambda: "segments" in backup().stdout, 90, what=backup)
        mounts = [mount for name in project.containers().values() for mount in inspect(name)["Mounts"]]
        project("down")
        run("docker", "volume", "rm", *(one["Name"] for one in mounts if not one["Name"].endswith("_remote")))
        for node in NODES:
            project("run", "--rm", "-T", node, "ottla", "restore")
        project("up", "-d", "--no-build")
        wait_healthy(*project.containers().values())
        self.assertEqual(ottla("consume", "t", "--to-end").stdout, "a\n")


class Mirror(unittest.TestCase):
    def test_the_second_cluster_takes_over(self):
        project = Project("mirror", ROOT / "docker/mirror/compose.yaml")
        self.addCleanup(project, "down", "-v")
        project("up", "-d", "--no-build")
        wait_healthy(*project.containers().values())

        def on(service, line):
            return project("exec", "-T", service, "sh", "-c", line).stdout

        on("east", "ottla topic create orders && echo hello | ottla produce orders")
        on("west", "ottla mirror create east --source east:19092")
        on("west", "ottla consume orders --from-beginning --max-messages 1")
        project("kill", "east")
        on("west", "ottla mirror failover east --all-topics --execute && echo again | ottla produce orders")
        self.assertEqual(on("west", "ottla consume orders --to-end"), "hello\nagain\n")


class LostQuorum(unittest.TestCase):
    def test_the_quorum_is_recovered_after_the_loss_of_two_volumes(self):
        project = Project("lost", ROOT / "docker/compose.yaml")
        self.addCleanup(project, "down", "-v")
        project("up", "-d", "--no-build")
        wait_healthy(*project.containers().values())
        ottla("topic", "create", "t")
        ottla("produce", "t", stdin="a\n")
        lost = [project.containers()[node] for node in NODES[1:]]
        volumes = [mount["Name"] for name in lost for mount in inspect(name)["Mounts"]]
        run("docker", "rm", "--force", *lost)
        run("docker", "volume", "rm", *volumes)
        project("stop")
        for node in NODES:
            project("run", "--rm", "-T", node, "ottla", "quorum", "recover", "--execute")
        project("up", "-d", "--no-build")
        wait_healthy(*project.containers().values())
        self.assertEqual(ottla("consume", "t", "--to-end").stdout, "a\n")


class Secure(unittest.TestCase):
    def test_it_serves_its_user_and_nobody_else(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "docker/secure")
        shutil.copytree(ROOT / "docker/secure", folder, ignore=shutil.ignore_patterns("secrets"))
        run(folder / "make-secrets")
        project = Project("secure", folder / "compose.yaml")
        self.addCleanup(project, "down", "-v")
        project("up", "-d", "--no-build")
        wait_healthy(project.containers()["ottla"])
        self.assertEqual(warnings_in(project("logs").stdout), [])
        login = ["--command-config", folder / "secrets/client.properties"]
        ottla("produce", "t", *login, stdin="a\n")
        self.assertEqual(ottla("consume", "t", "--from-beginning", "--max-messages", "1", *login).stdout, "a\n")
        self.assertEqual(ottla("topic", "list", "--timeout-ms", "2000", check=False).returncode, 1)

        ottla("schema", "register", "s", "-", "--type", "avro", *login, stdin='"int"')
        self.assertEqual(ottla("schema", "get", "s", *login).stdout, '"int"\n')
        tls = ssl.create_default_context(cafile=folder / "secrets/ca.pem")
        with self.assertRaisesRegex(urllib.error.HTTPError, "401"):
            urllib.request.urlopen("https://localhost:8081/subjects", timeout=30, context=tls)
