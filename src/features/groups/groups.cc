// SPDX-License-Identifier: Apache-2.0
#include "features/groups/groups.h"
#include "features/groups/group_memory.h"

#include "coordinator/leadership_check.h"
#include "features/groups/classic/classic_groups.h"
#include "features/groups/consumer/consumer_groups.h"
#include "features/groups/group_records.h"
#include "features/groups/heartbeat_requests.h"
#include "features/groups/offsets/group_offsets.h"
#include "features/groups/share/share_groups.h"
#include "features/groups/streams/streams_groups.h"

namespace ottla::coordinator {

/// What groups.h only declares, and the interfaces through which the group types see the machine.
struct Groups::Parts final : ConsumerGroupsOwner, GroupIds {
    Parts(GroupSettings initial, ClusterFacts& cluster, Groups& machine)
        : owner(machine),
          settings(std::move(initial)),
          classic(settings),
          consumers(settings, cluster, *this),
          share(settings, cluster, *this),
          streams(settings, cluster, *this) {}

    void begin_as_classic(const std::string& group, std::string why, Turn step) override {
        owner.begin_as_classic(group, std::move(why), step);
    }
    [[nodiscard]] bool exists(const std::string& group) const override {
        return owner.exists(group);
    }
    [[nodiscard]] bool is_empty_classic(const std::string& group) const override {
        const ClassicGroup* found = owner.find(group);
        return found != nullptr && found->is(ClassicGroup::State::empty);
    }

    Groups& owner;
    GroupSettings settings;
    ClassicGroups classic;
    ConsumerGroups consumers;
    ShareGroups share;
    StreamsGroups streams;
    GroupOffsets offsets;
};

Groups::Groups(GroupSettings settings, ClusterFacts& cluster)
    : cluster_(cluster),
      parts_(std::make_unique<Parts>(std::move(settings), cluster, *this)),
      settings_(parts_->settings),
      classic_(parts_->classic),
      consumers_(parts_->consumers),
      types_{{{&classic_}, {&consumers_}, {&parts_->share}, {&parts_->streams}}},
      offsets_(parts_->offsets) {}

Groups::~Groups() = default;

void Groups::configure(const GroupSettings& settings) { settings_ = settings; }

size_t Groups::memory_bytes() const {
    size_t bytes = offsets_.memory_bytes();
    const auto add = [&bytes](const auto& groups) {
        for (const auto& [id, group] : groups)
            bytes += map_entry_bytes<decltype(group)>(id) + group_bytes(group);
    };
    add(classic_.all());
    add(consumers_.all());
    add(share().all());
    add(streams().all());
    return bytes;
}

Status Groups::admit(const std::string& group, size_t bytes, Instant now) const {
    using enum StateBudget::Growth;
    if (bytes == 0 || admits(bytes, exists(group) ? other : new_group, now)) return {};
    return fail(ErrorCode::coordinator_not_available,
                "The coordinator has no memory for more groups or members (ottla.memory.bytes).");
}

template <class Response, class Request>
bool Groups::admit_member(Ticket ticket, const Request& request, Turn step) const {
    if (request.member_epoch != 0) return true;
    const Status admitted = admit(request.group_id, member_bytes(request), step.moment.now);
    if (admitted) return true;
    Response response;
    response.error_code = wire_code(admitted.error().code);
    response.error_message = admitted.error().detail;
    step.effects.reply(ticket, std::move(response));
    return false;
}

void Groups::heartbeat(Ticket ticket,
                       const Asker& caller,
                       const protocol::ShareGroupHeartbeatRequest& request,
                       Turn step) {
    if (!admit_member<ShareHeartbeatResult>(ticket, request, step)) return;
    share().heartbeat(ticket, caller, request, step);
}

void Groups::heartbeat(Ticket ticket,
                       const Asker& caller,
                       const protocol::StreamsGroupHeartbeatRequest& request,
                       Turn step) {
    if (!admit_member<StreamsHeartbeatResult>(ticket, request, step)) return;
    streams().heartbeat(ticket, caller, request, step);
}

void Groups::describe_share(Ticket ticket, const std::string& group, Turn step) const {
    share().describe(ticket, group, step);
}

void Groups::describe_streams(Ticket ticket, const std::string& group, Turn step) const {
    streams().describe(ticket, group, step);
}

void Groups::share_partitions(Ticket ticket, const std::string& group, Turn step) const {
    share().initialized_partitions(ticket, group, step);
}

void Groups::begin_share_change(Ticket ticket, const ShareStateChange& change, Turn step) const {
    share().begin_change(ticket, change, step);
}

void Groups::finish_share_change(Ticket ticket,
                                 const std::string& group,
                                 const ShareStatePlan& plan,
                                 Turn step) {
    share().finish_change(ticket, group, plan, step);
}

void Groups::confirm_leadership(Ticket ticket, Turn step) {
    check_leadership(ticket, offset_tombstone("", "", -1), step.effects);
}

void Groups::written(uint64_t id, const Status& outcome, Turn step) {
    classic_.written(id, outcome, step);
}

const ClassicGroup* Groups::find(const std::string& group) const { return classic_.find(group); }

const ConsumerGroup* Groups::find_consumer(std::string_view group) const {
    return consumers_.find(group);
}

ShareGroups& Groups::share() const { return parts_->share; }

StreamsGroups& Groups::streams() const { return parts_->streams; }

void Groups::forget_deleted_share_topics(Turn step) const { share().forget_deleted_topics(step); }

size_t Groups::size() const { return classic_.all().size() + consumers_.all().size(); }

std::vector<Groups::RebalanceCount> Groups::rebalance_counts() const {
    std::vector<RebalanceCount> all;
    const auto collect = [&all](const std::string& group, const RebalanceCauses& causes) {
        for (const auto& [kind, count] : causes.counts())
            all.push_back({group, name_of(kind), count});
    };
    for (const auto& [id, group] : classic_.all()) collect(id, group.causes);
    for (const auto& [id, group] : consumers_.all()) collect(id, group.causes);
    for (const auto& [id, group] : share().all()) collect(id, group.causes);
    for (const auto& [id, group] : streams().all()) collect(id, group.causes);
    return all;
}

}  // namespace ottla::coordinator
