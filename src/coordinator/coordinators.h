// SPDX-License-Identifier: Apache-2.0
// Coordinators: the partitions of one internal topic that this shard leads, each with the state machine
// whose log it is. Whoever leads a partition coordinates what falls into it, so coordinators come and
// go with leadership: `follow` is called with every image that the shard shows. What they coordinate
// is said by group_coordinators.h and transaction_coordinators.h.
//
// Invariants: one coordinator a partition and leader epoch; one that lost its epoch answers everybody
// at once and dies when nothing of it runs any more. Belongs to the shard.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "coordinator/replicated_machine.h"
#include "coordinator/state_partition.h"
#include "metadata/image.h"
#include "shard/placement.h"

namespace ottla::broker {

class Shard;

class Coordinators {
public:
    Coordinators(Shard& shard, std::string_view topic);
    virtual ~Coordinators() = default;
    Coordinators(const Coordinators&) = delete;
    Coordinators& operator=(const Coordinators&) = delete;

    virtual void follow(const metadata::MetadataImage& image);
    /// Its log came later than the image that says who leads it.
    void partition_opened(const PartitionKey& key);
    /// The shard stops: everybody is answered.
    void resign();
    /// After resign, and once the partitions are closed.
    Task<> close() { return retiring_.close(); }
    /// Those that are led here, loading or not.
    [[nodiscard]] std::vector<PartitionKey> led() const;
    /// The client that asked is gone.
    void forget(PartitionKey key, coordinator::Ticket ticket);

protected:
    struct One {
        One(Shard& shard,
            PartitionKey where,
            std::unique_ptr<coordinator::Machine> made,
            coordinator::MachineTerms terms);
        const PartitionKey key;
        StatePartition log;
        std::unique_ptr<coordinator::Machine> machine;
        coordinator::ReplicatedMachine state;
        /// What else works for it; ends when `state` answers not_coordinator.
        Gate helpers;
        Event resigned;
    };

    virtual std::unique_ptr<coordinator::Machine> make_machine() = 0;
    /// It loads.
    virtual void started(One& /*one*/) {}

    /// `decide(M&, Ticket, Turn)` on the machine of a partition; see ReplicatedMachine::ask.
    template <class M, class Response, class Decide>
    Task<Result<Response>> ask_machine(PartitionKey key,
                                       coordinator::Ticket ticket,
                                       Decide decide) {
        const auto found = led_.find(key);
        if (found == led_.end()) {
            co_return fail(ErrorCode::not_coordinator, "this broker does not lead the partition");
        }
        One& one = *found->second;
        auto on_machine = [&one, &decide](coordinator::Ticket asked, coordinator::Turn turn) {
            decide(static_cast<M&>(*one.machine), asked, turn);
        };
        auto asking = one.state.template ask<Response>(ticket, on_machine);
        co_return co_await std::move(asking);
    }
    [[nodiscard]] const std::map<PartitionKey, std::unique_ptr<One>>& all() const { return led_; }
    [[nodiscard]] Shard& shard() const { return shard_; }

private:
    void start(PartitionKey key, LeaderEpoch epoch);
    void let_go(std::unique_ptr<One> one);
    Task<> retire(One* one);

    Shard& shard_;
    const std::string name_;
    metadata::TopicPtr topic_;
    std::map<PartitionKey, std::unique_ptr<One>> led_;
    /// Resigned, with somebody still inside.
    std::vector<std::unique_ptr<One>> leaving_;
    Gate retiring_;
};

}  // namespace ottla::broker
