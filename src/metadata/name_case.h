// SPDX-License-Identifier: Apache-2.0
// Topics whose names differ only in case, such as `orders` and `Orders`. On a file system that
// ignores case, their partitions would share folders. A broker with such a log directory registers
// kIgnoresCaseFeature, and the controller then keeps such topics apart.
// pure
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image.h"
#include "ottla/result.h"
#include "protocol/metadata_records.h"

namespace ottla::metadata {

/// Like ottla.version, it is never finalized.
inline constexpr std::string_view kIgnoresCaseFeature = "ottla.ignores.case";

bool ignores_case(const MetadataImage& image, BrokerId broker);
/// The first registered broker that does, running or not, or kNoBroker.
BrokerId first_ignoring_case(const MetadataImage& image);

/// The topics whose names differ from `name`, but only in case.
std::vector<TopicPtr> case_variants(const MetadataImage& image, std::string_view name);

/// Refuses new replicas of a partition on a broker that ignores case and has the same partition of
/// a case variant.
Status check_own_folders(const MetadataImage& image,
                         const TopicPartition& name,
                         std::span<const BrokerId> brokers);
/// The same for a partition that is being created.
Status check_own_folders(const MetadataImage& image,
                         const std::string& topic,
                         const protocol::PartitionRecord& partition);

Error case_collision(std::string_view topic, std::string_view existing, BrokerId broker);

}  // namespace ottla::metadata
