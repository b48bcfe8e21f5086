// SPDX-License-Identifier: Apache-2.0
#include "app/restore/log_writer.h"

#include "records/batch.h"
#include "storage/segment/file_names.h"

namespace ottla::app::restore {

void LogWriter::note_epoch(LeaderEpoch epoch, Offset start) {
    if (epoch > (epochs_.latest() ? epochs_.latest()->epoch : kNoLeaderEpoch))
        epochs_.assign(epoch, start);
}

Task<Status> LogWriter::append(Buffer batches) {
    constexpr uint64_t kSegmentBytes = 128U << 20U;
    BatchCursor cursor(batches.span(), BatchCursor::Crc::check);
    while (cursor.next() == BatchStep::batch) {
        const BatchView batch = cursor.batch();
        if (batch.base_offset() < end_.value_or(Offset{0}))
            co_return fail(ErrorCode::corrupt, "the backup has batches out of order");
        if (!segment_ || position_ >= kSegmentBytes || batch.last_offset() - base_ >= INT32_MAX)
            CO_TRY_STATUS(co_await roll(batch.base_offset()));
        note_epoch(batch.leader_epoch(), batch.base_offset());
        unwritten_.append(batch.bytes());
        end_ = batch.offset_end();
    }
    if (cursor.next() != BatchStep::end)
        co_return fail(ErrorCode::corrupt, "the backup has a corrupt batch");
    co_return co_await flush();
}

Task<Result<Offset>> LogWriter::finish(Offset start) {
    if (!segment_) CO_TRY_STATUS(co_await roll(start));
    if (end_) CO_TRY_STATUS(co_await segment_->sync());
    CO_TRY_STATUS(co_await files_.put(storage::join_path(folder_, storage::kLeaderEpochFile),
                                      Buffer::copy_of(epochs_.checkpoint())));
    co_return end_.value_or(start);
}

Task<Status> LogWriter::roll(Offset base) {
    CO_TRY_STATUS(co_await flush());
    if (segment_) CO_TRY_STATUS(co_await segment_->sync());
    const std::string path =
        storage::join_path(folder_, storage::offset_file_name(base, storage::kLogSuffix));
    CO_TRY(segment_,
           co_await files_.open(path, {.write = true, .create = true, .exclusive = true}));
    base_ = base;
    position_ = 0;
    co_return Status();
}

Task<Status> LogWriter::flush() {
    if (unwritten_.size() == 0) co_return Status();
    CO_TRY(const size_t written, co_await segment_->write(position_, unwritten_.take()));
    position_ += written;
    co_return Status();
}

}  // namespace ottla::app::restore
