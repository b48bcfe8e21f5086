# SPDX-License-Identifier: Apache-2.0
"""A real Kafka-compatible cluster for tests.

with ottla.Cluster(nodes=3, topics={"orders": 6}) as cluster:
    producer = Producer({"bootstrap.servers": cluster.bootstrap_servers})
    cluster.kill(cluster.leader("orders", 0))
"""

from ottla._cluster import Cluster, ClusterError, Node

__all__ = ["Cluster", "ClusterError", "Node"]
