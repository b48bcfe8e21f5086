// SPDX-License-Identifier: Apache-2.0
// TransactionReporter: the transactions that one shard coordinates, for metrics. Implemented by features/transactions.
#pragma once

#include <cstddef>

#include "ottla/types.h"

namespace ottla::broker {

struct TransactionCounts {
    size_t ids = 0;
    /// A transaction is open until all of its markers are written.
    size_t open = 0;
    /// It comes from the log, so a move of the coordinator does not reset it. Zero if none is open.
    Duration oldest_age{};
};

class TransactionReporter {
public:
    /// Of the loaded coordinators of this shard.
    [[nodiscard]] virtual TransactionCounts count_transactions() const = 0;

protected:
    ~TransactionReporter() = default;
};

}  // namespace ottla::broker
