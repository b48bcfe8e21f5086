# SPDX-License-Identifier: Apache-2.0
"""What `./dev release` writes, and containers of a bare Debian that have those files, but not the checkout."""

import os
import re
import tempfile
import unittest

from tests.suites.packages.tools import packed_by
from tests.support.harness import run

BOOKWORM, TRIXIE = "debian:bookworm-slim", "ottla-packages-test:trixie"
# A node that a shell starts and stops, and one record through it.
SHELL_FUNCTIONS = """
    start() { "$@" >/tmp/log 2>&1 & node=$!; until grep -qs 'is ready' /tmp/log; do kill -0 $node; sleep 0.1; done; }
    stop() { kill $node; wait $node; tail -1 /tmp/log | grep -q 'shutdown complete'; rm /tmp/log; }
    write() { ottla topic create orders >&2; echo hello | ottla produce orders >&2; }
    read_back() { ottla consume orders --from-beginning --max-messages 1; }
    as_service() {
        exec setpriv --reuid ottla --regid ottla --clear-groups \\
            $(sed -n 's/^ExecStart=//p' /usr/lib/systemd/system/ottla.service)
    }
"""


def release_files():
    return packed_by("release")


def import_trixie():
    """From the mirror that this machine's apt uses."""
    if run("docker", "image", "inspect", TRIXIE, check=False).returncode == 0:
        return
    sources = run("apt-get", "indextargets", "--format", "$(REPO_URI) $(RELEASE)", "Created-By: Packages").stdout
    mirror = re.search(r"(?m)^(\S+) bookworm$", sources.decode())[1]
    with tempfile.TemporaryDirectory() as root:
        run("debootstrap", "--variant=minbase", "trixie", root, mirror, timeout=900)
        os.chmod(root, 0o755)
        run("bash", "-c", f"tar -C {root} -c . | docker import - {TRIXIE}", timeout=900)


class InContainer(unittest.TestCase):
    def boot(self, image, *options, command=("sleep", "infinity")):
        started = run("docker", "run", "-d", "--volume", f"{release_files()}:/packages:ro", *options, image, *command)
        self.container = started.stdout.decode().strip()
        self.addCleanup(run, "docker", "rm", "-f", self.container)

    def shell(self, script):
        words = ["docker", "exec", "--env", "DEBIAN_FRONTEND=noninteractive", self.container, "bash", "-euc"]
        done = run(*words, SHELL_FUNCTIONS + script, check=False, timeout=900)
        self.assertEqual(done.returncode, 0, f"{script}\n{done.stdout.decode()[-2000:]}{done.stderr.decode()[-4000:]}")
        return done.stdout.decode()

    def install(self, *more):
        self.shell(
            f"apt-get update -qq; apt-get install -y --no-install-recommends /packages/ottla_*.deb {' '.join(more)}"
        )
