// SPDX-License-Identifier: Apache-2.0
#include "app/cli/take_survey.h"

#include <algorithm>

#include "app/cli/partition_states.h"
#include "base/backoff.h"
#include "base/loopback.h"
#include "health/backup.h"
#include "health/cluster.h"

namespace ottla::app {

namespace {

constexpr Duration kSurveyTimeout = std::chrono::seconds(2);
/// Longer than an election takes.
constexpr Duration kQuorumTimeout = std::chrono::seconds(3);
/// Longer than a broker takes to accept or refuse a store that responds.
constexpr Duration kStoreTimeout = std::chrono::seconds(20);

Task<Result<protocol::DescribeClusterResponse>> request_view(client::Connection& connection,
                                                             Instant deadline) {
    CO_TRY(auto view, co_await connection.call(health::view_request(), deadline));
    if (view.error_code == 0) co_return view;
    const auto code = static_cast<ErrorCode>(view.error_code);
    co_return fail(code, view.error_message.value_or(std::string(name_of(code))));
}

Task<SurveyedBroker> survey_broker(Session session,
                                   SurveyedBroker broker,
                                   Endpoint address,
                                   std::string cluster_id) {
    const Instant deadline =
        session.client.runtime().now() + std::min(session.timeout, kSurveyTimeout);
    const auto connection = co_await session.client.at(std::move(address), deadline);
    if (!connection) {
        broker.set_response(std::unexpected(connection.error()), cluster_id);
        co_return broker;
    }
    auto view = co_await request_view(**connection, deadline);
    broker.set_response(std::move(view), cluster_id);
    co_return broker;
}

bool knows_more(const protocol::DescribeClusterResponse& one,
                const protocol::DescribeClusterResponse& other) {
    return std::pair(!Survey::has_no_controller(one), one.ottla_metadata_end) >
           std::pair(!Survey::has_no_controller(other), other.ottla_metadata_end);
}

/// A script that checks health once, as soon as the nodes are ready, gets the brokers' verdict on the store.
Task<Result<Survey>> await_store_check(Session session, Instant deadline) {
    Runtime& runtime = session.client.runtime();
    for (Backoff backoff(runtime, {kDefaultBackoff.first, std::chrono::milliseconds(200)});;) {
        CO_TRY(Survey survey, co_await take_survey(session));
        if (!health::is_checking_store(survey) || runtime.now() >= deadline) co_return survey;
        CO_TRY_STATUS(co_await backoff.sleep());
    }
}

}  // namespace

Task<Result<Survey>> take_survey(Session session) {
    CO_TRY(client::Connection* const first, co_await session.client.any(session.deadline()));
    CO_TRY(const auto cluster, co_await request_view(*first, session.deadline()));
    Survey survey{.cluster = cluster, .source = {}, .brokers = {}};
    std::vector<Task<SurveyedBroker>> requests;
    for (const auto& one : cluster.brokers) {
        const Endpoint address{one.host, static_cast<uint16_t>(one.port)};
        SurveyedBroker broker{
            .id = one.broker_id, .address = to_string(address), .is_fenced = one.is_fenced};
        if (is_loopback_host(one.host) &&
            std::ranges::count(cluster.ottla_remote_brokers, broker.id) > 0) {
            survey.brokers.push_back(std::move(broker));
        } else {
            requests.push_back(
                survey_broker(session, std::move(broker), address, cluster.cluster_id));
        }
    }
    auto all = when_all(session.client.runtime(), std::move(requests));
    std::vector<SurveyedBroker> responses = co_await std::move(all);
    for (SurveyedBroker& broker : responses) {
        if (broker.view && knows_more(*broker.view, survey.cluster)) {
            survey.cluster = *broker.view;
            survey.source = broker.id;
        }
        // A broker may be reachable at the bootstrap address alone.
        if (!broker.view && broker.id == cluster.ottla_node_id) broker.view = cluster;
        survey.brokers.push_back(std::move(broker));
    }
    for (SurveyedBroker& broker : survey.brokers) {
        for (const auto& known : survey.cluster.brokers) {
            if (known.broker_id == broker.id) broker.is_fenced = known.is_fenced;
        }
    }
    std::ranges::sort(survey.brokers, {}, &SurveyedBroker::id);
    co_return survey;
}

Task<Result<health::ClusterState>> survey_cluster(Session session) {
    health::ClusterState state;
    const Instant store_deadline =
        session.client.runtime().now() + std::min(session.timeout, kStoreTimeout);
    CO_TRY(state.survey, co_await await_store_check(session, store_deadline));
    if (!state.survey.has_lost_quorum()) {
        const Instant began = session.client.runtime().now();
        const auto quorum = co_await request_confirmed_quorum(session, source_of(state.survey));
        state.quorum =
            quorum ? Result<health::Quorum>(quorum->state) : std::unexpected(quorum.error());
        if (session.client.runtime().now() - began > std::chrono::seconds(1)) {
            CO_TRY(state.survey, co_await await_store_check(session, store_deadline));
        }
    }
    CO_TRY(state.partitions, co_await count_partitions(session, state.survey));
    co_return state;
}

std::optional<Endpoint> source_of(const Survey& survey) {
    for (const auto& one : survey.cluster.brokers) {
        if (one.broker_id == survey.source)
            return Endpoint{one.host, static_cast<uint16_t>(one.port)};
    }
    return std::nullopt;
}

Task<Result<client::Connection*>> connect_to_source(Session session,
                                                    std::optional<Endpoint> source) {
    if (source) return session.client.at(*std::move(source), session.deadline());
    return session.client.any(session.deadline());
}

Task<Result<client::Quorum>> request_quorum(Session session, std::optional<Endpoint> source) {
    CO_TRY(client::Connection* const connection,
           co_await connect_to_source(session, std::move(source)));
    const Duration timeout = std::min(session.timeout, kQuorumTimeout);
    co_return co_await client::describe_quorum(*connection,
                                               session.client.runtime().now() + timeout);
}

Task<Result<client::Quorum>> request_confirmed_quorum(Session session,
                                                      std::optional<Endpoint> source) {
    constexpr Duration kPollInterval = std::chrono::milliseconds(50);
    constexpr int kMaxPolls = 100;
    CO_TRY(client::Quorum quorum, co_await request_quorum(session, source));
    const int64_t since = health::leader_time(quorum.state);
    for (int poll = 0; poll < kMaxPolls && health::has_unconfirmed_voter(quorum.state, since);
         ++poll) {
        CO_TRY_STATUS(co_await session.client.runtime().sleep_for(kPollInterval));
        CO_TRY(quorum, co_await request_quorum(session, source));
    }
    co_return quorum;
}

Task<std::optional<std::string>> find_lost_quorum(Session session) {
    const Instant deadline =
        session.client.runtime().now() + std::min(session.timeout, kSurveyTimeout);
    const auto connection = co_await session.client.any(deadline);
    if (!connection) co_return std::nullopt;
    auto view = co_await request_view(**connection, deadline);
    if (!view || !Survey::has_no_controller(*view)) co_return std::nullopt;
    co_return health::describe_lost_quorum(
        {.cluster = *std::move(view), .source = {}, .brokers = {}});
}

}  // namespace ottla::app
