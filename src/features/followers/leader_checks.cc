// SPDX-License-Identifier: Apache-2.0
// How a ReplicaFetcher runs the LeaderCheck of followers that have missing segments or a remote gap.
#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include "config/node_facts.h"
#include "features/followers/replica_fetcher.h"
#include "features/followers/replicas.h"
#include "records/batch.h"
#include "replication/leader_check.h"
#include "replication/remote_gap.h"
#include "storage/load/missing_records.h"

namespace ottla::broker {

namespace {

constexpr size_t kMaxChecksPerRequest = 256;
constexpr Duration kRepairPollInterval = std::chrono::milliseconds(100);
constexpr int64_t kEarliestTimestamp = -2;

Offset end_of_batches(const Buffer& records) {
    Offset end = kNoOffset;
    BatchCursor cursor(records.span(), BatchCursor::Crc::check);
    while (cursor.next() == BatchStep::batch) end = cursor.batch().offset_end();
    return end;
}

}  // namespace

bool ReplicaFetcher::waits_for_repair(const PartitionKey& key, replication::Partition& partition) {
    const replication::LeaderCheck* const check = replicas_.repairs().leader_check(partition);
    if (check == nullptr || check->verdict() == replication::LeaderCheck::Verdict::incomplete)
        return false;
    // With only a remote gap it stays in the ISR for now, so producers depend on its fetches.
    if (!storage::missing_records(partition.log()) &&
        std::ranges::count(partition.leadership().in_sync_replicas, node_.id) > 0) {
        if (!check->is_over()) checks_.insert(key);
        return false;
    }
    if (check->is_over()) {
        rest_until(key, runtime_.now() + kRepairPollInterval);
    } else {
        session_.rests(key);
        checks_.insert(key);
    }
    return true;
}

replication::LeaderCheck* ReplicaFetcher::check_of(const PartitionKey& key, LeaderEpoch epoch) {
    replication::Partition* const partition = find(key);
    if (partition == nullptr || !followed_.contains(key) || partition->leadership().epoch != epoch)
        return nullptr;
    return replicas_.repairs().leader_check(*partition);
}

/// The request has no session and no log start offsets, so the leader does not take it for a follower's position.
Task<Status> ReplicaFetcher::check_leader() {
    protocol::FetchRequest request = make_request({});
    request.session_epoch = -1;
    std::map<PartitionKey, LeaderEpoch> epochs;
    while (!checks_.empty() && epochs.size() < kMaxChecksPerRequest) {
        const PartitionKey key = checks_.extract(checks_.begin()).value();
        news_.insert(key);
        const replication::Partition* const partition = find(key);
        const LeaderEpoch epoch = partition ? partition->leadership().epoch : kNoLeaderEpoch;
        const replication::LeaderCheck* const check = check_of(key, epoch);
        if (check == nullptr || check->is_over()) continue;
        epochs.emplace(key, epoch);
        auto& topic = request.topics.emplace_back();
        topic.topic_id = key.topic_id;
        auto& entry = topic.partitions.emplace_back();
        entry.partition = key.index.value();
        entry.current_leader_epoch = epoch.value();
        entry.fetch_offset = check->next().value();
        entry.partition_max_bytes = replicas_.fetcher_settings().max_partition_bytes;
    }
    if (epochs.empty()) co_return Status();
    auto fetching = ask(std::move(request));
    std::optional<Answer> result = co_await std::move(fetching);
    if (!result) co_return Status();
    CO_TRY(const protocol::FetchResponse response, *std::move(result));
    CO_TRY_STATUS(response.error_code == 0
                      ? Status()
                      : fail(ErrorCode{response.error_code}, "the leader refused a Fetch request"));
    std::vector<PartitionKey> out_of_range;
    for (const auto& topic : response.responses) {
        for (const Data& data : topic.partitions) {
            const auto sent = epochs.find({topic.topic_id, PartitionIndex{data.partition_index}});
            if (sent == epochs.end()) continue;
            replication::LeaderCheck* const check = check_of(sent->first, sent->second);
            if (check != nullptr) take_check(sent->first, *check, data);
            if (ErrorCode{data.error_code} == ErrorCode::offset_out_of_range)
                out_of_range.push_back(sent->first);
        }
    }
    if (out_of_range.empty()) co_return Status();
    CO_TRY(const auto starts, co_await list_offsets(out_of_range, kEarliestTimestamp));
    for (const auto& [key, start] : starts) {
        const auto sent = epochs.find(key);
        if (sent == epochs.end()) continue;
        replication::LeaderCheck* const check = check_of(key, sent->second);
        if (check == nullptr) continue;
        check->on_out_of_range(start);
        // What the leader has deleted of a remote gap is not missing.
        replication::Partition& partition = *find(key);
        const Offset known = std::min(start, partition.log().local_log_start());
        if (replication::has_remote_gap(partition.log()))
            partition.learn_ends(sent->second, known, known);
    }
    co_return Status();
}

void ReplicaFetcher::take_check(const PartitionKey& key,
                                replication::LeaderCheck& check,
                                const Data& data) {
    replication::Partition& partition = *find(key);
    const Offset from = check.next();
    const auto& isr = partition.leadership().in_sync_replicas;
    const Buffer records = data.records ? data.records->flatten() : Buffer();
    replicas_.fetched(partition, records.size());
    switch (ErrorCode{data.error_code}) {
        case ErrorCode::none:
            check.on_records(end_of_batches(records), Offset{data.high_watermark},
                             std::ssize(isr) - std::ranges::count(isr, node_.id));
            break;
        case ErrorCode::offset_moved_to_tiered_storage:
            // Otherwise the leader has not learned yet that tiering is off.
            if (partition.remote_tier() != nullptr) check.on_tiered();
            break;
        case ErrorCode::kafka_storage_error:
        case ErrorCode::corrupt_message:
        case ErrorCode::unknown_server_error: check.on_unreadable(); break;
        default: break;
    }
    if (check.is_over()) return;
    if (check.next() == from) return rest(key, replicas_.fetcher_settings().max_backoff);
    // The fetch of the other partitions must not wait at the leader meanwhile.
    followed_[key].rest = {};
    checks_.insert(key);
}

}  // namespace ottla::broker
