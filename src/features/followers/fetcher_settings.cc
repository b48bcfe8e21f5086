// SPDX-License-Identifier: Apache-2.0
#include "features/followers/fetcher_settings.h"

#include <algorithm>
#include <chrono>

#include "base/settings/replication.h"

namespace ottla::broker {

namespace {

Duration duration_setting(const Settings& settings, NumberKey key) {
    return std::chrono::milliseconds(std::max<int64_t>(settings.number(key), 0));
}

int32_t size_setting(const Settings& settings, NumberKey key) {
    return static_cast<int32_t>(settings.number(key));
}

}  // namespace

FetcherSettings::FetcherSettings(const Settings& settings)
    : min_bytes(size_setting(settings, setting::kReplicaFetchMinBytes)),
      max_partition_bytes(size_setting(settings, setting::kReplicaFetchMaxBytes)),
      max_response_bytes(size_setting(settings, setting::kReplicaFetchResponseMaxBytes)),
      max_wait(duration_setting(settings, setting::kReplicaFetchWaitMaxMs)),
      max_backoff(duration_setting(settings, setting::kReplicaFetchBackoffMs)),
      socket_timeout(duration_setting(settings, setting::kReplicaSocketTimeoutMs)) {}

}  // namespace ottla::broker
