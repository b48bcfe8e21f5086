// SPDX-License-Identifier: Apache-2.0
#include "features/administration/clients.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <utility>
#include <vector>

#include "base/time_slice.h"
#include "client/client_list.h"
#include "client/client_work.h"
#include "controller/refusal.h"
#include "ottla/workers.h"
#include "server/client_activity.h"

namespace ottla::server {

namespace {

using client::ListedClient;

struct ClientQuery {
    security::Actor actor;
    bool sees_all = false;
    /// Zero: all topics.
    Uuid topic;
};

struct ShardClients {
    std::vector<ListedClient> rows;
    bool has_evicted = false;
};

template <class Counts>
void set_bytes(ListedClient& row, const Counts& counts, Instant now) {
    row.age_ms = (now - counts.first_at()) / std::chrono::milliseconds(1);
    row.idle_ms = (now - counts.last_at()) / std::chrono::milliseconds(1);
    row.produce_rate = counts.per_second(ClientActivity::kProduced, now);
    row.consume_rate = counts.per_second(ClientActivity::kConsumed, now);
    row.produced_bytes = static_cast<int64_t>(counts.total(ClientActivity::kProduced));
    row.consumed_bytes = static_cast<int64_t>(counts.total(ClientActivity::kConsumed));
}

ListedClient row_of(const ClientActivity::Client& client, Instant now) {
    ListedClient row{.principal = client.principal,
                     .client_id = client.client_id,
                     .is_cut = client.is_cut,
                     .host = client.host,
                     .software = client.software,
                     .id_count = static_cast<int64_t>(client.short_lived_ids)};
    // A source with one id is still that client.
    if (row.id_count == 1) row.id_count = 0;
    if (row.id_count > 0) row.sample_id = std::exchange(row.client_id, client::kChangingIds);
    set_bytes(row, client.counts, now);
    row.request_rate = client.counts.per_second(ClientActivity::kRequests, now);
    row.error_rate = client.counts.per_second(ClientActivity::kErrors, now);
    row.throttle_rate = client.counts.per_second(ClientActivity::kThrottleMs, now);
    row.errors = static_cast<int64_t>(client.counts.total(ClientActivity::kErrors));
    row.throttle_ms = static_cast<int64_t>(client.counts.total(ClientActivity::kThrottleMs));
    if (client.last_error != 0) row.last_error = name_of(ErrorCode{client.last_error});
    const client::Work work{row.request_rate, row.produce_rate, row.consume_rate,
                            client.counts.per_second(ClientActivity::kOtherWorkNs, now)};
    row.cpu_percent = work.cpu_percent();
    return row;
}

/// The topic gets the same share of the client's work as of its bytes.
void narrow_to_topic(ListedClient& row, const ClientActivity::TopicUse& use, Instant now) {
    const double all = row.produce_rate + row.consume_rate;
    const int64_t short_life_ms = std::chrono::milliseconds(client::kShortLife).count();
    const bool is_lasting = row.age_ms - row.idle_ms >= short_life_ms;
    set_bytes(row, use.counts, now);
    // A short use of the topic must not make the id look short-lived to merge_clients.
    if (is_lasting) row.age_ms = std::max(row.age_ms, row.idle_ms + short_life_ms);
    row.cpu_percent *= all > 0 ? std::min(1.0, (row.produce_rate + row.consume_rate) / all) : 0;
}

Task<ShardClients> clients_of_shard(Frontend& shard, ClientQuery query) {
    Runtime& runtime = shard.runtime();
    const broker::MetadataView& metadata = shard.services().metadata;
    const auto is_listed = [&runtime](const auto* entry) {
        return entry != nullptr &&
               runtime.now() < entry->counts.last_at() + ClientActivity::kRetention;
    };
    TimeSlice slice(runtime);
    // By client, the busiest first.
    std::multimap<std::pair<uint64_t, uint64_t>, ClientActivity::TopicUse> uses;
    for (size_t i = 0; i < ClientActivity::kMaxTopicUses; ++i) {
        const ClientActivity::TopicUse* const use = shard.clients().topic_use(i);
        if (!is_listed(use) || (!query.topic.is_zero() && use->topic != query.topic)) continue;
        uses.emplace(std::pair(use->client, ~use->weight(runtime.now())), *use);
        if (slice.is_over()) co_await slice.yield();
    }
    ShardClients found{{}, shard.clients().has_evicted(runtime.now())};
    for (size_t i = 0; i < ClientActivity::kMaxClients + ClientActivity::kMaxSources; ++i) {
        const ClientActivity::Client* const client = shard.clients().client(i);
        if (!is_listed(client) || (!query.sees_all && client->principal != query.actor.principal))
            continue;
        ListedClient row = row_of(*client, runtime.now());
        const uint64_t key = client->key;
        for (auto at = uses.lower_bound({key, 0}); at != uses.end() && at->first.first == key;
             at = uses.erase(at)) {
            if (slice.is_over()) co_await slice.yield();
            const auto& counts = at->second.counts;
            const metadata::TopicPtr topic = metadata.image().topic(at->second.topic);
            if (!topic || !metadata.access().allow(query.actor, security::Operation::describe,
                                                   security::ResourceType::topic, topic->name))
                continue;
            if (!query.topic.is_zero()) narrow_to_topic(row, at->second, runtime.now());
            ++row.topic_count;
            if (row.topics.size() < client::kMaxListedTopics)
                row.topics.push_back({topic->name, counts.total(ClientActivity::kProduced) > 0,
                                      counts.total(ClientActivity::kConsumed) > 0});
        }
        if (query.topic.is_zero() || row.topic_count > 0) found.rows.push_back(std::move(row));
        if (slice.is_over()) co_await slice.yield();
    }
    co_return found;
}

}  // namespace

Task<Result<protocol::DescribeClusterResponse>> describe_clients(Context context,
                                                                 std::string topic,
                                                                 int32_t limit) {
    if (!context.frontend().lists_clients())
        co_return fail(ErrorCode::policy_violation, "ottla.client.list.enable is false");
    // A new login may replace the session's strings.
    const std::string principal = context.session.identity;
    ClientQuery query{{principal, context.session.peer.host},
                      context.may_cluster(security::Operation::describe, Audited::never),
                      {}};
    if (!topic.empty()) {
        if (!context.may(security::Operation::describe, security::ResourceType::topic, topic))
            co_return std::unexpected(controller::not_authorized(security::ResourceType::topic));
        const metadata::TopicPtr known = context.image().topic(topic);
        if (!known)
            co_return fail(ErrorCode::unknown_topic_or_partition, "this topic does not exist");
        query.topic = known->id;
    }
    CO_TRY_STATUS(co_await context.frontend().long_lists().take(1));
    std::vector<ShardClients> shards(context.router().count());
    auto list = [query](Frontend& there) { return clients_of_shard(there, query); };
    for (uint32_t shard = 0; shard < shards.size(); ++shard)
        shards[shard] = co_await context.on(ShardIndex{shard}, context.frontend(), list);
    auto merge = [&] {
        protocol::DescribeClusterResponse response;
        std::vector<ListedClient>& rows = response.ottla_clients;
        for (ShardClients& shard : shards) {
            std::ranges::move(shard.rows, std::back_inserter(rows));
            if (shard.has_evicted) response.ottla_has_evicted_clients = true;
        }
        rows = client::merge_clients(std::move(rows));
        response.ottla_client_count = static_cast<int32_t>(rows.size());
        response.ottla_has_hidden_clients = !query.sees_all;
        rows.resize(static_cast<size_t>(
            std::min({response.ottla_client_count, limit, client::kMaxListedClients})));
        return response;
    };
    protocol::DescribeClusterResponse response = co_await run_on_worker(context.runtime(), merge);
    context.frontend().long_lists().give_back(1);
    co_return response;
}

}  // namespace ottla::server
