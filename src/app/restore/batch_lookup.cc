// SPDX-License-Identifier: Apache-2.0
#include "app/restore/batch_lookup.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/endian.h"
#include "records/batch.h"

namespace ottla::app::restore {

namespace {

constexpr size_t kLookupReadBytes = 64U << 10U;

/// An entry is an int32 offset from the segment's start, and an int32 position.
uint64_t indexed_position(const Buffer& index, int64_t relative_offset) {
    uint64_t position = 0;
    for (auto rest = index.span(); rest.size() >= 8; rest = rest.subspan(8)) {
        if (load_be<int32_t>(rest.data()) > relative_offset) break;
        position = load_be<uint32_t>(rest.data() + 4);
    }
    return position;
}

Task<Result<Buffer>> find_header(remote::BackupStore& store,
                                 remote::SegmentKeys keys,
                                 Offset segment_start,
                                 Offset offset) {
    CO_TRY(const Buffer json, co_await store.read(keys.manifest, {0, remote::kMaxManifestBytes}));
    CO_TRY(const remote::Manifest manifest, remote::parse_manifest(json.text()));
    if (!manifest.compressed_chunk_ends.empty()) co_return fail(ErrorCode::not_found);
    const ObjectRange part{manifest.offsets.position, std::max(manifest.offsets.size, 1U)};
    CO_TRY(const Buffer index, co_await store.read(keys.indexes, part));
    for (uint64_t position = indexed_position(index, offset - segment_start);;) {
        CO_TRY(const Buffer bytes, co_await store.read(keys.log, {position, kLookupReadBytes}));
        if (bytes.size() < kBatchHeaderBytes) co_return fail(ErrorCode::corrupt);
        size_t at = 0;
        while (at + kBatchHeaderBytes <= bytes.size()) {
            const Buffer header = bytes.slice(at, kBatchHeaderBytes);
            const BatchView batch(header.span());
            if (batch.base_offset() > offset || batch.base_offset() < segment_start ||
                batch.last_offset_delta() >= offset - batch.base_offset())
                co_return header;
            at +=
                kBatchPrefixBytes + load_be<uint32_t>(header.span().data() + batch_layout::kLength);
        }
        position += at;
    }
}

}  // namespace

Task<Result<std::optional<Buffer>>> batch_header_at(remote::BackupStore& store,
                                                    remote::SegmentKeys keys,
                                                    Offset segment_start,
                                                    Offset offset) {
    Result<Buffer> header = co_await find_header(store, std::move(keys), segment_start, offset);
    if (header) co_return *std::move(header);
    if (remote::is_damage(header.error())) co_return std::nullopt;
    co_return std::unexpected(header.error());
}

}  // namespace ottla::app::restore
