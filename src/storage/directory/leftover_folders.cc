// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/leftover_folders.h"

#include <tuple>
#include <utility>

#include "base/time_slice.h"
#include "storage/directory/kept_folder.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

constexpr size_t kMaxRemovalsBeforeStart = 32;
constexpr uint64_t kSpaceToWait = 1024ULL * 1024 * 1024;

/// Ends early when the owner drops `paths`. The next start tries again.
Task<> remove_directories(FileSystem& files, std::weak_ptr<std::vector<std::string>> paths) {
    while (const auto left = paths.lock()) {
        if (left->empty()) co_return;
        std::ignore = co_await remove_log_directory(files, left->back());
        left->pop_back();
    }
}

}  // namespace

Task<Status> LeftoverFolders::remove(Ports ports, std::string directory) {
    CO_TRY(const auto entries, co_await ports.files.list(directory));
    std::vector<std::string> paths;
    TimeSlice slice(ports.runtime);
    for (const DirectoryEntry& entry : entries) {
        if (slice.is_over()) co_await slice.yield();
        const auto name = entry.is_directory ? parse_log_directory(entry.name) : std::nullopt;
        if (!name || name->kind != LogDirectoryKind::deleted) continue;
        if (parse_kept_folder(directory, entry.name)) continue;  // The trash decides.
        if (entry.name == deleted_directory_name(name->log, 0)) {
            // The next replay may need this name again.
            CO_TRY_STATUS(
                co_await remove_log_directory(ports.files, join_path(directory, entry.name)));
        } else {
            paths.push_back(join_path(directory, entry.name));
        }
    }
    if (paths.size() > kMaxRemovalsBeforeStart) {
        CO_TRY(const DiskSpace space, co_await ports.files.space(directory));
        if (space.free >= kSpaceToWait) {
            pending_ = std::make_shared<std::vector<std::string>>(std::move(paths));
            ports.runtime.spawn(remove_directories(ports.files, pending_));
            co_return Status();
        }
    }
    for (const std::string& path : paths)
        CO_TRY_STATUS(co_await remove_log_directory(ports.files, path));
    co_return Status();
}

}  // namespace ottla::storage
