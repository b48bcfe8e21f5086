// SPDX-License-Identifier: Apache-2.0
// RemoteQuota: the node's limit on the bytes that it uploads, or serves from the store (KIP-956). The first shard counts for all.
#pragma once

#include <cstdint>

#include "base/background.h"
#include "base/rates.h"
#include "ottla/setting_key.h"
#include "shard/services.h"
#include "shard/shard_router.h"

namespace ottla::tiering {

class RemoteQuota final : public broker::Sharded {
public:
    struct Keys {
        NumberKey bytes_per_second;
        NumberKey windows;
        NumberKey window_seconds;
    };

    RemoteQuota(const broker::Services& services, Background& background, Keys keys)
        : Sharded(services.router),
          services_(services),
          background_(background),
          keys_(keys),
          queue_(runtime(), 1) {}

    /// Waits, in the order of the calls, until the limit allows `bytes`. Without a limit it does not suspend.
    Task<Status> take(uint64_t bytes);
    /// Counts `bytes` at once, and returns how long the limit is then exceeded. On the first shard.
    Duration charge(uint64_t bytes);

private:
    [[nodiscard]] RateWindows rate_windows() const;
    [[nodiscard]] int64_t limit() const;
    Task<Status> take_in_order(uint64_t bytes);
    /// Zero if the bytes were counted.
    Duration try_take(uint64_t bytes);

    const broker::Services& services_;
    Background& background_;
    const Keys keys_;
    Budget queue_;
    TokenBucket bucket_;
};

}  // namespace ottla::tiering
