// SPDX-License-Identifier: Apache-2.0
#include "storage/segment/atomic_file.h"

#include <fmt/format.h>

#include "storage/segment/directory_sync.h"

namespace ottla::storage {

std::string parent_path(const std::string& path) {
    const size_t slash = path.rfind('/');
    if (slash == std::string::npos) return ".";
    return slash == 0 ? "/" : path.substr(0, slash);
}

Task<Status> write_file(FileSystem& files, std::string path, Buffer content) {
    DirectorySync syncs(files);
    co_return co_await syncs.write_file(std::move(path), std::move(content));
}

Task<Status> replace_file(FileSystem& files, std::string path, Buffer content) {
    DirectorySync syncs(files);
    co_return co_await syncs.replace_file(std::move(path), std::move(content));
}

Task<Result<Buffer>> read_file(FileSystem& files,
                               std::string path,
                               uint64_t at_most,
                               CacheUse cache_use) {
    CO_TRY(std::unique_ptr<File> file, co_await files.open(path, OpenOptions{}));
    const uint64_t size = file->opened_size();
    if (size > at_most) {
        co_return fail(
            ErrorCode::invalid_argument,
            fmt::format("{} has {} bytes, more than the limit of {}", path, size, at_most));
    }
    if (size == 0) co_return Buffer{};
    BlockRef block = make_block(size);
    const auto work = std::make_shared<ReadWork>();
    work->cache_use = cache_use;
    CO_TRY(const size_t got, co_await file->read(0, size, block, 0, work));
    co_return Buffer{std::move(block), 0, got};
}

Task<Status> remove_file(FileSystem& files, std::string path) {
    const Status done = co_await files.unlink(path);
    if (!done && done.error().code != ErrorCode::not_found) co_return done;
    co_return Status();
}

Task<Status> resize_anew(File& file, uint64_t size) {
    CO_TRY([[maybe_unused]] size_t longer, co_await file.truncate(size + 1));
    CO_TRY([[maybe_unused]] size_t exact, co_await file.truncate(size));
    co_return Status();
}

Task<Status> remove_log_directory(FileSystem& files, std::string path) {
    const auto entries = co_await files.list(path);
    if (!entries && entries.error().code == ErrorCode::not_found) co_return Status();
    if (!entries) co_return std::unexpected(entries.error());
    for (const DirectoryEntry& entry : *entries) {
        CO_TRY_STATUS(co_await remove_file(files, fmt::format("{}/{}", path, entry.name)));
    }
    co_return co_await files.remove_directory(path);
}

}  // namespace ottla::storage
