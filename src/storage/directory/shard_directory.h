// SPDX-License-Identifier: Apache-2.0
// ShardDirectory: one log directory on one shard. It owns the parts below, starts and stops them, and passes the events of
// the lower ones to the logs and the workers.
//
//   DirectoryContext  disk/directory_context.h   online or not, and the journal
//   DirectorySpace    disk/directory_space.h     whether the disk has space for an append
//   JournalAdmission  disk/journal_admission.h   whose append is next when the disk is the limit
//   DirectWriter      flush/direct_writer.h      large batches of a journal group go straight to their segments
//   Flusher           flush/flusher.h            the other batches follow from journal memory
//   Checkpointer      flush/checkpointer.h       syncs the files, so that the journal can drop its oldest groups
//   UpkeepWorkers     upkeep/workers.h           retention, cleaner and scrubber
//
// Invariant: both registries have the same logs, from the end of their loading until their deletion is durable.
#pragma once

#include <cstdint>

#include "storage/flush/checkpointer.h"
#include "storage/flush/direct_writer.h"
#include "storage/log/log_instance.h"
#include "storage/upkeep/workers.h"

namespace ottla::storage {

class ShardDirectory final : public LogHost, private DirectoryListener {
public:
    /// `sharing`: the shards and directories that may write to the same disk.
    ShardDirectory(ShardResources shard,
                   ServedDirectory served,
                   uint64_t sharing,
                   CleanerPool& pool);

    /// Logs can be opened, read and appended to, but nothing becomes durable or reaches a file.
    /// A directory that has failed at startup is offline from here on.
    Task<Status> open();
    /// Starts the journal and the workers; on a full disk, once there is space.
    Task<Status> begin_writing();
    /// The process is about to stop. If the journal lacks space, the directory goes offline.
    void stop_waiting_for_space();
    /// Flushes, finishes and syncs every log, and removes the journal. After an error, such as a full
    /// disk, the next start replays it.
    Task<Status> close();

    void add(LogInstance& log);
    void remove(LogInstance& log) override;

    DirectoryContext& context() override { return context_; }
    DirectorySpace& space() override { return space_; }
    JournalAdmission& admission() override { return admission_; }
    ReadCaches& read_caches() override { return read_caches_; }
    CheckpointQueue& checkpoints() override { return checkpoints_; }
    DirectSegment::Listener& direct_writer() override { return direct_writer_; }
    const Flusher& flusher() const override { return flusher_; }
    const LogRegistry<LogInstance>& logs() const override { return logs_; }
    Checkpointer& checkpointer() { return checkpointer_; }
    UpkeepWorkers& upkeep() { return upkeep_; }

private:
    void on_failure(const Error& why) override;
    void on_pressure() override;
    void on_space_measured() override { flusher_.retry_stalled(); }
    void on_segment_finished(uint64_t instance, Offset base) override {
        upkeep_.scrubber().note(instance, base);
    }

    void entries_copied(std::span<const GroupMark> marks, bool is_synced) override;
    void commit_began() override { admission_.wake(); }
    void group_durable(const JournalGroup& group, size_t bytes, Duration took) override;
    void chunk_evicted(uint64_t instance, const Chunk& chunk) override;
    void journal_failed(const Error& why) override { context_.fail_with(why); }
    void journal_stalled(const Error& why, const std::set<uint64_t>& in_doubt) override;

    void start_workers();
    Task<> begin_when_possible();
    void give_up_on_journal();

    LogRegistry<LogInstance> logs_;
    LogRegistry<LogFiles> log_files_;
    /// The journal needs it first. Its constructor only stores references.
    DirectWriter direct_writer_;
    DirectoryContext context_;
    DirectorySpace space_;
    JournalAdmission admission_;
    ReadCaches read_caches_;
    CheckpointQueue checkpoints_;
    Flusher flusher_;
    Checkpointer checkpointer_;
    UpkeepWorkers upkeep_;
    /// The journal has begun, or never will.
    bool writing_ = false;
    /// False once the process is stopping.
    bool waits_for_space_ = true;
};

}  // namespace ottla::storage
