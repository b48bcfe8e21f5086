// SPDX-License-Identifier: Apache-2.0
// QueueMemory: how many unfinished records the queues of one shard may track. While there is enough, a queue takes what it
// needs. Otherwise every group gets an equal part, and every partition an equal part of its group's. What one of them does
// not need goes to the others.
//
// Invariant: the parts fit into the memory together. A queue's first kMinRecords are not charged, so none stops.
// pure
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "ottla/types.h"

namespace ottla::share {

class QueueMemory {
public:
    /// An entry with its nodes in all indexes.
    static constexpr size_t kRecordBytes = 384;
    static constexpr size_t kMinRecords = 100;
    static constexpr Duration kRebalanceInterval = std::chrono::milliseconds(250);

    /// Its numbers are charged records.
    class User {
    public:
        [[nodiscard]] virtual size_t demand(Instant now) const = 0;
        /// It gives up at most `max_evictions` of those that it has beyond `allowance`, and returns how many.
        virtual size_t set_allowance(size_t allowance, size_t max_evictions) = 0;

    protected:
        ~User() = default;
    };

    explicit QueueMemory(size_t max_bytes) : capacity_(max_bytes / kRecordBytes) {}

    void add(const std::string& group, User& user) { groups_[group].push_back(&user); }
    void remove(const std::string& group, User& user);
    void charge() { ++used_; }
    void release(size_t records);
    /// Divides the memory again, unless that was done within kRebalanceInterval.
    void rebalance(Instant now);

    [[nodiscard]] bool is_full() const { return used_ >= capacity_; }
    [[nodiscard]] size_t used_bytes() const { return used_ * kRecordBytes; }
    [[nodiscard]] size_t max_bytes() const { return capacity_ * kRecordBytes; }

private:
    const size_t capacity_;
    size_t used_ = 0;
    std::map<std::string, std::vector<User*>> groups_;
    Instant next_rebalance_;
};

}  // namespace ottla::share
