// SPDX-License-Identifier: Apache-2.0
// The config for a log that is opened without its topic's: only to be closed or deleted.
#pragma once

#include "storage/load/found_log.h"
#include "storage/segment/log_config.h"

namespace ottla::storage {

/// Under it the log loses nothing. The default config would not do: it has retention, and a log that is opened with
/// tiering off gives up its remote part.
inline LogConfig neutral_config(const FoundLog& found) {
    LogConfig config{.deletes = false};
    // Kafka's checkpoint shows a remote part only by a log start below the first segment.
    const bool may_be_from_checkpoint = !found.entry && found.log_start >= Offset{0};
    config.tiering.is_enabled = found.tiered_start.has_value() || may_be_from_checkpoint;
    return config;
}

}  // namespace ottla::storage
