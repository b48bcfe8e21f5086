// SPDX-License-Identifier: Apache-2.0
#include "features/share/state/group_options.h"

#include "base/iso_duration.h"
#include "base/resource_settings.h"
#include "base/settings/resources.h"
#include "base/settings/topic.h"

namespace ottla::share {

namespace {

constexpr int16_t kFirstLevelWithDeadLetters = 2;

/// Of a setting that has no default among the broker's settings.
std::string group_text(const metadata::ConfigValues& own, GroupTextKey key) {
    const Setting& row = find_group_setting(key)->row;
    const auto given = own.find(key.name);
    if (given == own.end() || !check_value(row, given->second))
        return std::string(*row.default_value);
    return plain_value(row, given->second);
}

bool group_flag(const metadata::ConfigValues& own, GroupFlagKey key) {
    return group_text(own, key) == "true";
}

}  // namespace

std::chrono::milliseconds lock_duration(const Settings& settings,
                                        const metadata::MetadataImage& image,
                                        std::string_view group) {
    const metadata::ConfigValues& own = image.config(metadata::ResourceType::group, group);
    return std::chrono::milliseconds(
        group_number(settings, own, group_setting::kShareRecordLockDurationMs));
}

GroupOptions group_options(const Settings& settings,
                           const metadata::MetadataImage& image,
                           std::string_view group,
                           std::string_view topic) {
    const metadata::ConfigValues& own = image.config(metadata::ResourceType::group, group);
    GroupOptions options;
    options.reads_committed =
        group_text(own, group_setting::kShareIsolationLevel) == "read_committed";
    if (image.feature(kShareVersion) >= kFirstLevelWithDeadLetters) {
        options.dead_letter_topic = group_text(own, group_setting::kErrorsDeadletterqueueTopicName);
        options.copies_dead_records =
            group_flag(own, group_setting::kErrorsDeadletterqueueCopyRecordEnable);
    }
    options.delivery = {
        .lock_duration = lock_duration(settings, image, group),
        .delivery_limit = static_cast<int16_t>(
            group_number(settings, own, group_setting::kShareDeliveryCountLimit)),
        .max_locks = group_number(settings, own, group_setting::kSharePartitionMaxRecordLocks),
        .may_renew = group_flag(own, group_setting::kShareRenewAcknowledgeEnable),
        .has_dead_letters = !options.dead_letter_topic.empty(),
        .backoff = std::chrono::milliseconds(
            group_number(settings, own, group_setting::kOttlaShareRetryBackoffMs)),
        .max_backoff = std::chrono::milliseconds(
            group_number(settings, own, group_setting::kOttlaShareRetryBackoffMaxMs)),
        .orders_by_key = group_text(own, group_setting::kOttlaShareOrdering) == "key",
        .obeys_headers = topic_flag(settings, image.config(metadata::ResourceType::topic, topic),
                                    topic_setting::kOttlaDeliveryHeadersEnable),
        .max_unfinished = static_cast<size_t>(
            group_number(settings, own, group_setting::kOttlaShareMaxUnfinishedRecords))};
    return options;
}

int64_t reset_timestamp(const metadata::MetadataImage& image,
                        std::string_view group,
                        WallTime now) {
    const metadata::ConfigValues& own = image.config(metadata::ResourceType::group, group);
    const std::string reset = group_text(own, group_setting::kShareAutoOffsetReset);
    if (reset == "latest") return kLatestTimestamp;
    // What is no duration is "earliest", or a duration too long for 64 bits.
    const auto age = parse_duration(std::string_view(reset).substr(reset.find(':') + 1));
    return age ? std::max<int64_t>(now.value() - age->count(), 0) : kEarliestTimestamp;
}

}  // namespace ottla::share
