// SPDX-License-Identifier: Apache-2.0
#include "config/internal_topics.h"

#include <algorithm>

#include "base/settings/groups.h"
#include "base/settings/quorum.h"
#include "base/settings/transactions.h"
#include "config/internal_topic_names.h"

namespace ottla::broker {

namespace {

using Topic = protocol::CreateTopicsRequest::CreatableTopic;

/// Of an internal topic, in a cluster of so many brokers.
int16_t replicas(std::string_view name, const Settings& settings, size_t brokers) {
    const int64_t wanted = name == kGroupTopic
                               ? settings.number(setting::kOffsetsTopicReplicationFactor)
                               : settings.number(setting::kTransactionStateLogReplicationFactor);
    return static_cast<int16_t>(std::clamp<int64_t>(static_cast<int64_t>(brokers), 1, wanted));
}

void shape_offsets(Topic& topic, const Settings& settings, const metadata::MetadataImage& image) {
    topic.num_partitions =
        static_cast<int32_t>(settings.number(setting::kOffsetsTopicNumPartitions));
    topic.replication_factor = replicas(kGroupTopic, settings, image.brokers.size());
    topic.configs = {{"cleanup.policy", "compact"},
                     {"segment.bytes", settings.text(setting::kOffsetsTopicSegmentBytes)},
                     {"compression.type", "producer"}};
}

void shape_transactions(Topic& topic,
                        const Settings& settings,
                        const metadata::MetadataImage& image) {
    topic.num_partitions =
        static_cast<int32_t>(settings.number(setting::kTransactionStateLogNumPartitions));
    topic.replication_factor = replicas(kTransactionTopic, settings, image.brokers.size());
    topic.configs = {{"cleanup.policy", "compact"},
                     {"segment.bytes", settings.text(setting::kTransactionStateLogSegmentBytes)},
                     {"min.insync.replicas", settings.text(setting::kTransactionStateLogMinIsr)},
                     {"unclean.leader.election.enable", "false"},
                     {"compression.type", "uncompressed"}};
}

}  // namespace

Topic automatic_topic(const std::string& name,
                      const Settings& settings,
                      const metadata::MetadataImage& image) {
    Topic topic;
    topic.name = name;
    topic.num_partitions = -1;
    topic.replication_factor = -1;
    if (name == kGroupTopic) shape_offsets(topic, settings, image);
    if (name == kTransactionTopic) shape_transactions(topic, settings, image);
    return topic;
}

bool expects_more_brokers(const std::string& name,
                          const Settings& settings,
                          const metadata::MetadataImage& image) {
    if (name != kGroupTopic && name != kTransactionTopic) return false;
    size_t voters = settings.list(setting::kControllerQuorumVoters).size();
    if (voters == 0) voters = settings.list(setting::kControllerQuorumBootstrapServers).size();
    return replicas(name, settings, image.brokers.size()) < replicas(name, settings, voters);
}

}  // namespace ottla::broker
