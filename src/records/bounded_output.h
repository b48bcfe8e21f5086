// SPDX-License-Identifier: Apache-2.0
// The output of a streaming decoder: it grows in steps, and notices when it passes its bound. One
// byte beyond the bound may be produced, so that output of exactly `max_bytes` can still end. pure
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>

#include "base/growing_buffer.h"
#include "ottla/result.h"

namespace ottla {

class BoundedOutput {
public:
    static constexpr size_t kMinStep = 64UZ * 1024;
    static constexpr size_t kMaxStep = 1024UZ * 1024;

    BoundedOutput(GrowingBuffer& out, size_t max_bytes)
        : out_(out), start_(out.size()), max_bytes_(std::min<size_t>(max_bytes, INT32_MAX)) {}

    /// Space for the decoder to write to. `produced` must follow, and then `within_bound`.
    std::span<std::byte> next_space() {
        size_t so_far = out_.size() - start_;
        size_t free = out_.capacity() - out_.size();
        size_t step = free > 0 ? free : std::clamp(so_far, kMinStep, kMaxStep);
        step = std::min(step, max_bytes_ + 1 - so_far);
        offered_at_ = out_.size();
        return {out_.extend(step), step};
    }
    void produced(size_t bytes) { out_.shrink_to(offered_at_ + bytes); }
    [[nodiscard]] Status within_bound() const {
        if (out_.size() - start_ <= max_bytes_) return {};
        return fail(ErrorCode::message_too_large, "the decompressed records exceed the size limit");
    }

    /// Appends nothing and returns false if the bytes would pass the bound.
    [[nodiscard]] bool append(std::span<const std::byte> bytes) {
        if (span().size() + bytes.size() > max_bytes_) return false;
        out_.append(bytes);
        return true;
    }
    /// Everything that was produced.
    [[nodiscard]] std::span<const std::byte> span() const { return out_.span().subspan(start_); }
    void discard() { out_.shrink_to(start_); }

private:
    GrowingBuffer& out_;
    size_t start_;
    size_t max_bytes_;
    size_t offered_at_ = 0;
};

}  // namespace ottla
