// SPDX-License-Identifier: Apache-2.0
// RaftDriver's part in metadata histories: it keeps the history file, and replaces a log that a
// recovery has left behind.
#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "raft/driver.h"
#include "raft/metadata_folder.h"

namespace ottla::raft {
namespace {

/// Between two writes of the history file. No commit waits for one.
constexpr Duration kHistoryWriteInterval = std::chrono::milliseconds(200);

}  // namespace

Task<Result<HistoryFile>> RaftDriver::prepare_folder(FileSystem& files, RaftOptions& options) {
    CO_TRY_STATUS(co_await finish_replacement(files, options.directory));
    auto history = co_await read_history_file(files, options.directory);
    if (history && !history->recovery_voters.voters.empty()) options.known_end.reset();
    const ErrorCode code = history ? ErrorCode::none : history.error().code;
    if (code != ErrorCode::not_found && code != ErrorCode::corrupt) co_return history;
    if (code == ErrorCode::corrupt && options.log != nullptr) {
        options.log->write(LogLevel::warning,
                           fmt::format("rebuilding {}/.ottla-history: {}", options.directory,
                                       history.error().detail));
    }
    co_return HistoryFile();
}

void RaftDriver::store_history_later() {
    // A node that is the whole cluster has no other log to compare its own with.
    const bool is_alone = raft_.is_leader() && raft_.followers().all().empty();
    if (is_alone && stored_history_.recovery_voters.voters.empty()) return;
    is_history_due_ = true;
    if (!std::exchange(is_storing_history_, true))
        ports_.runtime.spawn(keep_storing_history(gate_.enter()));
}

Task<> RaftDriver::keep_storing_history(Gate::Pass inside) {
    while (inside && std::exchange(is_history_due_, false)) {
        co_await store_history();
        const Instant next = ports_.runtime.now() + kHistoryWriteInterval;
        while (!stopped() && ports_.runtime.now() < next)
            (void)co_await with_deadline(ports_.runtime, news_.wait(), next);
    }
    is_storing_history_ = false;
}

/// After a failed write the old file is still true, and the next commit tries again.
Task<> RaftDriver::store_history() {
    (void)co_await history_lock_.take(1);
    HistoryFile history = raft_.history_file();
    if (history != stored_history_) {
        const Status stored =
            co_await write_history_file(ports_.files, options_.directory, history);
        if (stored) stored_history_ = std::move(history);
    }
    history_lock_.give_back(1);
}

Task<> RaftDriver::leave_history(Term recovery, Error why) {
    is_leaving_ = true;
    HistoryFile history;
    history.lineage.adopt_recovery(recovery);
    history.recovery_voters = raft_.history_file().recovery_voters;
    const Status staged =
        co_await stage_replacement(ports_.files, options_.directory, {}, std::move(history), true);
    why.detail += fmt::format(
        ". This node keeps its metadata log in {}/.ottla-replaced-*, and restarts to join",
        options_.directory);
    fail_with(staged ? why : staged.error());
}

ErrorCode RaftDriver::check_history(const Request& request) {
    const ErrorCode code = raft_.check_history(request);
    const Instant now = ports_.runtime.now();
    if (code != ErrorCode::inconsistent_cluster_id || options_.log == nullptr ||
        now < next_conflict_line_)
        return code;
    next_conflict_line_ = now + std::chrono::minutes(1);
    std::string line = "refusing a controller of the quorum that a recovery has replaced: stop it";
    if (raft_.is_superseded_by(request)) {
        line = "a recovery has replaced this node's quorum, whose changes will be lost: stop it";
    } else if (const auto* const fetch = std::get_if<FetchRequest>(&request)) {
        line = fmt::format(
            "refusing node {}: it has metadata that the recovery has dropped, and its version "
            "could "
            "delete the affected topics. Upgrade it, or recover again from its copy",
            fetch->replica.id.value());
    }
    options_.log->write(LogLevel::error, line);
    return code;
}

}  // namespace ottla::raft
