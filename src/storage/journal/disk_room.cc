// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/disk_room.h"

#include <algorithm>
#include <utility>

#include "ottla/check.h"

namespace ottla::storage {

namespace {

constexpr uint64_t kBlock = 4096;
/// 20 bytes of index entries for each 4 KiB, rounded up generously.
constexpr uint64_t kIndexPart = 128;
constexpr uint64_t kLeastPace = 1024ULL * 1024;
constexpr uint64_t kMostReservePace = 8ULL * 1024 * 1024;
/// A refused batch larger than this does not keep smaller ones waiting for as much.
constexpr uint64_t kMostRemembered = 1024ULL * 1024;

}  // namespace

uint64_t disk_cost(size_t bytes, bool reserved) {
    const uint64_t blocks = (uint64_t{bytes} + kBlock - 1) / kBlock * kBlock;
    return (reserved ? 0 : blocks) + bytes / kIndexPart;
}

DiskRoom::DiskRoom(std::optional<uint64_t> reserve_bytes, uint64_t sharing)
    : by_size_(!reserve_bytes),
      reserve_(reserve_bytes.value_or(kMostReserve)),
      sharing_(std::max<uint64_t>(sharing, 1)) {}

DiskRoom::Answer DiskRoom::ask(uint64_t cost) {
    if (!full_) {
        const uint64_t owed = claimed_ - sample_released_;
        const uint64_t since = claimed_ - sample_claimed_;
        const bool in_pace = since == 0 || since + cost <= pace_;
        if (in_pace && owed + cost <= share_) return Answer::admitted;
        // Were everything owed in its files and taken off what is free, would it fit?
        const uint64_t left = free_ - std::min(free_, reserve_ + owed);
        const bool would_fit = cost <= left / sharing_;
        if (would_fit || is_stale_) {
            if (!would_fit) refused_ = std::max(refused_, cost);
            waiting_ = true;
            return Answer::wait;
        }
        full_ = true;
    }
    refused_ = std::max(refused_, cost);
    return Answer::full;
}

bool DiskRoom::spares(uint64_t cost) const {
    const uint64_t owed = claimed_ - sample_released_;
    return !full_ && !waiting_ && owed <= share_ && cost <= (share_ - owed) / 2;
}

void DiskRoom::claim(uint64_t cost) { claimed_ += cost; }

void DiskRoom::release(uint64_t cost) {
    released_ += cost;
    CHECK(released_ <= claimed_, "what is released was claimed once");
}

void DiskRoom::begin_sample() {
    begun_claimed_ = claimed_;
    begun_released_ = released_;
}

void DiskRoom::end_sample(uint64_t free_bytes, uint64_t size) {
    if (by_size_) reserve_ = std::min(kMostReserve, size / 8);
    free_ = free_bytes;
    sample_claimed_ = begun_claimed_;
    sample_released_ = begun_released_;
    share_ = (free_ - std::min(free_, reserve_)) / sharing_;
    pace_ =
        std::max(std::clamp(reserve_ / 4 / sharing_, kLeastPace, kMostReservePace), share_ / 16);
    waiting_ = false;
    is_stale_ = false;
    // This sample decides what the stale one left open, because a follower asks again only when it is stale too.
    if (!full_ && refused_ > 0) {
        ask(std::exchange(refused_, 0));
        return;
    }
    if (!full_ || stalled_ != 0) return;
    const uint64_t wanted =
        reserve_ + reserve_ / 8 + sharing_ * std::min(refused_, kMostRemembered) + claimed();
    if (free_ < wanted) return;
    full_ = false;
    refused_ = 0;
}

}  // namespace ottla::storage
