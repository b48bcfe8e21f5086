// SPDX-License-Identifier: Apache-2.0
#include "replication/last_batch.h"

#include <algorithm>

#include "records/batch.h"

namespace ottla::replication {
namespace {

bool has_committed_records(const BatchView& batch, const storage::CommittedSlice& slice) {
    const auto aborts = [&batch](const storage::AbortedTransaction& one) {
        return batch.is_transactional() && one.producer == batch.producer_id() &&
               one.first <= batch.last_offset() && batch.base_offset() <= one.last;
    };
    return !batch.is_control() && batch.record_count() > 0 &&
           std::ranges::none_of(slice.aborted, aborts);
}

}  // namespace

Task<Result<Buffer>> last_batch(storage::Log& log, Offset floor, Offset end, BatchKind kind) {
    constexpr size_t kReadBytes = 64UZ * 1024;
    floor = std::max(floor, log.local_log_start());
    Buffer found;
    for (Offset searched = end; searched > floor && found.empty();) {
        const Offset begin = searched - std::clamp<int64_t>(end - searched, 1, searched - floor);
        for (Offset from = begin; from < searched;) {
            CO_TRY(const storage::CommittedSlice slice,
                   co_await log.read_committed(from, kReadBytes, log.log_end(), true));
            const Buffer bytes = slice.records.bytes.flatten();
            for (BatchCursor cursor(bytes.span()); cursor.next() == BatchStep::batch;) {
                const BatchView& batch = cursor.batch();
                const bool fits = batch.offset_end() <= end &&
                                  (kind == BatchKind::any || has_committed_records(batch, slice));
                if (fits) found = bytes.slice(cursor.position(), batch.size());
            }
            if (slice.records.next <= from) break;
            from = slice.records.next;
        }
        searched = begin;
    }
    co_return found;
}

}  // namespace ottla::replication
