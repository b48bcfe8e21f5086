// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/replayed_file.h"

#include <algorithm>
#include <utility>

#include "storage/segment/atomic_file.h"

namespace ottla::storage {

Task<Status> ReplayedFile::open(bool may_create) {
    unlink();
    if (file_ != nullptr) co_return Status();
    OpenOptions options;
    options.write = true;
    options.create = may_create;
    CO_TRY(file_, co_await files_.open(path_, options));
    ++among_.open;
    // Later nobody but us has changed it.
    if (!std::exchange(opened_, true)) size_ = file_->opened_size();
    co_return Status();
}

void ReplayedFile::rest() {
    if (among_.open > among_.most) close();
    if (file_ != nullptr && !is_linked()) files_.observe(*this);
}

void ReplayedFile::close() {
    unlink();
    if (file_ != nullptr) --among_.open;
    file_.reset();
}

Task<Result<Buffer>> ReplayedFile::read(uint64_t position, uint64_t length) {
    BlockRef block = make_block(length);
    CO_TRY(const size_t got, co_await file_->read(position, length, block));
    co_return Buffer{std::move(block), 0, got};
}

Task<Status> ReplayedFile::write(uint64_t position, Chain bytes) {
    const uint64_t end = position + bytes.size();
    CO_TRY([[maybe_unused]] size_t written, co_await file_->write(position, std::move(bytes)));
    resized_ = resized_ || end > size_;
    size_ = std::max(size_, end);
    co_return Status();
}

Task<Status> ReplayedFile::write_end(uint64_t position, Chain bytes) {
    const uint64_t end = position + bytes.size();
    // Never shorter than `end`, even for a moment: after a power cut, the next replay may find a
    // catalogue that calls these bytes synced, and not write them again.
    if (size_ > end) CO_TRY_STATUS(co_await resize(end));
    CO_TRY_STATUS(co_await write(position, std::move(bytes)));
    co_return co_await end_at(end);
}

Task<Status> ReplayedFile::end_at(uint64_t size) {
    if (size_ != size) co_return co_await resize(size);
    if (std::exchange(resized_, true)) co_return Status();
    co_return co_await resize_anew(*file_, size);
}

Task<Status> ReplayedFile::resize(uint64_t size) {
    CO_TRY([[maybe_unused]] size_t done, co_await file_->truncate(size));
    size_ = size;
    resized_ = true;
    co_return Status();
}

Task<Status> ReplayedFile::check(DirectorySync& syncs) {
    unlink();
    if (file_ == nullptr) co_return co_await syncs.sync_file(path_, SyncBy::syncfs);
    CO_TRY_STATUS(co_await syncs.sync_file(*file_, SyncBy::syncfs));
    close();
    co_return Status();
}

}  // namespace ottla::storage
