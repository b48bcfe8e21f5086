// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/topic_policies.h"

#include <string>
#include <utility>

#include "base/crc32c.h"
#include "remote/backup/saved_metadata.h"

namespace ottla::remote {

CleanupPolicy cleanup_policy(const metadata::ConfigValues& settings) {
    CleanupPolicy policy;
    for (const auto& [name, value] : settings) {
        const bool compacts = name.ends_with("cleanup.policy") ||
                              name.ends_with("compaction.lag.ms") ||
                              name.ends_with("delete.retention.ms");
        if (!compacts && !name.contains("retention.")) continue;
        const std::string text = std::string(name).append("=").append(value);
        (compacts ? policy.compaction : policy.retention) +=
            crc32c(0, Buffer::copy_of(text).span());
    }
    return policy;
}

TopicPoliciesPtr topic_policies(const Buffer& records) {
    const metadata::MetadataImage empty;
    metadata::MetadataDelta delta(empty);
    if (records.empty() || !replay_saved_metadata(records, delta)) return nullptr;
    const metadata::MetadataImage& image = delta.after();
    TopicPolicies policies;
    for (const auto& [name, topic] : image.topics)
        policies[topic->id] = cleanup_policy(image.config(metadata::ResourceType::topic, name));
    return std::make_shared<const TopicPolicies>(std::move(policies));
}

}  // namespace ottla::remote
