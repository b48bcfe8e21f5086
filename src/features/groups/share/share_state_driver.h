// SPDX-License-Identifier: Apache-2.0
// ShareStateDriver: the I/O between the group coordinators of one shard and the share coordinators.
//
// Invariant: the changes of one group run one after the other, and the share coordinators are
// called only when the intent is committed in `__consumer_offsets`.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "contracts/group_report.h"
#include "features/groups/share/state_change.h"
#include "server/end_offsets.h"

namespace ottla::broker {

class GroupCoordinators;

class ShareStateDriver {
public:
    using Change = coordinator::ShareStateChange;
    using Plan = coordinator::ShareStatePlan;
    using PartitionsByGroup = std::map<std::string, std::vector<PartitionKey>>;

    ShareStateDriver(GroupCoordinators& groups,
                     server::Frontend& frontend,
                     ShareStateClient& client);

    /// `key` is the group's partition of `__consumer_offsets`, which this shard owns. Returns the
    /// plan with its failures. For `initialize_subscribed` it only starts the work, unless the group
    /// is busy: the next heartbeat tries again.
    Task<Result<Plan>> apply(PartitionKey key, Change change);
    /// See GroupReporter::activity.
    Task<std::vector<GroupPosition>> positions(PartitionsByGroup partitions);
    /// ShareStateClient::read_summary, without the progress in records that a log has lost since.
    Task<ShareStateClient::Results> read_progress(std::string group,
                                                  std::vector<PartitionKey> keys);

    [[nodiscard]] server::EndOffsets& end_offsets() { return end_offsets_; }
    Task<> close();

private:
    /// The caller has marked the group as busy.
    Task<Result<Plan>> run(PartitionKey key, Change change);
    Task<> run_detached(PartitionKey key, Change change);
    Task<Plan> execute(std::string group, Plan plan);
    Task<> refresh_positions(PartitionsByGroup partitions);

    GroupCoordinators& groups_;
    const MetadataView& metadata_;
    ShareStateClient& client_;
    server::EndOffsets end_offsets_;
    std::set<std::string> busy_;
    Event finished_;
    std::vector<GroupPosition> positions_;
    bool is_refreshing_ = false;
    Event refreshed_;
    Gate running_;
};

}  // namespace ottla::broker
