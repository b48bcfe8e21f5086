// SPDX-License-Identifier: Apache-2.0
#include "audit/file_sink.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/numbers.h"
#include "storage/segment/atomic_file.h"

namespace ottla::audit {

namespace {

constexpr size_t kSuffixDigits = 10;

/// The last write, and at least one whole line before it.
Task<Result<std::string>> read_tail(File& file) {
    const size_t size = std::min<uint64_t>(file.opened_size(), 2 * kMaxWriteBytes);
    if (size == 0) co_return std::string();
    const BlockRef block = make_block(size);
    CO_TRY(const size_t count, co_await file.read(file.opened_size() - size, size, block));
    co_return std::string(as_text({block->data(), count}));
}

/// Sectors that a power cut lost read as zeros, which no line contains.
size_t intact_bytes(std::string_view tail) {
    const size_t last_write = tail.size() - std::min(tail.size(), kMaxWriteBytes);
    return tail.substr(0, tail.find('\0', last_write)).rfind('\n') + 1;
}

}  // namespace

Task<Result<std::vector<std::string>>> rotated_files(FileSystem& files, std::string path) {
    const std::string prefix = path.substr(path.rfind('/') + 1) + ".";
    CO_TRY(const auto entries, co_await files.list(storage::parent_path(path)));
    std::vector<std::string> paths;
    for (const DirectoryEntry& entry : entries) {
        if (!entry.name.starts_with(prefix)) continue;
        const std::string suffix = entry.name.substr(prefix.size());
        if (suffix.size() == kSuffixDigits && whole_number<uint64_t>(suffix)) {
            paths.push_back(fmt::format("{}.{}", path, suffix));
        }
    }
    co_return paths;
}

Task<Result<Resumed>> FileSink::open() {
    CO_TRY_STATUS(co_await open_current());
    CO_TRY(std::string tail, co_await read_tail(*file_));
    const bool may_be_first_write = tail.size() <= kMaxWriteBytes &&
                                    (tail.empty() || tail.front() == '{' || tail.front() == '\0');
    const size_t intact = intact_bytes(tail);
    Resumed resumed{.discarded_bytes = tail.size() - intact};
    tail.resize(intact);
    size_ -= resumed.discarded_bytes;
    if (const std::optional<Link> head = last_link(tail)) {
        resumed.head = *head;
    } else if (size_ == 0 && may_be_first_write) {
        CO_TRY(resumed.head, co_await head_of_rotated());
    } else {
        co_return fail(ErrorCode::invalid_config, "the file exists and is not an audit log");
    }
    CO_TRY_STATUS(co_await file_->truncate(size_));
    CO_TRY_STATUS(co_await file_->sync());
    co_return resumed;
}

Task<Status> FileSink::open_current() {
    constexpr OpenOptions kAppend{.write = true, .create = true};
    CO_TRY(auto file, co_await files_.open(options_.path, kAppend));
    CO_TRY_STATUS(co_await files_.sync_directory(storage::parent_path(options_.path)));
    size_ = file->opened_size();
    file_ = std::move(file);
    co_return Status();
}

Task<Result<Link>> FileSink::head_of_rotated() {
    CO_TRY(const auto rotated, co_await rotated_files(files_, options_.path));
    if (rotated.empty()) co_return Link();
    CO_TRY(const auto file, co_await files_.open(rotated.back(), OpenOptions()));
    CO_TRY(const std::string tail, co_await read_tail(*file));
    co_return last_link(tail).value_or(Link());
}

Task<Status> FileSink::flush() {
    while (!pending_.empty()) {
        if (file_ && size_ >= options_.rotate_bytes) CO_TRY_STATUS(co_await rotate());
        if (file_) CO_TRY_STATUS(co_await check_in_place());
        if (!file_) CO_TRY_STATUS(co_await open_current());
        // After a failed write or sync the same bytes are written to the same place again.
        const Buffer lines = Buffer::copy_of(next_write());
        CO_TRY_STATUS(co_await file_->write_and_sync(size_, Chain(lines)));
        size_ += lines.size();
        pending_.erase(0, lines.size());
    }
    co_return Status();
}

/// Fails once, so that the node warns; the next flush goes on in whatever has the name then.
Task<Status> FileSink::check_in_place() {
    const auto found = co_await files_.status(options_.path);
    if (found && found->size >= size_) co_return Status();
    if (!found && found.error().code != ErrorCode::not_found)
        co_return std::unexpected(found.error());
    file_.reset();
    co_return fail(ErrorCode::not_found, "the file was removed or truncated by another process");
}

Task<Status> FileSink::rotate() {
    CO_TRY(auto rotated, co_await rotated_files(files_, options_.path));
    const uint64_t newest =
        rotated.empty() ? 0
                        : *whole_number<uint64_t>(rotated.back().substr(options_.path.size() + 1));
    rotated.push_back(fmt::format("{}.{:0{}}", options_.path, newest + 1, kSuffixDigits));
    const Status renamed = co_await files_.rename(options_.path, rotated.back());
    // If somebody has moved the file away, the log goes on in a new one.
    if (!renamed && renamed.error().code != ErrorCode::not_found) co_return renamed;
    file_.reset();
    CO_TRY_STATUS(co_await files_.sync_directory(storage::parent_path(options_.path)));
    for (size_t i = 0; i + options_.kept < rotated.size(); ++i) {
        CO_TRY_STATUS(co_await storage::remove_file(files_, rotated[i]));
    }
    co_return Status();
}

}  // namespace ottla::audit
