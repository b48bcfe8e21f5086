// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/device_model.h"

#include <algorithm>
#include <chrono>

#include "ottla/check.h"

namespace ottla::storage {
namespace {

/// Up to this size, the bytes of a commit take less time than its latency, also on a cloud volume.
constexpr size_t kMaxSmallCommitBytes = 96UZ * 1024;
/// The latency rises only after so many small commits in a row were slower. Between large commits, a small one mostly
/// waits for other journals on the same device.
constexpr size_t kLatencySamples = 16;
/// Each full commit that contradicts a raised latency takes back this fraction of the rise.
constexpr int kLatencyDecay = 16;
/// The speed is an average over about this many commits, so that one stall changes it only briefly.
constexpr double kSpeedSamples = 8;

}  // namespace

double bytes_per_second(size_t bytes, Duration time) {
    return static_cast<double>(bytes) /
           std::chrono::duration<double>(std::max(time, Duration(1))).count();
}

void DeviceModel::note_commit(const CommitSample& commit) {
    CHECK(commit.took >= Duration(), "the clock does not go back");
    last_commit_time_ = commit.took;
    measure_latency(commit);
    if (commit.bytes >= large_commit_bytes_ && commit.bytes > 0) measure_speed(commit);
}

/// The latency falls at once. It rises slowly, as when a volume has used up its credits.
void DeviceModel::measure_latency(const CommitSample& commit) {
    fastest_ = std::min(fastest_, commit.took);
    latency_ = std::max(fastest_, std::min(latency_, commit.took));
    // If a full commit takes hardly longer than a small one, the small ones may only have waited for other writers.
    const bool is_direct = commit.route == Route::direct;
    if (commit.is_full && !is_direct && commit.took <= fixed_cost(Route::direct))
        latency_ -= (latency_ - fastest_) / kLatencyDecay;
    fastest_small_ = std::min(fastest_small_, commit.took / (is_direct ? kDirectLatencies : 1));
    const bool is_small = commit.bytes <= kMaxSmallCommitBytes;
    if (is_small && ++small_commits_ < kLatencySamples) return;
    if (is_small) latency_ = std::max(fastest_, fastest_small_);
    fastest_small_ = Duration::max();
    small_commits_ = 0;
    CHECK(fastest_ <= latency_ && latency_ <= std::max(commit.took, fastest_),
          "the latency lies between the fastest commit and the newest one");
}

void DeviceModel::measure_speed(const CommitSample& commit) {
    route_ = commit.route;
    const double sample = 1 / bytes_per_second(commit.bytes, commit.took);
    seconds_per_byte_ +=
        (sample - seconds_per_byte_) / (seconds_per_byte_ == 0 ? 1 : kSpeedSamples);
    CHECK(seconds_per_byte_ > 0, "a measured speed is finite");
}

Duration DeviceModel::fixed_cost(Route route) const {
    return latency_ * (route == Route::direct ? kDirectLatencies : 1);
}

}  // namespace ottla::storage
