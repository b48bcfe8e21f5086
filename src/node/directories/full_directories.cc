// SPDX-License-Identifier: Apache-2.0
#include "node/directories/full_directories.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

#include "storage/segment/atomic_file.h"

namespace ottla::node {

namespace {

constexpr uint64_t kMaxWantedBytes = 64ULL * 1024 * 1024;
constexpr Duration kSpaceCheckInterval = std::chrono::milliseconds(500);
/// If no directory looks full, the next start may fail in the same way.
constexpr Duration kBlindRestartDelay = std::chrono::seconds(30);

Task<bool> has_space(FileSystem& files, std::string path) {
    auto space = co_await files.space(path);
    while (!space && space.error().code == ErrorCode::not_found && path.size() > 1) {
        path = storage::parent_path(path);  // There was no space to create it.
        space = co_await files.space(path);
    }
    if (!space || space->free < std::min(space->size / 16, kMaxWantedBytes)) co_return false;
    // A quota or a lack of inodes shows only in a write.
    const std::string probe = path + "/.ottla-space-probe";
    const Status written =
        co_await storage::write_file(files, probe, Buffer::copy_of(std::string(4096, 'x')));
    (void)co_await storage::remove_file(files, probe);
    co_return written.has_value();
}

}  // namespace

Task<> restart_when_space_is_freed(Lifecycle& lifecycle, std::vector<std::string> paths) {
    const Gate::Pass pass = lifecycle.background().enter();
    if (!pass) co_return;
    std::vector<std::string> full;
    for (const std::string& path : paths) {
        const bool is_usable = co_await has_space(lifecycle.ports().files, path);
        if (!is_usable) full.push_back(path);
    }
    const Instant earliest =
        lifecycle.runtime().now() + (full.empty() ? kBlindRestartDelay : Duration());
    if (full.empty()) full = std::move(paths);
    while (!lifecycle.retries().is_over()) {
        co_await lifecycle.sleep_for(kSpaceCheckInterval);
        if (lifecycle.runtime().now() < earliest) continue;
        for (const std::string& path : full) {
            const bool is_usable = co_await has_space(lifecycle.ports().files, path);
            if (!is_usable || lifecycle.retries().is_over()) continue;
            lifecycle.fail_with({ErrorCode::rebootstrap_required,
                                 fmt::format("log directory {} has space again", path)});
        }
    }
}

}  // namespace ottla::node
