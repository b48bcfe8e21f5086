// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/read/remote_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/time_slice.h"
#include "config/node_facts.h"
#include "storage/read/log_reader.h"
#include "storage/segment/piece_check.h"

namespace ottla::tiering {

namespace {

constexpr size_t kMaxSources = 1024;
constexpr size_t kMaxCursors = 8192;
/// Of the bytes that are verified in one step.
constexpr size_t kMinPieceBytes = 64UZ * 1024;
constexpr size_t kMaxPieceBytes = 4UZ * 1024 * 1024;
constexpr size_t kReadAheadRanges = 8;
constexpr size_t kReadAheadSegments = 32;

/// Narrows them to [from, upper). False: all are below `from`.
bool narrow_batches(RemoteBatches& batches, const Buffer& bytes, Offset from, Offset upper) {
    if (batches.next <= from) return false;
    batches.end = 0;
    batches.next = from;
    for (BatchCursor cursor(bytes.span());
         cursor.next() == BatchStep::batch && cursor.batch().last_offset() < upper;) {
        const BatchView& batch = cursor.batch();
        batches.end += batch.size();
        if (batch.offset_end() <= from) {
            batches.begin = batches.end;
            continue;
        }
        batches.next = batch.offset_end();
        batches.has_transactions = batches.has_transactions || batch.is_transactional();
    }
    return true;
}

}  // namespace

RemoteReader::RemoteReader(const TieringContext& context)
    : context_(context),
      cache_(context, context.services.node.memory.remote_bytes / 4 * 3),
      indexes_(context.services.node.memory.remote_bytes / 8),
      index_memory_(context.runtime,
                    static_cast<int64_t>(context.services.node.memory.remote_bytes / 8)),
      sources_(kMaxSources),
      cursors_(kMaxCursors) {}

RemoteSourcePtr RemoteReader::source_of(const replication::Partition& partition,
                                        const RemoteSegment& segment) {
    RemoteSourcePtr& source = sources_[segment.id];
    if (!source)
        source = std::make_shared<RemoteSource>(context_, index_memory_, remote_name(partition),
                                                segment);
    return source;
}

Result<const RemoteSegment*> RemoteReader::segment_at(replication::Partition& partition,
                                                      Offset offset) const {
    if (offset < partition.log().log_start()) return fail(ErrorCode::offset_out_of_range);
    const RemoteSegment* const segment =
        context_.metadata.of(key_of(partition)).readable(offset, lineage_of(partition.log()));
    if (segment == nullptr)
        return fail(ErrorCode::not_found,
                    fmt::format("no remote segment has offset {}", offset.value()));
    return segment;
}

Task<Result<storage::IndexPin>> RemoteReader::indexes_of(RemoteSourcePtr source) {
    storage::IndexPin pin(source);
    CO_TRY_STATUS(co_await source->load_indexes());
    indexes_.keep(*source);
    co_return pin;
}

Task<Result<RemoteReader::Place>> RemoteReader::find_place(PartitionKey key,
                                                           RemoteSourcePtr source,
                                                           Offset from) {
    const Cursor cursor = cursors_[{key, from}];
    if (cursor.segment == source->segment().id) co_return Place{cursor.position, from};
    if (from == source->base()) co_return Place{0, from};
    const Result<storage::IndexPin> indexes = co_await indexes_of(source);
    // The batches can do without an index.
    if (!indexes && indexes.error().code != ErrorCode::corrupt)
        co_return std::unexpected(indexes.error());
    const uint64_t position = indexes ? indexes->offsets().lookup(from).position : 0;
    co_return position == 0 ? Place{0, source->base()} : Place{position, std::nullopt};
}

Task<Result<RemoteBatches>> RemoteReader::read_piece(RemoteSourcePtr source,
                                                     Place place,
                                                     size_t max_bytes) {
    storage::PieceRules rules;
    rules.floor = place.floor.value_or(source->base());
    rules.limit = source->segment().end;
    rules.room = source->segment().size - place.position;
    rules.epochs = &source->epochs();
    if (context_.services.node.faults.planted("serve-unchecked-object"))
        rules.crc_checked = SIZE_MAX;
    size_t needed = std::min<uint64_t>(kBatchHeaderBytes, rules.room);
    while (true) {
        CO_TRY(RangeCache::Bytes held,
               co_await cache_.read(source, place.position, needed, std::max(needed, max_bytes)));
        const storage::PieceVerdict verdict =
            storage::check_piece(held.bytes.flatten().span(), rules);
        if (verdict.sound > 0)
            co_return RemoteBatches{source, std::move(held), place.position,
                                    0,      verdict.sound,   verdict.next};
        needed = std::min<uint64_t>(verdict.needed, rules.room);
        if (!verdict.damage && needed > held.bytes.size()) continue;
        cache_.discard(held);
        co_return source->corrupt(fmt::format("at byte {}: {}", place.position,
                                              verdict.damage.value_or("incomplete batch")));
    }
}

Task<Result<RemoteBatches>> RemoteReader::scan(RemoteSourcePtr source,
                                               Place place,
                                               storage::Wanted wanted) {
    const Place beginning{0, source->base()};
    bool is_indexed = !place.floor;
    while (place.position < source->segment().size) {
        Result<RemoteBatches> piece = co_await read_piece(
            source, place, std::clamp(wanted.max_bytes, kMinPieceBytes, kMaxPieceBytes));
        if (!piece && (place.floor || piece.error().code != ErrorCode::corrupt)) co_return piece;
        if (piece) {
            const Buffer bytes = piece->bytes();
            if (!narrow_batches(*piece, bytes, wanted.from, wanted.upper)) {
                place = {place.position + piece->end, piece->next};
                cache_.release(std::move(piece->held), place.position);
                co_await context_.runtime.yield();
                continue;
            }
            const bool follows_gap =
                BatchView(bytes.span().subspan(piece->begin)).base_offset() > wanted.from;
            if (!is_indexed || !follows_gap) co_return piece;
        }
        // The index entry may be wrong, or the base offset that it led to, which no checksum covers.
        place = beginning;
        is_indexed = false;
    }
    co_return RemoteBatches{.source = source, .held = {}, .next = wanted.upper};
}

Task<Result<RemoteBatches>> RemoteReader::read(PartitionKey key, storage::Wanted wanted) {
    CO_TRY_STATUS(co_await context_.metadata.ensure_loaded(key));
    cache_.note_reader(key);
    const Offset upper = wanted.upper;
    while (true) {
        CO_TRY(replication::Partition* const partition, context_.partition(key));
        const Offset remote_end = std::min(upper, partition->log().local_log_start());
        CO_TRY(const RemoteSegment* const segment, segment_at(*partition, wanted.from));
        wanted.upper = std::min(upper, lineage_of(partition->log()).shared_end(*segment));
        const RemoteSourcePtr source = source_of(*partition, *segment);
        CO_TRY(const Place place, co_await find_place(key, source, wanted.from));
        CO_TRY(RemoteBatches batches, co_await scan(source, place, wanted));
        // Compaction before the topic was tiered may have left nothing up to the end of the segment.
        if (batches.begin < batches.end || batches.next == wanted.from ||
            batches.next >= remote_end)
            co_return batches;
        wanted.from = batches.next;
    }
}

void RemoteReader::consume(
    const PartitionKey& key, Offset from, RemoteBatches batches, size_t bytes, Offset next) {
    const size_t before = cursors_[{key, from}].sequential_bytes;
    const Cursor cursor{batches.source->segment().id, batches.position + batches.begin + bytes,
                        before + bytes};
    cursors_[{key, next}] = cursor;
    cache_.release(std::move(batches.held), cursor.position);
    if (before > 0) read_ahead(key, std::move(batches.source), cursor);
}

void RemoteReader::read_ahead(const PartitionKey& key,
                              RemoteSourcePtr source,
                              const Cursor& cursor) {
    const Result<replication::Partition*> partition = context_.partition(key);
    if (!partition) return;
    size_t left = std::min({4 * cursor.sequential_bytes,
                            kReadAheadRanges * cache_.max_range_bytes(), cache_.share_bytes()});
    const size_t range_bytes = left / 4;
    uint64_t position = cursor.position;
    for (size_t segments = 0; segments < kReadAheadSegments; ++segments) {
        const RemoteSegment& segment = source->segment();
        const uint64_t end = std::min<uint64_t>(position + left, segment.size);
        if (!source->has_layout()) {
            if (loading_layouts_.size() < kReadAheadSegments &&
                loading_layouts_.insert(segment.id).second)
                context_.background.spawn(load_layout(source));
        } else if (!cache_.read_ahead(source, position, end, range_bytes)) {
            return;
        }
        left -= end - std::exchange(position, 0);
        if (left == 0 || segment.end >= (*partition)->log().local_log_start()) return;
        const Result<const RemoteSegment*> next = segment_at(**partition, segment.end);
        // In an overlapping segment, only its index tells where the reader continues.
        if (!next || (*next)->start != segment.end) return;
        source = source_of(**partition, **next);
    }
}

Task<> RemoteReader::load_layout(RemoteSourcePtr source) {
    (void)co_await source->load_layout();  // The reader that gets there tries again.
    loading_layouts_.erase(source->segment().id);
}

/// An abort is indexed where its marker is, in any later segment of either tier.
Task<Result<std::vector<storage::AbortedTransaction>>> RemoteReader::aborted_transactions(
    PartitionKey key, Offset from, Offset to) {
    std::vector<storage::AbortedTransaction> found;
    RemoteLog::Key visited{from + 1, {}};
    TimeSlice slice(context_.runtime);
    for (bool goes_on = true; goes_on;) {
        if (slice.is_over()) co_await slice.yield();
        CO_TRY_STATUS(co_await context_.metadata.ensure_loaded(key));
        CO_TRY(replication::Partition* const partition, context_.partition(key));
        // Segments are deleted from the front, so no later one is missing while this one is there.
        CO_TRY(const RemoteSegment* const first, segment_at(*partition, from));
        const RemoteSegment* const segment = context_.metadata.of(key).with_aborts_after(visited);
        if (context_.services.node.faults.planted("ignore-later-remote-aborts") && segment != first)
            break;
        if (segment == nullptr) {
            const Gate::Pass inside = partition->enter();
            const auto local = co_await partition->log().aborted_transactions(from, to);
            if (!local) co_return fail(ErrorCode::would_block, local.error().detail);
            found.insert(found.end(), local->begin(), local->end());
            break;
        }
        visited = {segment->end, segment->id};
        const Offset shared_end = lineage_of(partition->log()).shared_end(*segment);
        if (shared_end <= std::max(segment->start, from)) continue;
        const bool is_whole = shared_end == segment->end;
        const RemoteSourcePtr source = source_of(*partition, *segment);
        std::vector<storage::AbortedTransaction> own;
        if (source->abort_bounds().first < to) {
            CO_TRY(const storage::IndexPin indexes, co_await indexes_of(source));
            indexes.transactions().collect(from, to, own);
        }
        goes_on = source->abort_bounds().stable < to || !is_whole;
        std::erase_if(own, [shared_end](const auto& one) { return one.last >= shared_end; });
        found.insert(found.end(), own.begin(), own.end());
    }
    // Segments overlap.
    const auto offsets = [](const storage::AbortedTransaction& one) {
        return std::pair(one.first, one.last);
    };
    std::ranges::sort(found, {}, offsets);
    found.erase(std::ranges::unique(found, {}, offsets).begin(), found.end());
    co_return found;
}

Task<Result<std::optional<storage::TimestampedOffset>>> RemoteReader::search_segment(
    RemoteSourcePtr source, storage::Wanted wanted, WallTime at) {
    const Offset first = wanted.from;
    Place place{0, source->base()};
    {
        CO_TRY(const storage::IndexPin indexes, co_await indexes_of(source));
        const auto entry =
            indexes.offsets().lookup(std::max(first, indexes.times().lookup(at).offset));
        wanted.from = std::max(first, entry.offset);
        if (entry.position > 0) place = {entry.position, std::nullopt};
    }
    while (wanted.from < wanted.upper) {
        CO_TRY(const RemoteBatches batches, co_await scan(source, place, wanted));
        const Buffer bytes = batches.bytes();
        if (bytes.empty()) break;
        for (BatchCursor cursor(bytes.span()); cursor.next() == BatchStep::batch;) {
            if (cursor.batch().max_timestamp() < at) continue;
            CO_TRY(const auto found,
                   storage::first_record_at(cursor.batch(), at, first, context_.services.codecs));
            if (found) co_return found;
        }
        wanted.from = batches.next;
        place = {batches.position + batches.end, batches.next};
        co_await context_.runtime.yield();
    }
    co_return std::nullopt;
}

Task<Result<std::optional<storage::TimestampedOffset>>> RemoteReader::find_timestamp(
    PartitionKey key, WallTime at) {
    constexpr size_t kSearchBytes = 512UZ * 1024;
    CO_TRY_STATUS(co_await context_.metadata.ensure_loaded(key));
    TimeSlice slice(context_.runtime);
    for (Offset from{0};;) {
        if (slice.is_over()) co_await slice.yield();
        CO_TRY(replication::Partition* const partition, context_.partition(key));
        from = std::max(from, partition->log().log_start());
        if (from >= partition->log().local_log_start()) co_return std::nullopt;
        CO_TRY(const RemoteSegment* const segment, segment_at(*partition, from));
        const storage::Wanted wanted{from, lineage_of(partition->log()).shared_end(*segment),
                                     kSearchBytes};
        from = wanted.upper;
        if (segment->max_timestamp < at) continue;
        CO_TRY(const auto found,
               co_await search_segment(source_of(*partition, *segment), wanted, at));
        if (found) co_return found;
    }
}

}  // namespace ottla::tiering
