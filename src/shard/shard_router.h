// SPDX-License-Identifier: Apache-2.0
// Routing between shards. Shards share no state: work for another shard is one message there and one
// back, and the messages from one shard to another arrive in the order of the calls.
//
// ShardRouter knows which shard owns a partition. Sharded is the base of an object that exists once on
// every shard, and reaches its counterparts:
//
//   groups.on(owner, [](GroupCoordinators& there) { return there.do_something(); })
//
// Invariant: every shard constructs its Sharded objects in the same order, before the runtimes run, and
// destroys them after they have stopped. So the nth object is of the same type everywhere.
#pragma once

#include <type_traits>
#include <utility>
#include <vector>

#include "ottla/runtime.h"
#include "ottla/sync.h"
#include "shard/placement.h"

namespace ottla::broker {

class Sharded;

class ShardRouter {
public:
    explicit ShardRouter(Runtime& runtime) : runtime_(runtime), count_(runtime.shard_count()) {}
    ShardRouter(const ShardRouter&) = delete;
    ShardRouter& operator=(const ShardRouter&) = delete;

    /// `all`: the routers of the node by shard index, this one included. The control shard is the last.
    void connect(std::vector<const ShardRouter*> all) { all_ = std::move(all); }

    [[nodiscard]] Runtime& runtime() const { return runtime_; }
    /// The data shards, which own the partitions and the clients' connections.
    [[nodiscard]] uint32_t count() const { return count_; }
    [[nodiscard]] uint32_t count_with_control() const { return static_cast<uint32_t>(all_.size()); }
    /// The shard of the quorum, the controller and the heartbeats (docs/adr/0132).
    [[nodiscard]] ShardIndex control() const { return ShardIndex{count_with_control() - 1}; }
    [[nodiscard]] ShardIndex owner_of(const PartitionKey& key) const {
        return broker::owner_of(key, count());
    }
    /// Identifies a call to another shard, so that a later call can cancel it. Unique in the process.
    uint64_t next_ticket() { return ++tickets_ * count_with_control() + runtime_.shard().value(); }

private:
    friend class Sharded;

    Runtime& runtime_;
    const uint32_t count_;
    std::vector<const ShardRouter*> all_;
    std::vector<Sharded*> objects_;
    uint64_t tickets_ = 0;
};

class Sharded {
public:
    explicit Sharded(ShardRouter& router) : router_(router), slot_(router.objects_.size()) {
        router.objects_.push_back(this);
    }
    virtual ~Sharded() = default;
    Sharded(const Sharded&) = delete;
    Sharded& operator=(const Sharded&) = delete;

    [[nodiscard]] ShardRouter& router() const { return router_; }
    [[nodiscard]] Runtime& runtime() const { return router_.runtime(); }

    /// The counterpart on shard `target`. Once the runtimes run, only that shard may change it.
    template <class Self>
    [[nodiscard]] Self& instance_on(this Self& self, ShardIndex target) {
        Sharded& there = static_cast<const Sharded&>(self).counterpart(target);
        DCHECK(dynamic_cast<Self*>(&there) != nullptr, "all shards construct the same objects");
        return static_cast<Self&>(there);
    }

    /// Runs `work(Self& there) -> Task<T>`, a plain callable, on shard `target`.
    template <class Self, class Work>
    std::invoke_result_t<Work&, Self&> on(this Self& self, ShardIndex target, Work work) {
        auto start = [&there = self.instance_on(target), held = std::move(work)](Runtime&) mutable {
            return held(there);
        };
        return call_on(self.runtime(), target, std::move(start));
    }

private:
    [[nodiscard]] Sharded& counterpart(ShardIndex target) const {
        return *router_.all_[target.value()]->objects_[slot_];
    }

    ShardRouter& router_;
    const size_t slot_;
};

}  // namespace ottla::broker
