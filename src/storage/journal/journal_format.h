// SPDX-License-Identifier: Apache-2.0
// What a journal file holds. A file is a row of groups, each whole 4 KiB blocks; what lies behind
// the last one is zeros or an older use of the file. Groups that no replay needs may be erased (journal_eraser.h):
// then they are zeros, and the first block of the file is a group without entries and with sequence 0.
//
//   group    0 magic u64          "OTTLAJ01"
//            8 crc u32            CRC-32C of 12..payload end, seeded with the file sequence
//           12 payload bytes u32
//           16 journal id u64     drawn when the journal begins: no block of another one counts
//           24 file sequence u64  how often this journal had changed files
//           32 group sequence u64 one more than the group before
//           40 previous crc u32   of the group before: N+1 is issued after N is synced, names it
//           44 version u16        2; 3 with a local_start entry or a pending file; 4 with a shared commit file;
//                                 0 in version 1, whose readers take more for a wrong shard
//           46 shard u16
//           48 oldest needed u64  replay starts at this group, which is the first of a section
//           56 directory id 16
//           72 files u32          0 to this, without it, were there: one that is missing is a loss
//           76 zero u32
//           80 entries, then zeros up to 4 KiB
//
//   entry    kind u8 | 3 zeros | body bytes u32 | log instance u64 | body
//     declare   topic id 16 | partition i32 | topic, directory name: u16 length, bytes;
//               in each section before a log's first entry: a section is read without older ones, and
//               each file begins one
//     create    start offset i64; the log's directory and everything in it is new
//     append    segment base i64 | position in the segment u32 | padding bytes u32 | padding | the batch
//     roll      base of the new, empty segment i64
//     truncate  offset i64 | segment base i64 | position u32 | zero u32: where the log ends now
//     erase     the log is going away; its files may be half gone
//     erased    its name is free again
//     log_start offset i64
//     local_start  offset i64 | log start i64: the records between the two are in the remote store only
//     replaced  offset i64: the segments below it are synced and may have other bytes by now;
//               nothing older is replayed into them
//     rename    directory name: u16 length, bytes. What was a copy of the log, with -future behind its
//               name, has this name from here on and is the log: the commit of a move (log_move.h)
//     intent    as truncate: where the log ends now. Direct writes may follow, so after a crash its
//               segment may hold bytes behind the end that the journal knows
//     direct    end offset i64 | segment base i64 | position u32 | written from u32 | written to u32 |
//               crc u32 | rest. The log's batches of this group, in place of their append entries: they
//               lie in the segment from `position` on, and the write covered `written from` to
//               `written to`. `rest` is what follows that, and is empty since 0.4.0. The CRC-32C covers the batches.
//
// Version 1 has no intent and direct entries. Only releases 0.2.0 to 0.4.0 write padding.
// All numbers are big-endian. Every size is checked before use; errors are `corrupt`.
// pure
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla::storage {

inline constexpr uint16_t kSharedJournalVersion = 4;
inline constexpr uint16_t kJournalVersion = kSharedJournalVersion;
inline constexpr uint16_t kUnsharedJournalVersion = 3;
/// Of a group that needs nothing newer, so that a node without tiered or relaxed logs can go back to an older release.
inline constexpr uint16_t kUntieredJournalVersion = 2;
inline constexpr size_t kJournalBlockBytes = 4096;
inline constexpr size_t kGroupHeaderBytes = 80;
inline constexpr size_t kEntryHeaderBytes = 16;
inline constexpr size_t kAppendHeaderBytes = kEntryHeaderBytes + 16;

constexpr size_t round_up_to_block(size_t bytes) {
    return (bytes + kJournalBlockBytes - 1) / kJournalBlockBytes * kJournalBlockBytes;
}

struct GroupHeader {
    uint32_t crc = 0;
    uint32_t payload_bytes = 0;
    uint64_t journal_id = 0;
    uint64_t file_sequence = 0;
    uint64_t sequence = 0;
    uint32_t previous_crc = 0;
    uint16_t version = kUntieredJournalVersion;
    uint32_t shard = 0;
    uint64_t oldest_needed = 0;
    Uuid directory_id;
    uint32_t files = 0;
    [[nodiscard]] size_t blocks_bytes() const {
        return round_up_to_block(kGroupHeaderBytes + payload_bytes);
    }
};

/// May a checksum be combined from the CRCs that large batches carry, instead of reading them?
enum class BatchCrcs : uint8_t { unknown, verified };

/// crc32c(previous, batch), for a batch whose own CRC is known to be right.
uint32_t extend_crc_by_batch(uint32_t previous, std::span<const std::byte> batch);
/// The same for well-formed entries with such batches.
uint32_t extend_crc_by_entries(uint32_t crc, std::span<const std::byte> entries);

/// Writes the header over the first bytes of `group` (header and payload, without padding); returns
/// its CRC.
uint32_t seal_group(std::span<std::byte> group,
                    const GroupHeader& header,
                    BatchCrcs crcs = BatchCrcs::unknown);
/// The header at the front, if its magic is there; says nothing about the rest.
std::optional<GroupHeader> read_group_header(std::span<const std::byte> bytes);
/// `group` is header and payload: does the CRC match?
bool group_is_intact(std::span<const std::byte> group, const GroupHeader& header);

enum class EntryKind : uint8_t {
    declare = 1,
    create = 2,
    append = 3,
    roll = 4,
    truncate = 5,
    erase = 6,
    erased = 7,
    log_start = 8,
    replaced = 9,
    rename = 10,
    intent = 11,
    direct = 12,
    local_start = 13,
};

struct JournalEntry {
    EntryKind kind = EntryKind::declare;
    uint64_t instance = 0;
    /// create: start; roll: base; truncate, intent, direct: the end; log_start; replaced: a segment's base.
    Offset offset{0};
    /// local_start, whose own offset is in `offset`.
    Offset log_start{0};
    /// append, truncate, intent, direct.
    Offset segment_base{0};
    uint32_t position = 0;
    /// append, and the rest of a direct entry: borrowed from the group.
    std::span<const std::byte> batch;
    /// direct.
    uint32_t written_from = 0;
    uint32_t written_to = 0;
    uint32_t crc = 0;
    /// declare.
    Uuid topic_id;
    TopicPartition log;
    /// declare, rename.
    std::string directory_name;
};

/// Any entry but append.
std::string encode_entry(const JournalEntry& entry);
/// What stands before the batch of an append.
void write_append_header(std::span<std::byte, kAppendHeaderBytes> at,
                         uint64_t instance,
                         Offset segment_base,
                         uint64_t position,
                         size_t batch_bytes);

/// Walks the entries of one intact group.
class EntryCursor {
public:
    explicit EntryCursor(std::span<const std::byte> payload) : rest_(payload) {}
    /// Nothing at the end. `corrupt` if an entry does not fit: a bug or a forged group, the CRC was
    /// right.
    Result<std::optional<JournalEntry>> next();
    /// The bytes behind the last entry that `next` gave.
    [[nodiscard]] std::span<const std::byte> rest() const { return rest_; }

private:
    std::span<const std::byte> rest_;
};

}  // namespace ottla::storage
