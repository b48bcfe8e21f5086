// SPDX-License-Identifier: Apache-2.0
// The levels that a cluster agrees on (KIP-584, KIP-1022): which this version can take part in, which it
// serves, and which a new cluster begins with. One row for each feature in features.cc:
//
//   reads         its records are read, kept and written right at these levels: what brokers and controllers
//                 register with, and what may be finalized in a cluster that we take part in
//   serves        the highest level whose requests are answered here: UpdateFeatures finalizes none above it.
//                 A protocol that is finished is switched on by this number and the next
//   new_clusters  what a cluster that we found finalizes; 0: nothing
//
// Clusters that exist keep their levels until somebody asks for others.
// pure
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "metadata/image.h"
#include "ottla/result.h"
#include "protocol/metadata_records.h"

namespace ottla::metadata {

inline constexpr std::string_view kMetadataVersion = "metadata.version";
inline constexpr std::string_view kKraftVersion = "kraft.version";
inline constexpr std::string_view kEligibleReplicasVersion = "eligible.leader.replicas.version";

/// Levels of metadata.version.
inline constexpr int16_t kMinMetadataVersion = 21;      // 3.9-IV0: kraft.version 1 needs it
inline constexpr int16_t kElrRecordsVersion = 23;       // 4.0-IV1: ELR fields in partition records
inline constexpr int16_t kCordonedRecordsVersion = 30;  // 4.3-IV0: cordoned directories of brokers
inline constexpr int16_t kNewestMetadataVersion = 33;   // 4.4-IV2: the last with records we have
/// 4.3-IV0, as Apache Kafka 4.3 formats a cluster.
inline constexpr int16_t kNewClusterMetadataVersion = 30;

struct Feature {
    std::string_view name;
    FeatureRange reads;
    int16_t serves = 0;
    int16_t new_clusters = 0;
    /// The metadata.version without which it cannot be finalized above 0.
    int16_t needs_metadata_version = 0;
};

/// By name.
std::span<const Feature> features();
/// Null for one that this version does not have.
const Feature* find_feature(std::string_view name);
/// `reads` of every row: what a node registers with.
const FeatureRanges& supported_features();
/// What a new cluster finalizes, metadata.version first.
std::vector<protocol::FeatureLevelRecord> levels_of_new_clusters();

/// Refuses by name a level that is newer than this version, or a feature that it does not have.
Status check_level(std::string_view name, int16_t level);
/// Refuses levels that a node must not take part at, too old ones among them. `used`: the log holds
/// brokers or topics, so that an absent metadata.version means one from before Kafka 3.3.
Status check_levels(const FeatureLevels& levels, bool used);
/// Did a level in (lower, upper] of metadata.version bring records or fields that the lower one cannot keep?
bool brought_records(int16_t lower, int16_t upper);

}  // namespace ottla::metadata
