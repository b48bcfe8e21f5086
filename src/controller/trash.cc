// SPDX-License-Identifier: Apache-2.0
#include "controller/trash.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <ranges>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "base/coordinator_topics.h"
#include "base/numbers.h"
#include "base/settings/topic.h"
#include "base/uuid.h"
#include "controller/placement.h"
#include "controller/refusal.h"
#include "controller/tiering_rules.h"
#include "metadata/extensions.h"
#include "metadata/mirrors.h"
#include "metadata/name_case.h"
#include "metadata/trash.h"
#include "metadata/undelete.h"

namespace ottla::controller {
namespace {

using metadata::ConfigValues;
using metadata::MetadataImage;
using metadata::TrashEntry;
using Records = std::vector<protocol::MetadataRecord>;
using Undelete = protocol::CreateTopicsRequest::CreatableTopic;
using Copy = protocol::CreateTopicsRequest::OttlaCopy;

constexpr auto kTopicResource = static_cast<int8_t>(metadata::ResourceType::topic);
constexpr int64_t kDayMs = 86'400'000;
/// For this long, a node or a store that was down still learns that a topic is gone for good.
constexpr int64_t kMarkerRetentionMs = 30 * kDayMs;

ConfigValues marker(std::string_view key, int64_t value) {
    return {{std::string(key), std::to_string(value)}};
}

/// Only the objects in a remote store need evidence after the entry has gone.
ConfigValues expired_entry(const MetadataImage& image, WallTime now) {
    if (!image.topic(kRemoteMetadataTopic.name)) return {};
    return marker(metadata::kTrashExpired, now.value());
}

void replace_entry(const MetadataImage& image,
                   const Uuid& id,
                   const ConfigValues& values,
                   Records& records) {
    const std::string name = TrashEntry::resource_name(id);
    const ConfigValues& old = image.config(metadata::ResourceType::topic, name);
    if (old == values) return;
    for (const auto& [key, value] : values)
        records.emplace_back(protocol::ConfigRecord{kTopicResource, name, key, value});
    for (const auto& [key, value] : std::views::reverse(old)) {
        if (!values.contains(key))
            records.emplace_back(protocol::ConfigRecord{kTopicResource, name, key, std::nullopt});
    }
}

/// What stays in the entry of an undeleted topic while that exists.
ConfigValues live_entry(const MetadataImage& image, const Uuid& id) {
    const TrashEntry entry(image, id);
    if (!entry.number(metadata::kTrashRestored) || !image.topic(id)) return {};
    ConfigValues values = entry.values();
    std::erase_if(values, [](const auto& one) {
        return one.first != metadata::kTrashRestored && one.first != metadata::kTrashUnverified;
    });
    return values;
}

struct PartitionCopies {
    metadata::DeletedPartition before;
    std::vector<Copy> copies;
};

auto rank_of(const Copy& copy) {
    return std::tuple(copy.is_complete, copy.last_epoch, copy.end_offset);
}

/// The copies on active brokers, the best first.
Result<std::vector<PartitionCopies>> sort_copies(const MetadataImage& image,
                                                 const Undelete& wanted) {
    const TrashEntry entry(image, wanted.ottla_undelete_id);
    const bool adopts = !entry.deleted();
    std::vector<PartitionCopies> partitions;
    for (metadata::DeletedPartition& one : entry.partitions())
        partitions.push_back({std::move(one), {}});
    for (Copy copy : wanted.ottla_copies) {
        if (copy.partition < 0 || copy.partition >= metadata::kMaxTrashPartitions)
            return fail(ErrorCode::invalid_request,
                        fmt::format("Invalid partition {}.", copy.partition));
        const auto index = static_cast<size_t>(copy.partition);
        if (index >= partitions.size()) partitions.resize(index + 1);
        const BrokerId broker{copy.broker_id};
        if (!is_active(image, broker) || !serves(*image.broker(broker), copy.directory)) {
            if (wanted.ottla_accept_loss || !adopts) continue;
            return fail(ErrorCode::broker_not_available,
                        fmt::format("Broker {} has a log of the topic, but cannot serve it now.",
                                    copy.broker_id));
        }
        if (!adopts && std::ranges::count(partitions[index].before.complete, broker) == 0)
            copy.is_complete = false;
        partitions[index].copies.push_back(copy);
    }
    const int32_t max_epoch = entry.deleted().value_or(metadata::DeletedTopic()).max_epoch;
    for (PartitionCopies& one : partitions) {
        // If lost metadata had undeleted the topic already, the entry has an old ISR.
        const bool is_outdated = !adopts && std::ranges::any_of(one.copies, [&](const Copy& copy) {
            return copy.last_epoch > max_epoch;
        });
        for (Copy& copy : one.copies) copy.is_complete = copy.is_complete && !is_outdated;
        std::ranges::sort(one.copies, std::greater(), [](const Copy& copy) {
            return std::tuple(rank_of(copy), -copy.broker_id, copy.directory);
        });
    }
    return partitions;
}

/// The old replicas in their order, and the brokers that have a copy. Empty if none is active.
NewPartition place_on_copies(const MetadataImage& image,
                             const PartitionCopies& partition,
                             size_t index) {
    NewPartition placed;
    const auto add = [](std::vector<BrokerId>& brokers, BrokerId broker) {
        if (std::ranges::count(brokers, broker) == 0) brokers.push_back(broker);
    };
    for (const BrokerId broker : partition.before.replicas) {
        if (image.broker(broker) != nullptr) add(placed.replicas, broker);
    }
    const bool is_new = placed.replicas.empty();
    std::set<BrokerId> best;
    for (const Copy& copy : partition.copies) {
        // Logs whose end is unknown may differ.
        const bool is_best = best.empty() || (copy.end_offset >= 0 &&
                                              rank_of(copy) == rank_of(partition.copies.front()));
        if (is_best) best.emplace(copy.broker_id);
        if (is_best || is_new) add(placed.replicas, BrokerId{copy.broker_id});
    }
    if (is_new && !placed.replicas.empty())
        std::ranges::rotate(
            placed.replicas,
            placed.replicas.begin() + static_cast<ptrdiff_t>(index % placed.replicas.size()));
    for (const BrokerId broker : placed.replicas) {
        if (best.empty() ? placed.isr.empty() && is_active(image, broker) : best.contains(broker))
            placed.isr.push_back(broker);
    }
    // A shorter copy from the old ISR lacks only records that were never committed.
    for (const Copy& copy : partition.copies) {
        const BrokerId broker{copy.broker_id};
        if (copy.is_complete && std::ranges::count(partition.before.complete, broker) != 0)
            add(placed.isr, broker);
    }
    return placed;
}

/// Gives undeleted partitions new replicas in place of those whose brokers have left. As for a new
/// topic, a broker that is down is chosen after the live ones, because the placement outlasts the outage.
class Replacements {
public:
    explicit Replacements(const MetadataImage& image) : image_(image) {
        for (const auto& [id, broker] : image.brokers) {
            if (!is_cordoned(image, id))
                (is_active(image, id) ? live_ : down_).push_back(id);
            else if (broker->fenced)
                stopped_.insert(id);
        }
    }

