# SPDX-License-Identifier: Apache-2.0
"""A redrive that has failed after the first of two dead letters. Its position is in the metadata of its offset."""

import contextlib

from tests.released import contents, workload
from tests.released.contents import line
from tests.released.deployment import VISIBLE_JOURNAL, NotYet, eventually, expect

# The release that made the journal visible also added this position.
FEATURE = VISIBLE_JOURNAL
HEADING = "redrive TOPIC RECORDS_LEFT MISSING"
GROUP, DEAD_LETTERS = "interrupted", "dlq.interrupted"
# A redrive takes the topics in the order of their names.
TOPICS = SENT, UNSENT = "redrive-sent", "redrive-unsent"
TOPIC_RESOURCE, POSITION_FORMAT = 2, " redrive-1 "
REDRIVE = ("group", "redrive", GROUP, "--from", DEAD_LETTERS)


def write(load):
    """The originals do not exist, so the redrive sends the letters' copies. The second topic refuses every batch."""
    cluster = load.cluster
    workload.create_topic(cluster, DEAD_LETTERS)
    workload.create_topic(cluster, SENT)
    workload.create_topic(cluster, UNSENT, **{"max.message.bytes": "1"})
    for topic in TOPICS:
        origin = {"group": GROUP, "topic": topic, "partition": "0", "offset": "9"}
        headers = [(f"__dlq.errors.{name}".encode(), value.encode()) for name, value in origin.items()]
        load.write(DEAD_LETTERS, 0, [(b"k", b"failed")], headers=headers)

    def interrupt():
        with contextlib.suppress(NotYet):
            cluster.cli(*REDRIVE, "--execute")
        stored = "".join(contents.offset_lines(cluster, f"{GROUP}.redrive"))
        expect(POSITION_FORMAT in stored and stored.endswith(UNSENT), f"the position is '{stored}'")

    eventually(interrupt)
    load.acknowledged[SENT, 0, 0] = ("committed", b"k", b"failed")
    workload.set_configs(cluster, TOPIC_RESOURCE, UNSENT, {"max.message.bytes": "1000"})


def read(cluster):
    return [line("redrive", row["topic"], row["records"], row["missing"]) for row in cluster.cli(*REDRIVE)]


def continue_work(cluster, lines):
    """The lines already show what is left. A redrive would add a record whose timestamp is not known."""
    return lines
