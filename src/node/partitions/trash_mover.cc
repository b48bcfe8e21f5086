// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/trash_mover.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/backoff.h"
#include "base/time_slice.h"
#include "config/cordoned.h"
#include "node/partitions/folder_copy.h"
#include "node/partitions/trash.h"
#include "ottla/fan_out.h"
#include "storage/directory/kept_folder.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::node {
namespace {

constexpr size_t kParallelMoves = 8;
constexpr Duration kMovePassInterval = std::chrono::seconds(1);
constexpr BackoffPolicy kMoveBackoff{std::chrono::seconds(4), std::chrono::seconds(30)};

bool is_same_log(const IdleLog& one, const IdleLog& other) {
    return one.listed && other.listed && one.record_bytes == other.record_bytes &&
           one.listed->last_epoch == other.listed->last_epoch &&
           one.listed->end_offset == other.listed->end_offset;
}

}  // namespace

Instant TrashMover::now() const { return services_.ports.runtime.now(); }

void TrashMover::check() {
    if (is_allowed_ && !is_moving_ && !targets().empty()) background_.spawn(move_all());
}

std::vector<std::string> TrashMover::targets() const {
    const Settings& settings = services_.metadata.settings();
    std::vector<std::string> paths;
    bool is_any_cordoned = false;
    for (const auto& [path, served] : trash_.directories()) {
        if (broker::is_cordoned(settings, path)) {
            is_any_cordoned = true;
        } else if (!broker::is_only_for_metadata(settings, path) &&
                   !failed_.contains(served.directory_id)) {
            paths.push_back(path);
        }
    }
    if (!is_any_cordoned) paths.clear();
    return paths;
}

bool TrashMover::should_move(const TrashKey& key, const std::vector<std::string>& targets) const {
    if (targets.empty() || std::ranges::count(targets, key.second) != 0) return false;
    const auto retry = retry_at_.find(key);
    return (retry == retry_at_.end() || retry->second <= now()) && trash_.idle_log(key);
}

bool TrashMover::is_unchanged(const TrashKey& key, const IdleLog& source) const {
    const std::optional<IdleLog> found = trash_.idle_log(key);
    return found && found->serial == source.serial;
}

Task<> TrashMover::move_all() {
    is_moving_ = true;
    Runtime& runtime = services_.ports.runtime;
    std::erase_if(retry_at_, [time = now()](const auto& one) { return one.second <= time; });
    const std::vector<std::string> paths = targets();
    std::vector<TrashKey> keys;
    const std::vector<TrashKey> all = co_await trash_.keys_of({});
    TimeSlice slice(runtime);
    for (const TrashKey& key : all) {
        if (should_move(key, paths)) keys.push_back(key);
        if (slice.is_over()) co_await slice.yield();
    }
    if (!keys.empty())
        log_.write(LogLevel::info,
                   fmt::format("trash: moving {} log(s) off cordoned directories", keys.size()));
    auto each = [this, &keys](size_t i) { return try_move(keys[i]); };
    (void)co_await fan_out(runtime, keys.size(), kParallelMoves, each);
    if (!keys.empty()) failed_passes_ = retry_at_.empty() ? 0 : failed_passes_ + 1;
    (void)co_await background_.sleep_for(kMovePassInterval);
    is_moving_ = false;
}

