# SPDX-License-Identifier: Apache-2.0
"""Joins workload.py and contents.py with the subjects that have a file of their own.

A subject has FEATURE, which a release must have for it, HEADING, which explains its lines, and three functions:
`write(workload)`, `read(cluster)`, which yields the lines, and `continue_work(cluster, lines)`, which uses what the
release stored and returns the new contents.
"""

import contents
import queues
import relaxed
import remote_store
import schemas
from workload import Workload, create_topic

SUBJECTS = [remote_store, schemas, queues]


def of(cluster):
    return [subject for subject in SUBJECTS if subject.FEATURE in cluster.features]


def heading(features):
    return "\n".join([contents.HEADING, *(subject.HEADING for subject in SUBJECTS if subject.FEATURE in features)])


def write(cluster):
    if relaxed.applies_to(cluster):
        create_topic(cluster, relaxed.TOPIC, **relaxed.CONFIG)
    return Workload(cluster).run(of(cluster))


def read(cluster):
    return [*contents.read(cluster), *(text for subject in of(cluster) for text in subject.read(cluster))]
