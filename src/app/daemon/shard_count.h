// SPDX-License-Identifier: Apache-2.0
// How many data shards a node has on this machine.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/settings/process.h"
#include "io/cpu_limit.h"
#include "ottla/settings.h"

namespace ottla::app {

inline uint32_t shard_count(const Settings& settings) {
    constexpr int64_t kMaxDefaultShards = 8;
    const int64_t configured = settings.number(setting::kOttlaShards);
    if (configured > 0) return static_cast<uint32_t>(configured);
    return static_cast<uint32_t>(std::clamp<int64_t>(io::cpu_limit(), 1, kMaxDefaultShards));
}

}  // namespace ottla::app
