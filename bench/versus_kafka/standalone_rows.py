# SPDX-License-Identifier: Apache-2.0
"""The rows that need no running broker: the disk itself, the sandbox, and the simulated costs of the backup."""

import re
import subprocess
import time

from bench import sandbox
from bench.versus_kafka.load_generator import LIMIT_SECONDS, Failed, Figures
from bench.versus_kafka.stage import Stage
from tests.integration.sandboxes import Sandbox

# Each of these tests prints one number.
BACKUP_TESTS = {
    "listing_s": "NoPointWaitsWhileTheCollectorListsAThousandPages",
    "replacing_s": "NewRecordsGoBeforeTheReplacementOfACopy",
    "upload_mb_s": "UploadsFillAFastLink",
    "uploads_per_byte": "SlowPartitionsAreUploadedAFewTimesOncePointsExpire",
    "idle_dollars": "AnIdleClusterIsCheapAndStillResponds",
}


def disk(stage: Stage) -> Figures:
    """the disk alone: synced direct writes of 1 MiB, one at a time"""
    path, mebibytes = stage.bench.folder / "disk", stage.bench.records(1000)
    began = time.monotonic()
    subprocess.run(["dd", "if=/dev/zero", f"of={path}", "bs=1M", f"count={mebibytes}", "oflag=direct,dsync",
                    "status=none"], check=True)
    seconds = time.monotonic() - began
    path.unlink()
    return {"mb_s": mebibytes * 2**20 / 1e6 / seconds}


def sandbox_start(_stage: Stage) -> Figures:
    """`ottla sandbox` with one node and with three: until it is ready, and until a group has read a record"""
    figures = {}
    for nodes in (1, 3):
        began = time.perf_counter()
        with Sandbox("--nodes", str(nodes), "--topic", "orders") as box:
            figures[f"ready_ms_{nodes}"] = (time.perf_counter() - began) * 1e3
            figures[f"record_ms_{nodes}"] = (sandbox.first_record(box.address) - began) * 1e3
    return figures


def backup(stage: Stage) -> Figures:
    """the backup's delays, uploads and requests in simulated time, from the tests BackupCost.* of ottla_unit"""
    figures = {}
    for name, test in BACKUP_TESTS.items():
        command = [str(stage.bench.build / "tests/ottla_unit"), f"--gtest_filter=BackupCost.{test}"]
        printed = subprocess.check_output(command, text=True, timeout=LIMIT_SECONDS)
        found = re.search(r"(?m)^\[ RUN .*\n[^\d\[\n]*(\d+(\.\d+)?)", printed)
        if found is None:
            raise Failed(f"BackupCost.{test} printed no figure:\n{printed}")
        figures[name] = float(found[1])
    return figures
