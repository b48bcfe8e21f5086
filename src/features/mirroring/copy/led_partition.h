// SPDX-License-Identifier: Apache-2.0
// LedPartition: a mirrored partition that this shard leads. The Copier owns it, and lends it to one
// Fetcher at a time.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/backoff.h"
#include "config/node_facts.h"
#include "features/mirroring/copy/partition_copy.h"
#include "features/mirroring/source_state.h"
#include "shard/partition_table.h"
#include "shard/services.h"

namespace ottla::mirroring {

class Fetcher;

struct LedPartition {
    /// Null once this broker no longer leads it in `epoch`. Valid until the next suspension.
    [[nodiscard]] replication::Partition* find(const broker::Services& services) const {
        replication::Partition* const found = services.partitions.find(key);
        return found != nullptr && found->replicas().is_leading() &&
                       found->leadership().epoch == epoch
                   ? found
                   : nullptr;
    }

    const PartitionKey key;
    const TopicPartition name;
    const LeaderEpoch epoch;
    PartitionCopy copy;
    /// Its entry as the metadata has it.
    ConfigValues stored;
    /// Its topic's id at the source when the copy began.
    Uuid pinned_id;
    /// For `retry_at`. A fetch that succeeds resets it.
    Backoff backoff;
    bool is_paused = false;
    /// The source has another topic of its name.
    bool is_replaced = false;

    /// A response has had a batch of a transaction.
    bool has_transactions = false;

    Fetcher* fetcher = nullptr;
    SourceLeader source{};
    bool is_appending = false;
    /// Why it is not being fetched.
    std::string problem{};
    Instant retry_at{};
    bool needs_metadata = true;
    bool needs_range = false;
    /// The last fetch response had a log start above zero, so the source does report it.
    bool has_fetched_start = false;
    /// The last batch with records, from the remote store, until a comparison takes it.
    std::optional<Buffer> remote_last{};
    /// A recent log end and its time. Fetching pauses while the followers are slow to reach it.
    Offset awaited_end{0};
    Instant awaited_since{};
};
using LedPartitionPtr = std::shared_ptr<LedPartition>;

LocalLog local_log(replication::Partition& partition);

inline Decoder decoder_of(const broker::Services& services) {
    return {services.codecs, services.node.memory.max_decompressed_bytes};
}

}  // namespace ottla::mirroring
