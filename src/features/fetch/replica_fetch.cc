// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/replica_fetch.h"

#include <algorithm>

#include "features/fetch/apis.h"
#include "features/fetch/fetch.h"
#include "features/fetch/fetch_answer.h"

namespace ottla::server {

namespace {

using broker::FeedAnswers;
using broker::FeedAsk;
using broker::PartitionKey;
using broker::ReplicaFeeds;
using protocol::FetchRequest;
using protocol::FetchResponse;

/// Topics have ids, and replicas a state, from these on.
constexpr int16_t kFirstWithIds = 13;
constexpr int16_t kFirstWithReplicaState = 15;

bool all_on(const FetchContext& context, const FetchRequest& request, ShardIndex owner) {
    return std::ranges::all_of(request.topics, [&](const auto& topic) {
        return std::ranges::all_of(topic.partitions, [&](const auto& one) {
            return context.router().owner_of({topic.topic_id, PartitionIndex{one.partition}}) ==
                   owner;
        });
    });
}

size_t not_negative(int32_t value) { return static_cast<size_t>(std::max(value, 0)); }

FeedAsk make_ask(const FetchContext& context, const FetchRequest& request) {
    FeedAsk ask;
    ask.ticket = context.router().next_ticket();
    ask.session_id = request.session_id;
    ask.epoch = request.session_epoch;
    ask.min_bytes = not_negative(request.min_bytes);
    const auto most = static_cast<size_t>(context.node().settings.number("fetch.max.bytes"));
    ask.max_bytes = std::min(not_negative(request.max_bytes), most);
    ask.patience = std::chrono::milliseconds(std::max(request.max_wait_ms, 0));
    for (const auto& topic : request.topics) {
        for (const auto& wanted : topic.partitions) {
            FeedAsk::Wish wish{{topic.topic_id, PartitionIndex{wanted.partition}}, {}};
            wish.ask.from = Offset{wanted.fetch_offset};
            wish.ask.max_bytes = not_negative(wanted.partition_max_bytes);
            wish.ask.current_leader_epoch = LeaderEpoch{wanted.current_leader_epoch};
            wish.ask.last_fetched_epoch = LeaderEpoch{wanted.last_fetched_epoch};
            wish.ask.replica = BrokerId{request.replica_state.replica_id};
            wish.ask.replica_epoch = BrokerEpoch{request.replica_state.replica_epoch};
            wish.ask.replica_log_start = Offset{wanted.log_start_offset};
            ask.wishes.push_back(std::move(wish));
        }
    }
    for (const auto& topic : request.forgotten_topics_data) {
        for (const int32_t index : topic.partitions) {
            ask.forgotten.push_back({topic.topic_id, PartitionIndex{index}});
        }
    }
    return ask;
}

/// A fetch that waits on its shard; lives in the frame of fetch_from_feed until it is answered.
struct Waiting {
    explicit Waiting(Runtime& runtime) : done(runtime) {}
    std::optional<FeedAnswers> answers;
    Event done;
};

Task<FeedAnswers> fetch_there(broker::Fetch& there, FeedAsk ask) {
    return there.feeds().fetch(std::move(ask));
}

Task<> fetch_into(FetchContext context, ShardIndex owner, FeedAsk ask, Waiting& waiting) {
    auto work = [held = std::move(ask)](broker::Fetch& there) mutable {
        return fetch_there(there, std::move(held));
    };
    auto fetching = context.on(owner, std::move(work));
    waiting.answers = co_await std::move(fetching);
    waiting.done.notify_all();
}

Task<Status> wake_there(broker::Fetch& there, uint64_t ticket) {
    there.feeds().wake(ticket);
    co_return Status();
}

}  // namespace

std::optional<ShardIndex> feed_owner(const FetchContext& context, const FetchRequest& request) {
    const bool is_follower = context.version() >= kFirstWithReplicaState &&
                             request.replica_state.replica_id > kNoBroker.value();
    if (!is_follower || request.session_epoch < 0) return std::nullopt;
    static_assert(kFirstWithReplicaState >= kFirstWithIds);
    if (request.session_epoch > 0) {
        if (!ReplicaFeeds::is_feed(request.session_id)) return std::nullopt;
        return ReplicaFeeds::owner_of(request.session_id, context.router().count());
    }
    if (request.topics.empty() || request.topics.front().partitions.empty()) return std::nullopt;
    const auto& first = request.topics.front();
    const ShardIndex owner = context.router().owner_of(
        {first.topic_id, PartitionIndex{first.partitions.front().partition}});
    return all_on(context, request, owner) ? std::optional(owner) : std::nullopt;
}

Task<FetchResponse> fetch_from_feed(FetchContext context, FetchRequest request, ShardIndex owner) {
    FetchResponse response;
    if (!all_on(context, request, owner)) {
        // It has to begin anew, without a feed.
        response.error_code = wire_code(ErrorCode::fetch_session_id_not_found);
        co_return response;
    }
    Waiting waiting(context.runtime());
    FeedAsk ask = make_ask(context, request);
    const uint64_t ticket = ask.ticket;
    context.runtime().spawn(fetch_into(context, owner, std::move(ask), waiting));
    while (!waiting.answers && !context.session.is_gone) {
        auto done = waiting.done.wait();
        auto gone = context.session.gone.wait();
        (void)co_await when_any(done, gone);
    }
    if (!waiting.answers) {
        auto work = [ticket](broker::Fetch& there) { return wake_there(there, ticket); };
        auto waking = context.on(owner, std::move(work));
        (void)co_await std::move(waking);
    }
    while (!waiting.answers) co_await waiting.done.wait();
    response.error_code = wire_code(waiting.answers->error);
    response.session_id = waiting.answers->session_id;
    for (auto& [key, found] : waiting.answers->answers) {
        auto& topics = response.responses;
        if (topics.empty() || topics.back().topic_id != key.topic_id) {
            topics.emplace_back().topic_id = key.topic_id;
        }
        auto& answer = topics.back().partitions.emplace_back();
        answer.partition_index = key.index.value();
        put_answer(answer, found, context.version());
    }
    co_return response;
}

}  // namespace ottla::server
