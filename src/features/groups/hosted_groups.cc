// SPDX-License-Identifier: Apache-2.0
#include "features/groups/hosted_groups.h"

#include <algorithm>
#include <utility>

#include "base/time_slice.h"
#include "features/groups/consumer/consumer_groups.h"
#include "features/groups/group_memory.h"
#include "features/groups/share/share_groups.h"

namespace ottla::coordinator {

HostedGroups::HostedGroups(Runtime& runtime,
                           const broker::MetadataView& metadata,
                           const GroupSettings& settings,
                           std::unique_ptr<ClusterFacts> cluster)
    : Groups(settings, *cluster),
      WorkerSteps(runtime),
      metadata_(metadata),
      shard_settings_(settings),
      topics_(std::move(cluster)) {
    if (metadata_.access().authorizer() != nullptr) topics_->authorize_by(*this);
    topics_->see(metadata_.image());
}

void HostedGroups::catch_up() {
    if (has_deferred()) return;
    matching_for_.reset();
    visible_topics_.clear();
    topics_->see(metadata_.image());
    configure(shard_settings_);
}

template <class Request>
void HostedGroups::defer_heartbeat(const Request& request, Instant now, Decision decision) {
    had_large_group_ = true;
    admission_ =
        admit(request.group_id, request.member_epoch == 0 ? member_bytes(request) : 0, now);
    defer(std::move(decision));
}

void HostedGroups::on_heartbeat(Ticket ticket,
                                const Asker& caller,
                                const protocol::ConsumerGroupHeartbeatRequest& request,
                                Turn step) {
    auto decide = [this, ticket, &caller, &request](Turn then) {
        heartbeat_consumer(ticket, caller, request, then);
    };
    size_t topics = request.subscribed_topic_names ? request.subscribed_topic_names->size() : 0;
    bool has_expression = !request.subscribed_topic_regex.value_or("").empty();
    if (const ConsumerGroup* const group = find_consumer(request.group_id)) {
        if (consumers().only_lives(request, caller, *group)) return decide(step);
        topics += group->subscribers().size();
        has_expression = has_expression || !group->expression_subscribers().empty();
    }
    if (has_expression) topics += topics_->image().topics.size();
    if (topics < kManyTopics) return decide(step);
    if (has_expression && metadata_.access().authorizer() != nullptr) matching_for_ = caller;
    defer_heartbeat(request, step.moment.now, decide);
}

void HostedGroups::on_heartbeat(Ticket ticket,
                                const Asker& caller,
                                const protocol::ShareGroupHeartbeatRequest& request,
                                Turn step) {
    auto decide = [this, ticket, &caller, &request](Turn then) {
        heartbeat(ticket, caller, request, then);
    };
    size_t topics = request.subscribed_topic_names ? request.subscribed_topic_names->size() : 0;
    if (const auto group = share().all().find(request.group_id); group != share().all().end()) {
        topics += group->second.partitions.initialized.size() +
                  group->second.partitions.initializing.size();
    }
    if (topics < kManyTopics) return decide(step);
    defer_heartbeat(request, step.moment.now, decide);
}

void HostedGroups::expire(Turn step) {
    if (!had_large_group_) return Groups::expire(step);
    defer([this](Turn then) { Groups::expire(then); });
}

Task<> HostedGroups::prepare() {
    if (!matching_for_) co_return;
    TimeSlice slice(runtime());
    for (const auto& [name, topic] : topics_->image().topics) {
        if (may_describe(*matching_for_, name)) visible_topics_.emplace_back(name);
        if (slice.is_over()) co_await slice.yield();
    }
}

Instant HostedGroups::next_deadline() const {
    return is_on_worker() ? kNever : Groups::next_deadline();
}

size_t HostedGroups::memory_bytes() const {
    if (!is_on_worker()) measured_bytes_ = Groups::memory_bytes();
    return measured_bytes_;
}

Status HostedGroups::admit(const std::string& group, size_t bytes, Instant now) const {
    return is_on_worker() ? admission_ : Groups::admit(group, bytes, now);
}

bool HostedGroups::may_describe(const Asker& caller, std::string_view topic) const {
    if (is_on_worker()) return std::ranges::binary_search(visible_topics_, topic);
    const std::string_view host = std::string_view(caller.host).substr(1);  // After its slash.
    return metadata_.access().allow({caller.principal, host}, security::Operation::describe,
                                    security::ResourceType::topic, topic);
}

}  // namespace ottla::coordinator
