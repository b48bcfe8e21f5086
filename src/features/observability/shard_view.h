// SPDX-License-Identifier: Apache-2.0
// ShardView: what one shard says about its partitions when somebody watches: replicas, sizes, and how far the
// groups that it coordinates have read. Looked at on the shard itself, some partitions at a time; requests go on
// in between, and nothing is counted while nobody asks.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "contracts/client_metrics.h"
#include "contracts/group_report.h"
#include "contracts/transaction_report.h"
#include "health/coordinators.h"
#include "health/partitions.h"
#include "server/frontend.h"
#include "shard/feature.h"

namespace ottla::broker {
class Coordinators;
}  // namespace ottla::broker

namespace ottla::admin {

/// The partitions that a node names in each ShortIsr::state.
inline constexpr size_t kMaxNamedIsrs = 1000;

/// A partition that is led here, and one of the ways in which its ISR is small.
struct ShortIsr {
    std::string_view state;
    TopicPartition name;
};

struct ShardView {
    int64_t leaders = 0;
    int64_t followers = 0;
    /// Of those led here: too few in sync for acks=all.
    int64_t under_min_isr = 0;
    int64_t at_min_isr = 0;
    int64_t under_replicated = 0;
    std::vector<ShortIsr> short_isrs;
    /// Of those led here: the log has failed. A node that is alone has nobody to hand them to.
    int64_t offline_leaders = 0;
    /// By follower: records that it lacks, in the worst of the partitions led here.
    std::map<BrokerId, int64_t> lag;
    /// By log directory.
    std::map<std::string, uint64_t> bytes;
    std::vector<broker::GroupPosition> positions;
    std::vector<broker::GroupRebalances> rebalances;
};

/// The replicas of one shard that are outside their ISR.
struct ReplicasOutside {
    /// They have left for a slow disk, keep up with their leaders, and are not needed.
    int64_t standing_by = 0;
    health::Tally others;
};

/// The part of observability that exists on every shard.
class ShardMonitor final : public broker::Feature {
public:
    ShardMonitor(const broker::Services& services,
                 broker::ClientMetricsReporter& clients,
                 server::Frontend& frontend,
                 const broker::GroupReporter& groups,
                 const broker::TransactionReporter& transactions,
                 std::vector<const broker::Coordinators*> coordinators)
        : Feature(services),
          partitions_(services.partitions),
          metrics_(services.metrics),
          clients_(clients),
          frontend_(frontend),
          groups_(groups),
          transactions_(transactions),
          coordinators_(std::move(coordinators)) {}

    Task<ShardView> view();
    Task<ReplicasOutside> replicas_outside();
    Task<std::vector<health::FailedCoordinator>> failed_coordinators() const;
    /// On a data shard of a node with tiered storage.
    Task<std::vector<std::string>> remote_problems() const;
    /// Any thread may read them.
    [[nodiscard]] const Metrics& metrics() const { return metrics_; }
    [[nodiscard]] broker::ClientMetricsReporter& client_metrics() const { return clients_; }
    [[nodiscard]] server::Frontend& frontend() const { return frontend_; }
    [[nodiscard]] const broker::GroupReporter& groups() const { return groups_; }
    [[nodiscard]] const broker::TransactionReporter& transactions() const { return transactions_; }
    [[nodiscard]] bool is_withdrawn() const { return frontend_.is_withdrawn(); }

private:
    const broker::PartitionTable& partitions_;
    const Metrics& metrics_;
    broker::ClientMetricsReporter& clients_;
    server::Frontend& frontend_;
    const broker::GroupReporter& groups_;
    const broker::TransactionReporter& transactions_;
    const std::vector<const broker::Coordinators*> coordinators_;
};

}  // namespace ottla::admin
