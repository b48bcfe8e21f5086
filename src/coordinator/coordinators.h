// SPDX-License-Identifier: Apache-2.0
// Coordinators: the partitions of one internal topic that this shard leads, each with the state machine
// whose log it is. Whoever leads a partition coordinates what falls into it, so coordinators come and
// go with leadership: `on_metadata` starts and retires them. A feature with a coordinator derives from
// this class and supplies the state machine.
//
// A coordinator that has failed to load starts again when ottla.coordinator.skip.records changes.
//
// Invariants: one coordinator serves a partition in a leader epoch; one that lost its epoch answers everybody
// at once and dies when nothing of it runs any more. Belongs to the shard.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "coordinator/complete_list.h"
#include "coordinator/machine_call.h"
#include "coordinator/replicated_machine.h"
#include "coordinator/state_partition.h"
#include "metadata/image.h"
#include "shard/feature.h"
#include "shard/placement.h"

namespace ottla::broker {

class Coordinators : public Feature {
public:
    Coordinators(const Services& services, std::string_view topic);

    void on_metadata(const metadata::MetadataImage& image) override;
    void on_partition_open(const PartitionKey& key) override;
    /// Every waiting request gets not_coordinator.
    Task<> resign() override;
    Task<> stop() override { return retiring_.close(); }

    /// Those that are led here, loading or not.
    [[nodiscard]] std::vector<PartitionKey> led() const;
    [[nodiscard]] CoordinatorEpochs epochs() const;
    [[nodiscard]] const std::string& topic_name() const { return name_; }
    /// See ReplicatedMachine::load_failure.
    [[nodiscard]] std::optional<coordinator::LoadFailure> load_failure(PartitionKey key) const;
    /// See check_all_listed.
    [[nodiscard]] Status check_listed(const CoordinatorEpochs& listed) const;
    /// The client that asked is gone.
    void forget(PartitionKey key, coordinator::Ticket ticket);

    /// Makes `call` on the machine of a partition; see ReplicatedMachine::ask.
    Task<Result<coordinator::Answer>> ask_any(PartitionKey key,
                                              coordinator::Ticket ticket,
                                              MachineCall call);

protected:
    struct One {
        One(const Services& services,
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
    /// How long a write may wait for its replicas.
    [[nodiscard]] virtual Duration commit_timeout() const;
    /// The id of the codec that compresses its batches. An unknown one means none.
    [[nodiscard]] virtual int64_t codec_id() const { return 0; }
    /// It loads.
    virtual void started(One& /*one*/) {}

    /// ask_any, for a machine of type `M` that answers with a `Response`.
    template <class M, class Response, class Decide>
    Task<Result<Response>> ask_machine(PartitionKey key,
                                       coordinator::Ticket ticket,
                                       Decide decide) {
        return response_as<Response>(ask_any(key, ticket, machine_call<M>(std::move(decide))));
    }
    [[nodiscard]] const std::map<PartitionKey, std::unique_ptr<One>>& all() const { return led_; }

private:
    void start(PartitionKey key, LeaderEpoch epoch);
    void let_go(std::unique_ptr<One> one);
    Task<> retire(One* one);
    [[nodiscard]] size_t memory_bytes() const;

    const Services& services_;
    const std::string name_;
    coordinator::StateBudget budget_;
    coordinator::Pacer pacer_;
    metadata::TopicPtr topic_;
    /// It is the value of ottla.coordinator.skip.records.
    std::vector<std::string> skippable_;
    std::map<PartitionKey, std::unique_ptr<One>> led_;
    /// Resigned, with somebody still inside.
    std::vector<std::unique_ptr<One>> leaving_;
    Gate retiring_;
};

}  // namespace ottla::broker
