// SPDX-License-Identifier: Apache-2.0
// ControllerClient: requests to the active controller, from any shard. Every call goes to the control shard,
// where the node's ControllerLink is. A response arrives once this node's metadata includes its effect.
#pragma once

#include <utility>
#include <vector>

#include "ottla/workers.h"
#include "shard/controller_link.h"
#include "shard/shard_router.h"

namespace ottla::broker {

class ControllerClient final : public Sharded {
public:
    explicit ControllerClient(ShardRouter& router) : Sharded(router) {}
    /// Before the runtimes run.
    void connect(ControllerLink& link) { link_ = &link; }

    /// On behalf of a client, whose permissions the controller checks.
    template <protocol::RequestMessage M>
    Task<Result<typename M::Response>> send(M request, controller::Asker caller, int16_t version) {
        auto sending = send_encoded(controller::make_ask(request, std::move(caller), version));
        Result<Buffer> response = co_await std::move(sending);
        const bool is_large = response && response->size() > protocol::kLargeMessageBytes;
        auto decode = [&] { return controller::read_answer<M>(std::move(response), version); };
        co_return co_await run_on_worker(runtime(), decode, is_large);
    }
    /// As this node itself.
    template <protocol::RequestMessage M>
    Task<Result<typename M::Response>> send(M request) {
        controller::Asker self;
        self.is_this_process = true;
        return send(std::move(request), std::move(self), M::kMaxVersion);
    }
    Task<Result<Buffer>> send_encoded(controller::ControllerAsk request);

    // The calls of ControllerLink with these names.
    Task<BrokerEpoch> broker_epoch();
    Task<NodeReport> report();
    Task<Status> assign_directories(std::vector<AssignedLog> logs);
    Task<Status> log_moved(AssignedLog log);
    Task<Status> recreate_log(PartitionKey key, LeaderEpoch epoch, bool keeps_old);

    /// Whether no other broker can have taken over a partition that this one leads, by this shard's
    /// copy of ControllerLink::metadata_valid_until.
    [[nodiscard]] bool has_current_metadata() const { return runtime().now() < valid_until_; }
    /// Updates that copy.
    Task<> refresh_metadata_validity();

private:
    Task<Instant> metadata_valid_until();

    ControllerLink* link_ = nullptr;
    Instant valid_until_;
};

}  // namespace ottla::broker
