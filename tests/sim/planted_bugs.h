// SPDX-License-Identifier: Apache-2.0
// Every planted bug (ottla/test_faults.h), by the name that --bug takes. Only the main files of the simulator and of the
// search include this. tests/tidy checks that the names are those of the code.
#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

namespace ottla::sim {

struct PlantedBug {
    std::string_view name;
    /// The scenarios in which it can show. A bug without any has a unit test.
    std::vector<std::string_view> scenarios;
    /// --must-fail expects one of these in the message of the violation.
    std::vector<std::string_view> violations;
};

inline constexpr std::string_view kCommittedRecordLost = "are committed (invariant 3)";
inline constexpr std::string_view kPlannedLoss = "(invariant 17)";
inline constexpr std::string_view kFileCorrupt = "damage was reported, but none was planted";
inline constexpr std::string_view kWrongAfterRestart = "after a start: found";

inline const std::vector<PlantedBug> kPlantedBugs = {
    // The sequence check of idempotent producers says yes.
    {"accept-out-of-sequence",
     {"storage", "points", "cluster", "quorum"},
     {"(invariant 4)", "was sent again"}},
    // durable_end moves at append, not after the sync.
    {"acknowledge-before-durable",
     {"storage", "points", "cluster", "quorum", "quorum-groups", "groups"},
     {"is behind log end", kCommittedRecordLost}},
    // A leader goes on acknowledging acks=1 by itself while it hands over.
    {"acknowledge-during-handover", {"handover"}, {kPlannedLoss}},
    // A partition takes the records of a transaction that its coordinator does not know about.
    {"admit-unasked",
     {"quorum-transactions", "transactions", "transaction-points"},
     {"is read as committed"}},
    // The schema registry appends a change although the log has records that its decision did not see.
    {"append-schema-unfenced", {"quorum-registry"}, {"(invariant 13)"}},
    // A leader applies min.insync.replicas before the leadership of the same image, and ignores the ELR.
    {"apply-min-isr-first", {"quorum"}, {kCommittedRecordLost}},
    // A streams group gives a member an active task that its previous owner has not revoked.
    {"assign-unreleased-task", {"quorum-streams"}, {"is active twice"}},
    // No restore point is held when the cluster has lost something without a deletion.
    {"backup-follows-loss", {"backup"}, {"is gone without a decision"}},
    {"balancer-follows-swings", {"load"}, {"back and forth"}},
    // After one sweep over all logs no file is asked whether its bytes arrived.
    {"believe-sync-all", {"storage", "points"}, {kFileCorrupt}},
    // The backup holds no group's offsets back.
    {"commit-before-output", {"backup-days"}, {"skips order"}},
    // An offset commit counts whatever generation the member is in.
    {"commit-old-generation",
     {"quorum-groups", "quorum-streams", "groups"},
     {"and now the group has read", "is active twice"}},
    // The high watermark does not wait for a follower on a slow disk, although it is still in the ISR.
    {"commit-past-slow-member", {"slow-disk"}, {kCommittedRecordLost}},
    // The quorum's leader commits what is durable on its own disk.
    {"commit-without-majority", {"quorum"}, {"another committed batch"}},
    // The schema registry responds to a change before its records are committed.
    {"confirm-schema-early", {"quorum-registry"}, {"(invariant 13)"}},
    // A share acknowledgement gets its response before the share coordinator has stored it.
    {"confirm-share-ack-early", {"quorum-share"}, {"after its acknowledgement"}},
    // A copy on its way to another directory keeps what a truncation took from the log.
    {"copy-ignores-truncation", {"storage", "points"}, {"read another batch"}},
    // Relaxed records are acknowledged from the pending file while an empty group before them is not durable.
    {"copy-past-empty-group", {}, {}},
    // A checkpoint counts what was flushed while it synced.
    {"count-flushes-during-sync", {"storage", "points"}, {kFileCorrupt}},
    // After a recovery, a follower deletes records that a leader from a stale ISR lacks.
    {"delete-diverged-log", {"recovery"}, {"is gone without a decision"}},
    // Retention deletes remote segments that a restore point still names.
    {"delete-named-segments", {"backup"}, {"is gone without a decision"}},
    // A share partition delivers a delayed record before its time.
    {"deliver-before-due", {"quorum-queue"}, {"before its time"}},
    // A share consumer acquires offsets whose records compaction has removed.
    {"deliver-compacted-offsets", {"quorum-mixed"}, {"is acquired, but not in its batch"}},
    // A segment takes direct writes before its name is durable.
    {"direct-write-before-name",
     {"storage", "points"},
     {kWrongAfterRestart, "segment files are missing or too short"}},
    // A segment takes direct writes although the journal has not announced them.
    {"direct-write-unannounced", {}, {}},
    // A replica deletes a local segment whose copy to the remote store has started, but not finished.
    {"drop-before-copy-finished", {"quorum-tiering"}, {"nor in a finished remote segment"}},
    // A record is archived although its dead letter could not be written.
    {"drop-dead-letter", {"quorum-share"}, {"has no dead letter"}},
    // A start lets go of the journals before what it replayed is synced.
    {"drop-journals-before-sweep", {"storage", "points"}, {kFileCorrupt}},
    // Replay drops a torn direct write although the pending file has its batches.
    {"drop-pending-of-torn-write", {}, {}},
    // The controller carries out a planned move at once.
    {"elect-before-handover", {"handover"}, {kPlannedLoss}},
    // The controller elects a broker whose old address is still in DNS caches.
    {"elect-new-address", {"handover"}, {"(invariant 18)"}},
    // The controller elects any live replica, in sync or not.
    {"elect-outside-isr", {"quorum"}, {kCommittedRecordLost}},
    // Shared commits are erased before a later commit says that they are not needed.
    {"erase-needed-commits",
     {"storage", "points"},
     {"although the later commit", kWrongAfterRestart}},
    // Journal groups are erased before a later group says that they are not needed.
    {"erase-needed-groups",
     {"storage", "points"},
     {"although the later group", "had reached group"}},
    // A follower fetches from its log end, which acknowledges records that it has not synced.
    {"fetch-before-sync", {"quorum"}, {kCommittedRecordLost}},
    // Replay stops one group early.
    {"forget-last-journal-group",
     {"storage", "points", "cluster"},
     {"records are missing", kCommittedRecordLost}},
    // The start of a log moves without a journal entry.
    {"forget-log-start", {"storage", "points"}, {kWrongAfterRestart}},
    // Nothing says about a log that has moved that it is younger than what it was.
    {"forget-move-mark", {"storage", "points"}, {"after an interrupted move"}},
    // A refused AlterPartition request clears its proposal, although an earlier attempt may still arrive.
    {"forget-uncertain-proposal", {"quorum"}, {kCommittedRecordLost}},
    // A checkpoint syncs files, not their names, before the journal forgets.
    {"free-journal-before-names", {"storage", "points"}, {kFileCorrupt}},
    // A successor needs only the committed records.
    {"hand-over-committed-only", {"handover"}, {kPlannedLoss}},
    // A leader holds back acks=1 until a controller ends its handover. Only tests/sim/search has one that never does.
    {"hold-outlasts-controller", {}, {}},
    // A record whose lock expires becomes available whatever its delivery count.
    {"ignore-delivery-limit", {"quorum-share"}, {"has the delivery count"}},
    // A leader does not compare the epoch of a follower's last record with its own.
    {"ignore-divergence", {"quorum"}, {kCommittedRecordLost}},
    // A share partition delivers a record while an earlier one of its key is not finished.
    {"ignore-key-order", {"quorum-queue"}, {"a later record of its key"}},
    // A read_committed fetch looks for aborted transactions only in the remote segment that it reads.
    {"ignore-later-remote-aborts", {"quorum-tiering"}, {"is read as committed"}},
    // The quorum's leader does not compare the epoch of a follower's last record with its own.
    {"ignore-metadata-divergence", {"quorum"}, {"another committed batch"}},
    // A follower keeps its log although the leader has purged tombstones and markers that it never got.
    {"ignore-purges", {"quorum-expiry"}, {"(invariant 11)"}},
    // A streams group gives a member a task that another member of its process still holds.
    {"ignore-task-process", {"quorum-streams"}, {"twice in one process"}},
    // A follower joins the ISR before it has reached the high watermark.
    {"join-isr-early", {"quorum"}, {kCommittedRecordLost}},
    // A group counts as durable when its journal entry is, before its direct writes are synced.
    {"journal-outruns-segment", {"storage", "points"}, {kFileCorrupt}},
    // A truncation leaves producers and open transactions as they were.
    {"keep-producers-over-truncation", {"storage", "points"}, {"OUT_OF_ORDER_SEQUENCE_NUMBER"}},
    // The cleaner keeps a segment as it is if its first batch loses nothing.
    {"keep-segment-unchecked", {"storage", "points"}, {"the compacted part repeats a key"}},
    // A truncation leaves snapshots of producer state that describe what it cut.
    {"keep-snapshots-over-truncation", {"storage", "points"}, {"the last stable offset is"}},
    // A flush that began before a truncation still lands.
    {"late-flush-undoes-truncation", {"storage", "points"}, {kFileCorrupt}},
    // A broker that an undelete has made eligible leads with an empty log, if its trash has lost the copy.
    {"lead-without-kept-log", {}, {}},
    // A read_committed reader's list of aborted transactions is made some time after its records.
    {"list-aborted-later", {"storage", "points"}, {"says the index"}},
    // Unsynced bytes that a failed write-back has lost are reported as corrupt once their page is evicted.
    {"lost-write-is-corruption", {"storage"}, {kFileCorrupt}},
    // A mirror ignores the source's list of aborted transactions.
    {"mirror-aborted-records", {"mirror"}, {"(mirror invariant 1)"}},
    // A failover does not name the topics and groups that are behind.
    {"mirror-hides-findings", {"mirror"}, {"(mirror invariant 9)"}},
    // Group offsets do not wait for the other mirrors of their source.
    {"mirror-ignores-siblings", {"mirror"}, {"(mirror invariant 9)"}},
    // A failover leaves mirrored offsets below the log start.
    {"mirror-keeps-deleted-offsets", {"mirror"}, {"(mirror invariant 10)"}},
    // Mirrored batches keep the source's producer ids and sequences.
    {"mirror-keeps-producers", {"mirror"}, {"(mirror invariant 4)", "out of order sequence"}},
    // A mirror jumps over deleted records without a report.
    {"mirror-misses-silently", {"mirror"}, {"(mirror invariant 2)"}},
    // A mirror crosses compacted offsets however long it was behind.
    {"mirror-misses-tombstones", {"mirror"}, {"(mirror invariant 7)"}},
    // Group offsets are stored before their records have arrived.
    {"mirror-offsets-early", {"mirror"}, {"(mirror invariant 6)"}},
    // A mirrored offset replaces a client's commit.
    {"mirror-over-commits", {"mirror"}, {"(mirror invariant 6)"}},
    // A protected copy follows the source's log start.
    {"mirror-trims-protected", {"mirror"}, {"(mirror invariant 3)"}},
    // A mirror takes the source's end from a leader that may have been replaced.
    {"mirror-trusts-leader", {"mirror"}, {"(mirror invariant 6)"}},
    // A mirror continues at its end without comparing its last records.
    {"mirror-without-comparison", {"mirror"}, {"(mirror invariant 7)"}},
    // A connection that moves to another shard loses the first request that it had already read.
    {"move-drops-request", {"cluster"}, {"unexpected correlation id"}},
    // The copy of a log that leaves a cordoned directory's trash is not synced.
    {"move-trash-unsynced", {"departure"}, {"departure: cannot undelete"}},
    // A batch enters the journal while an earlier one of its client waits for admission.
    {"overtake-queued-batch", {"cluster"}, {"OUT_OF_ORDER_SEQUENCE_NUMBER"}},
    // The pending file reuses the place of entries that are not committed yet.
    {"overwrite-pending-entries", {"storage", "points"}, {kWrongAfterRestart}},
    // A mirrored topic takes a client's records.
    {"produce-to-mirror", {"mirror"}, {"(mirror invariant 4)"}},
    // A promotion does not wait for the copy.
    {"promote-behind", {"mirror"}, {"(mirror invariant 5)"}},
    // A promotion goes on although a member here keeps the source's offsets out.
    {"promote-held-group", {"mirror"}, {"(mirror invariant 5)"}},
    // A promotion does not mind that the source has older records than the copy.
    {"promote-later-start", {"mirror"}, {"(mirror invariant 9)"}},
    // The schema registry responds from its own copy without catching up with the leader.
    {"read-stale-schemas", {"quorum-registry"}, {"(invariant 13)"}},
    // What a checkpoint said about a deleted log is taken for the new one of its name.
    {"recreate-inherits", {"storage", "points"}, {kWrongAfterRestart}},
    // A group that is written is acknowledged for every log that is in it with a relaxed one.
    {"relax-whole-group", {"storage", "points"}, {kWrongAfterRestart}},
    // A leader acknowledges again as soon as its handover is no longer listed.
    {"release-hold-early", {"handover"}, {kPlannedLoss}},
    // The end of a share session releases the records of all members.
    {"release-other-members", {"quorum-share"}, {"held by two members"}},
    // The balancer replaces the replicas of a fenced broker without waiting for its return.
    {"repair-without-delay", {"quorum-balancer"}, {"before the repair delay"}},
    // Replay takes a group that an older file left behind.
    {"replay-recycled-block", {"storage", "points"}, {"records are missing"}},
    // A broker that registers again keeps what it led, in the same leader epochs.
    {"restart-keeps-leader-epochs", {"quorum"}, {"(invariant 2)"}},
    // A journal sync that failed is tried again, and believed.
    {"retry-failed-sync",
     {"storage", "points"},
     {kWrongAfterRestart, "is corrupt or missing, although the later group"}},
    // A broker obeys the shorter retention that a recovery has brought back.
    {"roll-back-retention", {"recovery"}, {"is gone without a decision"}},
    // Replay starts in the middle of a journal file, where the logs have not declared themselves again.
    {"section-without-declarations", {"storage", "points"}, {"an undeclared log"}},
    // Written bytes are sent from the page cache before their sync, although a lost page may have been evicted.
    {"send-unsynced-unverified", {"storage"}, {"read no whole batches"}},
    // The read cache serves records that it read before their segment was truncated or replaced.
    {"serve-stale-piece", {"storage", "points"}, {"read another batch"}},
    // Batches from the remote store are served without a check.
    {"serve-unchecked-object", {"quorum-tiering"}, {"damaged bytes were served"}},
    // A leader acts on a smaller ISR before the controller has committed it.
    {"shrink-isr-unconfirmed", {"quorum"}, {kCommittedRecordLost}},
    // A share partition takes the holes between its stored ranges for finished records.
    {"skip-share-state-holes", {"quorum-share"}, {"has no dead letter"}},
    // A replica on a slow disk leaves every ISR.
    {"slow-disk-ignores-limits", {"slow-disk"}, {"below its limits"}},
    // A disk counts as slow whenever its commits are long.
    {"slow-disk-ignores-load", {"slow-disk"}, {"no disk is slower than its load"}},
    // The hold time of a slow disk does not grow with relapses.
    {"slow-disk-without-backoff", {"slow-disk"}, {"keeps changing"}},
    // The controller marks a slow disk although all others are slow too.
    {"slow-disk-without-peers", {"slow-disk"}, {"no disk is slower than its load"}},
    // A disk that was stalled a few seconds ago counts as proof that storage is fast.
    {"slow-disk-forgets-stalls", {"slow-disk"}, {"no disk is slower than its load"}},
    // A replica on a slow disk does not return to an ISR that needs it.
    {"slow-replica-stays-out",
     {"slow-disk"},
     {"does not return", "takes no record", "below its limits"}},
    // A broker stops without waiting for the replicas on a slow disk to take its place.
    {"stop-before-slow-replica", {"slow-disk"}, {"below its limits"}},
    // A cleaned segment takes the place of older ones before it is synced.
    {"swap-before-sync", {"storage", "points"}, {kFileCorrupt}},
    // A checkpoint leaves out the segments that a roll closed.
    {"sync-active-segment-only", {"storage", "points"}, {kFileCorrupt}},
    // A leader takes its ISR from the AlterPartition response, ahead of the metadata.
    {"take-isr-from-response", {"quorum"}, {kCommittedRecordLost}},
    // A coordinator answers when its records are in the log, not when they are committed.
    {"tell-before-committed",
     {"quorum-groups", "quorum-share", "groups"},
     {"after its acknowledgement", "and now the group has read"}},
    // Restore points are thinned by their time alone.
    {"thin-removed-records",
     {"backup-days"},
     {"has left the backup early", "no point has all records"}},
    // Replay leaves bytes alone that are there already, though only in the page cache.
    {"trust-bytes-in-cache", {"storage", "points"}, {kFileCorrupt}},
    // A start does not write a direct write of the newest group again, though only the page cache may have it.
    {"trust-direct-write-in-cache", {"storage", "points"}, {kFileCorrupt}},
    // An upload that timed out counts as finished.
    {"trust-timed-out-upload", {"quorum-tiering"}, {"nor in a finished remote segment"}},
    // The shared commit file reuses the place of entries that their journal has not committed.
    {"release-uncommitted-pieces",
     {"storage", "points"},
     {kWrongAfterRestart, "had reached group"}},
    // A journal shares entries although earlier ones are neither shared nor durable.
    {"share-after-gap", {}, {}},
    // The shared commit file is used before its name is durable.
    {"share-before-name", {"storage", "points"}, {"/commits: the file is missing"}},
    // A shared commit is acknowledged without a sync.
    {"share-without-sync", {"storage", "points"}, {kWrongAfterRestart}},
    // Replay does not verify the direct writes of the newest journal group.
    {"trust-torn-direct-write", {"storage", "points"}, {kFileCorrupt}},
    // Unclean elections are enabled (kWrongSettings in bugs.h).
    {"unclean-elections", {"quorum"}, {kCommittedRecordLost}},
    // An undelete takes every copy for complete, and the shortest for the best.
    {"undelete-worst-copy", {"quorum-trash"}, {"(invariant 3)"}},
    // A vote is answered before `quorum-state` has it.
    {"vote-before-durable", {"quorum"}, {"would make it forget"}},
    // A voter votes for a candidate whose metadata log has less than its own.
    {"vote-for-shorter-log", {"quorum"}, {"another committed batch", "below the committed offset"}},
    // A voter that has voted in an epoch votes for a second candidate too.
    {"vote-twice", {"quorum"}, {"would make it forget"}},
    // Replicas that are being added count towards min ISR.
    {"wait-for-adding-replicas", {"quorum-mixed"}, {"a move stops its partition"}},
};

inline const PlantedBug* find_bug(std::string_view name) {
    const auto found = std::ranges::find(kPlantedBugs, name, &PlantedBug::name);
    return found == kPlantedBugs.end() ? nullptr : &*found;
}

}  // namespace ottla::sim
