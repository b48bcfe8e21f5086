// SPDX-License-Identifier: Apache-2.0
#include "app/inspect/batches.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "base/crc32c.h"
#include "base/endian.h"

namespace ottla::app {

bool BatchWalk::stop(std::string why) {
    report_.damage(position_, std::move(why));
    size_ = 0;
    position_ = window_.size();
    return false;
}

bool BatchWalk::next() {
    position_ += size_;
    size_ = 0;
    if (position_ >= window_.size()) return false;
    if (!read_header()) return false;
    if (!check_crc()) return false;
    check_fields();
    return true;
}

bool BatchWalk::read_header() {
    const auto bytes = window_.view(position_, kBatchHeaderBytes);
    if (!bytes) return stop(bytes.error().detail);
    if (bytes->empty()) return stop("the file was truncated while it was being read");
    if (std::ranges::all_of(*bytes, [](std::byte b) { return b == std::byte{}; })) {
        return end_in_zeros();
    }
    const uint64_t left = window_.size() - position_;
    if (bytes->size() < kBatchHeaderBytes) {
        return stop(fmt::format("incomplete batch header: only {} bytes remain", left));
    }
    const auto length = load_be<int32_t>(bytes->data() + batch_layout::kLength);
    const auto magic = load_be<int8_t>(bytes->data() + batch_layout::kMagic);
    if (magic != kBatchMagic)
        return stop(fmt::format("unsupported batch magic {}, expected 2", magic));
    const int64_t size = static_cast<int64_t>(kBatchPrefixBytes) + length;
    if (size < static_cast<int64_t>(kBatchHeaderBytes)) {
        return stop(fmt::format("batch length {} is smaller than a batch header", length));
    }
    if (static_cast<uint64_t>(size) > left) {
        return stop(
            fmt::format("incomplete batch: its size is {} bytes, but only {} remain", size, left));
    }
    size_ = static_cast<uint64_t>(size);
    std::ranges::copy(*bytes, header_bytes_.begin());
    header_.emplace(header_bytes_);
    return true;
}

bool BatchWalk::end_in_zeros() {
    const auto set = window_.skip_zeros(position_);
    if (!set) return stop(set.error().detail);
    if (*set < window_.size()) {
        return stop(fmt::format("zeros instead of a batch; data resumes at position {}", *set));
    }
    report_.note(position_, fmt::format("{} zero bytes up to the end of the file (preallocated "
                                        "space)",
                                        window_.size() - position_));
    position_ = window_.size();
    return false;
}

bool BatchWalk::check_crc() {
    uint32_t crc = 0;
    for (uint64_t at = batch_layout::kAttributes; at < size_;) {
        const auto wanted = static_cast<size_t>(std::min<uint64_t>(size_ - at, Window::kPiece));
        const auto bytes = window_.view(position_ + at, wanted);
        if (!bytes) return stop(bytes.error().detail);
        if (bytes->empty()) return stop("the file was truncated while it was being read");
        crc = crc32c(crc, *bytes);
        at += bytes->size();
    }
    crc_matches_ = crc == header_->stored_crc();
    if (!crc_matches_) {
        report_.damage(position_, fmt::format("batch CRC mismatch: computed {:08x}, stored {:08x}",
                                              crc, header_->stored_crc()));
    }
    return true;
}

/// What the CRC does not cover, or what a writer got wrong.
void BatchWalk::check_fields() {
    constexpr int64_t kMostOffset = std::numeric_limits<int64_t>::max();
    const int64_t base = header_->base_offset().value();
    const int64_t delta = header_->last_offset_delta();
    if (base < expected_) {
        report_.damage(position_, fmt::format("base offset {} is below the expected minimum {}",
                                              base, expected_));
    } else if (delta < 0 || base > kMostOffset - delta - 1) {
        report_.damage(position_, fmt::format("invalid last offset delta {1} for base offset {0}",
                                              base, delta));
    } else {
        expected_ = base + delta + 1;
    }
    const int32_t count = header_->record_count();
    if (count < 0 || count > delta + 1) {
        report_.damage(position_, fmt::format("invalid record count {} for offsets {} to {}", count,
                                              base, last_offset()));
    }
}

std::optional<BatchView> BatchWalk::whole() {
    if (size_ > kMostBatchBytes) {
        report_.damage(position_, fmt::format("a batch of {} bytes is too large to decode: the "
                                              "limit is {}",
                                              size_, kMostBatchBytes));
        return std::nullopt;
    }
    const auto bytes = window_.view(position_, static_cast<size_t>(size_));
    if (!bytes || bytes->size() < size_) {
        report_.damage(position_, bytes ? "the file was truncated while it was being read"
                                        : bytes.error().detail);
        return std::nullopt;
    }
    return BatchView(*bytes);
}

}  // namespace ottla::app
