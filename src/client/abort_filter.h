// SPDX-License-Identifier: Apache-2.0
// The records that a read_committed consumer skips.
// pure
#pragma once

#include <map>
#include <set>

#include "protocol/fetch.h"
#include "records/batch.h"

namespace ottla::client {

/// Tells which batches of one partition of a Fetch response belong to aborted transactions.
class AbortFilter {
public:
    explicit AbortFilter(const protocol::FetchResponse::PartitionData& data) {
        if (!data.aborted_transactions) return;
        for (const auto& aborted : *data.aborted_transactions) {
            later_.emplace(Offset{aborted.first_offset}, ProducerId{aborted.producer_id});
        }
    }

    /// To be called for every batch, in order.
    bool is_aborted(const BatchView& batch) {
        while (!later_.empty() && later_.begin()->first < batch.offset_end()) {
            open_.insert(later_.begin()->second);
            later_.erase(later_.begin());
        }
        if (batch.is_control()) open_.erase(batch.producer_id());
        return batch.is_transactional() && open_.contains(batch.producer_id());
    }

private:
    std::multimap<Offset, ProducerId> later_;
    std::set<ProducerId> open_;
};

}  // namespace ottla::client
