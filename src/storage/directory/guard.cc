// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/guard.h"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include "storage/segment/atomic_file.h"
#include "storage/segment/catalogue.h"

namespace ottla::storage {
namespace {

/// One more than any release before 0.6.0 reads of a partition.metadata. All but the text is a hole.
constexpr uint64_t kBarrierBytes = (64ULL * 1024) + 1;
constexpr std::string_view kBarrierText =
    "This is not a partition. Ottla 0.6.0 or later is running here, or has not shut down cleanly.\n"
    "The folder ottla-journal holds acknowledged records, which older releases would lose.\n"
    "Delete neither folder. Run `ottla storage close DIR` with Ottla 0.6.0 or later.\n";

std::string barrier_path(const std::string& directory) {
    return join_path(join_path(directory, kBarrierFolder), kPartitionMetadataFile);
}

bool has_folder(std::span<const DirectoryEntry> entries, std::string_view name) {
    return std::ranges::any_of(entries, [name](const DirectoryEntry& entry) {
        return entry.is_directory && entry.name == name;
    });
}

Task<Status> ensure_folder(FileSystem& files, std::string path) {
    const Status made = co_await files.make_directory(path);
    co_return !made && made.error().code == ErrorCode::already_exists ? Status() : made;
}

}  // namespace

Guard Guard::visible(const std::string& directory) {
    return {GuardState::visible, StateLocation::guard(directory), StateLocation::guard(directory)};
}

Task<Result<Guard>> find_guard(FileSystem& files,
                               std::string directory,
                               std::span<const DirectoryEntry> entries) {
    if (has_folder(entries, kBarrierFolder)) {
        const auto barrier = co_await files.status(barrier_path(directory));
        if (!barrier && barrier.error().code != ErrorCode::not_found)
            co_return std::unexpected(barrier.error());
        if (barrier && barrier->size >= kBarrierBytes) co_return Guard::visible(directory);
    }
    const StateLocation hidden = StateLocation::hidden(directory);
    if (has_folder(entries, kHiddenGuardFolder))
        co_return Guard{GuardState::hidden, hidden, hidden};
    const bool has_hidden_journal = std::ranges::any_of(entries, [&hidden](const auto& entry) {
        return parse_journal_file(hidden.name_of(entry.name)).has_value();
    });
    const bool has_lost_barrier = has_folder(entries, kGuardFolder) && !has_hidden_journal;
    co_return Guard{GuardState::none, has_lost_barrier ? StateLocation::guard(directory) : hidden,
                    hidden};
}

Task<Status> raise_guard(DirectorySync& syncs, std::string directory, Buffer catalogue) {
    FileSystem& files = syncs.files();
    const StateLocation guard = StateLocation::guard(directory);
    CO_TRY_STATUS(co_await ensure_folder(files, guard.folder));
    CO_TRY(const auto leftovers, co_await files.list(guard.folder));
    for (const DirectoryEntry& entry : leftovers) {
        if (!entry.is_directory) CO_TRY_STATUS(co_await remove_file(files, guard.path(entry.name)));
    }
    CO_TRY_STATUS(co_await syncs.write_file(guard.path(kRecoveredCatalogue), catalogue));
    CO_TRY_STATUS(co_await syncs.sync_folder(guard.folder));
    CO_TRY_STATUS(co_await ensure_folder(files, join_path(directory, kBarrierFolder)));
    CO_TRY_STATUS(co_await syncs.sync_folder(directory));
    const OpenOptions options{.write = true, .create = true, .truncate = true};
    CO_TRY(const auto barrier, co_await files.open(barrier_path(directory), options));
    CO_TRY_STATUS(co_await barrier->write(0, Buffer::copy_of(kBarrierText)));
    co_return co_await sync_barrier(syncs, std::move(directory));
}

Task<Status> sync_barrier(DirectorySync& syncs, std::string directory) {
    const OpenOptions options{.write = true};
    CO_TRY(const auto barrier, co_await syncs.files().open(barrier_path(directory), options));
    CO_TRY_STATUS(co_await syncs.resize_and_sync(*barrier, kBarrierBytes));
    co_return co_await syncs.sync_folder(join_path(directory, kBarrierFolder));
}

Task<Status> keep_catalogues(DirectorySync& syncs, std::string directory) {
    const StateLocation guard = StateLocation::guard(directory);
    const StateLocation hidden = StateLocation::hidden(directory);
    CO_TRY(const auto entries, co_await syncs.files().list(guard.folder));
    for (const DirectoryEntry& entry : entries) {
        if (!is_catalogue_file(entry.name) || entry.name == kRecoveredCatalogue) continue;
        CO_TRY(const Buffer bytes,
               co_await read_file(syncs.files(), guard.path(entry.name), kMaxCatalogueBytes));
        CO_TRY_STATUS(co_await syncs.write_file(hidden.path(entry.name), bytes));
    }
    co_return co_await syncs.sync_folder(directory);
}

Task<Status> lower_guard(DirectorySync& syncs, std::string directory) {
    for (const std::string_view folder : {kBarrierFolder, kGuardFolder}) {
        CO_TRY_STATUS(co_await remove_log_directory(syncs.files(), join_path(directory, folder)));
        CO_TRY_STATUS(co_await syncs.sync_folder(directory));
    }
    co_return Status();
}

Task<Result<std::vector<DirectoryEntry>>> list_location(FileSystem& files, StateLocation location) {
    auto entries = co_await files.list(location.folder);
    if (!entries && entries.error().code == ErrorCode::not_found)
        co_return std::vector<DirectoryEntry>();
    co_return entries;
}

}  // namespace ottla::storage
