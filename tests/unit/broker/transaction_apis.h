// SPDX-License-Identifier: Apache-2.0
// The APIs of transactions: transaction_requests_test.cc asks them in every version, in the order of a
// transaction's life.
#pragma once

#include <array>

#include "protocol/api_key.h"

namespace ottla::test {

inline constexpr std::array kTransactionApis = {
    protocol::ApiKey::add_partitions_to_txn,
    protocol::ApiKey::add_offsets_to_txn,
    protocol::ApiKey::end_txn,
    protocol::ApiKey::write_txn_markers,
    protocol::ApiKey::txn_offset_commit,
    protocol::ApiKey::describe_producers,
    protocol::ApiKey::describe_transactions,
    protocol::ApiKey::list_transactions,
};

}  // namespace ottla::test
