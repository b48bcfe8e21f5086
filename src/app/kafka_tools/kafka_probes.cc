// SPDX-License-Identifier: Apache-2.0
// kafka-broker-api-versions and kafka-cluster cluster-id: what health checks of containers call to learn
// whether a broker serves.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/kafka_tools/kafka_tools.h"
#include "protocol/api_table.h"
#include "protocol/api_versions.h"
#include "protocol/describe_cluster.h"

namespace ottla::app {

namespace {

using protocol::ApiVersionsRequest;
using protocol::ApiVersionsResponse;

Task<Result<protocol::DescribeClusterResponse>> describe_cluster(Session session) {
    CO_TRY(auto* connection, co_await session.client.any(session.deadline()));
    CO_TRY(auto cluster,
           co_await connection->call(protocol::DescribeClusterRequest{}, session.deadline()));
    const auto code = static_cast<ErrorCode>(cluster.error_code);
    if (code == ErrorCode::none) co_return cluster;
    co_return fail(code, cluster.error_message.value_or(std::string(name_of(code))));
}

class ApiVersions final : public Command {
public:
    Task<Status> run(Session session) override {
        CO_TRY(const auto cluster, co_await describe_cluster(session));
        CO_TRY_STATUS(co_await session.client.brokers(session.deadline()));
        for (const auto& broker : cluster.brokers) {
            CO_TRY(auto* connection,
                   co_await session.client.broker(BrokerId{broker.broker_id}, session.deadline()));
            ApiVersionsRequest request{.client_software_name = "ottla",
                                       .client_software_version = "1"};
            CO_TRY(auto answer, co_await connection->call(std::move(request), session.deadline()));
            print(fmt::format("{}:{} (id: {} rack: {} isFenced: {}) -> (\n\t{}\n)\n", broker.host,
                              broker.port, broker.broker_id, escaped(broker.rack.value_or("null")),
                              broker.is_fenced, fmt::join(lines_of(std::move(answer)), ",\n\t")));
        }
        co_return Status{};
    }

private:
    static std::vector<std::string> lines_of(ApiVersionsResponse answer) {
        std::ranges::sort(answer.api_keys, {}, &ApiVersionsResponse::ApiVersion::api_key);
        std::vector<std::string> lines;
        for (const auto& api : answer.api_keys) {
            const protocol::ApiRow* known = protocol::find_api(api.api_key);
            const std::string range =
                api.min_version == api.max_version
                    ? std::to_string(api.min_version)
                    : fmt::format("{} to {}", api.min_version, api.max_version);
            if (known == nullptr) {
                lines.push_back(fmt::format("UNKNOWN({}): {}", api.api_key, range));
                continue;
            }
            const int16_t usable = std::min(api.max_version, known->max_version);
            lines.push_back(
                fmt::format("{}({}): {} [usable: {}]", known->name, api.api_key, range, usable));
        }
        return lines;
    }
};

class ClusterId final : public Command {
public:
    Task<Status> run(Session session) override {
        CO_TRY(const auto cluster, co_await describe_cluster(session));
        print(fmt::format("Cluster ID: {}\n", cluster.cluster_id));
        co_return Status{};
    }
};

Result<std::unique_ptr<Command>> read_api_versions(Arguments&) {
    return std::make_unique<ApiVersions>();
}

Result<std::unique_ptr<Command>> read_cluster(Arguments& arguments) {
    if (arguments.word() == "cluster-id") return std::make_unique<ClusterId>();
    return fail(ErrorCode::invalid_argument, "kafka-cluster supports only the cluster-id command");
}

}  // namespace

int kafka_broker_api_versions(Arguments arguments) {
    return run_kafka_tool(std::move(arguments), read_api_versions);
}

int kafka_cluster(Arguments arguments) {
    arguments.alias("-b", "--bootstrap-server");
    arguments.alias("-c", "--command-config");
    arguments.alias("--config", "--command-config");
    return run_kafka_tool(std::move(arguments), read_cluster);
}

}  // namespace ottla::app
