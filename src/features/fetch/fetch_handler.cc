// SPDX-License-Identifier: Apache-2.0
// Walk B, steps 4 to 9. What is read, and what of it the client is told, is its session's business
// (features/fetch/fetch_sessions.h). A round reads all partitions, every owning shard once and all shards at the
// same time. When it found too little and nothing that must be told at once, the fetch is parked on every
// shard with its share of the bytes that are missing; the first news, the deadline or the end of the
// connection ends all of it, and the shards that have news are read again (trap 44).
//
// The fetch behind one that had to wait is parked by the call that has the first look at its partitions.
// A client that has read all it was told about is parked at once, and answered at the deadline without a look
// at any log; when it asks the same again and again, less still happens (standing_poll.h). Most fetches of
// followers go another way (replica_fetch.h).
#include "features/fetch/apis.h"
#include "features/fetch/fetch.h"
#include "features/fetch/fetch_answer.h"
#include "features/fetch/fetch_sessions.h"
#include "features/fetch/replica_fetch.h"
#include "features/fetch/standing_poll.h"
#include "server/api_row.h"
#include "server/by_owner.h"
#include "server/charge.h"
#include "server/classify.h"
#include "server/client_quotas.h"
#include "server/common.h"
#include "server/connection_memory.h"
#include "server/leader_hints.h"

