// SPDX-License-Identifier: Apache-2.0
#include "storage/read/segment_reader.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::storage {

SegmentReader::SegmentReader(const ReadContext& log, SealedSegment segment, size_t piece_bytes)
    : log_(log),
      segment_(std::move(segment)),
      walk_(log.view, log.damage, segment_, piece_bytes),
      heads_(segment_.base()) {}

Task<Result<Buffer>> SegmentReader::next() {
    if (!std::exchange(begun_, true)) {
        const IndexPin pin(segment_.source());
        CO_TRY_STATUS(co_await log_.indexes.ensure_checksums(segment_.source()));
        sums_ = segment_.checksums();
    }
    CO_TRY(Buffer bytes, co_await walk_.next());
    if (walk_.met_damage()) {
        co_return fail(ErrorCode::corrupt,
                       fmt::format("{} is corrupt and will not be compacted", segment_.log_path()));
    }
    if (sums_ == nullptr) co_return bytes;
    BatchCursor cursor(bytes.span());
    while (cursor.next() == BatchStep::batch) heads_.note(cursor.batch());
    if (bytes.empty()) CO_TRY_STATUS(compare_sums());
    co_return bytes;
}

Status SegmentReader::compare_sums() {
    CHECK(sums_ != nullptr && !walk_.met_damage(),
          "checksums are compared once, after a whole read");
    const std::shared_ptr<const SegmentSums> sums = std::exchange(sums_, nullptr);
    const auto [known, found] = std::pair{sums->chunks, heads_.finish()};
    const auto wrong = std::ranges::mismatch(known, found).in1;
    if (wrong == known.end() && known.size() == found.size()) return {};
    const uint64_t position = wrong == known.end() ? 0 : sums->chunk_begin(wrong->end - 1);
    const std::string what = fmt::format(
        "{} at byte {}: the batch headers do not match the "
        "segment's checksums",
        segment_.log_path(), position);
    log_.directory.report({Damage::Kind::batch, segment_.log_path(), position, what});
    return fail(ErrorCode::corrupt, what);
}

}  // namespace ottla::storage
