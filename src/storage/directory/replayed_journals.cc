// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/replayed_journals.h"

#include <fmt/format.h>

#include <limits>
#include <set>
#include <tuple>
#include <utility>

#include "storage/journal/journal_replay.h"
#include "storage/segment/atomic_file.h"

namespace ottla::storage {
namespace {

constexpr uint64_t kMuchSpace = 1024ULL * 1024 * 1024;

/// The next start tries again.
Task<> remove_files(FileSystem& files, std::vector<std::string> paths) {
    for (const std::string& path : paths) std::ignore = co_await remove_file(files, path);
}

/// Their blocks are freed behind the start (5 to 20 ms a file), unless somebody may need them.
Task<Status> drop_journals(Runtime& runtime,
                           DirectorySync& syncs,
                           StateLocation location,
                           std::vector<std::string> paths,
                           Intact /*proof*/) {
    FileSystem& files = syncs.files();
    CO_TRY(const auto entries, co_await files.list(location.folder));
    std::set<std::string> dropped;
    for (const DirectoryEntry& entry : entries) {
        if (location.name_of(entry.name).starts_with(kDroppedPrefix))
            dropped.insert(join_path(location.folder, entry.name));
    }
    uint64_t bytes = 0;
    for (std::string& path : paths) {
        CO_TRY(const FileStatus status, co_await files.status(path));
        bytes += status.size;
        const std::string name = location.path(fmt::format("{}{}", kDroppedPrefix, dropped.size()));
        const Status renamed = co_await files.rename(path, name);
        if (renamed) dropped.insert(name);
        // A new name may want space that there is not.
        if (!renamed) CO_TRY_STATUS(co_await remove_file(files, path));
    }
    CO_TRY_STATUS(co_await syncs.sync_folder(location.folder));
    if (dropped.empty()) co_return Status();
    CO_TRY(const DiskSpace space, co_await files.space(location.folder));
    auto removing = remove_files(files, {dropped.begin(), dropped.end()});
    if (space.free < kMuchSpace + bytes) {
        co_await std::move(removing);
    } else {
        runtime.spawn(std::move(removing));
    }
    co_return Status();
}

}  // namespace

/// A file of a journal that is missing, or has become zeros, is one that was never used, as far as the rest of the
/// journal can tell; the catalogue knows better. A stop that was cut off has retired markers.
Status check_journals(const FoundJournals& found, const KnownLogs& known, const Guard& guard) {
    if (guard.state == GuardState::none) return {};
    std::map<uint64_t, uint64_t> newest;
    for (const JournalChain& chain : found.chains) {
        const GroupHeader& last = chain.groups.back().header;
        newest[chain.journal_id] = last.sequence;
        const std::optional<uint64_t> covered = known.covered_through(chain.journal_id);
        // Older releases told the operator to remove the catalogues.
        const bool was_removed = covered == 0 && guard.state == GuardState::hidden;
        if (!covered || was_removed || *covered + 1 >= last.oldest_needed) continue;
        return fail(ErrorCode::corrupt,
                    fmt::format("{} is missing or older than its journal, which no longer has the "
                                "groups {} to {}: acknowledged records may be missing",
                                guard.catalogues.path(catalogue_file_name(chain.shard)),
                                *covered + 1, last.oldest_needed - 1));
    }
    for (const uint64_t id : found.retired) newest[id] = std::numeric_limits<uint64_t>::max();
    const auto shortened = known.find_shortened(newest);
    if (!shortened) return {};
    const std::string there = shortened->end == 0
                                  ? std::string("it is now missing")
                                  : fmt::format("it now ends at group {}", shortened->end);
    return fail(
        ErrorCode::corrupt,
        fmt::format("{}*: journal {:016x} had reached group {} when its catalogue was written, but "
                    "{}: acknowledged records are missing",
                    guard.journals.path(kJournalPrefix), shortened->journal_id, shortened->group,
                    there));
}

ReplayedJournals::ReplayedJournals(const FoundJournals& found) : paths_(found.paths) {
    for (const JournalChain& chain : found.chains) ids_[chain.shard] = chain.journal_id;
}

/// From the first marker on a crash may leave any subset of the files: they count as applied.
Task<Status> ReplayedJournals::retire(Runtime& runtime, DirectorySync& syncs, Guard guard) {
    const StateLocation& location = guard.journals;
    for (const auto& [shard, journal_id] : ids_) {
        CO_TRY(Intact proof, syncs.prove_intact());
        CO_TRY_STATUS(
            co_await retire_journal(syncs, location, shard, journal_id, std::move(proof)));
    }
    // The guard replaces whatever else a clean stop has left.
    if (guard.state == GuardState::none && paths_.empty()) co_return Status();
    CO_TRY(Intact proof, syncs.prove_intact());
    auto dropping =
        drop_journals(runtime, syncs, location, std::exchange(paths_, {}), std::move(proof));
    CO_TRY_STATUS(co_await std::move(dropping));
    co_return co_await remove_retired_markers(syncs.files(), location);
}

}  // namespace ottla::storage
