// SPDX-License-Identifier: Apache-2.0
#include "storage/state/producer_snapshots.h"

#include <utility>

namespace ottla::storage {

std::vector<Offset> ProducerSnapshots::possible(std::vector<Offset> waiting, Offset log_end) const {
    waiting.insert(waiting.end(), offsets_.begin(), offsets_.end());
    if (planned_ != kNoOffset) waiting.push_back(planned_);
    if (last_comes_) waiting.push_back(log_end);
    std::ranges::sort(waiting);
    const auto doubles = std::ranges::unique(waiting);
    waiting.erase(doubles.begin(), doubles.end());
    return waiting;
}

std::vector<Offset> ProducerSnapshots::truncate(Offset boundary) {
    planned_ = kNoOffset;
    std::vector<Offset> gone;
    if (faults_.planted("keep-snapshots-over-truncation")) return gone;
    while (!offsets_.empty() && offsets_.back() > boundary) {
        gone.push_back(offsets_.back());
        offsets_.pop_back();
    }
    return gone;
}

bool ProducerSnapshots::add_planned(uint64_t segment_size) {
    const Offset offset = std::exchange(planned_, kNoOffset);
    if (offset <= newest()) return false;
    add(offset);
    covered_ = segment_size;
    return true;
}

}  // namespace ottla::storage
