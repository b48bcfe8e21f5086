# SPDX-License-Identifier: Apache-2.0
"""A topic with relaxed durability, whose last record a kill leaves only in the pending file."""

from tests.released import archive, workload

# The release that added this setting also added the pending file.
FEATURE = "ottla.commit.window.bytes"
TOPIC, CONFIG = "relaxed", {"flush.messages": str(2**63 - 1)}
LAST_VALUE = b"still-pending"


def applies_to(cluster):
    """A relaxed topic binds .ottla-incarnation to one boot. Three nodes have none, so that theirs stay valid."""
    return FEATURE in cluster.features and len(cluster.nodes) == 1


def has_topic(lines):
    return any(row[0] == TOPIC for row in archive.rows(lines, "topic"))


def write_last(cluster, lines):
    """Returns the contents with the new records. The commit of the last one follows within 10 ms, so there is no time
    to read them back. The first one gives the journal the version that allows a pending file."""
    for value in (b"first", b"second", LAST_VALUE):
        lines = workload.append(cluster, lines, TOPIC, value)
    return lines


def is_only_in_pending_file(directory):
    found = [
        archive.is_in_state_files(directory, "journal-*", LAST_VALUE),
        archive.files_with(directory, "*/*/*.log", LAST_VALUE),
    ]
    return archive.is_in_state_files(directory, "pending-*", LAST_VALUE) and not any(found)
