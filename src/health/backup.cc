// SPDX-License-Identifier: Apache-2.0
#include "health/backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

namespace ottla::health {

std::vector<Condition> backup_conditions(const Metrics& metrics,
                                         bool is_rehearsal,
                                         const ExcludedTopics& excluded) {
    if (is_rehearsal)
        return {{.kind = "storage",
                 .text = "this cluster is a rehearsal, so it uploads nothing and has no backup",
                 .advice = "for real use, restore it without --rehearse"}};
    const auto max_of = [&metrics](std::string_view name) {
        int64_t value = 0;
        for (const auto& gauge : metrics.gauges()) {
            if (gauge.name == name) value = std::max(value, gauge.value.value());
        }
        return value;
    };
    const int64_t lag = max_of("ottla_backup_lag_seconds");
    std::vector<Condition> found(1);
    found.front().kind = kBackupCheck;
    found.front().text = fmt::format(
        "the newest restore point is {} s old, and the oldest record that it lacks {} s",
        max_of("ottla_backup_point_age_seconds"), lag);
    if (max_of("ottla_backup_points") == 0) found.front().text = "no restore point is known yet";
    for (const auto& [reason, topics] : excluded) {
        found.front().text += fmt::format("; because of {}, it leaves out {} topic(s): {}", reason,
                                          topics.count, topics.text());
    }
    if (max_of("ottla_remote_retention_paused") != 0) {
        found.push_back({.kind = "storage",
                         .text = "the retention of the topics in the backup is paused",
                         .advice = "check each topic's retention, and run `ottla config alter "
                                   "brokers --set ottla.remote.retention.paused=false`"});
    }
    return found;
}

Condition missing_store(const Tally& partitions) {
    return {.kind = std::string(kBackupCheck),
            .severity = std::to_underlying(Verdict::weak),
            .text = fmt::format("it has no remote store, so the backup lacks the new records of {} "
                                "partition(s) that it leads: {}",
                                partitions.count, partitions.text()),
            .advice = "set ottla.remote.storage as on the other brokers, and restart it"};
}

bool is_checking_store(const Survey& survey) {
    const auto is_down = [](const SurveyedBroker& one) {
        return one.is_fenced || one.is_unreachable();
    };
    if (survey.has_lost_quorum() || std::ranges::any_of(survey.brokers, is_down)) return false;
    return std::ranges::any_of(survey.views(), [](const auto* view) {
        return std::ranges::any_of(view->ottla_conditions, [](const Condition& one) {
            return one.text.starts_with(kStoreNotAccepted);
        });
    });
}

}  // namespace ottla::health
