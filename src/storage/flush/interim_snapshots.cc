// SPDX-License-Identifier: Apache-2.0
#include "storage/flush/interim_snapshots.h"

#include "storage/directory/shard_directory.h"
#include "storage/log/log_parts.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {

bool InterimSnapshots::plan(LogParts& log) {
    // Further logs wait for the next checkpoint.
    constexpr size_t kMaxHeldBytes = 16UZ * 1024 * 1024;
    const StorageSettings& settings = log.home.settings();
    const size_t producers = log.producers.size();
    if (producers <= settings.catalogue_max_producers || bytes_ >= kMaxHeldBytes) return false;
    if (log.deleted || log.move.is_copy || log.snapshots.is_state_outdated()) return false;
    const Segment& active = log.segments.active();
    const uint64_t uncovered = log.snapshots.uncovered_bytes(active.base(), active.size());
    if (uncovered <= producers * settings.snapshot_bytes_per_producer ||
        log.snapshots.has(log.ends.end()))
        return false;
    log.snapshots.plan(log.ends.end());
    planned_.push_back({log.identity.instance, active.size(), log.producers.snapshot()});
    bytes_ += planned_.back().bytes.size();
    return true;
}

Task<Status> InterimSnapshots::write(ShardDirectory& directory) {
    for (Planned& planned : planned_) {
        LogParts* const log = directory.find(planned.instance);
        if (log == nullptr || log->deleted) continue;
        CO_TRY_STATUS(co_await log->lane.take());
        const Status written = co_await write_one(*log, std::move(planned));
        directory.checkpointer().note_dirty(*log);
        log->lane.give_back();
        CO_TRY_STATUS(written);
    }
    co_return Status();
}

Task<Status> InterimSnapshots::write_one(LogParts& log, Planned planned) {
    const bool is_settled = log.usable() && log.effects.empty() && log.move.current == nullptr;
    if (!is_settled || !log.snapshots.add_planned(planned.segment_size)) co_return Status();
    const std::vector<Offset> known = log.snapshots.offsets();
    CO_TRY_STATUS(co_await log.folder.write_snapshot(known.back(), planned.bytes));
    for (size_t i = 0; i + 2 < known.size(); ++i) {
        if (log.segments[log.segments.index_of(known[i])]->base() == known[i]) continue;
        const std::string path = log.path_of(offset_file_name(known[i], kSnapshotSuffix));
        CO_TRY_STATUS(co_await remove_file(log.home.files(), path));
        log.snapshots.forget(known[i]);
    }
    co_return Status();
}

}  // namespace ottla::storage
