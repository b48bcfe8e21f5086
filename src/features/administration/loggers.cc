// SPDX-License-Identifier: Apache-2.0
#include "features/administration/loggers.h"

#include <algorithm>

#include <fmt/format.h>

#include "ottla/result.h"

namespace ottla::server {

namespace {

using Config = protocol::IncrementalAlterConfigsRequest::AlterableConfig;

constexpr int8_t kSetLevel = 0;
constexpr int8_t kDeleteLevel = 1;

struct Level {
    std::string_view name;
    LogLevel level;
};
/// Kafka's names in the order of its error message; the later one of two is ours.
constexpr Level kLevels[] = {{"DEBUG", LogLevel::debug}, {"ERROR", LogLevel::error},
                             {"FATAL", LogLevel::error}, {"INFO", LogLevel::info},
                             {"TRACE", LogLevel::debug}, {"WARN", LogLevel::warning}};

Result<LogLevel> level_in(const Config& config) {
    if (config.config_operation != kSetLevel) {
        const bool removes = config.config_operation == kDeleteLevel;
        return fail(ErrorCode::invalid_request,
                    removes ? fmt::format("Removing the log level of the {} logger is not allowed",
                                          kRootLogger)
                            : "Only the SET operation is allowed for log levels");
    }
    if (config.name != kRootLogger) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("Logger {} does not exist! The only logger is {}", config.name,
                                kRootLogger));
    }
    if (!config.value) return fail(ErrorCode::invalid_request, "A log level must not be null");
    const auto* const found = std::ranges::find(kLevels, *config.value, &Level::name);
    if (found != std::end(kLevels)) return found->level;
    return fail(
        ErrorCode::invalid_config,
        fmt::format("Cannot set the log level of {} to {} as it is not a supported log level. "
                    "Valid log levels are DEBUG, ERROR, FATAL, INFO, TRACE, WARN",
                    config.name, *config.value));
}

}  // namespace

std::string_view level_name(LogLevel level) {
    return std::ranges::find(kLevels, level, &Level::level)->name;
}

Status alter_loggers(Logger& logger,
                     const protocol::IncrementalAlterConfigsRequest::AlterConfigsResource& resource,
                     bool validate_only) {
    if (resource.configs.size() > 1) {
        return fail(ErrorCode::invalid_request, "Error due to duplicate config keys");
    }
    for (const Config& config : resource.configs) {
        TRY(const LogLevel level, level_in(config));
        if (validate_only) continue;
        logger.write(LogLevel::warning,
                     fmt::format("changed the log level from {1} to {0}", level_name(level),
                                 level_name(logger.threshold())));
        logger.set_threshold(level);
    }
    return {};
}

}  // namespace ottla::server
