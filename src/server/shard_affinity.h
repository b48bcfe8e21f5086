// SPDX-License-Identifier: Apache-2.0
// ShardAffinity: whether a connection should move to the shard that does nearly all its work. Each request for
// another shard wakes that shard and then this one, which is most of the cost of a small request. A large one is
// better left where it is: receiving and appending then run on two cores.
//
// A call to the leading shard adds a point, and a call to any other takes kMissPenalty away. The points that a move
// takes double each time, so that a client that changes partitions in phases soon stays where it is.
// pure
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "ottla/types.h"

namespace ottla::server {

class ShardAffinity {
public:
    static constexpr int32_t kFirstThreshold = 64;
    static constexpr int32_t kMaxThreshold = 65536;
    static constexpr int32_t kMissPenalty = 8;
    static constexpr size_t kLargeBytes = 16UZ * 1024;

    /// A request has given work to `shard`, which may be the connection's own.
    void note_call(ShardIndex shard) {
        if (points_ == 0) leader_ = shard;
        points_ = std::clamp(points_ + (shard == leader_ ? 1 : -kMissPenalty), 0, threshold_);
    }
    /// Of a request or a response.
    void note_size(size_t bytes) {
        if (bytes >= kLargeBytes) points_ = std::max(points_ - kMissPenalty, 0);
    }

    /// The shard to move to from `here`, if any. Each answer counts as a move.
    std::optional<ShardIndex> take_target(ShardIndex here) {
        if (points_ < threshold_ || leader_ == here) return std::nullopt;
        points_ = 0;
        threshold_ = std::min(threshold_ * 2, kMaxThreshold);
        return leader_;
    }

private:
    ShardIndex leader_{0};
    int32_t points_ = 0;
    int32_t threshold_ = kFirstThreshold;
};

}  // namespace ottla::server
