// SPDX-License-Identifier: Apache-2.0
#include "client/trash.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/backoff.h"
#include "client/transactions.h"
#include "ottla/sync.h"
#include "protocol/delete_topics.h"
#include "protocol/describe_cluster.h"
#include "protocol/describe_log_dirs.h"

namespace ottla::client {
namespace {

using protocol::DescribeLogDirsResponse;

constexpr std::string_view kFencedBroker = "it is down";

Status status_of(int16_t wire, const std::optional<std::string>& message) {
    const auto code = static_cast<ErrorCode>(wire);
    if (code == ErrorCode::none) return {};
    return fail(code, message.value_or(std::string(name_of(code))));
}

Task<Result<DescribeLogDirsResponse>> request_log_dirs(Client& client,
                                                       Endpoint address,
                                                       protocol::DescribeLogDirsRequest request,
                                                       Instant deadline) {
    const Instant connected_by =
        std::min(deadline, client.runtime().now() + std::chrono::seconds(5));
    CO_TRY(Connection* const connection, co_await client.at(std::move(address), connected_by));
    CO_TRY(auto response, co_await connection->call(std::move(request), deadline));
    CO_TRY_STATUS(status_of(response.error_code, {}));
    co_return response;
}

void add_response(TrashSurvey& survey, int32_t broker, const DescribeLogDirsResponse& response) {
    if (survey.purge_backlog.empty()) survey.purge_backlog = response.ottla_purge_backlog;
    for (const auto& directory : response.results) {
        if (directory.error_code != 0)
            survey.gaps.push_back(
                fmt::format("{} of broker {} is offline", directory.log_dir, broker));
    }
    for (const auto& listed : response.ottla_trash) {
        TrashedTopic& topic = survey.topics[listed.topic_id];
        topic.id = listed.topic_id;
        const auto state = static_cast<TrashState>(std::clamp<int8_t>(listed.state, 0, 2));
        if (state < topic.state || topic.name.empty()) topic.name = listed.name;
        topic.state = std::min(topic.state, state);
        topic.since_ms = std::max(topic.since_ms, listed.since_ms);
        topic.expires_ms = std::max(topic.expires_ms, listed.expires_ms);
        topic.partitions = std::max(topic.partitions, listed.partitions);
        topic.is_busy = topic.is_busy || listed.is_busy;
        for (const auto& log : listed.logs) {
            topic.bytes += log.bytes;
            topic.has_remote_part = topic.has_remote_part || log.has_remote_part;
            topic.copies.push_back({log.partition, broker, log.directory, log.last_epoch,
                                    log.end_offset, log.is_complete});
        }
    }
}

Task<Result<TrashSurvey>> survey_once(Client& client,
                                      protocol::DescribeLogDirsRequest wanted,
                                      Instant deadline) {
    CO_TRY(const LogDirListings listings, co_await list_trash(client, std::move(wanted), deadline));
    TrashSurvey survey;
    const bool has_any = std::ranges::any_of(
        listings, [](const auto& one) { return check_has_trash(one.second).has_value(); });
    for (const auto& [broker, listing] : listings) {
        const Status listed = check_has_trash(listing);
        if (listed) {
            add_response(survey, broker, *listing);
        } else if (listed.error().detail == kFencedBroker) {
            survey.gaps.push_back(fmt::format("broker {} is fenced", broker));
        } else {
            survey.gaps.push_back(fmt::format("broker {}: {}", broker, listed.error().detail));
            if (!has_any) co_return fail(listed.error().code, survey.gaps.back());
        }
    }
    // Without a recorded ISR, only the longest of all copies is known to be complete.
    for (auto& [id, topic] : survey.topics) {
        if (topic.state != TrashState::unexplained) continue;
        const bool knows_all =
            survey.gaps.empty() && !topic.is_busy &&
            std::ranges::all_of(topic.copies, [](const auto& copy) { return copy.is_complete; });
        for (auto& copy : topic.copies) copy.is_complete = knows_all;
    }
    co_return survey;
}

}  // namespace

Task<Result<LogDirListings>> list_log_dirs(Client& client,
                                           protocol::DescribeLogDirsRequest request,
                                           std::set<int32_t> brokers,
                                           Instant deadline) {
    CO_TRY(Connection* const first, co_await client.any(deadline));
    protocol::DescribeClusterRequest describe;
    describe.include_fenced_brokers = true;
    CO_TRY(const auto cluster, co_await first->call(std::move(describe), deadline));
    CO_TRY_STATUS(status_of(cluster.error_code, cluster.error_message));
    LogDirListings listings;
    std::vector<int32_t> running;
    std::vector<Task<Result<DescribeLogDirsResponse>>> requests;
    for (const auto& one : cluster.brokers) {
        if (!brokers.empty() && !brokers.contains(one.broker_id)) continue;
        if (one.is_fenced) {
            listings.emplace(one.broker_id,
                             fail(ErrorCode::broker_not_available, std::string(kFencedBroker)));
            continue;
        }
        running.push_back(one.broker_id);
        requests.push_back(request_log_dirs(client, {one.host, static_cast<uint16_t>(one.port)},
                                            request, deadline));
    }
    auto responses = co_await when_all(client.runtime(), std::move(requests));
    for (size_t i = 0; i < running.size(); ++i)
        listings.emplace(running[i], std::move(responses[i]));
    co_return listings;
}

Task<Result<LogDirListings>> list_trash(Client& client,
                                        protocol::DescribeLogDirsRequest request,
                                        Instant deadline) {
    request.ottla_trash = request.ottla_directories = true;
    request.topics.emplace();
    return list_log_dirs(client, std::move(request), {}, deadline);
}

Status check_has_trash(const Result<DescribeLogDirsResponse>& listing) {
    if (!listing) return std::unexpected(listing.error());
    if (listing->ottla_has_trash) return {};
    return fail(ErrorCode::unsupported_version, "it runs Kafka or a version without the trash");
}

bool TrashedTopic::is_complete() const {
    std::set<int32_t> complete;
    for (const auto& copy : copies) {
        if (copy.is_complete) complete.insert(copy.partition);
    }
    return partitions > 0 && std::cmp_equal(complete.size(), partitions);
}

Task<Result<TrashSurvey>> survey_trash(Client& client, Uuid held, Instant deadline) {
    Runtime& runtime = client.runtime();
    const Instant last_attempt = runtime.now() + (deadline - runtime.now()) / 2;
    const protocol::DescribeLogDirsRequest wanted{.ottla_hold_id = held};
    for (Backoff backoff(runtime, kDefaultBackoff);;) {
        CO_TRY(TrashSurvey survey, co_await survey_once(client, wanted, deadline));
        const bool is_busy =
            std::ranges::any_of(survey.topics, [](const auto& one) { return one.second.is_busy; });
        if (!is_busy || runtime.now() >= last_attempt) co_return survey;
        CO_TRY_STATUS(co_await backoff.sleep());
    }
}

Task<Result<TrashSurvey>> survey_purge(Client& client, Uuid purged, Instant deadline) {
    return survey_once(client, {.ottla_purged_id = purged}, deadline);
}

Task<Result<UndeleteResult>> undelete_topic(Client& client,
                                            TrashedTopic topic,
                                            UndeleteOptions options,
                                            Instant deadline) {
    if (topic.is_busy)
        co_return fail(ErrorCode::request_timed_out,
                       "the brokers are still setting its logs aside; try again");
    protocol::CreateTopicsRequest request{.validate_only = options.validates_only};
    auto& wanted = request.topics.emplace_back();
    wanted.name = options.name;
    wanted.ottla_undelete_id = topic.id;
    wanted.ottla_accept_loss = options.accepts_loss;
    wanted.ottla_adopts = topic.state == TrashState::unexplained;
    wanted.ottla_copies = std::move(topic.copies);
    if (wanted.ottla_adopts && topic.has_remote_part) {
        const auto tiered = options.configs.emplace("remote.storage.enable", "true").first;
        if (tiered->second != "true" && options.configs["remote.log.delete.on.disable"] != "true") {
            co_return fail(
                ErrorCode::invalid_config,
                "the topic has remote records, which are deleted without "
                "remote.storage.enable=true: confirm that with remote.log.delete.on.disable=true");
        }
    }
    for (const auto& [name, value] : options.configs) wanted.configs.push_back({name, value});
    CO_TRY(Connection* const connection, co_await client.any(deadline));
    CO_TRY(auto response, co_await connection->call(std::move(request), deadline));
    if (response.topics.size() != 1)
        co_return fail(ErrorCode::malformed,
                       "the CreateTopics response does not match the request");
    CO_TRY_STATUS(status_of(response.topics[0].error_code, response.topics[0].error_message));
    client.forget(options.name);
    co_return std::move(response.topics[0]);
}

Task<Result<std::vector<std::string>>> abort_transactions_in(Client& client,
                                                             std::string topic,
                                                             Instant deadline) {
    Transactions transactions(client);
    Status completeness;
    CO_TRY(const auto listed, co_await transactions.list({}, deadline, &completeness));
    std::vector<std::string> ids;
    for (const ListedTransaction& one : listed) {
        if (one.state != "Ongoing") continue;
        CO_TRY(const auto described, co_await transactions.describe(one.id, deadline));
        const auto is_own = [&topic](const auto& written) { return written.topic == topic; };
        if (std::ranges::none_of(described.topics, is_own)) continue;
        CO_TRY_STATUS(co_await transactions.fence(described, deadline));
        ids.push_back(one.id);
    }
    CO_TRY_STATUS(completeness);
    co_return ids;
}

Task<Status> purge_topic(Client& client, Uuid id, Instant deadline) {
    protocol::DeleteTopicsRequest request{.timeout_ms = 30'000, .ottla_purge = {id}};
    CO_TRY(Connection* const connection, co_await client.any(deadline));
    CO_TRY(const auto response, co_await connection->call(std::move(request), deadline));
    if (response.responses.empty())
        co_return fail(ErrorCode::unsupported_version,
                       "the broker or the controller runs Kafka or a version without the trash");
    co_return status_of(response.responses[0].error_code, response.responses[0].error_message);
}

}  // namespace ottla::client
