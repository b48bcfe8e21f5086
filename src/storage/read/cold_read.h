// SPDX-License-Identifier: Apache-2.0
// ColdRead: one read of a log that the hot tail cannot answer. It finds the segment and the place by
// index, reads a piece, and hands out only batches that piece_check found sound.
//
// Damage. What lies in front of it is served; it is an error (corrupt, naming file and position) for
// a read of an offset inside it, and nothing for one behind it, which goes on at the next sound batch
// (log_damage.h). An index that led to the wrong place is not believed: the search begins at its entry before,
// then at the segment's beginning, and when that shows that the index was wrong and not the batch, it
// is rebuilt. Lives in the reading task; every await is followed by a look at the log's generation.
#pragma once

#include <memory>
#include <optional>

#include "storage/read/read_context.h"
#include "storage/segment/piece_check.h"

namespace ottla::storage {

/// Whether a valid batch lies where `entry` of the segment's offset index says.
Task<Result<bool>> leads_right(const LogView& log, SealedSegment segment, OffsetIndex::Entry entry);

/// What a read of `wanted` returns of `batches`, which are whole and verified.
LogSlice select_batches(const Buffer& batches, const Wanted& wanted);

class ColdRead {
public:
    ColdRead(const ReadContext& log, const Wanted& wanted);
    /// For a caller that knows from the index how much to read.
    void set_piece_bytes(size_t bytes) { piece_bytes_ = bytes; }
    Task<Result<LogSlice>> run();
    /// Of a run that failed: a file that cannot be read is reported, once.
    void report_unreadable(const Error& why) const;
    /// Of a run that failed at a corrupt range: where that ends. Behind a gap, the range may begin after `from`.
    [[nodiscard]] std::optional<Offset> damage_end() const { return damage_end_; }
    /// The last piece was not in the page cache before.
    [[nodiscard]] bool came_from_disk() const { return came_from_disk_; }

private:
    Task<Status> find_place();
    /// To where the sums of the segment, if it needs any, can be compared.
    void step_back_to_chunk();
    /// To the end of a recent read, if the wanted batch follows it. False if it does not.
    bool continue_earlier_read();
    Task<Status> next_segment();
    [[nodiscard]] PieceVerdict check(std::span<const std::byte> bytes, uint64_t room) const;
    [[nodiscard]] PieceRules rules(uint64_t room) const;
    /// From where the next piece begins.
    Task<Result<Buffer>> read_piece(size_t length);
    /// The slice that is returned lies at [begin, end) of its segment, and ends before offset `next`.
    void note_verified(uint64_t begin, uint64_t end, Offset next, bool has_empty);
    /// The answer, or nothing: another piece has to be read.
    Task<Result<std::optional<LogSlice>>> take(Buffer bytes, uint64_t room, bool whole);
    /// The place where an index led is no batch, or not the one: from an earlier one.
    Task<Status> doubt_index();
    void check_doubt(const PieceVerdict& verdict);
    Task<Status> pass_damage(std::string why, std::optional<uint64_t> ends_at);

    const ReadContext& log_;
    const Wanted wanted_;
    bool placed_ = false;
    uint64_t generation_ = 0;
    size_t index_ = 0;
    std::optional<SealedSegment> segment_;
    /// Its indexes, if an index led here, and its sums.
    IndexPin pin_;
    uint64_t position_ = 0;
    /// Of the piece that was read last.
    size_t crc_checked_ = 0;
    bool came_from_disk_ = false;
    /// The log is shared (recent_reads.h).
    bool fills_cache_ = false;
    Offset floor_{0};
    size_t piece_bytes_ = 0;
    /// Where an index led to; with `doubted_` it is on trial.
    std::optional<OffsetIndex::Entry> entry_;
    bool doubted_ = false;
    bool met_damage_ = false;
    std::optional<Offset> damage_end_;
    /// ... and this one, before it, is where the search began instead.
    std::optional<OffsetIndex::Entry> start_;
};

}  // namespace ottla::storage
