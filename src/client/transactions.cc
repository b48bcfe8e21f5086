// SPDX-License-Identifier: Apache-2.0
#include "client/transactions.h"

#include <fmt/format.h>
#include <set>

#include "base/backoff.h"
#include "client/coordinator_leaders.h"
#include "client/moving_leaders.h"
#include "protocol/init_producer_id.h"
#include "protocol/write_txn_markers.h"

namespace ottla::client {

namespace {

using protocol::DescribeProducersRequest;

Status check(std::string_view subject, int16_t wire) {
    const auto code = static_cast<ErrorCode>(wire);
    if (code == ErrorCode::none) return {};
    return fail(code, fmt::format("{}: {}", subject, name_of(code)));
}

/// The first error among the partitions of an answer.
Status check_partitions(const auto& topics) {
    for (const auto& topic : topics) {
        for (const auto& one : topic.partitions) {
            TRY_STATUS(
                check(fmt::format("{}-{}", topic.name, one.partition_index), one.error_code));
        }
    }
    return {};
}

Task<Result<std::map<BrokerId, DescribeProducersRequest>>> by_leader(
    Client& client, std::vector<TopicPartition> partitions, Instant deadline) {
    std::map<BrokerId, DescribeProducersRequest> requests;
    Topic topic;
    for (const TopicPartition& one : partitions) {
        if (topic.name != one.topic) {
            CO_TRY(topic, co_await client.topic(one.topic, false, deadline));
        }
        const auto leader = topic.leaders.find(one.partition.value());
        if (leader == topic.leaders.end() || leader->second == kNoBroker) {
            co_return fail(ErrorCode::leader_not_available,
                           fmt::format("{}-{} does not exist or has no leader", one.topic,
                                       one.partition.value()));
        }
        auto& topics = requests[leader->second].topics;
        if (topics.empty() || topics.back().name != one.topic) topics.push_back({one.topic, {}});
        topics.back().partition_indexes.push_back(one.partition.value());
    }
    co_return requests;
}

void add_open(const protocol::DescribeProducersResponse& answer,
              std::vector<OpenTransaction>& open) {
    for (const auto& topic : answer.topics) {
        for (const auto& partition : topic.partitions) {
            for (const auto& producer : partition.active_producers) {
                if (producer.current_txn_start_offset < 0) continue;
                open.push_back({{topic.name, PartitionIndex{partition.partition_index}}, producer});
            }
        }
    }
}

bool includes(const DescribedTransaction& transaction, const TopicPartition& partition) {
    return std::ranges::any_of(transaction.topics, [&partition](const auto& topic) {
        return topic.topic == partition.topic &&
               std::ranges::count(topic.partitions, partition.partition.value()) != 0;
    });
}

std::pair<TopicPartition, int64_t> start_of(const OpenTransaction& open) {
    return {open.partition, open.producer.current_txn_start_offset};
}

Task<Result<DescribedTransaction>> describe_once(Client& client, std::string id, Instant deadline) {
    CO_TRY(const Coordinator coordinator,
           co_await client.coordinator(Coordinated::transaction, id, deadline));
    protocol::DescribeTransactionsRequest request;
    request.transactional_ids = {id};
    CO_TRY(auto answer, co_await coordinator.connection->call(std::move(request), deadline));
    if (answer.transaction_states.size() != 1) {
        co_return fail(ErrorCode::malformed,
                       "the DescribeTransactions response does not match the requested "
                       "transactional ids");
    }
    CO_TRY_STATUS(check("transactional id " + id, answer.transaction_states.front().error_code));
    co_return std::move(answer.transaction_states.front());
}

Task<Result<protocol::DescribeProducersResponse>> describe_producers(
    Client& client, BrokerId leader, DescribeProducersRequest request, Instant deadline) {
    CO_TRY(Connection * connection, co_await client.broker(leader, deadline));
    co_return co_await connection->call(std::move(request), deadline);
}

Task<Result<std::vector<OpenTransaction>>> open_once(Client& client,
                                                     std::vector<TopicPartition> partitions,
                                                     Instant deadline) {
    CO_TRY(auto requests, co_await by_leader(client, std::move(partitions), deadline));
    std::vector<OpenTransaction> open;
    for (auto& [leader, request] : requests) {
        auto response = co_await describe_producers(client, leader, request, deadline);
        if (!response) {
            for (const auto& topic : request.topics) client.forget(topic.name);
        }
        CO_TRY(const auto answer, std::move(response));
        for (const auto& topic : answer.topics) {
            const auto has_failed = [](const auto& one) { return one.error_code != 0; };
            if (std::ranges::any_of(topic.partitions, has_failed)) client.forget(topic.name);
        }
        CO_TRY_STATUS(check_partitions(answer.topics));
        add_open(answer, open);
    }
    std::ranges::sort(open, {}, start_of);
    co_return open;
}

/// A coordinator without a leader lists nothing, and may still have a transaction.
Task<Status> check_coordinators_online(Client& client, Instant deadline) {
    const auto log = co_await client.topic("__transaction_state", false, deadline);
    const auto is_offline = [](const auto& partition) { return partition.second == kNoBroker; };
    if (!log || std::ranges::none_of(log->leaders, is_offline)) co_return Status();
    co_return fail(ErrorCode::coordinator_not_available,
                   "a partition of __transaction_state has no leader: restore its leader first");
}

}  // namespace

Task<Result<std::vector<ListedTransaction>>> Transactions::list(std::vector<int64_t> producer_ids,
                                                                Instant deadline,
                                                                Status* completeness) {
    protocol::ListTransactionsRequest request;
    request.producer_id_filters = std::move(producer_ids);
    return list_matching(std::move(request), deadline, completeness);
}

Task<Result<std::vector<ListedTransaction>>> Transactions::list_matching(
    protocol::ListTransactionsRequest request, Instant deadline, Status* completeness) {
    CoordinatorLeaders leaders(client_, Coordinated::transaction, deadline);
    CO_TRY(const auto responses, co_await leaders.list_all(std::move(request), completeness));
    std::vector<ListedTransaction> listed;
    for (const auto& [broker, response] : responses) {
        for (const auto& one : response.transaction_states) {
            listed.push_back(
                {one.transactional_id, one.producer_id, one.transaction_state, broker});
        }
    }
    std::ranges::sort(listed, {}, &ListedTransaction::id);
    listed.erase(std::ranges::unique(listed, {}, &ListedTransaction::id).begin(), listed.end());
    co_return listed;
}

Task<Result<DescribedTransaction>> Transactions::describe(std::string id, Instant deadline) {
    auto attempt = [&] { return describe_once(client_, id, deadline); };
    co_return co_await retry_while_moving(client_, deadline, attempt);
}

Task<Result<std::vector<OpenTransaction>>> Transactions::open_in(
    std::vector<TopicPartition> partitions, Instant deadline) {
    auto attempt = [&] { return open_once(client_, partitions, deadline); };
    co_return co_await retry_while_moving(client_, deadline, attempt);
}

Task<Result<bool>> Transactions::is_tracked(std::string id,
                                            TopicPartition partition,
                                            Instant deadline) {
    CO_TRY(const auto described, co_await describe(std::move(id), deadline));
    co_return includes(described, partition);
}

Task<Result<std::vector<OpenTransaction>>> Transactions::hanging_in(
    std::vector<TopicPartition> partitions, Instant deadline, Status* completeness) {
    CO_TRY(auto open, co_await open_in(partitions, deadline));
    if (open.empty()) {
        const std::vector no_producer(1, kNoProducer.value());
        if (completeness != nullptr) (void)co_await list(no_producer, deadline, completeness);
        co_return open;
    }
    std::set<int64_t> producers;
    for (const OpenTransaction& one : open) producers.insert(one.producer.producer_id);
    CO_TRY(const auto listed,
           co_await list(std::vector(producers.begin(), producers.end()), deadline, completeness));
    std::multimap<int64_t, std::string> ids;
    for (const ListedTransaction& one : listed) ids.emplace(one.producer_id, one.id);
    if (!std::ranges::all_of(producers, [&ids](int64_t one) { return ids.contains(one); })) {
        CO_TRY_STATUS(co_await check_coordinators_online(client_, deadline));
    }
    std::set<std::pair<TopicPartition, int64_t>> unowned;
    for (const OpenTransaction& one : open) {
        bool is_owned = false;
        auto [at, end] = ids.equal_range(one.producer.producer_id);
        if (at == end && completeness != nullptr && !*completeness) continue;
        for (; at != end && !is_owned; ++at) {
            CO_TRY(is_owned, co_await is_tracked(at->second, one.partition, deadline));
        }
        if (!is_owned) unowned.insert(start_of(one));
    }
    // A coordinator forgets a partition only after its marker is written: what is still open hangs.
    CO_TRY(open, co_await open_in(std::move(partitions), deadline));
    std::erase_if(open, [&unowned](const auto& one) { return !unowned.contains(start_of(one)); });
    co_return open;
}

Task<Status> Transactions::fence(DescribedTransaction transaction, Instant deadline) {
    const std::string& id = transaction.transactional_id;
    protocol::InitProducerIdRequest request;
    request.transactional_id = id;
    request.transaction_timeout_ms = transaction.transaction_timeout_ms;
    for (Backoff backoff(client_.runtime(), kFailoverBackoff);;) {
        CO_TRY(const Coordinator coordinator,
               co_await client_.coordinator(Coordinated::transaction, id, deadline));
        CO_TRY(const auto answer, co_await coordinator.connection->call(request, deadline));
        const bool is_aborting = answer.error_code == wire_code(ErrorCode::concurrent_transactions);
        if (!is_aborting || !backoff.has_time(deadline))
            co_return check("transactional id " + id, answer.error_code);
        (void)co_await backoff.sleep();
    }
}

Task<Status> Transactions::write_abort_marker(OpenTransaction open, Instant deadline) {
    const int32_t index = open.partition.partition.value();
    protocol::WriteTxnMarkersRequest request;
    auto& marker = request.markers.emplace_back();
    marker.producer_id = open.producer.producer_id;
    marker.producer_epoch = static_cast<int16_t>(open.producer.producer_epoch);
    marker.transaction_result = false;
    marker.coordinator_epoch = std::max(open.producer.coordinator_epoch, 0);
    marker.topics.push_back({open.partition.topic, {index}});
    CO_TRY(Connection * leader, co_await client_.leader(open.partition.topic, index, deadline));
    CO_TRY(const auto answer, co_await leader->call(std::move(request), deadline));
    if (answer.markers.size() != 1) {
        co_return fail(ErrorCode::malformed,
                       "the WriteTxnMarkers response does not match the requested producers");
    }
    co_return check_partitions(answer.markers.front().topics);
}

}  // namespace ottla::client
