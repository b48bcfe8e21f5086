// SPDX-License-Identifier: Apache-2.0
// Feature levels (KIP-584) for `ottla feature`, `ottla migrate check` and kafka-features.
#pragma once

#include <map>

#include "app/cli/cli.h"

namespace ottla::app {

using LevelMap = std::map<std::string, int16_t>;

struct FeatureState {
    int16_t min = 0;
    int16_t max = 0;
    int16_t finalized = 0;
};
struct ClusterFeatures {
    std::map<std::string, FeatureState> features;
    int64_t epoch = -1;
};
/// As `broker` sees them, or any node.
Task<Result<ClusterFeatures>> describe_features(Session session,
                                                std::optional<int32_t> broker = std::nullopt);

/// The numbers are those of UpdateFeatures.
enum class LevelChange : int8_t { upgrade = 1, downgrade = 2, unsafe_downgrade = 3 };
/// Returns the outcome for each feature.
Task<Result<std::map<std::string, Status>>> update_features(Session session,
                                                            LevelMap levels,
                                                            LevelChange change,
                                                            bool validate_only);

/// From metadata.version `since` on, Kafka formats a cluster with this level.
struct ReleaseLevel {
    std::string_view feature;
    int16_t since;
    int16_t level;
};
/// In the order in which Kafka's tools print them.
inline constexpr ReleaseLevel kReleaseLevels[] = {
    {"kraft.version", 21, 1},  {"transaction.version", 24, 2},
    {"group.version", 22, 1},  {"eligible.leader.replicas.version", 26, 1},
    {"share.version", 28, 1},  {"share.version", 31, 2},
    {"streams.version", 29, 1}};
/// Every feature, metadata.version and those at level 0 too.
LevelMap levels_of_release(int16_t version);

/// "4.3-IV0" for a known level of metadata.version, otherwise the number.
std::string level_name(std::string_view feature, int16_t level);
/// The metadata.version "4.3-IV0", or the last one of the release "4.3".
Result<int16_t> parse_release(std::string_view text);
/// NAME=LEVEL for each, where a metadata.version may also be a release; with `is_zero`, only NAME.
Result<LevelMap> parse_levels(const std::vector<std::string>& texts, bool is_zero);

}  // namespace ottla::app
