// SPDX-License-Identifier: Apache-2.0
// JournaledLog: what the entries of a journal say about one instance of a log: its name, its shape, and which of the
// journaled bytes are still a part of it. The first pass of a replay applies every entry, and the second one asks.
//
// Invariant: a segment is listed from its first entry until a truncation removes it or a compaction replaces it. Only
// the bytes of that lifetime survive, up to the lowest position at which it was truncated after them.
// Errors: corrupt, for an entry that makes no sense although its checksum is right.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "storage/journal/log_shape.h"

namespace ottla::storage {

/// Where an entry lies in its journal.
struct EntryPlace {
    uint64_t journal_id = 0;
    uint64_t group = 0;
    /// Counts all entries of the journal.
    uint64_t ordinal = 0;
    /// The direct writes of its group are known to be durable.
    bool is_settled = true;
};

/// The first `size` bytes of an entry's batch belong at `at`.
struct SegmentWrite {
    SegmentPosition at;
    size_t size = 0;
    bool operator==(const SegmentWrite&) const = default;
};

class JournaledLog {
public:
    struct Identity {
        uint64_t instance = 0;
        uint64_t journal_id = 0;
        TopicPartition name;
        Uuid topic_id;
        /// Empty until the log is declared.
        std::string folder;
        /// The name before a rename, which the disk may still have.
        std::string former_folder;
        /// It is the copy of a move, and has not become the log (move/log_move.h).
        bool is_copy = false;
        /// The journal has its whole life.
        bool was_created = false;
    };
    enum class Deletion : uint8_t { none, begun, done };

    /// What has taken back or exchanged records.
    struct Rewrites {
        /// The newest group with a truncation or a compaction.
        std::optional<uint64_t> newest_group;
        /// The lowest offset to which the log was truncated.
        std::optional<Offset> lowest_end;
        /// From this base on, a segment that is not listed is one that a truncation has removed.
        std::optional<Offset> removed_from;
    };

    class Segment {
    public:
        explicit Segment(uint64_t first_ordinal) : first_ordinal_(first_ordinal) {}
        [[nodiscard]] uint64_t size() const { return size_; }
        void end_at(uint64_t size, uint64_t ordinal, bool is_truncation);
        /// Up to this position, the bytes of that entry are still in the segment.
        [[nodiscard]] uint64_t kept_end(uint64_t ordinal) const;
        void note_direct_bytes(uint64_t from);
        /// Some of its bytes were written directly, so only its file has them.
        [[nodiscard]] bool has_direct_bytes() const { return first_direct_ < size_; }
        /// Its file has at least so many bytes before a replay, because it has the direct ones.
        [[nodiscard]] uint64_t min_file_bytes() const {
            return has_direct_bytes() ? first_direct_ + 1 : 0;
        }

    private:
        struct Truncation {
            uint64_t ordinal = 0;
            uint64_t size = 0;
        };
        uint64_t first_ordinal_;
        uint64_t size_ = 0;
        uint64_t first_direct_ = UINT64_MAX;
        /// Both fields rise: a lower truncation replaces the earlier ones above it.
        std::vector<Truncation> truncations_;
    };

    Status apply(const JournalEntry& entry, const EntryPlace& place);
    /// In place of `apply`, for a direct entry whose bytes are not all in its segment.
    void leave_out(uint64_t ordinal) { left_out_.insert(ordinal); }

    [[nodiscard]] const Identity& identity() const { return identity_; }
    [[nodiscard]] Deletion deletion() const { return deletion_; }
    [[nodiscard]] const LogShape& shape() const { return shape_; }
    [[nodiscard]] bool has_end() const { return shape_.end() != kNoOffset; }
    [[nodiscard]] bool has_moved_start() const { return has_moved_start_; }
    /// Its last segment may hold a direct write that the journal does not know.
    [[nodiscard]] bool writes_direct() const { return writes_direct_; }
    [[nodiscard]] const Rewrites& rewrites() const { return rewrites_; }
    /// The segments that the entries have changed, by base offset.
    [[nodiscard]] const std::map<Offset, Segment>& segments() const { return segments_; }
    /// What later entries have left of the bytes of this one.
    [[nodiscard]] std::optional<SegmentWrite> surviving(const JournalEntry& entry,
                                                        uint64_t ordinal) const;

private:
    struct DirectWrite {
        uint64_t ordinal = 0;
        SegmentPosition end;
    };

    Status take_folder(const std::string& folder);
    void note_direct(const JournalEntry& entry, const EntryPlace& place);
    void note_truncation(const JournalEntry& entry, uint64_t group);
    void note_compaction(Offset end, uint64_t group);

    Identity identity_;
    Deletion deletion_ = Deletion::none;
    LogShape shape_;
    std::map<Offset, Segment> segments_;
    Rewrites rewrites_;
    /// The ordinals of direct entries whose rest is not written: they are torn, or the next one has written it.
    std::set<uint64_t> left_out_;
    std::optional<DirectWrite> last_direct_;
    bool has_moved_start_ = false;
    bool writes_direct_ = false;
};

}  // namespace ottla::storage
