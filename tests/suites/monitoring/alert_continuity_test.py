# SPDX-License-Identifier: Apache-2.0
"""An alert lasts through a restart, and through a move of a leader, a coordinator or the controller.

Each case has what the nodes report, minute by minute, in one fault that lasts. The restart or the move is at minute 70.
"""
import math
import unittest

from recording import RULES, firing_check, input_series, promtool_test

EVENT = 70
FIXED = 95
END = 160


def course(before, *between, after=None, fixed=0):
    """`between` is reported from the event on, `after` from then until the fault is fixed, and `fixed` afterwards."""
    return [before] * EVENT + [*between, *[after] * FIXED][:FIXED - EVENT] + [fixed] * (END - FIXED + 1)


def restarts(name, value, *first, fixed=0):
    """Node a is away for a minute, and then reports `first` until it has found the fault again."""
    return {("a", name): course(value, None, *first, after=value, fixed=fixed)}


def moves(name, value, *first, idle=0):
    """Node b takes over from node a. A node reports `idle` while it does not have the role."""
    return {("a", name): course(value, after=idle, fixed=idle), ("b", name): course(idle, idle, *first, after=value)}


def constant(name, value):
    return {(node, name): [value] * (END + 1) for node in "ab"}


NO_LISTING = {("a", "ottla_backup_points"): course(3, None, after=0, fixed=3)}
UPLOAD_ERRORS = 'ottla_remote_errors_total{operation="upload"}'
LASTING = {
    "OttlaVoterDown": moves('ottla_cluster_health{check="voters"}', 1, idle=math.nan),
    "OttlaPartitionsOffline": restarts("ottla_cluster_offline_partitions", 2, math.nan),
    "OttlaUnderReplicated": restarts("ottla_cluster_under_replicated_partitions", 2, math.nan),
    "OttlaTooFewInSync": moves("ottla_under_min_isr_partitions", 1) | {
        ("b", "ottla_cluster_under_min_isr_partitions"): course(1, after=1)},
    "OttlaDirectoryOffline": restarts("ottla_log_directory_offline", 1),
    "OttlaDiskNearlyFull": restarts("ottla_log_directory_free_bytes", 5, fixed=50)
    | restarts("ottla_log_directory_size_bytes", 100, fixed=100),
    "OttlaNotReady": restarts("ottla_ready", 0, fixed=1),
    "OttlaCompactionFails": restarts("ottla_log_cleaner_uncleanable_partitions", 1, 0, 0),
    "OttlaRemoteStoreFails": {("a", UPLOAD_ERRORS): [min(minute, EVENT) for minute in range(END + 1)],
                              ("b", UPLOAD_ERRORS): [None] * EVENT + [*range(1, FIXED - EVENT + 1)]},
    "OttlaUploadsStalled": moves("ottla_remote_stalled_partitions", 3, *[0] * 11)
    | moves("ottla_remote_pending_upload_segments", 9),
    "OttlaRestorePointOld": restarts("ottla_backup_point_age_seconds", 1000, *range(0, 901, 60)) | NO_LISTING,
    "OttlaBackupLags": {("a", 'ottla_backup_lag_seconds{source="copy"}'): course(1000, None, after=0)} | NO_LISTING,
    "OttlaRestorePointHeld": {("a", "ottla_backup_held_points"): course(1, None, after=0)} | NO_LISTING,
    "OttlaRetentionPaused": restarts("ottla_remote_retention_paused", 1, 0),
    "OttlaMirrorLags": moves("ottla_mirror_lag_seconds", 600, 10, 55),
    "OttlaMirrorIncomplete": moves("ottla_mirror_sync_problems", 1, 0) | constant("ottla_mirror_stopped_partitions", 0)
    | constant("ottla_mirror_missed_offsets", 0) | constant("ottla_mirror_offsets_after_promotion", 0),
    "OttlaBalancerBlocked": moves('ottla_balancer_blocked{goal="repair"}', 1, *[0] * 16) | {
        ("b", "ottla_cluster_under_replicated_partitions"): course(1, after=1)},
    "OttlaCertificateEnds": restarts("ottla_certificate_expiry_timestamp_seconds", 86400, fixed=1e9),
    "OttlaCertificateInvalid": restarts('ottla_certificate_invalid{listener="A"}', 1),
    "OttlaQueueLate": moves('ottla_share_late_seconds{group="g",topic="t"}', 30, idle=None),
    "OttlaGroupFallsBehind": {
        ("a", 'ottla_group_lag_seconds{group="g",topic="t"}'): [*range(0, 60 * EVENT, 60), None],
        ("b", 'ottla_group_lag_seconds{group="g",topic="t"}'):
            [None] * (EVENT + 1) + [0, *range(60 * (EVENT + 2), 60 * FIXED, 60)] + [0] * 20},
}
OTHER_DAMAGE = ["damaged_indexes", "damaged_states", "unreadable_files"]


def inputs_of(reports):
    inputs = []
    for (node, series), values in reports.items():
        name, _, labels = series.rstrip("}").partition("{")
        inputs.append(input_series(f'{name}{{job="ottla",instance="{node}",{labels}}}', values))
    return inputs


class Continuity(unittest.TestCase):
    def test_an_alert_lasts_as_long_as_its_fault(self):
        for alert, reports in LASTING.items():
            with self.subTest(alert):
                checks = [firing_check(alert, minute, True) for minute in range(EVENT - 1, FIXED)]
                promtool_test([RULES], inputs_of(reports), [*checks, firing_check(alert, FIXED + 7, False)])

    def test_a_lag_alert_lasts_while_the_new_coordinator_has_only_a_lower_bound(self):
        lag, bound = (f'ottla_group_lag_{name}{{group="g",topic="t"}}' for name in ("seconds", "min_seconds"))
        alert = "OttlaGroupFallsBehind"
        since_move = [None] * (EVENT + 1) + [*range(0, 60 * (FIXED - EVENT - 1), 60)]
        before = [*range(0, 60 * EVENT, 60), None]
        for node in "ab":
            # The timestamps are unread or in the future, or they are valid but too late.
            for ages in ([None] * FIXED, since_move):
                after = [*ages, *[0] * 20]
                reports = {("a", lag): before, (node, bound): [*since_move, None]}
                reports[node, lag] = before + after[len(before):] if node == "a" else after
                checks = [firing_check(alert, minute, True) for minute in range(EVENT - 1, FIXED)]
                checks.append(firing_check(alert, FIXED + 3, False))
                with self.subTest(node=node, has_ages=ages is since_move):
                    promtool_test([RULES], inputs_of(reports), checks)
        with self.subTest("a lower bound alone starts the alert only above the threshold"):
            checks = [firing_check(alert, EVENT + 20, False), firing_check(alert, EVENT + 23, True)]
            promtool_test([RULES], inputs_of({("b", bound): since_move}), checks)

    def test_what_a_node_counts_before_its_first_scrape_is_seen(self):
        reports = {("a", "process_start_time_seconds"): course(-9999, None, after=60 * EVENT, fixed=60 * EVENT)}
        for name in ("ottla_storage_damaged_batches_total", "ottla_unclean_leader_elections_total"):
            reports |= restarts(name, 1, fixed=1)
        for name in OTHER_DAMAGE:
            reports |= restarts(f"ottla_storage_{name}_total", 0)
        promtool_test([RULES], inputs_of(reports), [
            firing_check(alert, minute, firing) for alert in ("OttlaDamageFound", "OttlaUncleanElection")
            for minute, firing in ((EVENT - 1, False), (EVENT + 1, True), (END, False))])
