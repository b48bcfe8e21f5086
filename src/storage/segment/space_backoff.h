// SPDX-License-Identifier: Apache-2.0
// The pauses between the attempts of a file operation that a full disk has refused.
#pragma once

#include "base/backoff.h"
#include "storage/segment/log_config.h"

namespace ottla::storage {

/// No pause is longer than the interval at which free space is measured.
inline Backoff space_backoff(Runtime& runtime, const StorageSettings& settings) {
    return {runtime, {settings.disk_interval / 4, settings.disk_interval}};
}

}  // namespace ottla::storage
