// SPDX-License-Identifier: Apache-2.0
#include "features/console/history/history_store.h"

#include <fmt/format.h>

#include <utility>

#include "config/node_facts.h"
#include "ottla/log.h"
#include "ottla/workers.h"
#include "storage/directory/log_store.h"
#include "storage/segment/atomic_file.h"

namespace ottla::console::history {

std::optional<std::string> HistoryStore::directory() const {
    for (const storage::DirectoryUse& use : services_.store.uses(/*with_logs=*/false)) {
        if (!use.is_offline) return use.log_dir;
    }
    return std::nullopt;
}

Task<Result<SavedHistory>> HistoryStore::read(std::string path) {
    CO_TRY(const Buffer bytes,
           co_await storage::read_file(services_.ports.files, path, kMaxHistoryFileBytes));
    auto decode = [&bytes] { return decode_history(bytes); };
    CO_TRY(SavedHistory history, co_await run_on_worker(services_.ports.runtime, decode));
    if (history.cluster_id != services_.node.cluster_id || history.broker != services_.node.id)
        co_return fail(ErrorCode::malformed, "it belongs to another broker or cluster");
    co_return history;
}

Task<std::optional<SavedHistory>> HistoryStore::load() {
    const std::optional<std::string> folder = directory();
    if (!folder) co_return std::nullopt;
    const std::string path = fmt::format("{}/{}", *folder, kHistoryFile);
    Result<SavedHistory> history = co_await read(path);
    if (history) co_return *std::move(history);
    if (history.error().code != ErrorCode::not_found)
        services_.log.write(LogLevel::warning,
                            fmt::format("the console's history starts empty, because {} cannot be "
                                        "used: {}",
                                        path, history.error().detail));
    co_return std::nullopt;
}

Task<Status> HistoryStore::write(std::string folder, Buffer content) {
    // The last free space of a disk is for the journals and the metadata log.
    constexpr uint64_t kMinFreeBytes = 4UZ * 1024 * 1024;
    FileSystem& files = services_.ports.files;
    CO_TRY(const DiskSpace space, co_await files.space(folder));
    if (space.size > 0 && space.free < kMinFreeBytes + (4 * content.size()))
        co_return fail(ErrorCode::no_space, "the disk is full");
    const std::string path = fmt::format("{}/{}", folder, kHistoryFile);
    const Status replaced = co_await storage::replace_file(files, path, content);
    if (!replaced) (void)co_await storage::remove_file(files, path + ".tmp");
    co_return replaced;
}

Task<size_t> HistoryStore::save(SavedHistory history) {
    auto encode = [&history] { return encode_history(std::exchange(history, {})); };
    const Buffer content = co_await run_on_worker(services_.ports.runtime, encode);
    const std::optional<std::string> folder = directory();
    if (!folder) co_return content.size();
    const Status written = co_await write(*folder, content);
    if (!written && !has_failed_)
        services_.log.write(LogLevel::warning,
                            fmt::format("failed to save the console's history in {}, so a restart "
                                        "loses its latest part: {}",
                                        *folder, written.error().detail));
    has_failed_ = !written;
    co_return content.size();
}

}  // namespace ottla::console::history
