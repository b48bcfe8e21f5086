# SPDX-License-Identifier: Apache-2.0
"""A node whose quorum was recovered from metadata that lacks a topic. It has a second metadata history, the replaced
metadata log, a log that is set aside, and a held restore point."""

import shutil

from tests.released import archive, backup, contents, trash, workload
from tests.released.deployment import REMOTE_STORE, RESTORE_POINTS, TRASH, Deployment, eventually, expect

# The release that added the trash also added `ottla quorum recover`.
FEATURE = TRASH
NAME, HEADING = "recovered", f"{contents.HEADING}\n{trash.HEADING}"
FILES = ["*/*/.ottla-history", "*/*/.ottla-replaced-*/*.log", "*/*-stray/.ottla-catalogue-unexplained", "**/*.held"]
ADOPTED_CONFIG = {"retention.ms": "-1", "retention.bytes": "-1", "cleanup.policy": "delete"}


def deployment(directory, **options):
    return Deployment(directory, 1, features={REMOTE_STORE, RESTORE_POINTS}, **options)


def write(cluster):
    [node], load = cluster.nodes, workload.Workload(cluster)
    with cluster:
        for topic in ("kept", "lost"):  # They are compacted, so that the backup has their records.
            workload.create_topic(cluster, topic, **workload.COMPACTED)
            load.write(topic, 0, [(b"k", b"before")])
            eventually(lambda topic=topic: backup.expect_complete(cluster, [topic]))
            cluster.stop()
            if topic == "kept":
                shutil.copytree(cluster.directory / "node-1", cluster.directory / "stale")
                cluster.start()
        voters = f"--voters=1@{cluster.host}:{node.ports['CONTROLLER']}"
        done = node.run_offline("quorum", "recover", "--use=stale", voters, "--accept-loss", "--execute")
        assert done.returncode == 0, done.stderr
        del load.acknowledged["lost", 0, 0]
        cluster.start()
        load.write("kept", 0, [(b"l", b"after-the-recovery")])
        eventually(lambda: expect(not (flaw := find_flaw(cluster.directory)), flaw))
        lines = read(cluster)
        cluster.stop()
    load.check(lines)
    return lines


def read(cluster):
    return [*contents.read(cluster), *trash.read(cluster)]


def find_flaw(directory):
    return archive.find_missing(directory, FILES)


def continue_work(cluster, lines):
    return trash.undelete(cluster, lines, b"k", b"before", ADOPTED_CONFIG)
