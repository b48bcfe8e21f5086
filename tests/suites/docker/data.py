# SPDX-License-Identifier: Apache-2.0
"""Where the data goes, who owns it, and that it outlives its container."""

import contextlib
import os
import pathlib
import tarfile
import tempfile
import unittest

from tests.suites.docker.engine import (
    IMAGE, ROOT, build_image, container, inspect, run, variables, wait_ready, warnings_in,
)

CONFLUENT = variables(KAFKA_NODE_ID=1, KAFKA_ADVERTISED_LISTENERS="PLAINTEXT://localhost:9092")
BITNAMI = variables(KAFKA_CFG_NODE_ID=1, ALLOW_PLAINTEXT_LISTENER="yes")


def inside(name, *words, stdin=""):
    return run("docker", "exec", "-i", name, *words, stdin=stdin).stdout


def broker_user(name):
    return int(inside(name, "awk", "/^Uid:/ { print $2 }", "/proc/1/status"))


class Data(unittest.TestCase):
    def folder(self, owner=0):
        """As private as a folder can be."""
        path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.chown(path, owner, owner)
        return path

    @contextlib.contextmanager
    def second_container(self, *words, first=()):
        """Yields a container that has read what an earlier one wrote before it was killed."""
        with container(*words, *first, IMAGE) as name:
            wait_ready(name)
            inside(name, "ottla", "produce", "t", stdin="kept\n")
        with container(*words, IMAGE) as name:
            wait_ready(name)
            self.assertEqual(inside(name, "ottla", "consume", "t", "--from-beginning", "--max-messages", "1"), "kept\n")
            yield name

    def test_a_volume_of_root_keeps_the_data_of_every_dialect(self):
        for words, mount, below in [
            (CONFLUENT, "/var/lib/kafka/data", "."),
            ([], "/var/lib/kafka/data", "."),
            (CONFLUENT, "/tmp/kafka-logs", "."),
            (CONFLUENT, "/var/lib/kafka", "kafka-logs"),
            (BITNAMI, "/bitnami/kafka", "data"),
            (BITNAMI, "/bitnami", "kafka/data"),
            (["-e", "KAFKA_LOG_DIRS=/data/one,/data/two", "--read-only"], "/data", "two"),
        ]:
            folder = self.folder()
            with self.subTest(mount), self.second_container("-v", f"{folder}:{mount}", *words) as name:
                self.assertEqual(broker_user(name), 1000)
                self.assertTrue((folder / below / "meta.properties").exists())

    def test_data_that_root_wrote_is_taken_over(self):
        words = ["-v", f"{self.folder()}:/var/lib/kafka/data", *CONFLUENT]
        with self.second_container(*words, first=["-e", "OTTLA_USER=root"]) as name:
            self.assertEqual(broker_user(name), 1000)

    def test_a_volume_of_another_user_stays_that_users(self):
        for first in ([], ["--user", "1234"]):
            folder = self.folder(owner=1234)
            with self.second_container("-v", f"{folder}:/bitnami/kafka", *BITNAMI, first=first) as name:
                self.assertEqual(broker_user(name), 1234)
                self.assertEqual({path.stat().st_uid for path in folder.rglob("*")}, {1234})

    def test_restricted_containers_start(self):
        for words in (["--read-only"], ["--user", "4321:4321"], ["--cap-drop", "ALL"], ["--user", "appuser"]):
            for dialect in ([], BITNAMI):
                with self.subTest(words + dialect), container(*words, *dialect, IMAGE) as name:
                    wait_ready(name)

    def test_a_volume_that_the_user_cannot_write_is_an_error(self):
        words = ["--user", "1234", "-v", f"{self.folder()}:/var/lib/kafka/data"]
        done = run("docker", "run", "--rm", *words, *CONFLUENT, IMAGE, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("user 1234 cannot write to /var/lib/kafka/data, which belongs to user 0", done.stderr)

    def test_a_key_that_only_root_can_read_keeps_it_root(self):
        folder = self.folder()
        request = ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=localhost", "-keyout", "-"]
        (folder / "key.pem").write_text(run(*request).stdout)
        words = variables(KAFKA_LISTENERS="SSL://:9092", KAFKA_SSL_KEYSTORE_FILENAME="key.pem")
        with container("-v", f"{folder}:/etc/kafka/secrets:ro", *words, IMAGE) as name:
            self.assertIn("running as root, because user 1000 has no access to /etc/kafka/secrets", wait_ready(name))

    def test_data_that_the_released_image_left_wins_with_a_warning(self):
        released, volume = self.folder(), self.folder()
        with tarfile.open(ROOT / "tests/released/78792b5/one-node-killed.tar.xz") as archive:
            archive.extractall(released)
        (meta,) = released.rglob("meta.properties")
        run("chown", "-R", "1000:1000", meta.parent)
        words = ["-v", f"{meta.parent}:/tmp/kafka-logs", "-v", f"{volume}:/var/lib/kafka/data", *CONFLUENT]
        with container(*words, IMAGE) as name:
            log = wait_ready(name)
            self.assertIn("using the existing data in /tmp/kafka-logs", log)
            self.assertIn("the volume mounted at /var/lib/kafka/data is not used", log)
            stored = {path.name.rpartition("-")[0] for path in meta.parent.glob("[a-z]*-0")}
            listed = inside(name, "kafka-topics", "--bootstrap-server", "localhost:9092", "--list").split()
            self.assertTrue(stored and stored <= set(listed), (stored, listed))
        self.assertEqual(list(volume.iterdir()), [])

    def test_the_nonroot_target_needs_no_capability_for_a_new_or_a_released_volume(self):
        image = f"{IMAGE}-nonroot"
        build_image(image, "--target", "nonroot")
        self.assertEqual(inspect(image)["Config"]["User"], "1000:1000")  # runAsNonRoot requires a number.
        released = self.folder()
        with tarfile.open(ROOT / "tests/released/78792b5/one-node-killed.tar.xz") as archive:
            archive.extractall(released)
        (meta,) = released.rglob("meta.properties")
        run("chown", "-R", "1000:1000", meta.parent)
        for volume in ([], ["-v", f"{meta.parent}:/var/lib/kafka/data"], ["-v", f"{meta.parent}:/tmp/kafka-logs"]):
            with self.subTest(volume), container("--cap-drop", "ALL", *volume, *CONFLUENT, image) as name:
                wait_ready(name)
                self.assertEqual(broker_user(name), 1000)
                self.assertEqual("orders" in inside(name, "ottla", "topic", "list"), bool(volume))
                inside(name, "ottla", "produce", "t", stdin="new\n")

    def test_writing_beside_a_volume_is_a_warning(self):
        words = ["-v", f"{self.folder()}:/var/lib/kafka/data", "-e", "KAFKA_LOG_DIRS=/tmp/kraft-combined-logs"]
        with container(*words, IMAGE) as name:
            (warning,) = warnings_in(wait_ready(name))
            self.assertRegex(warning, "/var/lib/kafka/data is not used.*will be lost")

    def test_a_directory_of_zookeeper_mode_is_refused_and_left_alone(self):
        folder = self.folder()
        (folder / "meta.properties").write_text("version=0\nbroker.id=1\ncluster.id=4L6g3nShT-eMCtK--X86sw\n")
        words = ["-v", f"{folder}:/var/lib/kafka/data", "-e", "KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181"]
        done = run("docker", "run", "--rm", *words, IMAGE, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("/var/lib/kafka/data was written by a broker in ZooKeeper mode", done.stderr)
        self.assertEqual([(path.name, path.stat().st_uid) for path in folder.iterdir()], [("meta.properties", 0)])

    def test_kafka_storage_formats_once(self):
        words = ["docker", "run", "--rm", "-v", f"{self.folder()}:/var/lib/kafka/data", *CONFLUENT, IMAGE]
        command = ["kafka-storage", "format", "-c", "/etc/kafka/kafka.properties", "-t"]
        run(*words, *command, "first", "--add-scram", "SCRAM-SHA-512=[name=alice,password=secret]")
        self.assertIn("already formatted", run(*words, *command, "second", check=False).stderr)
        run(*words, *command, "second", "--ignore-formatted")
        with container(*words[3:]) as name:
            wait_ready(name)
            self.assertIn("first", inside(name, "kafka-cluster", "cluster-id", "--bootstrap-server", "localhost:9092"))
            self.assertIn("alice", inside(name, "ottla", "user", "list"))
