// SPDX-License-Identifier: Apache-2.0
#include "replication/last_batch.h"

namespace ottla::replication {

bool has_committed_records(const BatchView& batch, const storage::CommittedSlice& slice) {
    const auto aborts = [&batch](const storage::AbortedTransaction& one) {
        return batch.is_transactional() && one.producer == batch.producer_id() &&
               one.first <= batch.last_offset() && batch.base_offset() <= one.last;
    };
    return !batch.is_control() && batch.record_count() > 0 &&
           std::ranges::none_of(slice.aborted, aborts);
}

Task<Result<Buffer>> last_batch(storage::Log& log, Offset floor, Offset end, BatchKind kind) {
    const auto read = [&log](Offset from, size_t max_bytes) {
        return log.read_committed(from, max_bytes, log.log_end(), true);
    };
    return last_batch_of(read, std::max(floor, log.local_log_start()), end, kind);
}

}  // namespace ottla::replication
