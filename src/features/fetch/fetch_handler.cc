// SPDX-License-Identifier: Apache-2.0
// Fetch for consumers, and for followers that have no session on one shard (follower_fetch.h). The client's
// session (fetch_sessions.h) says which partitions it means and which of them the response has to name; the
// planner reads them; quotas are charged afterwards.
#include <algorithm>

#include "features/fetch/fetch.h"
#include "features/fetch/fetch_wire.h"
#include "features/fetch/follower_fetch.h"
#include "features/fetch/kept_watches.h"
#include "features/fetch/portable_session.h"
#include "features/fetch/sharded_fetch.h"
#include "features/fetch/standing_poll.h"
#include "server/api_row.h"
#include "server/charge.h"
#include "server/classify.h"
#include "server/client_quotas.h"
#include "server/common.h"
#include "server/connection_memory.h"
#include "server/leader_hints.h"
#include "server/request_counters.h"

namespace ottla::server {

namespace {

using broker::FetchSession;
using broker::FetchSessions;
using broker::FetchTopic;
using broker::RequestClass;
using metadata::QuotaShare;
using metadata::QuotaType;
using protocol::FetchRequest;
using protocol::FetchResponse;

constexpr int16_t kFirstWithHints = 16;
/// A parked fetch holds request memory. Those that start while it is short wait at most this long.
constexpr int32_t kCrowdedMaxWaitMs = 500;

/// The partitions of a fetch as its session named them, which other requests may change meanwhile.
using Names = std::vector<std::shared_ptr<const FetchTopic>>;

RequestClass class_of(const Context& context, const broker::FetchCaller& caller) {
    const bool is_follower = caller.is_follower() && may_be_node(context.session, context.access());
    return is_follower ? RequestClass::replication : RequestClass::fetch;
}

FetchSessions::Request session_request(const Context& context,
                                       const FetchRequest& request,
                                       RequestClass request_class) {
    FetchSessions::Request made{.session_id = request.session_id,
                                .epoch = request.session_epoch,
                                .names_ids = context.version() >= kFirstFetchWithIds,
                                .is_follower = request_class == RequestClass::replication};
    size_t named = 0;
    for (const auto& topic : request.topics) named += topic.partitions.size();
    made.named.reserve(named);
    for (const auto& topic : request.topics) {
        const auto name = std::make_shared<const FetchTopic>(topic.topic, topic.topic_id);
        for (const auto& wanted : topic.partitions)
            made.named.push_back({name, PartitionIndex{wanted.partition}, position_of(wanted)});
    }
    for (const auto& topic : request.forgotten_topics_data) {
        const auto name = std::make_shared<const FetchTopic>(topic.topic, topic.topic_id);
        for (const int32_t index : topic.partitions)
            made.forgotten.push_back({name, PartitionIndex{index}});
    }
    return made;
}

/// Of the topic, which may be known by its id only; followers act for the cluster.
bool may_read(const Context& context,
              const broker::FetchCaller& caller,
              const FetchTopic& named,
              const metadata::Topic* topic) {
    if (caller.is_follower()) {
        return context.may_cluster(security::Operation::cluster_action);
    }
    const std::string& name = topic == nullptr ? named.name : topic->name;
    return name.empty() ||
           context.may(security::Operation::read, security::ResourceType::topic, name);
}

/// A readable item starts with what the client was last told.
ShardedFetch::Item make_item(const Context& context,
                             const metadata::Topic* topic,
                             bool is_allowed,
                             const FetchSession::Partition& known) {
    ShardedFetch::Item item{.partition = {{{}, known.index}, known.position}};
    if (!is_allowed) {
        item.result.error = ErrorCode::topic_authorization_failed;
    } else if (topic == nullptr && context.version() >= kFirstFetchWithIds) {
        item.result.error = ErrorCode::unknown_topic_id;
    } else if (topic == nullptr || topic->partition(known.index) == nullptr) {
        item.result.error = ErrorCode::unknown_topic_or_partition;
    } else {
        item.is_readable = true;
        item.partition.key.topic_id = topic->id;
        item.result.high_watermark = known.high_watermark;
        item.result.log_start = known.log_start;
        item.result.readable_end = known.position.from;  // That holds if the client is at the end.
    }
    return item;
}

std::vector<ShardedFetch::Item> resolve(const Context& context,
                                        const broker::FetchCaller& caller,
                                        const FetchSession& session,
                                        Names& names) {
    std::vector<ShardedFetch::Item> items;
    items.reserve(session.partitions().size());
    names.reserve(session.partitions().size());
    metadata::TopicPtr topic;
    bool is_allowed = false;
    for (const FetchSession::Partition& known : session.partitions()) {
        if (names.empty() || names.back() != known.topic) {
            topic = find_topic(context, known.topic->name, known.topic->id);
            is_allowed = may_read(context, caller, *known.topic, topic.get());
        }
        names.push_back(known.topic);
        items.push_back(make_item(context, topic.get(), is_allowed, known));
    }
    return items;
}

/// `knows_state`: the items have what the client was told, and its positions are no news.
ShardedFetch::Start start_of(const Context& context,
                             const broker::FetchCaller& caller,
                             const broker::FetchLimits& limits,
                             const std::vector<ShardedFetch::Item>& items,
                             bool knows_state) {
    if (items.empty() || limits.min_bytes == 0 ||
        !std::ranges::all_of(items, &ShardedFetch::Item::is_readable))
        return ShardedFetch::Start::unknown;
    // A follower reads beyond the high watermark: its partition says whether there is more when it parks.
    const auto is_read = [&caller](const ShardedFetch::Item& item) {
        const Offset end = item.result.high_watermark;
        return end != kNoOffset && (caller.is_follower() || item.partition.position.from == end);
    };
    // A read_committed consumer waits on the last stable offset, but is told the high watermark too.
    if (knows_state && !caller.committed && std::ranges::all_of(items, is_read))
        return ShardedFetch::Start::at_end;
    const bool may_wait = !caller.is_follower() && context.runtime().now() < limits.deadline;
    return may_wait && context.session.reads_at_end ? ShardedFetch::Start::probably_at_end
                                                    : ShardedFetch::Start::unknown;
}

/// For a partition in the response to a consumer.
void count_item(const Context& context, const FetchTopic& named, const ShardedFetch::Item& item) {
    RequestCounters& counters = context.frontend().counters();
    if (!item.result.records.empty()) {
        context.count_consumed(
            item.partition.key, item.result.records.size(),
            static_cast<uint64_t>(item.result.records_end - item.partition.position.from));
    } else if (item.result.error != ErrorCode::none) {
        const metadata::TopicPtr topic = find_topic(context, named.name, named.id);
        const PartitionIndex index = item.partition.key.index;
        if (topic && topic->partition(index) != nullptr) {
            counters.add_traffic({topic->id, index},
                                 TrafficCounts::rejected_fetch(item.result.error));
        }
    }
}

void add_item(const Context& context,
              const FetchTopic& topic,
              ShardedFetch::Item& item,
              bool committed,
              FetchResponse& response) {
    const broker::PartitionKey& key = item.partition.key;
    auto& data = add_partition(response, context.version(), topic, key.index, item.result);
    const auto code = static_cast<ErrorCode>(data.error_code);
    // As in Kafka, the list is null for a partition that was read, unless with read_committed.
    if (!item.is_readable || (committed && code == ErrorCode::none)) {
        auto& aborted = data.aborted_transactions.emplace();
        for (const storage::AbortedTransaction& one : item.result.aborted) {
            aborted.push_back(
                {.producer_id = one.producer.value(), .first_offset = one.first.value()});
        }
    }
    // KIP-951: which broker leads instead.
    const bool is_elsewhere =
        code == ErrorCode::not_leader_or_follower || code == ErrorCode::fenced_leader_epoch;
    if (is_elsewhere && context.version() >= kFirstWithHints) {
        add_leader_hint(context, context.image().topic(key.topic_id), key.index, data, response);
    }
}

struct Charged {
    Duration pause{};
    bool delivers = true;
};

/// Records beyond the quota are taken back and come later. A batch that is too much by itself would never
/// come, as in Kafka it does not: it goes when nothing else is owed, and is paid for afterwards. What goes
/// around records is not counted.
Task<Charged> charge_bytes(FetchContext context,
                           std::optional<QuotaShare> quota,
                           size_t found_bytes) {
    const auto bytes = static_cast<double>(found_bytes);
    if (!quota || bytes == 0) co_return Charged();
    const bool is_oversized = bytes > context.frontend().client_quotas().burst(*quota);
    auto charging = charge(context, QuotaType::consumed_bytes, *quota, is_oversized ? 0 : bytes);
    const Duration owed = co_await std::move(charging);
    const bool delivers = owed == Duration();
    if (delivers != is_oversized) co_return Charged{owed, delivers};
    auto correcting =
        charge(context, QuotaType::consumed_bytes, *quota, is_oversized ? bytes : -bytes);
    const Duration later = co_await std::move(correcting);
    co_return Charged{is_oversized ? later : owed, delivers};
}

/// Nothing for now: the client asks again when it may, and the records are still there.
FetchResponse throttled(const FetchSessions::Turn& current, Duration pause) {
    const auto outcome = FetchSessions::end_throttled(current);
    FetchResponse response;
    response.throttle_time_ms = to_milliseconds(pause);
    response.error_code = to_wire(outcome.error);
    response.session_id = outcome.session_id;
    return response;
}

FetchResponse make_response(const FetchContext& context,
                            const FetchSessions::Turn& current,
                            const Names& names,
                            ShardedFetch& set) {
    std::vector<broker::FetchNews> updates;
    updates.reserve(names.size());
    for (const ShardedFetch::Item& item : set.items()) {
        updates.push_back({.high_watermark = item.result.high_watermark,
                           .log_start = item.result.log_start,
                           .has_records = !item.result.records.empty(),
                           .is_error = item.result.has_other_word()});
    }
    Runtime& runtime = context.runtime();
    const uint64_t random = current.opens ? runtime.random() : 0;
    FetchSessions& sessions = context.feature().sessions();
    const auto outcome = sessions.end(current, updates, runtime.now(), random);
    FetchResponse response;
    response.error_code = to_wire(outcome.error);
    response.session_id = outcome.session_id;
    PortableSession::note(context.session, context.feature(), outcome.session_id);
    const bool is_consumer = !set.caller().is_follower() && !is_internal(context);
    for (size_t i = 0; i < outcome.told.size(); ++i) {
        if (!outcome.told[i]) continue;
        if (is_consumer) count_item(context, *names[i], set.items()[i]);
        add_item(context, *names[i], set.items()[i], set.caller().committed, response);
    }
    if (current.opens && response.session_id == 0 && !names.empty()) {
        context.services().limits.reached(broker::Limit::fetch_sessions, sessions.size());
    }
    return response;
}

/// Of a fetch whose time ran out, if the same one would get the same response until a high watermark moves.
std::optional<EmptyPoll> as_empty_poll(const FetchRequest& request,
                                       const FetchSessions::Turn& current,
                                       ShardedFetch& set,
                                       const FetchResponse& response) {
    const bool changes_session =
        current.is_full ? request.session_id != 0 || response.session_id != 0
                        : !request.topics.empty() || !request.forgotten_topics_data.empty() ||
                              !response.responses.empty();
    if (set.caller().is_follower() || changes_session || response.error_code != 0)
        return std::nullopt;
    for (const ShardedFetch::Item& item : set.items()) {
        const Offset end = item.result.high_watermark;
        if (item.partition.position.from != end || item.result.readable_end != end)
            return std::nullopt;
    }
    EmptyPoll poll{.caller = set.caller(),
                   .watched = set.watched(),
                   .wait = std::chrono::milliseconds(request.max_wait_ms)};
    for (auto& [owner, group] : poll.watched.groups()) {
        for (auto& one : group.items)
            one.seen->isolation = replication::FetchIsolation::high_watermark;
    }
    if (!current.is_full)
        poll.session = {.session_id = request.session_id,
                        .epoch = request.session_epoch,
                        .names_ids = current.names_ids};
    return poll;
}

struct Fetched {
    FetchResponse response;
    std::optional<EmptyPoll> empty;
};

Task<Fetched> fetch_in_session(FetchContext context,
                               FetchRequest request,
                               broker::FetchCaller caller,
                               Instant arrived) {
    if (KeptWatches* const kept = KeptWatches::of(context.session)) co_await kept->catch_up();
    Fetched fetched;
    const RequestClass request_class = class_of(context, caller);
    const auto current = context.feature().sessions().begin(
        session_request(context, request, request_class), context.runtime().now());
    if (!current) {
        fetched.response.error_code = to_wire(current.error());
        co_return fetched;
    }
    broker::FetchLimits limits = limits_of(context, request, arrived);
    const auto quota =
        caller.is_follower() ? std::nullopt : quota_of(context, QuotaType::consumed_bytes);
    if (quota) {
        const double burst = context.frontend().client_quotas().burst(*quota);
        if (burst < static_cast<double>(limits.max_bytes))
            limits.max_bytes = static_cast<size_t>(burst);
        limits.min_bytes = std::min(limits.min_bytes, limits.max_bytes);
    }
    const Offset image_end = context.image().end;
    Names names;
    auto items = resolve(context, caller, *current->session, names);
    const bool knows_state = request.max_wait_ms > 0 && !current->is_full &&
                             (!caller.is_follower() || request.topics.empty());
    const ShardedFetch::Start start = start_of(context, caller, limits, items, knows_state);
    broker::FetchPlanner planner(
        context.runtime(), context.frontend().memory().responses(request_class),
        context.services().limits, {context.session.is_gone, context.session.gone},
        {.limits = limits, .may_read_small = !caller.is_follower()});
    ShardedFetch set(context, context.feature().reader(), std::move(caller), std::move(items),
                     start);
    // Not from `arrived`: a standing poll has waited for records since then.
    const Instant began = context.runtime().now();
    const bool has_read = co_await planner.run(set);
    context.session.reads_at_end = set.was_at_end();
    if (!is_internal(context)) {
        context.feature()
            .reader()
            .stages(request_class == RequestClass::replication)
            .observe(context.runtime().now() - arrived, planner.read_time());
        if (!set.caller().is_follower())
            context.feature().latency(set.has_parked()).observe(context.runtime().now() - began);
    }

    const size_t found_bytes = quota ? set.progress().found_bytes : 0;
    const Charged charged = co_await charge_bytes(context, quota, found_bytes);
    if (!charged.delivers) co_return Fetched{throttled(*current, charged.pause), {}};
    fetched.response = make_response(context, *current, names, set);
    fetched.response.throttle_time_ms = to_milliseconds(charged.pause);
    if (!has_read) fetched.empty = as_empty_poll(request, *current, set, fetched.response);
    if (fetched.empty) fetched.empty->image_end = image_end;
    co_return fetched;
}

/// `arrived`: its wait counts from then.
Task<Fetched> fetch(FetchContext context, FetchRequest request, Instant arrived) {
    broker::FetchCaller caller = caller_of(context, request);
    // A client that only claims to be a follower is refused later, partition by partition.
    const bool is_follower =
        caller.is_follower() &&
        context.may_cluster(security::Operation::cluster_action, Audited::if_allowed);
    if (is_follower) context.exempt_from_request_quota();
    const auto owner = is_follower ? follower_session_shard(context, request) : std::nullopt;
    if (!owner)
        co_return co_await fetch_in_session(context, std::move(request), std::move(caller),
                                            arrived);
    // The session reserves memory on its own shard; responses that the follower has not read count here.
    broker::ResponseMemory& memory =
        context.frontend().memory().responses(class_of(context, caller));
    if (memory.is_full())
        (void)co_await memory.reserve(1, kNever, &context.session.is_gone, &context.session.gone);
    Fetched fetched;
    fetched.response = co_await fetch_as_follower(context, std::move(request), *owner);
    co_return fetched;
}

/// `repeats`: the fetch before it was the same, and found nothing.
Task<Answer> decode_and_fetch(FetchContext context, Buffer body, Instant arrived, bool repeats) {
    std::unique_ptr<SessionState>& poll = context.session.idle_fetch;
    if (poll) co_await poll->end();
    poll.reset();
    auto request = decode_body<FetchRequest>(body, context.version());
    if (!request) co_return Answer::closing(request.error().detail);
    if (context.frontend()
            .memory()
            .requests(class_of(context, caller_of(context, *request)))
            .is_crowded()) {
        request->max_wait_ms = std::min(request->max_wait_ms, kCrowdedMaxWaitMs);
    }
    const bool suits = StandingPoll::suits(body, std::chrono::milliseconds(request->max_wait_ms));
    // As a slice it would hold a receive buffer while it waits.
    const std::string kept(suits ? body.text() : std::string_view());
    body = Buffer();
    auto fetching = fetch(context, *std::move(request), arrived);
    Fetched fetched = co_await std::move(fetching);
    context.count_error(fetched.response.error_code);
    for (const auto& topic : fetched.response.responses) {
        for (const auto& data : topic.partitions) {
            context.count_error(data.error_code);
        }
    }
    Answer result{.frame = protocol::response_frame(context.header.correlation_id,
                                                    context.version(), fetched.response),
                  .pause = std::chrono::milliseconds(fetched.response.throttle_time_ms)};
    if (suits && fetched.empty) {
        auto made = std::make_unique<StandingPoll>(context, kept, *fetched.empty);
        if (repeats) made->stand(context, *std::move(fetched.empty), result.frame);
        poll = std::move(made);
    }
    co_return result;
}

}  // namespace

Task<Answer> serve_fetch(Context untyped, Buffer body) {
    const FetchContext context(untyped);
    const Instant arrived = context.runtime().now();
    auto* const poll = static_cast<StandingPoll*>(context.session.idle_fetch.get());
    const bool repeats = poll != nullptr && poll->is_repeated_by(context, body);
    if (repeats) {
        body = Buffer();
        std::optional<Chain> frame = co_await poll->wait_and_repeat(context);
        if (frame) {
            FetchStages& stages = context.feature().reader().stages(/*is_follower=*/false);
            if (!is_internal(context))
                stages.observe(context.runtime().now() - arrived, Duration());
            co_return Answer{.frame = *std::move(frame)};
        }
        body = poll->next_body();
    }
    co_return co_await decode_and_fetch(context, std::move(body), arrived, repeats);
}

}  // namespace ottla::server
