// SPDX-License-Identifier: Apache-2.0
// Which topics the metadata of a restore point has, and whether the settings that remove their records
// differ from those of another point.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "metadata/image.h"
#include "ottla/buffer.h"

namespace ottla::remote {

/// Hashes of settings.
struct CleanupPolicy {
    uint64_t retention = 0;
    uint64_t compaction = 0;
    bool operator==(const CleanupPolicy&) const = default;
};
using TopicPolicies = std::map<Uuid, CleanupPolicy>;
using TopicPoliciesPtr = std::shared_ptr<const TopicPolicies>;

/// Of a topic's settings, or of the brokers' defaults.
CleanupPolicy cleanup_policy(const metadata::ConfigValues& settings);
/// `records`: those of a ClusterHead. Null if they cannot be decoded.
TopicPoliciesPtr topic_policies(const Buffer& records);

}  // namespace ottla::remote
