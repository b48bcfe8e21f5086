// SPDX-License-Identifier: Apache-2.0
// StateClient: calls from one shard to the share coordinators of the cluster. A coordinator on this
// node is called directly. Calls of one kind and group that start together for another broker share a
// request, because Kafka serves the requests of a connection one after the other.
#pragma once

#include <memory>
#include <tuple>

#include "contracts/share_state.h"
#include "features/share/state/stored_state.h"
#include "shard/broker_links.h"
#include "shard/feature.h"

namespace ottla::share {

class ShareCoordinators;

class StateClient final : public broker::Feature, public broker::ShareStateClient {
public:
    StateClient(const broker::Services& services, ShareCoordinators& local);

    /// Retries while the coordinator is unreachable, moves or loads. At the deadline, or when the
    /// broker stops, it fails with coordinator_not_available; a write may then still take effect.
    /// An initialization without a response is not repeated, and fails with request_timed_out.
    Task<Result<StoredState>> call(StateRequest request, Instant deadline);

    Task<Results> initialize(std::string group,
                             std::vector<broker::ShareStateInit> partitions) override;
    Task<Results> remove(std::string group, std::vector<PartitionKey> partitions) override;
    Task<Results> read_summary(std::string group, std::vector<PartitionKey> partitions) override;

    void on_metadata(const metadata::MetadataImage& image) override;
    Task<> resign() override;
    Task<> stop() override { return inside_.close(); }

private:
    struct Round;
    using RoundKey = std::tuple<BrokerId, StateOperation, std::string>;

    Task<Results> call_all(std::vector<StateRequest> requests);
    Task<Result<StoredState>> call_remote(BrokerId coordinator, const StateRequest& request);
    Task<Status> send(BrokerId coordinator, Round& round);
    [[nodiscard]] bool is_retriable(ErrorCode code, const PartitionKey& key) const;

    const broker::Services& services_;
    ShareCoordinators& local_;
    broker::BrokerLinks links_;
    std::map<RoundKey, std::shared_ptr<Round>> gathering_;
    bool is_stopping_ = false;
    /// New metadata, or the broker stops.
    Event changed_;
    Gate inside_;
};

}  // namespace ottla::share