namespace ottla::server {

namespace {

using broker::FetchNews;
using broker::FetchSession;
using broker::FetchSessions;
using broker::FetchTopic;
using broker::FetchWish;
using broker::RequestClass;
using metadata::QuotaShare;
using metadata::QuotaType;
using protocol::FetchRequest;
using protocol::FetchResponse;
using PartitionAnswer = FetchResponse::PartitionData;

constexpr int16_t kFirstWithIds = 13;
constexpr int16_t kFirstWithReplicaState = 15;
constexpr int16_t kFirstWithHints = 16;
/// Consumers from then on may read from followers (KIP-392).
constexpr int16_t kFirstFromAny = 11;
constexpr int8_t kReadCommitted = 1;
/// A parked fetch holds request memory. Those that start while it is short wait at most this long.
constexpr int32_t kCrowdedMaxWaitMs = 500;

/// One partition of the fetch, in the order in which they are read.
struct Item {
    FetchWish wish;
    broker::PartitionKey key;
    ShardIndex owner;
    replication::FetchAsk ask;
    replication::FetchAnswer answer;
    bool readable = false;  // false: `answer` was decided without a shard
    bool is_unchanged = false;  // `answer` has no records, and its shard has just seen that it holds
};

struct Plan {
    std::vector<Item> items;
    size_t min_bytes = 0;
    size_t max_bytes = 0;
    size_t wanted_bytes = 0;  // what the partitions' own limits add up to, at most max_bytes
    size_t enough_bytes = 0;  // to answer before the deadline
    /// Of the client, on what it reads. Followers have none.
    std::optional<QuotaShare> quota;
    /// A follower: its fetch is the report that producers wait for.
    bool is_follower = false;
    RequestClass request_class = RequestClass::fetch;
    /// The answers are what the client was told, and it has read everything of that.
    bool is_idle = false;
    Offset image_end;
    Instant deadline;
};

size_t not_negative(int32_t value) { return static_cast<size_t>(std::max(value, 0)); }

BrokerId replica_of(const FetchContext& context, const FetchRequest& request) {
    const bool has_state = context.version() >= kFirstWithReplicaState;
    return BrokerId{has_state ? request.replica_state.replica_id : request.replica_id};
}

RequestClass class_of(const FetchContext& context, const FetchRequest& request) {
    const bool is_follower =
        replica_of(context, request) > kNoBroker && may_be_node(context.session, context.access());
    return is_follower ? RequestClass::replication : RequestClass::fetch;
}

FetchSessions::Request session_request(const FetchContext& context, const FetchRequest& request) {
    FetchSessions::Request asked{.session_id = request.session_id,
                                 .epoch = request.session_epoch,
                                 .names_ids = context.version() >= kFirstWithIds};
    asked.is_follower = class_of(context, request) == RequestClass::replication;
    for (const auto& topic : request.topics) {
        const auto name = std::make_shared<const FetchTopic>(topic.topic, topic.topic_id);
        for (const auto& wanted : topic.partitions) {
            asked.wishes.push_back({.topic = name,
                                    .index = PartitionIndex{wanted.partition},
                                    .max_bytes = wanted.partition_max_bytes,
                                    .from = Offset{wanted.fetch_offset},
                                    .current_leader_epoch = std::max(
                                        LeaderEpoch{wanted.current_leader_epoch}, kNoLeaderEpoch),
                                    .last_fetched_epoch = LeaderEpoch{wanted.last_fetched_epoch},
                                    .log_start_there = Offset{wanted.log_start_offset}});
        }
    }
    for (const auto& topic : request.forgotten_topics_data) {
        const auto name = std::make_shared<const FetchTopic>(topic.topic, topic.topic_id);
        for (const int32_t index : topic.partitions) {
            asked.forgotten.push_back({name, PartitionIndex{index}});
        }
    }
    return asked;
}

/// Of the topic, which may be known by its id only; followers act for the cluster.
bool may_read(const FetchContext& context,
              const FetchRequest& request,
              const FetchTopic& asked,
              const metadata::Topic* topic) {
    if (replica_of(context, request) > kNoBroker) {
        return context.may_cluster(security::Operation::cluster_action);
    }
    const std::string& name = topic == nullptr ? asked.name : topic->name;
    return name.empty() ||
           context.may(security::Operation::read, security::ResourceType::topic, name);
}

Item make_item(const FetchContext& context,
               const metadata::Topic* topic,
               bool may_read,
               const replication::FetchAsk& ask,
               FetchWish wish) {
    Item item{.wish = std::move(wish), .ask = ask};
    if (!may_read) {
        item.answer.error = ErrorCode::topic_authorization_failed;
    } else if (topic == nullptr) {
        item.answer.error = context.version() >= kFirstWithIds
                                ? ErrorCode::unknown_topic_id
                                : ErrorCode::unknown_topic_or_partition;
    } else if (topic->partition(item.wish.index) == nullptr) {
        item.answer.error = ErrorCode::unknown_topic_or_partition;
    } else {
        item.readable = true;
        item.key = {topic->id, item.wish.index};
        item.owner = context.router().owner_of(item.key);
        item.ask.from = item.wish.from;
        item.ask.max_bytes = not_negative(item.wish.max_bytes);
        item.ask.current_leader_epoch = item.wish.current_leader_epoch;
        item.ask.last_fetched_epoch = item.wish.last_fetched_epoch;
        item.ask.replica_log_start = item.wish.log_start_there;
    }
    return item;
}

/// Has the client read all that it was told about? A follower reads further than the high watermark: whether
/// there is more for it, its partition says when it is parked there.
bool is_read(const FetchSession::Partition& partition, bool is_follower) {
    return partition.high_watermark != kNoOffset &&
           (is_follower || partition.from == partition.high_watermark);
}

/// The rack of a consumer that wants to read from a near replica, where the cluster wants that as well.
std::shared_ptr<const std::string> rack_of(const FetchContext& context,
                                           const FetchRequest& request) {
    constexpr std::string_view kSelector = "RackAwareReplicaSelector";
    if (context.version() < kFirstFromAny || request.rack_id.empty()) return nullptr;
    const auto selector = context.node().settings.find("replica.selector.class");
    if (!selector || !selector->ends_with(kSelector)) return nullptr;
    return std::make_shared<const std::string>(request.rack_id);
}

/// Who asks, the same for all partitions.
replication::FetchAsk make_ask(const FetchContext& context, const FetchRequest& request) {
    replication::FetchAsk ask;
    ask.committed = request.isolation_level == kReadCommitted;
    ask.replica = replica_of(context, request);
    if (ask.replica > kNoBroker) {
        ask.replica_epoch = BrokerEpoch{request.replica_state.replica_epoch};
    } else {
        ask.from_any = context.version() >= kFirstFromAny;
        ask.rack = rack_of(context, request);
    }
    return ask;
}

Plan make_plan(const FetchContext& context,
               const FetchRequest& request,
               const FetchSessions::Turn& turn,
               Instant arrived) {
    Plan plan;
    plan.image_end = context.image().end;
    const auto most = static_cast<size_t>(context.node().settings.number("fetch.max.bytes"));
    plan.max_bytes = std::min(not_negative(request.max_bytes), most);
    const replication::FetchAsk ask = make_ask(context, request);
    plan.is_follower = ask.replica > kNoBroker;
    plan.request_class = class_of(context, request);
    if (!plan.is_follower) plan.quota = quota_of(context, QuotaType::consumed_bytes);
    if (plan.quota) {
        const double burst = context.frontend().client_quotas().burst(*plan.quota);
        if (burst < static_cast<double>(plan.max_bytes))
            plan.max_bytes = static_cast<size_t>(burst);
    }
    plan.min_bytes = std::min(not_negative(request.min_bytes), plan.max_bytes);
    plan.enough_bytes = plan.min_bytes;
    plan.deadline = arrived + std::chrono::milliseconds(std::max(request.max_wait_ms, 0));
    // Who reads committed records is parked on the last stable offset, but told the high watermark too.
    plan.is_idle = request.max_wait_ms > 0 && plan.min_bytes > 0 && !turn.is_full &&
                   !ask.committed && !(plan.is_follower && !request.topics.empty());
    metadata::TopicPtr topic;
    const FetchTopic* found = nullptr;
    bool allowed = false;
    plan.items.reserve(turn.session->partitions().size());
    for (const FetchSession::Partition& partition : turn.session->partitions()) {
        if (found != partition.topic.get()) {
            found = partition.topic.get();
            topic = find_topic(context, found->name, found->id);
            allowed = may_read(context, request, *found, topic.get());
        }
        Item item = make_item(context, topic.get(), allowed, ask, partition);
        if (item.readable) {
            plan.wanted_bytes += std::min(item.ask.max_bytes, plan.max_bytes - plan.wanted_bytes);
            item.answer.high_watermark = partition.high_watermark;
            item.answer.log_start = partition.log_start;
            item.answer.readable_end = partition.from;  // It has read all, if it is idle.
        }
        plan.is_idle = plan.is_idle && item.readable && is_read(partition, plan.is_follower);
        plan.items.push_back(std::move(item));
    }
    return plan;
}

ByOwner<broker::ReadItem> to_read(const Plan& plan, bool may_exceed = true) {
    ByOwner<broker::ReadItem> asked;
    for (size_t i = 0; i < plan.items.size(); ++i) {
        const Item& item = plan.items[i];
        if (!item.readable || item.is_unchanged) continue;
        asked.add(item.owner, {item.key, item.ask, may_exceed}, {.partition = i});
    }
    return asked;
}

/// Reads everything that may have changed. Each shard keeps to the limit by itself; what they found together is held
/// against it in their order afterwards: the first batch always goes, later partitions wait their
/// turn.
Task<> read_round(FetchContext context, Plan& plan, size_t max_bytes, bool may_exceed = true) {
    auto reading = ask<replication::FetchAnswer>(
        context, to_read(plan, may_exceed),
        [max_bytes](broker::Fetch& there, std::vector<broker::ReadItem> items) {
            return broker::read_group(there, std::move(items), max_bytes);
        });
    auto answers = co_await std::move(reading);
    for (auto& [place, answer] : answers) plan.items[place.partition].answer = std::move(answer);
    size_t total = 0;
    for (Item& item : plan.items) {
        const size_t most = std::min(item.ask.max_bytes, max_bytes - std::min(total, max_bytes));
        if (total != 0 && item.answer.records.size() > most) {
            item.answer.records = Chain();
            item.answer.has_more = true;
        }
        total += item.answer.records.size();
    }
}

size_t bytes_found(const Plan& plan) {
    size_t bytes = 0;
    for (const Item& item : plan.items) bytes += item.answer.records.size();
    return bytes;
}

/// The partition has records that the limits of this fetch left out.
bool has_more(const Item& item) {
    const replication::FetchAnswer& answer = item.answer;
    // A throttled follower is given nothing although there are records.
    const bool is_consumer = item.ask.replica <= kNoBroker;
    return answer.has_more || (is_consumer && answer.records.empty() && item.ask.max_bytes > 0 &&
                               !item.is_unchanged && item.ask.from < answer.readable_end);
}

/// What counts towards min_bytes. Only whole batches are returned, and those rarely add up to a limit
/// exactly, so a partition that has more counts with its limit, as it does in Kafka.
size_t bytes_available(const Plan& plan) {
    if (bytes_found(plan) == 0) return 0;
    size_t bytes = 0;
    for (const Item& item : plan.items) {
        bytes += std::max(item.answer.records.size(), has_more(item) ? item.ask.max_bytes : 0);
    }
    return bytes;
}

/// A read that needs no room in the response memory. False: it is of no use, and the fetch has to wait.
Task<bool> read_small(FetchContext context, Plan& plan, broker::ResponseMemory& memory) {
    const auto reservation = memory.try_reserve_small();
    if (!reservation) co_return false;
    context.services().limits.reached(broker::Limit::response_memory, memory.limit());
    plan.enough_bytes = std::min(plan.min_bytes, reservation->bytes());
    auto reading = read_round(context, plan, reservation->bytes(), /*may_exceed=*/false);
    co_await std::move(reading);
    co_return bytes_found(plan) != 0 || std::ranges::none_of(plan.items, has_more);
}

/// A round within what the shard can hold for slow clients: under pressure it finds less.
Task<> read_within_memory(FetchContext context, Plan& plan) {
    broker::ResponseMemory& memory = context.frontend().memory().responses(plan.request_class);
    if (!plan.is_follower && !memory.can_reserve(plan.wanted_bytes)) {
        const bool is_done = co_await read_small(context, plan, memory);
        if (is_done) co_return;
    }
    Session& session = context.session;
    auto reserving = memory.reserve(plan.wanted_bytes, kNever, &session.is_gone, &session.gone);
    const auto reservation = co_await std::move(reserving);
    if (!reservation || session.is_gone) co_return;
    plan.enough_bytes = std::min(plan.min_bytes, reservation->bytes());
    const bool all = reservation->bytes() >= plan.wanted_bytes;
    auto reading = read_round(context, plan, all ? plan.max_bytes : reservation->bytes());
    co_await std::move(reading);
}

bool must_answer_now(const FetchContext& context, const Plan& plan) {
    if (context.session.is_gone || plan.items.empty()) return true;
    if (context.runtime().now() >= plan.deadline) return true;
    if (bytes_available(plan) >= plan.enough_bytes) return true;
    // Waiting would add nothing.
    if (bytes_found(plan) != 0 && std::ranges::all_of(plan.items, has_more)) return true;
    return std::ranges::any_of(plan.items,
                               [](const Item& item) { return item.answer.has_other_word(); });
}

broker::WatchItem watch_of(const Item& item) {
    return {item.key, replication::FetchView::after(item.ask, item.answer)};
}

/// Until there is news, the deadline, or the client is gone. Then no shard watches any more.
Task<> wait_for_news(FetchContext context, ShardWatches& watches) {
    while (watches.is_armed() && !watches.has_news() && !context.session.is_gone) {
        auto report = watches.wait();
        auto gone = context.session.gone.wait();
        (void)co_await when_any(report, gone);
    }
    if (watches.is_armed()) co_await watches.disarm();
}

/// False: the plan's answers still hold.
Task<bool> park(FetchContext context, Plan& plan) {
    const size_t found = bytes_available(plan);
    Watched watched;
    for (Item& item : plan.items) {
        item.answer.records = Chain();  // Read again when it wakes.
        watched.add(item.owner, watch_of(item), {});
    }
    context.session.reads_at_end = found == 0;
    ShardWatches watches(context.feature());
    watches.arm(std::move(watched), plan.enough_bytes - found, plan.deadline);
    co_await wait_for_news(context, watches);
    // A follower's read is also its report.
    const bool reads_all = found != 0 || plan.is_follower;
    for (Item& item : plan.items) item.is_unchanged = !reads_all && !watches.has_news(item.owner);
    co_return watches.has_news() || found != 0;
}

bool may_wait(const FetchContext& context, const Plan& plan) {
    return !plan.is_follower && !plan.items.empty() && plan.min_bytes > 0 &&
           context.runtime().now() < plan.deadline &&
           std::ranges::all_of(plan.items, &Item::readable);
}

/// `park` before anything was read.
Task<bool> park_unread(FetchContext context, Plan& plan) {
    ShardWatches watches(context.feature());
    watches.arm(to_read(plan), plan.enough_bytes, plan.deadline);
    co_await wait_for_news(context, watches);
    auto looks = watches.take_looks();
    context.session.reads_at_end = looks.size() == plan.items.size();
    for (auto& [place, answer] : looks) plan.items[place.partition].answer = std::move(answer);
    for (Item& item : plan.items) item.is_unchanged = !watches.has_news(item.owner);
    co_return watches.has_news();
}

/// Until the plan has the answers. False: they are those with which it began to wait.
Task<bool> read_or_wait(FetchContext context, Plan& plan) {
    const bool was_at_end = std::exchange(context.session.reads_at_end, false);
    bool reads = true;
    if (plan.is_idle) {
        reads = co_await park(context, plan);
    } else if (was_at_end && may_wait(context, plan)) {
        reads = co_await park_unread(context, plan);
    }
    while (reads) {
        auto reading = read_within_memory(context, plan);
        co_await std::move(reading);
        if (must_answer_now(context, plan)) break;
        reads = co_await park(context, plan);
    }
    co_return reads;
}

void fill(const FetchContext& context, PartitionAnswer& answer, Item& item) {
    answer.partition_index = item.wish.index.value();
    put_answer(answer, item.answer, context.version());
    if (!item.readable) answer.aborted_transactions.emplace();  // As Kafka does.
    if (!item.ask.committed || answer.error_code != 0) return;
    auto& aborted = answer.aborted_transactions.emplace();  // Trap 50: else it stays null.
    for (const storage::AbortedTransaction& one : item.answer.aborted) {
        aborted.push_back({.producer_id = one.producer.value(), .first_offset = one.first.value()});
    }
}

/// KIP-951: who leads instead.
void add_hint(const FetchContext& context,
              const Item& item,
              PartitionAnswer& answer,
              FetchResponse& response) {
    const auto code = static_cast<ErrorCode>(answer.error_code);
    const bool hinted =
        code == ErrorCode::not_leader_or_follower || code == ErrorCode::fenced_leader_epoch;
    if (!hinted || context.version() < kFirstWithHints) return;
    add_leader_hint(context, context.image().topic(item.key.topic_id), item.key.index, answer,
                    response);
}

/// Partitions of a topic that follow each other share an entry.
PartitionAnswer& place_for(const Item& item, FetchResponse& response) {
    const FetchTopic& topic = *item.wish.topic;
    auto& topics = response.responses;
    if (topics.empty() || topics.back().topic != topic.name || topics.back().topic_id != topic.id) {
        topics.push_back({.topic = topic.name, .topic_id = topic.id, .partitions = {}});
    }
    return topics.back().partitions.emplace_back();
}

struct Charged {
    Duration pause{};
    bool delivers = true;
};

/// Records beyond the quota are taken back and come later (trap 56). A batch that is too much by itself would never
/// come, as in Kafka it does not: it goes when nothing else is owed, and is paid for afterwards. What goes
/// around records is not counted.
Task<Charged> charge_bytes(FetchContext context, const Plan& plan) {
    const auto bytes = static_cast<double>(bytes_found(plan));
    if (!plan.quota || bytes == 0) co_return Charged();
    const bool is_oversized = bytes > context.frontend().client_quotas().burst(*plan.quota);
    auto charging =
        charge(context, QuotaType::consumed_bytes, *plan.quota, is_oversized ? 0 : bytes);
    const Duration owed = co_await std::move(charging);
    const bool delivers = owed == Duration();
    if (delivers != is_oversized) co_return Charged{owed, delivers};
    auto correcting =
        charge(context, QuotaType::consumed_bytes, *plan.quota, is_oversized ? bytes : -bytes);
    const Duration later = co_await std::move(correcting);
    co_return Charged{is_oversized ? later : owed, delivers};
}

/// Nothing for now: the client asks again when it may, and the records are still there.
FetchResponse throttled(const FetchSessions::Turn& turn, Duration pause) {
    const auto outcome = FetchSessions::end_throttled(turn);
    FetchResponse response;
    response.throttle_time_ms = to_milliseconds(pause);
    response.error_code = to_wire(outcome.error);
    response.session_id = outcome.session_id;
    return response;
}

FetchResponse make_response(const FetchContext& context,
                            const FetchSessions::Turn& turn,
                            Plan& plan) {
    std::vector<FetchNews> news;
    news.reserve(plan.items.size());
    for (const Item& item : plan.items) {
        news.push_back({.high_watermark = item.answer.high_watermark,
                        .log_start = item.answer.log_start,
                        .has_records = !item.answer.records.empty(),
                        .is_error = item.answer.has_other_word()});
    }
    Runtime& runtime = context.runtime();
    const uint64_t random = turn.opens ? runtime.random() : 0;
    const auto outcome = context.feature().sessions().end(turn, news, runtime.now(), random);
    FetchResponse response;
    response.error_code = to_wire(outcome.error);
    response.session_id = outcome.session_id;
    for (size_t i = 0; i < outcome.told.size(); ++i) {
        if (!outcome.told[i]) continue;
        PartitionAnswer& answer = place_for(plan.items[i], response);
        fill(context, answer, plan.items[i]);
        add_hint(context, plan.items[i], answer, response);
    }
    return response;
}

/// Of a fetch whose time ran out, if the same one would be answered alike until a high watermark moves.
std::optional<EmptyPoll> as_empty_poll(const FetchRequest& request,
                                       const FetchSessions::Turn& turn,
                                       const Plan& plan,
                                       const FetchResponse& response) {
    const bool changes_session = turn.is_full ? request.session_id != 0 || response.session_id != 0
                                              : !request.topics.empty() ||
                                                    !request.forgotten_topics_data.empty() ||
                                                    !response.responses.empty();
    if (plan.is_follower || changes_session || response.error_code != 0) return std::nullopt;
    EmptyPoll poll{.wait = std::chrono::milliseconds(request.max_wait_ms),
                   .image_end = plan.image_end};
    for (const Item& item : plan.items) {
        const Offset end = item.answer.high_watermark;
        if (item.wish.from != end || item.answer.readable_end != end) return std::nullopt;
        broker::WatchItem watch = watch_of(item);
        watch.seen.isolation = replication::FetchIsolation::high_watermark;
        poll.watched.add(item.owner, watch, {});
    }
    if (!turn.is_full) {
        poll.session = {.session_id = request.session_id,
                        .epoch = request.session_epoch,
                        .names_ids = turn.names_ids};
    }
    return poll;
}

struct Fetched {
    FetchResponse response;
    std::optional<EmptyPoll> empty;
};

/// A follower fetch session reserves memory on the shard that owns it; unread responses count here.
Task<> wait_for_unread_responses(FetchContext context, RequestClass request_class) {
    broker::ResponseMemory& memory = context.frontend().memory().responses(request_class);
    if (!memory.is_full()) co_return;
    auto reserving = memory.reserve(1, kNever, &context.session.is_gone, &context.session.gone);
    (void)co_await std::move(reserving);
}

/// `arrived`: its wait counts from then.
Task<Fetched> fetch(FetchContext context, FetchRequest request, Instant arrived) {
    Fetched fetched;
    // Others than brokers are refused below, partition by partition.
    if (replica_of(context, request) > kNoBroker &&
        context.may_cluster(security::Operation::cluster_action, Audited::if_allowed)) {
        context.exempt_from_request_quota();
        if (const auto owner = feed_owner(context, request)) {
            co_await wait_for_unread_responses(context, class_of(context, request));
            fetched.response = co_await fetch_from_feed(context, std::move(request), *owner);
            co_return fetched;
        }
    }
    const Instant now = context.runtime().now();
    const auto turn = context.feature().sessions().begin(session_request(context, request), now);
    if (!turn) {
        fetched.response.error_code = to_wire(turn.error());
        co_return fetched;
    }
    Plan plan = make_plan(context, request, *turn, arrived);
    const bool reads = co_await read_or_wait(context, plan);
    auto charging = charge_bytes(context, plan);
    const Charged charged = co_await std::move(charging);
    if (!charged.delivers) co_return Fetched{throttled(*turn, charged.pause), {}};
    fetched.response = make_response(context, *turn, plan);
    fetched.response.throttle_time_ms = to_milliseconds(charged.pause);
    if (turn->opens && fetched.response.session_id == 0 && !plan.items.empty()) {
        context.services().limits.reached(broker::Limit::fetch_sessions,
                                          context.feature().sessions().size());
    }
    if (!reads) fetched.empty = as_empty_poll(request, *turn, plan, fetched.response);
    co_return fetched;
}

/// `repeats`: the fetch before it was the same, and found nothing.
Task<Answer> serve_anew(FetchContext context, Buffer body, Instant arrived, bool repeats) {
    std::unique_ptr<SessionState>& poll = context.session.idle_fetch;
    if (poll) co_await poll->end();
    poll.reset();
    auto request = decode_body<FetchRequest>(body, context.version());
    if (!request) co_return Answer::closing(request.error().detail);
    if (context.frontend().memory().requests(class_of(context, *request)).is_crowded()) {
        request->max_wait_ms = std::min(request->max_wait_ms, kCrowdedMaxWaitMs);
    }
    const bool suits = StandingPoll::suits(body, std::chrono::milliseconds(request->max_wait_ms));
    // As a slice it would hold a receive buffer while it waits.
    const std::string kept(suits ? body.text() : std::string_view());
    body = Buffer();
    auto fetching = fetch(context, *std::move(request), arrived);
    Fetched fetched = co_await std::move(fetching);
    Answer answer{.frame = protocol::response_frame(context.header.correlation_id,
                                                    context.version(), fetched.response),
                  .pause = std::chrono::milliseconds(fetched.response.throttle_time_ms)};
    if (suits && fetched.empty) {
        auto made = std::make_unique<StandingPoll>(context, kept, *fetched.empty);
        if (repeats) made->stand(context, *std::move(fetched.empty), answer.frame);
        poll = std::move(made);
    }
    co_return answer;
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
        if (frame) co_return Answer{.frame = *std::move(frame)};
        body = poll->next_body();
    }
    co_return co_await serve_anew(context, std::move(body), arrived, repeats);
}

}  // namespace ottla::server
