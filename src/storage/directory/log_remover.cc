// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/log_remover.h"

#include <utility>

#include "storage/directory/kept_folder.h"
#include "storage/log/log_erase.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/space_backoff.h"

namespace ottla::storage {
namespace {

/// Freeing blocks can be slow, and more removals would delay commits on the device.
constexpr int64_t kMaxFolderRemovals = 2;

}  // namespace

Task<Status> LogRemover::SharedCheckpoint::run() {
    const uint64_t seen = started_;
    CO_TRY_STATUS(co_await lock_.take(1));
    if (started_ == seen) {
        ++started_;
        result_ = co_await directory_.checkpointer().checkpoint(false);
    }
    const Status result = result_;
    lock_.give_back(1);
    co_return result;
}

LogRemover::LogRemover(Ports ports, const StorageSettings& settings)
    : ports_(ports), settings_(settings), folder_removals_(ports.runtime, kMaxFolderRemovals) {}

void LogRemover::add_directory(ShardDirectory& directory) {
    checkpoints_.try_emplace(directory.context().path(), directory);
}

Task<bool> LogRemover::should_retry(Status attempt, Backoff& backoff) {
    if (attempt || attempt.error().code != ErrorCode::no_space || is_stopping_) co_return false;
    (void)co_await backoff.sleep();
    co_return true;
}

Task<Status> LogRemover::prepare_to_keep(LogInstance& log, KeptLog kept) {
    const auto taken = co_await ports_.files.status(kept_path(kept));
    if (taken && kept.reason == KeepReason::unexplained)
        co_return fail(ErrorCode::already_exists, kept_path(kept) + " already exists");
    if (taken) CO_TRY_STATUS(co_await remove_kept_log(log.directory().syncs(), kept));
    CO_TRY_STATUS(co_await write_manifest(log, kept));
    co_return co_await checkpoints_.at(kept.log_dir).run();
}

Task<Result<std::optional<std::string>>> LogRemover::erase(LogInstance& log,
                                                           std::optional<KeptLog>& kept) {
    Backoff backoff = space_backoff(ports_.runtime, settings_);
    while (kept) {
        kept->log_dir = log.directory().path();
        const Status ready = co_await prepare_to_keep(log, *kept);
        CO_TRY_STATUS(log.state().usable());
        if (ready) {
            CO_TRY_STATUS(co_await erase_log(log, kept_folder_name(*kept)));
            (void)co_await trim_kept_log(log, *kept);
            co_return std::nullopt;
        }
        if (kept->reason == KeepReason::deleted) {
            // A replay must not take the unsynced folder for a kept one.
            const Status revoked = co_await remove_manifest(
                log.directory().syncs(), log.state().identity().path, kept->reason);
            if (!revoked && revoked.error().code != ErrorCode::no_space)
                co_return std::unexpected(revoked.error());
            kept.reset();
        } else {
            const bool again = co_await should_retry(ready, backoff);
            if (!again) co_return std::unexpected(ready.error());
        }
    }
    co_return co_await erase_log(log);
}

Task<Status> LogRemover::remove_folder(std::string path) {
    if (!folder_removals_.try_take(1)) CO_TRY_STATUS(co_await folder_removals_.take(1));
    // Thousands of deletions may be queued, and the next start removes what they leave.
    Status removed;
    if (!is_stopping_) removed = co_await remove_log_directory(ports_.files, std::move(path));
    folder_removals_.give_back(1);
    co_return removed;
}

Task<Status> LogRemover::discard(ShardDirectory& host,
                                 std::unique_ptr<Log> log,
                                 std::optional<KeptLog>& kept) {
    LogInstance& own = log->instance();
    const auto place = discarded_.insert(discarded_.end(), std::move(log));
    own.state().finish_loading();
    host.add(own);
    CO_TRY_STATUS(own.state().usable());
    CO_TRY(const auto gone, co_await erase(own, kept));
    discarded_.erase(place);
    if (!gone) co_return Status();
    co_return co_await remove_folder(*gone);
}

/// The catalogue has the log before its folder has the name, so that no start takes the entry of an
/// earlier log with that name for it.
Task<Result<std::unique_ptr<Log>>> LogRemover::restore(ShardDirectory& host,
                                                       std::unique_ptr<Log> log,
                                                       KeepReason reason) {
    LogInstance& own = log->instance();
    const auto place = discarded_.insert(discarded_.end(), std::move(log));
    own.state().finish_loading();
    own.state().set_move_role(MoveRole::copy);
    host.add(own);
    own.files().folder().request_sync();
    Status done;
    Backoff backoff = space_backoff(ports_.runtime, settings_);
    for (bool again = true; again;) {
        done = co_await checkpoints_.at(host.context().path()).run();
        again = co_await should_retry(done, backoff);
    }
    if (done) done = co_await rename_restored(own, reason);
    if (!done) co_return fail(ErrorCode::kafka_storage_error, done.error().detail);
    std::unique_ptr<Log> restored = std::move(*place);
    discarded_.erase(place);
    co_return restored;
}

}  // namespace ottla::storage
