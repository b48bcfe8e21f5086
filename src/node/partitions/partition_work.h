// SPDX-License-Identifier: Apache-2.0
// What the PartitionManager has the owner of partitions do: first roles, in memory, then files.
// Plain functions over a shard; they run on it, all partitions of a change that it owns in one call.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "shard/shard.h"

namespace ottla::node {

struct RoleChange {
    broker::PartitionKey key;
    /// Nothing: this broker has no part in it any more, `gone` says why.
    std::optional<replication::Leadership> leadership;
    Error gone;
    replication::PartitionConfig config;
    /// Not empty: its log is new, and its name is free. It is made at once, in memory too.
    std::string new_log_in;
    TopicPartition name;
    /// A new replica of a tiered topic on a node without a store. It gets no log and goes offline.
    bool is_tiered = false;
    /// Its log may be in a directory that failed at startup, so it gets none in this run.
    bool is_offline = false;
    /// The controller cannot tell that from the directories that this broker has registered.
    bool must_report_offline = false;
    /// The first leader epoch after an undelete. Transactions that began before it are aborted.
    LeaderEpoch undelete_epoch = kNoLeaderEpoch;
};

struct FileWork {
    enum class Kind : uint8_t {
        open,    ///< `found`, or a new log
        remove,  ///< the log of a partition that is gone
        discard  ///< `found` belongs to no partition of this broker
    };
    Kind kind = Kind::open;
    broker::PartitionKey key;
    TopicPartition name;
    std::string log_dir;
    std::optional<storage::FoundLog> found;
    /// remove, discard: the log is set aside instead of deleted.
    std::optional<storage::KeptLog> keep_as;
    /// open: the trash may have the log.
    bool restores = false;
    bool is_in_sync = false;
    /// open: the partition has no other replica.
    bool is_sole_copy = false;
    /// open: the controller counts on a kept log that it has not seen (metadata/undelete.h).
    bool is_unverified = false;
    /// The log in the trash: what `open` is to restore, and afterwards what any work has left there.
    std::optional<storage::KeptLog> kept;
    /// A log that could not be removed has this name in `log_dir`.
    bool is_blocked = false;
    LeaderEpoch undelete_epoch = kNoLeaderEpoch;
    /// open: what a move that was cut off left.
    std::vector<storage::FoundCopy> copies;
    /// open: the start has not waited for it.
    bool is_deferred = false;
    /// open: the last attempt met a full disk.
    bool lacks_space = false;
    /// How often it has waited for space.
    uint64_t pauses = 0;
    /// open: it has failed for another reason, and is not tried again.
    bool is_unusable = false;
};

Task<Status> change_roles(broker::Shard& shard, std::vector<RoleChange> changes);
/// Stops leading the partitions that cannot commit without a follower.
Task<Status> resign_replicated(broker::Shard& shard);
/// What goes wrong with one log is said, and holds up no other. Returns those that concern the trash, are
/// blocked, or need space to be opened, for indexes that a crash took.
Task<std::vector<FileWork>> work_on_files(broker::Shard& shard, std::vector<FileWork> works);

}  // namespace ottla::node
