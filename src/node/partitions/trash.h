// SPDX-License-Identifier: Apache-2.0
// Trash: the logs that this broker has set aside (storage/directory/kept_log.h). It lives on the
// control shard. The PartitionManager moves logs in and out, and this class lists and removes them.
//
// Invariants:
//   - An unexplained log is removed only after the metadata has recorded `topic purge` of its id.
//   - A deleted topic's log is removed once the topic has left the trash, or for disk space.
//   - For disk space, a tiered log loses only what is not in the remote store.
//   - Space that is on its way counts as free: that of removed logs, and of older ones that are arriving.
//   - No log is removed while a partition claims it.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/background.h"
#include "base/trash_state.h"
#include "contracts/node_view.h"
#include "node/partitions/partition_work.h"
#include "node/partitions/pending_space.h"
#include "node/partitions/trash_mover.h"
#include "ottla/metrics.h"
#include "storage/directory/kept_log.h"

namespace ottla::broker {
class RemoteLogs;
}  // namespace ottla::broker

namespace ottla::node {

class Trash {
public:
    Trash(const broker::Services& services, Logger& log);

    /// For each shard in order. Null without a store.
    void add_shard(broker::RemoteLogs* remote_logs) { remote_logs_.push_back(remote_logs); }
    void found(const std::vector<storage::KeptLog>& logs,
               const std::vector<storage::ServedDirectory>& directories);
    /// After the partitions of `image` have made their claims, and before its file work starts.
    void follow(metadata::ImagePtr image, bool may_have_changed);
    TrashMover& mover() { return mover_; }
    Task<> close() { return background_.close(); }

    /// Logs a warning. The log gets a new topic id if its own is in use, the same on every broker.
    [[nodiscard]] storage::KeptLog as_unexplained(const metadata::MetadataImage& image,
                                                  const broker::PartitionKey& key,
                                                  const TopicPartition& name) const;
    /// The directory in which the log is being set aside, or else the one that has it: of several,
    /// the one with the id `assigned`.
    [[nodiscard]] std::optional<std::string> directory_of(const broker::PartitionKey& key,
                                                          const Uuid& assigned = {}) const;
    /// Reserves the log for a new replica. False: there is none, and none is on its way.
    bool claim(const broker::PartitionKey& key);
    void release(const broker::PartitionKey& key) { claimed_.erase(key); }

    // The steps of a FileWork with `keep_as` or `restores`.
    void on_planned(const FileWork& work);
    void on_start(FileWork& work);
    void on_end(FileWork& work);

    /// NodeView::trash.
    Task<broker::TrashListing> list(Uuid held);
    [[nodiscard]] health::Tally unexplained() const;

    /// Those that are online, by path.
    [[nodiscard]] const std::map<std::string, storage::ServedDirectory>& directories() const {
        return directories_;
    }
    /// How much more may be written to a directory before the trash has to give way.
    Task<int64_t> headroom(std::string log_dir);
    /// Those of one topic, or all if `topic` is zero.
    Task<std::vector<TrashKey>> keys_of(Uuid topic);
    [[nodiscard]] bool contains(const TrashKey& key) const { return entries_.contains(key); }
    Task<Status> read_details(TrashKey key);
    /// Nothing if it is gone, or is being undeleted, replaced or purged.
    [[nodiscard]] std::optional<IdleLog> idle_log(const TrashKey& key) const;
    /// From now on, the durable copy in `target` is the log.
    void relocate(const TrashKey& key, const std::string& target);

private:
    using ListedLog = protocol::DescribeLogDirsResponse::OttlaTrashLog;
    /// What its files say. They are read for the first listing.
    struct Details {
        std::string topic;
        WallTime since;
        ListedLog log;
        bool is_stub = false;
        uint64_t record_bytes = 0;
    };
    struct Entry {
        storage::KeptLog log;
        std::optional<Details> details;
        /// Reading its details has been tried, even if that failed.
        bool is_read = false;
        bool is_being_removed = false;
        /// When it began to arrive. Zero if it was found at the start.
        Instant planned_at{};
        uint64_t serial = 0;
    };
    struct Arrival {
        std::string log_dir;
        /// kNever for an unexplained log, which never makes space.
        Instant planned_at;
    };
    using Key = TrashKey;

    void add(const storage::KeptLog& log, Instant planned_at = {});
    [[nodiscard]] TrashState state_of(const Entry& entry) const;
    [[nodiscard]] std::optional<broker::TrashListing::value_type> describe(
        const Uuid& id, const std::vector<std::string>& targets) const;

    Task<> run();
    [[nodiscard]] bool may_remove(const Key& key, bool needs_space) const;
    Task<Status> remove(Key key, bool needs_space);
    /// Returns whether a stub of the log stays.
    Task<Result<bool>> drop_local_records(storage::KeptLog log);
    Task<> remove_all(std::vector<Key> keys, bool needs_space);
    /// Its free space includes what is pending.
    Task<Result<DiskSpace>> measure(std::string log_dir);
    /// When the oldest deleted log began to arrive that is still worth waiting for, or kNever.
    [[nodiscard]] Instant oldest_arrival(const std::string& log_dir) const;
    /// Removing fewer bytes would not relieve the disk.
    Task<int64_t> min_useful_bytes(std::string log_dir);
    /// Removes deleted topics, oldest first and small ones last, until there is headroom. Returns
    /// the headroom, which is negative only if nothing more is worth removing now.
    Task<int64_t> make_space(std::string log_dir);

    const broker::Services& services_;
    Runtime& runtime_;
    Logger& log_;
    Gauge& size_;
    std::vector<broker::RemoteLogs*> remote_logs_;
    metadata::ImagePtr image_;
    /// By path.
    std::map<std::string, storage::ServedDirectory> directories_;
    std::map<std::string, PendingSpace> pending_space_;
    std::map<Key, Entry> entries_;
    /// The logs that are being set aside and their directories, in the order of that work.
    std::multimap<broker::PartitionKey, Arrival> arriving_;
    std::set<broker::PartitionKey> claimed_;
    /// Topics that are being undeleted, and until when.
    std::map<Uuid, Instant> held_;
    /// A log may have become removable.
    bool is_check_due_ = false;
    uint64_t last_serial_ = 0;
    Instant next_check_ = kNever;
    /// The checks in which a removal has failed, since the trash was last empty.
    uint64_t failed_removals_ = 0;
    Event changed_;
    Background background_;
    TrashMover mover_;
};

}  // namespace ottla::node
