// SPDX-License-Identifier: Apache-2.0
// ControllerRequests: how the shards reach the active controller, wherever it is. A response comes once this node shows
// what it says. It belongs to the control shard.
#pragma once

#include <vector>

#include "node/metadata/metadata_applier.h"
#include "shard/controller_client.h"

namespace ottla::node {

class ControllerRequests final : public broker::ControllerLink {
public:
    struct Parts {
        Lifecycle& lifecycle;
        const broker::NodeFacts& config;
        QuorumMember& quorum;
        NodeStorage& storage;
        NodeRegistration& registration;
        PartitionManager& partitions;
        MetadataApplier& metadata;
    };

    explicit ControllerRequests(const Parts& node) : node_(node) {}

    /// Reports the logs that lie in another directory than the metadata says, or that are absent.
    void assign_misplaced();

    Task<Result<Buffer>> ask(controller::ControllerAsk request) override;
    [[nodiscard]] broker::NodeReport report() const override;
    [[nodiscard]] BrokerEpoch broker_epoch() const override {
        return node_.registration.membership().epoch();
    }
    [[nodiscard]] Instant metadata_valid_until() override {
        return node_.metadata.metadata_valid_until();
    }
    Task<Status> assign_directories(std::vector<broker::AssignedLog> logs) override;
    void recreate_log(const broker::PartitionKey& key, LeaderEpoch epoch, bool keeps_old) override {
        node_.metadata.recreate_log(key, {epoch, keeps_old});
    }
    void log_moved(const broker::AssignedLog& log) override {
        node_.partitions.placement().moved(log);
    }

private:
    Task<> assign_in_background(std::vector<broker::AssignedLog> logs);
    Task<> withdraw_in_background();

    const Parts node_;
    bool is_withdrawing_ = false;
};

}  // namespace ottla::node
