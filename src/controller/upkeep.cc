// SPDX-License-Identifier: Apache-2.0
#include "controller/upkeep.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "base/coordinator_topics.h"
#include "base/interval.h"
#include "base/settings/replication.h"
#include "controller/placement.h"
#include "controller/slow_disks.h"
#include "controller/trash.h"
#include "metadata/extensions.h"
#include "metadata/new_addresses.h"

namespace ottla::controller {
namespace {

using MetadataRecords = std::vector<protocol::MetadataRecord>;

/// A broker has been live for this long before it gets leaderships back.
constexpr Duration kReturnDelay = std::chrono::seconds(3);
constexpr Duration kReturnCheckInterval = std::chrono::seconds(1);
/// Elections avoid slow disks by themselves. This finds new partitions, and members that were not heard at first.
constexpr Duration kSlowLeaderCheckInterval = std::chrono::milliseconds(500);
/// More returns in a row than this are a crash loop.
constexpr int kMaxReturns = 3;

bool takes_replicas(const metadata::MetadataImage& image, BrokerId broker) {
    return is_active(image, broker) && !is_cordoned(image, broker);
}

Duration balance_interval(const Settings& settings) {
    return interval_of<std::chrono::seconds>(
        settings.number(setting::kLeaderImbalanceCheckIntervalSeconds));
}

bool has_choice(const Controller& controller) { return controller.image().brokers.size() > 1; }

/// Who has the fewest replicas of the topic comes first.
std::vector<BrokerId> least_loaded(const metadata::MetadataImage& image,
                                   const std::map<BrokerId, size_t>& load) {
    std::vector<BrokerId> brokers;
    for (const auto& [id, broker] : image.brokers) {
        if (takes_replicas(image, id)) brokers.push_back(id);
    }
    const auto load_of = [&load](BrokerId broker) {
        const auto found = load.find(broker);
        return std::pair(found == load.end() ? size_t{0} : found->second, broker);
    };
    std::ranges::sort(brokers, {}, load_of);
    return brokers;
}

/// The first replica is the one that should lead: all partitions began with the same, and now each broker gets its
/// share. Who leads stays until leaders are balanced.
void share_preference(std::map<BrokerId, size_t>& preferred, std::vector<BrokerId>& replicas) {
    const auto least = std::ranges::min_element(
        replicas, {}, [&preferred](BrokerId one) { return preferred[one]; });
    if (preferred[*least] + 1 >= preferred[replicas.front()]) return;
    --preferred[replicas.front()];
    ++preferred[*least];
    std::rotate(replicas.begin(), least, least + 1);
}

void grow(const ElectionView& view, const metadata::Topic& topic, size_t wanted, Changes& changes) {
    std::map<BrokerId, size_t> load;
    std::map<BrokerId, size_t> preferred;
    for (const auto& [index, partition] : topic.partitions) {
        ++preferred[partition->replicas.front()];
        for (BrokerId replica : partition->replicas) ++load[replica];
    }
    for (const auto& [index, partition] : topic.partitions) {
        // One that grows already may grow further.
        const bool moves_away = !partition->removing_replicas.empty();
        if (moves_away || partition->replicas.size() >= wanted) continue;
        PartitionGoal goal(*partition, Cause::reassignment);
        while (goal.replicas.size() < wanted) {
            const BrokerId next =
                next_replica(view.image, least_loaded(view.image, load), goal.replicas);
            if (next == kNoBroker) break;
            ++load[next];
            goal.replicas.push_back(next);
            goal.adding.push_back(next);
        }
        if (goal.adding == partition->adding_replicas) continue;
        std::ranges::sort(goal.adding);
        share_preference(preferred, goal.replicas);
        changes.add(change_partition(view, topic, index, *partition, std::move(goal)));
    }
}

/// The leader that the partition should have, and can have now.
PartitionChange better_leader(const ElectionView& view,
                              const metadata::Topic& topic,
                              PartitionIndex index,
                              const metadata::Partition& partition) {
    if (partition.leader == kNoBroker) return elect(view, topic, index, partition, Cause::recovery);
    const BrokerId preferred = partition.replicas.front();
    const bool possible = partition.in_isr(preferred) && view.may_lead(partition, preferred) &&
                          view.is_heard(preferred);
    if (partition.leader == preferred || !possible) return {};
    PartitionGoal goal(partition, Cause::preferred);
    goal.election = Election::preferred;
    return change_partition(view, topic, index, partition, std::move(goal));
}

/// Moves the leaders that the metadata wants gone; as many as fit into one batch.
Changes review_leaders(const ElectionView& view) {
    Changes changes;
    for (const auto& [id, topic] : view.image.topics_by_id) {
        for (const auto& [index, partition] : topic->partitions) {
            if (changes.records.size() >= kMaxRecordsPerRequest) return changes;
            if (partition->isr.size() < 2) continue;
            if (view.is_slow(*partition, partition->leader)) {
                changes.add(elect(view, *topic, index, *partition, Cause::slow_disk));
            } else if (std::ranges::count(partition->removing_replicas, partition->leader) > 0 ||
                       metadata::has_new_address(view.image, partition->leader)) {
                changes.add(elect(view, *topic, index, *partition, Cause::reassignment));
            }
        }
    }
    return changes;
}

}  // namespace

Changes grow_internal_topics(const ElectionView& view, const Settings& settings) {
    size_t active = 0;
    for (const auto& [id, broker] : view.image.brokers) {
        active += takes_replicas(view.image, id) ? 1 : 0;
    }
    Changes changes;
    const auto grow_topic = [&](const CoordinatorTopic& one) {
        const metadata::TopicPtr topic = view.image.topic(one.name);
        const auto configured = static_cast<size_t>(settings.number(one.replication_factor));
        if (topic != nullptr) grow(view, *topic, std::min(configured, active), changes);
    };
    for (const CoordinatorTopic& one : kCoordinatorTopics) grow_topic(one);
    grow_topic(kRemoteMetadataTopic);
    const metadata::TopicPtr schemas = view.image.topic(metadata::kSchemasTopic);
    if (schemas && metadata::has_schema_registry(view.image))
        grow(view, *schemas, std::min(metadata::kSchemasReplicas, active), changes);
    return changes;
}

Changes balance_leaders(const ElectionView& view, bool moves_leaders) {
    Changes changes;
    for (const auto& [name, topic] : view.image.topics) {
        for (const auto& [index, partition] : topic->partitions) {
            if (changes.records.size() >= kMaxRecordsPerRequest) return changes;
            if (!moves_leaders && partition->leader != kNoBroker) continue;
            changes.add(better_leader(view, *topic, index, *partition));
        }
    }
    return changes;
}

void Upkeep::note_returns(const Controller& controller, Instant now) {
    const Settings& settings = controller.settings();
    if (!has_choice(controller) || !settings.flag(setting::kAutoLeaderRebalanceEnable) ||
        settings.is_set(setting::kLeaderImbalanceCheckIntervalSeconds)) {
        return;
    }
    const metadata::MetadataImage& image = controller.image();
    std::erase_if(returns_, [&image](const auto& one) { return !image.broker(one.first); });
    for (const auto& [id, broker] : image.brokers) {
        Return& known = returns_[id];
        if (!is_active(image, id) || controller.view().slow_disks->has_any_of(id) ||
            metadata::has_new_address(image, id)) {
            known.live_since.reset();
            known.awaits_leaderships = false;
        } else if (!known.live_since) {
            known.count =
                now - known.last_return < balance_interval(settings) ? known.count + 1 : 1;
            known.live_since = known.last_return = now;
            known.returned.clear();
            known.awaits_leaderships = known.count <= kMaxReturns;
            next_return_check_ = std::min(next_return_check_, now + kReturnDelay);
        }
    }
}

Changes Upkeep::return_leaderships(const Controller& controller, Instant now) {
    if (now < next_return_check_) return {};
    const ElectionView view = controller.view();
    Changes changes;
    std::set<BrokerId> waiting;
    for (const auto& [name, topic] : view.image.topics) {
        for (const auto& [index, partition] : topic->partitions) {
            const BrokerId preferred = partition->replicas.front();
            if (partition->leader == preferred || partition->leader == kNoBroker) continue;
            const auto known = returns_.find(preferred);
            if (known == returns_.end() || !known->second.awaits_leaderships) continue;
            if (known->second.returned.contains({topic->id, index})) continue;
            waiting.insert(preferred);
            if (now - known->second.last_return < kReturnDelay) continue;
            if (changes.records.size() >= kMaxRecordsPerRequest) return changes;
            PartitionChange change = better_leader(view, *topic, index, *partition);
            if (change.changes_anything()) known->second.returned.emplace(topic->id, index);
            changes.add(std::move(change));
        }
    }
    const Duration limit = balance_interval(controller.settings());
    for (auto& [id, known] : returns_) {
        known.awaits_leaderships = waiting.contains(id) && now - known.last_return < limit;
        if (!known.awaits_leaderships) known.returned.clear();
    }
    next_return_check_ = waiting.empty() ? kNever : now + kReturnCheckInterval;
    return changes;
}

Changes Upkeep::next(const Controller& controller, Instant now) {
    note_returns(controller, now);
    std::set<BrokerId> with_new_address;
    for (const auto& [id, broker] : controller.image().brokers) {
        if (metadata::has_new_address(controller.image(), id)) with_new_address.insert(id);
    }
    if (std::exchange(with_new_address_, with_new_address) != with_new_address)
        next_leader_review_ = now;
    if (Changes changes = controller.fence_silent(); !changes.empty()) return changes;
    const ElectionView view = controller.view();
    if (MetadataRecords records = update_slow_disks(view); !records.empty()) {
        next_leader_review_ = now;
        return {.records = std::move(records)};
    }
    if (now >= next_leader_review_) {
        Changes changes = review_leaders(view);
        // A full batch may have left some.
        if (changes.records.size() < kMaxRecordsPerRequest)
            next_leader_review_ =
                view.slow_disks->empty() ? kNever : now + kSlowLeaderCheckInterval;
        if (!changes.empty()) return changes;
    }
    if (Changes changes = grow_internal_topics(view, controller.settings()); !changes.empty())
        return changes;
    if (Changes changes = return_leaderships(controller, now); !changes.empty()) return changes;
    if (!has_choice(controller) || now < balanced_ + balance_interval(controller.settings())) {
        return {};
    }
    Changes changes =
        balance_leaders(view, controller.settings().flag(setting::kAutoLeaderRebalanceEnable));
    if (changes.records.size() < kMaxRecordsPerRequest) balanced_ = now;
    return changes;
}

MetadataRecords Upkeep::expire_trash(const Controller& controller,
                                     Instant now,
                                     WallTime wall_time) {
    constexpr int64_t kMaxWaitMs = 600'000;  // The wall clock may step.
    TrashExpiry expiry = ottla::controller::expire_trash(controller, wall_time);
    trash_configs_ = controller.image().configs;
    trash_checked_ = now;
    const int64_t wait = std::clamp<int64_t>(expiry.next.value() - wall_time.value(), 0, kMaxWaitMs);
    next_expiry_ = expiry.next == TrashExpiry().next ? kNever : now + std::chrono::milliseconds(wait);
    return std::move(expiry.records);
}

void Upkeep::retry_trash(Instant now) {
    trash_checked_ = now;
    next_expiry_ = std::min(next_expiry_, now + std::chrono::seconds(10));
}

Instant Upkeep::trash_due(const Controller& controller) const {
    const Instant earliest = trash_checked_ + std::chrono::seconds(1);
    const bool is_unchanged = trash_configs_.is_same(controller.image().configs);
    return is_unchanged ? std::max(next_expiry_, earliest) : earliest;
}

Instant Upkeep::due(const Controller& controller, Instant now) const {
    const Instant turn = controller.watches_brokers() ? now + controller.sessions().turn() : kNever;
    if (!has_choice(controller)) return turn;
    return std::min(
        {turn, next_return_check_, balanced_ + balance_interval(controller.settings())});
}

}  // namespace ottla::controller
