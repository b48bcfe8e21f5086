// SPDX-License-Identifier: Apache-2.0
// What administrators ask: which transactions there are, and what is in them.
#include <algorithm>
#include <set>

#include "features/transactions/state/transactions.h"

namespace ottla::coordinator {

using protocol::DescribeTransactionsResponse;
using protocol::ListTransactionsRequest;
using protocol::ListTransactionsResponse;

void Transactions::describe(Ticket ticket, const std::vector<std::string>& ids, Turn turn) const {
    std::vector<DescribeTransactionsResponse::TransactionState> described;
    for (const std::string& id : ids) {
        auto& answer = described.emplace_back();
        answer.transactional_id = id;
        const Transaction* one = find(id);
        if (one == nullptr) {
            answer.error_code = wire_code(ErrorCode::transactional_id_not_found);
            continue;
        }
        answer.transaction_state = name_of(one->state);
        answer.transaction_timeout_ms = one->timeout_ms;
        answer.transaction_start_time_ms = one->started.value();
        answer.producer_id = one->producer.id.value();
        answer.producer_epoch = one->producer.epoch.value();
        for (const auto& [topic, partitions] : one->partitions) {
            answer.topics.push_back({topic, {partitions.begin(), partitions.end()}});
        }
    }
    turn.effects.reply(ticket, std::move(described), end_);
}

void Transactions::list(Ticket ticket, const ListTransactionsRequest& request, Turn turn) const {
    const std::set<std::string_view> states(request.state_filters.begin(),
                                            request.state_filters.end());
    std::vector<int64_t> producers = request.producer_id_filters;
    std::ranges::sort(producers);
    const auto is_asked = [&](const Transaction& one) {
        const int64_t age = turn.moment.wall.value() - one.started.value();
        return (states.empty() || states.contains(name_of(one.state))) &&
               (producers.empty() ||
                std::ranges::binary_search(producers, one.producer.id.value())) &&
               (request.duration_filter < 0 || age > request.duration_filter);
    };
    std::vector<ListTransactionsResponse::TransactionState> listed;
    for (const auto& [id, entry] : known_) {
        const Transaction& one = entry.known.transaction;
        if (!is_asked(one)) continue;
        listed.push_back({id, one.producer.id.value(), std::string(name_of(one.state))});
    }
    turn.effects.reply(ticket, std::move(listed), end_);
}

}  // namespace ottla::coordinator
