// SPDX-License-Identifier: Apache-2.0
// ReplicationRates: how fast records of throttled partitions are replicated (KIP-73), so that a reassignment
// leaves room for clients. A broker has a rate for what it leads and one for what it follows; each of its
// shards keeps to its share. Who is in sync is never held up: producers wait for it.
//
//   is_throttled   which replicas: "0:1,0:2,1:2" (partition:broker), "*" for all
//   pause, record  how long none of it may be replicated; so much was
// pure
#pragma once

#include <array>
#include <string_view>

#include "base/rates.h"
#include "ottla/settings.h"
#include "ottla/types.h"

namespace ottla::broker {

enum class ReplicationSide : uint8_t { leader, follower };

class ReplicationRates {
public:
    void follow(const Settings& settings, uint32_t shards);
    /// Zero: go on.
    [[nodiscard]] Duration pause(ReplicationSide side, Instant now);
    void record(ReplicationSide side, size_t bytes, Instant now);

private:
    struct Rate {
        double limit = 0;
        RateMeter meter;
    };
    [[nodiscard]] Rate& of(ReplicationSide side) { return rates_[static_cast<size_t>(side)]; }

    RateWindows windows_;
    std::array<Rate, 2> rates_;
};

}  // namespace ottla::broker
