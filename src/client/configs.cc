// SPDX-License-Identifier: Apache-2.0
#include "client/configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "protocol/incremental_alter_configs.h"

namespace ottla::client {

namespace {

/// IncrementalAlterConfigs' own numbers.
enum class Operation : int8_t { set = 0, remove = 1 };

/// Where a question about this resource belongs; invalid_argument for a broker that is no number.
Task<Result<Connection*>> connection_for(Client& client,
                                         ConfigOf what,
                                         std::string name,
                                         Instant deadline) {
    const bool is_of_broker = what == ConfigOf::broker || what == ConfigOf::broker_logger;
    if (!is_of_broker || name.empty()) co_return co_await client.any(deadline);
    int32_t id = 0;
    const char* end = name.data() + name.size();
    const auto [stop, error] = std::from_chars(name.data(), end, id);
    if (error != std::errc{} || stop != end) {
        co_return fail(ErrorCode::invalid_argument,
                       fmt::format("invalid broker id {}: must be a number", name));
    }
    CO_TRY_STATUS(co_await client.brokers(deadline));
    co_return co_await client.broker(BrokerId{id}, deadline);
}

std::string_view word_for(ConfigOf what) {
    switch (what) {
        case ConfigOf::topic: return "topic";
        case ConfigOf::broker: return "broker";
        case ConfigOf::broker_logger: return "loggers of broker";
        case ConfigOf::client_metrics: return "client metrics";
        case ConfigOf::group: return "group";
    }
    return "resource";
}

Status config_status(ConfigOf what,
                     std::string_view name,
                     int16_t wire,
                     const std::optional<std::string>& why) {
    const auto code = static_cast<ErrorCode>(wire);
    if (code == ErrorCode::none) return {};
    return fail(code, fmt::format("{} {}: {}{}{}", word_for(what), name.empty() ? "defaults" : name,
                                  ottla::name_of(code), why ? ": " : "", why.value_or("")));
}

}  // namespace

std::string_view name_of(ConfigSource source) {
    switch (source) {
        case ConfigSource::topic: return "DYNAMIC_TOPIC_CONFIG";
        case ConfigSource::this_broker: return "DYNAMIC_BROKER_CONFIG";
        case ConfigSource::all_brokers: return "DYNAMIC_DEFAULT_BROKER_CONFIG";
        case ConfigSource::file: return "STATIC_BROKER_CONFIG";
        case ConfigSource::default_value: return "DEFAULT_CONFIG";
        case ConfigSource::broker_logger: return "DYNAMIC_BROKER_LOGGER_CONFIG";
        case ConfigSource::client_metrics: return "DYNAMIC_CLIENT_METRICS_CONFIG";
        case ConfigSource::group: return "DYNAMIC_GROUP_CONFIG";
        case ConfigSource::unknown: break;
    }
    return "UNKNOWN";
}

Task<Result<std::vector<ConfigEntry>>> describe_configs(Client& client,
                                                        ConfigOf what,
                                                        std::string name,
                                                        Instant deadline) {
    CO_TRY(Connection * connection, co_await connection_for(client, what, name, deadline));
    protocol::DescribeConfigsRequest request;
    request.resources.push_back(
        {.resource_type = static_cast<int8_t>(what), .resource_name = name});
    request.include_synonyms = true;
    CO_TRY(auto answer, co_await connection->call(std::move(request), deadline));
    if (answer.results.size() != 1) {
        co_return fail(ErrorCode::malformed,
                       "the DescribeConfigs response does not match the requested resources");
    }
    auto& result = answer.results.front();
    CO_TRY_STATUS(config_status(what, name, result.error_code, result.error_message));
    std::ranges::sort(result.configs, {}, &ConfigEntry::name);
    co_return std::move(result.configs);
}

Task<Result<std::map<std::string, std::vector<ConfigEntry>>>> describe_topic_configs(
    Client& client, std::vector<std::string> topics, Instant deadline) {
    constexpr size_t kTopicsPerRequest = 500;
    std::map<std::string, std::vector<ConfigEntry>> configs;
    for (size_t next = 0; next < topics.size();) {
        protocol::DescribeConfigsRequest request;
        while (next < topics.size() && request.resources.size() < kTopicsPerRequest) {
            request.resources.push_back({.resource_type = static_cast<int8_t>(ConfigOf::topic),
                                         .resource_name = topics[next++]});
        }
        CO_TRY(Connection * connection, co_await client.any(deadline));
        CO_TRY(auto response, co_await connection->call(std::move(request), deadline));
        for (auto& result : response.results) {
            CO_TRY_STATUS(config_status(ConfigOf::topic, result.resource_name, result.error_code,
                                        result.error_message));
            configs[result.resource_name] = std::move(result.configs);
        }
    }
    co_return configs;
}

std::map<std::string, std::string> values_from(const std::vector<ConfigEntry>& entries,
                                               ConfigSource source) {
    std::map<std::string, std::string> values;
    for (const ConfigEntry& entry : entries) {
        if (source_of(entry) == source && entry.value) values[entry.name] = *entry.value;
    }
    return values;
}

Task<Status> alter_configs(Client& client,
                           ConfigOf what,
                           std::string name,
                           std::vector<ConfigChange> changes,
                           Instant deadline,
                           bool validate_only) {
    CO_TRY(Connection * connection, co_await connection_for(client, what, name, deadline));
    protocol::IncrementalAlterConfigsRequest request;
    request.validate_only = validate_only;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = static_cast<int8_t>(what);
    resource.resource_name = name;
    for (ConfigChange& change : changes) {
        const Operation operation = change.value ? Operation::set : Operation::remove;
        resource.configs.push_back({.name = std::move(change.name),
                                    .config_operation = static_cast<int8_t>(operation),
                                    .value = std::move(change.value)});
    }
    CO_TRY(const auto answer, co_await connection->call(std::move(request), deadline));
    for (const auto& response : answer.responses) {
        CO_TRY_STATUS(config_status(what, name, response.error_code, response.error_message));
    }
    co_return Status{};
}

}  // namespace ottla::client
