// SPDX-License-Identifier: Apache-2.0
// SharedWriter: commits the small writes of all shards in one log directory together, to the shared commit file
// (shared_format.h). It belongs to one shard, and the journals reach it by messages (SharedCommits).
//
// Invariants: a commit is written only after the one before is synced, and overwrites nothing that this one calls
// needed. Nor does the eraser. A journal whose piece is refused commits it itself. After a failed commit, every piece is refused.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "ottla/ports.h"
#include "ottla/sync.h"
#include "storage/journal/block_eraser.h"
#include "storage/journal/copy_target.h"
#include "storage/journal/disk_activity.h"
#include "storage/journal/shared_format.h"
#include "storage/segment/directory_sync.h"
#include "storage/segment/log_config.h"

namespace ottla::storage {

class SharedWriter {
public:
    SharedWriter(Ports ports,
                 std::string path,
                 std::shared_ptr<SyncState> sync_state,
                 const StorageSettings& settings,
                 Gate& gate);

    /// True once the file is durable. It stays until the directory is closed or replayed.
    Task<bool> open();
    /// True once the entries are durable, false if they are refused.
    Task<bool> commit(PendingHeader header, Buffer entries);
    /// The journal's own files have its groups up to `group`.
    Task<bool> release(uint64_t journal_id, uint64_t group);
    /// The pieces that have come so far are in commits below this one.
    Task<uint64_t> next_commit();
    /// Erases a piece of the commits below `sequence`, and returns how many pieces are left. If the newest commit calls
    /// them needed, it writes an empty one first. would_block: a journal has not released them.
    Task<Result<size_t>> erase_piece(uint64_t sequence);
    void close_file() { file_.reset(); }
    [[nodiscard]] DiskActivity take_activity() { return std::exchange(activity_, {}); }

private:
    /// The newest group of each journal id.
    using Groups = std::map<uint64_t, uint64_t>;
    struct Commit {
        uint64_t sequence = 0;
        /// It only rises, and counts modulo the size of the ring.
        uint64_t position = 0;
        Groups groups{};
    };

    Task<Status> create();
    Task<> write_commits();
    Task<Status> write_commit();
    Task<Status> write_empty_commit();
    void drop_released();
    [[nodiscard]] bool has_capacity(size_t bytes) const;

    Ports ports_;
    const std::string path_;
    const TestFaults faults_;
    DirectorySync syncs_;
    const uint64_t ring_bytes_;
    const uint64_t file_id_;
    Gate& gate_;
    std::unique_ptr<File> file_;
    std::deque<Commit> needed_;
    Groups released_;
    Commit next_{.sequence = 1};
    Chain next_pieces_;
    DiskActivity activity_;
    uint64_t durable_through_ = 0;
    /// What the newest durable commit says.
    uint64_t oldest_needed_ = 0;
    bool is_busy_ = false;
    /// The sequence of the first commit that has failed.
    std::optional<uint64_t> failed_;
    Event changed_;
    BlockEraser eraser_;
};

/// The writers of a node. Only `shard` may be called from another shard.
class SharedWriters {
public:
    SharedWriters(Ports ports, const StorageSettings& settings)
        : ports_(ports), shard_(ports.runtime.shard()), settings_(settings), gate_(ports.runtime) {}

    [[nodiscard]] ShardIndex shard() const { return shard_; }
    SharedWriter& of(const std::string& directory, const std::shared_ptr<SyncState>& sync_state);
    [[nodiscard]] DiskActivity take_activity(const std::string& directory);
    /// Waits for the running commits. Later pieces are refused.
    Task<> close();

private:
    Ports ports_;
    const ShardIndex shard_;
    const StorageSettings& settings_;
    Gate gate_;
    std::map<std::string, SharedWriter> writers_;
};

/// One journal's access to the writer of its directory, from the journal's own shard.
class SharedCommits final : public CopyTarget {
public:
    SharedCommits(Runtime& runtime,
                  SharedWriters& writers,
                  std::string directory,
                  std::shared_ptr<SyncState> sync_state,
                  uint64_t journal_id)
        : runtime_(runtime),
          writers_(writers),
          directory_(std::move(directory)),
          sync_state_(std::move(sync_state)),
          journal_id_(journal_id) {}

    [[nodiscard]] bool is_synced() const override { return true; }
    Task<bool> open() override;
    Task<bool> write(PendingHeader header, Buffer entries) override;
    Task<> release(uint64_t durable_group) override;
    /// These two are those of SharedWriter.
    Task<uint64_t> next_commit();
    Task<Result<size_t>> erase_piece(uint64_t sequence);

private:
    /// Only on the shard of the writers.
    SharedWriter& writer() { return writers_.of(directory_, sync_state_); }

    Runtime& runtime_;
    SharedWriters& writers_;
    const std::string directory_;
    const std::shared_ptr<SyncState> sync_state_;
    const uint64_t journal_id_;
};

}  // namespace ottla::storage
