// SPDX-License-Identifier: Apache-2.0
// GroupOffsets: how far the groups of one partition have read - what is committed, and what open
// transactions have in store. It only remembers; who may commit and what expires is decided above.
//
// Invariants: a transaction's offsets are not seen before its marker, and then win only over what
// stood before them in the log; a tombstone removes both kinds. `changed(group)` is behind the last
// record that what is read here depends on: an answer that waits for it to be committed can never be
// taken back, whoever coordinates next.
// pure
#pragma once

#include <map>
#include <set>
#include <string>

#include "coordinator/machine.h"
#include "protocol/group_records.h"

namespace ottla::coordinator {

struct CommittedOffset {
    int64_t offset = 0;
    int32_t leader_epoch = -1;
    bool is_mirrored = false;
    std::string metadata;
    WallTime committed_at;
    /// Only commits of versions 2 to 4 bring their own end of life.
    std::optional<WallTime> expires_at;
    /// Where its record stands in the log.
    Offset place;
    /// Zero where the record does not say: before its version 4.
    Uuid topic_id;

    /// It was committed for another topic than this one, which has taken over the name.
    [[nodiscard]] bool is_of_other_topic(const Uuid& id) const {
        return !topic_id.is_zero() && !id.is_zero() && topic_id != id;
    }
};

class GroupOffsets {
public:
    GroupOffsets() = default;
    GroupOffsets(const GroupOffsets&) = delete;
    GroupOffsets& operator=(const GroupOffsets&) = delete;

    using ByPartition = std::map<int32_t, CommittedOffset>;
    using ByTopic = std::map<std::string, ByPartition, std::less<>>;

    void put(const RecordPlace& place,
             const protocol::OffsetCommitKey& key,
             const protocol::OffsetCommitValue& value);
    void remove(const RecordPlace& place, const protocol::OffsetCommitKey& key);
    void end_transaction(const RecordPlace& marker, bool committed);

    /// Calls f(group, const ByTopic&) for the groups from `first` on, until it returns false. Returns the next
    /// group, if there is one.
    template <class F>
    std::optional<std::string> visit_from(const std::string& first, F f) const {
        bool goes_on = true;
        for (auto at = groups_.lower_bound(first); at != groups_.end(); ++at) {
            if (!goes_on) return at->first;
            goes_on = f(at->first, at->second.topics);
        }
        return std::nullopt;
    }
    /// For a group with offsets: since when it has not subscribed to a topic. Kept by expiry, in memory only.
    using UnreadSince = std::map<std::string, WallTime, std::less<>>;
    [[nodiscard]] UnreadSince& unread_since(const std::string& group) {
        return groups_.at(group).unread_since;
    }
    /// Null when the group has none.
    [[nodiscard]] const ByTopic* of(const std::string& group) const;
    [[nodiscard]] const CommittedOffset* find(const std::string& group,
                                              const std::string& topic,
                                              int32_t partition) const;
    [[nodiscard]] bool has_open(const std::string& group) const { return open_.contains(group); }
    [[nodiscard]] bool has_open(const std::string& group,
                                const std::string& topic,
                                int32_t partition) const;
    /// What open transactions hold of a group: topic and partition, each once.
    [[nodiscard]] std::set<std::pair<std::string, int32_t>> open_partitions(
        const std::string& group) const;
    [[nodiscard]] Offset changed(const std::string& group) const;
    /// Groups that have a committed offset of one of these topics.
    [[nodiscard]] std::set<std::string> readers_of(const std::set<std::string>& topics) const;
    [[nodiscard]] size_t size() const { return size_; }
    /// Of one offset without its metadata.
    static constexpr size_t kOffsetBytes = kMapNodeBytes + sizeof(ByPartition::value_type);
    /// Of the committed offsets, and of those in open transactions.
    [[nodiscard]] size_t memory_bytes() const;

private:
    struct OfGroup {
        ByTopic topics;
        Offset changed;
        UnreadSince unread_since;
    };
    struct Transaction {
        std::map<std::string, ByTopic, std::less<>> groups;
    };
    /// The open transactions that have written to one group.
    struct OpenOffsets {
        std::set<ProducerId> producers;
        /// By topic and partition: how many of them have an offset of it. Never zero.
        std::map<std::string, std::map<int32_t, size_t>, std::less<>> counts;
    };
    /// `seen_from`: behind the record that made it count.
    void keep(const std::string& group,
              const std::string& topic,
              int32_t partition,
              CommittedOffset offset,
              Offset seen_from);

    std::map<std::string, OfGroup, std::less<>> groups_;
    /// The entry of `groups_` that was written last: the offsets of one commit follow each other.
    std::pair<const std::string, OfGroup>* last_group_ = nullptr;
    std::map<ProducerId, Transaction> transactions_;
    std::map<std::string, OpenOffsets, std::less<>> open_;
    /// Behind the last record that left a group without offsets.
    Offset emptied_{0};
    size_t size_ = 0;
    size_t metadata_bytes_ = 0;
};

}  // namespace ottla::coordinator
