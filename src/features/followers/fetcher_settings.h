// SPDX-License-Identifier: Apache-2.0
// FetcherSettings: the settings that a ReplicaFetcher needs for every fetch, parsed once for each
// metadata image. Settings are stored as text and found by name, which is too slow for that path.
// pure
#pragma once

#include <cstdint>

#include "ottla/settings.h"
#include "ottla/types.h"

namespace ottla::broker {

struct FetcherSettings {
    explicit FetcherSettings(const Settings& settings);

    int32_t min_bytes = 0;
    int32_t max_partition_bytes = 0;
    int32_t max_response_bytes = 0;
    Duration max_wait{};
    Duration max_backoff{};
    Duration socket_timeout{};
};

}  // namespace ottla::broker
