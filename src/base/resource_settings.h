// SPDX-License-Identifier: Apache-2.0
// Settings of the resources that are neither brokers nor topics: groups (KIP-848, KIP-932, KIP-1071) and
// subscriptions to the metrics of clients (KIP-714). They exist in the cluster's metadata only; the rows are
// in base/settings/resources.cc. pure
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "ottla/settings.h"

namespace ottla {

/// A group's own value stands between two settings of the broker, which may have changed since it was given.
struct GroupSetting {
    Setting row;
    /// Settings of the broker: its default, the least and the most that it may be; empty where there is none.
    std::string_view broker_setting;
    std::string_view least{};
    std::string_view most{};
};

/// By name.
std::span<const GroupSetting> group_settings();
const GroupSetting* find_group_setting(std::string_view name);
std::span<const Setting> client_metrics_settings();

/// Without a value of its own: what the broker says, else the row's default.
std::optional<std::string> group_default(const Settings& settings, const GroupSetting& setting);
/// What acts for a group with these values of its own: within the bounds of the broker.
int64_t group_number(const Settings& settings, const TopicOverrides& own, GroupNumberKey key);

/// May a group have these values? invalid_config names what is unknown, out of bounds, or contradicts another.
Status check_group_settings(const Settings& settings, const TopicOverrides& own);
/// The same for a subscription, with Kafka's two codes: invalid_request for names and intervals,
/// invalid_config for the rest. Whether a pattern is a regular expression is judged by who matches it.
Status check_client_metrics(const TopicOverrides& own);

}  // namespace ottla
