// SPDX-License-Identifier: Apache-2.0
#include "storage/upkeep/cleaner_pool.h"

#include <algorithm>
#include <utility>

namespace ottla::storage {

Task<size_t> CleanerPool::change_loan(std::string cleaner, Change change, size_t bytes) {
    ledger_.set_capacity(shared_dedupe_bytes(settings_));
    switch (change) {
        case Change::grow: ledger_.grow(cleaner, bytes); break;
        case Change::request: ledger_.request(cleaner, bytes); break;
        case Change::shrink: ledger_.shrink(cleaner, bytes); break;
    }
    changed_.notify_all();
    while (ledger_.is_waiting(cleaner)) (void)co_await changed_.wait();
    co_return ledger_.loan_of(cleaner);
}

Task<Duration> CleanerPool::charge_io(size_t bytes) {
    constexpr Duration kMaxPause = std::chrono::hours(24);
    const Instant now = runtime_.now();
    const uint64_t rate = std::max<uint64_t>(settings_.cleaner_bytes_per_second, 1);
    if (std::exchange(rate_, rate) != rate) paid_at_ = now;
    const Duration cost = std::chrono::microseconds(uint64_t{bytes} * 1'000'000 / rate);
    paid_at_ = std::min(std::max(paid_at_, now) + cost, now + kMaxPause);
    co_return paid_at_ - now;
}

}  // namespace ottla::storage
