// SPDX-License-Identifier: Apache-2.0
// Planted bugs. The simulator proves that it would find each of them (tests/sim/bugs.h). They are switches only in
// the developers' presets (OTTLA_PLANTED_BUGS). Elsewhere they are the constant `false`, so their code is compiled out.
// pure
#pragma once

#ifdef OTTLA_PLANTED_BUGS
#define OTTLA_FAULT bool
#else
#define OTTLA_FAULT static constexpr bool
#endif

namespace ottla {

struct TestFaults {
    /// durable_end moves at append, not after the sync.
    OTTLA_FAULT acknowledge_before_durable = false;
    /// Replay stops one group early.
    OTTLA_FAULT forget_last_journal_group = false;
    /// Replay takes a group that an older file left behind.
    OTTLA_FAULT replay_recycled_block = false;
    /// Replay leaves bytes alone that are there already, though only in the page cache.
    OTTLA_FAULT trust_bytes_in_cache = false;
    /// The sequence check of idempotent producers says yes.
    OTTLA_FAULT accept_out_of_sequence = false;
    /// A flush that began before a truncation still lands.
    OTTLA_FAULT late_flush_undoes_truncation = false;
    /// A flush that ends within a batch, where its blocks do, counts all of that batch.
    OTTLA_FAULT count_unwritten_rest = false;
    /// A truncation takes a batch of which a part is written; the next one is written from there on.
    OTTLA_FAULT keep_part_over_truncation = false;
    /// A truncation leaves producers and open transactions as they were.
    OTTLA_FAULT keep_producers_over_truncation = false;
    /// A truncation leaves snapshots of producer state that describe what it cut.
    OTTLA_FAULT keep_snapshots_over_truncation = false;
    /// A journal sync that failed is tried again, and believed.
    OTTLA_FAULT retry_failed_sync = false;
    /// A checkpoint counts what was flushed while it synced.
    OTTLA_FAULT count_flushes_during_sync = false;
    /// A checkpoint syncs files, not their names, before the journal forgets.
    OTTLA_FAULT free_journal_before_names = false;
    /// After one sweep over all logs no file is asked whether its bytes arrived.
    OTTLA_FAULT believe_sync_all = false;
    /// A checkpoint leaves out the segments that a roll closed.
    OTTLA_FAULT sync_active_segment_only = false;
    /// The start of a log moves without a journal entry.
    OTTLA_FAULT forget_log_start = false;
    /// A cleaned segment takes the place of older ones before it is synced.
    OTTLA_FAULT swap_before_sync = false;
    /// The cleaner keeps a segment as it is if its first batch loses nothing.
    OTTLA_FAULT keep_segment_unchecked = false;
    /// Not a bug: the cleaner treats a log of a few keys as one that needs the whole dedupe buffer.
    bool cleaner_borrows_all = false;
    /// What a checkpoint said about a deleted log is taken for the new one of its name.
    OTTLA_FAULT recreate_inherits = false;
    /// A group that is written is acknowledged for every log that is in it with a relaxed one.
    OTTLA_FAULT relax_whole_group = false;
    /// The pending file reuses the place of entries that are not committed yet.
    OTTLA_FAULT overwrite_pending_entries = false;
    /// Replay drops a torn direct write although the pending file has its batches.
    OTTLA_FAULT drop_pending_of_torn_write = false;
    /// A batch enters the journal while an earlier one of its client waits for admission.
    OTTLA_FAULT overtake_queued_batch = false;
    /// A read_committed reader's list of aborted transactions is made some time after its records.
    OTTLA_FAULT list_aborted_later = false;
    /// A catalogue does not say which files have reserved room behind their batches.
    OTTLA_FAULT forget_reserved_tail = false;
    /// Nothing says about a log that has moved that it is younger than what it was.
    OTTLA_FAULT forget_move_mark = false;
    /// A copy on its way to another directory keeps what a truncation took from the log.
    OTTLA_FAULT copy_ignores_truncation = false;
    /// A start lets go of the journals before what it replayed is synced.
    OTTLA_FAULT drop_journals_before_sweep = false;
    /// Replay does not verify the direct writes of the newest journal group.
    OTTLA_FAULT trust_torn_direct_write = false;
    /// A group counts as durable when its journal entry is, before its direct writes are synced.
    OTTLA_FAULT journal_outruns_segment = false;
    /// A segment takes direct writes before its name is durable.
    OTTLA_FAULT direct_write_before_name = false;
    /// A segment takes direct writes although the journal has not announced them.
    OTTLA_FAULT direct_write_unannounced = false;
    /// A range that was verified stays verified when its segment is truncated or replaced.
    OTTLA_FAULT keep_verified_range = false;
    /// The read cache serves records that it read before their segment was truncated or replaced.
    OTTLA_FAULT serve_stale_piece = false;
    /// A connection that moves to another shard loses the first request that it had already read.
    OTTLA_FAULT move_drops_request = false;
    /// A coordinator answers when its records are in the log, not when they are committed.
    OTTLA_FAULT tell_before_committed = false;
    /// An offset commit counts whatever generation the member is in.
    OTTLA_FAULT commit_old_generation = false;
    /// A partition takes the records of a transaction that its coordinator does not know about.
    OTTLA_FAULT admit_unasked = false;
    /// A share acknowledgement gets its response before the share coordinator has stored it.
    OTTLA_FAULT confirm_share_ack_early = false;
    /// A share partition takes the holes between its stored ranges for finished records.
    OTTLA_FAULT skip_share_state_holes = false;
    /// The end of a share session releases the records of all members.
    OTTLA_FAULT release_other_members = false;
    /// A record whose lock expires becomes available whatever its delivery count.
    OTTLA_FAULT ignore_delivery_limit = false;
    /// A record is archived although its dead letter could not be written.
    OTTLA_FAULT drop_dead_letter = false;
    /// A streams group gives a member an active task that its previous owner has not revoked.
    OTTLA_FAULT assign_unreleased_task = false;
    /// A streams group gives a member a task that another member of its process still holds.
    OTTLA_FAULT ignore_task_process = false;
    /// A share partition delivers a delayed record before its time.
    OTTLA_FAULT deliver_before_due = false;
    /// A share partition delivers a record while an earlier one of its key is not finished.
    OTTLA_FAULT ignore_key_order = false;
    /// A replica deletes a local segment whose copy to the remote store has started, but not finished.
    OTTLA_FAULT drop_before_copy_finished = false;
    /// An upload that timed out counts as finished.
    OTTLA_FAULT trust_timed_out_upload = false;
    /// Batches from the remote store are served without a check.
    OTTLA_FAULT serve_unchecked_object = false;
    /// A read_committed fetch looks for aborted transactions only in the remote segment that it reads.
    OTTLA_FAULT ignore_later_remote_aborts = false;
    /// The schema registry responds to a change before its records are committed.
    OTTLA_FAULT confirm_schema_early = false;
    /// The schema registry appends a change although the log has records that its decision did not see.
    OTTLA_FAULT append_schema_unfenced = false;
    /// The schema registry responds from its own copy without catching up with the leader.
    OTTLA_FAULT read_stale_schemas = false;
    /// A follower fetches from its log end, which acknowledges records that it has not synced.
    OTTLA_FAULT fetch_before_sync = false;
    /// A leader does not compare the epoch of a follower's last record with its own.
    OTTLA_FAULT ignore_divergence = false;
    /// A follower keeps its log although the leader has purged tombstones and markers that it never got.
    OTTLA_FAULT ignore_purges = false;
    /// A follower joins the ISR before it has reached the high watermark.
    OTTLA_FAULT join_isr_early = false;
    /// A leader acts on a smaller ISR before the controller has committed it.
    OTTLA_FAULT shrink_isr_unconfirmed = false;
    /// A refused AlterPartition request clears its proposal, although an earlier attempt may still arrive.
    OTTLA_FAULT forget_uncertain_proposal = false;
    /// A leader takes its ISR from the AlterPartition response, ahead of the metadata.
    OTTLA_FAULT take_isr_from_response = false;
    /// A leader applies min.insync.replicas before the leadership of the same image, and ignores the ELR.
    OTTLA_FAULT apply_min_isr_first = false;
    /// Not a bug: as Apache Kafka's does, the controller writes nothing for an unchanged ISR.
    bool ignore_unchanged_isr = false;
    /// Not a bug: the controller treats decisions of a few records as it treats those of many thousands.
    bool small_metadata_batches = false;
    /// A voter votes for a candidate whose metadata log has less than its own.
    OTTLA_FAULT vote_for_shorter_log = false;
    /// A voter that has voted in an epoch votes for a second candidate too.
    OTTLA_FAULT vote_twice = false;
    /// The quorum's leader commits what is durable on its own disk.
    OTTLA_FAULT commit_without_majority = false;
    /// The quorum's leader does not compare the epoch of a follower's last record with its own.
    OTTLA_FAULT ignore_metadata_divergence = false;
    /// A vote is answered before `quorum-state` has it.
    OTTLA_FAULT vote_before_durable = false;
    /// The controller elects any live replica, in sync or not.
    OTTLA_FAULT elect_outside_isr = false;
    /// The balancer replaces the replicas of a fenced broker without waiting for its return.
    OTTLA_FAULT repair_without_delay = false;
    /// A broker that registers again keeps what it led, in the same leader epochs.
    OTTLA_FAULT restart_keeps_leader_epochs = false;
};

}  // namespace ottla

#undef OTTLA_FAULT
