// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/log_copy.h"

#include <map>

#include "base/crc32c.h"
#include "base/growing_buffer.h"
#include "records/batch.h"

namespace ottla::remote {

bool may_have_missed_tombstones(const PartitionHead& copy, const CopiedLog& log, WallTime now) {
    // The cleaner first saw such a tombstone after the copy was made. The factor allows for the clocks of two leaders.
    return !log.is_known_intact &&
           now.value() - copy.written.value() >= log.delete_retention_ms / 2;
}

bool can_extend(const PartitionHead& copy, const CopiedLog& log, WallTime now) {
    if (copy.kind != PartitionHead::Kind::batches || copy.end < log.start || copy.end > log.end)
        return false;
    if (copy.end == log.start) return copy.content_bytes() == 0;
    return copy.last_epoch == log.epoch_at_copy_end && copy.content_bytes() <= 2 * log.bytes &&
           !may_have_missed_tombstones(copy, log, now);
}

Result<Buffer> committed_batches(const Buffer& batches,
                                 const std::vector<storage::AbortedTransaction>& aborted) {
    using namespace batch_layout;
    std::map<std::pair<ProducerId, Offset>, Offset> starts;
    for (const storage::AbortedTransaction& one : aborted)
        starts[{one.producer, one.last}] = one.first;
    GrowingBuffer out(batches.size());
    BatchCursor cursor(batches.span(), BatchCursor::Crc::check);
    while (cursor.next() == BatchStep::batch) {
        const BatchView& batch = cursor.batch();
        const auto next = starts.lower_bound({batch.producer_id(), batch.base_offset()});
        const bool is_aborted = batch.is_transactional() && next != starts.end() &&
                                next->first.first == batch.producer_id() &&
                                next->second <= batch.last_offset();
        if (is_aborted || batch.is_control() || batch.record_count() == 0) continue;
        out.append(batch.bytes());
        if (!batch.has_producer()) continue;
        std::byte* const copy = out.data() + out.size() - batch.size();
        store_be(copy + kAttributes, static_cast<uint16_t>(batch.attributes() & ~kTransactional));
        store_be(copy + kProducerId, kNoProducer.value());
        store_be(copy + kProducerEpoch, kNoProducerEpoch.value());
        store_be(copy + kBaseSequence, kNoSequence);
        store_be(copy + kCrc, crc32c(0, {copy + kAttributes, batch.size() - kAttributes}));
    }
    if (cursor.next() != BatchStep::end)
        return fail(ErrorCode::corrupt, "the log has a corrupt batch");
    return out.size() == batches.size() ? out.take() : Buffer::copy_of(out.span());
}

}  // namespace ottla::remote
