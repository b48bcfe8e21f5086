// SPDX-License-Identifier: Apache-2.0
#include "metadata/trash.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "base/numbers.h"
#include "base/settings/logs.h"
#include "base/settings/trash.h"
#include "base/uuid.h"

namespace ottla::metadata {

namespace {

/// It sorts last, so it is written last.
constexpr std::string_view kTrashTopicKey = "topic";
constexpr std::string_view kTrashConfigPrefix = "config.";

std::string replicas_key(size_t piece) { return fmt::format("replicas.{}", piece); }

}  // namespace

TrashEntry::TrashEntry(const MetadataImage& image, const Uuid& id)
    : values_(image.config(ResourceType::topic, resource_name(id))),
      is_live_(image.topics_by_id.contains(id)) {}

std::string TrashEntry::resource_name(const Uuid& id) {
    return std::string(kTrashPrefix) + to_string(id);
}

std::vector<Uuid> TrashEntry::all_ids(const MetadataImage& image) {
    std::vector<Uuid> ids;
    const ConfigResource first{ResourceType::topic, std::string(kTrashPrefix)};
    for (auto at = image.configs.lower_bound(first); at != image.configs.end(); ++at) {
        const std::string_view name = at->first.name;
        if (at->first.type != first.type || !name.starts_with(kTrashPrefix)) break;
        if (const auto id = parse_uuid(name.substr(kTrashPrefix.size()))) ids.push_back(*id);
    }
    return ids;
}

ConfigValues TrashEntry::describe(const MetadataImage& image, const Topic& topic, WallTime now) {
    constexpr size_t kPieceBytes = 30'000;  // Kafka reads strings of up to 32,767 bytes.
    ConfigValues values;
    for (const auto& [name, value] : image.config(ResourceType::topic, topic.name))
        values.emplace(std::string(kTrashConfigPrefix) + name, value);
    std::string replicas;
    int32_t max_epoch = 0;
    for (const auto& [index, partition] : topic.partitions) {
        max_epoch =
            std::max({max_epoch, partition->leader_epoch.value(), partition->partition_epoch});
        if (index != PartitionIndex{0}) replicas += ';';
        for (const BrokerId broker : partition->replicas) {
            const bool is_complete =
                partition->in_isr(broker) || std::ranges::count(partition->eligible, broker) != 0;
            if (!is_complete && std::ranges::count(partition->adding_replicas, broker) != 0)
                continue;
            if (!replicas.empty() && replicas.back() != ';') replicas += ',';
            replicas += fmt::format("{}{}", is_complete ? "" : "?", broker.value());
        }
    }
    for (size_t at = 0; at < replicas.size(); at += kPieceBytes)
        values.emplace(replicas_key(at / kPieceBytes), replicas.substr(at, kPieceBytes));
    values.emplace(kTrashTopicKey, fmt::format("1,{},{},{},{}", topic.name, now.value(),
                                               topic.partitions.size(), max_epoch));
    return values;
}

std::optional<int64_t> TrashEntry::number(std::string_view key) const {
    const auto found = values_.find(key);
    return found == values_.end() ? std::nullopt : whole_number<int64_t>(found->second);
}

bool TrashEntry::is_discarded() const {
    return !is_live_ && (values_.contains(kTrashExpired) || values_.contains(kTrashPurged));
}

std::optional<DeletedTopic> TrashEntry::deleted() const {
    const auto found = values_.find(kTrashTopicKey);
    if (found == values_.end() || is_live_ || is_discarded()) return std::nullopt;
    const std::vector<std::string> fields = split_list(found->second);
    // A later version may append fields.
    if (fields.size() < 5) return std::nullopt;
    return DeletedTopic{
        fields[1], WallTime{std::max<int64_t>(whole_number<int64_t>(fields[2]).value_or(0), 0)},
        std::clamp(whole_number<int32_t>(fields[3]).value_or(0), 0, kMaxTrashPartitions),
        whole_number<int32_t>(fields[4]).value_or(0)};
}

std::vector<DeletedPartition> TrashEntry::partitions() const {
    std::string text;
    for (size_t piece = 0; values_.contains(replicas_key(piece)); ++piece)
        text += values_.at(replicas_key(piece));
    std::vector<DeletedPartition> partitions;
    for (const auto list : std::views::split(text, ';')) {
        DeletedPartition& partition = partitions.emplace_back();
        for (const std::string& item : split_list(std::string_view(list.begin(), list.end()))) {
            const bool is_complete = !item.starts_with('?');
            const auto broker = whole_number<int32_t>(item.substr(is_complete ? 0 : 1));
            if (broker) partition.replicas.emplace_back(*broker);
            if (broker && is_complete) partition.complete.emplace_back(*broker);
        }
    }
    partitions.resize(static_cast<size_t>(deleted().value_or(DeletedTopic()).partitions));
    return partitions;
}

ConfigValues TrashEntry::topic_config() const {
    ConfigValues config;
    for (const auto& [key, value] : values_) {
        if (key.starts_with(kTrashConfigPrefix))
            config.emplace(key.substr(kTrashConfigPrefix.size()), value);
    }
    return config;
}

WallTime TrashEntry::expires_at(const Settings& settings) const {
    if (values_.contains(kTrashHeld)) return WallTime{INT64_MAX};
    const int64_t since = deleted().value_or(DeletedTopic()).deleted_at.value();
    return WallTime{since +
                    std::min(trash_retention_ms(settings, topic_config()), INT64_MAX - since)};
}

bool is_live_or_in_trash(const MetadataImage& image, const Uuid& id) {
    return image.topics_by_id.contains(id) || TrashEntry(image, id).deleted();
}

int64_t trash_retention_ms(const Settings& settings, const ConfigValues& topic_config) {
    if (settings.is_set(setting::kOttlaTrashRetentionMs))
        return settings.number(setting::kOttlaTrashRetentionMs);
    return topic_number(settings, topic_config, topic_setting::kFileDeleteDelayMs);
}

}  // namespace ottla::metadata
