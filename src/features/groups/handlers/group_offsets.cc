// SPDX-License-Identifier: Apache-2.0
// How far groups have read: OffsetCommit, OffsetFetch, OffsetDelete. Coordinators know topics by name;
// from version 10 on clients know them by id, which is translated here with this shard's metadata.
#include "config/internal_topic_names.h"
#include "config/node_facts.h"
#include "coordinator/gather.h"
#include "coordinator/leadership_check.h"
#include "features/groups/handlers/apis.h"
#include "features/groups/handlers/coordinator_call.h"
#include "features/groups/handlers/offset_topics.h"
#include "server/common.h"
#include "server/repeats.h"

namespace ottla::server {

using coordinator::Groups;
using coordinator::OffsetsAsked;
using coordinator::Ticket;
using coordinator::Turn;
using protocol::OffsetCommitRequest;
using protocol::OffsetCommitResponse;
using protocol::OffsetDeleteRequest;
using protocol::OffsetDeleteResponse;
using protocol::OffsetFetchRequest;
using protocol::OffsetFetchResponse;

namespace {

constexpr int16_t kFirstById = 10;
constexpr int16_t kFirstWithGroups = 8;
/// Before it, an error of the whole request stands at every partition.
constexpr int16_t kFirstWithTopError = 2;

using FetchedGroup = OffsetFetchResponse::OffsetFetchResponseGroup;

/// Where another broker could have become the group's coordinator unnoticed.
Task<Status> confirm_coordinator(GroupContext context, std::string group) {
    CO_TRY(const CoordinatorPlace place, coordinator_of(context, group));
    const metadata::TopicPtr offsets = context.image().topic(place.key.topic_id);
    const metadata::Partition* const partition = offsets->partition(place.key.index);
    if (partition == nullptr || partition->replicas.size() == 1) co_return Status();
    auto decide = [](Groups&, Ticket ticket, Turn turn) {
        Groups::confirm_leadership(ticket, turn);
    };
    auto asking = ask_group<coordinator::StillLeading>(context, std::move(group), decide);
    CO_TRY_STATUS(co_await std::move(asking));
    co_return Status();
}

Task<FetchedGroup> fetch_group(GroupContext context, OffsetsAsked asked) {
    FetchedGroup refused;
    refused.group_id = asked.group;
    refused.error_code = to_wire(ErrorCode::group_authorization_failed);
    const bool allowed =
        context.may(security::Operation::describe, security::ResourceType::group, asked.group);
    if (!allowed) co_return refused;
    // Without transactions an old offset only repeats records, which consumers expect.
    if (asked.require_stable && context.image().topic(broker::kTransactionTopic) != nullptr) {
        const Status confirmed = co_await confirm_coordinator(context, asked.group);
        if (!confirmed) {
            refused.error_code = to_wire(confirmed.error().code);
            co_return refused;
        }
    }
    auto decide = [asked](Groups& groups, Ticket ticket, Turn turn) {
        groups.fetch(ticket, asked, turn);
    };
    auto asking = ask_group<FetchedGroup>(context, asked.group, decide);
    auto answer = co_await std::move(asking);
    if (answer) co_return *std::move(answer);
    refused.error_code = to_wire(answer.error().code);
    co_return refused;
}

using AskedTopics = std::vector<OffsetFetchRequest::OffsetFetchRequestTopics>;

bool may_see(const GroupContext& context,
             std::string_view topic,
             Audited audited = Audited::always) {
    return context.may(security::Operation::describe, security::ResourceType::topic, topic,
                       audited);
}

/// Topics that are answered without a look at their offsets.
struct Refused {
    AskedTopics unknown;  // to this broker, by their ids
    AskedTopics hidden;   // from this client
};

Refused take_refused(const GroupContext& context, bool by_id, AskedTopics& topics) {
    Refused refused;
    std::erase_if(topics, [&](auto& asked) {
        const metadata::TopicPtr topic = by_id ? context.image().topic(asked.topic_id) : nullptr;
        const bool is_known = !by_id || topic;
        const std::string name = topic ? topic->name : asked.name;
        if (is_known && may_see(context, name)) {
            asked.name = name;
            return false;
        }
        (is_known ? refused.hidden : refused.unknown).push_back(std::move(asked));
        return true;
    });
    return refused;
}

void add_refused(const AskedTopics& refused, ErrorCode why, FetchedGroup& answer) {
    for (const auto& asked : refused) {
        auto& topic = answer.topics.emplace_back();
        topic.name = asked.name;
        topic.topic_id = asked.topic_id;
        for (const int32_t index : asked.partition_indexes) {
            topic.partitions.push_back({.partition_index = index,
                                        .committed_offset = -1,
                                        .metadata = "",
                                        .error_code = to_wire(why)});
        }
    }
}

/// Ids for an answer that came by name; a topic that is gone has none and is left out.
void add_ids(const GroupContext& context, FetchedGroup& answer) {
    std::erase_if(answer.topics, [&context](auto& fetched) {
        const metadata::TopicPtr topic = context.image().topic(fetched.name);
        if (topic) fetched.topic_id = topic->id;
        return !topic;
    });
}

/// Versions 1 to 7 ask for one group, in fields of their own.
void to_groups(OffsetFetchRequest& request) {
    auto& group = request.groups.emplace_back();
    group.group_id = request.group_id;
    if (!request.topics) return;
    group.topics.emplace();
    for (const auto& topic : *request.topics) {
        group.topics->push_back({.name = topic.name, .partition_indexes = topic.partition_indexes});
    }
}

OffsetFetchResponse from_groups(int16_t version,
                                const OffsetFetchRequest& request,
                                const FetchedGroup& group) {
    OffsetFetchResponse response;
    response.error_code = group.error_code;
    for (const auto& topic : group.topics) {
        auto& answer = response.topics.emplace_back();
        answer.name = topic.name;
        for (const auto& one : topic.partitions) {
            answer.partitions.push_back({one.partition_index, one.committed_offset,
                                         one.committed_leader_epoch, one.metadata, one.error_code});
        }
    }
    if (version >= kFirstWithTopError || group.error_code == 0 || !request.topics) return response;
    for (const auto& topic : *request.topics) {
        auto& answer = response.topics.emplace_back();
        answer.name = topic.name;
        for (const int32_t index : topic.partition_indexes) {
            answer.partitions.push_back({.partition_index = index,
                                         .committed_offset = -1,
                                         .metadata = "",
                                         .error_code = group.error_code});
        }
    }
    return response;
}

/// Only the client id tells a tool from a consumer that assigns its partitions itself. Java's admin
/// clients have the first prefix by default. A redrive's progress has metadata.
bool is_reset_by_tool(std::string_view client_id, const OffsetCommitRequest& request) {
    const auto is_bare = [](const auto& one) {
        return !one.committed_metadata || one.committed_metadata->empty();
    };
    return request.generation_id_or_member_epoch < 0 &&
           (client_id.starts_with("adminclient") || client_id == "ottla-cli" ||
            client_id == "ottla-console") &&
           std::ranges::all_of(
               request.topics,
               [&is_bare](const auto& topic) {
                   return std::ranges::all_of(topic.partitions, is_bare);
               });
}

/// A reset deletes its first offset in the batch that sets it. That changes no state, and tells a restore
/// not to hold the batch back (app/restore/held_positions.h).
void mark_as_reset(std::vector<coordinator::StateRecord>& records) {
    if (!records.empty()) records.insert(records.begin(), {records.front().key, std::nullopt});
}

}  // namespace

Task<OffsetCommitResponse> handle_offset_commit(GroupContext context, OffsetCommitRequest request) {
    if (!context.may(security::Operation::read, security::ResourceType::group, request.group_id)) {
        co_return coordinator::error_answer(request, ErrorCode::group_authorization_failed);
    }
    OffsetCommitResponse response;
    split_unknown(context, context.version() >= kFirstById, request, response);
    if (request.topics.empty()) co_return response;
    const bool may_be_restored = !context.services().node.object_stores.empty();
    const bool is_reset = may_be_restored && is_reset_by_tool(context.client_id(), request);
    auto decide = [version = context.version(), request, is_reset](Groups& groups, Ticket ticket,
                                                                   Turn turn) {
        const size_t earlier_writes = turn.effects.writes.size();
        groups.commit(ticket, version, request, turn);
        if (is_reset && turn.effects.writes.size() > earlier_writes)
            mark_as_reset(turn.effects.writes.back().records);
    };
    auto asking = ask_group<OffsetCommitResponse>(context, request.group_id, decide);
    auto answer = co_await std::move(asking);
    merge(response,
          answer ? *std::move(answer) : coordinator::error_answer(request, answer.error().code));
    co_return response;
}

Task<OffsetFetchResponse> handle_offset_fetch(GroupContext context, OffsetFetchRequest request) {
    const int16_t version = context.version();
    if (version < kFirstWithGroups) to_groups(request);
    std::vector<OffsetsAsked> fetches;
    std::vector<Refused> refused;
    Repeats<std::string> repeats;
    for (auto& group : request.groups) {
        if (repeats.is_too_often(group.group_id)) continue;
        const bool by_id = version >= kFirstById;
        refused.push_back(group.topics ? take_refused(context, by_id, *group.topics) : Refused{});
        if (group.topics) thin_out_partitions(*group.topics);
        OffsetsAsked asked{group.group_id, std::move(group.topics), request.require_stable,
                           group.member_id, group.member_epoch};
        fetches.push_back(std::move(asked));
    }
    auto all = coordinator::gather<FetchedGroup>(
        context.runtime(), std::move(fetches),
        [context](OffsetsAsked one) { return fetch_group(context, std::move(one)); });
    std::vector<FetchedGroup> groups = co_await std::move(all);
    for (size_t i = 0; i < groups.size(); ++i) {
        // Of who asked for all topics, too.
        std::erase_if(groups[i].topics, [&](const auto& topic) {
            return !may_see(context, topic.name, Audited::never);
        });
        if (version >= kFirstById) add_ids(context, groups[i]);
        if (groups[i].error_code != 0) continue;
        add_refused(refused[i].unknown, ErrorCode::unknown_topic_id, groups[i]);
        add_refused(refused[i].hidden, ErrorCode::topic_authorization_failed, groups[i]);
    }
    if (version < kFirstWithGroups) co_return from_groups(version, request, groups.front());
    OffsetFetchResponse response;
    response.groups = std::move(groups);
    co_return response;
}

Task<OffsetDeleteResponse> handle_offset_delete(GroupContext context, OffsetDeleteRequest request) {
    if (request.group_id.empty()) {
        co_return coordinator::error_answer(request, ErrorCode::invalid_group_id);
    }
    std::vector<OffsetDeleteResponse::OffsetDeleteResponseTopic> refused;
    for (auto& asked : request.topics) {
        const metadata::TopicPtr topic = context.image().topic(asked.name);
        OffsetDeleteResponse::OffsetDeleteResponseTopic answer{asked.name, {}};
        const bool allowed =
            context.may(security::Operation::read, security::ResourceType::topic, asked.name);
        std::erase_if(asked.partitions, [&](const auto& one) {
            const PartitionIndex index{one.partition_index};
            if (allowed && topic && topic->partition(index) != nullptr) return false;
            answer.partitions.push_back(
                {one.partition_index, to_wire(allowed ? ErrorCode::unknown_topic_or_partition
                                                      : ErrorCode::topic_authorization_failed)});
            return true;
        });
        if (!answer.partitions.empty()) refused.push_back(std::move(answer));
    }
    std::erase_if(request.topics, [](const auto& topic) { return topic.partitions.empty(); });
    auto decide = [request](Groups& groups, Ticket ticket, Turn turn) {
        groups.delete_offsets(ticket, request, turn);
    };
    auto asking = ask_group<OffsetDeleteResponse>(context, request.group_id, decide);
    auto response = co_await std::move(asking);
    if (!response) co_return coordinator::error_answer(request, response.error().code);
    if (response->error_code == 0) {
        response->topics.insert(response->topics.end(), refused.begin(), refused.end());
    }
    co_return *std::move(response);
}

}  // namespace ottla::server
