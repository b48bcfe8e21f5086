// SPDX-License-Identifier: Apache-2.0
#include "storage/upkeep/cleaner_lease.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace ottla::storage {

CleanerLease::CleanerLease(DirectoryContext& directory,
                           CleanerPool& pool,
                           uint64_t cleaners,
                           Event& wake)
    : directory_(directory),
      pool_(pool),
      cleaners_(cleaners),
      name_(fmt::format("{} {}", directory.runtime().shard().value(), directory.path())),
      wake_(wake),
      borrowed_(directory.runtime()) {}

size_t CleanerLease::reserved_bytes() const {
    return reserved_dedupe_bytes(directory_.settings()) / cleaners_;
}

bool CleanerLease::has_everything() const {
    return loan_ >= shared_dedupe_bytes(directory_.settings());
}

Task<> CleanerLease::watch() {
    constexpr uint32_t kMaxDoublings = 6;
    const Gate::Pass inside = directory_.gate().enter();
    while (!directory_.is_ending()) {
        const Duration timeout =
            directory_.settings().cleaner_stall_timeout * (1U << std::min(stalls_, kMaxDoublings));
        const Duration left = progress_at_ + timeout - directory_.runtime().now();
        if (has_loan() && left <= Duration::zero()) {
            ++stalls_;
            co_await revoke();
            continue;
        }
        const Duration pause = has_loan() ? std::min(left, timeout) : std::chrono::hours(1);
        (void)co_await directory_.rest(pause, borrowed_);
    }
    if (calls_ > 0) co_await revoke();
}

Task<> CleanerLease::revoke() {
    if (map_) map_->discard();
    co_await change_loan(CleanerPool::Change::shrink, 0);
}

Task<> CleanerLease::change_loan(CleanerPool::Change change, size_t bytes) {
    if (change == CleanerPool::Change::shrink) {
        loan_ = std::min(loan_, bytes);
    } else if (directory_.is_ending()) {
        co_return;
    }
    const uint64_t call = ++calls_;
    auto start = [this, change, bytes](Runtime&) {
        return pool_.change_loan(name_, change, bytes);
    };
    const size_t loan = co_await call_on(directory_.runtime(), pool_.shard(), start);
    if (call != calls_) co_return;
    loan_ = loan;
    progress_at_ = directory_.runtime().now();
    borrowed_.notify_all();
}

void CleanerLease::request(size_t bytes) {
    CHECK(!has_loan() && !is_waiting_ && !map_, "a cleaner that waits holds nothing");
    directory_.runtime().spawn(wait_for_loan(bytes));
}

Task<> CleanerLease::wait_for_loan(size_t bytes) {
    const Gate::Pass inside = directory_.gate().enter();
    is_waiting_ = true;
    co_await change_loan(CleanerPool::Change::request, bytes);
    is_waiting_ = false;
    wake_.notify_all();
}

void CleanerLease::attach(std::shared_ptr<OffsetMap> map) {
    CHECK(!map_ && !is_waiting_, "a loan is for one map");
    map_ = std::move(map);
    map_->set_max_bytes(reserved_bytes() + loan_);
    progress_at_ = directory_.runtime().now();
}

Task<bool> CleanerLease::grow() {
    if (map_->is_discarded()) co_return false;
    const StorageSettings& settings = directory_.settings();
    const size_t before = loan_;
    const size_t first =
        settings.cleaner_map_bytes / (settings.faults.cleaner_borrows_all ? 1 : 32);
    co_await change_loan(CleanerPool::Change::grow, std::max(reserved_bytes() + 2 * loan_, first));
    if (loan_ <= before) co_return false;
    map_->set_max_bytes(reserved_bytes() + loan_);
    co_return true;
}

Task<> CleanerLease::trim() {
    if (!map_ || !has_loan()) co_return;
    const size_t used = map_->memory_bytes();
    co_await change_loan(CleanerPool::Change::shrink, used - std::min(used, reserved_bytes()));
}

Task<> CleanerLease::release() {
    CHECK(!map_ || map_->memory_bytes() == 0, "memory is freed before it is returned");
    map_.reset();
    if (!has_loan()) co_return;
    stalls_ = 0;
    co_await change_loan(CleanerPool::Change::shrink, 0);
}

Task<> CleanerLease::pace(size_t bytes) {
    Runtime& runtime = directory_.runtime();
    const uint64_t rate = directory_.settings().cleaner_bytes_per_second;
    if (bytes > 0 && rate != std::numeric_limits<uint64_t>::max()) {
        auto start = [this, bytes](Runtime&) { return pool_.charge_io(bytes); };
        const Duration pause = co_await call_on(runtime, pool_.shard(), start);
        const Instant until = runtime.now() + pause;
        if (map_) progress_at_ = until;
        while (runtime.now() < until && !directory_.is_ending() &&
               directory_.settings().cleaner_bytes_per_second == rate) {
            (void)co_await directory_.rest(until - runtime.now(), wake_);
        }
    }
    // Work on another log does not justify an unused loan.
    if (map_) progress_at_ = runtime.now();
}

}  // namespace ottla::storage
