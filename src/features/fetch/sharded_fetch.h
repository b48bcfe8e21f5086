// SPDX-License-Identifier: Apache-2.0
// ShardedFetch: the FetchSet of one request whose partitions may lie on any shard. A read goes to every
// owning shard once, to all at the same time. A parked fetch waits on every shard for its share of the
// missing bytes; the first report ends all waits, and only the shards that reported are read again,
// unless the report has brought the records (shard_watch.h). Quiet shards stay watched for the next fetch
// (kept_watches.h).
//
// It holds no records while it is parked. Belongs to the shard of the connection.
#pragma once

#include <vector>

#include "features/fetch/shard_watches.h"
#include "server/context.h"
#include "server/fetch_planner.h"

namespace ottla::server {

class ShardedFetch final : public broker::FetchSet {
public:
    struct Item {
        broker::FetchPartition partition;
        replication::FetchAnswer result;
        /// False: `result` is an error that needed no shard.
        bool is_readable = false;
        /// `result` needs no read: its shard has confirmed or reported it during the last wait.
        bool is_current = false;
    };
    /// What is known before the first read.
    enum class Start : uint8_t {
        unknown,
        /// The reader has probably read everything: the call that takes the first look also waits.
        probably_at_end,
        /// The items' results are what the reader was last told, and it has read all of that.
        at_end,
    };

    /// `items`: in the order in which they get their share of `max_bytes`.
    ShardedFetch(const Context& context,
                 broker::PartitionReader& reader,
                 broker::FetchCaller caller,
                 std::vector<Item> items,
                 Start start);

    [[nodiscard]] const broker::FetchCaller& caller() const { return caller_; }
    [[nodiscard]] std::vector<Item>& items() { return items_; }
    /// Its last wait began with nothing to read, so the reader's next fetch is likely to wait too.
    [[nodiscard]] bool was_at_end() const { return was_at_end_; }
    [[nodiscard]] bool has_parked() const { return has_parked_; }
    /// The items as their results show them.
    [[nodiscard]] Watched watched() const;

    // FetchSet
    [[nodiscard]] bool needs_read() const override { return needs_read_; }
    [[nodiscard]] size_t wanted_bytes(size_t max_bytes) const override;
    void set_reserved(size_t bytes) override { reserved_bytes_ = bytes; }
    bool discard() override;
    Task<> read(size_t max_bytes, bool may_exceed) override;
    [[nodiscard]] broker::FetchProgress progress() const override;
    Task<bool> park(size_t missing_bytes, Instant deadline) override;

private:
    /// By shard: the most that it can find for the items that need a read.
    [[nodiscard]] std::vector<size_t> wanted_by_shard(size_t max_bytes) const;
    Task<> read_on_owners(ByOwner<broker::FetchPartition> wanted,
                          std::vector<size_t> max_bytes_by_shard,
                          bool may_exceed);
    Task<> read_first_batch();
    /// Until an update or the deadline, or until an adopted watch ends.
    Task<> wait_for_report(ShardWatches& watches, Instant deadline);
    /// Returns the number of items that were at their end when their watch began.
    size_t take_reports(const ShardWatches& watches, bool reads_all);
    [[nodiscard]] bool has_more(const Item& item) const;
    [[nodiscard]] ShardIndex owner_of(const Item& item) const {
        return reader_.router().owner_of(item.partition.key);
    }

    const Context context_;
    broker::PartitionReader& reader_;
    const broker::FetchCaller caller_;
    /// Of the metadata that the items were resolved with.
    const Offset image_end_;
    std::vector<Item> items_;
    /// Results that came with reports, by item, for the next read.
    std::vector<std::pair<size_t, replication::FetchAnswer>> reported_;
    size_t reserved_bytes_ = SIZE_MAX;
    bool needs_read_;
    /// False until the results come from a look at the partitions, or from the reader's session.
    bool has_results_;
    bool was_at_end_ = false;
    bool has_parked_ = false;
};

}  // namespace ottla::server
