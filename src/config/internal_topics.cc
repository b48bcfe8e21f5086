// SPDX-License-Identifier: Apache-2.0
#include "config/internal_topics.h"

#include <algorithm>

#include "base/coordinator_topics.h"
#include "base/settings/quorum.h"
#include "controller/placement.h"
#include "metadata/extensions.h"

namespace ottla::broker {

namespace {

using Topic = protocol::CreateTopicsRequest::CreatableTopic;

/// Of an internal topic, in a cluster of so many brokers.
int16_t replicas(const CoordinatorTopic& internal, const Settings& settings, size_t brokers) {
    const int64_t wanted = settings.number(internal.replication_factor);
    return static_cast<int16_t>(std::clamp<int64_t>(static_cast<int64_t>(brokers), 1, wanted));
}

}  // namespace

Topic automatic_topic(const std::string& name,
                      const Settings& settings,
                      const metadata::MetadataImage& image) {
    Topic topic;
    topic.name = name;
    topic.num_partitions = -1;
    topic.replication_factor = -1;
    const auto usable = std::ranges::count_if(image.brokers, [&image](const auto& one) {
        return !controller::is_cordoned(image, one.first);
    });
    if (metadata::is_registry_topic(image, name)) {
        topic.num_partitions = 1;
        topic.replication_factor = static_cast<int16_t>(
            std::clamp(static_cast<size_t>(usable), 1UZ, metadata::kSchemasReplicas));
        // Every broker reads it at its start, and only closed segments are compacted.
        topic.configs = {{"cleanup.policy", "compact"},
                         {"segment.bytes", "16777216"},
                         {"delete.retention.ms", "86400000"},
                         {"unclean.leader.election.enable", "false"}};
        return topic;
    }
    const CoordinatorTopic* const internal = find_system_topic(name);
    if (internal == nullptr) return topic;
    topic.num_partitions = static_cast<int32_t>(settings.number(internal->partitions));
    topic.replication_factor = replicas(*internal, settings, static_cast<size_t>(usable));
    topic.configs = {{"cleanup.policy", internal->is_compacted ? "compact" : "delete"},
                     {"segment.bytes", settings.text(internal->segment_bytes)}};
    if (!internal->is_compacted) {
        topic.configs.push_back({"retention.ms", "-1"});
        topic.configs.push_back({"retention.bytes", "-1"});
    }
    if (internal->min_isr) {
        topic.configs.push_back({"min.insync.replicas", settings.text(*internal->min_isr)});
        topic.configs.push_back({"unclean.leader.election.enable", "false"});
    }
    topic.configs.push_back({"compression.type", std::string(internal->compression)});
    return topic;
}

bool expects_more_brokers(const std::string& name,
                          const Settings& settings,
                          const metadata::MetadataImage& image) {
    const CoordinatorTopic* const internal = find_system_topic(name);
    if (internal == nullptr && !metadata::is_registry_topic(image, name)) return false;
    size_t voters = settings.list(setting::kControllerQuorumVoters).size();
    if (voters == 0) voters = settings.list(setting::kControllerQuorumBootstrapServers).size();
    if (internal == nullptr)
        return image.brokers.size() < std::min(voters, metadata::kSchemasReplicas);
    return replicas(*internal, settings, image.brokers.size()) <
           replicas(*internal, settings, voters);
}

}  // namespace ottla::broker
