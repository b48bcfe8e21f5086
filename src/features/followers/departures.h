// SPDX-License-Identifier: Apache-2.0
// Departures: which brokers librdkafka is still told of although they have just died or stopped (ADR 97). An answer that
// both moves partitions and drops their old leader may make it forget the new leaders. But only dropping a broker makes
// it forget its reconnect backoff, which grows to ten seconds: one that has only just come is dropped at once.
// pure
#pragma once

#include <chrono>
#include <map>
#include <vector>

#include "ottla/types.h"

namespace ottla::broker {

class Departures {
public:
    /// It is live, as far as this shard knows.
    void is_there(BrokerId id, Instant now) { since_.try_emplace(id, now); }
    /// It is fenced, perhaps for long.
    void left(BrokerId id, Instant now) {
        std::erase_if(recent_, [now](const auto& one) { return now - one.second >= kListed; });
        const auto came = since_.extract(id);
        if (!came.empty() && now - came.mapped() >= kRemembered) recent_[id] = now;
    }
    [[nodiscard]] std::vector<BrokerId> still_listed(Instant now) const {
        std::vector<BrokerId> listed;
        for (const auto& [id, when] : recent_) {
            if (now - when < kListed) listed.push_back(id);
        }
        return listed;
    }

private:
    /// Its clients have asked by then.
    static constexpr Duration kListed = std::chrono::seconds(1);
    /// By then librdkafka has forgotten its backoff by itself.
    static constexpr Duration kRemembered = std::chrono::seconds(12);
    std::map<BrokerId, Instant> since_;
    std::map<BrokerId, Instant> recent_;
};

}  // namespace ottla::broker
