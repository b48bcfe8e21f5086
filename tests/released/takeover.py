# SPDX-License-Identifier: Apache-2.0
"""A store that a forced restore has taken, its cluster has reclaimed, and a second restore has taken again.
The node is the result of that last restore, and has never started."""

import shutil

from tests.released import archive, backup, contents, workload
from tests.released.deployment import CONTINUOUS_BACKUP, REMOTE_STORE, RESTORE_POINTS, Deployment, eventually

# The release that added the backup of every topic also added `ottla restore --reclaim`.
FEATURE = CONTINUOUS_BACKUP
NAME, HEADING = "takeover", contents.HEADING
TOPIC = "plain"
MARKS = ("forced", "reclaimed", "brokers", "restored", "voter")
FILES = ["node-1/*/.ottla-restored", *(f"store/.ottla/restores/*/{mark}-*" for mark in MARKS)]
read = contents.read


def deployment(directory, **options):
    return Deployment(directory, 1, features={REMOTE_STORE, RESTORE_POINTS}, **options)


def wait_for_backup(cluster):
    eventually(lambda: backup.expect_complete(cluster, [TOPIC]))


def write(cluster):
    [node], load = cluster.nodes, workload.Workload(cluster)
    data, original = cluster.directory / "node-1", cluster.directory / "original"
    with cluster:
        workload.create_topic(cluster, TOPIC)
        load.write(TOPIC, 0, [(None, b"before")])
        wait_for_backup(cluster)
        cluster.stop()
        data.rename(original)
        backup.restore(node, "--force")
        cluster.start()
        workload.produce(cluster, TOPIC, 0, [(None, b"of-the-other-cluster")])
        wait_for_backup(cluster)
        cluster.stop()
        shutil.rmtree(data)
        original.rename(data)
        backup.restore(node, "--reclaim", "--force")
        cluster.start()
        load.write(TOPIC, 0, [(None, b"after-the-reclaim")] * 2)  # More than the other cluster's backup has.
        wait_for_backup(cluster)
        lines = read(cluster)
        cluster.stop()
        shutil.rmtree(data)
        backup.restore(node, "--standalone")
    load.check(lines)
    return lines


def find_flaw(directory):
    return archive.find_missing(directory, FILES)


def continue_work(cluster, lines):
    """The restored cluster owns the store, so its backup gets the new record."""
    lines = workload.append(cluster, lines, TOPIC, b"afterwards")
    wait_for_backup(cluster)
    return lines
