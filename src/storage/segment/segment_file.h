// SPDX-License-Identifier: Apache-2.0
// SegmentFile: the `.log` file of one segment. It is created by the first write, opened on demand, and closed when OpenFiles
// needs the descriptor. A task that holds the result of `open` can still read after the file is unlinked.
//
// Space that is reserved behind the batches reads as zeros until the file is trimmed or truncated, so the size of the file
// is not that of the segment. The caller runs one operation at a time, except for reads. Errors: io_error, no_space, not_found.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "ottla/file.h"
#include "ottla/task.h"
#include "storage/segment/crc_walk.h"
#include "storage/segment/file_names.h"
#include "storage/segment/open_files.h"
#include "storage/segment/trusted_bytes.h"

namespace ottla::storage {

class SegmentFile {
public:
    /// Without `open_files`, the file stays open once it is.
    SegmentFile(FileSystem& files, std::string directory, Offset base, OpenFiles* open_files)
        : files_(files), directory_(std::move(directory)), base_(base), file_(open_files) {}

    /// Of this file, or of another file of the segment.
    [[nodiscard]] std::string path(std::string_view suffix = kLogSuffix) const;
    void follow_directory(std::string directory) { directory_ = std::move(directory); }
    /// `.cleaned` or `.swap`, behind the names of all its files.
    void set_extension(std::string extension) { extension_ = std::move(extension); }

    Task<Result<std::shared_ptr<File>>> open(bool create);
    [[nodiscard]] bool is_open() const { return file_.is_open(); }
    /// This process has opened or created it before.
    [[nodiscard]] bool exists() const { return has_file_; }
    /// True once after this process has created it.
    [[nodiscard]] bool take_made() { return std::exchange(made_, false); }
    /// Closes it without a sync.
    void let_go() { file_.release(); }
    /// Its name is about to be removed or reused. It stays open if it is, and is never opened again.
    void retire();
    [[nodiscard]] bool is_retired() const { return gone_; }

    /// See SegmentSource::read. Small reads from the page cache do not wait. One that misses the cache ends the
    /// trust in all later bytes, because the kernel is evicting this file, and may read ahead.
    Task<Result<Buffer>> read(uint64_t position, size_t length, std::shared_ptr<CrcWalk> walk);
    Task<Status> write(uint64_t position, Chain bytes);
    /// Writes through `direct`, another descriptor of this file. The whole file is durable afterwards.
    Task<Status> write_synced(DirectorySync& syncs,
                              std::shared_ptr<File> direct,
                              uint64_t position,
                              Chain bytes);
    /// `was_served`: consumers may have fetched what is cut (File::truncate_mapped).
    Task<Status> truncate(uint64_t size, bool was_served = false);

    [[nodiscard]] TrustedBytes& trusted() { return trusted_; }

    /// Reserves `bytes` in an empty file, or nothing if the disk lacks them.
    Task<Status> reserve(uint64_t bytes);
    /// Reserves [from, to). A full disk is no error. invalid_argument: the file system cannot reserve.
    Task<Status> reserve_ahead(std::shared_ptr<File> direct, uint64_t from, uint64_t to);
    [[nodiscard]] uint64_t reserved_end() const { return reserved_; }
    /// The file may be longer than its batches.
    [[nodiscard]] bool has_tail() const { return has_tail_; }
    /// Neither past reservations nor one that is under way count any more.
    void forget_reservation(bool has_tail);

    [[nodiscard]] bool is_dirty() const { return file_.is_dirty(); }
    Task<Status> sync(DirectorySync& syncs);
    /// The caller syncs the whole file system between these two. What changes meanwhile stays dirty.
    void begin_syncfs();
    Task<Status> end_syncfs(DirectorySync& syncs);
    /// A file of the segment was created, and its directory has not been synced since.
    [[nodiscard]] bool names_changed() const { return names_changed_; }
    void set_names_changed(bool changed) { names_changed_ = changed; }

private:
    FileSystem& files_;
    std::string directory_;
    std::string extension_;
    const Offset base_;
    KeptFile file_;
    TrustedBytes trusted_;
    uint64_t reserved_ = 0;
    uint64_t cuts_ = 0;
    /// The version of the file that the running syncfs covers.
    std::optional<uint64_t> syncfs_version_;
    bool has_file_ = false;
    bool made_ = false;
    bool has_tail_ = false;
    bool names_changed_ = false;
    bool gone_ = false;
};

}  // namespace ottla::storage
