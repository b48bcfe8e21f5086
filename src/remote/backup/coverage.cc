// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/coverage.h"

#include <algorithm>
#include <string>

#include "base/coordinator_topics.h"
#include "base/settings/backup.h"
#include "base/settings/object_store.h"
#include "base/settings/topic.h"
#include "metadata/backup.h"
#include "metadata/extensions.h"

namespace ottla::remote {

namespace {

std::string continuous_topics(const Settings& settings) {
    return settings.find(setting::kOttlaBackupContinuous).value_or("tiered");
}

Coverage::Topic type_of(std::string_view topic,
                        const Settings& settings,
                        const metadata::ConfigValues& overrides) {
    using enum Coverage::Topic;
    if (topic == "__transaction_state" || topic == kRemoteMetadataTopic.name) return rebuilt;
    if (find_coordinator_topic(topic) != nullptr) return state;
    if (topic_flag(settings, overrides, topic_setting::kRemoteStorageEnable)) return tiered;
    return topic_text(settings, overrides, topic_setting::kCleanupPolicy).contains("compact")
               ? compacted
               : plain;
}

}  // namespace

bool can_read_tails(const metadata::MetadataImage& image) {
    return std::ranges::none_of(image.brokers, [](const auto& one) {
        const auto version = one.second->features.find(metadata::kOttlaVersion);
        return version != one.second->features.end() &&
               version->second.max >= metadata::kTrashLevel &&
               version->second.max < metadata::kContinuousBackupLevel;
    });
}

bool is_continuous(const metadata::MetadataImage& image, const Settings& settings) {
    return continuous_topics(settings) != "off" && can_read_tails(image);
}

Coverage coverage_of(const metadata::MetadataImage& image,
                     const Settings& settings,
                     std::string_view topic) {
    using enum Coverage::Topic;
    const metadata::ConfigValues& overrides = image.config(metadata::ResourceType::topic, topic);
    const Coverage::Topic type = type_of(topic, settings, overrides);
    if (type == state || type == rebuilt) return {type, {}};
    if (!topic_flag(settings, overrides, topic_setting::kOttlaBackupEnable))
        return {type, "ottla.backup.enable=false", true};
    if (topic_flag(settings, overrides, topic_setting::kRemoteLogCopyDisable))
        return {type, "remote.log.copy.disable=true", true};
    if (type == compacted) {
        const bool is_copied = settings.flag(setting::kOttlaBackupCompactedEnable);
        return {type, is_copied ? "" : "ottla.backup.compacted.enable=false"};
    }
    const std::string topics = continuous_topics(settings);
    if (topics == "off") return {type, "ottla.backup.continuous=off"};
    if (topics != "all" && type == plain) return {type, "ottla.backup.continuous=tiered"};
    return {type, can_read_tails(image) ? "" : "a broker that runs Ottla 0.4"};
}

}  // namespace ottla::remote
