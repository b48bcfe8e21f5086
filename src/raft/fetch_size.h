// SPDX-License-Identifier: Apache-2.0
// FetchSize: how much of the metadata log or of a snapshot a node requests at once. The leader hears of a follower only
// between two responses, and resigns if a majority is silent, so a response must fit the link.
// pure
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "ottla/types.h"

namespace ottla::raft {

class FetchSize {
public:
    [[nodiscard]] int32_t max_bytes() const { return static_cast<int32_t>(max_bytes_); }

    /// The aim is a response in a quarter of `fetch_timeout`. A small response says nothing about the link.
    void received(size_t bytes, Duration took, Duration fetch_timeout) {
        if (bytes < kMinBytes / 2) return;
        const Duration aim = std::max(fetch_timeout / 4, Duration(1));
        if (took < aim) max_bytes_ *= 2;
        if (took > 2 * aim) max_bytes_ = bytes / static_cast<size_t>(took / aim);
        max_bytes_ = std::clamp(max_bytes_, kMinBytes, kMaxBytes);
    }

private:
    static constexpr size_t kMinBytes = 16UZ * 1024;
    static constexpr size_t kMaxBytes = 1024UZ * 1024;

    size_t max_bytes_ = kMaxBytes;
};

}  // namespace ottla::raft
