// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/journaled_log.h"

#include <algorithm>
#include <utility>

#include "records/batch.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

Status check_one_batch(std::span<const std::byte> bytes) {
    TRY(const BatchView batch, parse_batch(bytes));
    if (batch.size() == bytes.size()) return {};
    return fail(ErrorCode::corrupt, "a journal entry does not contain exactly one batch");
}

}  // namespace

void JournaledLog::Segment::end_at(uint64_t size, uint64_t ordinal, bool is_truncation) {
    size_ = size;
    if (!is_truncation) return;
    if (first_direct_ >= size) first_direct_ = UINT64_MAX;
    while (!truncations_.empty() && truncations_.back().size >= size) truncations_.pop_back();
    truncations_.push_back({ordinal, size});
}

void JournaledLog::Segment::note_direct_bytes(uint64_t from) {
    first_direct_ = std::min(first_direct_, from);
}

uint64_t JournaledLog::Segment::kept_end(uint64_t ordinal) const {
    if (ordinal < first_ordinal_) return 0;
    const auto next = std::ranges::upper_bound(truncations_, ordinal, {}, &Truncation::ordinal);
    return next == truncations_.end() ? UINT64_MAX : next->size;
}

Status JournaledLog::apply(const JournalEntry& entry, const EntryPlace& place) {
    if (entry.kind != EntryKind::declare && identity_.folder.empty())
        return fail(ErrorCode::corrupt, "a journal entry refers to an undeclared log");
    switch (entry.kind) {
        case EntryKind::declare:
            identity_.instance = entry.instance;
            identity_.journal_id = place.journal_id;
            identity_.name = entry.log;
            identity_.topic_id = entry.topic_id;
            return take_folder(entry.directory_name);
        case EntryKind::rename: return take_folder(entry.directory_name);
        case EntryKind::create: identity_.was_created = true; break;
        case EntryKind::append: TRY_STATUS(check_one_batch(entry.batch)); break;
        case EntryKind::roll: break;
        case EntryKind::intent: writes_direct_ = true; break;
        case EntryKind::direct: note_direct(entry, place); break;
        case EntryKind::truncate: note_truncation(entry, place.group); break;
        case EntryKind::log_start:
        case EntryKind::local_start: has_moved_start_ = true; break;
        case EntryKind::replaced: note_compaction(entry.offset, place.group); break;
        case EntryKind::erase: deletion_ = std::max(deletion_, Deletion::begun); break;
        case EntryKind::erased: deletion_ = Deletion::done; break;
    }
    if (!shape_.apply(entry)) return {};
    const SegmentPosition tail = shape_.tail();
    Segment& segment = segments_.try_emplace(tail.base, place.ordinal).first->second;
    if (entry.kind == EntryKind::direct && entry.written_to > segment.size())
        segment.note_direct_bytes(segment.size());
    segment.end_at(tail.bytes, place.ordinal, entry.kind == EntryKind::truncate);
    return {};
}

Status JournaledLog::take_folder(const std::string& folder) {
    const auto parsed = folder.contains('/') ? std::nullopt : parse_log_directory(folder);
    if (!parsed)
        return fail(ErrorCode::corrupt, "a journal entry has an invalid partition directory name");
    if (folder == identity_.folder) return {};
    identity_.former_folder = std::exchange(identity_.folder, folder);
    identity_.is_copy = parsed->kind == LogDirectoryKind::future;
    return {};
}

void JournaledLog::note_direct(const JournalEntry& entry, const EntryPlace& place) {
    writes_direct_ = true;
    const SegmentPosition begin{entry.segment_base, entry.written_from};
    if (last_direct_ && place.is_settled && last_direct_->end == begin)
        leave_out(last_direct_->ordinal);
    last_direct_ = {place.ordinal, {entry.segment_base, entry.written_to}};
}

void JournaledLog::note_truncation(const JournalEntry& entry, uint64_t group) {
    segments_.erase(segments_.upper_bound(entry.segment_base), segments_.end());
    last_direct_.reset();
    const Offset next = std::min(entry.segment_base, Offset{INT64_MAX - 1}) + 1;
    rewrites_ = {.newest_group = group,
                 .lowest_end = std::min(rewrites_.lowest_end.value_or(entry.offset), entry.offset),
                 .removed_from = std::min(rewrites_.removed_from.value_or(next), next)};
}

/// All that happened to the segments below `end` is synced, also the names that a truncation removed.
void JournaledLog::note_compaction(Offset end, uint64_t group) {
    segments_.erase(segments_.begin(), segments_.lower_bound(end));
    rewrites_.newest_group = group;
    if (rewrites_.removed_from) rewrites_.removed_from = std::max(*rewrites_.removed_from, end);
}

std::optional<SegmentWrite> JournaledLog::surviving(const JournalEntry& entry,
                                                    uint64_t ordinal) const {
    const auto segment = segments_.find(entry.segment_base);
    if (entry.batch.empty() || segment == segments_.end() || left_out_.contains(ordinal))
        return std::nullopt;
    const uint64_t begin = entry.kind == EntryKind::direct ? entry.written_to : entry.position;
    const uint64_t end = std::min(begin + entry.batch.size(), segment->second.kept_end(ordinal));
    if (end <= begin) return std::nullopt;
    return SegmentWrite{{entry.segment_base, begin}, end - begin};
}

}  // namespace ottla::storage
