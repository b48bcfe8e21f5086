// SPDX-License-Identifier: Apache-2.0
#include "app/cli/retention_change.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <vector>

#include "app/common/output.h"
#include "base/retention_limit.h"
#include "base/settings/topic.h"

namespace ottla::app {
namespace {

std::string retention_span(int64_t ms) {
    constexpr std::pair<int64_t, std::string_view> kUnits[] = {
        {86'400'000, "d"}, {3'600'000, "h"}, {60'000, "min"}, {1000, "s"}};
    for (const auto& [length, unit] : kUnits) {
        if (ms >= length)
            return fmt::format("{:.4g} {}", static_cast<double>(ms) / static_cast<double>(length),
                               unit);
    }
    return fmt::format("{} ms", ms);
}

}  // namespace

std::string data_deleted_by(std::string_view key,
                            const TopicOverrides& before,
                            const TopicOverrides& after) {
    const Settings defaults;
    const auto lowered = [&](std::string_view policy,
                             TopicNumberKey setting) -> std::optional<int64_t> {
        const int64_t old_limit = retention_limit(policy, setting, defaults, before);
        const int64_t limit = retention_limit(policy, setting, defaults, after);
        const bool is_cause =
            key == std::string_view(setting) || (key == "cleanup.policy" && old_limit == INT64_MAX);
        return is_cause && limit < old_limit ? std::optional(limit) : std::nullopt;
    };
    std::vector<std::string> lost;
    if (const auto ms = lowered("delete", topic_setting::kRetentionMs))
        lost.push_back("records older than " + retention_span(*ms));
    if (const auto bytes = lowered("delete", topic_setting::kRetentionBytes))
        lost.push_back(fmt::format("records beyond {} per partition", byte_size(*bytes)));
    if (lowered("compact", topic_setting::kMinCompactionLagMs))
        lost.emplace_back("all but the newest record of each key");
    if (const auto ms = lowered("compact", topic_setting::kDeleteRetentionMs))
        lost.push_back("tombstones older than " + retention_span(*ms));
    const auto is_tiered = [](const TopicOverrides& values) {
        return topic_override(values, topic_setting::kRemoteStorageEnable) == "true";
    };
    if (key == topic_setting::kRemoteStorageEnable.name && is_tiered(before) && !is_tiered(after))
        lost.emplace_back("the records that only the remote store has");
    return lost.empty() ? "" : fmt::format("deletes {}", fmt::join(lost, ", and "));
}

}  // namespace ottla::app
