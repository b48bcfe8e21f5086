// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/journal_format.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstring>

#include "base/crc32c.h"
#include "base/endian.h"
#include "ottla/check.h"
#include "records/batch.h"

namespace ottla::storage {
namespace {

constexpr uint64_t kMagic = 0x4f54544c414a3031;  // "OTTLAJ01"
constexpr size_t kCrcCoversFrom = 12;

/// Below this, reading a batch is cheaper than combining its CRC.
constexpr size_t kMinCombinedBytes = 4096;

uint32_t crc_of(std::span<const std::byte> group, uint64_t file_sequence, BatchCrcs crcs) {
    std::array<std::byte, 8> seed{};
    store_be(seed.data(), file_sequence);
    const uint32_t crc =
        crc32c(crc32c(0, seed), group.first(kGroupHeaderBytes).subspan(kCrcCoversFrom));
    const std::span<const std::byte> entries = group.subspan(kGroupHeaderBytes);
    return crcs == BatchCrcs::verified ? extend_crc_by_entries(crc, entries) : crc32c(crc, entries);
}

/// Reads numbers off the front of a body; `ok` turns false when it is too short.
struct BodyReader {
    std::span<const std::byte> rest;
    bool ok = true;

    std::span<const std::byte> take(size_t bytes) {
        if (bytes > rest.size()) {
            ok = false;
            rest = {};
            return {};
        }
        const auto taken = rest.first(bytes);
        rest = rest.subspan(bytes);
        return taken;
    }
    template <class T>
    T number() {
        const auto bytes = take(sizeof(T));
        return ok ? load_be<T>(bytes.data()) : T{};
    }
    std::string text() {
        const auto bytes = take(number<uint16_t>());
        return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
    }
};

void put(std::string& out, std::integral auto value) {
    std::array<std::byte, sizeof value> bytes{};
    store_be(bytes.data(), value);
    out.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
}

void put_text(std::string& out, std::string_view text) {
    put(out, static_cast<uint16_t>(text.size()));
    out.append(text);
}

}  // namespace

uint32_t extend_crc_by_batch(uint32_t previous, std::span<const std::byte> batch) {
    if (batch.size() < kMinCombinedBytes) return crc32c(previous, batch);
    return crc32c_combine(crc32c(previous, batch.first(batch_layout::kAttributes)),
                          load_be<uint32_t>(batch.data() + batch_layout::kCrc),
                          static_cast<uint32_t>(batch.size() - batch_layout::kAttributes));
}

uint32_t extend_crc_by_entries(uint32_t crc, std::span<const std::byte> entries) {
    size_t covered = 0;
    for (size_t at = 0; at < entries.size();) {
        const std::byte* const entry = entries.data() + at;
        const size_t end = at + kEntryHeaderBytes + load_be<uint32_t>(entry + 4);
        const bool appends = static_cast<EntryKind>(*entry) == EntryKind::append;
        if (appends && end - at >= kMinCombinedBytes) {
            const size_t batch = at + kAppendHeaderBytes + load_be<uint32_t>(entry + 28);
            crc = crc32c(crc, entries.subspan(covered, batch - covered));
            crc = extend_crc_by_batch(crc, entries.subspan(batch, end - batch));
            covered = end;
        }
        at = end;
    }
    return crc32c(crc, entries.subspan(covered));
}

uint32_t seal_group(std::span<std::byte> group, const GroupHeader& header, BatchCrcs crcs) {
    std::byte* at = group.data();
    std::memset(at, 0, kGroupHeaderBytes);
    store_be(at, kMagic);
    store_be(at + 12, static_cast<uint32_t>(group.size() - kGroupHeaderBytes));
    store_be(at + 16, header.journal_id);
    store_be(at + 24, header.file_sequence);
    store_be(at + 32, header.sequence);
    store_be(at + 40, header.previous_crc);
    store_be(at + 44, header.version == 1 ? uint16_t{0} : header.version);
    store_be(at + 46, static_cast<uint16_t>(header.shard));
    store_be(at + 48, header.oldest_needed);
    std::memcpy(at + 56, header.directory_id.bytes.data(), 16);
    store_be(at + 72, header.files);
    const uint32_t crc = crc_of(group, header.file_sequence, crcs);
    store_be(at + 8, crc);
    return crc;
}

std::optional<GroupHeader> read_group_header(std::span<const std::byte> bytes) {
    if (bytes.size() < kGroupHeaderBytes || load_be<uint64_t>(bytes.data()) != kMagic) {
        return std::nullopt;
    }
    const std::byte* at = bytes.data();
    GroupHeader header;
    header.crc = load_be<uint32_t>(at + 8);
    header.payload_bytes = load_be<uint32_t>(at + 12);
    header.journal_id = load_be<uint64_t>(at + 16);
    header.file_sequence = load_be<uint64_t>(at + 24);
    header.sequence = load_be<uint64_t>(at + 32);
    header.previous_crc = load_be<uint32_t>(at + 40);
    header.version = std::max<uint16_t>(load_be<uint16_t>(at + 44), 1);
    header.shard = load_be<uint16_t>(at + 46);
    header.oldest_needed = load_be<uint64_t>(at + 48);
    std::memcpy(header.directory_id.bytes.data(), at + 56, 16);
    header.files = load_be<uint32_t>(at + 72);
    return header;
}

bool group_is_intact(std::span<const std::byte> group, const GroupHeader& header) {
    return group.size() == kGroupHeaderBytes + header.payload_bytes &&
           crc_of(group, header.file_sequence, BatchCrcs::unknown) == header.crc;
}

std::string encode_entry(const JournalEntry& entry) {
    constexpr size_t kFixedFieldBytes = 64;
    std::string body;
    body.reserve(kFixedFieldBytes + entry.batch.size());
    switch (entry.kind) {
        case EntryKind::declare:
            body.append(reinterpret_cast<const char*>(entry.topic_id.bytes.data()), 16);
            put(body, entry.log.partition.value());
            put_text(body, entry.log.topic);
            put_text(body, entry.directory_name);
            break;
        case EntryKind::create:
        case EntryKind::roll:
        case EntryKind::replaced:
        case EntryKind::log_start: put(body, entry.offset.value()); break;
        case EntryKind::local_start:
            put(body, entry.offset.value());
            put(body, entry.log_start.value());
            break;
        case EntryKind::truncate:
        case EntryKind::intent:
        case EntryKind::direct:
            put(body, entry.offset.value());
            put(body, entry.segment_base.value());
            put(body, entry.position);
            put(body, entry.written_from);
            if (entry.kind != EntryKind::direct) break;
            put(body, entry.written_to);
            put(body, entry.crc);
            body.append(reinterpret_cast<const char*>(entry.batch.data()), entry.batch.size());
            break;
        case EntryKind::rename: put_text(body, entry.directory_name); break;
        case EntryKind::erase:
        case EntryKind::erased: break;
        case EntryKind::append: CHECK(false, "appends are written in place");
    }
    std::string out;
    put(out, static_cast<uint8_t>(entry.kind));
    out.append(3, '\0');
    put(out, static_cast<uint32_t>(body.size()));
    put(out, entry.instance);
    body.insert(0, out);
    return body;
}

void write_append_header(std::span<std::byte, kAppendHeaderBytes> at,
                         uint64_t instance,
                         Offset segment_base,
                         uint64_t position,
                         size_t batch_bytes) {
    std::memset(at.data(), 0, at.size());
    store_be(at.data(), static_cast<uint8_t>(EntryKind::append));
    store_be(at.data() + 4, static_cast<uint32_t>(16 + batch_bytes));
    store_be(at.data() + 8, instance);
    store_be(at.data() + 16, segment_base.value());
    store_be(at.data() + 24, static_cast<uint32_t>(position));
}

Result<std::optional<JournalEntry>> EntryCursor::next() {
    if (rest_.empty()) return std::nullopt;
    BodyReader head{rest_};
    JournalEntry entry;
    entry.kind = static_cast<EntryKind>(head.number<uint8_t>());
    head.take(3);
    const auto body_bytes = head.number<uint32_t>();
    entry.instance = head.number<uint64_t>();
    BodyReader body{head.take(body_bytes)};
    if (!head.ok) return fail(ErrorCode::corrupt, "a journal entry is longer than its group");
    rest_ = head.rest;
    switch (entry.kind) {
        case EntryKind::declare: {
            const auto id = body.take(16);
            if (body.ok) std::memcpy(entry.topic_id.bytes.data(), id.data(), 16);
            entry.log.partition = PartitionIndex{body.number<int32_t>()};
            entry.log.topic = body.text();
            entry.directory_name = body.text();
            break;
        }
        case EntryKind::create:
        case EntryKind::roll:
        case EntryKind::replaced:
        case EntryKind::log_start: entry.offset = Offset{body.number<int64_t>()}; break;
        case EntryKind::local_start:
            entry.offset = Offset{body.number<int64_t>()};
            entry.log_start = Offset{body.number<int64_t>()};
            break;
        case EntryKind::append:
            entry.segment_base = Offset{body.number<int64_t>()};
            entry.position = body.number<uint32_t>();
            body.take(body.number<uint32_t>());
            entry.batch = body.rest;
            break;
        case EntryKind::truncate:
        case EntryKind::intent:
        case EntryKind::direct:
            entry.offset = Offset{body.number<int64_t>()};
            entry.segment_base = Offset{body.number<int64_t>()};
            entry.position = body.number<uint32_t>();
            entry.written_from = body.number<uint32_t>();
            if (entry.kind != EntryKind::direct) break;
            entry.written_to = body.number<uint32_t>();
            entry.crc = body.number<uint32_t>();
            entry.batch = body.rest;
            body.ok = body.ok && entry.written_from <= entry.position &&
                      entry.position < entry.written_to;
            break;
        case EntryKind::rename: entry.directory_name = body.text(); break;
        case EntryKind::erase:
        case EntryKind::erased: break;
        default:
            return fail(ErrorCode::corrupt, fmt::format("a journal entry has the unknown kind {}",
                                                        static_cast<int>(entry.kind)));
    }
    if (!body.ok) return fail(ErrorCode::corrupt, "a journal entry is too short for its kind");
    return entry;
}

}  // namespace ottla::storage
