// SPDX-License-Identifier: Apache-2.0
#include "features/share/state/log_piece.h"

#include <algorithm>
#include <map>

#include "records/batch.h"

namespace ottla::share {

LogPiece::LogPiece(Offset from, Chain records, std::span<const storage::AbortedTransaction> aborted)
    : from_(from), records_(std::move(records)) {
    std::map<ProducerId, Offset> aborted_until;
    Position at;
    for (size_t left = records_.size(); left >= kBatchHeaderBytes;) {
        std::span<const std::byte> header = records_.pieces()[at.buffer].span().subspan(at.byte);
        Buffer joined;
        if (header.size() < kBatchHeaderBytes) {
            Chain parts;
            walk(at, kBatchHeaderBytes, &parts);
            joined = parts.flatten();
            header = joined.span();
        }
        const BatchView batch(header.first(kBatchHeaderBytes));
        const size_t bytes =
            kBatchPrefixBytes + load_be<uint32_t>(header.data() + batch_layout::kLength);
        CHECK(bytes >= kBatchHeaderBytes && bytes <= left, "a log returns whole batches");
        for (; !aborted.empty() && aborted.front().first <= batch.last_offset();
             aborted = aborted.subspan(1)) {
            aborted_until[aborted.front().producer] = aborted.front().last;
        }
        const auto marker = aborted_until.find(batch.producer_id());
        const bool is_aborted = batch.is_transactional() && marker != aborted_until.end() &&
                                batch.base_offset() < marker->second;
        batches_.push_back({batch.base_offset(), batch.offset_end(), bytes,
                            !is_aborted && !batch.is_control() && batch.record_count() > 0,
                            batch.record_count() < batch.offset_end() - batch.base_offset()});
        positions_.push_back(at);
        at = walk(at, bytes, nullptr);
        left -= bytes;
    }
}

LogPiece::Position LogPiece::walk(Position at, size_t bytes, Chain* out) const {
    while (bytes > 0) {
        const Buffer& buffer = records_.pieces()[at.buffer];
        const size_t step = std::min(bytes, buffer.size() - at.byte);
        if (out != nullptr) out->append(buffer.slice(at.byte, step));
        bytes -= step;
        at.byte += step;
        if (at.byte == buffer.size()) at = {at.buffer + 1, 0};
    }
    return at;
}

std::span<const LogBatch> LogPiece::batches_from(Offset offset) const {
    return {std::ranges::upper_bound(batches_, offset, {}, &LogBatch::end), batches_.end()};
}

void LogPiece::append_to(Chain& out, std::span<const LogBatch> batches) const {
    size_t bytes = 0;
    for (const LogBatch& batch : batches) bytes += batch.bytes;
    walk(positions_[static_cast<size_t>(batches.data() - batches_.data())], bytes, &out);
}

Buffer LogPiece::bytes_of(const LogBatch& batch) const {
    Chain bytes;
    append_to(bytes, {&batch, 1});
    return bytes.flatten();
}

}  // namespace ottla::share
