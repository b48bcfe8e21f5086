// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/full_disks.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "health/node.h"

namespace ottla::node {

Task<> FullDisks::measure(std::vector<std::string> paths, int64_t reserve_bytes) {
    const Instant deadline = runtime_.now() + std::chrono::milliseconds(250);
    const auto is_pending = [this](const std::string& path) { return measuring_.contains(path); };
    std::erase_if(paths, is_pending);
    for (const std::string& path : paths) {
        Gate::Pass inside = background_.enter();
        if (!inside) co_return;
        measuring_.insert(path);
        runtime_.spawn(measure_one(path, reserve_bytes, std::move(inside)));
    }
    while (std::ranges::any_of(paths, is_pending) && runtime_.now() < deadline)
        (void)co_await with_deadline(runtime_, measured_.wait(), deadline);
}

Task<> FullDisks::measure_one(std::string path,
                              int64_t reserve_bytes,
                              [[maybe_unused]] Gate::Pass inside) {
    health::Disk disk{.directory = path, .reserve_bytes = reserve_bytes};
    const Result<DiskSpace> space = co_await files_.space(path);
    if (space) {
        disk.total_bytes = static_cast<int64_t>(std::min<uint64_t>(space->size, INT64_MAX));
        disk.free_bytes = static_cast<int64_t>(std::min<uint64_t>(space->free, INT64_MAX));
    }
    full_.erase(path);
    if (health::is_full(disk)) full_.insert(path);
    measuring_.erase(path);
    measured_.notify_all();
}

}  // namespace ottla::node
