// SPDX-License-Identifier: Apache-2.0
// TopicFollower: reads all partitions of an internal topic from their leaders, from the start and for as long as the node
// runs, whether or not it has a replica. It keeps one long poll for each leader.
//
// Invariant: between two resets, the listener gets each committed record of a partition once, in order.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/background.h"
#include "shard/topic_client.h"

namespace ottla::broker {

class TopicFollower {
public:
    struct Record {
        Offset offset;
        std::optional<Buffer> key;
        std::optional<Buffer> value;
        WallTime timestamp{};
    };
    /// One call at a time.
    class Listener {
    public:
        /// After an error, the records come again.
        virtual Task<Status> on_records(PartitionIndex index, std::vector<Record> records) = 0;
        /// The topic was deleted or has lost records. Everything is read again.
        virtual Task<> on_reset() = 0;

    protected:
        ~Listener() = default;
    };

    TopicFollower(const Services& services,
                  TopicClient& client,
                  Background& background,
                  std::string topic,
                  Listener& listener);

    /// For each metadata image.
    void follow_leaders();
    /// For a compacted topic: after so long without a fetch, tombstones may be gone, so everything is read again.
    void reread_after(Duration gap) { max_gap_ = gap; }
    /// Whether the listener's records are from this topic, and not from an earlier one of its name.
    [[nodiscard]] bool follows(const Uuid& topic_id) const { return topic_id == topic_id_; }
    /// Returns when the listener has the records below `end`. Fails if no record arrives for some seconds.
    Task<Status> wait_for(PartitionKey key, Offset end);

private:
    /// A leader, and if that is this broker, its shard.
    using Source = std::pair<BrokerId, ShardIndex>;

    [[nodiscard]] std::map<Source, std::vector<PartitionIndex>> current_sources() const;
    Task<> follow(Source source);
    Task<Status> poll(std::vector<PartitionIndex> partitions);
    Task<Status> apply(TopicClient::Fetched fetched);
    Task<> reset(Uuid topic_id, std::string_view why = "was deleted or has lost committed records");

    const Services& services_;
    TopicClient& client_;
    Background& background_;
    const std::string topic_;
    Listener& listener_;
    Uuid topic_id_;
    std::map<PartitionIndex, Offset> positions_;
    std::set<Source> followed_;
    Duration max_gap_ = Duration::max();
    Instant fetched_at_;
    uint64_t resets_ = 0;
    std::map<PartitionIndex, Error> errors_;
    /// Held while the listener is called.
    Budget applying_;
    Event advanced_;
};

}  // namespace ottla::broker
