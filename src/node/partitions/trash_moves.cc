// SPDX-License-Identifier: Apache-2.0
// Trash: moves kept logs off cordoned directories. The copy has a scratch name until it is durable. A crash
// between the two renames leaves the log whole in both directories, and the next move only drops the source.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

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
constexpr Duration kMoveRetryInterval = std::chrono::seconds(30);

}  // namespace

std::vector<std::string> Trash::move_targets() const {
    const Settings& settings = services_.metadata.settings();
    std::vector<std::string> targets;
    bool is_any_cordoned = false;
    for (const auto& [path, served] : directories_) {
        if (broker::is_cordoned(settings, path)) {
            is_any_cordoned = true;
        } else if (!broker::is_only_for_metadata(settings, path) &&
                   !failed_.contains(served.directory_id)) {
            targets.push_back(path);
        }
    }
    if (!is_any_cordoned) targets.clear();
    return targets;
}

bool Trash::should_move(const Key& key, const std::vector<std::string>& targets) const {
    if (targets.empty() || std::ranges::count(targets, key.second) != 0) return false;
    const auto found = entries_.find(key);
    return found != entries_.end() && found->second.next_move <= runtime_.now() &&
           !claimed_.contains(key.first) && state_of(found->second) != TrashState::purging;
}

bool Trash::is_still_copied(const Key& key) const {
    const auto found = entries_.find(key);
    return found != entries_.end() && found->second.is_being_copied &&
           !found->second.is_being_removed && !claimed_.contains(key.first) &&
           !arriving_.contains(key.first);
}

Task<> Trash::move_all() {
    is_moving_ = true;
    const std::vector<std::string> targets = move_targets();
    std::vector<Key> keys;
    TimeSlice slice(runtime_);
    const std::vector<Key> all = co_await keys_of({});
    for (const Key& key : all) {
        if (should_move(key, targets)) keys.push_back(key);
        if (slice.is_over()) co_await slice.yield();
    }
    if (!keys.empty())
        log_.write(LogLevel::info,
                   fmt::format("trash: moving {} log(s) off cordoned directories", keys.size()));
    auto each = [this, &keys](size_t i) { return try_move(keys[i]); };
    (void)co_await fan_out(runtime_, keys.size(), kParallelMoves, each);
    (void)co_await background_.sleep_for(kMovePassInterval);
    is_moving_ = false;
}

Task<Status> Trash::try_move(Key key) {
    if (background_.is_stopped()) co_return Status();
    (void)co_await read_details(key);
    // The cordon may have changed since the pass began.
    const std::vector<std::string> targets = move_targets();
    if (!should_move(key, targets)) co_return Status();
    Entry& entry = entries_.at(key);
    const std::string path = storage::kept_path(entry.log);
    Status moved = fail(ErrorCode::io_error, "it cannot be read");
    if (entry.details) {
        const ListedLog source = entry.details->log;
        entry.is_being_copied = true;
        moving_bytes_ += source.bytes;
        const Result<std::string> target = co_await choose_target(key, source, targets);
        if (target) moved = co_await move(key, *target);
        if (!target) moved = std::unexpected(target.error());
        moving_bytes_ -= source.bytes;
    }
    const auto found = entries_.find(key);
    if (found == entries_.end()) co_return Status();
    found->second.is_being_copied = false;
    if (moved || background_.is_stopped()) co_return Status();
    found->second.next_move = runtime_.now() + kMoveRetryInterval;
    if (next_move_warning_ > runtime_.now()) co_return Status();
    next_move_warning_ = found->second.next_move;
    log_.write(LogLevel::warning,
               fmt::format("trash: failed to move {} off its cordoned directory, will retry: {}",
                           path, moved.error().detail));
    co_return Status();
}

Task<Result<std::string>> Trash::choose_target(Key key,
                                               ListedLog source,
                                               std::vector<std::string> targets) {
    std::optional<std::string> best;
    int64_t most = moving_bytes_ - 1;
    for (const std::string& target : targets) {
        const Key there{key.first, target};
        (void)co_await read_details(there);
        if (const auto twin = entries_.find(there); twin != entries_.end()) {
            const std::optional<Details>& details = twin->second.details;
            if (details && !twin->second.is_being_removed && details->log.bytes == source.bytes &&
                details->log.last_epoch == source.last_epoch &&
                details->log.end_offset == source.end_offset)
                co_return target;
            continue;
        }
        if (directories_.at(target).sync_state->failure()) continue;
        const int64_t left = co_await headroom(target);
        if (left > most) best = target;
        most = std::max(most, left);
    }
    if (best) co_return *best;
    co_return fail(ErrorCode::no_space, "no other log directory has space for it");
}

std::string Trash::scratch_path(const storage::KeptLog& log) const {
    return storage::join_path(log.log_dir,
                              storage::deleted_directory_name(log.name, runtime_.random() | 1U));
}

Task<Status> Trash::discard(storage::KeptLog log) {
    FileSystem& files = services_.ports.files;
    storage::DirectorySync syncs(files, directories_.at(log.log_dir).sync_state);
    const std::string scratch = scratch_path(log);
    CO_TRY_STATUS(co_await files.rename(storage::kept_path(log), scratch));
    CO_TRY_STATUS(co_await syncs.sync_folder(log.log_dir));
    co_return co_await storage::remove_log_directory(files, scratch);
}

/// An undelete or a removal of the log does not wait for the move, which then drops its copy.
Task<Status> Trash::move(Key key, std::string target) {
    if (!is_still_copied(key)) co_return Status();
    FileSystem& files = services_.ports.files;
    const storage::KeptLog source = entries_.at(key).log;
    storage::KeptLog copy = source;
    copy.log_dir = target;
    const Key there{key.first, target};
    storage::DirectorySync syncs(files, directories_.at(target).sync_state);
    const bool has_twin = entries_.contains(there);
    if (!has_twin) {
        const std::string scratch = scratch_path(copy);
        Status copied = co_await copy_folder(services_, background_, syncs,
                                             storage::kept_path(source), scratch);
        const bool is_wanted = is_still_copied(key) && !entries_.contains(there);
        if (copied && is_wanted) copied = co_await files.rename(scratch, storage::kept_path(copy));
        if (!copied || !is_wanted) {
            (void)co_await storage::remove_log_directory(files, scratch);
            co_return is_wanted ? copied : Status();
        }
    }
    const Status synced = co_await syncs.sync_folder(target);
    if (!synced || !is_still_copied(key) ||
        failed_.contains(directories_.at(target).directory_id)) {
        if (!has_twin && !entries_.contains(there)) (void)co_await discard(copy);
        co_return synced;
    }
    if (has_twin && (!entries_.contains(there) || entries_.at(there).is_being_removed))
        co_return Status();
    Entry moved = std::move(entries_.extract(key).mapped());
    moved.log = copy;
    moved.is_being_copied = false;
    if (moved.details) moved.details->log.directory = directories_.at(target).directory_id;
    entries_.try_emplace(there, std::move(moved));
    // If this fails, the next start finds the source again.
    (void)co_await discard(source);
    co_return Status();
}

}  // namespace ottla::node
