// SPDX-License-Identifier: Apache-2.0
// Which batches of a read_committed fetch a mirror keeps, and how it changes them. Committed records
// and transaction markers stay at their offsets and lose their producer. Everything else is a gap.
//
// Invariant: whatever the source sends, the results are valid batch headers with rising offsets.
// pure
#pragma once

#include <vector>

#include "ottla/test_faults.h"
#include "protocol/fetch.h"
#include "records/batch.h"
#include "records/codec.h"

namespace ottla::mirroring {

using Fetched = protocol::FetchResponse::PartitionData;

/// Far above every real offset, and far from an overflow.
inline constexpr Offset kMaxSourceOffset{INT64_MAX / 4};

struct Decoder {
    Codecs& codecs;
    /// Of one decompressed batch.
    size_t max_bytes;
};

struct Selection {
    /// Slices of the response. The first may begin before the fetch offset.
    std::vector<Buffer> batches;
    /// The next fetch offset.
    Offset next;
    /// Below it, the source's log lacks a fetched offset. kNoOffset if it has all.
    Offset compacted_end = kNoOffset;
};

/// It ends before a bad batch, and fails if that is the first: corrupt_message, unsupported_for_message_format.
Result<Selection> select_batches(const Fetched& fetched,
                                 Offset from,
                                 const TestFaults& faults = {});

/// Appends what the mirror stores of a selected batch. Only one that begins before `from` is decoded.
Status rewrite_batch(const Buffer& batch, Offset from, Decoder decoder, std::vector<Buffer>& into);

/// A batch without records that makes a log end at `end`. Consumers get it only while it is the last one.
Buffer filler_batch(Offset end);

}  // namespace ottla::mirroring
