// SPDX-License-Identifier: Apache-2.0
// Destination: a mirror's requests to its own cluster. Changes go to the controller, surveys to the
// partition leaders, and offsets to the group coordinators. Close it before it is destroyed.
#pragma once

#include <string>
#include <vector>

#include "contracts/console_calls.h"
#include "controller/mirrors.h"
#include "features/mirroring/definition.h"
#include "features/mirroring/messages.h"
#include "shard/broker_links.h"
#include "shard/metadata_view.h"

namespace ottla::broker {
class NodeView;
}  // namespace ottla::broker

namespace ottla::mirroring {

using controller::MirrorChange;
using Operation = MirrorChange::Operation;
using Items = std::vector<MirrorChange::Item>;

/// The broker that runs the periodic work of all mirrors: the active one with the lowest id.
BrokerId syncing_broker(const MetadataImage& image);

/// For MirrorChange::Item.
std::string entry_name(const PartitionKey& key);

class Destination {
public:
    /// `self` serves the calls to this broker.
    Destination(const broker::Services& services,
                const broker::NodeView& node,
                broker::ConsoleCallServer& self)
        : services_(services), node_(node), self_(self), surveys_(services), commits_(services) {}

    [[nodiscard]] const broker::Services& services() const { return services_; }
    [[nodiscard]] const broker::NodeView& node() const { return node_; }
    [[nodiscard]] Runtime& runtime() const { return services_.ports.runtime; }
    [[nodiscard]] Instant now() const { return runtime().now(); }
    /// Valid until the next suspension.
    [[nodiscard]] const MetadataImage& image() const { return services_.metadata.image(); }

    /// Returns the errors of single items, by their names.
    Task<Result<std::map<std::string, Error>>> change(const Definition& mirror,
                                                      Operation operation,
                                                      Items items);
    /// Without the partitions whose leader does not respond in time. The others have this broker's metadata.
    Task<Survey> survey(std::string mirror, Duration timeout = std::chrono::seconds(3));
    /// Whether every running broker has the mirror's source in its configuration.
    Task<Status> check_configured(std::string mirror);
    /// A result for each group.
    Task<std::map<std::string, CommitResult>> commit(std::string mirror,
                                                     std::vector<broker::MirroredGroup> groups);
    /// Likewise, for MirroredOffsets::read_local and raise_mirrored. Any broker may call them.
    Task<std::map<std::string, CommitResult>> read_offsets(
        std::string mirror, std::vector<broker::MirroredGroup> groups, Duration timeout);
    Task<std::map<std::string, CommitResult>> raise_offsets(
        std::string mirror, std::vector<broker::MirroredGroup> groups);

    void abort_fenced();
    Task<> close();

private:
    Task<Result<Buffer>> call(broker::BrokerLinks& links,
                              BrokerId broker,
                              std::string_view name,
                              Buffer params,
                              Duration timeout);
    Task<std::map<std::string, CommitResult>> call_coordinators(
        std::string_view name,
        std::string mirror,
        std::vector<broker::MirroredGroup> groups,
        Duration timeout);
    /// After a request has failed, the rest get its error.
    Task<std::map<std::string, CommitResult>> call_in_order(BrokerId coordinator,
                                                            std::string_view name,
                                                            std::vector<CommitRequest> requests,
                                                            Duration timeout);
    Task<Result<std::vector<CommitResult>>> call_coordinator(BrokerId coordinator,
                                                             std::string_view name,
                                                             CommitRequest request,
                                                             Duration timeout);
    [[nodiscard]] int8_t request_version() const;

    const broker::Services& services_;
    const broker::NodeView& node_;
    broker::ConsoleCallServer& self_;
    /// Responses come in order, so a slow commit would delay a survey.
    broker::BrokerLinks surveys_;
    broker::BrokerLinks commits_;
    int64_t sequence_ = 0;
};

}  // namespace ottla::mirroring
