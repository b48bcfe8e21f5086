// SPDX-License-Identifier: Apache-2.0
#include "features/registry/api/api.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/numbers.h"
#include "base/version.h"
#include "features/registry/api/call.h"
#include "web/routes.h"

namespace ottla::registry {

struct Route {
    std::string_view method;
    std::string_view path;
    Body (*handler)(Call& call);
    Freshness freshness;
    /// What the user needs for the subject in the path, or else for the cluster. `unknown`: the handler checks.
    Operation operation = Operation::unknown;
};

namespace {

Body get_root(Call& /*call*/) { return "{}"; }
Body get_types(Call& /*call*/) { return R"(["JSON","PROTOBUF","AVRO"])"; }
Body get_associations(Call& /*call*/) { return "[]"; }

Body get_cluster_id(Call& call) {
    JsonWriter json;
    json.open('{').key("scope").open('{').key("path").open('[').close(']');
    json.key("clusters").open('{').key("kafka-cluster").text(call.options.cluster_id);
    json.key("schema-registry-cluster").text("schema-registry").close('}').close('}');
    return json.key("id").text("").close('}').take();
}

Body get_server_version(Call& /*call*/) {
    return JsonWriter()
        .open('{')
        .key("version")
        .text(version())
        .key("commitId")
        .text("ottla")
        .close('}')
        .take();
}

constexpr Freshness kCurrent = Freshness::current;
constexpr Freshness kIfAvailable = Freshness::current_if_available;

constexpr Route kRoutes[] = {
    {"GET", "/schemas/ids/{}", get_id, Freshness::any},
    {"GET", "/schemas/ids/{}/schema", get_id_text, Freshness::any},
    {"GET", "/schemas/ids/{}/subjects", get_id_subjects, kCurrent},
    {"GET", "/schemas/ids/{}/versions", get_id_versions, kCurrent},
    {"GET", "/schemas/guids/{}", get_guid, Freshness::any},
    {"GET", "/schemas/guids/{}/ids", get_guid_ids, kCurrent},
    {"GET", "/schemas", list_schemas, kCurrent},
    {"GET", "/subjects", list_subjects, kCurrent},
    {"POST", "/subjects/{}", look_up_schema, kIfAvailable, Operation::read},
    {"DELETE", "/subjects/{}", delete_subject, kCurrent, Operation::remove},
    {"GET", "/subjects/{}/metadata", get_by_metadata, kCurrent, Operation::read},
    {"GET", "/subjects/{}/versions", list_versions, kCurrent, Operation::read},
    {"POST", "/subjects/{}/versions", register_schema, kIfAvailable, Operation::write},
    {"GET", "/subjects/{}/versions/{}", get_version, kIfAvailable},
    {"DELETE", "/subjects/{}/versions/{}", delete_version, kCurrent, Operation::remove},
    {"GET", "/subjects/{}/versions/{}/schema", get_version_text, kIfAvailable},
    {"GET", "/subjects/{}/versions/{}/referencedby", get_referrers, kCurrent, Operation::read},
    {"POST", "/compatibility/subjects/{}/versions", test_compatibility, kCurrent, Operation::read},
    {"POST", "/compatibility/subjects/{}/versions/{}", test_compatibility, kCurrent,
     Operation::read},
    {"GET", "/config", get_config, kCurrent, Operation::describe_configs},
    {"PUT", "/config", put_config, kCurrent, Operation::alter_configs},
    {"DELETE", "/config", delete_config, kCurrent, Operation::alter_configs},
    {"GET", "/config/{}", get_config, kCurrent, Operation::describe_configs},
    {"PUT", "/config/{}", put_subject_config, kCurrent},
    {"DELETE", "/config/{}", delete_config, kCurrent, Operation::alter_configs},
    {"GET", "/mode", get_mode, kCurrent, Operation::describe_configs},
    {"PUT", "/mode", put_mode, kCurrent},
    {"DELETE", "/mode", delete_mode, kCurrent},
    {"GET", "/mode/{}", get_mode, kCurrent, Operation::describe_configs},
    {"PUT", "/mode/{}", put_mode, kCurrent},
    {"DELETE", "/mode/{}", delete_mode, kCurrent},
    {"GET", "/contexts", list_contexts, kCurrent},
    {"DELETE", "/contexts/{}", delete_context, kCurrent, Operation::alter_configs},
    {"GET", "/", get_root, Freshness::none},
    {"POST", "/", get_root, Freshness::none},
    {"GET", "/schemas/types", get_types, Freshness::none},
    {"GET", "/v1/metadata/id", get_cluster_id, Freshness::none},
    {"GET", "/v1/metadata/version", get_server_version, Freshness::none},
    {"GET", "/associations/resources/{}", get_associations, Freshness::none},
    {"GET", "/associations/resources/{}/{}", get_associations, Freshness::none},
    {"GET", "/associations/subjects/{}", get_associations, Freshness::none},
};

/// Accepts `c`, `.c` and `:.c:`. Unless nothing follows it, the prefix is removed from `path`.
ApiResult<std::optional<std::string>> take_context(std::string_view& path) {
    constexpr std::string_view kPrefix = "/contexts/";
    if (!path.starts_with(kPrefix)) return std::nullopt;
    const size_t end = path.find('/', kPrefix.size());
    std::string name =
        http::percent_decode(path.substr(kPrefix.size(), end - kPrefix.size())).value_or("");
    if (end != std::string_view::npos) path.remove_prefix(end);
    if (name.starts_with(':')) name.erase(0, 1);
    if (name.ends_with(':')) name.pop_back();
    if (name.contains(':')) return api_error(400, "The name of a context cannot contain a colon");
    return name.starts_with('.') ? name : "." + name;
}

ApiResult<Page> read_page(const Call& call) {
    const auto offset = whole_number<int32_t>(call.parameter("offset").value_or("0"));
    const auto limit = whole_number<int32_t>(call.parameter("limit").value_or("-1"));
    if (!offset || !limit || *offset < 0)
        return api_error(400, "offset and limit must be integers, and offset not negative");
    return Page{*offset, *limit > 0 ? *limit : INT64_MAX};
}

ApiResult<void> check_size(const Call& call, const std::vector<TopicRecord>& records) {
    if (call.request.route->method == "DELETE") return {};
    for (const TopicRecord& record : records) {
        // Replay must be able to read what is written.
        if (record.size() > std::min(call.options.max_record_bytes, web::kMaxBodyBytes) ||
            (record.value && !web::parse_body(*record.value))) {
            return api_error(kSchemaTooLarge,
                             fmt::format("The schema is too large: its record has {} bytes (see "
                                         "max.message.bytes of _schemas)",
                                         record.size()));
        }
    }
    // A read-only registry must be able to become writable, so that schemas can be deleted.
    const bool replaces_mode = call.request.route->handler == put_mode &&
                               call.state.options(OptionKind::mode, call.subject) != nullptr;
    if (call.state.memory_size() < call.options.max_state_bytes || replaces_mode) return {};
    return api_error(
        kNotPermitted,
        "The registry is full: delete schemas permanently, or raise ottla.memory.bytes");
}

Body run_handler(Call& call) {
    const Request& request = call.request;
    const Route& route = *request.route;
    const bool is_of_subject = route.path.contains("/subjects/{}");
    const bool names_subject =
        is_of_subject || route.path == "/config/{}" || route.path == "/mode/{}";
    call.subject = qualified(request.context.value_or(std::string(kDefaultContext)),
                             names_subject ? request.captures.front() : "");
    if (is_of_subject && route.method != "DELETE")
        call.subject = call.state.resolve_alias(std::move(call.subject));
    if (route.operation != Operation::unknown)
        TRY_STATUS(call.permissions.require(route.operation, call.subject));
    if (!request.query.empty()) {
        TRY(call.page, read_page(call));
    }
    TRY(std::string body, route.handler(call));
    if (call.change.records().empty()) return body;
    if (call.stage != Stage::writer) return api_error(kNeedsLaterStage, {});
    TRY_STATUS(check_size(call, call.change.records()));
    return body;
}

}  // namespace

ApiResult<Request> route_call(const broker::RegistryCall& call) {
    Request request;
    request.body = call.body;
    request.query = call.target;
    std::string_view path = http::take_until(request.query, '?');
    if (call.target.contains('%') && !http::percent_decode(call.target))
        return api_error(400, "The URL has an invalid percent escape");
    TRY(request.context, take_context(path));
    TRY(request.route, web::find_route<Route>(kRoutes, call.method, path, request.captures));
    const bool wants_latest = request.route->path.contains("/versions/{}") &&
                              !whole_number<uint32_t>(request.captures.back());
    request.freshness = wants_latest ? kCurrent : request.route->freshness;
    request.needs_cache = call.method == "POST" || request.query.contains("format=");
    return request;
}

Outcome execute(const Request& request, const Environment& environment) {
    Call call{environment, request};
    Outcome outcome{run_handler(call)};
    if (outcome.result) outcome.records = std::move(call.change.records());
    outcome.is_lasting = call.is_lasting;
    return outcome;
}

broker::RegistryResponse to_response(ApiResult<std::string> result) {
    if (!result) return {result.error().status(), result.error().body()};
    const int status = result->empty() ? 204 : 200;
    return {status, *std::move(result)};
}

}  // namespace ottla::registry
