// SPDX-License-Identifier: Apache-2.0
#include "features/observability/group_lag.h"

#include <algorithm>

#include "config/node_facts.h"
#include "protocol/list_offsets.h"
#include "server/topic_stats.h"
#include "shard/metadata_view.h"
#include "shard/shard_router.h"

namespace ottla::admin {

namespace {

using protocol::ListOffsetsRequest;

constexpr Duration kPatience = std::chrono::seconds(2);
constexpr int64_t kLatest = -1;

client::ConnectionOptions options_for(const broker::PeerIdentity& identity) {
    return {.client_id = "ottla-metrics", .tls = identity.tls, .sasl = identity.sasl};
}

}  // namespace

GroupLag::GroupLag(const broker::Services& services, ShardMonitor& monitor)
    : runtime_(services.ports.runtime),
      node_(services.node),
      router_(services.router),
      metadata_(services.metadata),
      monitor_(monitor),
      connections_(services.ports, options_for(services.node.to_brokers)) {}

Task<Lags> GroupLag::measure(std::vector<broker::GroupPosition> positions) {
    std::map<broker::PartitionKey, Offset> smallest;
    std::vector<broker::PartitionKey> keys;
    keys.reserve(positions.size());
    server::Slices slices;
    metadata::TopicPtr topic;
    for (const broker::GroupPosition& one : positions) {
        if (slices.is_over()) co_await runtime_.yield();
        if (!topic || topic->name != one.topic) topic = metadata_.image().topic(one.topic);
        const broker::PartitionKey key{topic ? topic->id : Uuid(), one.partition};
        keys.push_back(key);
        if (topic == nullptr) continue;
        Offset& least = smallest.try_emplace(key, one.committed).first->second;
        least = std::min(least, one.committed);
    }
    Keys wanted;
    for (const auto& [key, least] : smallest) wanted.push_back(key);
    auto asking = ends_of(std::move(wanted));
    const Ends ends = co_await std::move(asking);
    for (auto at = histories_.begin(); at != histories_.end();) {
        const broker::PartitionKey key = at->first;
        at = smallest.contains(key) ? std::next(at) : histories_.erase(at);
        if (!slices.is_over()) continue;
        co_await runtime_.yield();
        at = histories_.upper_bound(key);
    }
    for (const auto& [key, end] : ends) {
        if (slices.is_over()) co_await runtime_.yield();
        // Not an earlier time: another scrape may have added a sample meanwhile.
        histories_[key].see(runtime_.now(), end, smallest.at(key));
    }

    Lags lags;
    for (size_t i = 0; i < positions.size(); ++i) {
        if (slices.is_over()) co_await runtime_.yield();
        const auto end = ends.find(keys[i]);
        if (end == ends.end()) continue;
        Lag& lag = lags[{positions[i].group, positions[i].topic}];
        lag.records += std::max<int64_t>(end->second - positions[i].committed, 0);
        lag.age =
            std::max(lag.age, histories_[keys[i]].age(runtime_.now(), positions[i].committed));
    }
    co_return lags;
}

Task<Ends> GroupLag::ends_of(Keys wanted) {
    server::Slices slices;
    std::map<ShardIndex, Keys> by_owner;
    for (const broker::PartitionKey& key : wanted) by_owner[router_.owner_of(key)].push_back(key);
    Ends ends;
    for (const auto& [shard, keys] : by_owner) {
        auto work = [some = keys](ShardMonitor& there) { return there.ends_of(some); };
        auto asking = monitor_.on(shard, std::move(work));
        Ends some = co_await std::move(asking);
        while (!some.empty()) {
            if (slices.is_over()) co_await runtime_.yield();
            ends.insert(ends.end(), some.extract(some.begin()));
        }
    }
    std::map<BrokerId, Keys> by_leader;
    for (const broker::PartitionKey& key : wanted) {
        if (ends.size() == wanted.size()) break;
        if (slices.is_over()) co_await runtime_.yield();
        if (ends.contains(key)) continue;
        const metadata::TopicPtr topic = metadata_.image().topic(key.topic_id);
        const metadata::Partition* const partition = topic ? topic->partition(key.index) : nullptr;
        const bool has_leader = partition != nullptr && partition->leader != kNoBroker;
        if (has_leader) by_leader[partition->leader].push_back(key);
    }
    std::vector<Task<Ends>> asking;
    for (auto& [leader, keys] : by_leader) asking.push_back(ask_leader(leader, std::move(keys)));
    auto all = when_all(runtime_, std::move(asking));
    std::vector<Ends> answers = co_await std::move(all);
    for (Ends& some : answers) ends.merge(some);
    co_return ends;
}

Task<Ends> GroupLag::ask_leader(BrokerId leader, Keys keys) {
    Ends ends;
    const metadata::Broker* const known = metadata_.image().broker(leader);
    const std::string listener = broker::peer_listeners(node_.settings).broker;
    const auto* const at = known == nullptr ? nullptr : known->endpoint(listener);
    if (at == nullptr) co_return ends;
    ListOffsetsRequest request;
    request.replica_id = -1;
    std::map<std::string, Uuid> ids;
    for (const broker::PartitionKey& key : keys) {
        const metadata::TopicPtr topic = metadata_.image().topic(key.topic_id);
        if (topic == nullptr) continue;
        if (ids.emplace(topic->name, topic->id).second) request.topics.push_back({topic->name, {}});
        request.topics.back().partitions.push_back({key.index.value(), -1, kLatest});
    }
    const Instant deadline = runtime_.now() + kPatience;
    auto reaching = connections_.to({at->host, at->port}, deadline);
    const Result<client::Connection*> connection = co_await std::move(reaching);
    if (!connection) co_return ends;
    auto calling = (*connection)->call(std::move(request), deadline);
    const auto response = co_await std::move(calling);
    if (!response) co_return ends;
    for (const auto& topic : response->topics) {
        for (const auto& partition : topic.partitions) {
            if (partition.error_code != 0 || !ids.contains(topic.name)) continue;
            ends[{ids.at(topic.name), PartitionIndex{partition.partition_index}}] =
                Offset{partition.offset};
        }
    }
    co_return ends;
}

}  // namespace ottla::admin
