// SPDX-License-Identifier: Apache-2.0
// What the members of a share group were told, and the invariants of share groups:
//
//  1. No record is held by two members at once. Locks end with the leader's epoch.
//  2. A fetch that is sent after a record's acceptance or rejection was confirmed does not return it.
//  3. Delivery counts stay within their limit.
//  4. In the end every record was accepted or has a dead letter, with the record's value, unless compaction may have
//     removed it.
//
// Methods return what is violated, or an empty string. Times are those of the world.
// pure
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "ottla/types.h"

namespace ottla::sim {

class QueueHistory;

class ShareHistory {
public:
    static constexpr int16_t kDeliveryLimit = 3;
    static constexpr std::chrono::milliseconds kLockDuration{2000};

    /// Partition and offset.
    using RecordId = std::pair<int32_t, int64_t>;
    struct Delivery {
        uint32_t member = 0;
        BrokerId broker;
        int16_t count = 0;
        Duration sent{};
        Duration received{};
    };

    /// Of the topic and its producer.
    struct Features {
        /// 0: as many as other topics have.
        int16_t replicas = 0;
        bool is_compacted = false;
        bool is_transactional = false;
        /// Of the clients' host names.
        std::string host_prefix;
    };

    void produced(RecordId id, std::string value) { records_[id].value = std::move(value); }
    /// A later record with its key may have been committed.
    void superseded(RecordId id) { records_[id].is_superseded = true; }
    std::string delivered(RecordId id, const Delivery& delivery);
    /// The member is about to give the record up. Returns whether another member got it from the same
    /// broker while the lock lasted, which is legal only if the session or the leader epoch has ended.
    bool let_go(RecordId id, uint32_t member, bool accepts);
    void confirmed(RecordId id, Duration now);
    std::string dead_letter(RecordId id, const std::string& value);
    [[nodiscard]] std::string check_end() const;

    /// If set, the group uses back-off, order by key and delivery headers.
    QueueHistory* queue = nullptr;
    Features features;
    /// The workload has ended.
    bool is_done = false;

private:
    struct Entry {
        /// Empty unless the producer was told this offset.
        std::string value;
        std::map<uint32_t, Delivery> holders;
        std::set<uint32_t> overtaken;
        Duration confirmed = Duration::max();
        bool is_settled = false;
        bool is_superseded = false;
    };

    std::map<RecordId, Entry> records_;
};

}  // namespace ottla::sim
