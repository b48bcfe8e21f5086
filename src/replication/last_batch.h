// SPDX-License-Identifier: Apache-2.0
// Searches a log backwards for its last batch. In the log of a mirror, gaps and markers can lie
// between that batch and the end, so the search reads ranges of doubling length.
#pragma once

#include <algorithm>

#include "ottla/buffer.h"
#include "ottla/task.h"
#include "records/batch.h"
#include "storage/log/log.h"

namespace ottla::replication {

enum class BatchKind : uint8_t { any, committed_records };

/// The last local batch of that kind that ends in (floor, end]. Empty if there is none.
Task<Result<Buffer>> last_batch(storage::Log& log, Offset floor, Offset end, BatchKind kind);

bool has_committed_records(const BatchView& batch, const storage::CommittedSlice& slice);

/// As last_batch, among the batches that `read(from, max_bytes)` returns.
template <class Reader>
Task<Result<Buffer>> last_batch_of(Reader read, Offset floor, Offset end, BatchKind kind) {
    constexpr size_t kReadBytes = 64UZ * 1024;
    Buffer found;
    for (Offset searched = end; searched > floor && found.empty();) {
        const Offset begin = searched - std::clamp<int64_t>(end - searched, 1, searched - floor);
        for (Offset from = begin; from < searched;) {
            CO_TRY(const storage::CommittedSlice slice, co_await read(from, kReadBytes));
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
