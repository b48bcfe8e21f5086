// SPDX-License-Identifier: Apache-2.0
// The share of the remote store in the descriptors of a process (descriptors.h).
// pure
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/settings/process.h"
#include "base/settings/remote_storage.h"
#include "ottla/settings.h"

namespace ottla::broker {

/// Of each shard; 0 without tiered storage.
inline int64_t store_connections(const Settings& settings, uint32_t shards) {
    constexpr int64_t kMin = 4;
    constexpr int64_t kMax = 32;
    if (!settings.flag(setting::kRemoteLogStorageSystemEnable)) return 0;
    const int64_t all = settings.number(setting::kOttlaOpenFiles);
    return all <= 0 ? kMax : std::clamp(all / 16 / shards, kMin, kMax);
}

}  // namespace ottla::broker
