// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/stale_state.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/directory/directory_sums.h"
#include "storage/directory/guard.h"
#include "storage/directory/restoring_file.h"
#include "storage/directory/visible_catalogues.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/catalogue.h"

namespace ottla::storage {
namespace {

bool holds_records(std::string_view name) {
    return parse_journal_file(name) || parse_pending_file(name) || name == kSharedCommitFile;
}

bool is_stale(const DirectoryEntry& entry, const StateLocation& hidden, StaleState what) {
    if (entry.is_directory) return false;
    const std::string_view name = hidden.name_of(entry.name);
    if (name.starts_with(kCataloguePrefix) || name.starts_with(kRetiredPrefix) ||
        name.starts_with(kDroppedPrefix))
        return true;
    // A restored copy brings its own.
    if (entry.name == kVisibleCataloguesFile) return what != StaleState::proofs;
    // Beside a meta.properties, the restore that it marks has been replaced by other files.
    if (entry.name == kRestoringFile) return what != StaleState::everything;
    if (entry.name == kCleanShutdownFile || entry.name == kIncarnationFile)
        return what >= StaleState::proofs;
    return what == StaleState::everything && !name.empty() && entry.name != kDirectorySumsFile;
}

Task<Result<SetAsideWarning>> set_aside(DirectorySync& syncs,
                                        std::string directory,
                                        StateLocation from,
                                        std::vector<std::string> names,
                                        WallTime now) {
    if (names.empty()) co_return std::nullopt;
    const std::string prefix =
        join_path(directory, fmt::format("{}{}-", kSetAsidePrefix, now.value()));
    for (const std::string& name : names)
        CO_TRY_STATUS(co_await syncs.files().rename(from.path(name), prefix + name));
    CO_TRY_STATUS(co_await syncs.sync_folder(directory));
    if (from.folder != directory) CO_TRY_STATUS(co_await syncs.sync_folder(from.folder));
    co_return fmt::format(
        "set {} file(s) such as {} aside as {}*, because they do not fit the other files of this "
        "log directory. They may hold acknowledged records, which are not served. Delete them "
        "when you no longer need them",
        names.size(), from.path(names.front()), prefix);
}

}  // namespace

Task<Result<SetAsideWarning>> set_journals_aside(DirectorySync& syncs,
                                                 std::string directory,
                                                 StateLocation from,
                                                 WallTime now) {
    CO_TRY(const auto entries, co_await list_location(syncs.files(), from));
    std::vector<std::string> names;
    for (const DirectoryEntry& entry : entries) {
        if (holds_records(from.name_of(entry.name))) names.emplace_back(from.name_of(entry.name));
    }
    co_return co_await set_aside(syncs, directory, from, std::move(names), now);
}

Task<Result<SetAsideWarning>> discard_stale_state(DirectorySync& syncs,
                                                  std::string directory,
                                                  StaleState what,
                                                  WallTime now) {
    FileSystem& files = syncs.files();
    const StateLocation hidden = StateLocation::hidden(directory);
    CO_TRY(const auto entries, co_await files.list(directory));
    std::vector<std::string> kept;
    std::vector<std::string> removed;
    for (const DirectoryEntry& entry : entries) {
        const std::string_view name = hidden.name_of(entry.name);
        const bool has_audit_lines =
            what == StaleState::everything && entry.name == kAuditOutboxFile;
        if (holds_records(name) || has_audit_lines) {
            kept.emplace_back(name);
        } else if (is_stale(entry, hidden, what)) {
            removed.push_back(join_path(directory, entry.name));
        }
    }
    CO_TRY(SetAsideWarning warning, co_await set_aside(syncs, directory, hidden, kept, now));
    for (const std::string& path : removed) CO_TRY_STATUS(co_await remove_file(files, path));
    const bool has_hidden_guard =
        std::ranges::count(entries, kHiddenGuardFolder, &DirectoryEntry::name) != 0;
    if (has_hidden_guard)
        CO_TRY_STATUS(
            co_await remove_log_directory(files, join_path(directory, kHiddenGuardFolder)));
    // What a power cut brings back is removed again, and the clean shutdown syncs the directory.
    if (what == StaleState::hidden_guard) co_return warning;
    if (has_hidden_guard || !removed.empty()) CO_TRY_STATUS(co_await syncs.sync_folder(directory));
    if (std::ranges::count(entries, kDirectorySumsFile, &DirectoryEntry::name) == 0)
        co_return warning;
    // The checksums go last, because they show a start after a crash that the rest is stale.
    CO_TRY_STATUS(co_await remove_file(files, join_path(directory, kDirectorySumsFile)));
    CO_TRY_STATUS(co_await syncs.sync_folder(directory));
    co_return warning;
}

}  // namespace ottla::storage
