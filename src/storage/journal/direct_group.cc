// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/direct_group.h"

#include <algorithm>
#include <cstring>
#include <string>

#include "records/batch.h"
#include "storage/journal/journal_format.h"

namespace ottla::storage {

namespace {

/// Collects the appends of one run.
struct DirectEntryBuilder {
    JournalEntry entry;
    bool is_empty = true;

    void add(const JournalEntry& append) {
        if (std::exchange(is_empty, false)) {
            entry.segment_base = append.segment_base;
            entry.position = append.position;
        }
        CHECK(append.segment_base == entry.segment_base, "a direct write goes to one segment");
        entry.offset = BatchView(append.batch).offset_end();
        entry.crc = extend_crc_by_batch(entry.crc, append.batch);
    }
};

}  // namespace

size_t encode_with_direct_runs(std::span<const std::byte> payload,
                               std::span<const DirectRun> runs,
                               std::span<std::byte> into) {
    std::vector<DirectEntryBuilder> builders(runs.size());
    for (size_t i = 0; i < runs.size(); ++i) {
        builders[i].entry = {.kind = EntryKind::direct,
                             .instance = runs[i].instance,
                             .written_from = runs[i].written_from,
                             .written_to = runs[i].written_to};
    }
    size_t size = 0;
    const auto write = [&size, into](std::span<const std::byte> bytes) {
        CHECK(bytes.size() <= into.size() - size, "the entries fit");
        std::memcpy(into.data() + size, bytes.data(), bytes.size());
        size += bytes.size();
    };
    for (EntryCursor cursor(payload); !cursor.rest().empty();) {
        const std::span<const std::byte> before = cursor.rest();
        const auto next = cursor.next();
        CHECK(next && *next, "a group in memory is well-formed");
        const JournalEntry& entry = **next;
        const auto run = std::ranges::find(runs, entry.instance, &DirectRun::instance);
        if (run != runs.end() && entry.kind == EntryKind::append) {
            builders[static_cast<size_t>(run - runs.begin())].add(entry);
        } else if (run == runs.end() || entry.kind != EntryKind::intent) {
            write(before.first(before.size() - cursor.rest().size()));
        }
    }
    for (const DirectEntryBuilder& builder : builders) {
        CHECK(!builder.is_empty, "a run has batches in its group");
        write(as_bytes(encode_entry(builder.entry)));
    }
    return size;
}

}  // namespace ottla::storage
