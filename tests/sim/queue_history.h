// SPDX-License-Identifier: Apache-2.0
// The invariants of a share group with back-off, order by key and delivery headers:
//
//  1. By its leader's clock, no record is delivered before its time, or to a fetch that was sent after its expiry.
//  2. A released record is not delivered again before its back-off has passed.
//  3. A fetch that is sent after a record was received returns no earlier record of that key.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "records/delivery_headers.h"
#include "tests/sim/share_history.h"

namespace ottla::sim {

class QueueHistory {
public:
    using RecordId = ShareHistory::RecordId;
    static constexpr std::chrono::milliseconds kBackoff{300};

    /// Each returns what is violated, or an empty string. The times are those of the leader's clock.
    static std::string check_times(const Record& record, WallTime sent, WallTime received) {
        const DeliveryTimes times = delivery_times(record.headers);
        if (received < times.deliver_at) return "is delivered before its time";
        return sent >= times.expires_at ? "is delivered after its expiry" : "";
    }

    std::string delivered(RecordId id,
                          const Record& record,
                          const ShareHistory::Delivery& delivery) {
        const auto release = releases_.find(id);
        if (release != releases_.end() && release->second.broker == delivery.broker &&
            delivery.sent >= release->second.sent &&
            delivery.received < release->second.sent + kBackoff)
            return "is delivered during its back-off";
        if (!record.key) return {};
        auto& received = first_received_[{id.first, std::string(as_text(*record.key))}];
        for (auto later = std::next(received.emplace(id.second, delivery.received).first);
             later != received.end(); ++later) {
            if (later->second < delivery.sent)
                return "is delivered after a later record of its key";
        }
        return {};
    }

    /// The broker has confirmed a release that was sent at that time.
    void released(RecordId id, BrokerId broker, Duration sent) { releases_[id] = {broker, sent}; }

private:
    struct Release {
        BrokerId broker;
        Duration sent{};
    };

    std::map<RecordId, Release> releases_;
    /// By partition and key, then by offset.
    std::map<std::pair<int32_t, std::string>, std::map<int64_t, Duration>> first_received_;
};

}  // namespace ottla::sim
