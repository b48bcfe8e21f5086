// SPDX-License-Identifier: Apache-2.0
#include "features/observability/coordinator_metrics.h"

#include <algorithm>

#include "base/coordinator_topics.h"

namespace ottla::admin {

namespace {

struct CoordinatorCounts {
    broker::GroupCounts groups;
    broker::TransactionCounts transactions;
};

Task<CoordinatorCounts> count_coordinated(ShardMonitor& shard) {
    broker::GroupCounts groups = co_await shard.groups().count_groups();
    co_return CoordinatorCounts{std::move(groups), shard.transactions().count_transactions()};
}

void add_group_count(std::string_view type, std::string_view state, size_t count, Exposition& out) {
    out.gauge("ottla_groups", "Groups that this node coordinates, by type and state.",
              static_cast<double>(count), label("type", type) + "," + label("state", state));
}

/// A state without groups is 0, and not absent.
void add_group_states(Exposition& out) {
    for (const char* state : {"Empty", "PreparingRebalance", "CompletingRebalance", "Stable"})
        add_group_count("classic", state, 0, out);
    for (const char* state : {"Empty", "Assigning", "Reconciling", "Stable"})
        add_group_count("consumer", state, 0, out);
    for (const char* state : {"Empty", "Stable"}) add_group_count("share", state, 0, out);
    for (const char* state : {"Empty", "NotReady", "Assigning", "Reconciling", "Stable"})
        add_group_count("streams", state, 0, out);
}

}  // namespace

Task<> add_coordinator_metrics(ShardMonitor& monitor,
                               const health::NodeState& node,
                               Exposition& out) {
    for (const CoordinatorTopic& topic : kCoordinatorTopics) {
        const auto is_own = [&topic](const auto& one) { return one.partition.topic == topic.name; };
        out.gauge("ottla_failed_coordinators",
                  "Partitions that this node leads whose coordinator cannot load.",
                  static_cast<double>(std::ranges::count_if(node.failed_coordinators, is_own)),
                  label("state_log", topic.name));
    }
    add_group_states(out);
    Duration oldest_age{};
    for (uint32_t index = 0; index < monitor.router().count(); ++index) {
        const CoordinatorCounts counts = co_await monitor.on(ShardIndex{index}, count_coordinated);
        for (const auto& [kind, count] : counts.groups)
            add_group_count(kind.first, kind.second, count, out);
        out.gauge("ottla_transactional_ids", "Transactional ids that this node coordinates.",
                  static_cast<double>(counts.transactions.ids));
        out.gauge("ottla_open_transactions", "Open transactions that this node coordinates.",
                  static_cast<double>(counts.transactions.open));
        oldest_age = std::max(oldest_age, counts.transactions.oldest_age);
    }
    out.gauge("ottla_oldest_transaction_age_seconds",
              "Age of the oldest open transaction that this node coordinates, in seconds.",
              seconds(oldest_age));
}

}  // namespace ottla::admin
