# SPDX-License-Identifier: Apache-2.0
"""Joins workload.py and contents.py with the subjects that have a file of their own.

A subject has FEATURE, which a release must have for it, HEADING, which explains its lines, and three functions:
`write(workload)`, `read(cluster)`, which yields the lines, and `continue_work(cluster, lines)`, which uses what the
release stored and returns the new contents.

An incident leaves state that does not fit into the same cluster, so it has the small archive NAME. Its `write(cluster)`
starts and ends the cluster of its `deployment(directory)`, and returns all lines. `find_flaw(directory)` says what the
files lack.
"""

from tests.released import (
    console_events, contents, degraded, failover, mirroring, queues, recovery, redrive, relaxed, remote_store,
    removed_segments, schemas, shared_commits, tails, takeover, trash,
)
from tests.released.workload import Workload, create_topic

SUBJECTS = [remote_store, schemas, queues, trash, mirroring, redrive]
INCIDENTS = [shared_commits, recovery, tails, takeover, degraded, failover, console_events, removed_segments]


def of(cluster):
    return [subject for subject in SUBJECTS if subject.FEATURE in cluster.features]


def heading(features):
    return "\n".join([contents.HEADING, *(subject.HEADING for subject in SUBJECTS if subject.FEATURE in features)])


def write(cluster, **options):
    if relaxed.applies_to(cluster):
        create_topic(cluster, relaxed.TOPIC, **relaxed.CONFIG)
    return Workload(cluster, **options).run(of(cluster))


def read(cluster):
    return [*contents.read(cluster), *(text for subject in of(cluster) for text in subject.read(cluster))]
