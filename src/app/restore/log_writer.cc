// SPDX-License-Identifier: Apache-2.0
#include "app/restore/log_writer.h"

#include <set>

#include "records/batch.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::app::restore {

std::string LogWriter::epoch_file() const {
    return storage::join_path(folder_, storage::kLeaderEpochFile);
}

Task<Status> LogWriter::resume() {
    CO_TRY(const auto entries, co_await files_.list(folder_));
    std::set<Offset> bases;
    for (const DirectoryEntry& entry : entries) {
        if (const auto base = storage::parse_offset_file(entry.name, storage::kLogSuffix))
            bases.insert(*base);
    }
    if (bases.empty()) co_return Status();
    const Offset last = *bases.rbegin();
    if (bases.size() > 1) {
        CO_TRY(const Buffer text,
               co_await storage::read_file(files_, epoch_file(), storage::kMaxEpochFileBytes));
        CO_TRY(epochs_, storage::LeaderEpochs::parse(text.text()));
        epochs_.truncate_end(last);
        end_ = last;
        has_closed_segments_ = true;
    }
    co_return co_await files_.unlink(
        storage::join_path(folder_, storage::offset_file_name(last, storage::kLogSuffix)));
}

Task<Status> LogWriter::close_segment() {
    if (!end_ || (segment_ && position_ == 0)) co_return Status();
    co_return co_await roll(*end_);
}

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
    if (!segment_) CO_TRY_STATUS(co_await roll(end_.value_or(start)));
    if (position_ > 0) CO_TRY_STATUS(co_await segment_->sync());
    const Buffer epochs = Buffer::copy_of(epochs_.checkpoint());
    Task<Status> written = has_closed_segments_
                               ? storage::replace_file(files_, epoch_file(), epochs)
                               : files_.put(epoch_file(), epochs);
    CO_TRY_STATUS(co_await std::move(written));
    co_return end_.value_or(start);
}

Task<Status> LogWriter::roll(Offset base) {
    CO_TRY_STATUS(co_await flush());
    if (segment_) {
        CO_TRY_STATUS(co_await segment_->sync());
        CO_TRY_STATUS(co_await storage::replace_file(files_, epoch_file(),
                                                     Buffer::copy_of(epochs_.checkpoint())));
        has_closed_segments_ = true;
    }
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
