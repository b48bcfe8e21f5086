// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/interrupted_moves.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ranges>

#include "storage/directory/log_directory.h"
#include "storage/move/move_count.h"
#include "storage/segment/catalogue.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

struct Place {
    LogDirectory* directory = nullptr;
    Uuid topic_id;
    std::optional<LeaderEpoch> last_epoch;
    uint64_t moves = 0;
    bool is_current = false;  ///< the count is of its directory's generation
};

/// Of its last record, if the catalogue knows that.
std::optional<LeaderEpoch> last_epoch_of(const FoundLog& log) {
    if (!log.entry || log.end != log.entry->end) return std::nullopt;
    for (const EpochStart& one : std::views::reverse(log.entry->epochs)) {
        if (one.start < log.entry->end) return one.epoch;
    }
    return std::nullopt;
}

Error two_of(const TopicPartition& name, const Place& one, const Place& other) {
    return {ErrorCode::corrupt,
            fmt::format("{} exists in both {} and {} after an interrupted move, and the current "
                        "copy cannot be determined; keep the newer directory and move the other "
                        "one away",
                        log_directory_name(name), one.directory->path(), other.directory->path())};
}

}  // namespace

Task<Status> resolve_interrupted_moves(FileSystem& files,
                                       std::vector<LogDirectory*> directories,
                                       const LogDirectory** last_used) {
    std::map<TopicPartition, std::vector<Place>> places;
    for (LogDirectory* const directory : directories) {
        for (const FoundLog& log : directory->logs()) {
            places[log.name].push_back({directory, log.topic_id, last_epoch_of(log)});
        }
    }
    for (auto& [name, all] : places) {
        if (all.size() < 2) continue;
        for (Place& place : all) {
            const std::string folder = join_path(place.directory->path(), log_directory_name(name));
            if (last_used != nullptr) *last_used = place.directory;
            CO_TRY(const MoveCount count, co_await count_moves(files, folder));
            place.moves = count.moves;
            place.is_current = count.generation_id == place.directory->served().generation_id;
        }
        for (size_t i = 1; i < all.size(); ++i) {
            // Of another topic of that name: whoever knows the topics knows which one goes.
            if (all[i].topic_id != all[0].topic_id) continue;
            if (all[i].moves > all[0].moves) std::swap(all[0], all[i]);
            // A count of another generation proves nothing, but may be right: damaged sums begin a generation too.
            const bool is_newer = all[0].last_epoch && all[i].last_epoch > all[0].last_epoch;
            if (all[i].moves == all[0].moves || !all[0].is_current || is_newer) {
                co_return std::unexpected(two_of(name, all[0], all[i]));
            }
            // What brought them there is needed no more: the journals would miss the folder that goes.
            for (const Place& place : {all[0], all[i]}) {
                if (last_used != nullptr) *last_used = place.directory;
                CO_TRY_STATUS(co_await place.directory->finish_recovery());
            }
            CO_TRY_STATUS(co_await all[i].directory->remove_log(name));
        }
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
