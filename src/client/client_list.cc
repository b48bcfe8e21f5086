// SPDX-License-Identifier: Apache-2.0
#include "client/client_list.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "client/client_work.h"
#include "ottla/sync.h"
#include "ottla/workers.h"

namespace ottla::client {

namespace {

constexpr Duration kListTimeout = std::chrono::seconds(5);
/// A client that is busy over all brokers need not be among the first few of any.
constexpr int32_t kMinClientsPerBroker = 1000;

auto identity_of(const ListedClient& one) {
    return std::tuple_cat(std::tie(one.principal, one.client_id, one.host, one.software),
                          std::tuple(one.id_count > 0));
}

void add_client(ListedClient& sum, const ListedClient& row) {
    if (row.error_rate > sum.error_rate || sum.last_error.empty()) sum.last_error = row.last_error;
    for (const auto rate :
         {&ListedClient::produce_rate, &ListedClient::consume_rate, &ListedClient::request_rate,
          &ListedClient::error_rate, &ListedClient::throttle_rate})
        sum.*rate += row.*rate;
    for (const auto total : {&ListedClient::produced_bytes, &ListedClient::consumed_bytes,
                             &ListedClient::errors, &ListedClient::throttle_ms})
        sum.*total += row.*total;
    sum.cpu_percent += row.cpu_percent;
    if (row.id_count > sum.id_count) sum.sample_id = row.sample_id;
    sum.id_count += row.id_count;
    sum.age_ms = std::max(sum.age_ms, row.age_ms);
    sum.idle_ms = std::min(sum.idle_ms, row.idle_ms);
    for (const auto& topic : row.topics) {
        auto known = std::ranges::find_if(
            sum.topics, [&topic](const auto& one) { return one.name == topic.name; });
        if (known == sum.topics.end()) known = sum.topics.insert(known, topic);
        known->produces = known->produces || topic.produces;
        known->consumes = known->consumes || topic.consumes;
    }
    sum.topic_count =
        std::max({sum.topic_count, row.topic_count, static_cast<int32_t>(sum.topics.size())});
    sum.topics.resize(std::min(sum.topics.size(), kMaxListedTopics));
}

/// The result is sorted by identity.
std::vector<ListedClient> add_up_same(std::vector<ListedClient> rows) {
    std::ranges::sort(rows, {}, identity_of);
    std::vector<ListedClient> merged;
    for (ListedClient& row : rows) {
        if (merged.empty() || identity_of(merged.back()) != identity_of(row)) {
            merged.push_back(std::move(row));
        } else {
            add_client(merged.back(), row);
        }
    }
    return merged;
}

/// `rows` has one for each client, sorted by identity.
void rename_changing_ids(std::vector<ListedClient>& rows) {
    struct Source {
        std::vector<ListedClient*> short_lived;
        ListedClient* summed = nullptr;
    };
    std::map<std::tuple<std::string_view, std::string_view, std::string_view>, Source> sources;
    for (ListedClient& row : rows) {
        const bool is_short_lived =
            std::chrono::milliseconds(row.age_ms - row.idle_ms) < kShortLife;
        if (row.id_count == 0 && !is_short_lived) continue;
        Source& source = sources[{row.principal, row.host, row.software}];
        if (row.id_count > 0) source.summed = &row;
        if (row.id_count == 0) source.short_lived.push_back(&row);
    }
    for (auto& [name, source] : sources) {
        auto& [short_lived, summed] = source;
        const int64_t count = std::ssize(short_lived);
        if (count + (summed == nullptr ? 0 : summed->id_count) < kManyIds) continue;
        // A few ids may be of other clients. Similar ids sort together, so the median is one of the majority.
        const std::string sample = summed == nullptr || count >= kManyIds
                                       ? short_lived[short_lived.size() / 2]->client_id
                                       : summed->sample_id;
        if (summed != nullptr) summed->sample_id = sample;
        for (ListedClient* const row : short_lived) {
            row->is_cut = row->is_cut && row->principal.size() >= row->client_id.size();
            row->id_count = 1;
            row->client_id = kChangingIds;
            row->sample_id = sample;
        }
    }
}

Task<Result<protocol::DescribeClusterResponse>> request_clients(
    Client& client, BrokerId broker, protocol::DescribeClusterRequest request, Instant deadline) {
    CO_TRY(Connection* const connection, co_await client.broker(broker, deadline));
    CO_TRY(auto response, co_await connection->call(std::move(request), deadline));
    if (response.error_code != 0)
        co_return fail(ErrorCode{response.error_code}, response.error_message.value_or(""));
    if (response.ottla_client_count < 0)
        co_return fail(ErrorCode::unsupported_version,
                       "it runs Kafka or a version that does not list its clients");
    co_return response;
}

}  // namespace

std::vector<ListedClient> merge_clients(std::vector<ListedClient> rows) {
    for (ListedClient& row : rows) {
        if (row.cpu_percent > 0) continue;
        row.cpu_percent = Work{row.request_rate, row.produce_rate, row.consume_rate}.cpu_percent();
    }
    rows = add_up_same(std::move(rows));
    rename_changing_ids(rows);
    std::vector<ListedClient> merged = add_up_same(std::move(rows));
    std::ranges::sort(merged, {}, [](const ListedClient& one) {
        return std::tuple(-one.cpu_percent, one.idle_ms);
    });
    return merged;
}

Task<Result<ClientList>> list_clients(Client& client,
                                      std::string topic,
                                      int32_t limit,
                                      Instant deadline) {
    CO_TRY(const std::vector<BrokerId> brokers, co_await client.brokers(deadline));
    const protocol::DescribeClusterRequest request{
        .ottla_max_clients = std::max(limit, kMinClientsPerBroker),
        .ottla_clients_of = std::move(topic)};
    std::vector<Task<Result<protocol::DescribeClusterResponse>>> requests;
    requests.reserve(brokers.size());
    for (const BrokerId broker : brokers)
        requests.push_back(request_clients(
            client, broker, request, std::min(deadline, client.runtime().now() + kListTimeout)));
    auto responses = co_await when_all(client.runtime(), std::move(requests));
    if (!responses.empty() &&
        std::ranges::none_of(responses, [](const auto& one) { return one.has_value(); }))
        co_return std::unexpected(responses.front().error());
    auto combine = [&] {
        std::set<std::string> gaps;
        std::vector<ListedClient> rows;
        bool has_more = false;
        for (size_t i = 0; i < responses.size(); ++i) {
            if (!responses[i]) {
                gaps.insert(fmt::format("the clients of broker {} are missing: {}",
                                        brokers[i].value(), responses[i].error().detail));
                continue;
            }
            if (responses[i]->ottla_has_evicted_clients)
                gaps.insert(
                    "a broker has more clients or topics than it tracks, so some of the least busy "
                    "are missing");
            if (responses[i]->ottla_has_hidden_clients)
                gaps.insert(
                    "without Describe on the cluster, only the clients of your own principal are "
                    "listed");
            has_more = has_more ||
                       responses[i]->ottla_client_count > std::ssize(responses[i]->ottla_clients);
            std::ranges::move(responses[i]->ottla_clients, std::back_inserter(rows));
        }
        rows = merge_clients(std::move(rows));
        if (has_more || std::ssize(rows) > limit)
            gaps.insert(fmt::format("there are more clients than the limit of {}", limit));
        rows.resize(std::min(rows.size(), static_cast<size_t>(limit)));
        if (std::ranges::any_of(rows, &ListedClient::is_cut))
            gaps.insert("long names are cut, so one row may stand for several clients");
        return ClientList{std::move(rows), {gaps.begin(), gaps.end()}};
    };
    co_return co_await run_on_worker(client.runtime(), combine);
}

}  // namespace ottla::client
