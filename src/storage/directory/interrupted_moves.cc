// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/interrupted_moves.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <tuple>

#include "storage/directory/log_directory.h"
#include "storage/directory/torn_copy.h"
#include "storage/move/move_count.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"
#include "storage/segment/leader_epochs.h"

namespace ottla::storage {
namespace {

struct Place {
    LogDirectory* directory = nullptr;
    Uuid topic_id;
    uint64_t moves = 0;
    bool is_current = false;  ///< the count is of its directory's generation
    std::string folder{};
};

/// Of the last segment that has a batch. No catalogue need know the batches that were written just before a crash.
Task<Result<ValidPrefix>> read_last_segment(FileSystem& files, std::string folder) {
    CO_TRY(const auto entries, co_await files.list(folder));
    std::set<Offset, std::greater<>> bases;
    for (const DirectoryEntry& entry : entries) {
        if (const auto base = parse_offset_file(entry.name, kLogSuffix)) bases.insert(*base);
    }
    for (const Offset base : bases) {
        const std::string path = join_path(folder, offset_file_name(base, kLogSuffix));
        CO_TRY(const ValidPrefix valid, co_await find_valid_prefix(files, path, base));
        if (valid.bytes > 0) co_return valid;
    }
    co_return ValidPrefix{.end = bases.empty() ? Offset{0} : *bases.begin()};
}

/// Whether the log in `folder` began a later leader epoch before the end of `other`, and so has other records there.
/// Without readable epochs it may have.
Task<Result<bool>> diverges_from(FileSystem& files, std::string folder, ValidPrefix other) {
    if (other.bytes == 0) co_return false;
    const auto text =
        co_await read_file(files, join_path(folder, kLeaderEpochFile), kMaxEpochFileBytes);
    if (!text && text.error().code == ErrorCode::not_found) co_return true;
    if (!text) co_return std::unexpected(text.error());
    const auto epochs = LeaderEpochs::parse(text->text());
    co_return !epochs || epochs->epoch_at(other.end - 1) > other.last_epoch;
}

Error two_of(const TopicPartition& name, const Place& one, const Place& other) {
    return {ErrorCode::corrupt,
            fmt::format("{} exists in both {} and {}, after an interrupted move or the return of "
                        "a disk that was given up, and the current copy cannot be determined; "
                        "keep the newer directory and move the other one away",
                        log_directory_name(name), one.directory->path(), other.directory->path())};
}

/// `returned` is null if either of them may have been given up.
Error outdated(const TopicPartition& name,
               const Place& moved,
               const Place& other,
               const LogDirectory* returned) {
    return {ErrorCode::corrupt,
            fmt::format("{} exists in both {} and {}, which may have records that the first "
                        "lacks. If {} was given up, empty it before you use it again",
                        log_directory_name(name), moved.directory->path(), other.directory->path(),
                        returned != nullptr ? returned->path() : "one of them")};
}

}  // namespace

Task<Status> resolve_interrupted_moves(FileSystem& files,
                                       std::vector<LogDirectory*> directories,
                                       const LogDirectory** last_used,
                                       std::set<std::string> returned) {
    const auto use = [last_used](const LogDirectory* directory) {
        if (last_used != nullptr) *last_used = directory;
    };
    std::map<TopicPartition, std::vector<Place>> places;
    for (LogDirectory* const directory : directories) {
        for (const FoundLog& log : directory->logs()) {
            places[log.name].push_back({directory, log.topic_id});
        }
    }
    // Nothing is erased before all are judged, because one log can show that its whole directory is outdated.
    std::vector<std::tuple<TopicPartition, LogDirectory*, LogDirectory*>> finished;
    for (auto& [name, all] : places) {
        if (all.size() < 2) continue;
        for (Place& place : all) {
            place.folder = join_path(place.directory->path(), log_directory_name(name));
            use(place.directory);
            CO_TRY(const MoveCount count, co_await count_moves(files, place.folder));
            place.moves = count.moves;
            place.is_current = count.generation_id == place.directory->served().generation_id;
        }
        for (size_t i = 1; i < all.size(); ++i) {
            // Of another topic of that name: whoever knows the topics knows which one goes.
            if (all[i].topic_id != all[0].topic_id) continue;
            if (all[i].moves > all[0].moves) std::swap(all[0], all[i]);
            const bool moved_returned = returned.contains(all[0].directory->path());
            const bool other_returned = returned.contains(all[i].directory->path());
            const LogDirectory* const suspect =
                moved_returned == other_returned ? nullptr : all[moved_returned ? 0 : i].directory;
            const auto refuse = [&](Error error) {
                if (suspect != nullptr) use(suspect);
                return std::unexpected(std::move(error));
            };
            // A count of another generation proves nothing, but may be right: damaged sums begin a generation too.
            if (all[i].moves == all[0].moves || !all[0].is_current)
                co_return refuse(two_of(name, all[0], all[i]));
            // Otherwise the source has other records only if the log was truncated after its move.
            if (moved_returned || other_returned) {
                use(all[i].directory);
                CO_TRY(const ValidPrefix other, co_await read_last_segment(files, all[i].folder));
                use(all[0].directory);
                CO_TRY(const ValidPrefix moved, co_await read_last_segment(files, all[0].folder));
                CO_TRY(const bool diverges, co_await diverges_from(files, all[0].folder, other));
                if (diverges || other.end > moved.end ||
                    (moved.bytes > 0 && other.last_epoch > moved.last_epoch))
                    co_return refuse(outdated(name, all[0], all[i], suspect));
            }
            finished.emplace_back(name, all[0].directory, all[i].directory);
        }
    }
    for (const auto& [name, target, source] : finished) {
        // What brought them there is needed no more: the journals would miss the folder that goes.
        for (LogDirectory* const directory : {target, source}) {
            use(directory);
            CO_TRY_STATUS(co_await directory->finish_recovery());
        }
        CO_TRY_STATUS(co_await source->remove_log(name));
    }
    co_return Status();
}

std::optional<std::string> find_copy_without_log(const LogDirectory& directory,
                                                 const std::vector<LogDirectory*>& all) {
    if (directory.was_clean()) return std::nullopt;
    for (const FoundCopy& copy : directory.copies()) {
        const auto has_log = [&copy](const LogDirectory* one) {
            return std::ranges::binary_search(one->logs(), copy.name, {}, &FoundLog::name);
        };
        if (std::ranges::none_of(all, has_log)) return copy.path;
    }
    return std::nullopt;
}

}  // namespace ottla::storage
