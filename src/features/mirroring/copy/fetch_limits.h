// SPDX-License-Identifier: Apache-2.0
// FetchLimits: what all fetchers of a shard share. They divide one amount of memory for responses,
// and the first shard keeps each mirror's max.bytes.per.second for the whole broker.
#pragma once

#include <algorithm>
#include <map>
#include <string>

#include "config/node_facts.h"
#include "ottla/metrics.h"
#include "shard/services.h"
#include "shard/shard_router.h"

namespace ottla::mirroring {

class FetchLimits final : public broker::Sharded {
public:
    explicit FetchLimits(const broker::Services& services);

    void add_fetchers(int64_t count) { fetchers_ += count; }
    /// A single batch comes even if it is larger.
    [[nodiscard]] int64_t max_response_bytes() const {
        return memory_bytes_ / std::max<int64_t>(fetchers_, 1);
    }

    /// Returns how long the fetcher has to wait. A `rate` of 0 is no limit.
    Task<Duration> charge(std::string mirror, int64_t rate, int64_t bytes) {
        bytes_.add(static_cast<uint64_t>(bytes));
        if (rate == 0 || bytes == 0) co_return Duration();
        auto work = [&](FetchLimits& first) { return first.reserve(mirror, rate, bytes); };
        co_return co_await on(ShardIndex{0}, work);
    }

private:
    Task<Duration> reserve(const std::string& mirror, int64_t rate, int64_t bytes) {
        // The time of the transfer counts, up to this much.
        const Instant earliest = runtime().now() + std::chrono::milliseconds(-250);
        std::erase_if(paid_until_, [&](const auto& one) {
            return one.second < earliest || (one.first.first == mirror && one.first.second != rate);
        });
        Instant& until = paid_until_.try_emplace({mirror, rate}, earliest).first->second;
        until = until + std::chrono::microseconds(bytes * 1'000'000 / rate);
        co_return until - runtime().now();
    }

    const int64_t memory_bytes_;
    Counter& bytes_;
    int64_t fetchers_ = 0;
    /// By mirror and rate.
    std::map<std::pair<std::string, int64_t>, Instant> paid_until_;
};

}  // namespace ottla::mirroring
