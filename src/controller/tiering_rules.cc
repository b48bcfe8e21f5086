// SPDX-License-Identifier: Apache-2.0
#include "controller/tiering_rules.h"

#include <fmt/format.h>

#include <cstdint>

#include "base/coordinator_topics.h"
#include "base/settings/remote_storage.h"
#include "base/settings/topic.h"

namespace ottla::controller {

namespace {

struct RetentionKeys {
    TopicNumberKey total;
    TopicNumberKey local;
    TopicNumberKey copy_lag;
};

Status check_local_retention(const Settings& settings,
                             const TopicOverrides& topic,
                             const RetentionKeys& keys) {
    constexpr int64_t kSameAsTotal = -2;
    const int64_t total = topic_number(settings, topic, keys.total);
    int64_t local = topic_number(settings, topic, keys.local);
    if (local == kSameAsTotal) local = total;
    if (total >= 0 && (local < 0 || local > total)) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("{}={} keeps more than {}={}", keys.local.name, local,
                                keys.total.name, total));
    }
    if (local != total && topic_flag(settings, topic, topic_setting::kRemoteLogCopyDisable)) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("with remote.log.copy.disable=true, {} must be -2 or equal to {}, "
                                "because new segments "
                                "stay on the local disk",
                                keys.local.name, keys.total.name));
    }
    const int64_t lag = topic_number(settings, topic, keys.copy_lag);
    if (local < 0 || lag <= local) return {};
    return fail(ErrorCode::invalid_config,
                fmt::format("{}={} is more than the local retention of {}", keys.copy_lag.name, lag,
                            local));
}

bool has_compact_policy(const Settings& settings, const TopicOverrides& topic) {
    return topic_text(settings, topic, topic_setting::kCleanupPolicy).contains("compact");
}

}  // namespace

Status check_tiering_settings(const Settings& settings,
                              std::string_view topic,
                              const TopicOverrides& before,
                              const TopicOverrides& after) {
    namespace key = topic_setting;
    const bool was_tiered = topic_flag(settings, before, key::kRemoteStorageEnable);
    if (!topic_flag(settings, after, key::kRemoteStorageEnable)) {
        if (!was_tiered || topic_flag(settings, after, key::kRemoteLogDeleteOnDisable)) return {};
        return fail(ErrorCode::invalid_config,
                    "switching off remote.storage.enable deletes the topic's remote segments: "
                    "confirm that with "
                    "remote.log.delete.on.disable=true, or keep them readable with "
                    "remote.log.copy.disable=true");
    }
    if (!was_tiered && !settings.flag(setting::kRemoteLogStorageSystemEnable)) {
        return fail(ErrorCode::invalid_config,
                    "remote.storage.enable=true: tiered storage is disabled; set "
                    "ottla.remote.storage on all brokers and "
                    "controllers");
    }
    if (find_system_topic(topic) != nullptr)
        return fail(ErrorCode::invalid_config,
                    "remote.storage.enable=true: an internal topic cannot be tiered");
    if (has_compact_policy(settings, after))
        return fail(ErrorCode::invalid_config,
                    "remote.storage.enable=true: a compacted topic cannot be tiered");
    TRY_STATUS(check_local_retention(
        settings, after,
        {key::kRetentionBytes, key::kLocalRetentionBytes, key::kRemoteCopyLagBytes}));
    return check_local_retention(
        settings, after, {key::kRetentionMs, key::kLocalRetentionMs, key::kRemoteCopyLagMs});
}

}  // namespace ottla::controller
