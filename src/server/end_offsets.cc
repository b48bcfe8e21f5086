// SPDX-License-Identifier: Apache-2.0
#include "server/end_offsets.h"

#include "config/node_facts.h"
#include "protocol/list_offsets.h"
#include "protocol/offset_for_leader_epoch.h"
#include "server/topic_stats.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"

namespace ottla::server {

namespace {

constexpr Duration kListOffsetsTimeout = std::chrono::seconds(2);
constexpr int64_t kLatestTimestamp = -1;
constexpr int64_t kEarliestTimestamp = -2;

client::ConnectionOptions end_offsets_client(const broker::PeerIdentity& identity) {
    return {.client_id = "ottla-metrics", .tls = identity.tls, .sasl = identity.sasl};
}

bool is_in_isr(const broker::Services& services, const broker::PartitionKey& key) {
    const metadata::TopicPtr topic = services.metadata.image().topic(key.topic_id);
    const metadata::Partition* const partition = topic ? topic->partition(key.index) : nullptr;
    return partition != nullptr && partition->in_isr(services.node.id);
}

Task<Ends> local_ends(Frontend& frontend, EndOffsets::Keys wanted, EndOffsets::From from) {
    Ends ends;
    Slices slices;
    for (const broker::PartitionKey& key : wanted) {
        if (slices.is_over()) co_await frontend.runtime().yield();
        replication::Partition* const partition = frontend.services().partitions.find(key);
        if (partition == nullptr) continue;
        if (partition->replicas().is_leading() ||
            (from == EndOffsets::From::in_sync_replica && is_in_isr(frontend.services(), key))) {
            ends.emplace_hint(ends.end(), key,
                              LogRange{partition->log().log_start(), partition->high_watermark()});
        }
    }
    co_return ends;
}

Task<EndOffsets::EpochEnds> local_epoch_ends(Frontend& frontend, EndOffsets::Epochs wanted) {
    EndOffsets::EpochEnds ends;
    for (const auto& [key, epoch] : wanted) {
        const replication::Partition* const partition = frontend.services().partitions.find(key);
        if (partition == nullptr) continue;
        if (const auto found = partition->end_of_epoch(epoch, kNoLeaderEpoch))
            ends.emplace(key, found->end);
    }
    co_return ends;
}

void add_offsets(const protocol::ListOffsetsResponse& response,
                 const std::map<std::string, Uuid>& ids,
                 int64_t timestamp,
                 Ends& ends) {
    for (const auto& topic : response.topics) {
        for (const auto& partition : topic.partitions) {
            if (partition.error_code != 0 || !ids.contains(topic.name)) continue;
            const broker::PartitionKey key{ids.at(topic.name),
                                           PartitionIndex{partition.partition_index}};
            if (timestamp == kLatestTimestamp) {
                ends[key].end = Offset{partition.offset};
            } else if (ends.contains(key)) {
                ends[key].start = Offset{partition.offset};
            }
        }
    }
}

}  // namespace

EndOffsets::EndOffsets(Frontend& frontend, From from)
    : frontend_(frontend),
      runtime_(frontend.runtime()),
      metadata_(frontend.services().metadata),
      from_(from),
      connections_(frontend.services().ports,
                   end_offsets_client(frontend.services().node.to_brokers)) {}

Task<Ends> EndOffsets::of(Keys wanted) {
    Slices slices;
    std::map<ShardIndex, Keys> by_owner;
    for (const broker::PartitionKey& key : wanted)
        by_owner[frontend_.router().owner_of(key)].push_back(key);
    Ends ends;
    for (const auto& [shard, keys] : by_owner) {
        auto work = [some = keys, from = from_](Frontend& there) {
            return local_ends(there, some, from);
        };
        auto requests = frontend_.on(shard, std::move(work));
        Ends some = co_await std::move(requests);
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
    std::vector<Task<Ends>> requests;
    requests.reserve(by_leader.size());
    for (auto& [leader, keys] : by_leader) requests.push_back(from_leader(leader, std::move(keys)));
    auto all = when_all(runtime_, std::move(requests));
    std::vector<Ends> results = co_await std::move(all);
    for (Ends& some : results) ends.merge(some);
    co_return ends;
}

std::optional<Endpoint> EndOffsets::address_of(BrokerId broker) const {
    const metadata::Broker* const known = metadata_.image().broker(broker);
    const std::string listener = broker::peer_listeners(frontend_.services().node.settings).broker;
    const auto* const at = known == nullptr ? nullptr : known->endpoint(listener);
    if (at == nullptr) return std::nullopt;
    return Endpoint{at->host, at->port};
}

Task<EndOffsets::EpochEnds> EndOffsets::of_epochs(Epochs wanted) {
    std::map<BrokerId, Epochs> by_leader;
    std::map<ShardIndex, Epochs> by_owner;
    for (const auto& [key, epoch] : wanted) {
        const metadata::TopicPtr topic = metadata_.image().topic(key.topic_id);
        const metadata::Partition* const partition = topic ? topic->partition(key.index) : nullptr;
        if (partition == nullptr || partition->leader_epoch <= epoch) continue;
        const bool is_local = partition->leader == frontend_.services().node.id;
        (is_local ? by_owner[frontend_.router().owner_of(key)] : by_leader[partition->leader])
            .emplace(key, epoch);
    }
    std::vector<Task<EpochEnds>> requests;
    requests.reserve(by_owner.size() + by_leader.size());
    for (auto& [shard, epochs] : by_owner) {
        auto work = [some = std::move(epochs)](Frontend& there) {
            return local_epoch_ends(there, some);
        };
        requests.push_back(frontend_.on(shard, std::move(work)));
    }
    for (auto& [leader, epochs] : by_leader)
        requests.push_back(epochs_from_leader(leader, std::move(epochs)));
    EpochEnds ends;
    if (requests.empty()) co_return ends;
    std::vector<EpochEnds> results = co_await when_all(runtime_, std::move(requests));
    for (EpochEnds& some : results) ends.merge(some);
    std::erase_if(ends, [](const auto& one) { return one.second < Offset{0}; });
    co_return ends;
}

Task<EndOffsets::EpochEnds> EndOffsets::epochs_from_leader(BrokerId leader, Epochs wanted) {
    EpochEnds ends;
    const std::optional<Endpoint> address = address_of(leader);
    if (!address) co_return ends;
    protocol::OffsetForLeaderEpochRequest request;
    request.replica_id = -1;
    std::map<std::string, Uuid> ids;
    for (const auto& [key, epoch] : wanted) {
        const metadata::TopicPtr topic = metadata_.image().topic(key.topic_id);
        if (topic == nullptr) continue;
        if (ids.emplace(topic->name, topic->id).second) request.topics.push_back({topic->name, {}});
        request.topics.back().partitions.push_back({key.index.value(), -1, epoch.value()});
    }
    const Instant deadline = runtime_.now() + kListOffsetsTimeout;
    const Result<client::Connection*> connection = co_await connections_.to(*address, deadline);
    if (!connection) co_return ends;
    const auto response = co_await (*connection)->call(request, deadline);
    if (!response) co_return ends;
    for (const auto& topic : response->topics) {
        for (const auto& one : topic.partitions) {
            if (one.error_code == 0 && ids.contains(topic.topic))
                ends[{ids.at(topic.topic), PartitionIndex{one.partition}}] = Offset{one.end_offset};
        }
    }
    co_return ends;
}

Task<Ends> EndOffsets::from_leader(BrokerId leader, Keys keys) {
    Ends ends;
    const std::optional<Endpoint> address = address_of(leader);
    if (!address) co_return ends;
    protocol::ListOffsetsRequest request;
    request.replica_id = -1;
    std::map<std::string, Uuid> ids;
    for (const broker::PartitionKey& key : keys) {
        const metadata::TopicPtr topic = metadata_.image().topic(key.topic_id);
        if (topic == nullptr) continue;
        if (ids.emplace(topic->name, topic->id).second) request.topics.push_back({topic->name, {}});
        request.topics.back().partitions.push_back({key.index.value(), -1, kLatestTimestamp});
    }
    const Instant deadline = runtime_.now() + kListOffsetsTimeout;
    for (const int64_t timestamp : {kLatestTimestamp, kEarliestTimestamp}) {
        for (auto& topic : request.topics) {
            for (auto& partition : topic.partitions) partition.timestamp = timestamp;
        }
        const Result<client::Connection*> connection = co_await connections_.to(*address, deadline);
        if (!connection) co_return Ends();
        const auto response = co_await (*connection)->call(request, deadline);
        if (!response) co_return Ends();
        add_offsets(*response, ids, timestamp, ends);
    }
    co_return ends;
}

}  // namespace ottla::server
