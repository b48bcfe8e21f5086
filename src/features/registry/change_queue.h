// SPDX-License-Identifier: Apache-2.0
// ChangeQueue: takes this node's changes to the Writer, wherever that is, in one batch at a time from shard 0.
//
// Invariant: a change whose outcome is unknown is sent again only in a later leader epoch, in which the first attempt can
// no longer be appended. A delete is never sent again, because it could mean another version by then.
#pragma once

#include <list>
#include <memory>
#include <vector>

#include "features/registry/writer.h"

namespace ottla::registry {

class ChangeQueue final : public broker::Sharded {
public:
    ChangeQueue(const broker::Services& services, Background& background, Writer& writer)
        : Sharded(services.router),
          services_(services),
          background_(background),
          writer_(writer),
          links_(services) {}

    /// On any shard, like the next. The errors are those of Writer::write and web::forward_call.
    Task<Result<broker::RegistryResponse>> submit(const broker::RegistryCall& call,
                                                  Instant deadline);
    /// A leader that is cut off does not know that it was replaced, but it cannot commit. After this, Store::catch_up
    /// finds all that any leader had committed before.
    Task<Status> confirm_leader(Instant deadline);

    void on_metadata() { links_.abort_fenced(); }
    Task<> close() { return links_.close(); }

private:
    /// Its caller may leave at the deadline, while it is being sent.
    struct Pending {
        explicit Pending(Runtime& runtime) : done(runtime) {}
        void finish(Result<broker::RegistryResponse> outcome);

        broker::RegistryCall call;
        Result<broker::RegistryResponse> result =
            fail(ErrorCode::request_timed_out, "the leader of _schemas did not respond");
        /// The epoch of an attempt whose outcome is unknown.
        LeaderEpoch attempted = kNoLeaderEpoch;
        bool is_finished = false;
        Event done;
    };
    using Batch = std::vector<std::shared_ptr<Pending>>;

    Task<Result<broker::RegistryResponse>> enqueue(const broker::RegistryCall& call,
                                                   Instant deadline);
    Task<> run();
    [[nodiscard]] Batch next_batch(LeaderEpoch epoch) const;
    /// False if it should wait before the next attempt.
    Task<bool> attempt();
    Task<Result<Responses>> send(BrokerId leader, const Changes& changes);

    const broker::Services& services_;
    Background& background_;
    Writer& writer_;
    broker::BrokerLinks links_;
    std::list<std::shared_ptr<Pending>> queue_;
    bool is_running_ = false;
    Instant next_proof_;
};

}  // namespace ottla::registry
