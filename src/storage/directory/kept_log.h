// SPDX-License-Identifier: Apache-2.0
// A kept log is one that was set aside instead of deleted: a folder that no journal or catalogue describes.
//
//   <topic>-<partition>.<topic id, 32 hex digits>-delete   of a deleted topic; Kafka and 0.3.0 remove it
//   <topic>-<partition>.<topic id, 32 hex digits>-stray    the metadata does not explain it; they leave it alone
// pure
#pragma once

#include <cstdint>
#include <string>

#include "ottla/types.h"

namespace ottla::storage {

enum class KeepReason : uint8_t { deleted, unexplained };

/// What the name of its folder says.
struct KeptLog {
    /// A long topic name may be cut.
    TopicPartition name;
    Uuid topic_id;
    KeepReason reason = KeepReason::deleted;
    std::string log_dir;
    bool operator==(const KeptLog&) const = default;
};

}  // namespace ottla::storage
