// SPDX-License-Identifier: Apache-2.0
#include "storage/segment/segment_file.h"

#include <algorithm>

#include "storage/segment/atomic_file.h"

namespace ottla::storage {

namespace {

/// From here on a read takes whole blocks.
constexpr size_t kMinAlignedRead = 64UZ * 1024;
/// What a shard copies out of the page cache itself; more of it is for the I/O threads.
constexpr size_t kMaxInlineRead = 256UZ * 1024;

/// Memory for a read. A large one takes whole blocks of the file into aligned memory, so that it can go
/// past the page cache.
struct ReadPlace {
    BlockRef block;
    size_t begin = 0;  ///< in the block, of what was asked for
    size_t lead = 0;   ///< before it, up to where a block of the file begins
    size_t whole = 0;  ///< with what comes before and behind
};

ReadPlace place_for(FileSystem& files, uint64_t position, size_t length) {
    ReadPlace place;
    place.whole = length;
    if (length < kMinAlignedRead) {
        place.block = make_block(length);
        return place;
    }
    place.lead = position % kDirectAlignment;
    const size_t over = (place.lead + length) % kDirectAlignment;
    place.whole += place.lead + (over == 0 ? 0 : kDirectAlignment - over);
    // Aligned by hand: glibc maps and unmaps an aligned block of this size each time, 250 page faults.
    place.block = files.read_block(place.whole + kDirectAlignment);
    const size_t misaligned = reinterpret_cast<uintptr_t>(place.block->data()) % kDirectAlignment;
    place.begin = place.lead + (misaligned == 0 ? 0 : kDirectAlignment - misaligned);
    return place;
}

}  // namespace

std::string SegmentFile::path(std::string_view suffix) const {
    return join_path(directory_, offset_file_name(base_, suffix)) + extension_;
}

Task<Result<std::shared_ptr<File>>> SegmentFile::open(bool create) {
    while (Event* const synced = file_.pending_sync()) (void)co_await synced->wait();
    if (file_.is_open()) co_return file_.use();
    if (gone_) co_return fail(ErrorCode::not_found, path());
    OpenOptions options;
    options.write = true;
    auto opened = co_await files_.open(path(), options);
    if (!opened && create && opened.error().code == ErrorCode::not_found) {
        options.create = true;
        auto created = co_await files_.open(path(), options);
        opened = std::move(created);
        names_changed_ = true;
        made_ = opened.has_value();
        file_.note_dirty();
    }
    // Another task may have opened it meanwhile, also just before a swap took its name.
    if (file_.is_open()) {
        if (opened) opened->reset();
        co_return co_await open(create);
    }
    if (!opened) co_return std::unexpected(opened.error());
    // Another segment may have taken over the name meanwhile.
    if (gone_) co_return fail(ErrorCode::not_found, path());
    has_file_ = true;
    file_.keep(*std::move(opened));
    co_return file_.use();
}

Task<Result<Buffer>> SegmentFile::read(uint64_t position,
                                       size_t length,
                                       std::shared_ptr<CrcWalk> walk) {
    CO_TRY(const std::shared_ptr<File> source, co_await open(false));
    const ReadPlace place = place_for(files_, position, length);
    const bool uses_cache = !walk || walk->cache_use != CacheUse::none;
    if (length <= kMaxInlineRead && uses_cache) {
        auto cached = source->read_cached(position, {place.block->data() + place.begin, length});
        if (cached) co_return Buffer{place.block, place.begin, *cached};
        if (cached.error().code != ErrorCode::would_block)
            co_return std::unexpected(cached.error());
        trusted_.forget_from(position);
    }
    if (walk) walk->expect(place.lead, length);
    auto reading = source->read(position - place.lead, place.whole, place.block,
                                place.begin - place.lead, walk);
    CO_TRY(const size_t got, co_await reading);
    // A large read has no readahead, so a miss shows eviction only where bytes were ever trusted.
    const bool has_missed = uses_cache && walk && walk->came_from_disk;
    if (has_missed && trusted_.was_added(position)) trusted_.forget_from(position);
    const size_t wanted = std::clamp(got, place.lead, place.lead + length) - place.lead;
    co_return Buffer{place.block, place.begin, wanted};
}

Task<Status> SegmentFile::write(uint64_t position, Chain bytes) {
    CO_TRY(const std::shared_ptr<File> target, co_await open(true));
    file_.note_dirty();
    const auto written = co_await target->write(position, std::move(bytes));
    file_.note_dirty();  // A sync that began meanwhile does not cover it.
    if (!written) co_return std::unexpected(written.error());
    co_return Status();
}

Task<Status> SegmentFile::write_synced(DirectorySync& syncs,
                                       std::shared_ptr<File> direct,
                                       uint64_t position,
                                       Chain bytes) {
    using Scope = DirectorySync::Scope;
    const Scope scope = file_.is_dirty() ? Scope::whole_file : Scope::these_bytes;
    const uint64_t version = file_.version();
    const Status written = co_await syncs.write_synced(*direct, position, std::move(bytes), scope);
    if (written) {
        file_.note_synced(version);
    } else {
        file_.note_dirty();
    }
    co_return written;
}

Task<Status> SegmentFile::truncate(uint64_t size, bool was_served) {
    CO_TRY(const std::shared_ptr<File> target, co_await open(true));
    file_.note_dirty();
    // An earlier process has trimmed it, but its sync may have failed: the same size again would not be written.
    const bool looks_trimmed = has_tail_ && reserved_ == 0 && target->opened_size() == size;
    if (looks_trimmed) CO_TRY_STATUS(co_await target->truncate(size + 1));
    auto truncating = was_served ? target->truncate_mapped(size) : target->truncate(size);
    const auto done = co_await truncating;
    file_.note_dirty();
    if (!done) co_return std::unexpected(done.error());
    reserved_ = 0;
    has_tail_ = false;
    co_return Status();
}

Task<Status> SegmentFile::reserve(uint64_t bytes) {
    CO_TRY(const std::shared_ptr<File> target, co_await open(true));
    const uint64_t cuts = cuts_;
    has_tail_ = true;
    file_.note_dirty();
    const auto done = co_await target->allocate(0, bytes);
    file_.note_dirty();
    // What a truncation in memory cuts is cut from the file too, later.
    if (done && cuts == cuts_) reserved_ = bytes;
    if (!done && done.error().code == ErrorCode::io_error) co_return std::unexpected(done.error());
    if (!done) co_return co_await truncate(0);
    co_return Status();
}

Task<Status> SegmentFile::reserve_ahead(std::shared_ptr<File> direct, uint64_t from, uint64_t to) {
    CHECK(from < to, "a reservation is not empty");
    const uint64_t cuts = cuts_;
    has_tail_ = true;
    file_.note_dirty();
    const auto done = co_await direct->allocate(from, to - from);
    if (done && cuts == cuts_) reserved_ = to;
    if (!done && done.error().code != ErrorCode::no_space) co_return std::unexpected(done.error());
    co_return Status();
}

void SegmentFile::forget_reservation(bool has_tail) {
    ++cuts_;
    reserved_ = 0;
    has_tail_ = has_tail;
}

void SegmentFile::retire() {
    gone_ = true;
    file_.pin();
}

Task<Status> SegmentFile::sync(DirectorySync& syncs) {
    if (!file_.is_dirty()) co_return Status();
    CO_TRY(const std::shared_ptr<File> target, co_await open(true));
    const uint64_t version = file_.version();
    CO_TRY_STATUS(co_await syncs.sync_file(*target));
    file_.note_synced(version);
    co_return Status();
}

void SegmentFile::begin_syncfs() {
    syncfs_version_ = file_.is_dirty() ? std::optional(file_.version()) : std::nullopt;
}

/// Only the descriptor that wrote is told of a failed write-back.
Task<Status> SegmentFile::end_syncfs(DirectorySync& syncs) {
    const std::optional<uint64_t> version = std::exchange(syncfs_version_, std::nullopt);
    if (!version || !file_.is_dirty()) co_return Status();
    CO_TRY(const std::shared_ptr<File> target, co_await open(true));
    CO_TRY_STATUS(co_await syncs.sync_file(*target, SyncBy::syncfs));
    file_.note_synced(*version);
    co_return Status();
}

}  // namespace ottla::storage
