// SPDX-License-Identifier: Apache-2.0
// AppendQueues: appends of one shard that cannot take their place in the log at once, and whoever has to
// stay behind them.
//
//   LateAppends       wait for room in a journal, a queue for each partition, so that it gets what a connection
//                     or an idempotent producer sent in the order of sending. Other partitions pass: their log
//                     directory may have room
//   EnteringAppends   wait for the coordinator of a transaction that they begin on a partition, a queue for
//                     each producer (transaction_entry.h). Other producers pass
//
// Invariant: a queue exists as long as somebody has a place in it.
#pragma once

#include <map>
#include <utility>

#include "ottla/sync.h"
#include "shard/placement.h"

namespace ottla::broker {

template <class Key>
class AppendQueues {
    struct Queue {
        explicit Queue(Runtime& runtime) : turn(runtime, 1) {}
        Budget turn;
        size_t places = 0;
    };
    using Queues = std::map<Key, Queue>;

public:
    explicit AppendQueues(Runtime& runtime) : runtime_(runtime) {}

    /// While it lives nobody passes who comes later. Take the turn before anything else waits.
    class Place {
    public:
        Place(Place&& other) noexcept
            : queues_(std::exchange(other.queues_, nullptr)), at_(other.at_) {}
        Place& operator=(Place&&) = delete;
        ~Place() {
            if (queues_ != nullptr && --at_->second.places == 0) queues_->erase(at_);
        }
        [[nodiscard]] Budget& turn() const { return at_->second.turn; }

    private:
        friend class AppendQueues;
        Place(Queues& queues, typename Queues::iterator at) : queues_(&queues), at_(at) {
            ++at_->second.places;
        }
        Queues* queues_;
        typename Queues::iterator at_;
    };

    /// Does somebody wait there?
    [[nodiscard]] bool has(const Key& key) const { return queues_.contains(key); }
    Place join(const Key& key) { return {queues_, queues_.try_emplace(key, runtime_).first}; }

private:
    Runtime& runtime_;
    Queues queues_;
};

using LateAppends = AppendQueues<PartitionKey>;
using EnteringAppends = AppendQueues<ProducerId>;

}  // namespace ottla::broker
