// SPDX-License-Identifier: Apache-2.0
#include "features/transactions/producer_id_allocator.h"

#include "config/node_facts.h"
#include "protocol/allocate_producer_ids.h"
#include "shard/controller_client.h"

namespace ottla::broker {

ProducerIdAllocator::ProducerIdAllocator(const Services& services)
    : Sharded(services.router),
      node_(services.node),
      controller_(services.controller),
      lock_(runtime(), 1) {}

Task<Result<int64_t>> ProducerIdAllocator::next() {
    return on(ShardIndex{0}, [](ProducerIdAllocator& there) { return there.take_from_block(); });
}

Task<Result<ProducerIdAllocator::Block>> ProducerIdAllocator::allocate_block() {
    protocol::AllocateProducerIdsRequest request;
    request.broker_id = node_.id.value();
    const BrokerEpoch epoch = co_await controller_.broker_epoch();
    request.broker_epoch = epoch.value();
    CO_TRY(const auto response, co_await controller_.send(request));
    if (response.error_code != 0) co_return fail(static_cast<ErrorCode>(response.error_code), {});
    co_return Block{response.producer_id_start, response.producer_id_len};
}

Task<Result<int64_t>> ProducerIdAllocator::take_from_block() {
    CO_TRY_STATUS(co_await lock_.take(1));
    if (block_.count == 0) {
        Result<Block> block = co_await allocate_block();
        if (!block || block->count == 0) {
            lock_.give_back(1);
            co_return fail(
                ErrorCode::coordinator_not_available,
                block ? "the controller did not allocate producer ids" : block.error().detail);
        }
        block_ = *block;
    }
    --block_.count;
    const int64_t id = block_.first++;
    lock_.give_back(1);
    co_return id;
}

}  // namespace ottla::broker
