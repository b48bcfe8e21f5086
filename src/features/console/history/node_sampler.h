// SPDX-License-Identifier: Apache-2.0
// NodeSampler: the requests, latencies, CPU time and disks of this broker since the last sample. It reads what the shards
// keep for /metrics, so requests pay nothing for it.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "ottla/metrics.h"
#include "server/frontend.h"

namespace ottla::console::history {

using BucketCounts = std::array<uint64_t, Histogram::kBounds.size() + 1>;

/// In milliseconds, interpolated within its bucket. kNoValue without any count.
float percentile_99(const BucketCounts& counts);

class NodeSampler {
public:
    explicit NodeSampler(server::Frontend& frontend)
        : frontend_(frontend), sampled_at_(frontend.runtime().now()) {}

    /// By the names that the page knows.
    Task<std::map<std::string_view, float>> sample();

private:
    Task<> add_load(Duration elapsed, std::map<std::string_view, float>& values);

    server::Frontend& frontend_;
    Instant sampled_at_;
    std::map<std::string_view, BucketCounts> counts_;
    uint64_t requests_ = 0;
    /// Nothing before the first sample, which would include the recovery of the logs.
    std::optional<Duration> cpu_;
    /// By shard.
    std::vector<Duration> commit_times_;
};

}  // namespace ottla::console::history
