# SPDX-License-Identifier: Apache-2.0
"""Every benchmark runs with CUBIC, Linux's default congestion control, whatever the machine's default is.

BBR paces a sender with a large socket buffer even on loopback, which changes the result of a comparison. The algorithm
is set on the routes of a network namespace of the benchmark's own, so nothing outside it changes.
"""

import os
import pathlib
import re
import subprocess
import sys

CUBIC, BBR = "cubic", "bbr"
# The variable that names the namespace which the benchmark has left.
LEFT = "OTTLA_BENCH_LEFT"
NAMESPACE = os.readlink("/proc/self/ns/net")


def is_private() -> bool:
    return os.environ.get(LEFT, NAMESPACE) != NAMESPACE


def enter(always: bool = False) -> None:
    """Starts this program again in a namespace, from which nothing can be downloaded. Where CUBIC is the default
    already, it does so only with `always`. A user other than root needs unprivileged user namespaces for that."""
    default = pathlib.Path("/proc/sys/net/ipv4/tcp_congestion_control").read_text().strip()
    if is_private():
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        choose(CUBIC)
    elif always or default != CUBIC:
        as_user = ["--map-current-user", "--keep-caps"] if os.geteuid() != 0 else []
        command = ["unshare", "--net", *as_user, sys.executable, *sys.orig_argv[1:]]
        os.execvpe(command[0], command, os.environ | {LEFT: NAMESPACE})


def choose(algorithm: str, namespace: str = "") -> None:
    """For all new connections in the benchmark's own namespace, or in a named one that it has made."""
    assert namespace or is_private(), "these are the machine's routes"
    ip = ["ip", "-4", *(["-n", namespace] if namespace else []), "route"]
    for route in subprocess.check_output([*ip, "show", "table", "all"], text=True).splitlines():
        if not route.startswith("broadcast"):
            words = re.sub(r"congctl \S+|linkdown", "", route).split()
            subprocess.run([*ip, "change", *words, "congctl", algorithm], check=True)
