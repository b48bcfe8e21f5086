// SPDX-License-Identifier: Apache-2.0
// From the records of a decision of any size to batches of the metadata log.
//
// Invariants: every batch is within the limits, and every node can decode its records. An atomic decision
// that needs several batches is a metadata transaction (KIP-868), so that it takes effect whole or not at all.
// pure
#pragma once

#include <span>
#include <vector>

#include "raft/snapshot.h"

namespace ottla::controller {

inline constexpr size_t kMaxMetadataRecordBytes = 1024UZ * 1024;

struct DecisionOptions {
    Offset base;
    LeaderEpoch epoch;
    WallTime timestamp;
    int16_t metadata_version = 0;
    bool is_atomic = false;
    raft::BatchLimits limits;
};

/// policy_violation if a record is too large.
Result<std::vector<Buffer>> encode_decision(std::span<const protocol::MetadataRecord> records,
                                            const DecisionOptions& options);

}  // namespace ottla::controller
