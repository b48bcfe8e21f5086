// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/remote_quota.h"

#include <algorithm>

#include "base/interval.h"
#include "shard/metadata_view.h"

namespace ottla::tiering {

int64_t RemoteQuota::limit() const {
    return services_.metadata.settings().number(keys_.bytes_per_second);
}

Task<Status> RemoteQuota::take(uint64_t bytes) {
    if (limit() == INT64_MAX) co_return Status();
    auto work = [bytes](RemoteQuota& first) { return first.take_in_order(bytes); };
    co_return co_await on(ShardIndex{0}, work);
}

Task<Status> RemoteQuota::take_in_order(uint64_t bytes) {
    // The limit is exceeded by no more than this, however large a segment is.
    constexpr uint64_t kStepBytes = 1U << 20U;
    CO_TRY_STATUS(co_await queue_.take(1));
    Status waited;
    while (waited && bytes > 0 && limit() != INT64_MAX) {
        const uint64_t step = std::min(bytes, kStepBytes);
        const Duration wait = try_take(step);
        if (wait <= Duration()) {
            bytes -= step;
        } else {
            // The limit is dynamic.
            waited =
                co_await background_.sleep_for(std::min<Duration>(wait, std::chrono::seconds(1)));
        }
    }
    queue_.give_back(1);
    co_return waited;
}

RateWindows RemoteQuota::rate_windows() const {
    const Settings& settings = services_.metadata.settings();
    return {settings.number(keys_.windows),
            interval_of<std::chrono::seconds>(settings.number(keys_.window_seconds))};
}

Duration RemoteQuota::charge(uint64_t bytes) {
    if (limit() == INT64_MAX) return {};
    const auto rate = static_cast<double>(limit());
    bucket_.spend(static_cast<double>(bytes), rate, runtime().now(), rate_windows());
    return bucket_.time_to_fill(rate, runtime().now(), rate_windows());
}

Duration RemoteQuota::try_take(uint64_t bytes) {
    const RateWindows windows = rate_windows();
    const auto rate = static_cast<double>(limit());
    const Duration wait = bucket_.time_to_fill(rate, runtime().now(), windows);
    if (wait <= Duration())
        bucket_.spend(static_cast<double>(bytes), rate, runtime().now(), windows);
    return wait;
}

}  // namespace ottla::tiering
