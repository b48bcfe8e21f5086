// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include "metadata/features.h"
#include "server/api_row.h"
#include "server/common.h"
#include "server/connection_apis.h"
#include "server/request_counters.h"

namespace ottla::server {

namespace {

constexpr int16_t kNewestVersion = protocol::ApiVersionsRequest::kMaxVersion;

/// [a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])? (trap 4)
bool is_valid_software_name(std::string_view name) {
    const auto alphanumeric = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    };
    if (name.empty() || !alphanumeric(name.front()) || !alphanumeric(name.back())) return false;
    return std::ranges::all_of(name,
                               [&](char c) { return alphanumeric(c) || c == '-' || c == '.'; });
}

/// By client_software_name of ApiVersions: the library itself, or one of its bindings.
bool is_librdkafka(std::string_view software) {
    return software.contains("rdkafka") || software.starts_with("confluent-kafka");
}

/// KIP-1242: a client that says whom it expects must be right about cluster and node.
ErrorCode check_identity(const Context& context, const protocol::ApiVersionsRequest& request) {
    const bool names_node = request.node_id != -1;
    if (request.cluster_id.has_value() != names_node) return ErrorCode::invalid_request;
    if (!names_node) return ErrorCode::none;
    const auto& facts = context.node();
    const bool right =
        *request.cluster_id == facts.cluster_id && request.node_id == facts.id.value();
    return right ? ErrorCode::none : ErrorCode::rebootstrap_required;
}

void list_features(const Context& context, protocol::ApiVersionsResponse& response) {
    const auto& image = context.image();
    for (const metadata::Feature& feature : metadata::features()) {
        // Clients before v4 cannot read a range that begins at 0 (trap 5).
        if (feature.reads.min == 0 && context.version() < 4) continue;
        // What UpdateFeatures would take, and what a Kafka controller finalized before us.
        const int16_t most = std::max(feature.serves, image.feature(feature.name));
        response.supported_features.push_back({std::string(feature.name), feature.reads.min, most});
    }
    response.finalized_features_epoch = image.end.value() - 1;
    for (const auto& [name, level] : image.features) {
        if (level != 0) response.finalized_features.push_back({name, level, level});
    }
    if (image.kraft_version != 0) {
        response.finalized_features.push_back(
            {"kraft.version", image.kraft_version, image.kraft_version});
    }
}

}  // namespace

Task<protocol::ApiVersionsResponse> handle_api_versions(Context context,
                                                        protocol::ApiVersionsRequest request) {
    protocol::ApiVersionsResponse response;
    // Strangers are not told whether they are right about cluster and node (trap 4).
    ErrorCode refusal =
        context.session.is_stranger() ? ErrorCode::none : check_identity(context, request);
    if (context.version() >= 3 && !(is_valid_software_name(request.client_software_name) &&
                                    is_valid_software_name(request.client_software_version))) {
        refusal = ErrorCode::invalid_request;
    }
    if (refusal != ErrorCode::none) {
        response.error_code = to_wire(refusal);
        co_return response;
    }
    if (context.session.is_stranger()) context.session.authentication->note_api_versions();
    context.session.is_librdkafka = is_librdkafka(request.client_software_name);
    if (context.version() >= 3) {
        constexpr size_t kMaxKeptBytes = 128;
        context.session.software_name = request.client_software_name.substr(0, kMaxKeptBytes);
        context.session.software_version = request.client_software_version.substr(0, kMaxKeptBytes);
    }
    for (const ApiHandler& api : context.frontend().apis(context.office != nullptr).rows()) {
        response.api_keys.push_back(
            {static_cast<int16_t>(api.key), api.advertised_min, api.max_version});
    }
    list_features(context, response);
    co_return response;
}

Task<Answer> serve_api_versions(Context context, Buffer body) {
    const int16_t version = context.version();
    const bool is_known = version >= 0 && version <= kNewestVersion;
    if (context.session.authentication && context.session.authentication->is_under_way()) {
        protocol::ApiVersionsResponse response;
        response.error_code = to_wire(ErrorCode::illegal_sasl_state);
        Answer answer = Answer::closing("unexpected ApiVersions request during authentication");
        answer.frame = protocol::response_frame(context.header.correlation_id,
                                                is_known ? version : int16_t{0}, response);
        co_return answer;
    }
    if (is_known) {
        auto normal = handle<handle_api_versions, NeedsNoAcl>(context, std::move(body));
        co_return co_await std::move(normal);
    }
    protocol::ApiVersionsResponse response;
    response.error_code = to_wire(ErrorCode::unsupported_version);
    response.api_keys.push_back(
        {static_cast<int16_t>(protocol::ApiKey::api_versions), 0, kNewestVersion});
    context.count_error(response.error_code);
    co_return Answer{.frame = protocol::response_frame(context.header.correlation_id, 0, response)};
}

}  // namespace ottla::server
