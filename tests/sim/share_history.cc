// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/share_history.h"

#include <fmt/format.h>

namespace ottla::sim {

namespace {

std::string about_record(ShareHistory::RecordId id, std::string_view what) {
    return fmt::format("share group: offset {} of partition {} {}", id.second, id.first, what);
}

}  // namespace

std::string ShareHistory::delivered(RecordId id, const Delivery& delivery) {
    constexpr std::chrono::milliseconds kClockDrift{5};
    Entry& entry = records_[id];
    if (delivery.sent > entry.confirmed) {
        return about_record(id, "is delivered after its acknowledgement was confirmed");
    }
    if (delivery.count < 1 || delivery.count > kDeliveryLimit) {
        return about_record(id, fmt::format("has the delivery count {}", delivery.count));
    }
    for (const auto& [member, held] : entry.holders) {
        const bool is_later = delivery.sent > held.received || delivery.count > held.count;
        const bool is_locked = delivery.received < held.sent + kLockDuration - kClockDrift;
        if (held.broker == delivery.broker && is_later && is_locked) entry.overtaken.insert(member);
    }
    entry.holders[delivery.member] = delivery;
    entry.overtaken.erase(delivery.member);
    return {};
}

bool ShareHistory::let_go(RecordId id, uint32_t member, bool accepts) {
    Entry& entry = records_[id];
    entry.is_settled = entry.is_settled || accepts;
    entry.holders.erase(member);
    return entry.overtaken.erase(member) != 0;
}

void ShareHistory::confirmed(RecordId id, Duration now) {
    Duration& first = records_[id].confirmed;
    first = std::min(first, now);
}

std::string ShareHistory::dead_letter(RecordId id, const std::string& value) {
    Entry& entry = records_[id];
    entry.is_settled = true;
    if (entry.value.empty() || entry.value == value || (entry.is_superseded && value.empty()))
        return {};
    return about_record(id, "has a dead letter with another value");
}

std::string ShareHistory::check_end() const {
    for (const auto& [id, entry] : records_) {
        if (!entry.value.empty() && !entry.is_settled && !entry.is_superseded) {
            return about_record(id, "is finished, but was not accepted and has no dead letter");
        }
    }
    return {};
}

}  // namespace ottla::sim
