// SPDX-License-Identifier: Apache-2.0
// IsrProposer: sends the ISR proposals of one shard's partitions to the controller (AlterPartition), many partitions
// in a request, one request at a time.
//
// Invariants: every attempt is reported to its partitions exactly once, and nothing below this class repeats a
// request. So a ReplicaSet knows of each attempt whose outcome is unknown (docs/adr/0104). It decides what follows.
//
// Belongs to the shard; close it before it dies.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "ottla/sync.h"
#include "replication/replica_set.h"
#include "shard/placement.h"
#include "shard/services.h"

namespace ottla::broker {

class IsrProposer {
public:
    explicit IsrProposer(const Services& services);

    /// The partition's proposal has to be sent. Called in the middle of other work: it is sent later.
    void enqueue(const PartitionKey& key);
    Task<> close() { return inside_.close(); }

private:
    using Proposals = std::map<PartitionKey, replication::IsrProposal>;
    using Responses = std::map<PartitionKey, replication::IsrResponse>;

    Task<> run();
    [[nodiscard]] Proposals take_queued();
    void log_request(const Proposals& proposals);
    /// Empty if the request failed as a whole.
    Task<Responses> send(Proposals proposals);
    Task<> bump_partition_epochs(std::vector<PartitionKey> keys);

    Runtime& runtime_;
    const NodeFacts& node_;
    Logger& log_;
    const MetadataView& metadata_;
    PartitionTable& partitions_;
    ControllerClient& controller_;
    std::set<PartitionKey> queued_;
    /// The first proposal of the request that was logged last, so that retries are logged once.
    std::pair<PartitionKey, replication::IsrProposal> logged_;
    bool is_running_ = false;
    Gate inside_;
};

}  // namespace ottla::broker
