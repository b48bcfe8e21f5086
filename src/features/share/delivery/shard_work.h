// SPDX-License-Identifier: Apache-2.0
// The part of a ShareFetch or ShareAcknowledge request that one shard serves. It lives in the request's
// handler, which does not touch it while that shard works on it.
// pure
#pragma once

#include <vector>

#include "features/share/state/session_table.h"
#include "features/share/state/window.h"
#include "ottla/buffer.h"

namespace ottla::share {

struct PartitionWork {
    PartitionKey key;
    /// The request names it, and not only the session.
    bool is_named = false;
    bool is_fetched = false;
    bool is_forgotten = false;
    std::vector<AckRange> acknowledgements;
    Status acknowledged;

    Status fetched;
    /// The log's end when the fetch arrived.
    Offset arrival_end = kNoOffset;
    Acquisition taken;
    Chain records;

    /// Also if its acknowledgements were invalid and dropped.
    [[nodiscard]] bool acknowledges() const { return !acknowledgements.empty() || !acknowledged; }
};

struct ShardWork {
    ShardIndex shard;
    const SessionMember* member = nullptr;
    std::vector<PartitionWork*> partitions;
    /// By the clock of that shard, which sets it.
    std::optional<Instant> arrived;
    /// A read may find something.
    bool is_ready = false;
    /// There is an error to report or the session has ended, so the fetch must not wait.
    bool is_complete = false;
};

}  // namespace ottla::share
