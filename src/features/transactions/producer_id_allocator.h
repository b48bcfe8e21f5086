// SPDX-License-Identifier: Apache-2.0
// ProducerIdAllocator: hands out producer ids. Shard 0 gets them from the controller in blocks
// (AllocateProducerIds), and serves the other shards.
//
// Invariant: at most one request for a block is in flight, and no id is handed out twice.
#pragma once

#include "ottla/sync.h"
#include "shard/services.h"
#include "shard/shard_router.h"

namespace ottla::broker {

class ProducerIdAllocator final : public Sharded {
public:
    explicit ProducerIdAllocator(const Services& services);

    /// coordinator_not_available while the controller gives no ids.
    Task<Result<int64_t>> next();

private:
    struct Block {
        int64_t first = 0;
        int32_t count = 0;
    };

    Task<Result<int64_t>> take_from_block();
    Task<Result<Block>> allocate_block();

    const NodeFacts& node_;
    ControllerClient& controller_;
    Block block_;
    Budget lock_;
};

}  // namespace ottla::broker
