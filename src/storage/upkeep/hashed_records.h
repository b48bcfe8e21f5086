// SPDX-License-Identifier: Apache-2.0
// HashedRecords: the records of a batch with the hashes of their keys. It parses some records ahead, so that their
// slots in a large OffsetMap are in the processor's cache when they are needed.
// pure
#pragma once

#include <array>
#include <cstddef>
#include <span>

#include "records/records.h"
#include "storage/upkeep/offset_map.h"

namespace ottla::storage {

struct HashedRecord : Record {
    /// Meaningless without a key.
    KeyHash hash;
};

class HashedRecords {
public:
    HashedRecords(const BatchView& batch, std::span<const std::byte> plain, const OffsetMap& map)
        : records_(batch, plain), map_(map) {}

    /// Valid until the next call; null at the end, and at a malformed record.
    const HashedRecord* next() {
        if (taken_ == parsed_) parse_ahead();
        return taken_ == parsed_ ? nullptr : &ahead_[taken_++];
    }
    Status finish() { return records_.finish(); }

private:
    void parse_ahead() {
        for (parsed_ = taken_ = 0; has_more_ && parsed_ < ahead_.size(); ++parsed_) {
            HashedRecord& record = ahead_[parsed_];
            has_more_ = records_.next(record);
            if (!has_more_) break;
            if (record.key) record.hash = map_.hash_of(*record.key);
        }
        // Back to back: a prefetch waits for its address translation, and so those waits overlap.
        for (size_t i = 0; i < parsed_; ++i) map_.prefetch(ahead_[i].hash);
    }

    RecordIterator records_;
    const OffsetMap& map_;
    std::array<HashedRecord, 16> ahead_;
    size_t parsed_ = 0;
    size_t taken_ = 0;
    bool has_more_ = true;
};

}  // namespace ottla::storage