    /// A broker that was emptied and stopped stays a replica only if no other can take its place.
    void fill(std::vector<BrokerId>& replicas, size_t replication_factor) {
        std::vector<BrokerId> candidates;
        for (std::vector<BrokerId>* const brokers : {&live_, &down_}) {
            if (!brokers->empty()) std::ranges::rotate(*brokers, brokers->begin() + 1);
            candidates.insert(candidates.end(), brokers->begin(), brokers->end());
        }
        if (candidates.empty()) return;
        std::vector<BrokerId> filled = replicas;
        std::erase_if(filled, [this](BrokerId one) { return stopped_.contains(one); });
        add_replicas(image_, candidates, replication_factor, filled);
        for (const BrokerId one : replicas) {
            if (stopped_.contains(one) && filled.size() < replication_factor) filled.push_back(one);
        }
        replicas = std::move(filled);
    }

private:
    const MetadataImage& image_;
    std::vector<BrokerId> live_;
    std::vector<BrokerId> down_;
    std::set<BrokerId> stopped_;
};

Result<std::vector<protocol::PartitionRecord>> partition_records(
    const MetadataImage& image, const Uuid& id, std::span<const PartitionCopies> partitions) {
    int64_t epoch = TrashEntry(image, id).deleted().value_or(metadata::DeletedTopic()).max_epoch;
    size_t replicas = 1;
    for (const PartitionCopies& one : partitions) {
        for (const Copy& copy : one.copies) epoch = std::max<int64_t>(epoch, copy.last_epoch);
        replicas = std::max({replicas, one.copies.size(), one.before.replicas.size()});
    }
    if (epoch > INT32_MAX / 2)
        return fail(ErrorCode::invalid_request, "The leader epoch is too high.");
    replicas = std::max<size_t>(std::min(replicas, image.brokers.size()), 1);
    std::vector<protocol::PartitionRecord> records;
    Replacements replacements(image);
    for (const PartitionCopies& one : partitions) {
        NewPartition placed = place_on_copies(image, one, records.size());
        replacements.fill(placed.replicas, one.before.replicas.size());
        if (placed.isr.empty()) {
            TRY(const auto fresh,
                place_replicas(image, 1, static_cast<int16_t>(replicas), records.size()));
            placed = fresh.front();
            placed.isr.resize(1);
        }
        auto record = new_partition(image, id, static_cast<int32_t>(records.size()), placed);
        // The best copy leads even from a new address, because the others would make it truncate.
        record.leader = placed.isr.front().value();
        record.leader_epoch = record.partition_epoch =
            static_cast<int32_t>(epoch + metadata::kUndeleteEpochGap);
        for (size_t i = 0; i < record.replicas.size(); ++i) {
            const auto copy = std::ranges::find(one.copies, record.replicas[i], &Copy::broker_id);
            if (copy != one.copies.end()) record.directories[i] = copy->directory;
        }
        records.push_back(std::move(record));
    }
    return records;
}

/// Where the ISR is too small to commit, the brokers of the old ISR and ELR whose copies were not
/// reported become eligible. Returns those brokers.
std::set<int32_t> add_unverified_copies(const Controller& controller,
                                        const ConfigValues& config,
                                        std::span<const PartitionCopies> partitions,
                                        std::span<protocol::PartitionRecord> records) {
    const MetadataImage& image = controller.image();
    std::set<int32_t> unverified;
    if (!image.keeps_eligible_replicas() ||
        metadata::first_node_below(image, metadata::kUnverifiedCopiesLevel) != kNoBroker)
        return unverified;
    int32_t min_isr = controller.view().min_insync_replicas;
    if (const auto own = topic_override(config, topic_setting::kMinInsyncReplicas))
        min_isr = whole_number<int32_t>(*own).value_or(1);
    for (size_t i = 0; i < records.size(); ++i) {
        protocol::PartitionRecord& record = records[i];
        if (std::ssize(record.isr) >= min_isr) continue;
        std::vector<int32_t> eligible;
        for (const BrokerId broker : partitions[i].before.complete) {
            if (image.broker(broker) != nullptr &&
                std::ranges::count(record.replicas, broker.value()) != 0 &&
                std::ranges::count(partitions[i].copies, broker.value(), &Copy::broker_id) == 0)
                eligible.push_back(broker.value());
        }
        unverified.insert(eligible.begin(), eligible.end());
        if (!eligible.empty()) record.eligible_leader_replicas = std::move(eligible);
    }
    return unverified;
}

/// An undelete succeeds with fewer replicas, because the topic could expire before a broker is added.
std::string missing_replicas_warning(std::span<const PartitionCopies> partitions,
                                     std::span<const protocol::PartitionRecord> records) {
    size_t count = 0;
    for (size_t i = 0; i < records.size(); ++i) {
        if (records[i].replicas.size() < partitions[i].before.replicas.size()) ++count;
    }
    if (count == 0) return {};
    return fmt::format(
        "{} of {} partition(s) have fewer replicas than before the deletion, because too few "
        "brokers are registered and not cordoned. Add or uncordon a broker, and raise the "
        "replication factor with `ottla topic reassign`.",
        count, records.size());
}

/// The request for the topic's name and settings, which are checked like those of any new topic.
protocol::CreateTopicsRequest plain_request(const TrashEntry& entry,
                                            const Undelete& wanted,
                                            int32_t leader) {
    ConfigValues config = entry.topic_config();
    // A mirrored topic comes back as an ordinary one: its mirror may be gone, or have a new copy.
    std::erase_if(config, [](const auto& one) {
        return one.first.starts_with(metadata::mirror_key::kPrefix);
    });
    if (!entry.deleted()) {
        // The settings are unknown, and no default may discard what was kept.
        const CoordinatorTopic* const internal = find_system_topic(wanted.name);
        const bool is_compacted =
            internal != nullptr ? internal->is_compacted : wanted.name == metadata::kSchemasTopic;
        config = {{"cleanup.policy", is_compacted ? "compact" : "delete"},
                  {"retention.bytes", "-1"},
                  {"retention.ms", "-1"}};
    }
    Undelete topic{wanted.name, -1, -1, {{0, {leader}}}, wanted.configs};
    for (const auto& given : wanted.configs) config.erase(given.name);
    for (const auto& [name, value] : config) topic.configs.push_back({name, value});
    return {.topics = {std::move(topic)}};
}

Status check_undelete(const MetadataImage& image, const Undelete& wanted) {
    const Uuid& id = wanted.ottla_undelete_id;
    if (const metadata::TopicPtr live = image.topic(id))
        return fail(ErrorCode::topic_already_exists,
                    fmt::format("Topic id {} is in use by topic '{}'.", to_string(id), live->name));
    const TrashEntry entry(image, id);
    const std::optional<metadata::DeletedTopic> deleted = entry.deleted();
    if (!deleted && (!wanted.ottla_adopts || entry.number(metadata::kTrashPurged)))
        return fail(ErrorCode::unknown_topic_id, "The topic is no longer in the trash.");
    const bool is_internal = find_system_topic(wanted.name) != nullptr ||
                             metadata::is_registry_topic(image, wanted.name);
    if (deleted && is_internal && deleted->name != wanted.name)
        return fail(ErrorCode::invalid_request,
                    "Another topic cannot take the name of an internal one.");
    const BrokerId old = metadata::first_node_below(image, metadata::kTrashLevel);
    if (old == kNoBroker) return {};
    return fail(
        ErrorCode::policy_violation,
        fmt::format("Node {} runs Kafka or a version without the trash: upgrade or unregister it.",
                    old.value()));
}

Result<Decision<protocol::CreateTopicsResponse>> decide_undelete(const Controller& controller,
                                                                 const Undelete& wanted) {
    const MetadataImage& image = controller.image();
    const Uuid& id = wanted.ottla_undelete_id;
    TRY_STATUS(check_undelete(image, wanted));
    TRY(auto partitions, sort_copies(image, wanted));
    if (controller.view().faults.planted("undelete-worst-copy")) {
        for (PartitionCopies& one : partitions) {
            std::ranges::reverse(one.copies);
            for (Copy& copy : one.copies) copy.is_complete = true;
        }
    }
    if (partitions.empty()) return fail(ErrorCode::invalid_request, "The topic has no partitions.");
    std::vector<int64_t> ends;
    std::vector<int32_t> incomplete;
    for (const PartitionCopies& one : partitions) {
        const Copy best = one.copies.empty() ? Copy() : one.copies.front();
        if (!best.is_complete) incomplete.push_back(static_cast<int32_t>(ends.size()));
        ends.push_back(best.end_offset);
    }
    if (!incomplete.empty() && !wanted.ottla_accept_loss) {
        return fail(ErrorCode::eligible_leaders_not_available,
                    fmt::format("No running broker is known to have every record of {} of {} "
                                "partition(s), first of partition {}.",
                                incomplete.size(), partitions.size(), incomplete.front()));
    }
    TRY(auto records, partition_records(image, id, partitions));
    for (const auto& record : records)
        TRY_STATUS(metadata::check_own_folders(image, wanted.name, record));
    auto decision = controller.create_topics(
        plain_request(TrashEntry(image, id), wanted, records.front().leader), std::span(&id, 1));
    auto& result = decision.response.topics.front();
    if (result.error_code != 0) return decision;
    // The given settings are valid. They also alter the old ones, and must not drop remote records unasked.
    const ConfigValues before = TrashEntry(image, id).topic_config();
    ConfigValues after = before;
    for (const auto& given : wanted.configs) after[given.name] = given.value.value_or("");
    if (!before.empty())
        TRY_STATUS(check_tiering_settings(controller.settings(), wanted.name, before, after));
    CHECK(std::holds_alternative<protocol::PartitionRecord>(decision.records.back()),
          "the placeholder partition comes last");
    decision.records.pop_back();
    ConfigValues entry = marker(metadata::kTrashRestored, records.front().leader_epoch);
    // With an accepted loss, a broker without a copy may have to lead.
    const std::set<int32_t> unverified =
        incomplete.empty() ? add_unverified_copies(controller, after, partitions, records)
                           : std::set<int32_t>();
    if (!unverified.empty())
        entry.emplace(metadata::kTrashUnverified, fmt::to_string(fmt::join(unverified, ",")));
    decision.records.insert(decision.records.end(), records.begin(), records.end());
    replace_entry(image, id, entry, decision.records);
    result.num_partitions = static_cast<int32_t>(records.size());
    result.replication_factor = static_cast<int16_t>(records.front().replicas.size());
    result.ottla_end_offsets = std::move(ends);
    result.ottla_incomplete = std::move(incomplete);
    result.ottla_warning = missing_replicas_warning(partitions, records);
    return decision;
}

}  // namespace

protocol::ConfigRecord default_trash_retention() {
    return {kTopicResource, std::string(metadata::kTrashDefaults),
            std::string(metadata::kTrashDefaultRetention), std::to_string(kDayMs)};
}

void record_deletions(const Controller& controller,
                      const protocol::DeleteTopicsRequest& request,
                      WallTime now,
                      Decision<protocol::DeleteTopicsResponse>& decision) {
    const MetadataImage& image = controller.image();
    const bool has_trash = metadata::first_node_below(image, metadata::kTrashLevel) == kNoBroker;
    for (protocol::MetadataRecord& record : std::exchange(decision.records, {})) {
        if (const auto* const removal = std::get_if<protocol::RemoveTopicRecord>(&record)) {
            const metadata::Topic& topic = *image.topic(removal->topic_id);
            const ConfigValues& config = image.config(metadata::ResourceType::topic, topic.name);
            const bool is_kept =
                has_trash && metadata::trash_retention_ms(controller.settings(), config) > 0 &&
                std::cmp_less_equal(topic.partitions.size(), metadata::kMaxTrashPartitions);
            replace_entry(
                image, topic.id,
                is_kept ? TrashEntry::describe(image, topic, now) : expired_entry(image, now),
                decision.records);
        }
        decision.records.push_back(std::move(record));
    }
    for (const Uuid& id : std::set(request.ottla_purge.begin(), request.ottla_purge.end())) {
        auto& result = decision.response.responses.emplace_back();
        result.topic_id = id;
        if (const auto deleted = TrashEntry(image, id).deleted()) result.name = deleted->name;
        if (request.ottla_purge.size() > kMaxRecordsPerRequest) {
            result.error_code = wire_code(ErrorCode::policy_violation);
            result.error_message = "Too many topics for a single request.";
            continue;
        }
        ConfigValues values = live_entry(image, id);
        values.merge(marker(metadata::kTrashPurged, now.value()));
        replace_entry(image, id, values, decision.records);
    }
}

bool is_undelete(const protocol::CreateTopicsRequest& request) {
    return std::ranges::any_of(
        request.topics, [](const Undelete& topic) { return !topic.ottla_undelete_id.is_zero(); });
}

Decision<protocol::CreateTopicsResponse> undelete_topic(
    const Controller& controller, const protocol::CreateTopicsRequest& request) {
    if (request.topics.size() != 1)
        return {{},
                refuse(request, {ErrorCode::invalid_request, "Undelete one topic per request."})};
    auto decision = decide_undelete(controller, request.topics.front());
    if (!decision) return {{}, refuse(request, decision.error())};
    if (request.validate_only) decision->records.clear();
    return *std::move(decision);
}

TrashExpiry expire_trash(const Controller& controller, WallTime now) {
    const MetadataImage& image = controller.image();
    TrashExpiry expiry;
    const auto replace = [&](const Uuid& id, const ConfigValues& values) {
        if (expiry.records.size() < kMaxRecordsPerRequest)
            replace_entry(image, id, values, expiry.records);
    };
    std::vector<std::tuple<WallTime, Uuid, int32_t>> topics;
    std::vector<std::pair<int64_t, Uuid>> markers;
    for (const Uuid& id : TrashEntry::all_ids(image)) {
        const TrashEntry entry(image, id);
        auto marked = entry.number(metadata::kTrashPurged);
        if (!marked && entry.is_discarded()) marked = entry.number(metadata::kTrashExpired);
        if (const auto deleted = entry.deleted()) {
            topics.emplace_back(deleted->deleted_at, id, deleted->partitions);
        } else if (marked) {
            markers.emplace_back(std::min(*marked, now.value()), id);
        } else {
            replace(id, live_entry(image, id));  // A controller may have failed within a deletion.
        }
    }
    std::ranges::sort(topics, std::greater());
    size_t count = 0;
    int64_t partitions = 0;
    for (const auto& [time, id, size] : topics) {
        const WallTime end = TrashEntry(image, id).expires_at(controller.settings());
        partitions += size;
        if (++count > kMaxTrashTopics || partitions > metadata::kMaxTrashPartitions || end <= now)
            replace(id, expired_entry(image, now));
        expiry.next = std::min(expiry.next, end);
    }
    std::ranges::sort(markers, std::greater());
    count = 0;
    for (const auto& [time, id] : markers) {
        const WallTime end{time + kMarkerRetentionMs};
        if (++count > kMaxTrashTopics || end <= now) replace(id, live_entry(image, id));
        expiry.next = std::min(expiry.next, end);
    }
    return expiry;
}

}  // namespace ottla::controller
