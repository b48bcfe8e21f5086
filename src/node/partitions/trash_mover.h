// SPDX-License-Identifier: Apache-2.0
// TrashMover: moves the logs of the Trash from a cordoned directory to another one, so that the disk can be taken
// out of use. A copy has a scratch name, which a start removes, until it is durable.
//
// Invariants:
//   - A log has its name in the new directory, durably and whole, before it loses it in the old one. After a crash
//     in between, the next move only drops the source.
//   - An undelete or a removal of the log does not wait for its move, which then drops its copy.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/background.h"
#include "contracts/node_view.h"
#include "node/partitions/partition_work.h"
#include "storage/directory/kept_log.h"

namespace ottla::node {

class Trash;

/// The topic id, the partition and the log directory.
using TrashKey = std::pair<broker::PartitionKey, std::string>;

/// A log of the trash that nothing else works on.
struct IdleLog {
    storage::KeptLog log;
    /// Another log under the same key has another one.
    uint64_t serial = 0;
    /// Nothing until its files have been read.
    std::optional<protocol::DescribeLogDirsResponse::OttlaTrashLog> listed;
    uint64_t record_bytes = 0;
};

class TrashMover {
public:
    TrashMover(const broker::Services& services, Logger& log, Background& background, Trash& trash)
        : services_(services), log_(log), background_(background), trash_(trash) {}

    /// Once the start has removed the leftovers of the last run, which the folder of a copy looks like.
    void allow() { is_allowed_ = true; }
    /// It has failed, so no log moves there.
    void avoid_directory(const Uuid& id) { failed_.insert(id); }
    /// Begins a pass over all logs in the background, if a directory is cordoned and no pass is running.
    void check();

    /// The directories that take the logs of cordoned ones. Empty if none is cordoned.
    [[nodiscard]] std::vector<std::string> targets() const;
    /// False for a while after its move has failed.
    [[nodiscard]] bool should_move(const TrashKey& key,
                                   const std::vector<std::string>& targets) const;

private:
    Task<> move_all();
    Task<Status> try_move(TrashKey key);
    /// The one that has this very log already, or else the one with the most headroom.
    Task<Result<std::string>> choose_target(TrashKey key, IdleLog source);
    Task<Status> move(TrashKey key, IdleLog source, std::string target);
    [[nodiscard]] bool is_unchanged(const TrashKey& key, const IdleLog& source) const;
    /// Renames the folder first, so that a crash leaves no part of a log.
    Task<Status> discard(storage::KeptLog log);
    [[nodiscard]] std::string scratch_path(const storage::KeptLog& log) const;
    [[nodiscard]] Instant now() const;

    const broker::Services& services_;
    Logger& log_;
    Background& background_;
    Trash& trash_;
    bool is_allowed_ = false;
    bool is_moving_ = false;
    std::set<Uuid> failed_;
    /// For the logs whose move has failed.
    std::map<TrashKey, Instant> retry_at_;
    /// The passes in a row that have left a log to retry.
    uint64_t failed_passes_ = 0;
    /// Of the logs that are being copied.
    int64_t moving_bytes_ = 0;
    Instant next_warning_{};
};

}  // namespace ottla::node
