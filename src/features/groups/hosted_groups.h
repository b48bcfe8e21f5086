// SPDX-License-Identifier: Apache-2.0
// HostedGroups: the Groups of one partition as a shard runs them. A change of a group costs time for each topic that
// it subscribes to, so the heartbeats of groups with many topics are decided on a worker.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "coordinator/worker_steps.h"
#include "features/groups/cluster_facts.h"
#include "features/groups/groups.h"
#include "shard/metadata_view.h"

namespace ottla::coordinator {

class HostedGroups final : public Groups, public WorkerSteps, private TopicAccess {
public:
    /// From here on a change takes milliseconds.
    static constexpr size_t kManyTopics = 256;

    /// `settings` are the shard's current ones. All references outlive this.
    HostedGroups(Runtime& runtime,
                 const broker::MetadataView& metadata,
                 const GroupSettings& settings,
                 std::unique_ptr<ClusterFacts> cluster = std::make_unique<ClusterFacts>());

    /// Takes the shard's current metadata and settings, unless a deferred input is under way.
    void catch_up() override;

    /// `caller` and `request` live until the input has ended.
    void on_heartbeat(Ticket ticket,
                      const Asker& caller,
                      const protocol::ConsumerGroupHeartbeatRequest& request,
                      Turn step);
    void on_heartbeat(Ticket ticket,
                      const Asker& caller,
                      const protocol::ShareGroupHeartbeatRequest& request,
                      Turn step);
    void on_heartbeat(Ticket ticket,
                      const Asker& caller,
                      const protocol::StreamsGroupHeartbeatRequest& request,
                      Turn step) {
        heartbeat(ticket, caller, request, step);
    }

    void expire(Turn step) override;
    [[nodiscard]] Instant next_deadline() const override;
    [[nodiscard]] size_t memory_bytes() const override;

private:
    template <class Request>
    void defer_heartbeat(const Request& request, Instant now, Decision decision);
    Task<> prepare() override;
    [[nodiscard]] Status admit(const std::string& group, size_t bytes, Instant now) const override;
    [[nodiscard]] bool may_describe(const Asker& caller, std::string_view topic) const override;

    const broker::MetadataView& metadata_;
    const GroupSettings& shard_settings_;
    const std::unique_ptr<ClusterFacts> topics_;
    bool had_large_group_ = false;
    mutable size_t measured_bytes_ = 0;

    // What the shard's budget and authorizer say about the deferred heartbeat.
    Status admission_;
    std::optional<Asker> matching_for_;
    /// Sorted. The names belong to the image in `topics_`.
    std::vector<std::string_view> visible_topics_;
};

}  // namespace ottla::coordinator
