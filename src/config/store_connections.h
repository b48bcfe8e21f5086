// SPDX-License-Identifier: Apache-2.0
// The share of the remote store in the descriptors of a process (descriptors.h), and in its memory.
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

/// How many bytes of the backup a node has in flight. The largest fills a fast link at an object store's latency.
inline uint64_t backup_upload_bytes(uint64_t remote_bytes_per_shard, uint32_t shards) {
    constexpr uint64_t kMax = 96U << 20U;
    // The share of a shard has a minimum of twice this, which a small node with many shards cannot spare again.
    constexpr uint64_t kLeftOut = 1U << 20U;
    return std::min((std::max(remote_bytes_per_shard, 2 * kLeftOut) - kLeftOut) * shards, kMax);
}

}  // namespace ottla::broker
