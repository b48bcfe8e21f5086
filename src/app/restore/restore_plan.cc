// SPDX-License-Identifier: Apache-2.0
#include "app/restore/restore_plan.h"

#include <fmt/ranges.h>

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string_view>
#include <variant>

#include "app/restore/hashed_id.h"
#include "base/uuid.h"
#include "metadata/backup.h"
#include "metadata/effective_settings.h"
#include "metadata/extensions.h"
#include "remote/backup/saved_metadata.h"
#include "remote/format/metadata_events.h"

namespace ottla::app::restore {

namespace {

/// The old cluster may have gone on after its last backup.
constexpr int64_t kProducerIdJump = 1'000'000'000;

/// A broker that stays keeps its replicas, and each new one takes those of one that is gone.
std::map<int32_t, int32_t> successors_of(const std::set<int32_t>& old_brokers,
                                         const std::set<int32_t>& brokers) {
    std::vector<int32_t> added;
    std::ranges::set_difference(brokers, old_brokers, std::back_inserter(added));
    std::map<int32_t, int32_t> successors;
    auto next = added.begin();
    for (const int32_t old : old_brokers) {
        if (brokers.contains(old)) {
            successors[old] = old;
        } else if (next != added.end()) {
            successors[old] = *next++;
        }
    }
    return successors;
}

void place_replicas(RestorePlan& plan) {
    const auto successors = successors_of(brokers_of(plan.image), plan.brokers);
    const std::vector<int32_t> brokers(plan.brokers.begin(), plan.brokers.end());
    size_t next = 0;
    for (RestoredPartition& partition : plan.partitions) {
        const auto& old =
            plan.image.partition(partition.name.topic, partition.name.index)->replicas;
        for (const BrokerId broker : old) {
            if (successors.contains(broker.value()))
                partition.replicas.push_back(successors.at(broker.value()));
        }
        while (partition.replicas.size() < std::min(old.size(), brokers.size())) {
            const int32_t broker = brokers[next++ % brokers.size()];
            if (std::ranges::count(partition.replicas, broker) == 0)
                partition.replicas.push_back(broker);
        }
    }
}

/// A fenced registration. Its incarnation id marks the broker as one that has not started since the restore.
protocol::RegisterBrokerRecord placeholder_for(const RestorePlan& plan, int32_t broker) {
    protocol::RegisterBrokerRecord record;
    record.broker_id = broker;
    record.incarnation_id = plan.id;
    record.log_dirs = {plan.directory_id(broker, 0)};
    for (const auto& [name, level] : plan.image.features)
        record.features.push_back({name, level, level});
    return record;
}

}  // namespace

Status RestorePlan::configure(metadata::ResourceType type,
                              const std::string& name,
                              const metadata::ConfigValues& values) {
    metadata::MetadataDelta delta(image);
    for (const auto& [key, value] : values)
        TRY_STATUS(
            delta.replay(protocol::ConfigRecord{static_cast<int8_t>(type), name, key, value}));
    image = delta.after();
    return {};
}

Uuid RestorePlan::old_id() const { return image.topic(remote::kMetadataTopic)->id; }

bool RestorePlan::is_confirmed(const RestoredPartition& partition) const {
    const auto confirms = [this](BrokerId replica) {
        const metadata::Broker* const broker = image.broker(replica);
        if (broker == nullptr) return true;
        const auto version = broker->features.find(metadata::kOttlaVersion);
        return version != broker->features.end() &&
               version->second.max >= metadata::kConfirmedBackupLevel;
    };
    return std::ranges::all_of(
        image.partition(partition.name.topic, partition.name.index)->replicas, confirms);
}

const RestoredPartition* RestorePlan::find(const metadata::TopicPtr& topic, int32_t index) const {
    if (!topic) return nullptr;
    const remote::RemotePartition name{topic->name, topic->id, PartitionIndex{index}};
    const auto found = std::ranges::lower_bound(partitions, name, {}, &RestoredPartition::name);
    return found != partitions.end() && found->name == name ? &*found : nullptr;
}

Uuid RestorePlan::directory_id(int32_t broker, size_t index) const {
    return hashed_id(fmt::format("{} {} {}", to_string(id), broker, index));
}

Settings old_settings(const RestorePlan& plan) {
    return metadata::EffectiveSettings({}, kNoBroker).at(plan.image).settings();
}

std::set<int32_t> brokers_of(const metadata::MetadataImage& image) {
    std::set<int32_t> brokers;
    for (const metadata::Broker* broker : image.live_brokers()) brokers.insert(broker->id.value());
    for (const auto& [name, topic] : image.topics) {
        for (const auto& [index, partition] : topic->partitions) {
            for (const BrokerId broker : partition->replicas) brokers.insert(broker.value());
        }
    }
    return brokers;
}

void finish_plan(RestorePlan& plan) {
    place_replicas(plan);
    std::string inputs = fmt::format(
        "{} {} {} {} {} {}\n", plan.cluster_id, to_string(plan.old_id()), plan.point_key,
        remote::point_key(plan.last_point), plan.lost_secrets, fmt::join(plan.brokers, ","));
    for (RestoredPartition& partition : plan.partitions) {
        const int64_t saved =
            plan.image.partition(partition.name.topic, partition.name.index)->leader_epoch.value();
        int64_t described = partition.stored ? partition.stored->leader_epoch.value() : 0;
        if (!partition.segments.empty())
            described =
                std::max<int64_t>(described, partition.segments.back().epochs.back().epoch.value());
        if (partition.head.tail)
            described = std::max<int64_t>(described, partition.head.tail->last_epoch.value());
        // An earlier restore of the same point has used epochs too.
        const metadata::TopicPtr last = plan.last_image.topic(partition.name.topic_id);
        if (const auto* const same = last ? last->partition(partition.name.index) : nullptr)
            described = std::max<int64_t>(described, same->leader_epoch.value());
        partition.epoch =
            LeaderEpoch{static_cast<int32_t>(std::max(saved, described) + kLeaderEpochJump)};
        plan.time = std::max(plan.time, partition.head.written);
        inputs += fmt::format("{} {} {} {}\n", partition.head.written.value(),
                              partition.head.aborted.size(), partition.head.log_start.value(),
                              partition.end().value());
    }
    for (const controller::FirstUser& user : plan.first_users) inputs += user.name + '\n';
    // The nodes of a rehearsal may find different rights, and agree on them when they start.
    inputs += fmt::format("{} {} {}", plan.rights.are_of_point,
                          remote::is_rehearsal(plan.image) ? 0 : plan.rights.records.size(),
                          fmt::join(plan.selection, ","));
    plan.id = hashed_id(inputs);
}

std::vector<protocol::MetadataRecord> snapshot_records(const RestorePlan& plan,
                                                       const metadata::MetadataImage& rights) {
    metadata::MetadataImage image = plan.image;
    image.acls = rights.acls;
    image.scram_credentials = rights.scram_credentials;
    image.delegation_tokens = rights.delegation_tokens;
    image.brokers = {};
    image.next_producer_id =
        std::max(image.next_producer_id, plan.last_image.next_producer_id) + kProducerIdJump;
    std::vector<protocol::MetadataRecord> records = metadata::records_of(image);
    for (protocol::MetadataRecord& record : records) {
        if (auto* const topic = std::get_if<protocol::TopicRecord>(&record))
            topic->topic_id = plan.new_topic_id(topic->topic_id);
        auto* const partition = std::get_if<protocol::PartitionRecord>(&record);
        if (partition == nullptr) continue;
        const RestoredPartition& restored =
            *plan.find(image.topic(partition->topic_id), partition->partition_id);
        partition->topic_id = plan.new_topic_id(partition->topic_id);
        partition->leader_epoch = restored.epoch.value();
        partition->isr = partition->replicas = restored.replicas;
        partition->directories.clear();
        for (const int32_t broker : restored.replicas)
            partition->directories.push_back(plan.directory_id(broker, 0));
    }
    for (const int32_t broker : plan.brokers) records.emplace_back(placeholder_for(plan, broker));
    std::ranges::move(first_user_records(plan), std::back_inserter(records));
    return records;
}

std::vector<protocol::MetadataRecord> first_user_records(const RestorePlan& plan) {
    std::vector<protocol::MetadataRecord> records;
    for (const controller::FirstUser& user : plan.first_users)
        std::ranges::move(
            controller::credentials_of(user, hashed_id(to_string(plan.id) + user.name)),
            std::back_inserter(records));
    return records;
}

}  // namespace ottla::app::restore
