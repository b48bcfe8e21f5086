// SPDX-License-Identifier: Apache-2.0
#include "storage/flush/direct_writer.h"

#include <algorithm>

#include "ottla/fan_out.h"

namespace ottla::storage {

namespace {

/// Each may take a thread. Syncs that run together share a commit of the file system's own journal.
constexpr size_t kMaxRunsAtOnce = 48;
/// Each holds a descriptor and is announced in every section of the journal.
constexpr size_t kMaxOpenLogs = 1024;
/// A direct write also takes the unflushed bytes of about this many earlier groups.
constexpr size_t kMaxBacklogGroups = 16;

}  // namespace

std::vector<DirectRun> DirectWriter::begin(const JournalGroup& group,
                                           uint64_t durable_section,
                                           std::optional<size_t> min_run_bytes) {
    CHECK(chosen_.empty(), "the previous group is finished");
    if (directory_.is_ending()) return {};
    group_ = &group;
    for (const GroupMark& mark : group.marks) {
        if (!min_run_bytes) break;
        if (mark.bytes < *min_run_bytes) continue;
        LogFiles* const log = logs_.find(mark.instance);
        if (log != nullptr) consider(*log, mark, durable_section);
    }
    // Also logs that write less often than the journal begins a section.
    if (std::exchange(announced_section_, group.section) != group.section) {
        for (const uint64_t instance : open_logs_) {
            LogFiles* const log = logs_.find(instance);
            if (log != nullptr) log->direct().announce(group.section);
        }
    }
    std::vector<DirectRun> runs;
    runs.reserve(chosen_.size());
    for (const Chosen& one : chosen_) {
        runs.push_back({one.log->state().identity().instance, static_cast<uint32_t>(one.run.begin),
                        static_cast<uint32_t>(one.run.end), one.batch_bytes});
    }
    return runs;
}

void DirectWriter::consider(LogFiles& log, const GroupMark& mark, uint64_t durable_section) {
    if (log.state().is_deleted() || log.state().is_copy() || log.state().is_moving()) return;
    const bool is_recurring = log.direct().note_large_group();
    log.direct().note_covers_backlog(false);
    if (!log.direct().is_ready() || !log.state().effects().empty()) {
        if (is_recurring || directory_.has_backlog()) request_preparation(log);
        return;
    }
    const std::optional<FlushRun> run = log.state().flush().run_through(*group_);
    const bool is_current =
        run && log.state().flush().next()->segment_base == log.state().segments().active().base() &&
        run->size() <= kMaxBacklogGroups * mark.bytes + directory_.settings().flush_piece_bytes;
    log.direct().note_covers_backlog(is_current);
    if (!log.direct().is_announced(*group_, durable_section)) {
        return log.direct().announce(group_->section);
    }
    if (log.queue().is_taken()) return;
    if (!is_current) return request_preparation(log);
    if (!log.queue().try_take()) return;
    log.folder().request_sync();
    log.state().flush().begin(*run);
    chosen_.push_back(
        {&log, *run, mark.bytes, log.direct().file(), log.state().flush().bytes_of(*run)});
}

void DirectWriter::request_preparation(LogFiles& log) {
    const size_t max_logs = std::min(kMaxOpenLogs, directory_.open_files().most() / 2);
    if (open_logs_.size() >= max_logs && !open_logs_.contains(log.state().identity().instance))
        return;
    log.direct().request();
    flusher_.flush_soon(log);
}

Task<Status> DirectWriter::write_run(Chosen& one) {
    one.result =
        co_await one.log->direct().write(std::move(one.file), one.run, std::move(one.bytes));
    co_return Status();
}

Task<Status> DirectWriter::write() {
    auto all = fan_out(directory_.runtime(), chosen_.size(), kMaxRunsAtOnce,
                       [this](size_t i) { return write_run(chosen_[i]); });
    Status worst = co_await std::move(all);
    for (const Chosen& one : chosen_) {
        const Status& result = one.result;
        if (result) continue;
        if (result.error().code != ErrorCode::no_space)
            co_return fail(ErrorCode::io_error, result.error().detail);
        worst = result;
    }
    co_return worst;
}

void DirectWriter::finish(bool is_durable) {
    for (const Chosen& one : std::exchange(chosen_, {})) {
        LogFiles& log = *one.log;
        CHECK(log.queue().is_taken(), "a direct write is the only writer of the log's files");
        if (is_durable) {
            log.state().finish_run(one.run);
            log.direct().note_written(*group_);
            // The file system writes its own journal too, and flushes.
            directory_.activity().add_work(one.run.size(), /*operations=*/3);
            if (directory_.observer() != nullptr)
                directory_.observer()->wrote_direct(one.run.size());
        } else {
            log.state().flush().abandon();
        }
        log.folder().request_sync();
        log.queue().give_back();
    }
}

void DirectWriter::note_opened(uint64_t instance, DirectSegment& segment) {
    CHECK(segment.is_open(), "only open segments are announced");
    open_logs_.insert(instance);
    segment.announce(std::max<uint64_t>(announced_section_, 1));
    if (!std::exchange(is_watching_, true)) directory_.runtime().spawn(watch_idle_logs());
}

Task<> DirectWriter::watch_idle_logs() {
    const Gate::Pass pass = directory_.gate().enter();
    while (pass && !open_logs_.empty()) {
        const bool goes_on = co_await directory_.rest(directory_.settings().flush_delay / 2);
        if (!goes_on) break;
        std::erase_if(open_logs_, [this](uint64_t instance) {
            LogFiles* const log = logs_.find(instance);
            return log == nullptr || !log->direct().is_open();
        });
        // One after another, because freeing the blocks of hundreds of logs at once holds up commits.
        for (const uint64_t instance : std::vector(open_logs_.begin(), open_logs_.end())) {
            LogFiles* const log = logs_.find(instance);
            if (log == nullptr || !log->direct().needs_maintenance()) continue;
            flusher_.flush_soon(*log);
            (void)co_await directory_.rest(directory_.settings().flush_delay / 50);
        }
    }
    is_watching_ = false;
}

}  // namespace ottla::storage
