// SPDX-License-Identifier: Apache-2.0
// InitProducerId: an id for an idempotent producer, or a transactional one's id and epoch, which fences
// whoever used its transactional id before.
#include <fmt/format.h>

#include "base/printable.h"
#include "features/transactions/handlers/apis.h"
#include "features/transactions/transaction_calls.h"
#include "features/transactions/transaction_coordinators.h"
#include "server/common.h"

namespace ottla::server {

namespace {

using coordinator::ProducerIdentity;
using protocol::InitProducerIdRequest;
using protocol::InitProducerIdResponse;

constexpr int16_t kFirstWithProducer = 3;
constexpr int16_t kFirstWithFenced = 4;

/// Whoever may write to some topic may do so idempotently (KIP-679).
bool may_write(const TransactionContext& context, const InitProducerIdRequest& request) {
    using enum security::ResourceType;
    if (request.transactional_id) {
        return context.may(security::Operation::write, transactional_id, *request.transactional_id);
    }
    const security::Authorizer* const authorizer = context.access().authorizer();
    return (authorizer != nullptr &&
            authorizer->allows_somewhere(context.session.actor(), security::Operation::write,
                                         topic)) ||
           context.may_cluster(security::Operation::idempotent_write);
}

ErrorCode refusal(const TransactionContext& context, const InitProducerIdRequest& request) {
    if (!may_write(context, request)) {
        return request.transactional_id ? ErrorCode::transactional_id_authorization_failed
                                        : ErrorCode::cluster_authorization_failed;
    }
    const bool has_id = request.producer_id != kNoProducer.value();
    const bool has_epoch = request.producer_epoch != kNoProducerEpoch.value();
    if (context.version() >= kFirstWithProducer && has_id != has_epoch) {
        return ErrorCode::invalid_request;
    }
    if (!request.transactional_id) return ErrorCode::none;
    if (request.transactional_id->empty()) return ErrorCode::invalid_request;
    const int32_t timeout = request.transaction_timeout_ms;
    const bool is_timeout = timeout > 0 && timeout <= context.feature().limits().max_timeout_ms;
    return is_timeout ? ErrorCode::none : ErrorCode::invalid_transaction_timeout;
}

Task<InitProducerIdResponse> init_transactional(TransactionContext context,
                                                InitProducerIdRequest request) {
    coordinator::InitAsk ask{.id = *request.transactional_id,
                             .timeout_ms = request.transaction_timeout_ms};
    if (request.producer_id != kNoProducer.value()) {
        ask.expected = ProducerIdentity{ProducerId{request.producer_id},
                                        ProducerEpoch{request.producer_epoch}};
    }
    auto asking = broker::ask_transaction(context.feature(), std::move(ask));
    const coordinator::TransactionAnswer answer = co_await std::move(asking);
    ErrorCode code = answer.error;
    if (code == ErrorCode::producer_fenced && context.version() < kFirstWithFenced) {
        code = ErrorCode::invalid_producer_epoch;  // Trap 37.
    }
    co_return InitProducerIdResponse{.error_code = to_wire(code),
                                     .producer_id = answer.producer.id.value(),
                                     .producer_epoch = answer.producer.epoch.value()};
}

}  // namespace

Task<InitProducerIdResponse> handle_init_producer_id(TransactionContext context,
                                                     InitProducerIdRequest request) {
    InitProducerIdResponse response;
    response.producer_epoch = kNoProducerEpoch.value();
    const ErrorCode refused = refusal(context, request);
    if (refused != ErrorCode::none) {
        context.log(
            LogLevel::info,
            fmt::format("InitProducerId from {} (transactional id {}, timeout {} ms) failed: {}",
                        client_of(context), in_quotes(request.transactional_id.value_or("")),
                        request.transaction_timeout_ms, name_of(refused)));
        response.error_code = to_wire(refused);
        co_return response;
    }
    if (request.transactional_id) {
        auto initializing = init_transactional(context, std::move(request));
        co_return co_await std::move(initializing);
    }
    const Result<int64_t> id = co_await context.feature().producer_ids().next();
    if (!id) {
        response.error_code = to_wire(id.error().code);
        co_return response;
    }
    response.producer_id = *id;
    response.producer_epoch = 0;
    co_return response;
}

}  // namespace ottla::server
