// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/tail_policy.h"

#include <algorithm>

#include "ottla/check.h"

namespace ottla::storage {

bool CaughtUp::is_falling_behind(Offset memory_start, Offset end, Instant now) const {
    return now - at < TailPolicy::kConsumerTimeout && end - log_end > (end - memory_start) / 2;
}

void TailPolicy::note_wanted(Chunk& chunk, size_t batch_bytes) {
    chunk.wanted_bytes += batch_bytes;
    wanted_bytes_ += batch_bytes;
}

void TailPolicy::note_evicted(const Chunk& chunk) {
    CHECK(chunk.wanted_bytes <= wanted_bytes_, "a chunk is evicted once");
    wanted_bytes_ -= chunk.wanted_bytes;
}

void TailPolicy::note_miss(size_t memory_bytes, double factor) {
    const double needed = static_cast<double>(memory_bytes) * factor;
    if (needed > static_cast<double>(settings_.max_tail_bytes)) return;
    // A consumer that catches up passes every lag once. Only one that stays behind keeps missing.
    const size_t size = std::min(static_cast<size_t>(needed * 1.25), 2 * memory_bytes);
    if (size <= settings_.chunk_budget_bytes) return;
    missed_bytes_ = std::max(missed_bytes_, size - settings_.chunk_budget_bytes);
}

void TailPolicy::decay(bool is_idle) {
    idle_time_ = is_idle ? idle_time_ + settings_.checkpoint_interval : Duration();
    if (!is_idle) missed_bytes_ = missed_bytes_ / 8 * 7;
    if (idle_time_ >= kRetention) missed_bytes_ = 0;
}

size_t TailPolicy::extra_bytes(const Chunk& oldest, Instant now) const {
    if (settings_.max_tail_bytes <= settings_.chunk_budget_bytes) return 0;
    const size_t for_consumers = now - oldest.begun < kRetention ? 2 * wanted_bytes_ : 0;
    return std::min(std::max(for_consumers, missed_bytes_),
                    settings_.max_tail_bytes - settings_.chunk_budget_bytes);
}

}  // namespace ottla::storage
