// SPDX-License-Identifier: Apache-2.0
#include "metadata/features.h"

#include <algorithm>

#include <fmt/format.h>

namespace ottla::metadata {
namespace {

constexpr Feature kFeatures[] = {
    //  name                            reads   serves  new clusters  needs
    {kEligibleReplicasVersion, {0, 1}, 1, 1, kElrRecordsVersion},
    {"group.version", {0, 1}, 1, 1},
    {kKraftVersion, {0, 1}, 1, 0},
    {kMetadataVersion,
     {kMinMetadataVersion, kNewestMetadataVersion},
     kNewestMetadataVersion,
     kNewClusterMetadataVersion},
    {"share.version", {0, 2}, 2, 2},
    {"streams.version", {0, 1}, 1, 1},
    {"transaction.version", {0, 2}, 2, 2},
};

/// Of metadata.version: those that brought records or fields (KIP-966, KIP-1066, KIP-1276, KIP-1312).
constexpr int16_t kWithNewRecords[] = {kElrRecordsVersion, kCordonedRecordsVersion, 32, 33};

std::unexpected<Error> refused_level(std::string_view name, int16_t level) {
    const Feature* feature = find_feature(name);
    return fail(
        ErrorCode::unsupported_version,
        fmt::format("the cluster finalized {} at level {}; this version of Ottla {}", name, level,
                    feature == nullptr ? "does not support it"
                                       : fmt::format("supports {} to {}", feature->reads.min,
                                                     feature->reads.max)));
}

}  // namespace

std::span<const Feature> features() { return kFeatures; }

const Feature* find_feature(std::string_view name) {
    const auto* const found = std::ranges::find(kFeatures, name, &Feature::name);
    return found == std::end(kFeatures) ? nullptr : found;
}

const FeatureRanges& supported_features() {
    static const FeatureRanges kSupported = [] {
        FeatureRanges ranges;
        for (const Feature& feature : kFeatures) ranges.emplace(feature.name, feature.reads);
        return ranges;
    }();
    return kSupported;
}

std::vector<protocol::FeatureLevelRecord> levels_of_new_clusters() {
    std::vector<protocol::FeatureLevelRecord> levels;
    for (const Feature& feature : kFeatures) {
        if (feature.new_clusters == 0) continue;
        protocol::FeatureLevelRecord level;
        level.name = feature.name;
        level.feature_level = feature.new_clusters;
        // Readers choose by metadata.version how to read the rest.
        levels.insert(feature.name == kMetadataVersion ? levels.begin() : levels.end(), level);
    }
    return levels;
}

Status check_level(std::string_view name, int16_t level) {
    if (level == 0) return {};
    const Feature* feature = find_feature(name);
    // An old level may be history: the log of a cluster that was raised since.
    const bool honoured = feature != nullptr && level > 0 && level <= feature->reads.max;
    if (!honoured) return refused_level(name, level);
    return {};
}

Status check_levels(const FeatureLevels& levels, bool used) {
    for (const auto& [name, level] : levels) {
        TRY_STATUS(check_level(name, level));
        if (level < find_feature(name)->reads.min) return refused_level(name, level);
    }
    if (used && !levels.contains(kMetadataVersion)) return refused_level(kMetadataVersion, 0);
    return {};
}

bool brought_records(int16_t lower, int16_t upper) {
    return std::ranges::any_of(
        kWithNewRecords, [lower, upper](int16_t level) { return lower < level && level <= upper; });
}

}  // namespace ottla::metadata
