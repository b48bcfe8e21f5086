// SPDX-License-Identifier: Apache-2.0
// Changes of settings, and which resources have any. The controller decides (controller/configs.h); what
// concerns this process alone, its loggers, is decided here.
#include <charconv>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/listener_settings.h"
#include "base/printable.h"
#include "base/sensitive_settings.h"
#include "base/sensitive_values.h"
#include "base/settings/logs.h"
#include "base/time_slice.h"
#include "config/cordoned.h"
#include "controller/mirrors.h"
#include "controller/refusal.h"
#include "features/administration/administration.h"
#include "features/administration/apis.h"
#include "features/administration/change_note.h"
#include "features/administration/loggers.h"
#include "server/common.h"

namespace ottla::server {

namespace {

using protocol::AlterConfigsRequest;
using protocol::IncrementalAlterConfigsRequest;
using protocol::ListConfigResourcesRequest;
using protocol::ListConfigResourcesResponse;

/// Brokers are changed through themselves, as Kafka's clients do it.
Status check_broker(const AdminContext& context, const std::string& name) {
    int32_t id = -1;
    const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), id);
    if (error != std::errc() || end != name.data() + name.size()) {
        return fail(ErrorCode::invalid_request,
                    fmt::format("Node id must be an integer, but it is: {}", name));
    }
    if (id == context.node().id.value()) return {};
    return fail(ErrorCode::invalid_request,
                fmt::format("Unexpected broker id, expected {}, but received {}",
                            context.node().id.value(), name));
}

/// What this broker answers itself; nothing: the controller decides.
std::optional<Status> answer_here(
    const AdminContext& context,
    const IncrementalAlterConfigsRequest& request,
    const IncrementalAlterConfigsRequest::AlterConfigsResource& resource) {
    if (resource.resource_type == controller::kMirrorResourceType && context.office == nullptr)
        return Status(fail(ErrorCode::invalid_request,
                           fmt::format("Unknown resource type {}", resource.resource_type)));
    if (resource.resource_type != kBrokerLogger) return std::nullopt;
    const auto needed = context.office != nullptr ? security::Operation::cluster_action
                                                  : security::Operation::alter_configs;
    if (!context.may_cluster(needed)) {
        return std::unexpected(controller::not_authorized(security::ResourceType::cluster));
    }
    if (Status own = check_broker(context, resource.resource_name); !own) return own;
    return alter_loggers(context.services().log, resource, request.validate_only);
}
std::optional<Status> answer_here(const Context&,
                                  const AlterConfigsRequest&,
                                  const AlterConfigsRequest::AlterConfigsResource& resource) {
    if (resource.resource_type != kBrokerLogger) return std::nullopt;
    return Status(fail(ErrorCode::invalid_request,
                       fmt::format("Unknown resource type {}", resource.resource_type)));
}

/// This broker's dynamic values as the request would leave them.
metadata::ConfigValues values_after(
    const AdminContext& context,
    const IncrementalAlterConfigsRequest::AlterConfigsResource& resource) {
    constexpr int8_t kSet = 0;
    constexpr int8_t kDelete = 1;
    constexpr int8_t kAppend = 2;
    metadata::ConfigValues values =
        context.services().metadata.effective().dynamic(metadata::Scope::this_broker);
    for (const auto& config : resource.configs) {
        if (config.config_operation == kDelete) values.erase(config.name);
        if (config.config_operation == kDelete || !config.value) continue;
        if (config.config_operation == kSet) {
            values[config.name] = *config.value;
            continue;
        }
        std::vector<std::string> items = split_list(values[config.name]);
        for (std::string& item : split_list(*config.value)) {
            std::erase(items, item);
            if (config.config_operation == kAppend) items.push_back(std::move(item));
        }
        values[config.name] = fmt::format("{}", fmt::join(items, ","));
    }
    return values;
}
metadata::ConfigValues values_after(const Context&,
                                    const AlterConfigsRequest::AlterConfigsResource& resource) {
    metadata::ConfigValues values;
    for (const auto& config : resource.configs) {
        if (config.value) values[config.name] = *config.value;
    }
    return values;
}

