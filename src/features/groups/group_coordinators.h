// SPDX-License-Identifier: Apache-2.0
// GroupCoordinators: the partitions of `__consumer_offsets` that this shard leads, each with the state
// of its groups (coordinators.h).
#pragma once

#include <set>
#include <string>

#include "controller/access_rules.h"
#include "coordinator/coordinators.h"
#include "features/groups/groups.h"
#include "ottla/settings.h"

namespace ottla::broker {

inline constexpr std::string_view kGroupTopic = "__consumer_offsets";

coordinator::GroupSettings group_settings(const Settings& settings);

class GroupCoordinators final : public Coordinators, private coordinator::TopicAccess {
public:
    explicit GroupCoordinators(Shard& shard);

    void follow(const metadata::MetadataImage& image) override;
    /// Some settings of groups may change while the broker runs.
    void configure(const Settings& settings);
    /// Their offsets go, also where a coordinator is still loading.
    void topics_deleted(const std::set<std::string>& names);
    [[nodiscard]] const coordinator::GroupSettings& settings() const { return settings_; }

    /// f(const coordinator::Groups&) for each partition that is loaded; for metrics, not for clients.
    template <class F>
    void for_each_loaded(F f) const {
        for (const auto& [key, one] : all()) {
            if (!one->state.is_serving()) continue;
            f(static_cast<const coordinator::Groups&>(*one->machine));
        }
    }

    /// `decide(Groups&, Ticket, Turn)` on the groups of a partition; see ReplicatedMachine::ask.
    template <class Response, class Decide>
    Task<Result<Response>> ask(PartitionKey key, coordinator::Ticket ticket, Decide decide) {
        return ask_machine<coordinator::Groups, Response>(key, ticket, std::move(decide));
    }
    /// A transaction whose offsets are in this partition ends: returns once the marker is committed.
    Task<Status> end_transaction(PartitionKey key, TransactionMarker marker);

private:
    std::unique_ptr<coordinator::Machine> make_machine() override;
    static Task<> drop_topics(One& one, std::set<std::string> names);
    [[nodiscard]] bool may_describe(const coordinator::Asker& who,
                                    std::string_view topic) const override;

    const controller::AccessRules& access_;
    coordinator::GroupSettings settings_;
    coordinator::ClusterFacts cluster_;
};

/// The client that asked is gone.
Task<Status> forget_request(Shard& shard, PartitionKey key, coordinator::Ticket ticket);

}  // namespace ottla::broker
