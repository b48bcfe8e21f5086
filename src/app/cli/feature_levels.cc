// SPDX-License-Identifier: Apache-2.0
#include "app/cli/feature_levels.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/cli/requests.h"
#include "base/numbers.h"
#include "metadata/features.h"
#include "protocol/update_features.h"

namespace ottla::app {
namespace {

constexpr int16_t kFirstNamedLevel = 7;
constexpr std::string_view kReleaseNames[] = {
    "3.3-IV3", "3.4-IV0", "3.5-IV0", "3.5-IV1", "3.5-IV2", "3.6-IV0", "3.6-IV1",
    "3.6-IV2", "3.7-IV0", "3.7-IV1", "3.7-IV2", "3.7-IV3", "3.7-IV4", "3.8-IV0",
    "3.9-IV0", "4.0-IV0", "4.0-IV1", "4.0-IV2", "4.0-IV3", "4.1-IV0", "4.1-IV1",
    "4.2-IV0", "4.2-IV1", "4.3-IV0", "4.4-IV0", "4.4-IV1", "4.4-IV2"};
static_assert(kFirstNamedLevel + std::ssize(kReleaseNames) - 1 == metadata::kNewestMetadataVersion);

}  // namespace

Task<Result<ClusterFeatures>> describe_features(Session session, std::optional<int32_t> broker) {
    const protocol::ApiVersionsRequest request{.client_software_name = "ottla",
                                               .client_software_version = "1"};
    if (broker) CO_TRY_STATUS(co_await session.client.brokers(session.deadline()));
    auto call = broker ? call_broker(session, *broker, request) : call_any(session, request);
    CO_TRY(const auto response, co_await std::move(call));
    CO_TRY_STATUS(check_response("cannot describe the features", response.error_code));
    ClusterFeatures cluster;
    cluster.epoch = response.finalized_features_epoch;
    for (const auto& one : response.supported_features)
        cluster.features[one.name] = {one.min_version, one.max_version};
    for (const auto& one : response.finalized_features)
        cluster.features[one.name].finalized = one.max_version_level;
    co_return cluster;
}

Task<Result<std::map<std::string, Status>>> update_features(Session session,
                                                            LevelMap levels,
                                                            LevelChange change,
                                                            bool validate_only) {
    protocol::UpdateFeaturesRequest request;
    request.validate_only = validate_only;
    for (const auto& [name, level] : levels) {
        request.feature_updates.push_back({.feature = name,
                                           .max_version_level = level,
                                           .upgrade_type = static_cast<int8_t>(change)});
    }
    CO_TRY(const auto response, co_await call_any(session, std::move(request)));
    const auto outcome = [](int16_t wire, const std::optional<std::string>& message) -> Status {
        const auto code = static_cast<ErrorCode>(wire);
        if (code == ErrorCode::none) return {};
        return fail(code, error_text({code, message.value_or("")}));
    };
    std::map<std::string, Status> outcomes;
    for (const auto& [name, level] : levels)
        outcomes[name] = outcome(response.error_code, response.error_message);
    for (const auto& result : response.results) {
        if (result.error_code != 0)
            outcomes[result.feature] = outcome(result.error_code, result.error_message);
    }
    co_return outcomes;
}

LevelMap levels_of_release(int16_t version) {
    LevelMap levels{{std::string(metadata::kMetadataVersion), version}};
    for (const ReleaseLevel& row : kReleaseLevels) {
        int16_t& level = levels[std::string(row.feature)];
        if (version >= row.since) level = row.level;
    }
    return levels;
}

std::string level_name(std::string_view feature, int16_t level) {
    const bool has_name = feature == metadata::kMetadataVersion && level >= kFirstNamedLevel &&
                          level <= metadata::kNewestMetadataVersion;
    return has_name ? std::string(kReleaseNames[level - kFirstNamedLevel]) : std::to_string(level);
}

Result<int16_t> parse_release(std::string_view text) {
    // A patch release, such as 4.1.2, has the version of 4.1.
    const std::string_view minor = text.substr(0, text.find('.', text.find('.') + 1));
    for (int16_t level = metadata::kNewestMetadataVersion; level >= kFirstNamedLevel; --level) {
        const std::string_view name = kReleaseNames[level - kFirstNamedLevel];
        if (name == text || name.substr(0, name.find('-')) == minor) return level;
    }
    return usage_error(fmt::format("unknown metadata.version '{}'; the versions are {}", text,
                                   fmt::join(kReleaseNames, ", ")));
}

Result<LevelMap> parse_levels(const std::vector<std::string>& texts, bool is_zero) {
    LevelMap levels;
    for (const std::string& text : texts) {
        const size_t equals = text.find('=');
        if (is_zero != (equals == std::string::npos)) {
            return usage_error(fmt::format("{}: must be {}", text,
                                           is_zero ? "the name of a feature" : "NAME=LEVEL"));
        }
        const std::string name(without_blanks(std::string_view(text).substr(0, equals)));
        const std::string_view value =
            is_zero ? "0" : without_blanks(std::string_view(text).substr(equals + 1));
        auto level = whole_number<int16_t>(value);
        if (!level && name == metadata::kMetadataVersion) {
            TRY(level, parse_release(value));
        }
        if (!level || *level < 0)
            return usage_error(fmt::format("{}: the level must be a number", text));
        if (!levels.emplace(name, *level).second)
            return usage_error(fmt::format("feature {} is given twice", name));
    }
    return levels;
}

}  // namespace ottla::app
