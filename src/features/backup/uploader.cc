// SPDX-License-Identifier: Apache-2.0
#include "features/backup/uploader.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

namespace ottla::backup {

namespace {

constexpr Duration kTargetQueueTime = std::chrono::milliseconds(1500);
constexpr Duration kMaxStoreLatency = std::chrono::seconds(5);

}  // namespace

bool Uploader::has_capacity() const {
    return bytes_in_flight_ < window_ && uploads_ < limits_.max_uploads;
}

size_t Uploader::window() const {
    // The link may have become slower during a pause.
    const bool has_paused =
        uploads_ == 0 && store_.runtime().now() - last_ended_ > kTargetQueueTime + (2 * latency_);
    return has_paused ? std::min(window_, limits_.min_bytes) : window_;
}

Task<Status> Uploader::add(std::vector<remote::Pack> packs) {
    window_ = window();
    std::ranges::move(packs, std::back_inserter(waiting_));
    return run_until(false);
}

Task<Status> Uploader::flush() { return run_until(true); }

Task<Status> Uploader::run_until(bool is_flush) {
    while (!background_.is_stopped()) {
        while (first_error_ && !waiting_.empty() && has_capacity()) {
            remote::Pack pack = std::move(waiting_.front());
            waiting_.pop_front();
            const size_t size = pack.bytes.size();
            ++uploads_;
            bytes_in_flight_ += size;
            background_.spawn(upload(std::move(pack), size));
        }
        if (uploads_ == 0) co_return std::exchange(first_error_, Status());
        if (!is_flush && first_error_ && has_capacity()) co_return Status();
        (void)co_await ended_.wait();
    }
    co_return fail(ErrorCode::cancelled);
}

Task<> Uploader::upload(remote::Pack pack, size_t size) {
    const Instant began = store_.runtime().now();
    const uint64_t delivered_before = delivered_bytes_;
    const Status written = co_await remote::write_pack(store_, pack);
    last_ended_ = store_.runtime().now();
    --uploads_;
    bytes_in_flight_ -= size;
    if (written) {
        delivered_bytes_ += size;
        adapt(size, delivered_bytes_ - delivered_before, last_ended_ - began);
    } else {
        waiting_.push_front(std::move(pack));
        window_ = limits_.min_bytes;
        if (first_error_) first_error_ = written;
    }
    ended_.notify_all();
}

/// `delivered`: the bytes of all uploads that have ended while this one ran.
void Uploader::adapt(size_t size, uint64_t delivered, Duration took) {
    constexpr Duration kUnit = std::chrono::milliseconds(1);
    const Duration target = kTargetQueueTime + (2 * latency_);
    const uint64_t carried = delivered * static_cast<uint64_t>(target / kUnit) /
                             static_cast<uint64_t>(1 + (took / kUnit));
    // A fast upload may only show that there was little to send, or that the link allows a burst.
    const uint64_t next =
        took > target ? carried : std::clamp<uint64_t>(carried, window_, window_ + (3 * size));
    window_ = std::clamp<uint64_t>(next, limits_.min_bytes / 2, limits_.max_bytes);
}

Task<Status> Uploader::write(std::string key, Buffer bytes) {
    const Instant began = store_.runtime().now();
    CO_TRY_STATUS(co_await store_.write(std::move(key), std::move(bytes)));
    latency_ = std::min(store_.runtime().now() - began, kMaxStoreLatency);
    co_return Status();
}

Task<> Uploader::wait_for_one() {
    if (uploads_ > 0) (void)co_await ended_.wait();
}

}  // namespace ottla::backup
