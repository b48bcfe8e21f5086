// SPDX-License-Identifier: Apache-2.0
#include "metadata/name_case.h"

#include <fmt/format.h>

#include <utility>

#include "base/java_text.h"

namespace ottla::metadata {

bool ignores_case(const MetadataImage& image, BrokerId broker) {
    const Broker* const registered = image.broker(broker);
    return registered != nullptr && registered->features.contains(kIgnoresCaseFeature);
}

BrokerId first_ignoring_case(const MetadataImage& image) {
    for (const auto& [id, broker] : image.brokers) {
        if (broker->features.contains(kIgnoresCaseFeature)) return id;
    }
    return kNoBroker;
}

std::vector<TopicPtr> case_variants(const MetadataImage& image, std::string_view name) {
    const std::string lower = ascii_lower(name);
    const std::string upper = ascii_upper(name);
    std::vector<TopicPtr> variants;
    // Only spellings that some topic begins with are continued.
    std::vector<std::string> prefixes(1);
    while (!prefixes.empty()) {
        const std::string prefix = std::move(prefixes.back());
        prefixes.pop_back();
        const auto first = image.topics.lower_bound(prefix);
        if (first == image.topics.end() || !first->first.starts_with(prefix)) continue;
        const size_t next = prefix.size();
        if (next < name.size()) {
            prefixes.push_back(prefix + lower[next]);
            if (upper[next] != lower[next]) prefixes.push_back(prefix + upper[next]);
        } else if (first->first == prefix && prefix != name) {
            variants.push_back(first->second);
        }
    }
    return variants;
}

Status check_own_folders(const MetadataImage& image,
                         const TopicPartition& name,
                         std::span<const BrokerId> brokers) {
    for (const BrokerId broker : brokers) {
        if (!ignores_case(image, broker)) continue;
        for (const TopicPtr& variant : case_variants(image, name.topic)) {
            const Partition* const partition = variant->partition(name.partition);
            if (partition != nullptr && partition->has_replica(broker))
                return std::unexpected(case_collision(name.topic, variant->name, broker));
        }
    }
    return {};
}

Status check_own_folders(const MetadataImage& image,
                         const std::string& topic,
                         const protocol::PartitionRecord& partition) {
    std::vector<BrokerId> brokers;
    brokers.reserve(partition.replicas.size());
    for (const int32_t broker : partition.replicas) brokers.emplace_back(broker);
    return check_own_folders(image, {topic, PartitionIndex{partition.partition_id}}, brokers);
}

Error case_collision(std::string_view topic, std::string_view existing, BrokerId broker) {
    return {
        ErrorCode::invalid_topic_exception,
        fmt::format("Topic '{}' collides with existing topic '{}': their names differ only in "
                    "case, and a log directory of broker {} is on a file system that ignores case",
                    topic, existing, broker.value())};
}

}  // namespace ottla::metadata
