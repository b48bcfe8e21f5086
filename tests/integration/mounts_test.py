# SPDX-License-Identifier: Apache-2.0
"""The broker on the file systems and host names of containers. Each test needs a mount namespace, which root in a
chroot or in a plain container cannot make. So it first tries its own setup, and is skipped if that fails."""
import os
import pathlib
import shutil
import subprocess
import unittest

from tests.support.harness import Broker, cli, run

MEGABYTE = 1_000_000


class InNamespace(Broker):
    """Runs in namespaces of its own, after the shell command `setup` has run there."""

    def __init__(self, setup, *overrides):
        super().__init__(*overrides)
        self.prefix = ["unshare", "--uts", "--mount", "sh", "-c", f'{setup} && exec "$@"', "sh"]
        try:
            probe = subprocess.run([*self.prefix, "true"], cwd=self.directory, capture_output=True, text=True)
            problem = probe.stderr.strip() or "it failed" if probe.returncode != 0 else None
        except OSError as error:
            problem = str(error)
        if problem:
            shutil.rmtree(self.directory, ignore_errors=True)
            raise unittest.SkipTest(f"the setup is not possible here: {problem}")

    def command(self):
        return [*self.prefix, *super().command()]


def bytes_read_from_disk(broker):
    lines = pathlib.Path(f"/proc/{broker.process.pid}/io").read_text().splitlines()
    return int(dict(line.split(": ") for line in lines)["read_bytes"])


class Mounts(unittest.TestCase):
    def test_the_name_of_its_service_is_its_own_where_nobody_named_the_machine(self):
        addresses = run("hostname", "-I", check=False).stdout.decode().split()
        if not addresses:
            self.skipTest("this machine has no network address")
        setup = (f"printf '127.0.0.1 localhost\\n{addresses[0]} broker\\n' > hosts && mount --bind hosts /etc/hosts"
                 " && hostname 3f2a9c01be77")
        with InNamespace(setup, "controller.quorum.bootstrap.servers=broker:9093") as broker:
            cli(broker, "topic", "list")

    def test_a_file_system_without_a_size_is_not_full(self):
        with InNamespace("mkdir -p data && mount -t ramfs none data") as broker:
            cli(broker, "topic", "create", "t")
            cli(broker, "produce", "t", "--timeout-ms", "10000", stdin=b"hello\n")
            self.assertEqual(cli(broker, "consume", "t", "--from-beginning", "--max-messages", "1").stdout, b"hello\n")

    def test_cached_segments_on_overlayfs_are_not_read_from_the_disk_again(self):
        setup = ("mkdir -p data lower upper work"
                 " && mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work none data")
        records = b"".join(os.urandom(5000).hex().encode() + b"\n" for _ in range(2000))
        with InNamespace(setup) as broker:
            cli(broker, "topic", "create", "t")
            cli(broker, "produce", "t", stdin=records)
            broker.restart("stop")
            for segment in pathlib.Path(broker.directory).glob("upper/t-0/*.log"):
                segment.read_bytes()
            before = bytes_read_from_disk(broker)
            read = cli(broker, "consume", "t", "--from-beginning", "--max-messages", "2000").stdout
            self.assertTrue(read == records)
            self.assertLess(bytes_read_from_disk(broker) - before, 2 * MEGABYTE, "of 20 MB that are in the cache")


if __name__ == "__main__":
    unittest.main(verbosity=2)
