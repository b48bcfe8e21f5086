// SPDX-License-Identifier: Apache-2.0
#include "web/forwarded_calls.h"

#include <fmt/format.h>

#include <cstdint>
#include <utility>

namespace ottla::web {

Task<broker::ConsoleResult> ForwardedCalls::serve_forwarded(broker::ConsoleCall call) {
    const auto found = servers_.find(call.name);
    return (found == servers_.end() ? servers_.at("") : found->second)
        ->serve_forwarded(std::move(call));
}

Task<Result<Buffer>> forward_call(broker::BrokerLinks& links,
                                  BrokerId broker,
                                  broker::ConsoleCall call,
                                  Instant deadline) {
    const auto failed = [broker](ErrorCode code, std::string_view why) {
        return fail(code, fmt::format("broker {}: {}", broker.value(), why));
    };
    const Result<client::Connection*> connection = co_await links.to(broker, deadline);
    if (!connection) co_return failed(ErrorCode::broker_not_available, connection.error().detail);
    protocol::DescribeClusterRequest request;
    request.console_call = std::move(call);
    const auto response = co_await (*connection)->call(std::move(request), deadline);
    if (!response) co_return failed(ErrorCode::network_exception, response.error().detail);
    if (response->error_code != 0)
        co_return failed(ErrorCode::unsupported_version,
                         "it does not grant this node CLUSTER_ACTION");
    const broker::ConsoleResult& result = response->console_result;
    const auto code = static_cast<ErrorCode>(result.code);
    if (!result.is_present || code == ErrorCode::not_found)
        co_return failed(ErrorCode::unsupported_version, "it runs Apache Kafka or an older Ottla");
    if (code != ErrorCode::none) co_return failed(code, result.body.text());
    co_return result.body;
}

broker::ConsoleResult forwarded_result(const Result<Buffer>& result) {
    broker::ConsoleResult forwarded;
    forwarded.is_present = true;
    forwarded.code = static_cast<int16_t>(result ? ErrorCode::none : result.error().code);
    forwarded.body = result ? *result : Buffer::copy_of(std::string_view(result.error().detail));
    return forwarded;
}

}  // namespace ottla::web
