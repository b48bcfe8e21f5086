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

/// Removes a partition's entry, and its topic if that becomes empty. The result is empty if there was none.
template <class Value>
std::map<int32_t, Value>::node_type take_partition(
    std::map<std::string, std::map<int32_t, Value>, std::less<>>& topics,
    const std::string& topic,
    int32_t partition) {
    const auto found = topics.find(topic);
    if (found == topics.end()) return {};
    auto entry = found->second.extract(partition);
    if (found->second.empty()) topics.erase(found);
    return entry;
}

/// Without the offsets' metadata.
template <class Value>
size_t topics_bytes(const std::map<std::string, std::map<int32_t, Value>, std::less<>>& topics) {
    size_t bytes = 0;
    for (const auto& [topic, partitions] : topics) {
        bytes += map_entry_bytes<std::map<int32_t, Value>>(topic) +
                 partitions.size() * (kMapNodeBytes + sizeof(std::pair<int32_t, Value>));
    }
    return bytes;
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
    size_t bytes = metadata_bytes_;
    for (const auto& [group, kept] : groups_)
        bytes += map_entry_bytes<OfGroup>(group) + topics_bytes(kept.topics);
    for (const auto& [producer, transaction] : transactions_) {
        bytes += kMapNodeBytes + sizeof(producer) + sizeof(transaction);
        for (const auto& [group, topics] : transaction.groups)
            bytes += map_entry_bytes<ByTopic>(group) + topics_bytes(topics);
    }
    for (const auto& [group, open] : open_) {
        bytes += map_entry_bytes<OpenOffsets>(group) + topics_bytes(open.counts) +
                 open.producers.size() * (kMapNodeBytes + sizeof(ProducerId));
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
    const auto [at, is_new] = own.try_emplace(key.partition);
    metadata_bytes_ = metadata_bytes_ + offset.metadata.size() - at->second.metadata.size();
    at->second = std::move(offset);
    OpenOffsets& open = open_[key.group];
    open.producers.insert(place.transaction);
    if (is_new) ++open.counts[key.topic][key.partition];
}

void GroupOffsets::remove(const RecordPlace& place, const protocol::OffsetCommitKey& key) {
    if (const auto found = groups_.find(key.group); found != groups_.end()) {
        if (const auto old = take_partition(found->second.topics, key.topic, key.partition)) {
            metadata_bytes_ -= old.mapped().metadata.size();
            --size_;
            found->second.changed = place.offset + 1;
        }
        if (found->second.topics.empty()) {
            emptied_ = std::max(emptied_, found->second.changed);
            groups_.erase(found);
            last_group_ = nullptr;
        }
    }
    const auto open = open_.find(key.group);
    if (open == open_.end() || !take_partition(open->second.counts, key.topic, key.partition))
        return;
    for (const ProducerId producer : open->second.producers) {
        ByTopic& held = transactions_[producer].groups[key.group];
        if (const auto old = take_partition(held, key.topic, key.partition))
            metadata_bytes_ -= old.mapped().metadata.size();
    }
}

void GroupOffsets::end_transaction(const RecordPlace& marker, bool committed) {
    const ProducerId producer = marker.transaction;
    auto node = transactions_.extract(producer);
    if (node.empty()) return;
    for (auto& [group, topics] : node.mapped().groups) {
        OpenOffsets& open = open_[group];
        for (auto& [topic, partitions] : topics) {
            for (auto& [partition, offset] : partitions) {
                size_t& count = open.counts[topic][partition];
                CHECK(count > 0, "every offset of a transaction is counted");
                if (--count == 0) take_partition(open.counts, topic, partition);
                metadata_bytes_ -= offset.metadata.size();
                if (!committed) continue;
                const CommittedOffset* known = find(group, topic, partition);
                if (known != nullptr && known->place > offset.place) continue;
                keep(group, topic, partition, std::move(offset), marker.offset + 1);
            }
        }
        open.producers.erase(producer);
        if (open.producers.empty()) open_.erase(group);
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
    const auto open = open_.find(group);
    if (open == open_.end()) return held;
    for (const auto& [topic, partitions] : open->second.counts) {
        for (const auto& [partition, count] : partitions) held.emplace(topic, partition);
    }
    return held;
}

bool GroupOffsets::has_open(const std::string& group,
                            const std::string& topic,
                            int32_t partition) const {
    const auto open = open_.find(group);
    if (open == open_.end()) return false;
    const auto partitions = open->second.counts.find(topic);
    return partitions != open->second.counts.end() && partitions->second.contains(partition);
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
