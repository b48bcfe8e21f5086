// SPDX-License-Identifier: Apache-2.0
#include "features/followers/replicas.h"

#include <algorithm>

#include "base/interval.h"
#include "base/settings/balancer.h"
#include "base/settings/replication.h"
#include "config/node_facts.h"
#include "features/followers/replica_fetcher.h"
#include "metadata/directory_ids.h"
#include "replication/partition_metadata.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"
#include "shard/shard_router.h"

namespace ottla::broker {

namespace {

using namespace std::chrono_literals;
using replication::Partition;

/// Between two looks at partitions whose ISR is not complete.
constexpr Duration kSoon = 500ms;
/// From the death of a broker until others lead for it, also if it was the active controller.
constexpr Duration kLongestElection = 600ms;
constexpr size_t kReviewsInTurn = 256;

PartitionKey key_of(const Partition& partition) {
    return {partition.topic_id(), partition.log_name().partition};
}

bool is_in_sync(const Partition& partition, BrokerId replica) {
    const std::vector<BrokerId>& isr = partition.leadership().in_sync_replicas;
    return std::ranges::find(isr, replica) != isr.end();
}

}  // namespace

Replicas::Replicas(const Services& services)
    : Feature(services),
      node_(services.node),
      metadata_(services.metadata),
      partitions_(services.partitions),
      services_(services),
      fetcher_settings_(services.metadata.settings()),
      repairs_(services),
      proposer_(services),
      changed_(runtime()),
      inside_(runtime()) {
    replication::ReplicaSurroundings& surroundings = partitions_.surroundings();
    partitions_.set_replica_events(*this);
    surroundings.link = this;
    surroundings.witness = node_.witness;
    surroundings.terms.faults = node_.faults;
}

Replicas::~Replicas() = default;

bool Replicas::expects_election() const {
    for (const auto& [leader, fetcher] : fetchers_) {
        const std::optional<Instant>& lost = fetcher->lost_at();
        if (!lost || runtime().now() - *lost >= kLongestElection) continue;
        const metadata::MetadataImage& image = metadata_.image();
        if (image.is_alive(leader) && !image.broker(leader)->in_controlled_shutdown) return true;
    }
    return false;
}

void Replicas::begin_following(const std::string& log_dir) {
    open_directories_.insert(log_dir);
    for (auto& [leader, fetcher] : fetchers_) fetcher->look_again();
}

void Replicas::take_brokers(const metadata::MetadataImage& image) {
    brokers_ = image.brokers;
    for (const auto& [id, broker] : image.brokers) {
        if (broker->fenced) {
            departures_.left(id, runtime().now());
        } else {
            departures_.is_there(id, runtime().now());
        }
    }
    active_ = replication::active_brokers(image);
    brokers_changed_ = true;
    changed_.notify_all();
}

void Replicas::on_metadata(const metadata::MetadataImage& image) {
    const Settings& settings = metadata_.settings();
    replication::ReplicaTerms& terms = partitions_.surroundings().terms;
    terms.max_lag = interval_of(settings.number(setting::kReplicaLagTimeMaxMs));
    fetcher_settings_ = FetcherSettings(settings);
    rates_.follow(settings, router().count());
    moves_.follow(image, node_.id, settings.number(setting::kOttlaBalancerBytesPerSecond),
                  runtime().now());
    const bool others = !brokers_.is_same(image.brokers);
    if (others || !topics_.is_same(image.topics)) {
        for (auto& [leader, fetcher] : fetchers_) fetcher->metadata_changed();
    }
    topics_ = image.topics;
    newest_topics_ = image.topics;
    if (others || (active_ && active_->slow_disks != metadata::SlowDisks(image))) take_brokers(image);
}

Task<> Replicas::resign() {
    is_closing_ = true;
    changed_.notify_all();
    for (auto& [leader, fetcher] : fetchers_) co_await fetcher->close();
    co_await repairs_.close();
    co_await proposer_.close();
    co_await inside_.close();
}

ReplicaFetcher& Replicas::fetcher_for(BrokerId leader) {
    auto& fetcher = fetchers_[leader];
    if (!fetcher) fetcher = std::make_unique<ReplicaFetcher>(services_, *this, leader);
    return *fetcher;
}

void Replicas::follow_leader(const PartitionKey& key, const Followed& now) {
    const auto before = followed_.find(key);
    if (before != followed_.end()) {
        if (before->second == now) return;
        if (before->second.leader != now.leader) fetcher_for(before->second.leader).leave(key);
        followed_.erase(before);
    }
    if (now.leader == kNoBroker) return;
    followed_.emplace(key, now);
    fetcher_for(now.leader).follow(key);
}

void Replicas::role_changed(Partition& partition) {
    if (is_closing_) return;
    const PartitionKey key = key_of(partition);
    const replication::Leadership& now = partition.leadership();
    follow_leader(key, {partition.is_following() ? now.leader : kNoBroker, now.epoch});
    if (const metadata::TopicPtr* const topic = newest_topics_.find(partition.log_name().topic)) {
        const metadata::Partition* const state = (*topic)->partition(key.index);
        if (state != nullptr && state->directory_of(node_.id) == metadata::kLostDirectory) {
            repairs_.found_offline(partition.log_name());
        }
    }
    repairs_.look_at(partition);
    const bool leads = now.leader == node_.id && now.replicas.size() > 1;
    under_replicated_.erase(key);
    if (!leads) {
        led_.erase(key);
        return;
    }
    led_.insert(key);
    if (!partition.replicas().has_full_isr()) under_replicated_.insert(key);
    // Its log was opened late, in the role of an older image.
    if (active_ && now.active && now.active->image_end < active_->image_end) {
        brokers_changed_ = true;
        changed_.notify_all();
    }
    if (std::exchange(is_reviewing_, true)) return;
    runtime().spawn(review_loop());
}

void Replicas::follower_moved(Partition& partition) {
    const auto followed = followed_.find(key_of(partition));
    if (followed != followed_.end()) fetcher_for(followed->second.leader).moved(followed->first);
}

void Replicas::isr_proposed(Partition& partition) {
    if (is_closing_) return;
    const PartitionKey key = key_of(partition);
    proposer_.enqueue(key);
    if (led_.contains(key)) under_replicated_.insert(key);
}

Task<replication::FetchAnswer> Replicas::read(Partition& partition, replication::FetchAsk ask) {
    const Runtime& runtime = router().runtime();
    // A parked fetch is read again when records come: only one that has caught up proves that its follower is there.
    if (ask.from == partition.log().log_end()) isolation_.follower_heard(runtime.now());
    const bool is_throttled = partition.config().is_throttled_leader;
    const bool may_wait = is_throttled && !is_in_sync(partition, ask.replica);
    if (may_wait && rates_.pause(ReplicationSide::leader, runtime.now()) > Duration{}) {
        ask.max_bytes = 0;
        ask.at_least_one = false;
    }
    auto reading = partition.fetch(std::move(ask));
    replication::FetchAnswer answer = co_await std::move(reading);
    if (is_throttled) rates_.record(ReplicationSide::leader, answer.records.size(), runtime.now());
    co_return answer;
}

bool Replicas::is_on_slow_disk(const Partition& partition) const {
    if (!active_ || active_->slow_disks.empty()) return false;
    const metadata::TopicPtr topic = metadata_.image().topic(partition.topic_id());
    const metadata::Partition* const state =
        topic ? topic->partition(partition.log_name().partition) : nullptr;
    return state != nullptr && active_->slow_disks.has_replica(*state, node_.id);
}

Duration Replicas::pause_of(const Partition& partition) {
    if (const Duration pause = moves_.pause(key_of(partition), runtime().now()); pause > Duration{})
        return pause;
    const bool may_wait =
        partition.config().is_throttled_follower && !is_in_sync(partition, node_.id);
    return may_wait ? rates_.pause(ReplicationSide::follower, runtime().now()) : Duration{};
}

void Replicas::fetched(const Partition& partition, size_t bytes) {
    moves_.record(key_of(partition), bytes, runtime().now());
    if (!partition.config().is_throttled_follower) return;
    rates_.record(ReplicationSide::follower, bytes, runtime().now());
}

Task<> Replicas::review_loop() {
    const Gate::Pass inside = inside_.enter();
    Runtime& runtime = router().runtime();
    const auto half_lag = [this] { return partitions_.surroundings().terms.max_lag / 2; };
    Instant all_at = runtime.now() + half_lag();
    co_await runtime.yield();  // Whoever called is in the middle of changing roles.
    while (!is_closing_ && !led_.empty()) {
        const Instant soon = runtime.now() + kSoon;
        if (!brokers_changed_) {
            auto news = changed_.wait();
            auto time =
                runtime.sleep_until(under_replicated_.empty() ? all_at : std::min(all_at, soon));
            (void)co_await when_any(news, time);
        }
        const bool all = std::exchange(brokers_changed_, false) || runtime.now() >= all_at;
        if (all) all_at = runtime.now() + half_lag();
        auto reviewing = review(all);
        co_await std::move(reviewing);
    }
    is_reviewing_ = false;
}

Task<> Replicas::review(bool all) {
    const std::set<PartitionKey>& keys = all ? led_ : under_replicated_;
    size_t done = 0;
    for (auto at = keys.begin(); at != keys.end();) {
        const PartitionKey key = *at;
        if (Partition* const partition = partitions_.find(key)) {
            if (active_) partition->apply_brokers(active_);
            partition->review_replicas();
            if (partition->replicas().has_full_isr()) {
                under_replicated_.erase(key);
            } else {
                under_replicated_.insert(key);
            }
        }
        if (++done % kReviewsInTurn == 0) co_await runtime().yield();
        at = keys.upper_bound(key);  // They come and go meanwhile.
    }
}

}  // namespace ottla::broker
