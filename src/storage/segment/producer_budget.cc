// SPDX-License-Identifier: Apache-2.0
#include "storage/segment/producer_budget.h"

#include "storage/segment/producer_state.h"

namespace ottla::storage {

void ProducerBudget::update(ProducerState& state,
                            Account& account,
                            size_t bytes,
                            size_t droppable) {
    if (account.droppable != droppable) {
        if (account.id == 0) account.id = ++last_id_;
        if (account.droppable > kMinProducers) by_size_.erase({account.droppable, account.id});
        if (droppable > kMinProducers) by_size_[{droppable, account.id}] = &state;
        account.droppable = droppable;
    }
    if (account.bytes == bytes) return;
    bytes_ = bytes_ - std::exchange(account.bytes, bytes) + bytes;
    if (observer_ != nullptr) observer_->producer_state_resized(bytes_);
}

void ProducerBudget::enforce() {
    while (bytes_ > limit_ && !by_size_.empty()) by_size_.rbegin()->second->drop_oldest();
}

void ProducerBudget::count_dropped() {
    if (observer_ != nullptr) observer_->producer_dropped();
}

}  // namespace ottla::storage
