// SPDX-License-Identifier: Apache-2.0
#include "features/groups/offsets/group_offsets.h"

#include <algorithm>

namespace ottla::coordinator {

namespace {

CommittedOffset stored(const RecordPlace& place, const protocol::OffsetCommitValue& value) {
    CommittedOffset offset;
    offset.offset = value.offset;
    offset.leader_epoch = value.leader_epoch;
    offset.metadata = value.metadata;
    offset.committed_at = WallTime{value.commit_timestamp};
    if (value.expire_timestamp != -1) offset.expires_at = WallTime{value.expire_timestamp};
    offset.place = place.offset;
    offset.topic_id = value.topic_id;
    offset.is_mirrored = value.ottla_mirrored;
    return offset;
}

/// True when something was there. Takes what became empty with it.
bool erase(GroupOffsets::ByTopic& topics, const std::string& topic, int32_t partition) {
    const auto found = topics.find(topic);
    if (found == topics.end() || found->second.erase(partition) == 0) return false;
    if (found->second.empty()) topics.erase(found);
    return true;
}

}  // namespace

void GroupOffsets::keep(const std::string& group,
                        const std::string& topic,
                        int32_t partition,
                        CommittedOffset offset,
                        Offset seen_from) {
    if (last_group_ == nullptr || last_group_->first != group) {
        last_group_ = &*groups_.try_emplace(group).first;
    }
    OfGroup& kept = last_group_->second;
    kept.changed = std::max(kept.changed, seen_from);
    const auto [at, is_new] = kept.topics[topic].try_emplace(partition);
    if (is_new) ++size_;
    metadata_bytes_ = metadata_bytes_ + offset.metadata.size() - at->second.metadata.size();
    at->second = std::move(offset);
}

size_t GroupOffsets::memory_bytes() const {
    size_t bytes = size_ * kOffsetBytes + metadata_bytes_;
    for (const auto& [group, kept] : groups_) {
        bytes += map_entry_bytes<OfGroup>(group);
        for (const auto& [topic, partitions] : kept.topics)
            bytes += map_entry_bytes<ByPartition>(topic);
    }
    return bytes;
}

void GroupOffsets::put(const RecordPlace& place,
                       const protocol::OffsetCommitKey& key,
                       const protocol::OffsetCommitValue& value) {
    CommittedOffset offset = stored(place, value);
    if (place.transaction == kNoProducer) {
        keep(key.group, key.topic, key.partition, std::move(offset), place.offset + 1);
        return;
    }
    ByPartition& own = transactions_[place.transaction].groups[key.group][key.topic];
    const bool is_new = own.insert_or_assign(key.partition, std::move(offset)).second;
    if (is_new) ++open_counts_[{key.group, key.topic, key.partition}];
    open_[key.group].insert(place.transaction);
}

void GroupOffsets::remove(const RecordPlace& place, const protocol::OffsetCommitKey& key) {
    if (const CommittedOffset* old = find(key.group, key.topic, key.partition))
        metadata_bytes_ -= old->metadata.size();
    if (const auto found = groups_.find(key.group); found != groups_.end()) {
        if (erase(found->second.topics, key.topic, key.partition)) {
            --size_;
            found->second.changed = place.offset + 1;
        }
        if (found->second.topics.empty()) {
            emptied_ = std::max(emptied_, found->second.changed);
            groups_.erase(found);
            last_group_ = nullptr;
        }
    }
    const auto open = open_counts_.find(std::tie(key.group, key.topic, key.partition));
    if (open == open_counts_.end()) return;
    open_counts_.erase(open);
    for (const ProducerId producer : open_.at(key.group)) {
        erase(transactions_[producer].groups[key.group], key.topic, key.partition);
    }
}

void GroupOffsets::end_transaction(const RecordPlace& marker, bool committed) {
    const ProducerId producer = marker.transaction;
    auto node = transactions_.extract(producer);
    if (node.empty()) return;
    for (auto& [group, topics] : node.mapped().groups) {
        if (const auto open = open_.find(group); open != open_.end()) {
            open->second.erase(producer);
            if (open->second.empty()) open_.erase(open);
        }
        for (auto& [topic, partitions] : topics) {
            for (auto& [partition, offset] : partitions) {
                const auto count = open_counts_.find(std::tie(group, topic, partition));
                CHECK(count != open_counts_.end(), "every offset of a transaction is counted");
                if (--count->second == 0) open_counts_.erase(count);
                if (!committed) continue;
                const CommittedOffset* known = find(group, topic, partition);
                if (known != nullptr && known->place > offset.place) continue;
                keep(group, topic, partition, std::move(offset), marker.offset + 1);
            }
        }
    }
}

const GroupOffsets::ByTopic* GroupOffsets::of(const std::string& group) const {
    const auto found = groups_.find(group);
    return found == groups_.end() ? nullptr : &found->second.topics;
}

const CommittedOffset* GroupOffsets::find(const std::string& group,
                                          const std::string& topic,
                                          int32_t partition) const {
    const ByTopic* topics = of(group);
    if (topics == nullptr) return nullptr;
    const auto partitions = topics->find(topic);
    if (partitions == topics->end()) return nullptr;
    const auto found = partitions->second.find(partition);
    return found == partitions->second.end() ? nullptr : &found->second;
}

std::set<std::pair<std::string, int32_t>> GroupOffsets::open_partitions(
    const std::string& group) const {
    std::set<std::pair<std::string, int32_t>> held;
    for (auto at = open_counts_.lower_bound(std::tuple(group, std::string(), INT32_MIN));
         at != open_counts_.end() && std::get<0>(at->first) == group; ++at) {
        held.emplace(std::get<1>(at->first), std::get<2>(at->first));
    }
    return held;
}

bool GroupOffsets::has_open(const std::string& group,
                            const std::string& topic,
                            int32_t partition) const {
    return open_counts_.contains(std::tie(group, topic, partition));
}

Offset GroupOffsets::changed(const std::string& group) const {
    const auto found = groups_.find(group);
    return found == groups_.end() ? emptied_ : std::max(emptied_, found->second.changed);
}

std::set<std::string> GroupOffsets::readers_of(const std::set<std::string>& topics) const {
    std::set<std::string> readers;
    const auto reads = [&topics](const ByTopic& read) {
        if (read.size() < topics.size()) {
            return std::ranges::any_of(
                read, [&topics](const auto& topic) { return topics.contains(topic.first); });
        }
        return std::ranges::any_of(topics,
                                   [&read](const auto& topic) { return read.contains(topic); });
    };
    for (const auto& [group, kept] : groups_) {
        if (reads(kept.topics)) readers.insert(group);
    }
    for (const auto& [producer, transaction] : transactions_) {
        for (const auto& [group, held] : transaction.groups) {
            if (reads(held)) readers.insert(group);
        }
    }
    return readers;
}

}  // namespace ottla::coordinator
