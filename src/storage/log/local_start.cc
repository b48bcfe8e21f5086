// SPDX-License-Identifier: Apache-2.0
#include "storage/log/local_start.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "storage/log/log_instance.h"
#include "storage/log/log_truncate.h"
#include "storage/log/producer_recovery.h"
#include "storage/log/reshape.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {

namespace {

std::unexpected<Error> busy_log(const LogState& log) {
    return fail(ErrorCode::would_block, log.identity().path + " cannot move its local start now");
}

/// The caller holds the lane. Files that are right already are only synced, which also works on a full disk.
Task<Status> write_remote_state(LogInstance& log,
                                Offset offset,
                                Buffer snapshot,
                                std::optional<Buffer> epochs) {
    LogState& state = log.state();
    FileSystem& files = log.directory().files();
    if (!epochs && state.epochs().is_file_due())
        epochs = Buffer::copy_of(state.epochs().table().checkpoint());
    const bool is_durable = co_await state.space().becomes_durable(state.marked_group());
    if (!is_durable) co_return busy_log(state);
    // Earlier effects may write or remove a snapshot of this name. Before a leap, no unflushed batch may keep an old segment.
    const size_t min_flush_bytes = offset > state.ends().end() ? 0 : SIZE_MAX;
    CO_TRY_STATUS(co_await log.files().queue().run(min_flush_bytes));
    if (!state.usable()) co_return busy_log(state);
    if (epochs) CO_TRY_STATUS(co_await log.files().folder().replace_epochs(*epochs));
    const std::string path = state.path_of(offset_file_name(offset, kSnapshotSuffix));
    const Result<Buffer> stored = co_await read_file(files, path, snapshot.size());
    DirectorySync& syncs = log.directory().syncs();
    if (!stored || *stored != snapshot) CO_TRY_STATUS(co_await syncs.replace_file(path, snapshot));
    CO_TRY_STATUS(co_await syncs.sync_file(path));
    CO_TRY_STATUS(co_await syncs.sync_folder(state.identity().path));
    // A new log's folder is otherwise made again by the replay, without these files.
    co_return co_await syncs.sync_folder(state.identity().log_dir);
}

Status check_state_write(LogInstance& log, const Status& written) {
    TRY_STATUS(log.state().usable());
    if (written) return {};
    const ErrorCode code = written.error().code;
    if (code == ErrorCode::no_space || code == ErrorCode::would_block) return busy_log(log.state());
    log.directory().fail_with(written.error());
    return written;
}

bool can_start_at(const LogState& log, Offset offset) {
    const LogEnds& ends = log.ends();
    return log.config().tiering.is_enabled && !log.is_moving() && offset > ends.start() &&
           offset <= std::min(ends.high_watermark(), ends.durable()) &&
           log.segments()[log.segments().index_of(offset)]->base() == offset;
}

Task<Status> drop_local_segments(LogInstance& log, Offset offset) {
    LogState& state = log.state();
    if (!can_start_at(state, offset)) co_return busy_log(state);
    CO_TRY(const Buffer snapshot, co_await producer_snapshot_at(state, log.reader(), offset));
    CO_TRY_STATUS(co_await log.files().queue().take());
    const Status written = co_await write_remote_state(log, offset, snapshot, std::nullopt);
    log.files().queue().give_back();
    CO_TRY_STATUS(check_state_write(log, written));
    if (!can_start_at(state, offset)) co_return busy_log(state);
    state.snapshots().insert(offset);
    state.move_local_start(offset);
    co_return Status();
}

Task<Status> leap_over_remote_part(LogInstance& log, RemoteState base) {
    LogState& state = log.state();
    if (base.local_start <= state.ends().end()) co_return busy_log(state);
    ProducerState producers(log.directory().settings().faults, log.directory().producer_budget());
    if (!base.producer_snapshot.empty())
        CO_TRY_STATUS(producers.load_snapshot(base.producer_snapshot.span()));
    base.log_start = std::max(base.log_start, state.ends().log_start());
    base.epochs.truncate_end(base.local_start);
    base.epochs.truncate_start(base.log_start);
    const Buffer epochs = Buffer::copy_of(base.epochs.checkpoint());
    CO_TRY_STATUS(co_await log.files().queue().take());
    const Status written =
        co_await write_remote_state(log, base.local_start, producers.snapshot(), epochs);
    log.files().queue().give_back();
    CO_TRY_STATUS(check_state_write(log, written));
    const Offset log_start = std::max(base.log_start, state.ends().log_start());
    state.restart_behind_remote(log_start, base.local_start, std::move(base.epochs),
                                std::move(producers));
    co_return co_await wait_for_restart(state);
}

}  // namespace

Task<Result<RemoteState>> remote_state_of(LogInstance& log) {
    const LogState& state = log.state();
    RemoteState base{state.ends().log_start(), state.ends().start(), state.epochs().table(), {}};
    CO_TRY(base.producer_snapshot,
           co_await producer_snapshot_at(state, log.reader(), base.local_start));
    co_return base;
}

Task<Status> delete_local_before(Log& log, Offset offset) {
    if (log.instance().shape().free() == 0) co_return busy_log(log.instance().state());
    auto change = [offset](LogInstance& own) { return drop_local_segments(own, offset); };
    co_return co_await reshape(log, change);
}

Task<Status> restart_behind_remote(Log& log, RemoteState base) {
    CHECK(base.log_start <= base.local_start, "the remote part lies before the local one");
    if (log.instance().shape().free() == 0) co_return busy_log(log.instance().state());
    auto change = [&base](LogInstance& own) { return leap_over_remote_part(own, std::move(base)); };
    co_return co_await reshape(log, change);
}

}  // namespace ottla::storage
