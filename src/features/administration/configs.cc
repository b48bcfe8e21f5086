// SPDX-License-Identifier: Apache-2.0
// DescribeConfigs from the one table of settings. Sources are Kafka's numbers: 1 topic, 2 this
// broker (dynamic), 3 all brokers (dynamic), 4 static, 5 default, 6 logger, 7 client metrics, 8 group;
// synonyms go from the strongest to the weakest.
#include <fmt/format.h>

#include <charconv>

#include "base/listener_settings.h"
#include "base/mirror_settings.h"
#include "base/printable.h"
#include "base/resource_settings.h"
#include "base/sensitive_settings.h"
#include "base/settings/replication.h"
#include "controller/refusal.h"
#include "features/administration/apis.h"
#include "features/administration/loggers.h"
#include "server/common.h"
#include "server/long_list.h"
#include "server/repeats.h"

namespace ottla::server {

namespace {

using protocol::DescribeConfigsRequest;
using protocol::DescribeConfigsResponse;
using Resource = DescribeConfigsRequest::DescribeConfigsResource;
using ResourceAnswer = DescribeConfigsResponse::DescribeConfigsResult;
using ConfigAnswer = DescribeConfigsResponse::DescribeConfigsResourceResult;
using Synonym = DescribeConfigsResponse::DescribeConfigsSynonym;

constexpr int8_t kFromTopic = 1;
constexpr int8_t kFromLogger = 6;
constexpr int8_t kFromClientMetrics = 7;
constexpr int8_t kFromGroup = 8;
constexpr int8_t kFromBroker = metadata::wire_source(Settings::Source::this_broker);
constexpr int8_t kFromAllBrokers = metadata::wire_source(Settings::Source::all_brokers);
constexpr int8_t kFromFile = metadata::wire_source(Settings::Source::file);
constexpr int8_t kFromDefault = metadata::wire_source(Settings::Source::default_value);
/// Groups and subscriptions have settings whether they exist or not: nothing else bounds the answer.
constexpr size_t kMostOfAnyName = 10'000;

/// All but the value, which is set already.
void finish_config(ConfigAnswer& answer,
                   const Setting& setting,
                   const DescribeConfigsRequest& request,
                   std::vector<Synonym> synonyms) {
    answer.name = setting.name;
    answer.config_type = static_cast<int8_t>(setting.type);
    if (setting.type == SettingType::password) answer.is_sensitive = true;
    answer.config_source = synonyms.empty() ? kFromDefault : synonyms.front().source;
    if (answer.is_sensitive) {
        answer.value.reset();
        for (Synonym& synonym : synonyms) synonym.value.reset();
    }
    if (request.include_synonyms) answer.synonyms = std::move(synonyms);
    if (request.include_documentation && setting.honoured()) answer.documentation = setting.prose;
}

/// `name` and the weaker broker settings that Kafka falls back to, the strongest first.
std::vector<std::string_view> fallbacks(std::string_view name) {
    constexpr std::string_view kInSeveralUnits[] = {"flush.ms", "retention.ms", "segment.jitter.ms",
                                                    "segment.ms"};
    for (const std::string_view topic_setting : kInSeveralUnits) {
        const auto names = broker_synonyms(topic_setting);
        const auto found = std::ranges::find(names, name);
        if (found != names.end()) return {found, names.end()};
    }
    return {name};
}

/// A value with any secret part is left out entirely, because a tool would write a masked one back.
std::optional<std::string> shown_value(const Context& context,
                                       std::string_view name,
                                       std::optional<std::string> value) {
    const SensitiveSettings sensitive(context.services().metadata.effective().configured());
    if (value && (sensitive.is_secret(name) || sensitive.shown(name, *value) != *value))
        return std::nullopt;
    return value;
}

/// A broker setting's synonyms as Kafka lists them: by source, within it by name. What stands
/// before the first mention of `name` itself is left out, so a setting that is nowhere set and has
/// no default has no synonym, even while a weaker one is in force.
std::vector<Synonym> broker_setting_synonyms(const Context& context, std::string_view name) {
    const metadata::EffectiveSettings& effective = context.services().metadata.effective();
    const Settings& settings = effective.configured();
    const auto names = fallbacks(name);
    std::vector<Synonym> synonyms;
    const auto add_dynamic = [&](metadata::Scope scope, int8_t source) {
        const metadata::ConfigValues& values = effective.dynamic(scope);
        for (const std::string_view each : names) {
            const auto found = values.find(each);
            if (found != values.end())
                synonyms.push_back(
                    {found->first, shown_value(context, each, found->second), source});
        }
    };
    add_dynamic(metadata::Scope::this_broker, kFromBroker);
    add_dynamic(metadata::Scope::all_brokers, kFromAllBrokers);
    for (const std::string_view each : names) {
        if (!settings.is_set(each)) continue;
        synonyms.push_back(
            {std::string(each), shown_value(context, each, settings.find(each)), kFromFile});
    }
    for (const std::string_view each : names) {
        const Setting* row = find_broker_setting(each);
        if (row == nullptr || !row->default_value) continue;
        synonyms.push_back({std::string(each), std::string(*row->default_value), kFromDefault});
    }
    // The metadata can supply a default, as it does for ottla.trash.retention.ms.
    if (synonyms.empty() && effective.settings().is_set(name))
        synonyms.push_back({std::string(name), effective.settings().find(name), kFromDefault});
    synonyms.erase(synonyms.begin(), std::ranges::find(synonyms, name, &Synonym::name));
    return synonyms;
}

bool is_wanted(const Resource& resource, std::string_view name) {
    if (!resource.configuration_keys || resource.configuration_keys->empty()) return true;
    return std::ranges::find(*resource.configuration_keys, name) !=
           resource.configuration_keys->end();
}

void refuse_resource(ResourceAnswer& answer, ErrorCode code, std::string why) {
    answer.error_code = to_wire(code);
    answer.error_message = std::move(why);
}

/// Settings of topics and groups are theirs, all others the cluster's.
std::optional<Error> refusal(const Context& context, const Resource& resource) {
    using enum security::ResourceType;
    const auto type = static_cast<metadata::ResourceType>(resource.resource_type);
    const bool is_topic = type == metadata::ResourceType::topic;
    const bool is_group = type == metadata::ResourceType::group;
    const security::ResourceType owner = is_topic ? topic : is_group ? group : cluster;
    const std::string_view name =
        owner == cluster ? security::kCluster : std::string_view(resource.resource_name);
    if (context.may(security::Operation::describe_configs, owner, name)) return std::nullopt;
    return controller::not_authorized(owner);
}

void describe_topic_setting(const Context& context,
                            const DescribeConfigsRequest& request,
                            const Setting& setting,
                            const metadata::ConfigValues& overrides,
                            ConfigAnswer& answer) {
    std::vector<Synonym> synonyms;
    const auto own = topic_override(overrides, TopicTextKey(setting.name));
    // Tools take every setting of the topic for one that they manage, and remove it or write it back.
    answer.read_only = setting.name.starts_with(mirror_setting::kPrefix);
    if (own)
        synonyms.push_back(
            {std::string(setting.name), *own, answer.read_only ? kFromDefault : kFromTopic});
    const auto names = broker_synonyms(setting.name);
    if (!names.empty()) {
        std::ranges::move(broker_setting_synonyms(context, names.front()),
                          std::back_inserter(synonyms));
    }
    // The value in force, which no synonym may show: hours are told in the topic's milliseconds, and
    // Kafka leaves out the synonyms that are weaker than an unset one.
    answer.value = own ? own : context.settings().topic_default(setting.name);
    finish_config(answer, setting, request, std::move(synonyms));
}

/// By setting: its description for a topic that does not override it. A request computes each once.
using TopicDefaults = std::map<std::string_view, ConfigAnswer>;

void describe_topic(const Context& context,
                    const DescribeConfigsRequest& request,
                    const Resource& resource,
                    TopicDefaults& defaults,
                    ResourceAnswer& answer) {
    if (!is_valid_topic_name(resource.resource_name)) {
        refuse_resource(
            answer, ErrorCode::invalid_topic_exception,
            fmt::format("Topic name {} is invalid.", in_quotes(resource.resource_name)));
        return;
    }
    if (!context.image().topic(resource.resource_name)) {
        refuse_resource(answer, ErrorCode::unknown_topic_or_partition,
                        fmt::format("Topic {} does not exist.", in_quotes(resource.resource_name)));
        return;
    }
    const auto& overrides =
        context.image().config(metadata::ResourceType::topic, resource.resource_name);
    for (const Setting& setting : topic_settings()) {
        if (!is_wanted(resource, setting.name)) continue;
        if (overrides.contains(setting.name)) {
            describe_topic_setting(context, request, setting, overrides,
                                   answer.configs.emplace_back());
            continue;
        }
        const auto [known, is_new] = defaults.try_emplace(setting.name);
        if (is_new) describe_topic_setting(context, request, setting, {}, known->second);
        answer.configs.push_back(known->second);
    }
}

/// The defaults of all brokers (empty name) are only what was set dynamically.
void describe_all_brokers(const Context& context,
                          const DescribeConfigsRequest& request,
                          const Resource& resource,
                          ResourceAnswer& answer) {
    const auto& values =
        context.services().metadata.effective().dynamic(metadata::Scope::all_brokers);
    for (const auto& [name, value] : values) {
        const Setting* setting = find_broker_setting(name);
        if (!is_wanted(resource, name)) continue;
        ConfigAnswer& config = answer.configs.emplace_back();
        config.value = shown_value(context, name, value);
        config.is_sensitive = !config.value;
        finish_config(config, *setting, request, {{name, value, kFromAllBrokers}});
    }
}

bool is_throttle(std::string_view name) {
    return name == setting::kLeaderReplicationThrottledRate.name ||
           name == setting::kFollowerReplicationThrottledRate.name ||
           name == setting::kReplicaAlterLogDirsIoMaxBytesPerSecond.name;
}

void describe_broker(const Context& context,
                     const DescribeConfigsRequest& request,
                     const Resource& resource,
                     ResourceAnswer& answer) {
    const int32_t self = context.node().id.value();
    if (resource.resource_name.empty()) {
        describe_all_brokers(context, request, resource, answer);
        return;
    }
    if (resource.resource_name != fmt::to_string(self)) {
        refuse_resource(
            answer, ErrorCode::invalid_request,
            fmt::format("Unexpected broker id, expected {} or an empty name, but received {}. "
                        "Send the request to that broker.",
                        self, resource.resource_name));
        return;
    }
    for (const Setting& setting : broker_settings()) {
        if (!is_wanted(resource, setting.name)) continue;
        auto synonyms = broker_setting_synonyms(context, setting.name);
        // Kafka lists a throttle only while it is set, and tools wait for a removed one to go.
        if (is_throttle(setting.name) && synonyms.front().source == kFromDefault) continue;
        ConfigAnswer& config = answer.configs.emplace_back();
        config.read_only = setting.update == Update::read_only;
        if (!synonyms.empty()) {
            config.value = synonyms.front().value;
            config.is_sensitive = !config.value;  // Only a hidden synonym has none.
        }
        finish_config(config, setting, request, std::move(synonyms));
    }
    for (const auto& [name, value] :
         context.services().metadata.effective().dynamic(metadata::Scope::this_broker)) {
        const Setting* const setting = find_listener_setting(name);
        if (setting == nullptr || !is_wanted(resource, name)) continue;
        auto synonyms = broker_setting_synonyms(context, name);
        std::ranges::move(broker_setting_synonyms(context, setting->name),
                          std::back_inserter(synonyms));
        ConfigAnswer& config = answer.configs.emplace_back();
        config.value = shown_value(context, name, value);
        config.is_sensitive = !config.value;
        finish_config(config, *setting, request, std::move(synonyms));
        config.name = name;
    }
}

/// A group has settings before anybody gave it any, and before it exists.
void describe_group(const Context& context,
                    const DescribeConfigsRequest& request,
                    const Resource& resource,
                    ResourceAnswer& answer) {
    if (resource.resource_name.empty()) {
        refuse_resource(answer, ErrorCode::invalid_request, "Group name must not be empty");
        return;
    }
    const auto& own = context.image().config(metadata::ResourceType::group, resource.resource_name);
    for (const GroupSetting& setting : group_settings()) {
        const std::string name(setting.row.name);
        if (!is_wanted(resource, name)) continue;
        std::vector<Synonym> synonyms;
        const auto given = own.find(name);
        if (given != own.end()) synonyms.push_back({name, given->second, kFromGroup});
        if (!setting.broker_setting.empty()) {
            std::ranges::move(broker_setting_synonyms(context, setting.broker_setting),
                              std::back_inserter(synonyms));
        } else if (setting.row.default_value) {
            synonyms.push_back({name, std::string(*setting.row.default_value), kFromDefault});
        }
        ConfigAnswer& config = answer.configs.emplace_back();
        config.value =
            given != own.end() ? given->second : group_default(context.settings(), setting);
        finish_config(config, setting.row, request, std::move(synonyms));
    }
}

void describe_client_metrics(const Context& context,
                             const DescribeConfigsRequest& request,
                             const Resource& resource,
                             ResourceAnswer& answer) {
    if (resource.resource_name.empty()) {
        refuse_resource(answer, ErrorCode::invalid_request,
                        "Client metrics subscription name must not be empty");
        return;
    }
    const auto& own =
        context.image().config(metadata::ResourceType::client_metrics, resource.resource_name);
    for (const Setting& setting : client_metrics_settings()) {
        if (!is_wanted(resource, setting.name)) continue;
        const auto given = own.find(setting.name);
        std::vector<Synonym> synonyms;
        if (given != own.end())
            synonyms.push_back({given->first, given->second, kFromClientMetrics});
        ConfigAnswer& config = answer.configs.emplace_back();
        config.value = given != own.end() ? given->second : std::string(*setting.default_value);
        finish_config(config, setting, request, std::move(synonyms));
    }
}

void describe_loggers(const Context& context, const Resource& resource, ResourceAnswer& answer) {
    const int32_t self = context.node().id.value();
    if (resource.resource_name != fmt::to_string(self)) {
        refuse_resource(answer, ErrorCode::invalid_request,
                        fmt::format("Unexpected broker id, expected {} but received {}", self,
                                    resource.resource_name));
        return;
    }
    if (!is_wanted(resource, kRootLogger)) return;
    ConfigAnswer& config = answer.configs.emplace_back();
    config.name = kRootLogger;
    config.value = level_name(context.services().log.threshold());
    config.config_source = kFromLogger;
}

}  // namespace

Task<DescribeConfigsResponse> handle_describe_configs(Context context,
                                                      DescribeConfigsRequest request) {
    DescribeConfigsResponse response;
    Repeats<std::pair<int8_t, std::string_view>> repeats;
    size_t of_any_name = 0;
    TopicDefaults defaults;
    LongList list(context, response, response.results);
    for (const Resource& resource : request.resources) {
        if (list.is_slice_over()) co_await list.end_slice();
        if (repeats.is_too_often({resource.resource_type, resource.resource_name})) continue;
        ResourceAnswer& answer = response.results.emplace_back();
        answer.resource_type = resource.resource_type;
        answer.resource_name = resource.resource_name;
        if (const auto hidden = refusal(context, resource)) {
            refuse_resource(answer, hidden->code, hidden->detail);
            continue;
        }
        if (resource.resource_type == kBrokerLogger) {
            describe_loggers(context, resource, answer);
            continue;
        }
        const auto type = static_cast<metadata::ResourceType>(resource.resource_type);
        const bool takes_any_name =
            type == metadata::ResourceType::group || type == metadata::ResourceType::client_metrics;
        if (takes_any_name && ++of_any_name > kMostOfAnyName) {
            refuse_resource(answer, ErrorCode::invalid_request,
                            "Too many groups or client metrics subscriptions in a single request.");
            continue;
        }
        switch (type) {
            case metadata::ResourceType::topic:
                describe_topic(context, request, resource, defaults, answer);
                break;
            case metadata::ResourceType::broker:
                describe_broker(context, request, resource, answer);
                break;
            case metadata::ResourceType::group:
                describe_group(context, request, resource, answer);
                break;
            case metadata::ResourceType::client_metrics:
                describe_client_metrics(context, request, resource, answer);
                break;
            default:
                refuse_resource(
                    answer, ErrorCode::invalid_request,
                    fmt::format("Unsupported resource type: {}", resource.resource_type));
                break;
        }
    }
    co_return response;
}

}  // namespace ottla::server
