// SPDX-License-Identifier: Apache-2.0
#include "features/share/queue/queue_batches.h"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

namespace ottla::share {

Status index_batch(QueueWindow& queue,
                   const BatchView& batch,
                   Codecs& codecs,
                   size_t max_decompressed_bytes) {
    TRY(const auto plain, codecs.records_of(batch, max_decompressed_bytes));
    RecordIterator records(batch, plain);
    for (Record record; records.next(record);) {
        const Offset offset = batch.base_offset() + record.offset_delta;
        if (offset < queue.index_end() || offset >= batch.offset_end()) continue;
        if (!queue.has_capacity()) return {};
        const DeliveryTimes times = delivery_times(record.headers);
        const uint64_t key =
            record.key ? std::hash<std::string_view>()(as_text(*record.key)) | 1U : 0;
        queue.add(offset, {key, times.deliver_at, times.expires_at});
    }
    TRY_STATUS(records.finish());
    queue.skip_to(batch.offset_end());
    return {};
}

void preview_batch(QueueWindow& queue,
                   const BatchView& batch,
                   Codecs& codecs,
                   size_t max_decompressed_bytes) {
    const auto plain = codecs.records_of(batch, max_decompressed_bytes);
    if (!plain) return;
    RecordIterator records(batch, *plain);
    for (Record record; records.next(record);) {
        const Offset offset = batch.base_offset() + record.offset_delta;
        if (offset < batch.offset_end())
            queue.preview(offset, delivery_times(record.headers).deliver_at);
    }
}

std::vector<AckRange> find_gaps(const BatchView& batch,
                                Codecs& codecs,
                                size_t max_decompressed_bytes) {
    const auto plain = codecs.records_of(batch, max_decompressed_bytes);
    if (!plain) return {};
    std::vector<AckRange> holes;
    Offset next = batch.base_offset();
    RecordIterator records(batch, *plain);
    for (Record record; records.next(record);) {
        const Offset offset = batch.base_offset() + record.offset_delta;
        if (offset < next || offset >= batch.offset_end()) return {};
        if (offset > next) holes.push_back({next, offset, AckType::gap});
        next = offset + 1;
    }
    if (!records.finish()) return {};
    if (next < batch.offset_end()) holes.push_back({next, batch.offset_end(), AckType::gap});
    return holes;
}

std::vector<AckRange> take_gaps(std::span<const AckRange> holes,
                                std::vector<AcquiredRange>& acquired) {
    std::vector<AckRange> gaps;
    for (AcquiredRange range : std::exchange(acquired, {})) {
        for (auto hole = std::ranges::upper_bound(holes, range.first, {}, &AckRange::end);
             hole != holes.end() && hole->first < range.end; ++hole) {
            if (range.first < hole->first)
                acquired.push_back({range.first, hole->first, range.deliveries});
            gaps.push_back(
                {std::max(range.first, hole->first), std::min(range.end, hole->end), AckType::gap});
            range.first = gaps.back().end;
        }
        if (range.first < range.end) acquired.push_back(range);
    }
    return gaps;
}

Buffer filter_batch(Buffer batch,
                    std::span<const AcquiredRange> acquired,
                    Codecs& codecs,
                    size_t max_decompressed_bytes) {
    const BatchView view(batch.span());
    auto range = std::ranges::upper_bound(acquired, view.base_offset(), {}, &AcquiredRange::end);
    const auto end =
        std::ranges::lower_bound(acquired, view.offset_end(), {}, &AcquiredRange::first);
    int64_t wanted = 0;
    for (const AcquiredRange& one : std::span(range, end))
        wanted += std::min(one.end, view.offset_end()) - std::max(one.first, view.base_offset());
    if (2 * wanted >= view.record_count()) return batch;
    const auto plain = codecs.records_of(view, max_decompressed_bytes);
    if (!plain) return batch;

    GrowingBuffer filtered;
    filtered.extend(kBatchHeaderBytes);
    int32_t count = 0;
    RecordIterator records(view, *plain);
    size_t position = 0;
    for (Record record; range != end && records.next(record); position += record.size) {
        const Offset offset = view.base_offset() + record.offset_delta;
        while (range != end && range->end <= offset) ++range;
        if (range == end || offset < range->first) continue;
        if (filtered.size() + record.size >= batch.size()) return batch;
        filtered.append(plain->subspan(position, record.size));
        ++count;
    }
    if (count != wanted) return batch;
    write_batch_header({filtered.data(), filtered.size()},
                       {.timestamp_type = view.timestamp_type(),
                        .transactional = view.is_transactional(),
                        .delete_horizon = view.delete_horizon(),
                        .base_offset = view.base_offset(),
                        .leader_epoch = view.leader_epoch(),
                        .last_offset_delta = view.last_offset_delta(),
                        .base_timestamp = view.base_timestamp(),
                        .max_timestamp = view.max_timestamp(),
                        .producer_id = view.producer_id(),
                        .producer_epoch = view.producer_epoch(),
                        .base_sequence = view.base_sequence(),
                        .record_count = count});
    return filtered.take();
}

}  // namespace ottla::share
