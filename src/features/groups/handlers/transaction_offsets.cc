// SPDX-License-Identifier: Apache-2.0
// TxnOffsetCommit: how far a group has read, as a part of the transaction that has written what came of it.
#include "controller/refusal.h"
#include "features/groups/handlers/apis.h"
#include "features/groups/handlers/coordinator_call.h"
#include "features/groups/handlers/offset_topics.h"

namespace ottla::server {

using protocol::TxnOffsetCommitRequest;
using protocol::TxnOffsetCommitResponse;

namespace {

constexpr int16_t kFirstTxnById = 6;
/// Older clients could not stand to hear that a coordinator is loading (KAFKA-7296).
constexpr int16_t kFirstWithLoading = 2;

broker::TransactionEntry entry_of(int16_t version) {
    if (version >= 5) return broker::TransactionEntry::add;
    return version == 4 ? broker::TransactionEntry::verify_or_abort
                        : broker::TransactionEntry::verify;
}

Task<Result<TxnOffsetCommitResponse>> commit(GroupContext context, TxnOffsetCommitRequest request) {
    if (request.group_id.empty())
        co_return fail(ErrorCode::invalid_group_id, "the group id is empty");
    if (request.transactional_id.empty()) {
        co_return fail(ErrorCode::invalid_request, "the transactional id is empty");
    }
    CO_TRY(const CoordinatorPlace place, coordinator_of(context, request.group_id));
    auto terms = std::make_shared<const broker::TransactionTerms>(request.transactional_id,
                                                                  entry_of(context.version()));
    const int16_t version = context.version();
    auto work = [key = place.key, terms, version, request](broker::GroupCoordinators& there) {
        return there.commit_in_transaction(key, terms, version, request);
    };
    auto committing = context.on(place.owner, std::move(work));
    co_return co_await std::move(committing);
}

}  // namespace

Task<TxnOffsetCommitResponse> handle_txn_offset_commit(GroupContext context,
                                                       TxnOffsetCommitRequest request) {
    using enum security::ResourceType;
    if (!context.may(security::Operation::write, transactional_id, request.transactional_id)) {
        co_return coordinator::error_answer(request,
                                            controller::not_authorized(transactional_id).code);
    }
    if (!context.may(security::Operation::read, group, request.group_id)) {
        co_return coordinator::error_answer(request, controller::not_authorized(group).code);
    }
    TxnOffsetCommitResponse response;
    split_unknown(context, context.version() >= kFirstTxnById, request, response);
    if (request.topics.empty()) co_return response;
    auto committing = commit(context, request);
    Result<TxnOffsetCommitResponse> answer = co_await std::move(committing);
    if (!answer) {
        ErrorCode code = coordinator::coordinator_error(answer.error().code);
        const bool is_loading = code == ErrorCode::coordinator_load_in_progress;
        if (is_loading && context.version() < kFirstWithLoading) {
            code = ErrorCode::coordinator_not_available;
        }
        answer = coordinator::error_answer(request, code);
    }
    merge(response, *std::move(answer));
    co_return response;
}

}  // namespace ottla::server
