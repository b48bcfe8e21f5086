# SPDX-License-Identifier: Apache-2.0
"""What tests and benchmarks share to run the program in $OTTLA: a node, a cluster on loopback, free ports, and waiting.

A node with another command line, or in a namespace or a guest, is a subclass of Broker that overrides `command`.
"""

from .broker import OTTLA, START_LIMIT_SECONDS, STOP_LIMIT_SECONDS, Broker, cli, run, start_together
from .free_ports import free_port
from .local_cluster import SHARED, LocalCluster, Node, ask, is_ready, states
from .waiting import wait_until

__all__ = [
    "OTTLA", "SHARED", "START_LIMIT_SECONDS", "STOP_LIMIT_SECONDS", "Broker", "LocalCluster", "Node", "ask", "cli",
    "free_port", "is_ready", "run", "start_together", "states", "wait_until",
]
