// SPDX-License-Identifier: Apache-2.0
// A group changes its protocol with whoever joins it: at once while it is empty, else as far as
// group.consumer.migration.policy allows.
#include <fmt/format.h>

#include "features/groups/classic/classic_groups.h"
#include "features/groups/consumer/consumer_groups.h"
#include "features/groups/group_memory.h"
#include "features/groups/group_records.h"
#include "features/groups/group_requests.h"
#include "features/groups/groups.h"
#include "features/groups/migration.h"

namespace ottla::coordinator {

namespace {

std::unexpected<Error> stays_classic(const std::string& group, std::string_view why) {
    return fail(
        ErrorCode::group_id_not_found,
        fmt::format("Cannot upgrade classic group {} to consumer group because {}.", group, why));
}

}  // namespace

Result<std::vector<StateRecord>> Groups::upgrade(const ClassicGroup& group) const {
    if (group.is(ClassicGroup::State::empty))
        return std::vector<StateRecord>{group_tombstone(group.id())};
    if (!settings_.consumer.migration.upgrade) {
        return stays_classic(group.id(), "online upgrade is disabled");
    }
    if (!group.is_consumer_type()) {
        return stays_classic(group.id(), "the group does not use the consumer embedded protocol");
    }
    if (group.members().size() > settings_.consumer.max_size) {
        return stays_classic(group.id(), "the group size exceeds the consumer group maximum size");
    }
    auto records = upgraded(group, cluster_);
    if (!records) return stays_classic(group.id(), records.error().detail);
    return records;
}

void Groups::heartbeat_consumer(Ticket ticket,
                                const Asker& who,
                                const protocol::ConsumerGroupHeartbeatRequest& request,
                                Turn turn) {
    const std::string& id = request.group_id;
    const Status admitted =
        admit(id, request.member_epoch == 0 ? member_bytes(request) : 0, turn.moment.now);
    if (!admitted) return turn.effects.reply(ticket, error_answer(admitted.error()));
    const ClassicGroup* classic = find(id);
    std::vector<StateRecord> first;
    if (classic != nullptr && request.member_epoch == 0) {
        auto records = upgrade(*classic);
        if (!records) return turn.effects.reply(ticket, error_answer(records.error()));
        first = *std::move(records);
    } else if (!consumers_.contains(id) && exists(id)) {
        const Error why{ErrorCode::group_id_not_found,
                        fmt::format("Group {} is not a consumer group.", id)};
        return turn.effects.reply(ticket, error_answer(why));
    }
    const bool is_written = consumers_.heartbeat(ticket, who, request, std::move(first), turn);
    if (classic != nullptr && is_written) classic_.begin_upgrade(id, turn);
}

void Groups::join(Ticket ticket,
                  const Asker& who,
                  const protocol::JoinGroupRequest& request,
                  Turn turn) {
    const ClassicGroup* const classic = find(request.group_id);
    const bool is_member = classic != nullptr && classic->members().contains(request.member_id);
    const Status admitted =
        admit(request.group_id, is_member ? 0 : member_bytes(request), turn.moment.now);
    if (!admitted) return turn.effects.reply(ticket, error_answer(request, admitted.error().code));
    const GroupType& type = type_of(request.group_id);
    if (&type == &classic_) return classic_.join(ticket, who, request, turn);
    // A share group has no committed offsets that a classic group could take over.
    const bool is_share = type.owns_record(protocol::ShareGroupMetadataKey::kRecordType);
    if (!is_share && type.check_delete(request.group_id) == ErrorCode::none)
        return join_after_consumers(ticket, who, request, turn);
    if (&type != &consumers_) {
        protocol::JoinGroupResponse response;
        response.error_code = wire_code(ErrorCode::inconsistent_group_protocol);
        return turn.effects.reply(ticket, std::move(response));
    }
    consumers_.join(ticket, who, request, turn);
}

void Groups::sync(Ticket ticket, const protocol::SyncGroupRequest& request, Turn turn) {
    if (consumers_.contains(request.group_id)) return consumers_.sync(ticket, request, turn);
    classic_.sync(ticket, request, turn);
}

void Groups::heartbeat(Ticket ticket, const protocol::HeartbeatRequest& request, Turn turn) {
    if (consumers_.contains(request.group_id))
        return consumers_.heartbeat_classic(ticket, request, turn);
    classic_.heartbeat(ticket, request, turn);
}

void Groups::leave(Ticket ticket, const protocol::LeaveGroupRequest& request, Turn turn) {
    if (consumers_.contains(request.group_id)) return consumers_.leave(ticket, request, turn);
    classic_.leave(ticket, request, turn);
}

void Groups::join_after_consumers(Ticket ticket,
                                  const Asker& who,
                                  const protocol::JoinGroupRequest& request,
                                  Turn turn) {
    if (!request.member_id.empty()) {
        const auto unknown = error_answer(request, ErrorCode::unknown_member_id);
        return turn.effects.reply(ticket, unknown);
    }
    Write write;
    type_of(request.group_id).add_tombstones(request.group_id, write.records);
    write.next = follow_up([this, ticket, who, request](const Status& appended, Turn next) {
        if (appended) return join(ticket, who, request, next);
        next.effects.reply(ticket, error_answer(request, coordinator_error(appended.error().code)));
    });
    turn.effects.writes.push_back(std::move(write));
}

void Groups::begin_as_classic(const std::string& id, std::string why, Turn turn) {
    classic_.finish_downgrade(id, why, turn);
}

}  // namespace ottla::coordinator
