// SPDX-License-Identifier: Apache-2.0
#include "controller/feature_updates.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/settings/replication.h"
#include "metadata/features.h"

namespace ottla::controller {
namespace {

using metadata::FeatureRange;
using metadata::FeatureRanges;
using protocol::UpdateFeaturesRequest;
using protocol::UpdateFeaturesResponse;

constexpr std::string_view kMinIsrSetting{"min.insync.replicas"};

/// Kafka's numbers of what an update may do.
constexpr int8_t kUpgrade = 1;
constexpr int8_t kUnsafeDowngrade = 3;

struct Update {
    int16_t level = 0;
    int8_t type = kUpgrade;
};
using Updates = std::map<std::string, Update, std::less<>>;

std::unexpected<Error> refused(std::string_view name, int16_t level, std::string_view why) {
    return fail(ErrorCode::invalid_update_version,
                fmt::format("Invalid update version {} for feature {}. {}", level, name, why));
}

int16_t current_level(const metadata::MetadataImage& image, std::string_view name) {
    return name == metadata::kKraftVersion ? image.kraft_version : image.feature(name);
}

Status check_served(std::string_view name, int16_t level) {
    const metadata::Feature* const feature = metadata::find_feature(name);
    if (feature == nullptr)
        return refused(name, level, "This version of Ottla does not support this feature.");
    if (level >= feature->reads.min && level <= feature->serves) return {};
    if (feature->serves == 0) {
        return refused(name, level, "This version of Ottla cannot enable this feature.");
    }
    return refused(name, level,
                   fmt::format("This version of Ottla supports levels {} to {}.",
                               feature->reads.min, feature->serves));
}

Status check_node(std::string_view node,
                  BrokerId id,
                  const FeatureRanges& ranges,
                  std::string_view name,
                  int16_t level) {
    const auto found = ranges.find(name);
    const FeatureRange range = found == ranges.end() ? FeatureRange{} : found->second;
    if (range.min <= level && level <= range.max) return {};
    return refused(name, level,
                   fmt::format("{} {} only supports levels {} to {}.", node, id.value(), range.min,
                               range.max));
}

Status check_nodes(const metadata::MetadataImage& image, std::string_view name, int16_t level) {
    for (const auto& [id, broker] : image.brokers) {
        TRY_STATUS(check_node("Broker", id, broker->features, name, level));
    }
    for (const metadata::ControllerNode* const node : image.voting_controllers()) {
        TRY_STATUS(check_node("Controller", node->id, node->features, name, level));
    }
    return {};
}

Status check_direction(std::string_view name, int16_t now, const Update& update) {
    if (update.type < kUpgrade || update.type > kUnsafeDowngrade) {
        return refused(name, update.level,
                       "The controller does not support the given upgrade type.");
    }
    if (update.level < now && update.type == kUpgrade) {
        return refused(
            name, update.level,
            "Can't downgrade the version of this feature without setting the upgrade type "
            "to either safe or unsafe downgrade.");
    }
    if (update.level > now && update.type != kUpgrade) {
        return refused(name, update.level, "Can't downgrade to a newer version.");
    }
    return {};
}

Status check_kinds(std::string_view name, int16_t now, int16_t level, int16_t metadata_version) {
    if (name == metadata::kKraftVersion && level < now) {
        return refused(name, level, "A dynamic quorum cannot be downgraded to a static quorum.");
    }
    if (name == metadata::kMetadataVersion && metadata::brought_records(level, now)) {
        return refused(
            name, level,
            fmt::format("Cannot downgrade from {}, because that might delete metadata.", now));
    }
    const int16_t needed = metadata::find_feature(name)->needs_metadata_version;
    if (level == 0 || metadata_version >= needed) return {};
    return refused(name, level, fmt::format("It depends on metadata.version level {}.", needed));
}

Status check_update(const metadata::MetadataImage& image,
                    std::string_view name,
                    const Update& update,
                    int16_t metadata_version) {
    const int16_t now = current_level(image, name);
    if (update.level < 0) {
        return refused(name, update.level, "A feature version cannot be less than 0.");
    }
    if (metadata::find_feature(name) != nullptr && update.level == now) {
        return check_direction(name, now, update);
    }
    // What Kafka finalized can be taken back, served or not.
    const bool takes_back = update.level == 0 && now > 0 && name != metadata::kMetadataVersion;
    if (!takes_back) TRY_STATUS(check_served(name, update.level));
    TRY_STATUS(check_nodes(image, name, update.level));
    TRY_STATUS(check_direction(name, now, update));
    return check_kinds(name, now, update.level, metadata_version);
}

Updates updates_of(const UpdateFeaturesRequest& request) {
    Updates updates;
    for (const auto& update : request.feature_updates) {
        // Version 0 says it in a field of its own.
        const auto type = update.allow_downgrade ? int8_t{kUpgrade + 1} : update.upgrade_type;
        updates.insert_or_assign(update.feature, Update{update.max_version_level, type});
    }
    return updates;
}

Result<std::vector<protocol::MetadataRecord>> update_records(const metadata::MetadataImage& image,
                                                             const Settings& settings,
                                                             const Updates& updates) {
    const auto metadata_update = updates.find(metadata::kMetadataVersion);
    const int16_t metadata_version =
        metadata_update == updates.end() ? image.metadata_version() : metadata_update->second.level;
    std::vector<protocol::MetadataRecord> records;
    for (const auto& [name, update] : updates) {
        TRY_STATUS(check_update(image, name, update, metadata_version));
        // The quorum writes that one itself (ControllerDriver).
        if (name == metadata::kKraftVersion || update.level == current_level(image, name)) continue;
        if (name == metadata::kEligibleReplicasVersion && update.level > 0) {
            std::ranges::move(agree_on_min_insync(image, settings), std::back_inserter(records));
        }
        protocol::FeatureLevelRecord record;
        record.name = name;
        record.feature_level = update.level;
        records.emplace_back(std::move(record));
    }
    return records;
}

}  // namespace

std::vector<protocol::MetadataRecord> agree_on_min_insync(const metadata::MetadataImage& image,
                                                          const Settings& settings) {
    using metadata::ResourceType;
    std::vector<protocol::MetadataRecord> records;
    constexpr auto kBroker = static_cast<int8_t>(ResourceType::broker);
    if (image.config_value(ResourceType::broker, "", kMinIsrSetting) == nullptr) {
        records.emplace_back(protocol::ConfigRecord{kBroker, "", std::string(kMinIsrSetting),
                                                    settings.text(setting::kMinInsyncReplicas)});
    }
    for (const auto& [resource, values] : image.configs) {
        const bool of_one = resource.type == ResourceType::broker && !resource.name.empty();
        if (!of_one || !values->contains(kMinIsrSetting)) continue;
        records.emplace_back(
            protocol::ConfigRecord{kBroker, resource.name, std::string(kMinIsrSetting), {}});
    }
    return records;
}

Decision<UpdateFeaturesResponse> update_features(const metadata::MetadataImage& image,
                                                 const Settings& settings,
                                                 const UpdateFeaturesRequest& request) {
    Decision<UpdateFeaturesResponse> decision;
    const Updates updates = updates_of(request);
    auto decided = update_records(image, settings, updates);
    if (!decided) {
        decision.response.error_code = wire_code(decided.error().code);
        decision.response.error_message = fmt::format(
            "The update failed for all features since the following feature had an error: {}",
            decided.error().detail);
        return decision;
    }
    for (const auto& [name, update] : updates) {
        auto& result = decision.response.results.emplace_back();
        result.feature = name;
    }
    if (!request.validate_only) decision.records = *std::move(decided);
    return decision;
}

}  // namespace ottla::controller
