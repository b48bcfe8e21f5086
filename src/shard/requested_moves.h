// SPDX-License-Identifier: Apache-2.0
// RequestedMoves: moves of a shard's logs between directories (storage/move/log_move.h) as clients ask for
// them, and what the metadata says about them (KIP-113, KIP-858).
//
// When a copy has everything, the controller is told that the replica is assigned to the other directory; only
// when that is committed the copy may take the log's place, so that the assigned directory always has the
// log or a copy of it. A move that ends otherwise assigns the old one again. Belongs to one shard.
//
// A move assigns nothing while a repair keeps the replica offline (replication/repair.h), because that would bring it
// online without its records.
#pragma once

#include <string>
#include <vector>

#include "ottla/result.h"
#include "ottla/task.h"
#include "shard/placement.h"
#include "shard/services.h"
#include "shard/shard_router.h"
#include "storage/directory/log_store.h"

namespace ottla::broker {

class RequestedMoves final : public Sharded, public storage::MoveObserver {
public:
    /// `background`: closed when the shard stops.
    RequestedMoves(const Services& services, Gate& background)
        : Sharded(services.router),
          runtime_(services.ports.runtime),
          node_(services.node),
          metadata_(services.metadata),
          log_(services.log),
          partitions_(services.partitions),
          store_(services.store),
          controller_(services.controller),
          background_(background) {}

    /// Kafka's answer to an AlterReplicaLogDirs for a partition of this shard: a move to another
    /// directory ends first, one to where the log is means that it stays.
    Task<ErrorCode> alter(PartitionKey key, std::string log_dir);
    /// Copies that a start found of this log.
    Task<> resume(storage::Log& log, std::vector<storage::FoundCopy> copies);

    /// replica.alter.log.dirs.io.max.bytes.per.second, which shard 0 keeps for all moves of the broker.
    Task<Duration> throttle(size_t bytes) override;
    void move_caught_up(storage::Log& log, const std::string& log_dir) override;
    void move_ended(storage::Log& log, const std::string& log_dir, const Status& how) override;

private:
    Task<> assign_and_permit(TopicPartition name, PartitionKey key, std::string log_dir);
    Task<> assign(PartitionKey key, std::string name, std::string log_dir);
    [[nodiscard]] bool is_kept_offline(const PartitionKey& key) const;

    Runtime& runtime_;
    const NodeFacts& node_;
    const MetadataView& metadata_;
    Logger& log_;
    PartitionTable& partitions_;
    storage::LogStore& store_;
    ControllerClient& controller_;
    Gate& background_;
    /// On shard 0: bytes that were copied ahead of the rate, and when that was computed.
    double excess_bytes_ = 0;
    Instant excess_at_;
};

}  // namespace ottla::broker
