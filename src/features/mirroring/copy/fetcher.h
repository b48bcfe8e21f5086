// SPDX-License-Identifier: Apache-2.0
// Fetcher: one connection and fetch session with a broker of the source, as a
// consumer. It appends like a producer, so it waits for the journal and uses no reserve. A partition
// that fails leaves it. It ends with its connection, or when it has been idle for a while.
//
// Invariant: a partition is copied only on a connection that was open when its comparison ended, so a
// restart of the source cannot go unnoticed. A batch of a transaction is taken only from a read_committed fetch.
#pragma once

#include <map>
#include <optional>

#include "base/background.h"
#include "base/fair_queue.h"
#include "client/connector.h"
#include "features/mirroring/copy/fetch_limits.h"
#include "features/mirroring/copy/led_partition.h"
#include "shard/replica_session.h"

namespace ottla::mirroring {

class Fetcher {
public:
    struct Target {
        Endpoint broker;
        /// Old records may come from a disk or a remote store, and must not delay new ones.
        bool is_for_backlog = false;
        bool has_topic_ids = false;
        /// For a read_committed fetch from its remote store, a source may search all later segments for aborted
        /// transactions. Amazon MSK therefore advises against it for topics without transactions.
        bool reads_uncommitted = false;
        auto operator<=>(const Target&) const = default;
    };

    Fetcher(const broker::Services& services,
            const Definition& mirror,
            FetchLimits& limits,
            Target target,
            const client::ConnectionOptions& options);

    Task<> run();
    void stop();
    [[nodiscard]] bool has_ended() const { return has_ended_; }
    [[nodiscard]] const Target& target() const { return target_; }

    /// False until the source has forgotten an earlier stay of the partition, and so will send its state.
    [[nodiscard]] bool accepts(const PartitionKey& key) const {
        return !has_ended_ && session_.requested(key) == nullptr;
    }
    [[nodiscard]] bool needs_comparison(const LedPartition& led) const;
    void add(const LedPartitionPtr& led, const Uuid& source_id);
    void remove(LedPartition& led);

private:
    Task<Status> fetch_until_idle();
    Task<Status> fetch_once();
    protocol::FetchRequest next_request();
    Task<Status> append(LedPartition& led, const Fetched& fetched, Instant sent);
    Task<> take(PartitionKey key, const Fetched& fetched, Instant sent);
    /// Sets the wait of the next request, and returns the pause before it.
    Duration pace(Duration took);
    Task<> wait_for_quotas(Duration pause, int64_t bytes);
    void want(const LedPartition& led);
    void drop(LedPartition& led, const Error& why);

    const broker::Services& services_;
    Runtime& runtime_;
    const Definition& mirror_;
    FetchLimits& limits_;
    const Target target_;
    client::Connector connector_;
    std::unique_ptr<client::Connection> connection_;
    Instant connected_at_ = kNever;
    /// It knows topics by their local ids.
    broker::ReplicaSession session_;
    std::map<PartitionKey, LedPartitionPtr> members_;
    /// What the source calls the topics, with either a name or an id, and the reverse.
    using SourceName = std::pair<std::string, Uuid>;
    std::map<Uuid, SourceName> source_names_;
    std::map<SourceName, Uuid> local_ids_;
    /// It follows what the link delivers.
    int64_t response_bytes_ = 256LL * 1024;
    /// A partition has advanced with the last response.
    bool has_progress_ = false;
    /// The request's max_wait_ms. It grows until the source can read its remote store in that time.
    Duration max_wait_;
    /// Responses in a row that came at once and had nothing new.
    uint64_t empty_responses_ = 0;
    Instant confirmed_at_ = kLongAgo;
    FairAccount account_;
    size_t admitted_bytes_ = 0;
    Event changed_;
    bool has_ended_ = false;
};

}  // namespace ottla::mirroring
