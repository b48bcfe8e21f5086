// SPDX-License-Identifier: Apache-2.0
#include "config/internal_topics.h"

#include <algorithm>

#include "config/internal_topic_names.h"

namespace ottla::broker {

namespace {

using Topic = protocol::CreateTopicsRequest::CreatableTopic;

/// Of an internal topic, in a cluster of so many brokers.
int16_t replicas(std::string_view name, const Settings& settings, size_t brokers) {
    const int64_t wanted = name == kGroupTopic
                               ? settings.number("offsets.topic.replication.factor")
                               : settings.number("transaction.state.log.replication.factor");
    return static_cast<int16_t>(std::clamp<int64_t>(static_cast<int64_t>(brokers), 1, wanted));
}

void shape_offsets(Topic& topic, const Settings& settings, const metadata::MetadataImage& image) {
    topic.num_partitions = static_cast<int32_t>(settings.number("offsets.topic.num.partitions"));
    topic.replication_factor = replicas(kGroupTopic, settings, image.brokers.size());
    topic.configs = {{"cleanup.policy", "compact"},
                     {"segment.bytes", settings.text("offsets.topic.segment.bytes")},
                     {"compression.type", "producer"}};
}

void shape_transactions(Topic& topic,
                        const Settings& settings,
                        const metadata::MetadataImage& image) {
    topic.num_partitions =
        static_cast<int32_t>(settings.number("transaction.state.log.num.partitions"));
    topic.replication_factor = replicas(kTransactionTopic, settings, image.brokers.size());
    topic.configs = {{"cleanup.policy", "compact"},
                     {"segment.bytes", settings.text("transaction.state.log.segment.bytes")},
                     {"min.insync.replicas", settings.text("transaction.state.log.min.isr")},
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
    size_t voters = settings.list("controller.quorum.voters").size();
    if (voters == 0) voters = settings.list("controller.quorum.bootstrap.servers").size();
    return replicas(name, settings, image.brokers.size()) < replicas(name, settings, voters);
}

}  // namespace ottla::broker