Task<Status> TrashMover::try_move(TrashKey key) {
    if (background_.is_stopped()) co_return Status();
    (void)co_await trash_.read_details(key);
    // The cordon may have changed since the pass began.
    if (!should_move(key, targets())) co_return Status();
    const IdleLog source = *trash_.idle_log(key);
    Status moved = fail(ErrorCode::io_error, "it cannot be read");
    if (source.listed) {
        moving_bytes_ += source.listed->bytes;
        const Result<std::string> target = co_await choose_target(key, source);
        if (target) moved = co_await move(key, source, *target);
        if (!target) moved = std::unexpected(target.error());
        moving_bytes_ -= source.listed->bytes;
    }
    if (moved || background_.is_stopped() || !is_unchanged(key, source)) co_return Status();
    retry_at_[key] = now() + kMoveBackoff.after(failed_passes_, services_.ports.runtime.random());
    if (next_warning_ > now()) co_return Status();
    next_warning_ = now() + kMoveBackoff.max;
    log_.write(LogLevel::warning,
               fmt::format("trash: failed to move {} off its cordoned directory, will retry: {}",
                           storage::kept_path(source.log), moved.error().detail));
    co_return Status();
}

Task<Result<std::string>> TrashMover::choose_target(TrashKey key, IdleLog source) {
    std::optional<std::string> best;
    int64_t max_headroom = moving_bytes_ - 1;
    const std::vector<std::string> paths = targets();
    for (const std::string& target : paths) {
        const TrashKey there{key.first, target};
        (void)co_await trash_.read_details(there);
        const std::optional<IdleLog> twin = trash_.idle_log(there);
        if (twin && is_same_log(*twin, source)) co_return target;
        if (trash_.contains(there) || trash_.directories().at(target).sync_state->failure())
            continue;
        const int64_t headroom = co_await trash_.headroom(target);
        if (headroom > max_headroom) best = target;
        max_headroom = std::max(max_headroom, headroom);
    }
    if (best) co_return *best;
    co_return fail(ErrorCode::no_space, "no other log directory has space for it");
}

std::string TrashMover::scratch_path(const storage::KeptLog& log) const {
    const uint64_t number = services_.ports.runtime.random() | 1U;
    return storage::join_path(log.log_dir, storage::deleted_directory_name(log.name, number));
}

Task<Status> TrashMover::discard(storage::KeptLog log) {
    FileSystem& files = services_.ports.files;
    storage::DirectorySync syncs(files, trash_.directories().at(log.log_dir).sync_state);
    const std::string scratch = scratch_path(log);
    CO_TRY_STATUS(co_await files.rename(storage::kept_path(log), scratch));
    CO_TRY_STATUS(co_await syncs.sync_folder(log.log_dir));
    co_return co_await storage::remove_log_directory(files, scratch);
}

Task<Status> TrashMover::move(TrashKey key, IdleLog source, std::string target) {
    if (!is_unchanged(key, source)) co_return Status();
    FileSystem& files = services_.ports.files;
    storage::KeptLog copy = source.log;
    copy.log_dir = target;
    const TrashKey there{key.first, target};
    const storage::ServedDirectory& directory = trash_.directories().at(target);
    storage::DirectorySync syncs(files, directory.sync_state);
    const bool has_twin = trash_.contains(there);
    if (!has_twin) {
        const std::string scratch = scratch_path(copy);
        const auto is_needed = [&] { return is_unchanged(key, source) && !trash_.contains(there); };
        Status copied = co_await copy_folder(services_, background_, syncs,
                                             storage::kept_path(source.log), scratch, is_needed);
        const bool is_wanted = is_needed();
        if (copied && is_wanted) copied = co_await files.rename(scratch, storage::kept_path(copy));
        if (!copied || !is_wanted) {
            (void)co_await storage::remove_log_directory(files, scratch);
            co_return is_wanted ? copied : Status();
        }
    }
    const Status synced = co_await syncs.sync_folder(target);
    if (!synced || !is_unchanged(key, source) || failed_.contains(directory.directory_id)) {
        if (!has_twin && !trash_.contains(there)) (void)co_await discard(copy);
        co_return synced;
    }
    if (const auto twin = trash_.idle_log(there); has_twin && !(twin && is_same_log(*twin, source)))
        co_return Status();
    trash_.relocate(key, target);
    // If this fails, the next start finds the source again.
    (void)co_await discard(source.log);
    co_return Status();
}

}  // namespace ottla::node
