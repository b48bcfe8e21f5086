// SPDX-License-Identifier: Apache-2.0
// LogDamage: what a log knows about damage in its files, and how readers get past it.
//
// A damaged range begins where a batch should be and is not sound, and ends where the next sound
// one begins: at the length that the damaged one states, if a sound one lies there, else at the
// first place in the file where one does. Readers of offsets inside get an error, everybody else
// goes on.
//
// Invariants: a range, or the reason why a file cannot be read, is reported once (observer,
// counters) and noted, up to a bound; a note dies with its segment, or with the truncation that
// takes its bytes.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "ottla/buffer.h"
#include "ottla/result.h"
#include "ottla/task.h"
#include "ottla/types.h"
#include "storage/disk/directory_context.h"
#include "storage/read/log_view.h"
#include "storage/segment/offset_index.h"
#include "storage/segment/piece_check.h"

namespace ottla::storage {

/// Where a reader met it.
struct FoundDamage {
    uint64_t position = 0;
    /// Where it ends, if that is known.
    std::optional<uint64_t> ends_at;
    /// Behind the batch before it.
    Offset floor{0};
    std::string why;
};

struct DamagedRange {
    std::weak_ptr<SegmentSource> segment;
    std::string path;
    uint64_t position = 0;
    uint64_t resume = 0;
    Offset first{0};
    Offset end{0};
    std::string why;
    /// The segment is a placeholder (load/missing_records.h).
    bool is_missing = false;

    [[nodiscard]] Error error() const;
};

class LogDamage {
public:
    LogDamage(DirectoryContext& directory, const LogView& log) : directory_(directory), log_(log) {}
    [[nodiscard]] DirectoryContext& directory() const { return directory_; }

    [[nodiscard]] const std::vector<DamagedRange>& ranges() const { return ranges_; }
    /// The end of the damaged range that holds `offset`; `offset` if none does.
    [[nodiscard]] Offset behind(Offset offset) const;

    /// There is no sound batch where `found` says: how far that goes. Nothing is noted if the log is
    /// truncated meanwhile. kafka_storage_error: the range `may_be_lost`.
    Task<Result<DamagedRange>> note(SealedSegment segment, FoundDamage found);
    /// While the log is loaded, in order: `segment` only stands for records whose files are missing.
    void note_missing(const SealedSegment& segment);
    /// A reader could not read the file of a segment; said once for each reason.
    void note_unreadable(const SealedSegment& segment, const Error& why);
    /// Some records below `end` are not synced yet, so a failed write-back may have lost them, which is no corruption.
    /// Their sync then takes the directory offline, and the journal still has them.
    [[nodiscard]] bool may_be_lost(Offset end) const { return log_.has_unsynced_below(end); }
    /// The log ends at `end`: no range reaches further.
    void limit(Offset end);
    /// Other batches will lie in `segment` from `position` on.
    void truncate(const SourcePtr& segment, uint64_t position);
    void clear() { ranges_.clear(); }

private:
    [[nodiscard]] const DamagedRange* find(const SourcePtr& segment, uint64_t position) const;

    DirectoryContext& directory_;
    const LogView& log_;
    std::vector<DamagedRange> ranges_;
    /// What was said about files that cannot be read.
    std::set<std::string> unreadable_;
};

/// The valid batches of a segment, a piece at a time. It notes corruption and passes over it. Once the
/// log is truncated, `next` fails with `cancelled` and notes nothing.
class SoundWalk {
public:
    static constexpr size_t kWalkPiece = 512UZ * 1024;

    SoundWalk(const LogView& log,
              LogDamage& damage,
              SealedSegment segment,
              size_t piece_bytes = kWalkPiece);

    /// Before the first piece: an index entry leads to a sound batch, and nothing before it is
    /// asked for.
    void begin_at(OffsetIndex::Entry entry);
    /// Before the first piece: where an earlier walk ended.
    void continue_at(uint64_t position, Offset floor) {
        next_position_ = position;
        floor_ = last_sound_ = floor;
    }
    /// The pieces come from the disk, even if the page cache has them.
    void bypass_cache() { cache_use_ = CacheUse::none; }
    /// Nothing at the end.
    Task<Result<Buffer>> next();
    /// Where the piece that came last began.
    [[nodiscard]] uint64_t position() const { return position_; }
    /// Behind the last record of what came so far.
    [[nodiscard]] Offset offset() const { return floor_; }
    /// Behind the last sound batch.
    [[nodiscard]] Offset last_sound() const { return last_sound_; }
    [[nodiscard]] bool met_damage() const { return met_damage_; }
    /// Where damage begins that lies between the piece before and the one that came last, or the
    /// end.
    [[nodiscard]] std::optional<uint64_t> hole() const { return hole_; }

private:
    [[nodiscard]] Status check_not_truncated() const;

    const LogView& log_;
    LogDamage& damage_;
    const SealedSegment segment_;
    const uint64_t cuts_;
    const size_t piece_bytes_;
    std::optional<OffsetIndex::Entry> entry_;
    uint64_t position_ = 0;
    uint64_t next_position_ = 0;
    Offset floor_{0};
    Offset last_sound_{0};
    std::optional<uint64_t> hole_;
    CacheUse cache_use_ = CacheUse::existing;
    bool met_damage_ = false;
};

}  // namespace ottla::storage
