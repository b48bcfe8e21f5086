// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/follower_fetch.h"

#include <algorithm>

#include "features/fetch/fetch.h"
#include "features/fetch/fetch_wire.h"

namespace ottla::server {

namespace {

using broker::FollowerFetchSessions;
using protocol::FetchRequest;
using protocol::FetchResponse;

bool all_on(const Context& context, const FetchRequest& request, ShardIndex owner) {
    return std::ranges::all_of(request.topics, [&](const auto& topic) {
        return std::ranges::all_of(topic.partitions, [&](const auto& one) {
            return context.router().owner_of({topic.topic_id, PartitionIndex{one.partition}}) ==
                   owner;
        });
    });
}

broker::FollowerFetchRequest follower_request(const FetchContext& context,
                                              const FetchRequest& request) {
    broker::FollowerFetchRequest made{
        .session_id = request.session_id,
        .epoch = request.session_epoch,
        .ticket = context.router().next_ticket(),
        .caller = caller_of(context, request),
        .limits = limits_of(context, request, context.runtime().now())};
    made.caller.committed = false;  // A follower reads to the log end, whatever it says.
    for (const auto& topic : request.topics) {
        for (const auto& wanted : topic.partitions) {
            made.partitions.push_back(
                {{topic.topic_id, PartitionIndex{wanted.partition}}, position_of(wanted)});
        }
    }
    for (const auto& topic : request.forgotten_topics_data) {
        for (const int32_t index : topic.partitions)
            made.forgotten.push_back({topic.topic_id, PartitionIndex{index}});
    }
    return made;
}

/// A fetch that is being served on its shard; lives in the frame of fetch_as_follower.
struct PendingFetch {
    explicit PendingFetch(Runtime& runtime) : done(runtime) {}
    std::optional<broker::FollowerFetchResponse> response;
    Event done;
};

Task<> fetch_on_owner(FetchContext context,
                      ShardIndex owner,
                      broker::FollowerFetchRequest request,
                      PendingFetch& pending) {
    auto work = [held = std::move(request)](broker::Fetch& there) mutable {
        return there.follower_sessions().fetch(std::move(held));
    };
    pending.response = co_await context.on(owner, std::move(work));
    pending.done.notify_all();
}

}  // namespace

std::optional<ShardIndex> follower_session_shard(const Context& context,
                                                 const FetchRequest& request) {
    static_assert(kFirstFetchWithReplicaState >= kFirstFetchWithIds);
    if (context.version() < kFirstFetchWithReplicaState || request.session_epoch < 0)
        return std::nullopt;
    if (request.session_epoch > 0) {
        if (!FollowerFetchSessions::owns(request.session_id)) return std::nullopt;
        return FollowerFetchSessions::shard_of(request.session_id, context.router().count());
    }
    if (request.topics.empty() || request.topics.front().partitions.empty()) return std::nullopt;
    const auto& first = request.topics.front();
    const ShardIndex owner = context.router().owner_of(
        {first.topic_id, PartitionIndex{first.partitions.front().partition}});
    return all_on(context, request, owner) ? std::optional(owner) : std::nullopt;
}

Task<FetchResponse> fetch_as_follower(FetchContext context,
                                      FetchRequest request,
                                      ShardIndex owner) {
    FetchResponse response;
    if (!all_on(context, request, owner)) {
        // The follower starts over, and gets a session like a consumer's.
        response.error_code = wire_code(ErrorCode::fetch_session_id_not_found);
        co_return response;
    }
    PendingFetch pending(context.runtime());
    broker::FollowerFetchRequest made = follower_request(context, request);
    const uint64_t ticket = made.ticket;
    context.runtime().spawn(fetch_on_owner(context, owner, std::move(made), pending));
    while (!pending.response && !context.session.is_gone) {
        auto done = pending.done.wait();
        auto gone = context.session.gone.wait();
        (void)co_await when_any(done, gone);
    }
    if (!pending.response) {
        auto work = [ticket](broker::Fetch& there) { return there.reader().cancel(ticket); };
        (void)co_await context.on(owner, work);
    }
    while (!pending.response) (void)co_await pending.done.wait();

    response.error_code = wire_code(pending.response->error);
    response.session_id = pending.response->session_id;
    for (auto& [key, result] : pending.response->partitions) {
        add_partition(response, context.version(), {.name = {}, .id = key.topic_id}, key.index,
                      result);
    }
    co_return response;
}

}  // namespace ottla::server
