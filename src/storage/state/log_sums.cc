// SPDX-License-Identifier: Apache-2.0
#include "storage/state/log_sums.h"

#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

constexpr uint64_t kMostSums = 16ULL * 1024 * 1024;

}  // namespace

std::string sums_path(const LogState& log, const Segment& segment) {
    return log.path_of(offset_file_name(segment.base(), kSumsSuffix));
}

Task<Result<std::optional<SegmentSums>>> load_sums(const LogState& log,
                                                   std::shared_ptr<Segment> segment) {
    const auto bytes =
        co_await read_file(log.directory().files(), sums_path(log, *segment), kMostSums);
    if (!bytes) co_return std::nullopt;
    auto sums = parse_sums(bytes->span());
    // What cannot be read, or is of another file, is made again.
    if (!sums || sums->generation_id != log.directory().served().generation_id ||
        sums->base != segment->base())
        co_return std::nullopt;
    if (sums->log_bytes != segment->size()) co_return std::nullopt;
    CO_TRY(const Buffer head, co_await segment->read(0, kBatchHeaderBytes));
    const bool same = head.size() == kBatchHeaderBytes &&
                      load_be<uint32_t>(head.data() + batch_layout::kCrc) == sums->first_crc;
    if (!same) co_return std::nullopt;
    co_return *std::move(sums);
}

Task<Status> renew_sums(const LogState& log, std::shared_ptr<Segment> segment) {
    CO_TRY(auto sums, co_await load_sums(log, segment));
    // A file that could not be read now may be readable later, with the old indexes' checksums.
    if (!sums) co_return co_await forget_sums(log, *segment);
    sums->offsets = sum_of(segment->indexes().offsets().bytes().span());
    sums->times = sum_of(segment->indexes().times().bytes().span());
    sums->transactions = sum_of(segment->indexes().transactions().bytes().span());
    // Synced: after a power cut the old ones would make the new indexes look corrupt.
    const Buffer bytes = sums_bytes(*sums);
    co_return co_await log.directory().syncs().write_file(sums_path(log, *segment), bytes);
}

Task<Status> forget_sums(const LogState& log, const Segment& segment) {
    const Status removed = co_await log.directory().files().unlink(sums_path(log, segment));
    if (removed) co_return co_await log.directory().syncs().sync_folder(log.identity().path);
    if (removed.error().code == ErrorCode::not_found) co_return Status();
    co_return removed;
}

}  // namespace ottla::storage
