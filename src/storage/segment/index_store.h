// SPDX-License-Identifier: Apache-2.0
// IndexStore: the three index files of one segment, and which entries of its SegmentIndexes they hold.
//
// While the segment grows, its files have a prefix of the entries, for which a catalogue has a checksum. Once it is
// finished they have all of them, and no padding. The caller runs one write at a time, and syncs the directory.
//
// Invariant: what is counted as written or synced is a prefix of the entries in memory.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "storage/segment/atomic_file.h"
#include "storage/segment/catalogue.h"
#include "storage/segment/segment_file.h"
#include "storage/segment/segment_indexes.h"

namespace ottla::storage {

class IndexStore {
public:
    IndexStore(FileSystem& files, SegmentFile& log, SegmentIndexes& indexes)
        : files_(files), log_(log), indexes_(indexes) {}

    /// Before the first read: a listing of the directory has shown a transaction index.
    void expect_transaction_file() { transaction_file_ = true; }
    [[nodiscard]] bool has_transaction_file() const { return transaction_file_; }
    Task<Result<IndexBytes>> read(uint64_t max_bytes);
    void on_loaded();
    void on_truncated();
    /// The entries in memory were replaced.
    void forget_entries() { in_files_ = synced_in_files_ = {}; }
    /// Zero entries if that is not known.
    [[nodiscard]] const IndexFiles& written() const { return in_files_; }

    Task<Status> write_all();
    /// Appends the entries that only memory has, if there are that many.
    Task<Status> save_new_entries(size_t at_least);
    /// Replaces each file as a whole, durably. The indexes do not change meanwhile.
    Task<Status> replace_all(DirectorySync& syncs);

    [[nodiscard]] bool is_dirty() const { return is_dirty_; }
    [[nodiscard]] bool is_synced() const { return !is_dirty_ && !is_in_doubt_; }
    Task<Status> sync(DirectorySync& syncs);
    /// The caller syncs the whole file system between these two.
    void begin_syncfs();
    Task<Status> end_syncfs(DirectorySync& syncs);

    /// Fills in what a catalogue says of the indexes. `is_active`: a few entries are included, so that
    /// the first append after a restart reads no file.
    void describe(SegmentEntry& entry, bool is_active) const;
    /// The reverse. `corrupt` if the files lack the entries that the catalogue vouches for.
    Task<Status> restore(SegmentEntry from, uint64_t max_entries);

private:
    Task<Status> write_index_entries();
    Task<Status> write_index_file(std::string_view suffix, uint64_t position, Buffer entries);
    Task<Status> write_transactions();
    void note_indexes_written();
    Task<Status> sync_indexes(DirectorySync& syncs,
                              SyncBy by,
                              IndexFiles covered,
                              uint64_t version);
    Task<Result<Buffer>> vouched_entries(std::string_view suffix, size_t bytes, uint32_t crc);

    FileSystem& files_;
    SegmentFile& log_;
    SegmentIndexes& indexes_;
    IndexFiles in_files_;
    IndexFiles synced_in_files_;
    /// What the file-system sync under way covers.
    std::optional<IndexFiles> swept_indexes_;
    uint64_t swept_version_ = 0;
    bool is_dirty_ = false;
    /// A sync is under way, or has failed.
    bool is_in_doubt_ = false;
    bool transaction_file_ = false;
    bool transaction_file_may_exist_ = false;
};

}  // namespace ottla::storage
