// SPDX-License-Identifier: Apache-2.0
#include "node/quorum/cluster_search.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "protocol/describe_cluster.h"

namespace ottla::node {

namespace {

constexpr Duration kAnswerLimit = std::chrono::seconds(3);
constexpr int8_t kControllers = 2;

Task<Result<std::string>> ask_cluster_id(Ports ports,
                                         Endpoint controller,
                                         client::ConnectionOptions options) {
    const Instant deadline = ports.runtime.now() + kAnswerLimit;
    auto opening =
        client::Connection::open(ports, std::move(controller), std::move(options), deadline);
    CO_TRY(const auto connection, co_await std::move(opening));
    protocol::DescribeClusterRequest request;
    request.endpoint_type = kControllers;
    auto asking = connection->call(std::move(request), deadline);
    const auto answer = co_await std::move(asking);
    co_await connection->close();
    if (!answer) co_return std::unexpected(answer.error());
    const bool is_known = answer->error_code == 0 && !answer->cluster_id.empty();
    if (is_known) co_return answer->cluster_id;
    co_return fail(answer->error_code == 0 ? ErrorCode::not_controller
                                           : ErrorCode{answer->error_code});
}

}  // namespace

Task<Result<std::string>> learn_cluster_id(Ports ports,
                                           std::vector<Endpoint> controllers,
                                           client::ConnectionOptions options,
                                           std::optional<std::string> configured,
                                           Patience& patience) {
    std::vector<std::string> names;
    for (const Endpoint& one : controllers) names.push_back(to_string(one));
    std::string awaited = fmt::format(
        "one of the controllers {} to return the cluster id; to create a new cluster instead, "
        "start one node that lists no other controller, or all nodes in controller.quorum.voters",
        fmt::join(names, ", "));
    while (true) {
        for (const Endpoint& one : controllers) {
            const Result<std::string> id = co_await ask_cluster_id(ports, one, options);
            if (id) co_return id;
            if (id.error().code == ErrorCode::cluster_authorization_failed) {
                if (configured) co_return *configured;
                awaited = fmt::format(
                    "the cluster id from {}, which returns CLUSTER_AUTHORIZATION_FAILED: set "
                    "cluster.id, or grant this node ALTER on the cluster",
                    to_string(one));
            }
            if (patience.is_over()) break;
        }
        const bool go_on = co_await patience.wait_for(awaited);
        if (!go_on)
            co_return fail(ErrorCode::cancelled,
                           "the node was stopped before it learned the cluster id");
    }
}

}  // namespace ottla::node
