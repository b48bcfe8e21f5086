// SPDX-License-Identifier: Apache-2.0
#include "features/share/handlers/share_request.h"

#include <fmt/format.h>

#include "coordinator/java_string.h"
#include "features/share/delivery/share_partitions.h"
#include "features/share/handlers/share_fetch_set.h"
#include "server/charge.h"
#include "server/client_quotas.h"
#include "server/connection_memory.h"

namespace ottla::share {

namespace {

constexpr size_t kMaxMemberIdLength = 36;

template <class T>
void rotate_by(std::vector<T>& items, uint64_t steps) {
    std::rotate(items.begin(), items.begin() + static_cast<ptrdiff_t>(steps % items.size()),
                items.end());
}

Status check_topic(const server::Context& context, const metadata::Topic* topic) {
    if (topic == nullptr) return fail(ErrorCode::unknown_topic_id, "the topic does not exist");
    if (context.may(security::Operation::read, security::ResourceType::topic, topic->name))
        return {};
    return std::unexpected(controller::not_authorized(security::ResourceType::topic));
}

}  // namespace

Status ShareRequest::check_member() const {
    const auto& [group, id] = session_.member;
    if (context_.image().feature(kShareVersion) == 0) {
        return fail(ErrorCode::unsupported_version,
                    "share groups are disabled: the feature share.version is 0");
    }
    if (group.empty() || group.size() > INT16_MAX)
        return fail(ErrorCode::invalid_request, "the group id is not valid");
    if (!context_.may(security::Operation::read, security::ResourceType::group, group)) {
        return std::unexpected(controller::not_authorized(security::ResourceType::group));
    }
    if (id.empty() ||
        (id.size() > kMaxMemberIdLength && coordinator::utf16_length(id) > kMaxMemberIdLength)) {
        return fail(ErrorCode::invalid_request, "the member id must have 1 to 36 characters");
    }
    return {};
}

int32_t ShareRequest::lock_timeout_ms() const {
    return server::to_milliseconds(
        lock_duration(context_.settings(), context_.image(), session_.member.group));
}

Result<PartitionWork*> ShareRequest::add(const PartitionKey& key) {
    // A request may replace all partitions of a full session.
    if (partitions_.size() > 2 * SessionTable::kMaxPartitions) {
        context_.services().limits.reached(broker::Limit::share_session_partitions,
                                           SessionTable::kMaxPartitions);
        return fail(
            ErrorCode::invalid_request,
            fmt::format("a share session has at most {} partitions", SessionTable::kMaxPartitions));
    }
    return &partitions_[key];
}

Task<Status> ShareRequest::begin(bool fetches) {
    for (const auto& [key, one] : partitions_) {
        if (!session_.is_fetch) break;
        if (session_.epoch == kOpeningEpoch && one.acknowledges()) {
            co_return fail(ErrorCode::invalid_request,
                           "a request that opens a share session cannot acknowledge");
        }
        (one.is_forgotten ? session_.forgotten : session_.added).push_back(key);
    }
    CO_TRY(view_, co_await context_.feature().apply(session_, context_.session));
    if (fetches) {
        for (const PartitionKey& key : *view_.partitions) partitions_[key].is_fetched = true;
    }
    assign_to_shards();
    co_return Status();
}

void ShareRequest::assign_to_shards() {
    metadata::TopicPtr topic;
    Status topic_status;
    for (auto& [key, one] : partitions_) {
        one.key = key;
        if (!topic || topic->id != key.topic_id) {
            topic = context_.image().topic(key.topic_id);
            topic_status = check_topic(context_, topic.get());
        }
        Status status = topic_status;
        if (status && topic->partition(key.index) == nullptr) {
            status = fail(ErrorCode::unknown_topic_or_partition, "the partition does not exist");
        }
        if (!status) {
            if (one.is_fetched) one.fetched = status;
            if (!one.acknowledgements.empty() || (!session_.is_fetch && one.acknowledged))
                one.acknowledged = status;
            continue;
        }
        const ShardIndex owner = context_.router().owner_of(key);
        auto work = std::ranges::find(shards_, owner, &ShardWork::shard);
        if (work == shards_.end())
            work = shards_.insert(work, {.shard = owner, .member = view_.member.get()});
        work->partitions.push_back(&one);
    }
}

Task<> ShareRequest::acknowledge() {
    const auto has_work = [](const PartitionWork* one) {
        return one->is_forgotten || !one->acknowledgements.empty();
    };
    std::vector<Task<Status>> calls;
    for (ShardWork& work : shards_) {
        if (std::ranges::none_of(work.partitions, has_work)) continue;
        auto apply = [&work](ShareSessions& there) { return there.partitions().acknowledge(work); };
        calls.push_back(context_.on(work.shard, apply));
    }
    if (!calls.empty()) (void)co_await when_all(context_.runtime(), std::move(calls));
    if (session_.epoch == kClosingEpoch)
        co_await context_.feature().release(*view_.member, /*waits=*/true);
}

void ShareRequest::order_for_fetch() {
    for (ShardWork& work : shards_) {
        std::erase_if(work.partitions, [](const PartitionWork* one) { return !one->is_fetched; });
    }
    std::erase_if(shards_, [](const ShardWork& work) { return work.partitions.empty(); });
    if (shards_.empty()) return;
    rotate_by(shards_, view_.fetches);
    for (ShardWork& work : shards_) rotate_by(work.partitions, view_.fetches / shards_.size());
}

Task<Duration> ShareRequest::fetch(broker::FetchLimits limits, FetchBudget budget) {
    constexpr auto kQuota = metadata::QuotaType::consumed_bytes;
    order_for_fetch();
    if (shards_.empty()) co_return Duration();
    // Acquired records are always sent, so a client that is over its quota acquires none.
    const auto quota = server::quota_of(context_, kQuota);
    if (quota) {
        const Duration owed = co_await server::charge(context_, kQuota, *quota, 0);
        if (owed > Duration()) co_return owed;
        const double burst = std::max(context_.frontend().client_quotas().burst(*quota), 1.0);
        limits.max_bytes =
            static_cast<size_t>(std::min(burst, static_cast<double>(limits.max_bytes)));
    }
    limits.min_bytes = std::clamp<size_t>(limits.min_bytes, 1, limits.max_bytes);
    server::Session& connection = context_.session;
    // An idle consumer starts by waiting, which takes one message to each shard and no memory.
    for (ShardWork& work : shards_)
        work.is_ready = !connection.reads_at_end && limits.min_bytes == 1;
    ShareFetchSet set(context_, context_.feature().partitions(), shards_, budget);
    broker::FetchPlanner planner(
        context_.runtime(), context_.frontend().memory().responses(broker::RequestClass::fetch),
        context_.services().limits, {connection.is_gone, connection.gone},
        {.limits = limits, .may_read_small = true});
    (void)co_await planner.run(set);
    const size_t bytes = finish_fetch();
    connection.reads_at_end = bytes == 0;
    if (!quota || bytes == 0) co_return Duration();
    co_return co_await server::charge(context_, kQuota, *quota, static_cast<double>(bytes));
}

size_t ShareRequest::finish_fetch() {
    size_t bytes = 0;
    for (auto& [key, one] : partitions_) {
        if (one.records.empty()) continue;
        // Reading a later partition took so long that another member may hold these by now.
        if (one.taken.lock_end <= context_.runtime().now()) {
            one.records = Chain();
            one.taken.ranges.clear();
        }
        int64_t records = 0;
        for (const AcquiredRange& range : one.taken.ranges) records += range.end - range.first;
        context_.count_consumed(key, one.records.size(), static_cast<uint64_t>(records));
        bytes += one.records.size();
    }
    return bytes;
}

}  // namespace ottla::share
