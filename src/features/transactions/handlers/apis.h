// SPDX-License-Identifier: Apache-2.0
// The APIs of producer ids and transactions.
#pragma once

#include <span>

#include "protocol/add_offsets_to_txn.h"
#include "protocol/add_partitions_to_txn.h"
#include "protocol/describe_producers.h"
#include "protocol/describe_transactions.h"
#include "protocol/end_txn.h"
#include "protocol/init_producer_id.h"
#include "protocol/list_transactions.h"
#include "protocol/write_txn_markers.h"
#include "server/api_table.h"
#include "server/context.h"

namespace ottla::broker {
class TransactionCoordinators;
}  // namespace ottla::broker

namespace ottla::server {

using TransactionContext = FeatureContext<broker::TransactionCoordinators>;

std::span<const ApiHandler> transaction_apis();

Task<protocol::InitProducerIdResponse> handle_init_producer_id(
    TransactionContext context, protocol::InitProducerIdRequest request);
Task<protocol::AddPartitionsToTxnResponse> handle_add_partitions_to_txn(
    TransactionContext context, protocol::AddPartitionsToTxnRequest request);
Task<protocol::AddOffsetsToTxnResponse> handle_add_offsets_to_txn(
    TransactionContext context, protocol::AddOffsetsToTxnRequest request);
Task<protocol::EndTxnResponse> handle_end_txn(TransactionContext context,
                                              protocol::EndTxnRequest request);
Task<protocol::WriteTxnMarkersResponse> handle_write_txn_markers(
    TransactionContext context, protocol::WriteTxnMarkersRequest request);
Task<protocol::DescribeProducersResponse> handle_describe_producers(
    TransactionContext context, protocol::DescribeProducersRequest request);
Task<protocol::DescribeTransactionsResponse> handle_describe_transactions(
    TransactionContext context, protocol::DescribeTransactionsRequest request);
Task<protocol::ListTransactionsResponse> handle_list_transactions(
    TransactionContext context, protocol::ListTransactionsRequest request);

}  // namespace ottla::server
