# SPDX-License-Identifier: Apache-2.0
"""What `./dev release` writes besides the packages, and the workflows that call it."""

import json
import os
import pathlib
import platform
import shutil
import subprocess
import tempfile
import unittest

from containers import InContainer, release_files
from tests.suites.packages.tools import ROOT, VERSION, from_conda_forge
from tests.support.harness import run

ARCHITECTURE = run("dpkg", "--print-architecture").stdout.decode().strip()
IMAGE_FILE = f"ottla-{VERSION}-image-{ARCHITECTURE}.oci.tar"
CHART_FILE = f"ottla-{VERSION}.tgz"
TOOLS = ("actionlint", "shellcheck", "kubernetes-helm=4.2")


def checked_files(folder):
    checked = run("env", "-C", str(folder), "LC_ALL=C", "sha256sum", "--check", "SHA256SUMS").stdout.decode()
    return sorted(line.removesuffix(": OK") for line in checked.splitlines())


class Files(InContainer):
    def test_every_file_has_a_checksum(self):
        expected = [
            f"ottla_{VERSION}_{ARCHITECTURE}.deb",
            f"ottla-dbgsym_{VERSION}_{ARCHITECTURE}.deb",
            f"ottla-{VERSION}-linux-{platform.machine()}.tar.gz",
            f"ottla-{VERSION}-linux-{platform.machine()}-debug.tar.gz",
            f"ottla-{VERSION}-py3-none-manylinux_2_34_{platform.machine()}.whl",
            IMAGE_FILE,
            CHART_FILE,
        ]
        self.assertEqual(checked_files(release_files()), sorted(expected))
        self.assertCountEqual(os.listdir(release_files()), [*expected, "SHA256SUMS"])

    def test_skopeo_reads_the_image_and_docker_runs_it_with_its_health_check(self):
        file, name = release_files() / IMAGE_FILE, f"ottla:{VERSION}"
        copy = self.enterContext(tempfile.TemporaryDirectory())
        run("skopeo", "copy", f"oci-archive:{file}", f"dir:{copy}", timeout=900)  # It verifies every digest.
        run("docker", "rmi", "--force", name, check=False)
        run("docker", "load", "--input", str(file), timeout=900)
        self.boot(name, "--network", "none", command=())
        self.shell("timeout 120 sh -c 'until ottla-ready; do sleep 0.2; done'")
        self.assertEqual(self.shell("write; read_back"), "hello\n")
        config = json.loads(run("docker", "inspect", self.container).stdout)[0]["Config"]
        self.assertIn("ottla-ready", config["Healthcheck"]["Test"])

    def test_helm_renders_the_packed_chart_like_its_source(self):
        helm = f"{from_conda_forge(*TOOLS)}/bin/helm"
        packed, source = str(release_files() / CHART_FILE), str(ROOT / "packaging/helm/ottla")
        run(helm, "lint", packed)
        self.assertEqual(run(helm, "template", "kafka", packed).stdout, run(helm, "template", "kafka", source).stdout)

    def test_a_missing_engine_is_reported_before_the_build(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        done = run("env", f"DOCKER_HOST=unix://{folder}/none", str(ROOT / "dev"), "release", check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn(b"the image needs Docker and a running engine", done.stderr)


class Workflows(unittest.TestCase):
    def test_actionlint_finds_nothing(self):
        tools = from_conda_forge(*TOOLS) / "bin"
        workflows = [ROOT / ".github/workflows" / name for name in ("ci.yml", "release.yml")]
        subprocess.run([tools / "actionlint", "-shellcheck", tools / "shellcheck", *workflows], check=True)

    def test_the_draft_gets_both_architectures_and_only_checked_files_of_its_version(self):
        work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        # This `gh` only keeps its arguments and the files.
        (work / "gh").write_text('#!/bin/sh\necho "$@" >arguments; mkdir sent; shift 8; cp "$@" sent\n')
        (work / "gh").chmod(0o755)
        for name in ("amd64", "arm64"):
            script = f"echo chart >ottla-1.2.3.tgz; echo {name} >{name}.deb; sha256sum * >SHA256SUMS"
            run("sh", "-ec", f"mkdir {work}/{name}; cd {work}/{name}; {script}")

        def draft(tag):
            shutil.rmtree(work / "sent", ignore_errors=True)
            words = ["env", "-C", str(work), f"PATH={work}:{os.environ['PATH']}", str(ROOT / ".ci/draft")]
            return run(*words, tag, "amd64", "arm64", check=False).returncode, (work / "sent").exists()

        self.assertEqual(draft("v1.2.3"), (0, True))
        self.assertRegex((work / "arguments").read_text(), "^release create v1.2.3 --draft ")
        self.assertEqual(checked_files(work / "sent"), ["amd64.deb", "arm64.deb", "ottla-1.2.3.tgz"])
        self.assertEqual(draft("v1.2.4"), (1, False))
        (work / "arm64/arm64.deb").write_text("damaged")
        self.assertEqual(draft("v1.2.3"), (1, False))
