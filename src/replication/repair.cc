// SPDX-License-Identifier: Apache-2.0
#include "replication/repair.h"

#include <algorithm>

#include "metadata/directory_ids.h"

namespace ottla::replication {

Repair::Step Repair::next(const metadata::Partition& partition,
                          BrokerId self,
                          int32_t min_in_sync,
                          Instant now) const {
    const auto peers = std::ssize(partition.isr) - std::ranges::count(partition.isr, self);
    const bool has_leader = partition.leader != kNoBroker;
    const bool can_copy = has_leader && peers >= std::max(min_in_sync, 2);
    const bool gives_way = lacks_space_ && has_leader && peers >= std::max(min_in_sync, 1);
    if (partition.directory_of(self) != metadata::kLostDirectory) {
        if ((!damage_ && !lacks_space_) || partition.replicas.size() == 1) return Step::done;
        const bool repairs = damage_ && (can_copy || (partition.leader == self && peers > 0));
        return (repairs || gives_way) && now >= not_before_ ? Step::go_offline : Step::wait;
    }
    if (gives_way) return Step::wait;
    if (is_returning_) return Step::go_online;
    const bool counts = partition.in_isr(self) || std::ranges::count(partition.eligible, self) > 0;
    if (damage_ && can_copy && !counts) return Step::truncate;
    // Without a leader it cannot catch up, and an unclean election may need it.
    return lacks_records_ && (has_leader || counts) ? Step::wait : Step::go_online;
}

void Repair::truncated(Offset end) {
    lacks_records_ = true;
    if (damage_ >= end) damage_.reset();
}

}  // namespace ottla::replication
