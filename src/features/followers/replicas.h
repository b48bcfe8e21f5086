// SPDX-License-Identifier: Apache-2.0
// Replicas: what a shard does for its partitions because other brokers have replicas of them.
//
//   partitions that follow   a ReplicaFetcher for each leader
//   partitions that lead     ISR changes go to the controller (isr_proposer.h);
//                            who lags or may join is found out as time and metadata go on
//   damaged partitions       are copied again from their leaders (replica_repairs.h)
//
// Partitions tell it in the middle of their own work (replication::ReplicaLink), so it takes note and acts in
// coroutines of its own. A broker whose partitions have no other replica runs none. Belongs to the shard.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "contracts/replica_status.h"
#include "features/followers/departures.h"
#include "features/followers/fetcher_settings.h"
#include "features/followers/isr_proposer.h"
#include "features/followers/move_throttle.h"
#include "features/followers/replica_repairs.h"
#include "features/followers/replication_rates.h"
#include "metadata/image.h"
#include "ottla/settings.h"
#include "ottla/sync.h"
#include "replication/isolation.h"
#include "replication/partition.h"
#include "shard/feature.h"
#include "shard/placement.h"
#include "shard/replica_events.h"

namespace ottla::broker {

class ReplicaFetcher;

class Replicas final : public Feature,
                       public ReplicaStatus,
                       public ReplicaEvents,
                       public replication::ReplicaLink {
public:
    explicit Replicas(const Services& services);
    ~Replicas() override;

    // For the fetchers.
    [[nodiscard]] bool may_follow(const std::string& log_dir) const {
        return open_directories_.contains(log_dir);
    }
    [[nodiscard]] const FetcherSettings& fetcher_settings() const { return fetcher_settings_; }
    /// The disk of this replica is marked as slow.
    [[nodiscard]] bool is_on_slow_disk(const replication::Partition& partition) const;
    [[nodiscard]] ReplicaRepairs& repairs() { return repairs_; }
    /// How long this replica of a throttled partition may not ask its leader for more; zero: it may.
    [[nodiscard]] Duration pause_of(const replication::Partition& partition);
    /// So much came from its leader.
    void fetched(const replication::Partition& partition, size_t bytes);

    // Feature
    void on_metadata(const metadata::MetadataImage& image) override;
    /// Nothing is fetched or proposed any more, and nothing of it runs when it returns.
    Task<> resign() override;

    // ReplicaStatus
    replication::Isolation& isolation() override { return isolation_; }
    bool is_going_offline(replication::Partition& partition) const override {
        return repairs_.is_giving_way(partition);
    }
    Task<replication::FetchAnswer> read(replication::Partition& partition,
                                        replication::FetchAsk ask) override;
    [[nodiscard]] bool expects_election() const override;
    [[nodiscard]] bool follows_any() const override { return !followed_.empty(); }
    [[nodiscard]] std::vector<BrokerId> recently_fenced() const override {
        return departures_.still_listed(runtime().now());
    }

    // ReplicaEvents
    void prepare_roles(const metadata::MetadataImage& image) override {
        newest_topics_ = image.topics;
    }
    void begin_following(const std::string& log_dir) override;
    void set_directory_full(const std::string& log_dir, bool is_full) override {
        repairs_.set_full(log_dir, is_full);
    }
    void log_unusable(const TopicPartition& name) override { repairs_.found_unusable(name); }
    void segment_damaged(const std::string& path, bool is_unreadable) override {
        repairs_.segment_damaged(path, is_unreadable);
    }
    void set_quorum_heard(bool is_heard, Duration limit) override {
        isolation_.set_quorum_heard(is_heard, limit);
    }

    // replication::ReplicaLink
    void role_changed(replication::Partition& partition) override;
    void isr_proposed(replication::Partition& partition) override;
    void follower_moved(replication::Partition& partition) override;

private:
    struct Followed {
        BrokerId leader = kNoBroker;
        LeaderEpoch epoch;
        bool operator==(const Followed&) const = default;
    };
    using Brokers = decltype(metadata::MetadataImage::brokers);
    using Topics = decltype(metadata::MetadataImage::topics);

    [[nodiscard]] ReplicaFetcher& fetcher_for(BrokerId leader);
    void follow_leader(const PartitionKey& key, const Followed& now);
    Task<> review_loop();
    /// All of them, or those whose ISR is incomplete or changing.
    Task<> review(bool all);
    void take_brokers(const metadata::MetadataImage& image);

    const NodeFacts& node_;
    const MetadataView& metadata_;
    PartitionTable& partitions_;
    /// For the fetchers, which are made later.
    const Services& services_;
    FetcherSettings fetcher_settings_;
    ReplicaRepairs repairs_;
    IsrProposer proposer_;
    ReplicationRates rates_;
    MoveThrottle moves_;
    replication::Isolation isolation_;
    std::map<BrokerId, std::unique_ptr<ReplicaFetcher>> fetchers_;
    std::map<PartitionKey, Followed> followed_;
    /// Led here, with replicas elsewhere.
    std::set<PartitionKey> led_;
    /// Of them, those whose ISR is not complete: time may change that soon.
    std::set<PartitionKey> under_replicated_;
    std::set<std::string> open_directories_;
    Departures departures_;
    Brokers brokers_;
    replication::ActiveBrokersPtr active_;
    Topics topics_;
    /// Of the image whose roles are being set.
    Topics newest_topics_;
    bool is_reviewing_ = false;
    bool is_closing_ = false;
    bool brokers_changed_ = false;
    Event changed_;
    Gate inside_;
};

}  // namespace ottla::broker