/// A listener keeps the security settings that it was opened with.
Status check_open_listeners(const metadata::EffectiveSettings& now,
                            const Settings& proposed,
                            const metadata::ConfigValues& after) {
    const metadata::ConfigValues& before = now.dynamic(metadata::Scope::this_broker);
    for (const auto* values : {&after, &before}) {
        for (const auto& [name, value] : *values) {
            if (values == &after && is_fixed_listener_setting(now.configured(), name)) {
                return fail(ErrorCode::invalid_config,
                            fmt::format("{} can be set only in the broker's configuration file, "
                                        "which defines that listener",
                                        name));
            }
            const bool stays_open = is_fixed_listener_setting(now.settings(), name) &&
                                    is_fixed_listener_setting(proposed, name);
            const bool is_same = before.contains(name) && after.contains(name) &&
                                 now.settings().find(name) == proposed.find(name);
            if (!stays_open || is_same) continue;
            return fail(ErrorCode::invalid_config,
                        fmt::format("{} cannot change while its listener is open: add a new "
                                    "listener, or remove this one first",
                                    name));
        }
    }
    return {};
}

/// Only this node can tell whether the key stores, listeners and directories that it is given are usable.
template <class Resource>
Task<Status> check_own_change(AdminContext context, Resource resource) {
    CO_TRY_STATUS(check_broker(context, resource.resource_name));
    // First, because the check reads files that the caller names.
    if (!context.may_cluster(security::Operation::alter_configs, Audited::if_denied)) {
        co_return std::unexpected(controller::not_authorized(security::ResourceType::cluster));
    }
    const metadata::EffectiveSettings& effective = context.services().metadata.effective();
    const metadata::ConfigValues after = values_after(context, resource);
    const Settings proposed = metadata::with_dynamic(effective.configured(), after);
    Status checked = check_open_listeners(effective, proposed, after);
    if (checked && after.contains(std::string_view(setting::kCordonedLogDirs))) {
        checked = broker::check_cordoned(proposed);
    }
    const bool replaces_all = std::is_same_v<Resource, AlterConfigsRequest::AlterConfigsResource>;
    const bool names_listener = std::ranges::any_of(resource.configs, [](const auto& config) {
        return is_listener_store_setting(config.name) || config.name == "listeners" ||
               config.name == "listener.security.protocol.map";
    });
    if (checked && (replaces_all || names_listener)) {
        auto work = [proposed](broker::Administration& first) {
            return first.metadata().check_settings(proposed);
        };
        auto checking = context.on(ShardIndex{0}, std::move(work));
        checked = co_await std::move(checking);
    }
    if (checked) co_return checked;
    // The code is Kafka's: KAFKA-13609.
    co_return fail(ErrorCode::invalid_request,
                   without_sensitive_values(checked.error().detail, proposed));
}

template <class Answer>
void set_status(Answer& answer, const Status& status) {
    if (status) return;
    answer.error_code = to_wire(status.error().code);
    answer.error_message = status.error().detail;
}

std::string_view kind_of(int8_t resource_type) {
    switch (static_cast<metadata::ResourceType>(resource_type)) {
        case metadata::ResourceType::topic: return "topic";
        case metadata::ResourceType::broker: return "broker";
        case metadata::ResourceType::group: return "group";
        case metadata::ResourceType::client_metrics: return "client metrics subscription";
    }
    return "resource";
}

/// Names only: values may be secrets.
template <class Resource>
void log_change(const AdminContext& context, const Resource& resource, int16_t code) {
    if (resource.resource_type == controller::kMirrorResourceType) return;
    constexpr size_t kMostNamed = 10;
    std::vector<std::string_view> names;
    for (const auto& config : resource.configs) {
        if (names.size() < kMostNamed) names.push_back(config.name);
    }
    const std::string outcome =
        code == 0 ? "changed"
                  : fmt::format("not altered ({})", name_of(static_cast<ErrorCode>(code)));
    context.log(LogLevel::info,
                fmt::format("configs of {} {} {} by {}: {}", kind_of(resource.resource_type),
                            in_quotes(resource.resource_name), outcome, client_of(context),
                            in_quotes(fmt::format("{}", fmt::join(names, ", ")))));
}

