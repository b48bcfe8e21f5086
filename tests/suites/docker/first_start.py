# SPDX-License-Identifier: Apache-2.0
"""The first start of each compose file in docker/, from no image, with the commands that a user copies."""

import os
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest
from unittest import mock

import yaml
from tests.suites.docker.engine import (
    IMAGE, REGISTRY, ROOT, container, copy_checkout, inspect, ottla, run, wait_healthy,
)
from tests.support.harness import wait_until

BUILT = "ottla:latest"
THREE = ["ottla-1", "ottla-2", "ottla-3"]
# The nodes of each file, and where clients on this machine reach them.
FILES = {
    "docker/compose.yaml": dict(zip(THREE, (9092, 9093, 9094), strict=True)),
    "docker/mirror/compose.yaml": {"east": 9092, "west": 9094},
    "docker/secure/compose.yaml": {"ottla": 9092},
}
FILES["docker/tiered/compose.yaml"] = FILES["docker/monitoring/compose.yaml"] = FILES["docker/compose.yaml"]
OTHER_IMAGES = ["prometheus", "grafana"]


def commands_until_up(file):
    """The commands in the first comment of a compose file, up to the one that starts it."""
    commands = re.findall(r"(?m)^#   (\S.*?)(?:   .*)?$", (ROOT / file).read_text())
    return commands[: next(index for index, line in enumerate(commands) if " up" in line) + 1]


def containers():
    """By the name of their service."""
    row = '{{.Label "com.docker.compose.service"}} {{.ID}}'
    rows = run("docker", "ps", "-a", "-f", "label=com.docker.compose.service", "--format", row).stdout
    return dict(line.split() for line in rows.splitlines())


def has_image(name):
    return run("docker", "image", "inspect", name, check=False).returncode == 0


def remove_everything(*images):
    if names := containers().values():
        run("docker", "rm", "--force", "--volumes", *names)
    if volumes := run("docker", "volume", "ls", "-q", "-f", "label=com.docker.compose.project").stdout.split():
        run("docker", "volume", "rm", *volumes)
    run("docker", "network", "prune", "--force")
    for image in filter(has_image, images):
        run("docker", "rmi", "--no-prune", image)


class Checkout(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        copy_checkout(self.folder)
        self.enterContext(mock.patch.dict(os.environ))
        del os.environ["OTTLA_IMAGE"]
        self.assertFalse(has_image(BUILT))
        self.addCleanup(remove_everything, BUILT)
        self.pulls = False

    def shell(self, *commands):
        done = run("bash", "-ec", "\n".join(commands), cwd=self.folder, timeout=3600)
        self.assert_is_clean(done.stdout + done.stderr)
        return done.stdout

    def assert_is_clean(self, output):
        self.assertEqual("Pulling" in output, self.pulls, output)
        self.assertNotRegex(output, "obsolete|variable is not set")

    def assert_serves(self, file, image=BUILT):
        nodes = containers()
        self.assertEqual(sorted(nodes), sorted(FILES[file]))
        self.assertEqual({inspect(name)["Config"]["Image"] for name in nodes.values()}, {image})
        wait_healthy(*nodes.values())
        login = self.folder / "docker/secure/secrets/client.properties"
        for node, port in FILES[file].items():
            client = ["--bootstrap-server", f"localhost:{port}"]
            client += ["--command-config", login] if "secure" in file else []
            ottla("produce", node, *client, stdin="a\nb\n")
            self.assertEqual(ottla("consume", node, "--to-end", *client).stdout, "a\nb\n")

    def for_each_file(self, check, *images):
        for file in sorted(str(path.relative_to(ROOT)) for path in (ROOT / "docker").rglob("*compose*.y*ml")):
            with self.subTest(file):
                try:
                    *preparation, up = commands_until_up(file)
                    # The services with other people's images are only parsed.
                    self.shell(*preparation, up + (" " + " ".join(THREE) if "monitoring" in file else ""))
                    check(file)
                finally:
                    remove_everything(BUILT, *images)


class WithoutAnImage(Checkout):
    def test_the_command_of_the_readme_serves_records_on_three_nodes(self):
        [command] = re.findall(r"(?m)^docker compose .* up\b.*", (ROOT / "README.md").read_text())
        log = self.folder / "log"
        with log.open("w") as output:
            options = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output, "start_new_session": True}
            with subprocess.Popen(["bash", "-c", command], cwd=self.folder, **options) as up:
                try:
                    wait_until(lambda: up.poll() is not None or len(containers()) == 3, 3600, what=log.read_text)
                    self.assertIsNone(up.poll(), log.read_text())
                    wait_until(lambda: len(run("docker", "ps", "-q").stdout.split()) == 3, 90, what=log.read_text)
                    self.assert_serves("docker/compose.yaml")
                    ottla("cluster", "health")
                finally:
                    if up.poll() is None:
                        os.killpg(up.pid, signal.SIGINT)
        self.assert_is_clean(log.read_text())

    def test_each_file_builds_the_image_and_serves_records(self):
        self.for_each_file(self.assert_serves)

    def test_a_command_for_any_one_node_builds_the_image(self):
        # A restore on a new machine begins with one.
        version = self.shell("docker compose -f docker/compose.yaml run --rm -T ottla-3 ottla version")
        self.assertIn(ottla("version").stdout, version)

    def test_the_services_with_other_images_are_valid(self):
        [up] = commands_until_up("docker/monitoring/compose.yaml")
        services = yaml.safe_load(self.shell(up.replace("up -d", "config")))["services"]
        for name in OTHER_IMAGES:
            for volume in services[name]["volumes"]:
                source = volume["source"] if isinstance(volume, dict) else volume.split(":")[0]
                self.assertTrue(source == "metrics" or pathlib.Path(source).exists(), volume)

    def test_the_engine_reaches_no_other_registry(self):
        self.assertNotEqual(run("docker", "pull", "registry.invalid/ottla", check=False).returncode, 0)
        self.assertIn("registry.invalid:443", REGISTRY.refused)


class WithTheImageOfTheUser(Checkout):
    def setUp(self):
        super().setUp()
        (self.folder / "docker/Dockerfile").write_text("This fails if the image is built.\n")

    def test_each_file_pulls_it_and_builds_nothing(self):
        with container(IMAGE, "true") as name:
            layer = subprocess.check_output(["docker", "export", name])
        described = inspect(IMAGE)
        platform = {"os": described["Os"], "architecture": described["Architecture"]}
        image = os.environ["OTTLA_IMAGE"] = REGISTRY.publish("team/ottla", layer, platform, described["Config"])
        self.pulls = True
        self.for_each_file(lambda file: self.assert_serves(file, image), image)

    def test_an_image_that_was_built_by_hand_is_used(self):
        run("docker", "tag", IMAGE, BUILT)
        os.environ["OTTLA_IMAGE"] = ""
        self.shell(*commands_until_up("docker/compose.yaml"))
        self.assert_serves("docker/compose.yaml")
