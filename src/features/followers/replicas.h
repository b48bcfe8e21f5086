// SPDX-License-Identifier: Apache-2.0
// Replicas: what a shard does for its partitions because other brokers have replicas of them.
//
//   partitions that follow   a ReplicaFetcher for each leader
//   partitions that lead     what followers fetch (replica_feed.h). ISR changes go to the controller
//                            (isr_proposer.h); who lags or may join is found out as time and metadata go on
//   damaged partitions       are copied again from their leaders (replica_repairs.h)
//
// Partitions tell it in the middle of their own work (replication::ReplicaLink), so it takes note and acts in
// coroutines of its own. A broker whose partitions have no other replica runs none. Belongs to the shard.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "features/fetch/replica_feed.h"
#include "features/followers/departures.h"
#include "features/followers/isr_proposer.h"
#include "features/followers/replica_repairs.h"
#include "features/followers/replication_rates.h"
#include "metadata/image.h"
#include "ottla/settings.h"
#include "ottla/sync.h"
#include "replication/isolation.h"
#include "replication/partition.h"
#include "shard/placement.h"

namespace ottla::broker {

class ReplicaFetcher;
class Shard;

class Replicas final : public replication::ReplicaLink {
public:
    explicit Replicas(Shard& shard);
    ~Replicas();
    Replicas(const Replicas&) = delete;
    Replicas& operator=(const Replicas&) = delete;

    /// Called before roles change to those of this image.
    void prepare_roles(const metadata::MetadataImage& image) { newest_topics_ = image.topics; }
    /// The shard shows this image now.
    void follow(const metadata::MetadataImage& image, const Settings& settings);
    /// This directory's journal has begun: what is fetched can become durable. Before that nobody follows there,
    /// or it would join the ISR and hold up producers until a long recovery is over.
    void begin_following(const std::string& log_dir);
    [[nodiscard]] bool may_follow(const std::string& log_dir) const {
        return open_directories_.contains(log_dir);
    }
    /// What followers fetch here.
    [[nodiscard]] ReplicaFeeds& feeds() { return feeds_; }
    [[nodiscard]] ReplicaRepairs& repairs() { return repairs_; }
    [[nodiscard]] replication::Isolation& isolation() { return isolation_; }
    /// What a follower reads here. It gets nothing for now of a throttled partition that is over its rate.
    Task<replication::FetchAnswer> read(replication::Partition& partition,
                                        replication::FetchAsk ask);
    /// How long this replica of a throttled partition may not ask its leader for more; zero: it may.
    [[nodiscard]] Duration pause_of(const replication::Partition& partition);
    /// So much came from its leader.
    void fetched(const replication::Partition& partition, size_t bytes);
    /// A leader's connection has just failed and the image still shows that broker: an election is likely to follow
    /// in a moment. True for well under a second.
    [[nodiscard]] bool expects_election() const;
    [[nodiscard]] bool follows_any() const { return !followed_.empty(); }
    [[nodiscard]] const Departures& departures() const { return departures_; }
    /// This shard's copy of ControllerLink::metadata_valid_until.
    [[nodiscard]] bool has_current_metadata(Instant now) const { return now < valid_until_; }
    void extend_metadata_validity(Instant until) { valid_until_ = std::max(valid_until_, until); }
    /// Nothing is fetched or proposed any more, and nothing of it runs when it returns.
    Task<> close();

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

    Shard& shard_;
    ReplicaFeeds feeds_;
    ReplicaRepairs repairs_;
    IsrProposer proposer_;
    ReplicationRates rates_;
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
    Instant valid_until_;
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
