// SPDX-License-Identifier: Apache-2.0
#include "storage/log/log_parts.h"

#include <fmt/format.h>

#include <algorithm>

#include "storage/directory/shard_directory.h"
#include "storage/move/log_move.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {

LogParts::LogParts(LogIdentity who, const LogConfig& settings, ShardDirectory& directory)
    : identity(std::move(who)),
      config(settings),
      home(directory),
      users(directory.runtime()),
      shape(directory.runtime(), 1),
      flush(directory.settings().faults),
      producers(directory.settings().faults, directory.producer_budget()),
      snapshots(directory.settings().faults),
      journal(identity, directory.journal()),
      lane(*this),
      direct(*this),
      folder(*this),
      indexes(*this),
      damage(*this) {}

Status LogParts::usable() const {
    if (home.error()) return std::unexpected(*home.error());
    if (deleted) {
        return fail(ErrorCode::unknown_topic_or_partition,
                    fmt::format("{} is deleted", identity.path));
    }
    return {};
}

std::string LogParts::path_of(std::string_view name) const {
    return join_path(identity.path, name);
}

SegmentLimits LogParts::limits() const {
    SegmentLimits limits;
    limits.segment_bytes = config.segment_bytes;
    limits.segment_ms = config.segment_ms;
    // What has to be compacted in time must be in a closed segment by then, as Kafka rolls it.
    if (config.compacts && config.max_compaction_lag_ms > 0) {
        limits.segment_ms = std::min(limits.segment_ms, config.max_compaction_lag_ms);
    }
    limits.index_bytes = config.segment_index_bytes;
    limits.index_interval_bytes = config.index_interval_bytes;
    return limits;
}

Offset LogParts::limit_of(size_t index) const {
    if (index + 1 < segments.size()) return segments[index + 1]->base();
    const TailBatch* const unwritten = flush.next();
    const bool flushing =
        unwritten != nullptr && unwritten->segment_base == segments[index]->base();
    return flushing ? unwritten->base : ends.end();
}

uint64_t LogParts::readable_end(const Segment& segment) const {
    return flush.readable_end(segment.base(), segment.size());
}

void LogParts::add_segment(Offset base) {
    SegmentLimits own = limits();
    if (config.segment_jitter_ms > 0) {
        const uint64_t drawn = home.runtime().random();
        const int64_t most =
            std::max<int64_t>(std::min(config.segment_jitter_ms, own.segment_ms), 1);
        own.jitter_ms = static_cast<int64_t>(drawn % static_cast<uint64_t>(most));
    }
    segments.add(std::make_shared<Segment>(home.files(), identity.path, base, own,
                                           home.runtime().wall_time(), &home.open_files()));
}

void LogParts::roll_segment(Offset base) {
    effects.add_snapshot(base, producers.snapshot());
    add_segment(base);
}

void LogParts::roll_to(Offset offset) {
    roll_segment(offset);
    ends.extend(offset);
    JournalGroup& group = journal.add(EntryKind::roll, offset, segments.active());
    journal.mark(group, ends.end());
    effects.snapshot_follows(group);
    FileEffect effect;
    effect.kind = FileEffect::Kind::make_segment;
    effect.segment = segments.back();
    effect.group = &group;
    effects.add(std::move(effect));
}

void LogParts::release_head() {
    FileEffect effect;
    effect.kind = FileEffect::Kind::remove_head;
    // As the segments are now: a truncation or roll that follows may not be durable when this entry is.
    effect.offset = segments[segments.index_of(ends.start())]->base();
    if (!home.settings().faults.forget_log_start) {
        JournalGroup& group = journal.add(EntryKind::log_start, ends.start(), segments.active());
        journal.mark(group, ends.end());
        effect.group = &group;
    }
    effects.add(std::move(effect));
}

void LogParts::advance_durable(Offset end) {
    if (deleted || !ends.advance_durable(end)) return;
    if (move.current != nullptr) move.current->log_changed();
    if (observer != nullptr) observer->durable_end_moved(*self, end);
}

void LogParts::finish_run(const FlushRun& run) {
    const LogTail& tail = flush.tail();
    const uint64_t end = flush.finish(run);
    for (uint64_t number = run.first; number < end; ++number) release(tail.at(number));
    if (end > run.first) ends.advance_flushed(tail.at(end - 1).last + 1);
}

void LogParts::release(const TailBatch& batch) {
    home.journal().effect_done(*batch.group);
    home.space().release(disk_cost(batch.bytes, batch.reserved));
}

}  // namespace ottla::storage
