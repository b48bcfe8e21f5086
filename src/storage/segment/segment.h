// SPDX-License-Identifier: Apache-2.0
// Segment: one segment in a log directory. It joins the parts below, and does what needs several of them at once.
//
//   ActiveSegment    active_segment.h    where batches go; not available while the segment is sealed
//   SegmentFile      segment_file.h      the `.log` file
//   SegmentIndexes   segment_indexes.h   the indexes in memory
//   IndexStore       index_store.h       their files
//
// Readers see it only as the source of a SealedSegment. A roll seals it, and only a truncation makes it active again.
// The caller runs one file operation at a time, except for reads. Errors: io_error, no_space, corrupt.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "storage/segment/active_segment.h"
#include "storage/segment/index_store.h"
#include "storage/segment/sealed_segment.h"
#include "storage/segment/segment_file.h"
#include "storage/segment/segment_scan.h"

namespace ottla::storage {

class Segment final : public SegmentSource {
public:
    /// Active and empty; it has no files yet.
    Segment(FileSystem& files,
            std::string directory,
            Offset base,
            SegmentLimits limits,
            WallTime created,
            OpenFiles* open_files = nullptr);

    /// Of all its batches, flushed or not.
    [[nodiscard]] uint64_t size() const { return extent().bytes; }
    [[nodiscard]] const SegmentExtent& extent() const { return active_.extent(); }
    /// Upper bounds, also while the indexes are dropped.
    [[nodiscard]] uint64_t offset_index_bytes() const;
    [[nodiscard]] uint64_t time_index_bytes() const;

    /// It has the marker of an aborted transaction. This loads nothing.
    [[nodiscard]] bool has_aborts() const;

    [[nodiscard]] SegmentFile& file() { return file_; }
    [[nodiscard]] IndexStore& index_store() { return index_store_; }
    [[nodiscard]] ActiveSegment& active() {
        CHECK(!is_sealed_, "a sealed segment is not appended to");
        return active_;
    }
    void set_sealed(bool is_sealed) { is_sealed_ = is_sealed; }
    void set_limits(const SegmentLimits& limits) { active_.set_limits(limits); }
    /// ActiveSegment::truncate. The caller truncates the file later.
    void note_truncate(Offset offset, uint64_t position);
    /// Corrects the max timestamp after that, even if the log has rolled since.
    void note_largest_time(WallTime time, Offset offset) {
        active_.note_largest_time(time, offset);
    }
    /// Takes the indexes of a scan: of the whole segment, or of what lies below `position` and `offset`.
    void adopt_indexes(ActiveSegment& scan, uint64_t position, Offset offset, bool is_whole);

    /// Frees the space that is reserved behind the batches, which are all in the file.
    Task<Status> trim();
    /// Trims the file and finishes the indexes.
    Task<Status> write_indexes();
    /// The same durably, for a sealed segment that a load has scanned. No failure leaves a part of an index file.
    Task<Status> replace_indexes(DirectorySync& syncs);
    [[nodiscard]] bool is_dirty() const { return file_.is_dirty() || index_store_.is_dirty(); }
    /// All its files. The caller syncs the directory.
    Task<Status> sync(DirectorySync& syncs);
    void begin_syncfs();
    Task<Status> end_syncfs(DirectorySync& syncs);
    /// Another segment takes its names. It serves its readers from the open file and from memory.
    void retire();
    Task<Status> remove_files();

    /// From the files of a clean stop. `corrupt` if the indexes do not fit.
    Task<Status> load();
    /// Scans the file, rebuilds the indexes, and cuts a torn end. Corruption below `keep_below` is not
    /// cut. Zeros up to the end of the file are reserved space, if they begin at offset `filled` or later.
    Task<Result<SegmentEnd>> recover(BatchVisitor* visitor,
                                     Offset keep_below = Offset{0},
                                     Offset filled = Offset{INT64_MAX});
    [[nodiscard]] SegmentEntry entry(bool is_active) const;
    /// From a catalogue entry, without opening the `.log` file.
    Task<Status> restore(SegmentEntry from);
    /// Scans and indexes the file from `size()` up to position `end`.
    Task<Result<SegmentEnd>> catch_up(BatchVisitor* visitor, uint64_t end);

    [[nodiscard]] std::string log_path() const override { return file_.path(); }
    Task<Result<Buffer>> read(uint64_t position,
                              size_t length,
                              std::shared_ptr<CrcWalk> walk = nullptr) override {
        return file_.read(position, length, std::move(walk));
    }
    [[nodiscard]] SegmentFile* local_file() override { return &file_; }

private:
    Task<Result<IndexBytes>> read_indexes() override;
    [[nodiscard]] bool has_stored_indexes() const override;
    void on_indexes_loaded() override { index_store_.on_loaded(); }
    void reset(bool has_indexes);
    [[nodiscard]] uint64_t max_entries(uint64_t loaded, uint64_t written) const;

    FileSystem& files_;
    ActiveSegment active_;
    SegmentFile file_;
    IndexStore index_store_;
    bool is_sealed_ = false;
    bool was_trimmed_ = false;
};

/// All of a segment whose batches are in its file, and below `limit`.
inline SealedSegment sealed_whole(const std::shared_ptr<Segment>& segment, Offset limit) {
    return {segment, segment->size(), limit, segment->extent().max_timestamp};
}

}  // namespace ottla::storage
