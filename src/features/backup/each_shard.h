// SPDX-License-Identifier: Apache-2.0
// How the first shard's part of the backup calls the other parts.
#pragma once

#include <cstdint>

#include "base/background.h"
#include "shard/shard_router.h"

namespace ottla::backup {

/// One shard after another, until `background` stops. Returns whether `work` has returned true on any.
template <class Self, class Work>
Task<bool> on_each_shard(Self& self, const Background& background, Work work) {
    bool any = false;
    for (uint32_t shard = 0; shard < self.router().count() && !background.is_stopped(); ++shard) {
        const bool result = co_await self.on(ShardIndex{shard}, work);
        any = any || result;
    }
    co_return any;
}

}  // namespace ottla::backup
