// SPDX-License-Identifier: Apache-2.0
// Settings of topics, brokers, groups and the like, as an administrator reads and changes them. What is
// asked of one broker is asked there: only it knows what it was started with. Errors name the resource and
// carry what the broker said.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/client.h"
#include "protocol/describe_configs.h"

namespace ottla::client {

/// DescribeConfigs' resource types.
enum class ConfigOf : int8_t {
    topic = 2,
    broker = 4,
    broker_logger = 8,
    client_metrics = 16,
    group = 32
};

/// Where a value comes from; DescribeConfigs' numbers.
enum class ConfigSource : int8_t {
    unknown = -1,
    topic = 1,
    this_broker = 2,
    all_brokers = 3,
    file = 4,
    default_value = 5,
    broker_logger = 6,
    client_metrics = 7,
    group = 8,
};
/// "DYNAMIC_TOPIC_CONFIG" and so on, as Kafka's tools print them.
std::string_view name_of(ConfigSource source);

using ConfigEntry = protocol::DescribeConfigsResponse::DescribeConfigsResourceResult;
inline ConfigSource source_of(const ConfigEntry& entry) {
    return static_cast<ConfigSource>(entry.config_source);
}

/// By name, with synonyms. `name`: of the topic or group, the broker's id, or "" for all brokers.
Task<Result<std::vector<ConfigEntry>>> describe_configs(Client& client,
                                                        ConfigOf what,
                                                        std::string name,
                                                        Instant deadline);

/// The settings of many topics, in few requests and without synonyms.
Task<Result<std::map<std::string, std::vector<ConfigEntry>>>> describe_topic_configs(
    Client& client, std::vector<std::string> topics, Instant deadline);
/// Those of `entries` that come from `source` and have a value.
std::map<std::string, std::string> values_from(const std::vector<ConfigEntry>& entries,
                                               ConfigSource source);

/// Nothing for `value` takes the setting away, so that the next weaker one acts.
struct ConfigChange {
    std::string name;
    std::optional<std::string> value;
};
/// All of them or none (IncrementalAlterConfigs). invalid_config says which does not fit and why.
Task<Status> alter_configs(Client& client,
                           ConfigOf what,
                           std::string name,
                           std::vector<ConfigChange> changes,
                           Instant deadline,
                           bool validate_only = false);

}  // namespace ottla::client
