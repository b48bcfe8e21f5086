// SPDX-License-Identifier: Apache-2.0
#include "storage/segment/index_store.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/crc32c.h"

namespace ottla::storage {

Task<Result<IndexBytes>> IndexStore::read(uint64_t max_bytes) {
    constexpr uint64_t kMaxTransactionBytes = 256ULL * 1024 * 1024;
    IndexBytes bytes;
    CO_TRY(bytes.offsets, co_await read_file(files_, log_.path(kOffsetIndexSuffix), max_bytes));
    CO_TRY(bytes.times, co_await read_file(files_, log_.path(kTimeIndexSuffix), max_bytes));
    if (transaction_file_) {
        const std::string name = log_.path(kTransactionIndexSuffix);
        CO_TRY(bytes.transactions, co_await read_file(files_, name, kMaxTransactionBytes));
    }
    co_return bytes;
}

void IndexStore::on_loaded() {
    in_files_ = {.offsets = indexes_.offsets().size(),
                 .times = indexes_.times().size(),
                 .offsets_crc = crc32c(0, indexes_.offsets().bytes().span()),
                 .times_crc = crc32c(0, indexes_.times().bytes().span())};
    synced_in_files_ = in_files_;
}

void IndexStore::on_truncated() {
    if (indexes_.offsets().size() < in_files_.offsets ||
        indexes_.times().size() < in_files_.times) {
        forget_entries();
    }
}

Task<Status> IndexStore::write_all() {
    CHECK(indexes_.is_loaded(), "dropped indexes do not overwrite their files");
    CO_TRY_STATUS(co_await write_index_entries());
    CO_TRY_STATUS(co_await write_transactions());
    note_indexes_written();
    co_return Status();
}

Task<Status> IndexStore::write_index_file(std::string_view suffix,
                                          uint64_t position,
                                          Buffer entries) {
    const std::string name = log_.path(suffix);
    if (position == 0) co_return co_await files_.put(name, entries);
    OpenOptions options;
    options.write = true;
    CO_TRY(const std::unique_ptr<File> file, co_await files_.open(name, options));
    const uint64_t end = position + entries.size();
    if (!entries.empty()) {
        Chain bytes(entries);
        CO_TRY([[maybe_unused]] size_t written, co_await file->write(position, std::move(bytes)));
    }
    CO_TRY([[maybe_unused]] size_t exact, co_await file->truncate(end));
    co_return Status();
}

Task<Status> IndexStore::write_index_entries() {
    const IndexFiles before = in_files_;
    CHECK(before.offsets <= indexes_.offsets().size() && before.times <= indexes_.times().size(),
          "the files have a prefix of the entries");
    const uint64_t version = indexes_.version();
    const Buffer offsets = indexes_.offsets().bytes(before.offsets);
    const Buffer times = indexes_.times().bytes(before.times);
    const IndexFiles after{.offsets = indexes_.offsets().size(),
                           .times = indexes_.times().size(),
                           .offsets_crc = crc32c(before.offsets_crc, offsets.span()),
                           .times_crc = crc32c(before.times_crc, times.span())};
    if (before.offsets == 0 || before.times == 0) log_.set_names_changed(true);
    // Until both are written nothing is known of them, nor is there anything to be synced.
    in_files_ = {};
    if (before.offsets == 0) synced_in_files_ = {};
    CO_TRY_STATUS(co_await write_index_file(kOffsetIndexSuffix,
                                            before.offsets * OffsetIndex::kEntryBytes, offsets));
    CO_TRY_STATUS(
        co_await write_index_file(kTimeIndexSuffix, before.times * TimeIndex::kEntryBytes, times));
    note_indexes_written();
    if (version == indexes_.version()) in_files_ = after;
    co_return Status();
}

Task<Status> IndexStore::save_new_entries(size_t at_least) {
    const bool grows = !indexes_.is_finished() && !log_.is_retired() && indexes_.is_loaded();
    if (!grows || indexes_.offsets().size() < in_files_.offsets + at_least) co_return Status();
    co_return co_await write_index_entries();
}

Task<Result<Buffer>> IndexStore::vouched_entries(std::string_view suffix,
                                                 size_t bytes,
                                                 uint32_t crc) {
    if (bytes == 0) co_return Buffer{};
    const std::string name = log_.path(suffix);
    CO_TRY(const std::unique_ptr<File> file, co_await files_.open(name, OpenOptions{}));
    BlockRef block = make_block(bytes);
    CO_TRY(const size_t got, co_await file->read(0, bytes, block));
    Buffer entries{std::move(block), 0, got};
    if (got != bytes || crc32c(0, entries.span()) != crc) {
        co_return fail(ErrorCode::corrupt, name + " is missing entries that were synced to disk");
    }
    co_return entries;
}

/// Kafka makes the file only for a segment that has aborted transactions.
Task<Status> IndexStore::write_transactions() {
    if (indexes_.transactions().empty()) {
        if (transaction_file_ || transaction_file_may_exist_) {
            CO_TRY_STATUS(co_await remove_file(files_, log_.path(kTransactionIndexSuffix)));
        }
        transaction_file_ = transaction_file_may_exist_ = false;
        co_return Status();
    }
    transaction_file_ = true;
    Buffer bytes = indexes_.transactions().bytes();
    co_return co_await files_.put(log_.path(kTransactionIndexSuffix), bytes);
}

/// A load trusts a segment that has an offset index, so that file comes last.
Task<Status> IndexStore::replace_all(DirectorySync& syncs) {
    CHECK(indexes_.is_loaded(), "dropped indexes do not overwrite their files");
    if (indexes_.transactions().empty()) {
        CO_TRY_STATUS(co_await write_transactions());
    } else {
        transaction_file_ = true;
        CO_TRY_STATUS(co_await syncs.replace_file(log_.path(kTransactionIndexSuffix),
                                                  indexes_.transactions().bytes()));
    }
    CO_TRY_STATUS(
        co_await syncs.replace_file(log_.path(kTimeIndexSuffix), indexes_.times().bytes()));
    CO_TRY_STATUS(
        co_await syncs.replace_file(log_.path(kOffsetIndexSuffix), indexes_.offsets().bytes()));
    on_loaded();
    is_dirty_ = false;
    swept_indexes_.reset();
    co_return Status();
}

Task<Status> IndexStore::sync_indexes(DirectorySync& syncs,
                                      SyncBy by,
                                      IndexFiles covered,
                                      uint64_t version) {
    is_dirty_ = false;
    is_in_doubt_ = true;
    CO_TRY_STATUS(co_await syncs.sync_file(log_.path(kOffsetIndexSuffix), by));
    CO_TRY_STATUS(co_await syncs.sync_file(log_.path(kTimeIndexSuffix), by));
    if (transaction_file_) {
        CO_TRY_STATUS(co_await syncs.sync_file(log_.path(kTransactionIndexSuffix), by));
    }
    is_in_doubt_ = false;
    if (version == indexes_.version()) synced_in_files_ = covered;
    co_return Status();
}

void IndexStore::note_indexes_written() {
    is_dirty_ = true;
    swept_indexes_.reset();
}

Task<Status> IndexStore::sync(DirectorySync& syncs) {
    if (!is_dirty_) co_return Status();
    co_return co_await sync_indexes(syncs, SyncBy::each, in_files_, indexes_.version());
}

void IndexStore::begin_syncfs() {
    swept_indexes_ = is_dirty_ ? std::optional(in_files_) : std::nullopt;
    swept_version_ = indexes_.version();
}

Task<Status> IndexStore::end_syncfs(DirectorySync& syncs) {
    if (!swept_indexes_) co_return Status();
    const IndexFiles covered = *std::exchange(swept_indexes_, std::nullopt);
    co_return co_await sync_indexes(syncs, SyncBy::syncfs, covered, swept_version_);
}

void IndexStore::describe(SegmentEntry& entry, bool is_active) const {
    constexpr size_t kFewEntries = 128;  // 2.5 KB
    entry.finished = indexes_.is_finished() && is_synced();
    entry.has_transactions = entry.finished && transaction_file_;
    const size_t entries = std::max({indexes_.offsets().size(), indexes_.times().size(),
                                     indexes_.transactions().entries().size()});
    entry.inlined =
        !entry.finished || (is_active && indexes_.is_loaded() && entries <= kFewEntries);
    if (!entry.inlined) return;
    if (!entry.finished) entry.in_files = synced_in_files_;
    entry.offsets = indexes_.offsets().bytes(entry.in_files.offsets);
    entry.times = indexes_.times().bytes(entry.in_files.times);
    entry.transactions = indexes_.transactions().bytes();
}

Task<Status> IndexStore::restore(SegmentEntry from, uint64_t max_entries) {
    indexes_.set_finished(from.finished);
    transaction_file_ = from.has_transactions;
    // The segment may have been finished after the catalogue was written.
    transaction_file_may_exist_ = !from.finished;
    if (!from.inlined) co_return Status();
    const IndexFiles& files = from.in_files;
    if (files.offsets > max_entries || files.times > max_entries) {
        co_return fail(ErrorCode::corrupt, "too many index entries");
    }
    CO_TRY(Chain offsets,
           co_await vouched_entries(kOffsetIndexSuffix, files.offsets * OffsetIndex::kEntryBytes,
                                    files.offsets_crc));
    CO_TRY(Chain times,
           co_await vouched_entries(kTimeIndexSuffix, files.times * TimeIndex::kEntryBytes,
                                    files.times_crc));
    offsets.append(from.offsets);
    times.append(from.times);
    const IndexBytes bytes{offsets.flatten(), times.flatten(), from.transactions, from.bytes};
    CO_TRY_STATUS(indexes_.load(bytes, std::nullopt));
    if (indexes_.offsets().size() * OffsetIndex::kEntryBytes != offsets.size() ||
        indexes_.times().size() * TimeIndex::kEntryBytes != times.size()) {
        co_return fail(ErrorCode::corrupt, "invalid index entries");
    }
    in_files_ = synced_in_files_ = files;
    co_return Status();
}

}  // namespace ottla::storage
