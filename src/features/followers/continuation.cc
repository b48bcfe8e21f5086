// SPDX-License-Identifier: Apache-2.0
#include "features/followers/continuation.h"

#include "records/batch.h"

namespace ottla::broker {

Continuation check_continuation(const FollowerLog& log,
                                std::span<const std::byte> records,
                                replication::PurgeInfo purges) {
    Continuation result;
    Offset next = log.end;
    for (BatchCursor cursor(records); cursor.next() == BatchStep::batch;) {
        const BatchView& batch = cursor.batch();
        // A batch is stored whole, and a log start offset never decreases.
        if (batch.base_offset() < log.start)
            return {.conflict = "it starts inside a batch that it does not have"};
        const bool is_compacted =
            batch.base_offset() > next || batch.record_count() <= batch.last_offset_delta();
        next = batch.offset_end();
        if (is_compacted && !purges.is_intact) result.purged_end = next;
    }
    if (result.purged_end && log.copied_at_purge_count != purges.count) {
        result.conflict =
            "the leader's compaction may have removed tombstones or transaction markers that this "
            "replica never received";
    }
    return result;
}

}  // namespace ottla::broker
