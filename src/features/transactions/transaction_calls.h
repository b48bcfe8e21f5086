// SPDX-License-Identifier: Apache-2.0
// Questions to the coordinator of a transactional id, from any shard of this node. They wait for what is
// over in milliseconds, get fresh producer ids where the coordinator wants one, and fail with the codes that
// clients know: not_coordinator (another broker leads the partition, or there is none yet),
// coordinator_load_in_progress, coordinator_not_available.
#pragma once

#include <string_view>

#include "features/transactions/state/transaction_rules.h"
#include "ottla/task.h"
#include "shard/placement.h"

namespace ottla::broker {

class TransactionCoordinators;

/// The partition of `__transaction_state` that an id falls into; not_coordinator while there is no such topic.
Result<PartitionKey> transaction_place(const TransactionCoordinators& local, std::string_view id);

Task<coordinator::TransactionAnswer> ask_transaction(TransactionCoordinators& local,
                                                     coordinator::InitAsk ask);
Task<coordinator::TransactionAnswer> ask_transaction(TransactionCoordinators& local,
                                                     coordinator::AddAsk ask);
Task<coordinator::TransactionAnswer> ask_transaction(TransactionCoordinators& local,
                                                     coordinator::EndAsk ask);

/// Of any broker: for partitions that are led here and transactions that may be coordinated elsewhere.
Task<coordinator::TransactionAnswer> ask_anywhere(TransactionCoordinators& local,
                                                  coordinator::AddAsk ask);

}  // namespace ottla::broker
