// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/remote_quota.h"

#include <algorithm>

#include "base/interval.h"
#include "shard/metadata_view.h"

namespace ottla::tiering {

Task<Status> RemoteQuota::take(uint64_t bytes) {
    while (true) {
        const int64_t limit = services_.metadata.settings().number(keys_.bytes_per_second);
        if (limit == INT64_MAX) co_return Status();
        auto work = [bytes, limit](RemoteQuota& first) { return first.try_take(bytes, limit); };
        const Duration wait = co_await on(ShardIndex{0}, work);
        if (wait <= Duration()) co_return Status();
        // The limit is dynamic.
        CO_TRY_STATUS(
            co_await background_.sleep_for(std::min<Duration>(wait, std::chrono::seconds(1))));
    }
}

Task<Duration> RemoteQuota::try_take(uint64_t bytes, int64_t limit) {
    const Settings& settings = services_.metadata.settings();
    const RateWindows windows{
        settings.number(keys_.windows),
        interval_of<std::chrono::seconds>(settings.number(keys_.window_seconds))};
    const Duration wait =
        meter_.time_to_reach(static_cast<double>(limit), runtime().now(), windows);
    if (wait <= Duration()) meter_.record(static_cast<double>(bytes), runtime().now(), windows);
    co_return wait;
}

}  // namespace ottla::tiering
