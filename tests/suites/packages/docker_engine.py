# SPDX-License-Identifier: Apache-2.0
"""Runs tests with the Docker engine of tests/suites/docker."""

import os
import pathlib
import subprocess
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]


def run_tests(modules, packages):
    """Runs the tests that the command line names, or all of these modules, and exits. A running engine stays."""
    subprocess.run([ROOT / "dev", "install", "docker.io", "debootstrap", "iptables", "iproute2", *packages], check=True)
    os.environ["OTTLA"] = os.path.abspath(os.environ["OTTLA"])
    os.environ["DOCKER_HOST"] = f"unix://{os.environ.setdefault('DOCKER_DIR', '/tmp/ottla-docker')}/docker.sock"
    engine = ROOT / "tests/suites/docker/engine.sh"
    was_running = subprocess.run(["docker", "info"], capture_output=True, check=False).returncode == 0
    try:
        subprocess.run([engine, "up"], check=True)
        suite = unittest.defaultTestLoader.loadTestsFromNames(sys.argv[1:] or modules)
        sys.exit(not unittest.TextTestRunner(stream=sys.stdout, verbosity=2).run(suite).wasSuccessful())
    finally:
        if not was_running:
            subprocess.run([engine, "down"], check=False)
