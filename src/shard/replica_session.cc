// SPDX-License-Identifier: Apache-2.0
#include "shard/replica_session.h"

#include <limits>
#include <utility>

namespace ottla::broker {

namespace {

using protocol::FetchRequest;

FetchRequest::FetchPartition fetch_entry(PartitionIndex index,
                                         const ReplicaSession::Position& position,
                                         int32_t bytes) {
    FetchRequest::FetchPartition entry;
    entry.partition = index.value();
    entry.current_leader_epoch = position.current_epoch.value();
    entry.fetch_offset = position.from.value();
    entry.last_fetched_epoch = position.last_epoch.value();
    entry.log_start_offset = position.log_start.value();
    entry.partition_max_bytes = bytes;
    return entry;
}

/// Keys come in order: partitions of a topic follow each other.
template <class Topic>
Topic& topic_for(std::vector<Topic>& topics, const Uuid& id) {
    if (topics.empty() || topics.back().topic_id != id) topics.emplace_back().topic_id = id;
    return topics.back();
}

}  // namespace

void ReplicaSession::wants(const PartitionKey& key, const Position& position) {
    wanted_.insert_or_assign(key, position);
    const auto told = told_.find(key);
    if (told != told_.end() && told->second == position) {
        changed_.erase(key);
    } else {
        changed_.insert(key);
    }
}

bool ReplicaSession::is_wanted(const PartitionKey& key, const Position& position) const {
    const auto wanted = wanted_.find(key);
    return wanted != wanted_.end() && wanted->second == position;
}

void ReplicaSession::rests(const PartitionKey& key) {
    wanted_.erase(key);
    if (told_.contains(key)) {
        changed_.insert(key);
    } else {
        changed_.erase(key);
    }
}

void ReplicaSession::repeat(const PartitionKey& key) {
    if (told_.contains(key) && !changed_.contains(key)) repeated_.insert(key);
}

void ReplicaSession::broke() {
    repeated_.clear();
    epoch_ = 0;  // With the old id: the leader may let go of that session.
    told_.clear();
    changed_.clear();
    for (const auto& [key, position] : wanted_) changed_.insert(key);
}

void ReplicaSession::fill_request(FetchRequest& request, int32_t partition_bytes) {
    request.session_id = id_;
    request.session_epoch = epoch_;
    std::erase_if(repeated_, [this](const PartitionKey& key) { return changed_.contains(key); });
    changed_.insert(repeated_.begin(), repeated_.end());
    for (const PartitionKey& key : changed_) {
        const auto wanted = wanted_.find(key);
        if (wanted == wanted_.end() || repeated_.contains(key)) {
            topic_for(request.forgotten_topics_data, key.topic_id)
                .partitions.push_back(key.index.value());
            told_.erase(key);
            continue;
        }
        topic_for(request.topics, key.topic_id)
            .partitions.push_back(fetch_entry(key.index, wanted->second, partition_bytes));
        told_.insert_or_assign(key, wanted->second);
    }
    changed_ = std::exchange(repeated_, {});
}

void ReplicaSession::take_response(const protocol::FetchResponse& response) {
    if (response.error_code != 0 || response.session_id == 0) {
        id_ = 0;
        broke();
        return;
    }
    id_ = response.session_id;
    epoch_ = epoch_ == std::numeric_limits<int32_t>::max() ? 1 : epoch_ + 1;
}

const ReplicaSession::Position* ReplicaSession::requested(const PartitionKey& key) const {
    const auto told = told_.find(key);
    return told == told_.end() ? nullptr : &told->second;
}

}  // namespace ottla::broker
