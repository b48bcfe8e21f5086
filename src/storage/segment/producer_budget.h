// SPDX-License-Identifier: Apache-2.0
// ProducerBudget: bounds the memory that the producer state of one shard's logs takes.
//
// Over the limit, the log with the most producers drops the one that wrote to it longest ago. So a topic with
// many short-lived producers takes nothing from a topic with a few, not even while its state is rebuilt. A
// dropped producer is like an expired one: it can go on writing, but a retry of its last batches is not recognized.
//
// Invariant: the limit is exceeded only by producers with an open transaction, and by the kMinProducers newest
// others of each log. Those are never dropped. pure
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

namespace ottla::storage {

class ProducerState;

class ProducerObserver {
public:
    virtual void producer_state_resized(size_t /*bytes*/) {}
    virtual void producer_dropped() {}

protected:
    ~ProducerObserver() = default;
};

class ProducerBudget {
public:
    static constexpr size_t kMinProducers = 8;

    /// What the budget knows of one ProducerState.
    struct Account {
        size_t bytes = 0;
        size_t droppable = 0;
        uint64_t id = 0;
    };

    ProducerBudget(size_t limit, ProducerObserver* observer) : limit_(limit), observer_(observer) {}

    /// `state` now takes `bytes`, and has `droppable` producers without an open transaction.
    void update(ProducerState& state, Account& account, size_t bytes, size_t droppable);
    /// Drops producers, of any log, until the invariant holds.
    void enforce();
    void count_dropped();
    /// The observer is about to be destroyed.
    void stop_reporting() { observer_ = nullptr; }

    [[nodiscard]] size_t bytes() const { return bytes_; }
    [[nodiscard]] bool is_nearly_full() const { return bytes_ > limit_ - limit_ / 8; }

private:
    const size_t limit_;
    ProducerObserver* observer_;
    size_t bytes_ = 0;
    uint64_t last_id_ = 0;
    /// The states that can drop a producer, by Account::droppable and Account::id.
    std::map<std::pair<size_t, uint64_t>, ProducerState*> by_size_;
};

}  // namespace ottla::storage