template <class Request>
Task<typename Request::Response> alter(AdminContext context, Request request) {
    typename Request::Response response;
    Request rest;
    rest.validate_only = request.validate_only;
    std::vector<size_t> places;
    TimeSlice slice(context.runtime());
    for (const auto& resource : request.resources) {
        if (slice.is_over()) co_await slice.yield();
        auto& answer = response.responses.emplace_back();
        answer.resource_type = resource.resource_type;
        answer.resource_name = resource.resource_name;
        std::optional<Status> here = answer_here(context, request, resource);
        const bool of_one = static_cast<metadata::ResourceType>(resource.resource_type) ==
                                metadata::ResourceType::broker &&
                            !resource.resource_name.empty();
        if (!here && of_one) {
            Status own = co_await check_own_change(context, resource);
            if (!own) here = std::move(own);
        }
        if (here) {
            set_status(answer, *here);
            continue;
        }
        places.push_back(response.responses.size() - 1);
        rest.resources.push_back(resource);
    }
    if (rest.resources.empty()) co_return response;
    ChangeNote note(context);
    const SensitiveSettings sensitive(context.services().metadata.effective().configured());
    auto asking = context.ask_controller(rest);
    const auto answered = co_await std::move(asking);
    // The controller answers in an order of its own: what it refused comes last.
    std::map<std::pair<int8_t, std::string_view>, size_t> results;
    for (size_t i = 0; answered && i < answered->responses.size(); ++i) {
        if (slice.is_over()) co_await slice.yield();
        const auto& result = answered->responses[i];
        results.insert({{result.resource_type, result.resource_name}, i});
    }
    for (size_t i = 0; i < places.size(); ++i) {
        if (slice.is_over()) co_await slice.yield();
        auto& answer = response.responses[places[i]];
        const auto result = results.find({answer.resource_type, answer.resource_name});
        if (!answered) {
            set_status(answer, std::unexpected(answered.error()));
        } else if (result != results.end()) {
            answer = answered->responses[result->second];
            const auto type = static_cast<metadata::ResourceType>(answer.resource_type);
            if (answer.error_message && type == metadata::ResourceType::broker)
                answer.error_message = sensitive.scrubbed(*answer.error_message);
        }
        if (!request.validate_only) log_change(context, rest.resources[i], answer.error_code);
        if (request.validate_only || answer.error_code != 0) continue;
        note.add(broker::settings_subject(
            {static_cast<metadata::ResourceType>(answer.resource_type), answer.resource_name}));
    }
    co_await note.send();
    co_return response;
}

/// Those of one type that the metadata knows, in the order in which Kafka lists types.
void list_resources(const Context& context, int8_t type, ListConfigResourcesResponse& response) {
    const auto add = [type, &response](std::string name) {
        response.config_resources.push_back({std::move(name), type});
    };
    switch (static_cast<metadata::ResourceType>(type)) {
        case metadata::ResourceType::topic:
            for (const auto& [name, topic] : context.image().topics) add(name);
            return;
        case metadata::ResourceType::group:
        case metadata::ResourceType::client_metrics:
            for (const auto& [resource, values] : context.image().configs) {
                if (static_cast<int8_t>(resource.type) == type) add(resource.name);
            }
            return;
        default:
            for (const auto& [id, broker] : context.image().brokers)
                add(fmt::to_string(id.value()));
            return;
    }
}

}  // namespace

Task<protocol::IncrementalAlterConfigsResponse> handle_incremental_alter_configs(
    AdminContext context, IncrementalAlterConfigsRequest request) {
    return alter(context, std::move(request));
}

Task<protocol::AlterConfigsResponse> handle_alter_configs(AdminContext context,
                                                          AlterConfigsRequest request) {
    return alter(context, std::move(request));
}

Task<ListConfigResourcesResponse> handle_list_config_resources(Context context,
                                                               ListConfigResourcesRequest request) {
    constexpr int8_t kTypes[] = {static_cast<int8_t>(metadata::ResourceType::group),
                                 static_cast<int8_t>(metadata::ResourceType::client_metrics),
                                 kBrokerLogger, static_cast<int8_t>(metadata::ResourceType::broker),
                                 static_cast<int8_t>(metadata::ResourceType::topic)};
    ListConfigResourcesResponse response;
    if (context.version() == 0) {
        request.resource_types = {static_cast<int8_t>(metadata::ResourceType::client_metrics)};
    }
    const auto is_known = [&kTypes](int8_t type) {
        return std::ranges::find(kTypes, type) != std::end(kTypes);
    };
    if (!std::ranges::all_of(request.resource_types, is_known)) {
        response.error_code = to_wire(ErrorCode::unsupported_version);
        co_return response;
    }
    for (const int8_t type : kTypes) {
        const bool wanted =
            request.resource_types.empty() ||
            std::ranges::find(request.resource_types, type) != request.resource_types.end();
        if (wanted) list_resources(context, type, response);
    }
    co_return response;
}

}  // namespace ottla::server
