// SPDX-License-Identifier: Apache-2.0
#include "features/transactions/transaction_calls.h"

#include "base/backoff.h"
#include "config/internal_topic_names.h"
#include "config/node_facts.h"
#include "coordinator/errors.h"
#include "coordinator/java_string.h"
#include "coordinator/leadership_check.h"
#include "features/transactions/transaction_coordinators.h"
#include "shard/metadata_view.h"

namespace ottla::broker {

using coordinator::Ticket;
using coordinator::TransactionAnswer;
using coordinator::Transactions;
using coordinator::Turn;

namespace {

/// A clean restart moves a coordinator within this time.
constexpr Duration kCoordinatorMoveTimeout = std::chrono::seconds(1);

template <class Ask>
Task<Result<TransactionAnswer>> ask_once(TransactionCoordinators& local,
                                         Ask ask,
                                         Duration patience) {
    CO_TRY(const PartitionKey key, transaction_place(local, ask.id));
    const Ticket ticket{local.router().next_ticket()};
    auto work = [key, ticket, patience, held = std::move(ask)](TransactionCoordinators& there) {
        auto decide = [held, patience](Transactions& transactions, Ticket asked, Turn turn) {
            transactions.answer(asked, held, patience, turn);
        };
        return there.template ask<TransactionAnswer>(key, ticket, decide);
    };
    auto asking = local.on(local.router().owner_of(key), std::move(work));
    co_return co_await std::move(asking);
}

TransactionAnswer refusal(ErrorCode code) {
    return {.error = coordinator::coordinator_error(code)};
}

/// Such a result ends a producer or its transaction. A deposed coordinator must not give it from outdated state.
bool is_fatal(const TransactionAnswer& result) {
    return result.error == ErrorCode::invalid_producer_id_mapping ||
           result.error == ErrorCode::producer_fenced ||
           result.error == ErrorCode::invalid_txn_state || !result.missing.empty();
}

/// Succeeds only on the current coordinator of `id` (docs/adr/0092).
Task<Status> confirm_coordinator(TransactionCoordinators& local, std::string id) {
    CO_TRY(const PartitionKey key, transaction_place(local, id));
    const metadata::Partition* const state =
        local.metadata().image().topic(key.topic_id)->partition(key.index);
    if (state == nullptr || state->replicas.size() == 1) co_return Status();
    const Ticket ticket{local.router().next_ticket()};
    auto work = [key, ticket](TransactionCoordinators& there) {
        auto check = [](Transactions&, Ticket checked, Turn step) {
            coordinator::check_leadership(checked, coordinator::transaction_tombstone(""),
                                          step.effects);
        };
        return there.ask<coordinator::StillLeading>(key, ticket, check);
    };
    auto checking = local.on(local.router().owner_of(key), std::move(work));
    CO_TRY_STATUS(co_await std::move(checking));
    co_return Status();
}

template <class Ask>
Task<TransactionAnswer> ask_until_free(TransactionCoordinators& local, Ask ask) {
    const Instant deadline = local.runtime().now() + local.limits().patience;
    bool is_confirmed = false;
    while (true) {
        const Duration patience = std::max(deadline - local.runtime().now(), Duration::zero());
        auto asking = ask_once(local, ask, patience);
        Result<TransactionAnswer> answer = co_await std::move(asking);
        if (!answer) co_return refusal(answer.error().code);
        if constexpr (requires { ask.fresh; }) {
            if (answer->wants_id) {
                auto allocating = local.producer_ids().next();
                const Result<int64_t> id = co_await std::move(allocating);
                if (!id) co_return refusal(id.error().code);
                ask.fresh = ProducerId{*id};
                continue;
            }
        }
        if ((is_fatal(*answer) || answer->assumes_retry) && !std::exchange(is_confirmed, true)) {
            const Status confirmed = co_await confirm_coordinator(local, ask.id);
            if (!confirmed) co_return refusal(confirmed.error().code);
            continue;
        }
        const bool is_busy = answer->again || answer->error == ErrorCode::concurrent_transactions;
        if (!is_busy) co_return *std::move(answer);
        if (local.runtime().now() >= deadline) {
            co_return TransactionAnswer{.error = ErrorCode::concurrent_transactions};
        }
    }
}

Task<TransactionAnswer> call_leader(TransactionCoordinators& local,
                                    PartitionKey key,
                                    coordinator::AddAsk request) {
    const metadata::Partition* const partition =
        local.metadata().image().topic(key.topic_id)->partition(key.index);
    if (partition == nullptr || partition->leader == kNoBroker) {
        co_return refusal(ErrorCode::not_coordinator);
    }
    const BrokerId leader = partition->leader;
    auto calling = leader == local.node().id ? ask_transaction(local, std::move(request))
                                             : local.peers().ask(leader, std::move(request));
    co_return co_await std::move(calling);
}

bool is_coordinator_moving(ErrorCode code) {
    return code == ErrorCode::not_coordinator || code == ErrorCode::coordinator_not_available ||
           code == ErrorCode::coordinator_load_in_progress;
}

}  // namespace

Result<PartitionKey> transaction_place(const TransactionCoordinators& local, std::string_view id) {
    const metadata::TopicPtr topic = local.metadata().image().topic(kTransactionTopic);
    if (!topic)
        return fail(ErrorCode::not_coordinator, "topic __transaction_state does not exist yet");
    const auto partitions = static_cast<int32_t>(topic->partitions.size());
    return PartitionKey{topic->id, coordinator::partition_of(id, partitions)};
}

Task<TransactionAnswer> ask_transaction(TransactionCoordinators& local, coordinator::InitAsk ask) {
    return ask_until_free(local, std::move(ask));
}

Task<TransactionAnswer> ask_transaction(TransactionCoordinators& local, coordinator::AddAsk ask) {
    return ask_until_free(local, std::move(ask));
}

Task<TransactionAnswer> ask_transaction(TransactionCoordinators& local, coordinator::EndAsk ask) {
    return ask_until_free(local, std::move(ask));
}

/// The producer could retry instead. But its next batch may be in flight, which would then be out of order, and
/// librdkafka fails the transaction for that.
Task<TransactionAnswer> ask_anywhere(TransactionCoordinators& local, coordinator::AddAsk ask) {
    const Instant deadline = local.runtime().now() + kCoordinatorMoveTimeout;
    for (Backoff backoff(local.runtime(), kFailoverBackoff);;) {
        const Result<PartitionKey> key = transaction_place(local, ask.id);
        if (!key) co_return refusal(key.error().code);
        auto calling = call_leader(local, *key, ask);
        TransactionAnswer result = co_await std::move(calling);
        if (!is_coordinator_moving(result.error) || local.runtime().now() >= deadline)
            co_return result;
        const Status slept = co_await backoff.sleep();
        if (!slept) co_return result;
    }
}

}  // namespace ottla::broker
