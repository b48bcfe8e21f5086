// SPDX-License-Identifier: Apache-2.0
// The call behind the console's page on mirrors. It goes through this node's own DescribeCluster
// handler, which checks the user's permission.
#pragma once

#include "client/mirrors.h"
#include "features/console/calls.h"

namespace ottla::console {

/// The report of `ottla mirror describe` for `name`, or without one that of `ottla mirror list`.
inline JsonTask call_mirrors(Calls& /*calls*/, Caller& caller, const Json& params) {
    constexpr int16_t kVersion = 2;
    if (!caller.services().node.is_broker)
        co_return fail(ErrorCode::invalid_request, "only brokers describe mirrors");
    const std::string name = params.text("name").value_or("");
    const client::MirrorCommand command{.verb = name.empty() ? "list" : "describe",
                                        .name = name,
                                        .timeout = std::chrono::seconds(5)};
    protocol::DescribeClusterRequest request;
    request.console_call.name = client::kDescribeMirrors;
    request.console_call.params = Buffer::copy_of(std::string_view(command.encode()));
    const Buffer encoded = protocol::encode(kVersion, request).flatten();
    CO_TRY(const Buffer body,
           co_await caller.send(protocol::ApiKey::describe_cluster, kVersion, encoded));
    CO_TRY(const auto response,
           protocol::decode<protocol::DescribeClusterResponse>(body, kVersion));
    std::string text(response.console_result.body.text());
    if (response.console_result.code != 0)
        co_return fail(ErrorCode{response.console_result.code}, std::move(text));
    co_return text;
}

}  // namespace ottla::console
