// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/log_shape.h"

#include <algorithm>

#include "records/batch.h"

namespace ottla::storage {

bool LogShape::apply(const JournalEntry& entry) {
    switch (entry.kind) {
        case EntryKind::create:
            *this = {entry.offset, entry.offset, entry.offset, {entry.offset, 0}};
            return true;
        case EntryKind::roll:
            end_ = entry.offset;
            tail_ = {entry.offset, 0};
            return true;
        case EntryKind::append:
            end_ = BatchView(entry.batch).offset_end();
            tail_ = {entry.segment_base, entry.position + entry.batch.size()};
            return true;
        case EntryKind::direct:
            end_ = entry.offset;
            tail_ = {entry.segment_base, entry.written_to + entry.batch.size()};
            return true;
        case EntryKind::intent:
        case EntryKind::truncate:
            // The first batch that a truncation removes may begin below the start.
            end_ = std::max(entry.offset, local_start_);
            tail_ = {entry.segment_base, entry.position};
            return true;
        case EntryKind::log_start:
        case EntryKind::local_start: {
            const bool is_tiered = entry.kind == EntryKind::local_start;
            log_start_ = std::max(log_start_, is_tiered ? entry.log_start : entry.offset);
            local_start_ = std::max(local_start_, entry.offset);
            return false;
        }
        case EntryKind::declare:
        case EntryKind::rename:
        case EntryKind::replaced:
        case EntryKind::erase:
        case EntryKind::erased: break;
    }
    return false;
}

JournalEntry starts_entry(Offset log_start, Offset local_start) {
    return {.kind = log_start < local_start ? EntryKind::local_start : EntryKind::log_start,
            .offset = local_start,
            .log_start = log_start};
}

JournalEntry end_entry(EntryKind kind, Offset end, SegmentPosition tail) {
    return {.kind = kind,
            .offset = end,
            .segment_base = tail.base,
            .position = static_cast<uint32_t>(tail.bytes)};
}

}  // namespace ottla::storage
