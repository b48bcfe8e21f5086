// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/pending_file.h"

#include <algorithm>
#include <utility>

#include "storage/journal/journal_format.h"
#include "storage/segment/atomic_file.h"

namespace ottla::storage {
namespace {

/// The ring holds the newest durable group, the running commit and the window, with the padding of small pieces.
constexpr size_t kPendingChunks = 8;

}  // namespace

PendingFile::PendingFile(Runtime& runtime,
                         FileSystem& files,
                         std::string path,
                         const StorageSettings& settings)
    : files_(files),
      path_(std::move(path)),
      faults_(settings.faults),
      file_bytes_(round_up_to_block(std::min({kPendingChunks * settings.chunk_bytes,
                                              settings.chunk_budget_bytes, kMaxPendingFileBytes}))),
      eraser_(runtime) {}

Task<bool> PendingFile::open() {
    CHECK(file_ == nullptr, "the pending file is opened once");
    const OpenOptions options{.write = true,
                              .create = true,
                              .truncate = true,
                              .lane = IoLane::journal,
                              .stays_dirty = true};
    may_exist_ = true;
    auto opened = co_await files_.open(path_, options);
    if (!opened) co_return false;
    const auto reserved = co_await (*opened)->allocate(0, file_bytes_);
    if (!reserved && reserved.error().code != ErrorCode::invalid_argument) co_return false;
    zeros_ = Buffer::copy_of(std::string(kJournalBlockBytes, '\0'));
    file_ = *std::move(opened);
    co_return true;
}

Task<> PendingFile::release(uint64_t durable_group) {
    while (!starts_.empty() && starts_.front().group < durable_group) starts_.pop_front();
    co_return;
}

std::optional<uint64_t> PendingFile::allocate(const PendingHeader& header, size_t bytes) {
    // A light load keeps using the same few pages.
    if (starts_.empty()) end_ = 0;
    const uint64_t until_wrap = file_bytes_ - end_ % file_bytes_;
    const uint64_t position = bytes <= until_wrap ? end_ : end_ + until_wrap;
    const uint64_t needed_from = starts_.empty() ? position : starts_.front().position;
    if (position + bytes - needed_from > file_bytes_) return std::nullopt;
    if (header.offset == 0 && !faults_.planted("overwrite-pending-entries"))
        starts_.push_back({header.group, position});
    end_ = position + bytes;
    return position % file_bytes_;
}

Task<bool> PendingFile::write(PendingHeader header, Buffer entries) {
    CHECK(file_ != nullptr, "pieces are written only while the file is open");
    const size_t size = kPendingHeaderBytes + entries.size();
    const std::optional<uint64_t> position = allocate(header, round_up_to_block(size));
    if (!position) co_return false;
    Chain piece(encode_pending_header(header, entries.span()));
    piece.append(std::move(entries));
    // The kernel would read a block from the disk before it changes a part of it.
    piece.append(zeros_.slice(0, round_up_to_block(size) - size));
    CHECK(!writing_group_, "one piece is written at a time");
    writing_group_ = header.group;
    co_await eraser_.begin_write(*position, piece.size(), header.group);
    const auto written = co_await file_->write(*position, std::move(piece));
    writing_group_.reset();
    co_return written.has_value();
}

Task<Result<size_t>> PendingFile::erase_piece(uint64_t durable_group) {
    if (writing_group_ && *writing_group_ < durable_group) co_return fail(ErrorCode::would_block);
    if (file_ != nullptr) CO_TRY_STATUS(co_await eraser_.erase_piece(*file_, durable_group));
    co_return eraser_.pieces_before(durable_group);
}

Task<Status> PendingFile::remove() {
    if (!may_exist_) co_return Status();
    co_return co_await remove_file(files_, path_);
}

}  // namespace ottla::storage
