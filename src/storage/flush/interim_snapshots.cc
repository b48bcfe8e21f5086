// SPDX-License-Identifier: Apache-2.0
#include "storage/flush/interim_snapshots.h"

#include "storage/segment/file_names.h"

namespace ottla::storage {

bool InterimSnapshots::plan(LogState& log) {
    // Further logs wait for the next checkpoint.
    constexpr size_t kMaxHeldBytes = 16UZ * 1024 * 1024;
    const StorageSettings& settings = log.directory().settings();
    const size_t producers = log.producers().size();
    if (producers <= settings.catalogue_max_producers || bytes_ >= kMaxHeldBytes) return false;
    if (log.is_deleted() || log.is_copy()) return false;
    const Segment& active = log.segments().active();
    const uint64_t uncovered = log.snapshots().uncovered_bytes(active.base(), active.size());
    if (uncovered <= producers * settings.snapshot_bytes_per_producer ||
        log.snapshots().has(log.ends().end()))
        return false;
    log.snapshots().plan(log.ends().end());
    planned_.push_back({log.identity().instance, active.size(), log.producers().snapshot()});
    bytes_ += planned_.back().bytes.size();
    return true;
}

Task<Status> InterimSnapshots::write(const LogRegistry<LogFiles>& logs) {
    for (Planned& planned : planned_) {
        LogFiles* const log = logs.find(planned.instance);
        if (log == nullptr || log->state().is_deleted()) continue;
        CO_TRY_STATUS(co_await log->queue().take());
        const Status written = co_await write_one(*log, std::move(planned));
        log->folder().request_sync();
        log->queue().give_back();
        CO_TRY_STATUS(written);
    }
    co_return Status();
}

Task<Status> InterimSnapshots::write_one(LogFiles& log, Planned planned) {
    CHECK(log.queue().is_taken(), "a log's files have one writer");
    const bool is_settled =
        log.state().usable() && log.state().effects().empty() && !log.state().is_moving();
    if (!is_settled || !log.state().snapshots().add_planned(planned.segment_size))
        co_return Status();
    const std::vector<Offset> known = log.state().snapshots().offsets();
    CO_TRY_STATUS(co_await log.folder().write_snapshot(known.back(), planned.bytes));
    for (size_t i = 0; i + 2 < known.size(); ++i) {
        if (log.state().segments()[log.state().segments().index_of(known[i])]->base() == known[i])
            continue;
        const std::string path = log.state().path_of(offset_file_name(known[i], kSnapshotSuffix));
        CO_TRY_STATUS(co_await remove_file(log.state().directory().files(), path));
        log.state().snapshots().forget(known[i]);
    }
    co_return Status();
}

}  // namespace ottla::storage
